// The flag that tells `update` to apply the write-only props.
import { deepEqual, match, rejects } from "node:assert/strict";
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

Deno.test("without omitting, every update receives the values", async () => {
  const calls: [boolean, string][] = [];
  const user = resource(Props).options({ omitUnchanged: false }).methods({
    create() {},
    update({ props, writeOnlyChanged }) {
      calls.push([writeOnlyChanged, props.writeOnly.password]);
    },
  });

  await using object = testing.resource(user);
  for (const props of EDITS) await object.apply(props);

  deepEqual(calls, [[false, "first"], [true, "second"]]);
});

Deno.test("omitUnchanged passes only changed values", async () => {
  const passwords: unknown[] = [];
  const user = resource(Props).options({ omitUnchanged: true }).methods({
    create() {},
    update({ props, writeOnlyChanged }) {
      // @ts-expect-error: Only `writeOnlyChanged` shows that the values are present.
      passwords.push(props.writeOnly satisfies object);
      if (writeOnlyChanged) passwords.push(props.name);
    },
  });

  await using object = testing.resource(user);
  for (const props of EDITS) await object.apply(props);

  deepEqual(passwords, [undefined, { password: "second" }, "c"]);
});

Deno.test("a missing omitUnchanged stops only an editable script's update", async () => {
  let updates = 0;
  const user = resource(Props).methods({
    create() {},
    update: () => void updates++,
  });
  const update = (fields: object) =>
    testing.call(user, "update", {
      id: "1",
      currentProps: { name: "a" },
      nextProps: { name: "b" },
      nextWriteOnlyProps: { password: "first" },
      writeOnlyChanged: false,
      ...fields,
    });

  await rejects(update({}), /Missing option `omitUnchanged`/);
  deepEqual(updates, 0);

  deepEqual((await update({ writeOnlyChanged: true })).diagnostics, undefined);
  const { diagnostics } = await update({ uneditable: true });
  match(JSON.stringify(diagnostics), /"warning".*omitUnchanged/);
  deepEqual(updates, 2);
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

Deno.test("omitted write-only props get their defaults", async () => {
  const writeOnly = z.object({ password: z.string().default("initial") });
  const schema = z.object({ name: z.string().min(2), writeOnly });
  const passwords: string[] = [];
  const user = resource(schema).options({ omitUnchanged: false }).methods({
    create: ({ props }) => void passwords.push(props.writeOnly.password),
    update: ({ props }) => void passwords.push(props.writeOnly.password),
  });

  await testing.call(user, "create", { props: { name: "ada" } });

  // The second name is invalid, but the object already has it.
  for (const name of ["ada", "a"]) {
    const params = { id: "1", nextProps: { name }, currentProps: { name } };
    await testing.call(user, "update", params);
  }

  const planned = { props: { name: null }, unknownPaths: [["name"]] };
  const { issues } = await testing.call(user, "validate", planned);

  deepEqual(passwords, ["initial", "initial", "initial"]);
  deepEqual(issues, []);
});

Deno.test("an empty writeOnly object satisfies no rule", async () => {
  const refined = Props.partial().refine((props) => props.writeOnly, {
    path: ["writeOnly"],
  });

  for (const schema of [Props, refined]) {
    const user = new ZodResourceProvider(schema, {
      create: () => ({ id: "1" }),
    });
    await rejects(testing.call(user, "create", { props: { name: "a" } }));
  }
});

Deno.test("only the first value after an import is recorded", async () => {
  const user = resource(Props).methods({
    create() {},
    read: () => ({ props: { name: "a" } }),
  });
  await using object = testing.resource(user);
  await object.import("1");

  const plans: [string, number][] = [];
  for (const password of ["first", "first", "second"]) {
    const plan = await object.apply({ name: "a", writeOnly: { password } });
    plans.push([plan.action, plan.warnings.length]);
  }

  deepEqual(plans, [["update", 1], ["none", 0], ["replace", 0]]);
});
