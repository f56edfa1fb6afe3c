// The flag that tells `update` to apply the write-only props.
import { deepEqual } from "node:assert/strict";
import { z } from "@zod/zod";
import { resource, ZodResourceProvider } from "../mod.ts";
import * as testing from "../testing.ts";

const Props = z.object({
  name: z.string(),
  writeOnly: z.object({ password: z.string() }),
});

/** A create, a rename that keeps the password, and a rename that changes it. */
const EDITS = [
  { name: "a", writeOnly: { password: "first" } },
  { name: "b", writeOnly: { password: "first" } },
  { name: "c", writeOnly: { password: "second" } },
];

Deno.test("a function receives writeOnlyChanged and the values", async () => {
  const calls: [boolean, string][] = [];
  const user = resource(Props).methods({
    create() {},
    update({ props, writeOnlyChanged }) {
      calls.push([writeOnlyChanged, props.writeOnly.password]);
    },
  });

  await using object = testing.resource(user);
  for (const props of EDITS) await object.apply(props);

  deepEqual(calls, [[false, "first"], [true, "second"]]);
});

Deno.test("a class receives writeOnlyChanged", async () => {
  const flags: unknown[] = [];
  const user = new ZodResourceProvider(Props, {
    create: () => ({ id: "1" }),
    update(_id, _next, _current, _state, { writeOnlyChanged }) {
      flags.push(writeOnlyChanged);
    },
  });

  await using object = testing.resource(user);
  for (const props of EDITS) await object.apply(props);

  deepEqual(flags, [false, true]);
});

Deno.test("a test plans an update if only a write-only prop changes", async () => {
  const user = resource(Props).methods({ create() {}, update() {} });
  await using object = testing.resource(user);

  const actions: string[] = [];
  for (const password of ["first", "first", "second"]) {
    const plan = await object.apply({ name: "a", writeOnly: { password } });
    actions.push(plan.action);
  }

  deepEqual(actions, ["create", "none", "update"]);
});
