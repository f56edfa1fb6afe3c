// Responses that hide a value behind a mask such as `***`.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import {
  sequence,
  summaries,
  thing,
  untilWritten,
  WHOLE,
} from "./rest_support.ts";

const ERASES = /would erase a masked value/;
const props = z.object({ name: z.string(), value: z.unknown().optional() });
const put = { update: WHOLE };
const omits = { omitUnchanged: true };
const resends = { omitUnchanged: false };

/** Renames an object, and returns the `value` of the request. */
async function sendValue(
  onServer: Json,
  stored: Json,
  planned: Json,
  definition: Json = {},
): Promise<Json> {
  await using server = untilWritten({ name: "b", value: onServer });
  const { update } = thing(server, { props, ...definition });

  await update({ name: "a", value: stored }, { name: "b", value: planned });
  const write = server.requests.find(({ method }) => method !== "GET")!;
  return JSON.parse(write.text).value;
}

Deno.test("a refresh keeps a masked value, and an import omits it", async () => {
  const cases: [returned: Json, stored: Json, imported: Json][] = [
    ["***", "s", undefined],
    ["***", "***", undefined],
    ["[REDACTED]", { a: 1 }, undefined],
    ["pg://me:***@db", "pg://me:s@db", undefined],
    ["sk-****34", "sk-1234", "sk-****34"],
    [{ a: 1, b: "••••" }, { a: 1, b: 2 }, { a: 1 }],
    ['{"a":1,"b":"***"}', '{ "b": "s", "a": 1 }', '{"a":1}'],
    [["a", "***"], ["a", "s"], ["a"]],
  ];

  for (const [value, stored, imported] of cases) {
    await using server = sequence({ name: "a", value });
    const { read, refresh } = thing(server, { props });

    const refreshed = await refresh({ name: "a", value: stored });
    deepEqual(refreshed.props.value, stored);
    deepEqual(summaries(refreshed), []);
    deepEqual((await read("1")).props.value, imported);
  }
});

Deno.test("drift beside a mask stays visible", async () => {
  const entry = (name: string, value?: string): Json =>
    value ? { name, value } : { name };
  const cases: [returned: Json, stored: Json, refreshed: Json][] = [
    ["***bold***", "bold", "***bold***"],
    [".hidden/", "a", ".hidden/"],
    [["b", "***"], ["a", "s"], ["b", "s"]],
    [
      '{"a":9007199254740993,"b":"***"}',
      '{"a":1,"b":"s"}',
      '{"a":9007199254740993,"b":"s"}',
    ],
    [[{ url: "a/", pin: "***" }], [{ url: "a", pin: "s" }], [{
      url: "a/",
      pin: "s",
    }]],
    [
      [entry("c", "***"), entry("b", "***"), entry("a", "***")],
      [entry("a", "1"), entry("b", "2")],
      [entry("c"), entry("b", "2"), entry("a", "1")],
    ],
  ];

  for (const [value, stored, expected] of cases) {
    await using server = sequence({ name: "a", value });
    const refreshed = await thing(server, { props }).refresh({
      name: "a",
      value: stored,
    });
    deepEqual(refreshed.props.value, expected);
  }
});

Deno.test("a mask is not decoded", async () => {
  await using server = sequence({ name: "***" });
  const { refresh } = thing(server, { fields: { name: { decode: atob } } });

  equal((await refresh({ name: "s" })).props.name, "s");
});

Deno.test("an update never erases a value that only the server has", async () => {
  const cases: [onServer: Json, imported: Json, complete: Json][] = [
    ["***", undefined, "s"],
    [{ a: 1, b: "***" }, { a: 1 }, { a: 1, b: "s" }],
    ['{"a":1,"b":"***"}', '{"a":1}', '{"a":1,"b":"s"}'],
    [[{ name: "x", b: "***" }], [{ name: "x" }], [{ name: "x", b: "s" }]],
  ];

  for (const [onServer, imported, complete] of cases) {
    equal(await sendValue(onServer, imported, imported, omits), undefined);
    if (imported !== undefined) {
      await rejects(sendValue(onServer, imported, imported), /omitUnchanged/);
      await rejects(sendValue(onServer, imported, imported, resends), ERASES);
    }

    for (const definition of [put, { update: { merge: true } }]) {
      await rejects(
        sendValue(onServer, imported, imported, definition),
        ERASES,
      );
      deepEqual(
        await sendValue(onServer, imported, complete, definition),
        complete,
      );

      // Removing a stored value is deliberate.
      deepEqual(
        await sendValue(onServer, complete, imported, definition),
        imported,
      );
    }
  }
});

