// Default and equality functions: named in the schema, called by `evaluate`.
import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { z } from "@zod/zod";
import * as v from "valibot";
import {
  type Schema,
  ZodDatasourceProvider,
  ZodResourceProvider,
} from "../mod.ts";
import { defineApi, type Json, RestResource } from "../rest.ts";
import { call } from "../testing.ts";
import { sequence } from "./rest_support.ts";

/** The JSON Schema of `value`, and a way to call functions in another instance. */
async function described(props: Schema) {
  const start = () =>
    new ZodDatasourceProvider(props, z.object({}), { read: () => ({}) });
  const description = JSON.parse(
    JSON.stringify(await call(start(), "schema", {})),
  );
  const evaluate = async (name: string, ...values: unknown[]) => {
    const calls = [{ function: name, arguments: values }];
    return ((await call(start(), "evaluate", { calls })).results as unknown[])[
      0
    ];
  };
  return { value: description.props.properties.value, evaluate };
}

Deno.test("the result of a default function is never part of the schema", async () => {
  const random = () => crypto.randomUUID();
  for (
    const props of [
      z.object({ value: z.string().default(random).meta({ title: "Token" }) }),
      z.object({ value: z.string().default(random).refine(() => true) }),
      z.object({
        value: z.lazy(() => z.string().transform(String).prefault(random)),
      }),
      z.object({ value: z.string().default(random).transform(String) }),
      toStandardJsonSchema(v.object({ value: v.optional(v.string(), random) })),
    ]
  ) {
    const { value, evaluate } = await described(props);
    equal(value.default, undefined);
    const name = value["x-default-function"];
    notEqual(await evaluate(name), await evaluate(name));
  }
});

Deno.test("warns about a default function after a transform", async () => {
  const random = () => crypto.randomUUID();
  const text = () => z.string().transform(String);
  const props = z.object({
    token: text().default(random).meta({ title: "Token" }).optional(),
    rules: z.array(z.object({ properties: text().default(random) })),
    group: z.object({ name: text() }).default(() => ({ name: random() })),

    plain: z.string().default(random).meta({ title: "Plain" }),
    constant: text().default("a"),
    prefault: text().prefault(random),
    before: z.string().default(random).transform(String),
    writeOnly: z.object({ password: text().default(random) }),
  });
  const state = z.object({ etag: text().default(random) });

  await using server = sequence(500);
  const api = defineApi(() => ({ baseUrl: server.url }));
  const resources = [
    new ZodResourceProvider(props, { create: () => ({ id: "a" }) }),
    new RestResource(api, { path: "/things/{id}", props, state }),
  ];
  for (const resource of resources) {
    const description: Json = await call(resource, "schema", {});
    const warnings: string[] = description.props["x-component"].warnings ?? [];

    const names = warnings.map((warning) => warning.split("`")[1]);
    deepEqual(names.sort(), ["group", "rules.properties", "token"]);
    match(warnings[0], /hint: use `.prefault/);
  }
});

Deno.test("a function is recognised even if it repeats itself or throws", async () => {
  const denied = (): number => {
    throw new Deno.errors.NotCapable("Requires env access");
  };
  for (const generate of [() => new Date().getFullYear(), denied]) {
    const { value } = await described(
      z.object({ value: z.number().default(generate) }),
    );
    deepEqual(value, { type: "number", "x-default-function": "0" });
  }
});

Deno.test("constants and empty collections stay constant defaults", async () => {
  for (const constant of ["a", 0, false, ["a"], { a: 1 }, () => []]) {
    const { value } = await described(
      z.object({ value: z.any().default(constant) }),
    );
    deepEqual(value, {
      default: typeof constant === "function" ? [] : constant,
    });
  }
});

Deno.test("an equality function that throws reports a difference", async () => {
  const sameUrl = (left: string, right: string) =>
    new URL(left).href === new URL(right).href;
  const url = z.string().meta({ "x-equality": ["case-insensitive", sameUrl] });
  const { value, evaluate } = await described(
    z.object({ value: url.optional() }),
  );
  const name = value["x-equality"][1].function;
  equal(await evaluate(name, "http://a.test", "http://a.test:80/"), true);
  equal(await evaluate(name, "http://a.test", "malformed"), false);
});

Deno.test("strings that the schema normalises alike are equal", async () => {
  for (
    const name of [
      z.string().toLowerCase(),
      z.string().transform((text) => text.toLowerCase()),
    ]
  ) {
    const { value, evaluate } = await described(
      z.object({ value: name.optional() }),
    );
    equal(await evaluate(value["x-equality"].function, "AB", "ab"), true);
    equal(await evaluate(value["x-equality"].function, "AB", "ac"), false);
  }
});

Deno.test("a mark on the target of a pipe counts", async () => {
  const secret = z.string().pipe(z.string().meta({ "x-sensitive": true }));
  equal(
    (await described(z.object({ value: secret }))).value["x-sensitive"],
    true,
  );
});

Deno.test("an undefined default keeps the props", async () => {
  const unsetVariable = undefined as unknown as string;
  const props = z.object({ value: z.string().default(unsetVariable) });

  const { value } = await described(props);
  equal(value.type, "string");
  equal(typeof value["x-default-function"], "string");
});
