// Stored values and server responses that the current schema rejects.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import { ZodResourceProvider } from "../mod.ts";
import { call, OperationFailed } from "../testing.ts";

/** A resource whose `read` returns `remote`, or else the props it receives. */
function thing(props: z.ZodType, state: z.ZodType = z.any(), remote?: unknown) {
  const received: unknown[] = [];
  const provider = new ZodResourceProvider(props, state, {
    create: () => ({ id: "1", state: {} }),
    read: (_id, known) => ({ props: remote ?? known, state: {} }),
    update: (_id, next) => (received.push(next), {}),
    delete: (_id, ...known) => void received.push(known[0], known[1]),
  });
  return { provider, received };
}

const csv = z.string().transform((text) => text.split(","));
const milliseconds = z.int().max(9).transform((seconds) => seconds * 1000);

Deno.test("no stored value blocks read, update or delete", async () => {
  const cases: [z.ZodType, unknown, unknown][] = [
    [z.string(), undefined, "new"],
    [z.enum(["a"]), "retired", "a"],
    [z.email(), 5, "a@example.org"],
    [z.string().transform((text) => JSON.parse(text)), "{", "{}"],
    [z.string().refine((text) => Promise.resolve(text === "ok")), "no", "ok"],
    [z.strictObject({ a: z.int() }), { a: 1.5 }, { a: 1 }],
    [z.union([z.int(), z.array(csv)]), ["a,b", 1], 1],
  ];
  for (const [value, stored, valid] of cases) {
    const writeOnly = z.object({ password: z.string() });
    const { provider, received } = thing(
      z.object({ value, list: csv, writeOnly }),
      z.object({ url: z.url() }),
    );
    const props = JSON.parse(JSON.stringify({ value: stored, list: "a,b" }));
    await call(provider, "delete", { id: "1", props, state: {} });
    deepEqual((received[0] as { list: unknown }).list, ["a", "b"]);
    deepEqual((await call(provider, "read", { id: "1", props })).props, props);
    const change = {
      id: "1",
      nextProps: { value: valid, list: "c" },
      currentProps: props,
      currentState: {},
    };
    await call(provider, "modifyPlan", { ...change, planType: "update" });
    await call(provider, "update", {
      ...change,
      nextWriteOnlyProps: { password: "p" },
    });
  }
});

Deno.test("read reports only the drifted prop, in the input format", async () => {
  const hex = z.codec(z.string(), z.int(), {
    decode: (text) => parseInt(text, 16),
    encode: (number) => number.toString(16),
  });
  const schema = z.object({
    list: csv,
    waits: z.array(milliseconds),
    mask: hex,
    tier: z.string().default("free"),
  });
  const remote = {
    list: ["a", "b"],
    waits: [2000, 1000],
    mask: 254,
    tier: "free",
    extra: 1,
  };
  const props = { list: "a,b", waits: [1, 2], mask: "ff" };
  const response = await call(thing(schema, z.any(), remote).provider, "read", {
    id: "1",
    props,
  });
  deepEqual(response.props, { list: "a,b", waits: [2, 1], mask: "fe" });
});

Deno.test("stored state regains its types and is not transformed twice", async () => {
  const schema = z.object({
    at: z.date(),
    ids: z.set(z.bigint()),
    wait: milliseconds,
    big: z.bigint(),
  });
  const { provider, received } = thing(z.object({}), schema);
  const state = { at: new Date(0), ids: new Set(), wait: 2000, big: 5n };
  await call(provider, "delete", { id: "1", props: {}, state });
  deepEqual(received[1], state);
});

Deno.test("a plan rejects new invalid values but not those that the object has", async () => {
  const schema = z.object({
    tier: z.enum(["free"]),
    min: z.int(),
    max: z.int(),
  })
    .refine(({ min, max }) => min <= max, { path: ["max"] });
  const { provider, received } = thing(schema);
  const change = (tier: string, min: number) => ({
    id: "1",
    planType: "update",
    currentProps: { tier, min: 1, max: 2 },
    nextProps: { tier, min, max: 2 },
  });
  await rejects(
    call(provider, "modifyPlan", change("free", 3)),
    OperationFailed,
  );
  await call(provider, "update", change("legacy", 2));
  equal(received.length, 1);
});

Deno.test("read restores inputs in elements that the server reordered and modified", async () => {
  const read = async (element: z.ZodType, rules: unknown, remote: unknown) => {
    const schema = z.object({ rules: z.array(element) });
    const { provider } = thing(schema, z.any(), { rules: remote });
    return (await call(provider, "read", { id: "1", props: { rules } })).props;
  };
  // Two inputs have the same output, so only the sibling identifies the element.
  deepEqual(
    await read(
      z.object({ name: z.string(), via: z.string().toLowerCase() }),
      [{ name: "A", via: "TCP" }, { name: "B", via: "Tcp" }],
      [{ name: "b", via: "tcp" }, { name: "a", via: "tcp" }],
    ),
    { rules: [{ name: "b", via: "Tcp" }, { name: "a", via: "TCP" }] },
  );
  // The siblings point to the wrong element.
  deepEqual(
    await read(
      z.object({ a: z.int(), b: z.int(), wait: milliseconds }),
      [{ a: 1, b: 1, wait: 1 }, { a: 2, b: 2, wait: 2 }],
      [{ a: 1, b: 1, wait: 2000 }],
    ),
    { rules: [{ a: 1, b: 1, wait: 2 }] },
  );
});