Deno.test("an edit beside a masked value needs a merge patch", async () => {
  const patch = { update: { mergePatch: true } };
  const values = [{ a: 1, b: "***" }, { a: 1 }, { a: 2 }] as const;

  await rejects(sendValue(...values), ERASES);
  deepEqual(await sendValue(...values, patch), { a: 2 });
  await rejects(sendValue('{"b":"***"}', "{}", '{"a":2}', patch), ERASES);
});

Deno.test("an element with a masked value can be removed", async () => {
  const onServer = [{ name: "x", b: "***" }];

  deepEqual(await sendValue(onServer, [{ name: "x" }], []), []);
  await rejects(sendValue(onServer, [{ name: "x" }], [{ name: "y" }]), ERASES);
});

Deno.test("a configured value is no mask", async () => {
  for (const definition of [{}, put, { update: { merge: true } }]) {
    equal(await sendValue("***", "s", "***", definition), "***");
    equal(await sendValue("other", "***", "***", definition), "***");
  }
  equal(await sendValue("***", "***", "***", put), "***");
});

Deno.test("a PATCH omits a mask that an earlier version stored", async () => {
  equal(await sendValue("***", "***", "***", omits), undefined);
});

Deno.test("an update does not repeat the server's mask", async () => {
  await using server = sequence({ name: "***", other: '{"key":"***"}' });
  const send = (body?: Json): Promise<Json> =>
    thing(server, { update: { merge: true, body } }).update({ name: "a" }, {
      name: "***",
    });

  await rejects(send(), /"other.key" as a mask/);
  await rejects(send(({ body }: Json) => ({ thing: body })), /as a mask/);
  await send(({ body }: Json) => ({ name: body.name }));

  const value = z.string().optional().meta({ "x-computed": true });
  const computed = { ...put, props: props.extend({ value }) };
  await rejects(sendValue("***", "s", undefined, computed), /as a mask/);
});

Deno.test("a masked output keeps the value of the create", async () => {
  for (const isUnreadable of [false, true]) {
    const token = z.string().optional().meta({ "x-unreadable": isUnreadable });
    const outputs = { token: "s", url: "u" };

    await using server = sequence({ id: 1, token: "s" }, {
      name: "a",
      token: "***",
      url: "u",
    });
    const { create, read, refresh, send } = thing(server, {
      state: z.object({ token, url: z.string() }),
    });
    const change = {
      id: "1",
      currentProps: { name: "b" },
      nextProps: { name: "a" },
      currentState: outputs,
    };

    deepEqual((await create()).state, outputs);
    deepEqual((await refresh({ name: "a" }, outputs)).state, outputs);
    deepEqual((await send("update", change)).state, outputs);
    deepEqual((await read("1")).state, { url: "u" });
  }
});

Deno.test("a required prop that an import omitted can stay unset", async () => {
  const required = { props: props.extend({ value: z.string() }) };
  equal(await sendValue("***", undefined, undefined, required), undefined);

  await rejects(sendValue("***", "s", undefined, required), /props.value/);
  await rejects(
    sendValue("***", undefined, undefined, { ...required, ...put }),
    /props.value/,
  );
});

Deno.test("omitUnchanged decides about an unchanged masked prop", async () => {
  const cases: [onServer: Json, stored: Json][] = [
    ["***", "s"],
    ["sk-****34", "sk-1234"],
    ['{"token":"***"}', '{"token":"s"}'],
    [{ a: 1, b: "***" }, { a: 1, b: "s" }],
  ];
  for (const [onServer, stored] of cases) {
    deepEqual(await sendValue(onServer, stored, stored, resends), stored);
    equal(await sendValue(onServer, stored, stored, omits), undefined);
    await rejects(sendValue(onServer, stored, stored), /omitUnchanged/);
  }

  equal(await sendValue("***", null, null), undefined);
  equal(await sendValue("***", undefined, null), undefined);
  equal(await sendValue("***", "s", null), null);
  equal(await sendValue("***", "s", "new"), "new");
  equal(await sendValue("s", "s", "s"), "s");
});

