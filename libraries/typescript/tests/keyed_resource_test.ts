// The option `id`. tests/real/scripts/test_keys.py runs it under both hosts.
import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { z } from "@zod/zod";
import { type } from "arktype";
import * as v from "valibot";
import { resource, type Schema } from "../mod.ts";
import { KeyTemplate } from "../src/define/key_template.ts";
import { call, resource as underTest } from "../testing.ts";

const Member = z.object({
  group: z.string(),
  user: z.string(),
  role: z.string().optional(),
});

const MINIMAL = { create() {}, read: () => ({}) };

function define(props: Schema, options: object, methods: object = MINIMAL) {
  return resource(props).options(options).methods(methods as typeof MINIMAL);
}

function members(overrides: object = {}) {
  const users = new Set<string>();
  const provider = resource(Member).options({ id: "{group}/{user}" }).methods({
    create: ({ key }) => void users.add(`${key.group} ${key.user}`),
    read: ({ key }) => ({ exists: users.has(`${key.group} ${key.user}`) }),
    update() {},
    delete: ({ key }) => users.delete(`${key.group} ${key.user}`),
    list: () => ({ objects: [{ key: { group: "a/b", user: "ada" } }] }),
    ...overrides,
  });
  return { users, provider };
}

Deno.test("types follow the template", () => {
  resource(Member).options({ id: "{group}" }).methods({
    create: ({ key }) => void key.group.toUpperCase(),
    // @ts-expect-error: `user` is not in the key.
    read: ({ key }) => ({ exists: key.user === "ada" }),
  });

  // @ts-expect-error: the placeholder is misspelled.
  resource(Member).options({ id: "{grup}/{user}" });
  // @ts-expect-error: the placeholder is misspelled.
  resource(Member).options({ id: "{user}", lock: "{grup}" });

  const builder = resource(Member).options({ id: "{user}" });
  // @ts-expect-error: `read` is required.
  throws(() => builder.methods({ create() {} }));
});

Deno.test("rejects invalid options", () => {
  const cases: [object, RegExp, object?][] = [
    [{ id: "{group" }, /without other braces/],
    [{ id: "{{group}}" }, /without other braces/],
    [{ id: "{}" }, /without other braces/],
    [{ id: "" }, /must be a template/],
    [{ id: true }, /must be a template/],
    [{ id: "{+group}" }, /not a stored prop/],
    [{ id: "{group}{user}" }, /needs punctuation/],
    [{ id: "{group}in{user}" }, /needs punctuation/],
    [{ id: "{group}%{user}" }, /needs punctuation/],
    [{ id: "{group}/{group}" }, /twice/],
    [{ id: "{user}", lock: "{team}" }, /`lock` contains `team`/],
    [{ lock: "{group}" }, /requires the option `id`/],
    [{ id: "{user}" }, /requires the method `read`/, { create() {} }],
    [{ id: "{user}" }, /replaces `find`/, { ...MINIMAL, find() {} }],
  ];

  for (const [options, message, methods] of cases) {
    throws(() => define(Member, options, methods), message);
  }
});

Deno.test("a key prop must be a stored, plain scalar", () => {
  const zod = (name: z.ZodType) => z.object({ name });
  const valibot = (name: v.GenericSchema) =>
    toStandardJsonSchema(v.object({ name }));
  const secret = { "x-sensitive": true };

  const cases: [Schema, RegExp?][] = [
    [zod(z.string().min(1).refine(Boolean))],
    [zod(z.enum(["a", "b"]))],
    [zod(z.int().default(1))],
    [zod(z.string().default(() => crypto.randomUUID()))],
    [z.object({ name: z.boolean(), other: z.string().trim() })],
    [valibot(v.pipe(v.string(), v.minLength(1)))],
    [type({ name: "string", other: "string.trim" })],
    [zod(z.string().optional()), /optional/],
    [zod(z.string().nullable()), /not always/],
    [zod(z.union([z.string(), z.int()])), /not always/],
    [zod(z.array(z.string())), /not always/],
    [zod(z.string().meta(secret)), /secret/],
    [zod(z.string()).meta(secret), /secret/],
    [z.object({ writeOnly: zod(z.string()) }), /not a stored prop/],
    [zod(z.string().toLowerCase()), /transform/],
    [zod(z.string().transform((text) => text).default("a")), /transform/],
    [zod(z.coerce.number()), /transform/],
    [zod(z.string()).transform((props) => props), /transform/],
    [valibot(v.pipe(v.string(), v.trim())), /transform/],
    [type({ name: "string.trim" }), /transform/],
  ];

  for (const [index, [props, message]] of cases.entries()) {
    const load = () => define(props, { id: "{name}" });
    if (message) throws(load, message, `case ${index}`);
    else load();
  }

  const State = z.object({ user: z.string().meta(secret) });
  const builder = resource(Member, State).options({ id: "{user}" });
  throws(() => builder.methods(MINIMAL as never), /secret/);
});

