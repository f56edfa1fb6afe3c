// Every configured value reaches the server, and every removal too.
import { deepEqual, equal, match } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import {
  PARTIAL,
  sequence,
  thing,
  untilWritten,
  WHOLE,
} from "./rest_support.ts";

const anyMap = z.record(z.string(), z.unknown());

/** Returns the body that an update sends. The server holds `stored`. */
async function updateBody(
  definition: Json,
  stored: Json,
  planned: Json,
): Promise<string> {
  await using server = untilWritten(stored);
  await thing(server, definition).update(stored, planned);

  return server.requests.find((it) => it.method !== "GET")!.text;
}

/** Like `updateBody`, but parses the body as JSON. */
async function updateJson(
  ...args: Parameters<typeof updateBody>
): Promise<Json> {
  return JSON.parse(await updateBody(...args));
}

Deno.test("a removed prop returns to the default of a fixes file", async () => {
  const props = z.object({
    admin: z.boolean().optional(),
    spec: z.object({ size: z.number().optional() }),
  });
  const keywords = { admin: { default: false }, "spec.size": { default: 1 } };
  const stored = { admin: true, spec: { size: 5 } };

  for (const update of [PARTIAL, { mergePatch: true }, { merge: true }]) {
    const definition = { props, update, fixes: { keywords } };
    deepEqual(await updateJson(definition, stored, { spec: {} }), {
      admin: false,
      spec: { size: 1 },
    });
  }
});

Deno.test("each kind of update removes keys and nested fields", async () => {
  const props = z.object({
    env: anyMap,
    spec: z.object({ a: z.string(), b: z.string().optional() }),
  });
  const stored = { env: { A: "1", B: "2" }, spec: { a: "1", b: "2" } };
  const planned = { env: { A: "1" }, spec: { a: "1" } };

  const cases: [Json, string][] = [
    [PARTIAL, '{"env":{"A":"1"},"spec":{"a":"1","b":null}}'],
    [WHOLE, '{"env":{"A":"1"},"spec":{"a":"1"}}'],
    [{ merge: true }, '{"env":{"A":"1"},"spec":{"a":"1"}}'],
    [
      { mergePatch: true },
      '{"env":{"A":"1","B":null},"spec":{"a":"1","b":null}}',
    ],
    [{ ...PARTIAL, encoding: "form" }, 'env={"A":"1"}&spec={"a":"1","b":null}'],
    [
      { ...PARTIAL, encoding: "form-brackets" },
      "env[A]=1&env[B]=&spec[a]=1&spec[b]=",
    ],
    [
      { ...PARTIAL, encoding: "form-brackets", mergePatch: false },
      "env[A]=1&spec[a]=1&spec[b]=",
    ],
  ];
  for (const [update, expected] of cases) {
    const body = await updateBody({ props, update }, stored, planned);
    equal(decodeURIComponent(body), expected);
  }
});

Deno.test("a removed map key ignores the default of its value", async () => {
  const props = z.object({
    limits: z.record(z.string(), z.number().default(1)),
  });
  const definition = { props, update: { mergePatch: true } };

  deepEqual(
    await updateJson(definition, { limits: { a: 2 } }, { limits: {} }),
    { limits: { a: null } },
  );
});

Deno.test("a merge sends configured nulls", async () => {
  const props = z.object({ owner: z.string().nullable(), data: anyMap });
  const stored = { owner: "a", data: { old: 1 } };
  const planned = { owner: null, data: { a: null, b: { c: null }, d: [null] } };

  deepEqual(
    await updateJson({ props, update: { merge: true } }, stored, planned),
    planned,
  );
});

Deno.test("a value can change its type in a merge patch", async () => {
  const definition = {
    props: z.object({ data: z.unknown() }),
    update: { mergePatch: true },
  };
  deepEqual(await updateJson(definition, { data: ["a"] }, { data: { a: 1 } }), {
    data: { a: 1 },
  });
});

