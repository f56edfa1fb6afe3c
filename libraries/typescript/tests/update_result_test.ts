// `update` may return its state in the format of `create`.
import { deepEqual } from "node:assert/strict";
import { z } from "@zod/zod";
import { ResourceProvider, ZodResourceProvider } from "../mod.ts";
import { call } from "../testing.ts";

const PARAMS = { id: "a", nextProps: {}, currentProps: {} };
const Size = z.strictObject({ size: z.number() });
const size = { size: 2 };

function returning(result: unknown): { create(): never; update(): never } {
  return { create: () => result as never, update: () => result as never };
}

Deno.test("extracts the state without a warning", async () => {
  const cases: [z.ZodType, unknown, unknown][] = [
    [Size, { state: size }, size],
    [Size, { id: "a", state: size }, size],
    [Size, { id: "a", ...size }, size],
    [z.object({ size: z.number().optional() }), { state: size }, size],
    [z.object({ state: z.string() }), { state: { state: "on" } }, {
      state: "on",
    }],
    [z.object({ state: Size }), { state: size }, { state: size }],
    [z.record(z.string(), Size), { state: size }, { state: size }],
    [z.object({ id: z.string() }), { id: "a" }, { id: "a" }],
  ];

  for (const [schema, result, state] of cases) {
    const provider = new ZodResourceProvider(
      z.object({}),
      schema,
      returning(result),
    );
    deepEqual(await call(provider, "update", PARAMS), { state });
  }
});

Deno.test("extracts the state only with a schema", async () => {
  const methods = returning({ state: size });
  const typed = new ResourceProvider(methods, { schema: { state: Size } });
  const untyped = new ResourceProvider(methods);

  deepEqual(await call(typed, "update", PARAMS), { state: size });
  deepEqual(await call(untyped, "update", PARAMS), { state: { state: size } });
});