Deno.test("every key survives its ID", () => {
  const parts = ["", "a", "/", "%", "%2F", "x/in/y", "é 名", "→", "-", "\n"];

  for (
    const text of ["{a}/{b}", "zones/{a}/in/{b}.json", "{a} → {b}", "{a}-{b}"]
  ) {
    const template = new KeyTemplate(text, () => ({ type: "string" }));

    for (const key of parts.flatMap((a) => parts.map((b) => ({ a, b })))) {
      deepEqual(template.getStoredKey(null, template.format(key)), key);
    }
  }

  const template = new KeyTemplate("{a}/in/{b}", () => ({ type: "string" }));
  equal(template.format({ a: "pin/é 1%", b: "c/d" }), "pin%2Fé 1%25/in/c/d");
});

Deno.test("rejects an ID in another format", () => {
  const template = new KeyTemplate(
    "{port}/{tls}",
    (name) => ({ type: name === "port" ? "number" : "boolean" }),
  );

  deepEqual(template.getStoredKey(null, "-1.5/false"), {
    port: -1.5,
    tls: false,
  });
  for (const id of ["443", "/true", "0443/true", "NaN/true", "443/yes"]) {
    throws(() => template.getStoredKey(null, id), /does not have the format/);
  }
});

Deno.test("the testing helper runs the whole lifecycle", async () => {
  const { users, provider } = members();
  const member = underTest(provider);
  await member.apply({ group: "ops", user: "ada" });

  await rejects(
    underTest(provider).apply({ group: "ops", user: "ada" }),
    /exists/,
  );

  const imported = underTest(provider);
  await imported.import("ops/ada");
  deepEqual(imported.props, { group: "ops", user: "ada" });

  equal((await member.apply({ group: "dev", user: "ada" })).action, "replace");
  deepEqual([member.id, member.warnings, [...users]], ["dev/ada", [], [
    "dev ada",
  ]]);
});

Deno.test("update refuses a changed key", async () => {
  const { users, provider } = members();
  users.add("ops ada");

  const request = {
    id: "ops/ada",
    currentProps: { group: "ops", user: "ada" },
    nextProps: { group: "ops", user: "bob" },
  };
  await rejects(call(provider, "update", request), /key has changed/);
});

Deno.test("a default never changes the key of a stored object", async () => {
  const uuid = crypto.randomUUID();
  const zone = z.string().default("us");
  const generated = z.string().default(() => crypto.randomUUID());

  const cases: [string, z.ZodType, string, string | RegExp][] = [
    ["{zone}/{name}", zone, "eu/web", "eu"],
    ["{zone}/{name}", zone, "servers/41", "us"],
    ["{zone}", zone, uuid, "us"],
    ["{zone}", generated, uuid, uuid],
    ["{zone}", z.string(), uuid, /migrateState/],
    ["{zone}/{name}", z.string(), "servers/41", /migrateState/],
  ];

  for (const [template, schema, id, expected] of cases) {
    let deleted: unknown;
    const Props = z.object({ zone: schema, name: z.string() });
    const provider = define(Props, { id: template }, {
      ...MINIMAL,
      delete: ({ key }: { key: { zone: string } }) => deleted = key.zone,
    });

    const deletion = call(provider, "delete", { id, props: { name: "web" } });
    if (expected instanceof RegExp) {
      await rejects(deletion, expected);
      continue;
    }

    await deletion;
    equal(deleted, expected);
  }
});