Deno.test("each branch of a union has its own API names", async () => {
  const named = (name: string) => z.string().meta({ "x-api-name": name });
  const target = z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("dns"), address: named("dns.name") }),
    z.object({ kind: z.literal("ip"), address: named("ip") }),
    z.object({ kind: z.literal("pool"), pool: named("ip") }),
  ]);
  const props = {
    targets: [
      { kind: "dns", address: "a" },
      { kind: "ip", address: "b" },
      { kind: "pool", pool: "c" },
    ],
  };
  const targets = [
    { kind: "dns", "dns.name": "a" },
    { kind: "ip", ip: "b" },
    { kind: "pool", ip: "c" },
  ];

  await using server = sequence({ id: 1, targets });
  const { create, read } = thing(server, {
    props: z.object({ targets: z.array(target) }),
  });
  await create(props);
  deepEqual(JSON.parse(server.requests[0].text), { targets });
  deepEqual((await read("1")).props, props);

  const switched = await updateJson(
    { props: z.object({ target }) },
    { target: props.targets[1] },
    { target: props.targets[2] },
  );
  deepEqual(switched, { target: targets[2] });
});

Deno.test("an omitted field does not hide a loose one", async () => {
  await using server = sequence({ id: 1 });
  const spec = z.looseObject({ maxSize: z.number().optional() });
  const { create } = thing(server, { props: z.object({ spec }) }, {
    naming: "snake_case",
  });

  await create({ spec: { max_size: 1 } });
  equal(server.take()[0], 'POST /things {"spec":{"max_size":1}}');
});

Deno.test("a name can have literal dots", async () => {
  await using server = sequence({ id: 1, "a.b": { c: "x" } });
  const { create, read } = thing(server, {
    fields: { name: { name: ["a.b", "c"] } },
  });

  await create({ name: "x" });
  equal(server.take()[0], 'POST /things {"a.b":{"c":"x"}}');
  deepEqual((await read("1")).props, { name: "x" });
});

Deno.test("a create can be a form", async () => {
  const values = {
    text: "a&b\n",
    tags: ["x", "y"],
    spec: { on: [true] },
    none: [],
    owner: null,
  };
  const cases: [string, string[][]][] = [
    ["form", [["tags", "x"], ["tags", "y"], ["spec", '{"on":[true]}']]],
    ["multipart", [["tags", "x"], ["tags", "y"], ["spec", '{"on":[true]}']]],
    ["form-brackets", [["tags[0]", "x"], ["tags[1]", "y"], [
      "spec[on][0]",
      "true",
    ]]],
  ];
  const shape = Object.keys(values).map((name) => [name, z.unknown()]);
  const props = z.object(Object.fromEntries(shape));

  for (const [encoding, expected] of cases) {
    await using server = sequence({ id: 1 });
    await thing(server, { props, create: { encoding } }).create(values);

    const [{ headers, text }] = server.requests;
    const form = await new Response(text, { headers }).formData();
    deepEqual([...form], [["text", "a&b\n"], ...expected]);
  }
});

Deno.test("a form clears a list and a prop with empty fields", async () => {
  const props = z.object({
    tags: z.array(z.string()),
    note: z.string().optional(),
  });
  const definition = {
    props,
    update: { method: "POST", encoding: "form", partial: true },
  };

  equal(
    await updateBody(definition, { tags: ["a"], note: "n" }, { tags: [] }),
    "tags=&note=",
  );
});

Deno.test("props can go in the query and in the body of a delete", async () => {
  await using server = sequence({ id: 1 });
  const resource = thing(server, {
    read: false,
    create: { path: "/things?v=2", encoding: "query" },
    delete: { encoding: "form", body: ({ body }: Json) => body },
  });

  await resource.create({ name: "a b" });
  await resource.delete();
  deepEqual(server.take(), [
    "POST /things?v=2&name=a+b",
    "DELETE /things/1 name=a",
  ]);
});

Deno.test("the delete of a readable object gets no props as its body", async () => {
  await using server = sequence(204, 404);
  const encode = () => {
    throw new Error("A delete must not encode the props");
  };

  await thing(server, {
    fields: { name: { encode } },
    delete: { body: ({ body }: Json) => ({ ...body, force: true }) },
  }).delete();
  equal(server.take()[0], 'DELETE /things/1 {"force":true}');
});

Deno.test("the schema reports a prop that no request sends", async () => {
  await using server = sequence(500);
  const { props } = await thing(server, { create: { body: false } }).send(
    "schema",
    {},
  );

  match(props["x-component"].warnings.join(), /create never sends `name`/);
});
