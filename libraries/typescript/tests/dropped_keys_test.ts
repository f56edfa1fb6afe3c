// A key that the schema library drops fails a resource's plan, or else gets a warning.
import { deepEqual, rejects } from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { z } from "@zod/zod";
import * as v from "valibot";
import {
  action,
  dataSource,
  ephemeralResource,
  resource,
  type Schema,
  ZodActionProvider,
  ZodDatasourceProvider,
  ZodEphemeralResourceProvider,
} from "../mod.ts";
import { defineApi, type Json, RestDataSource } from "../rest.ts";
import { call } from "../testing.ts";
import { sequence, thing } from "./rest_support.ts";

const Empty = z.object({});
const Tags = z.record(z.string(), z.string());
const tags = { ["__proto__"]: "a", constructor: "b" };

function getPaths(response: Json): unknown[] {
  return (response?.diagnostics ?? []).map((it: Json) => it.propPath);
}

/** Plans an update that keeps the props, and returns the paths of the warnings. */
async function plan(props: Schema, nextProps: Json): Promise<unknown[]> {
  await using server = sequence({});

  const params = { planType: "update", nextProps, currentProps: nextProps };
  return getPaths(await thing(server, { props }).send("modifyPlan", params));
}

Deno.test("a plan warns about each dropped key", async () => {
  const nested = z.object({ rules: z.array(z.object({ tags: Tags })) });
  deepEqual(await plan(nested, { rules: [{ tags }] }), [
    ["props", "rules", "0", "tags"],
  ]);

  const valibot = v.object({ tags: v.record(v.string(), v.string()) });
  deepEqual(await plan(toStandardJsonSchema(valibot), { tags }), [
    ["props", "tags"],
    ["props", "tags"],
  ]);
});

Deno.test("a key that arrives or is renamed is quiet", async () => {
  const text = z.any().transform((value) => JSON.stringify(value));
  const renamed = z.object({ prototype: z.string() })
    .transform(({ prototype }) => ({ base: prototype }));
  const prefixed = Tags.transform((map) => ({ label: map.prototype }));

  const labels = { prototype: "true" };
  deepEqual(await plan(z.object({ labels: prefixed }), { labels }), []);
  deepEqual(await plan(z.object({ tags: z.any() }), { tags }), []);
  deepEqual(await plan(z.object({ tags: text }), { tags }), []);
  deepEqual(await plan(z.object({ a: renamed }), { a: { prototype: "" } }), []);
});

Deno.test("every other script class warns too", async () => {
  const props = z.object({ id: z.string(), tags: Tags });

  const open = () => ({ result: {} });
  const calls = [
    ["read", new ZodDatasourceProvider(props, Empty, { read: () => ({}) })],
    ["open", new ZodEphemeralResourceProvider(props, Empty, Empty, { open })],
    ["invoke", new ZodActionProvider(props, { invoke() {} })],
  ] as const;

  for (const [method, provider] of calls) {
    const response = await call(provider, method, { props: { id: "1", tags } });
    deepEqual(getPaths(response), [["props", "tags"]]);
  }
});

Deno.test("every other kind of component refuses a dropped key", async () => {
  await using server = sequence({ id: "1" });
  const api = defineApi(() => ({ baseUrl: server.url }));
  const props = z.object({ id: z.string() });

  const respond = () => ({ result: {} });
  const calls = [
    ["read", dataSource(props, Empty).methods({ read: respond })],
    ["open", ephemeralResource(props, Empty).methods({ open: respond })],
    ["invoke", action(props).methods({ invoke() {} })],
    ["read", new RestDataSource(api, { path: "/{id}", props, result: Empty })],
  ] as const;

  for (const [method, provider] of calls) {
    await call(provider, method, { props: { id: "1" } });

    const misspelled = { props: { id: "1", fitler: "a" } };
    await rejects(
      call(provider, method, misspelled),
      /"fitler" would be ignored/,
    );
  }
});

/** Returns the paths at which the plan of a change fails. */
async function refusedPaths(
  props: Schema,
  nextProps: Json,
  currentProps?: Json,
  unknownPaths: string[][] = [],
): Promise<string[]> {
  const provider = resource(props as typeof Empty).methods({ create() {} });
  const planType = currentProps ? "update" : "create";
  const params = { planType, nextProps, currentProps, unknownPaths };

  const response: Json = await call(provider, "modifyPlan", params)
    .catch((error) => error);
  return (response?.diagnostics ?? [])
    .filter((it: Json) => it.severity === "error")
    .map((it: Json) => it.propPath.slice(1).join("."));
}

const Named = z.object({ name: z.string() });
const extra = { name: "a", privat: true, unset: null };

Deno.test("a new key that parsing drops fails the plan", async () => {
  const variants = z.discriminatedUnion("name", [
    z.object({ name: z.literal("a") }),
    z.object({ name: z.literal("b"), privat: z.boolean() }),
  ]);
  const schemas = [
    Named,
    Named.transform(({ name }) => name),
    Named.and(Empty),
    variants,
    toStandardJsonSchema(v.object({ name: v.string() })),
  ];
  for (const schema of schemas) {
    deepEqual(await refusedPaths(schema, extra), ["privat"]);
  }

  const Nested = z.object({ list: z.array(Named.optional()), tags: Tags });
  deepEqual(await refusedPaths(Nested, { list: [extra], tags }), [
    "list.0.privat",
    "tags.__proto__",
  ]);
});

Deno.test("a key that the script receives passes", async () => {
  const rename = ({ privat, ...rest }: Json) => ({ ...rest, hidden: privat });
  const schemas = [
    Named.loose(),
    Named.and(z.object({ privat: z.boolean() })),
    Named.extend({ privat: z.boolean() }).transform(rename),
    z.record(z.string(), z.unknown()).transform(rename),
    z.preprocess(rename, Named),
    toStandardJsonSchema(v.looseObject({ name: v.string() })),
  ];

  for (const schema of schemas) {
    deepEqual(await refusedPaths(schema, extra), []);
  }
});

Deno.test("a dropped key fails only once it changes", async () => {
  deepEqual(await refusedPaths(Named, { ...extra, name: "b" }, extra), []);

  const changed = { ...extra, privat: false };
  deepEqual(await refusedPaths(Named, changed, extra), ["privat"]);
  deepEqual(await refusedPaths(Named, extra, extra, [["props", "unset"]]), [
    "unset",
  ]);
});