Deno.test("a run of X is a mask only in place of a secret", async () => {
  const cases: [returned: Json, stored: Json, imported: Json][] = [
    ["pg://me:XXXXXXXXXX@db", "pg://me:s@db", undefined],
    ['{"token":"xxxxx"}', '{"token":"s"}', "{}"],
    ["XXXXXX", "XXXXXX", "XXXXXX"],
    ["pg://me:xxxx1@db", "pg://me:xxxx1@db", "pg://me:xxxx1@db"],
  ];
  const pin = z.string().optional().meta({ "x-sensitive": true });

  for (const [value, stored, imported] of cases) {
    await using server = sequence({ name: "a", value, pin: "XXXX" });
    const { read, refresh } = thing(server, { props: props.extend({ pin }) });

    const known = { name: "a", value: stored, pin: "1" };
    deepEqual((await refresh(known)).props, known);

    const result = (await read("1")).props;
    deepEqual([result.value, result.pin], [imported, undefined]);
  }
});

Deno.test("a masked password hides no drift in its URL", async () => {
  await using server = sequence({ name: "pg://me:***@new" });
  const refreshed = await thing(server).refresh({ name: "pg://me:$&@old" });

  equal(refreshed.props.name, "pg://me:$&@new");
});

Deno.test("a PUT refuses a mask that an earlier version stored", async () => {
  const value = z.string().meta({ "x-sensitive": true });
  const secret = { ...put, props: props.extend({ value }) };

  await rejects(sendValue("***", "***", "***", secret), /stored mask/);
  for (const mask of ['{"token":"***"}', "pg://me:***@db"]) {
    await rejects(sendValue(mask, mask, mask, put), /stored mask/);
  }
  equal(await sendValue("***", "***", "s", secret), "s");
  equal(await sendValue("***", "s", "***", secret), "***");

  // A state that records its origin has only configured values.
  await using server = sequence({ name: "b", value: "***" });
  await thing(server, secret).send("update", {
    id: "1",
    currentProps: { name: "a", value: "***" },
    nextProps: { name: "b", value: "***" },
    origin: "create",
  });
});

Deno.test("the erasure error names every prop", async () => {
  await using server = sequence({ value: "***", other: "***" });
  const both = props.extend({ other: z.string().optional() });
  const { update } = thing(server, { ...put, props: both });

  await rejects(update({ name: "a" }, { name: "b" }), /`value`, `other`/);
});

Deno.test("x-keep-when-removed applies inside JSON text", async () => {
  const value = z.string().optional().meta({ "x-keep-when-removed": true });
  const kept = { ...put, props: props.extend({ value }) };

  equal(await sendValue('{"b":"***"}', "{}", "{}", kept), "{}");
});

Deno.test("a check sees no difference in a masked value", async () => {
  await using server = sequence({ name: "a", value: "***" });
  const { read, refresh, send } = thing(server, { props });
  await send("configure", { config: { denobridgeTrialFixes: "{}" } });

  const expected = { name: "a", value: "s" };
  deepEqual((await refresh({ name: "A", value: "s" })).props, expected);
  deepEqual((await read("1")).props, expected);
});

Deno.test("a PUT refuses the stored mask of a secret variable", async () => {
  const resend = (value: Json): Promise<Json> =>
    sendValue(value, value, value, put);

  for (const label of [{ key: "DB_PASSWORD" }, { is_secret: true }]) {
    await rejects(resend([{ ...label, value: "***" }]), /stored mask/);

    const rated = { ...label, rating: "***" };
    deepEqual(await resend(rated), rated);
  }

  const plain = { key: "STARS", is_secret: false, value: "***" };
  deepEqual(await resend(plain), plain);
});