Deno.test("an edit keeps a generated key", async () => {
  const name = z.string().default(() => crypto.randomUUID());
  const Props = z.object({ name, text: z.string() });
  const provider = define(Props, { id: "{name}" }, { ...MINIMAL, update() {} });

  const request = {
    id: "web",
    planType: "update",
    currentProps: { text: "old" },
    nextProps: { text: "new" },
  };
  deepEqual(await call(provider, "modifyPlan", request), { noChanges: true });
  await call(provider, "update", request);
});

Deno.test("only a different returned ID warns", async () => {
  for (const [id, count] of [["ops/ada", 0], ["7", 2]] as const) {
    let exists = false;
    const { provider } = members({
      create: () => (exists = true, { id }),
      read: () => ({ id, exists }),
    });

    const member = underTest(provider);
    await member.apply({ group: "ops", user: "ada" });
    deepEqual([member.id, member.warnings.length], ["ops/ada", count]);
  }
});

Deno.test("list returns the ID of each key", async () => {
  const response = await call(members().provider, "list", { props: {} });

  deepEqual(response.objects, [{ id: "a%2Fb/ada" }]);
});

Deno.test("lock names the option", async () => {
  const { provider } = members({
    create: ({ lock }: { lock(key: string): Promise<void> }) => lock("ops"),
  });

  const created = underTest(provider).apply({ group: "ops", user: "ada" });
  await rejects(created, /set the option `lock`/);
});

Deno.test("a group shares its lock, and a waiting member reports that", async () => {
  const started = Promise.withResolvers<void>();
  const reported = Promise.withResolvers<string>();

  const group = resource(z.object({ name: z.string() }))
    .options({ id: "groups/{name}" })
    .methods({
      async create() {
        started.resolve();
        await reported.promise;
      },
      read: () => ({ exists: false }),
    });
  const created = call(group, "create", { props: { name: "ops" } });
  await started.promise;

  const props = { group: "ops", user: "ada" };
  await call(members().provider, "create", { props }, {
    progress: reported.resolve,
  });

  match(await reported.promise, /Waiting .* "ops\/ada"/);
  await created;
});

Deno.test("related keys share a lock, and others do not", async () => {
  const Props = z.object({ a: z.string(), b: z.string(), c: z.string() });

  // Returns whether two creates overlap. Each has a template and its parts.
  async function overlap(...writes: [id: string, parts: string][]) {
    let [running, most] = [0, 0];
    const methods = {
      async create() {
        most = Math.max(most, ++running);
        await new Promise((resolve) => setTimeout(resolve, 20));
        running--;
      },
      read: () => ({ exists: false }),
    };

    await Promise.all(
      writes.map(([id, [a, b = "", c = ""]]) =>
        call(define(Props, { id }, methods), "create", { props: { a, b, c } })
      ),
    );
    return most > 1;
  }

  equal(await overlap(["{a}/{b}", "ot"], ["{a}/{b}/{c}", "otu"]), false);
  equal(await overlap(["{a}/{b}", "ug"], ["{a}/{b}", "vg"]), false);
  equal(await overlap(["{a}", "G"], ["{a}/{b}", "gu"]), false);
  equal(await overlap(["{a}/{b}/{c}", "zna"], ["{a}/{b}/{c}", "zmb"]), false);
  equal(await overlap(["{a}/{b}/{c}", "zna"], ["{a}/{b}/{c}", "ymb"]), true);
});

Deno.test("a key that parsing changes is refused, and a default is not", async () => {
  const Props = z.object({ url: z.url(), zone: z.string().default("eu") });
  const provider = define(Props, { id: "{zone}/{url}" }, {
    create() {},
    read: () => ({ exists: false }),
  });
  const plan = (url: string) =>
    call(provider, "modifyPlan", { planType: "create", nextProps: { url } });
  const create = (url: string) => call(provider, "create", { props: { url } });

  for (const send of [plan, create]) {
    const refused = JSON.stringify(
      await send("https://a.example\n").catch(String),
    );
    match(refused, /The schema changes a part of the ID/);
    equal(
      Reflect.get(Object(await send("https://a.example")), "diagnostics"),
      undefined,
    );
  }
});
