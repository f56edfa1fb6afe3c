// Exports keep the keywords of every step of a transform.
import { deepEqual, equal } from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { z } from "@zod/zod";
import { type } from "arktype";
import * as v from "valibot";
import type { Schema } from "../mod.ts";
import { toJsonSchema } from "../src/json_schema.ts";
import { SchemaCursor } from "../src/schema/schema_cursor.ts";

const MARK = { "x-sensitive": true, description: "A secret." };

const trim = (text: string): string => text.trim();
const late = v.pipe(v.string(), v.transform(trim), v.metadata(MARK));
const login = z.object({ password: z.string().meta(MARK) });

const SCHEMAS: Record<string, Schema> = {
  zod: z.object({
    plain: z.string().transform(trim),
    wrapped: z.string().meta(MARK).optional().transform(String),
    parsed: z.string().transform((text) => JSON.parse(text)).pipe(login),
    joined: login.transform(({ password }) => password),
    renamed: login.transform(({ password }) => ({ key: password })).pipe(
      z.object({ key: z.string() }),
    ),
  }),
  valibot: toStandardJsonSchema(v.object({
    plain: v.pipe(v.string(), v.transform(trim)),
    late,
    early: v.pipe(
      v.string(),
      v.metadata(MARK),
      v.transform(Number),
      v.number(),
    ),
    middle: v.pipe(late, v.transform(Number), v.number()),
    nested: v.nullish(v.array(v.object({ late }))),
    parsed: v.pipe(v.string(), v.parseJson(), v.object({ late })),
  })),
  arktype: type({
    plain: type.string.pipe(trim),
    early: type.string.configure(MARK).pipe(trim),
    late: type.string.pipe(trim, type.string.configure(MARK)),
    self: type.string.pipe(trim).configure(MARK, "self"),
    narrowed: type.string.configure(MARK).narrow(Boolean),
  }),
};

for (const [library, schema] of Object.entries(SCHEMAS)) {
  Deno.test(`${library} keeps sensitive marks`, () => {
    for (const direction of ["input", "output"] as const) {
      const { properties } = toJsonSchema(schema, direction)!;
      const unmarked = Object.entries(properties as object).filter((
        [, field],
      ) => !JSON.stringify(field).includes("x-sensitive"));

      deepEqual(unmarked.map(([name]) => name), ["plain"], direction);
    }
  });
}

Deno.test("a recursive schema keeps its marks", () => {
  const node: v.GenericSchema = v.object({
    late,
    next: v.optional(v.lazy(() => node)),
  });
  const root = SchemaCursor.of(
    toJsonSchema(toStandardJsonSchema(node), "input"),
  );

  equal(root.child("next").child("late").is("x-sensitive"), true);
  equal(root.child("next").is("x-sensitive"), false);
});

Deno.test("other keywords survive a transform", () => {
  const name = v.pipe(
    v.string(),
    v.transform(trim),
    v.metadata({ "x-replaces": true }),
  );

  deepEqual(toJsonSchema(toStandardJsonSchema(name), "input"), {
    type: "string",
    "x-replaces": true,
  });
});

Deno.test("a narrowed ArkType keeps its type", () => {
  deepEqual(toJsonSchema(type.string.narrow(Boolean), "input"), {
    type: "string",
  });
});

Deno.test("a mark inside an opaque type hides the whole value", () => {
  const secret = z.string().meta(MARK);
  const marked = v.pipe(v.string(), v.metadata(MARK));

  const schemas: [Schema, boolean][] = [
    [z.object({ value: z.map(z.string(), secret) }), true],
    [z.object({ value: z.map(secret, z.string()) }), true],
    [z.object({ value: z.set(login).optional() }), true],
    [z.object({ value: z.set(z.string()) }), false],
    [
      toStandardJsonSchema(v.object({ value: v.map(v.string(), marked) })),
      true,
    ],
    [toStandardJsonSchema(v.object({ value: v.set(v.string()) })), false],
  ];
  for (const [index, [schema, isSensitive]] of schemas.entries()) {
    for (const direction of ["input", "output"] as const) {
      const value = SchemaCursor.of(toJsonSchema(schema, direction)).child(
        "value",
      );
      equal(value.isSensitive, isSensitive, `${index} ${direction}`);
    }
  }
});
