// REST resources confirm their writes, and conclude absence only from complete listings.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  ok,
  rejects,
} from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { fakeApi } from "./fake_api.ts";
import {
  reply,
  sequence,
  summaries,
  thing,
  untilWritten,
  WHOLE,
} from "./rest_support.ts";

Deno.test("no kind of create takes over an existing object", async () => {
  await using server = fakeApi(({ path }) =>
    path === "/things" ? [{ id: 1, name: "a" }] : { name: "a" }
  );
  for (const create of [undefined, "PATCH /zone", () => ({})]) {
    await rejects(
      thing(server, { path: "/things/{name}", create }).create(),
      /already exists/,
    );
  }
  await rejects(
    thing(server, { unique: ["name"] }).create(),
    /already has the object "1"/,
  );
  ok(server.take().every((request) => request.startsWith("GET")));
});

Deno.test("a declared response means that the object exists", async () => {
  await using server = sequence(
    { id: 5 },
    reply(422, {}),
    reply(201, { id: 6 }),
    { id: 6 },
  );
  await rejects(
    thing(server, { exists: 200 }).create(),
    /already has the object "5"/,
  );
  await rejects(
    thing(server, { exists: (it: Json) => it.status === 422 }).create(),
    /already exists/,
  );
  equal((await thing(server, { exists: 200 }).create()).id, "6");
});

Deno.test("the ID of a job never becomes the object's", async () => {
  const location = { location: "/jobs/1" };
  for (
    const accepted of [
      reply(202, { id: 1 }, location),
      reply(202, { id: 1 }),
      reply(201, {}, location),
    ]
  ) {
    await using server = fakeApi(({ method, path }) =>
      method === "POST"
        ? accepted
        : path === "/jobs/1"
        ? { id: 1, status: "done" }
        : { id: 1, name: "theirs" }
    );
    await rejects(thing(server).create(), /not in the state/);
  }
});

Deno.test("a create waits for its job and takes the ID from it", async () => {
  const endings = [
    [reply(303, {}, { location: "/things/7" })],
    [{ status: "Succeeded", links: { target: "/things/7" } }],
    [{ done: true, response: { id: 7, name: "a" } }],
    [{ phase: 9, made: 7 }, {
      isDone: (it: Json) => it.phase === 9,
      result: (it: Json) => it.made,
    }],
  ];
  for (const [ending, job] of endings) {
    const accepted = reply(202, { id: 1 }, { location: "/jobs/1" });
    await using server = sequence(accepted, { status: "in_progress" }, ending, {
      id: 7,
      name: "a",
    });
    equal((await thing(server, { job }).create()).id, "7");
  }
});

Deno.test("status 303 is followed without repeating the write", async () => {
  const create = ({ api }: Json) => api.post("/things");
  for (const definition of [{}, { create }]) {
    await using server = sequence(
      reply(303, {}, { location: "/things/7" }),
      429,
      { id: 7 },
    );
    equal((await thing(server, definition).create()).id, "7");
    deepEqual(new Set(server.take().slice(1)), new Set(["GET /things/7"]));
  }

  await using server = sequence(
    reply(303, {}, { location: "/signin" }),
    new Response("<html>"),
  );
  await rejects(thing(server).delete(), /web page/);
});

Deno.test("only an ignored update fails", async () => {
  const update = async (lag: number, ...names: string[]): Promise<string[]> => {
    await using server = sequence(...names.map((name) => ({ name })));
    return summaries(
      await thing(server, { lag }).update({ name: "a" }, { name: "b" }),
    );
  };

  await rejects(update(0, "a", "b", "a"), /ignored a change/);
  deepEqual(await update(0, "a", "B."), ["The server respelled a value"]);
  deepEqual(await update(60_000, "a", "a", "a", "b"), []);
});

Deno.test("a merge is conditional on a strong ETag", async () => {
  const version = (other: number, etag: string) =>
    reply(200, { name: "a", other }, { etag });
  await using server = sequence(version(1, '"1"'), 412, version(2, 'W/"2"'), {
    name: "b",
  });
  await thing(server, { update: { merge: true } }).update({ name: "a" }, {
    name: "b",
  });

  const writes = server.requests.filter((it) => it.method === "PUT");
  deepEqual(
    writes.map((it) => [it.headers.get("if-match"), JSON.parse(it.text).other]),
    [['"1"', 1], [null, 2]],
  );
});

Deno.test("a partial listing does not prove absence", async () => {
  const signs = [
    { total: 2 },
    { meta: { total_pages: 2 } },
    { page: { totalElements: "2" } },
    { links: { pages: { next: "x" } } },
    { last: false },
    { limit: 1 },
  ];
  for (const sign of signs) {
    await using server = sequence({ data: [{ id: 1 }], ...sign });
    await rejects(
      thing(server, { read: "collection", unwrap: "data" }).read("2"),
      /set `paging`/,
    );
  }

  await using server = sequence({ data: [], total: 1 });
  const definition = { read: "collection", unwrap: "data" };
  await rejects(
    thing(server, { ...definition, paging: { style: "page" } }).read("2"),
    /0 of 1 items/,
  );
  deepEqual(
    await thing(server, {
      ...definition,
      paging: { style: "page", total: false },
    }).read("2"),
    { exists: false },
  );
});

Deno.test("a listing by POST ends at the declared total", async () => {
  await using server = fakeApi(({ text }) => ({
    rows: [{ id: JSON.parse(text).offset }],
    n: 2,
  }));
  const paging = { style: "offset", items: "rows", total: "n" };
  deepEqual(
    await thing(server, { read: "collection", list: "POST /filter", paging })
      .read("9"),
    { exists: false },
  );
  deepEqual(server.take(), [
    'POST /filter {"offset":0}',
    'POST /filter {"offset":1}',
  ]);
});

Deno.test("refreshes share a listing until the next write", async () => {
  const items = [{ id: 1, name: "a" }, { id: 2, name: "b" }];
  await using server = sequence(items);
  const { read } = thing(server, { read: "collection" });

  await Promise.all([read("1", "0"), read("2", "0")]);
  equal(server.take().length, 1);

  items[0].name = "changed";
  items.push({ id: 3, name: "late" });
  equal((await read("3", "0")).props.name, "late");
  equal((await read("1")).props.name, "changed");
  equal((await read("1", "1")).props.name, "changed");
});

Deno.test("errors show the reason in any format, without secrets", async () => {
  const pin = 'can"ary\n1';
  const bodies = [
    {
      exception_detail: [{ loc: ["name"], msg: "too short", input: "canary" }],
      request_body: { pin },
    },
    { password: ["too short"], description: ["empty"] },
    { message: { name: [`${JSON.stringify(pin)} is too short`] } },
    { code: 7, text: "too short", token: "canary" },
    [{ why: `too short ${"word ".repeat(9000)}` }],
    "<html><style>canary</style><p>can&quot;ary\n1 is too\nshort</p>",
  ];
  const props = z.object({ pin: z.string().meta({ "x-sensitive": true }) });
  for (const body of bodies) {
    await using server = sequence(
      typeof body === "string"
        ? new Response(body, { status: 422 })
        : reply(422, body),
    );
    const { message } = await thing(server, { props }).create({ pin }).catch((
      error,
    ) => error);
    match(message, /too short/);
    doesNotMatch(message, /ary/);
    ok(message.length < 1200);
  }
});

Deno.test("a configured content type is sent", async () => {
  await using server = sequence({ id: 1 });
  const options = { headers: { "Content-Type": "application/vnd.api+json" } };
  await thing(server, {}, options).create();
  await thing(
    server,
    { create: { headers: { "content-type": "text/json" } } },
    options,
  ).create();
  const writes = server.requests.filter((it) => it.method === "POST");
  deepEqual(writes.map((it) => it.headers.get("content-type")), [
    "application/vnd.api+json",
    "text/json",
  ]);
});

Deno.test("migrateState and modifyPlan are called", async () => {
  await using server = sequence(500);
  const { send } = thing(server, {
    migrateState: ({ old }: Json) => ({ name: old }),
    modifyPlan: () => ({ requiresReplacement: true }),
  });
  deepEqual(await send("migrateState", { attributes: { old: "a" } }), {
    attributes: { name: "a" },
  });
  deepEqual(
    await send("modifyPlan", { planType: "create", nextProps: { name: "a" } }),
    { requiresReplacement: true },
  );
});

Deno.test("loose objects keep their configured fields", async () => {
  const props = { extra: 1, spec: { kind: "k", myKey: 2 } };
  await using server = sequence({
    id: 1,
    extra: 1,
    spec: { ...props.spec, added: 3 },
  });
  const { create, send } = thing(server, {
    props: z.looseObject({ spec: z.looseObject({ kind: z.string() }) }),
  });
  await create(props);
  deepEqual(JSON.parse(server.requests[0].text), props);
  deepEqual((await send("read", { id: "1", props })).props, props);
});

Deno.test("any part of an ID can be case-insensitive", async () => {
  await using server = sequence([{ name: "www", type: "A" }]);
  const { read } = thing(server, {
    path: "/things/{name}/{type}",
    collection: "/things",
    read: "collection",
    props: z.object({
      name: z.string().meta({ "x-equality": "case-insensitive" }),
      type: z.string(),
    }),
  });
  equal((await read("WWW/A")).props.name, "www");
  deepEqual(await read("www/a"), { exists: false });
});

Deno.test("the schema reports unknown options", async () => {
  await using server = sequence(500);
  const { props } = await thing(server, {
    overwite: true,
    create: { merge: true },
  }, { pagin: {} }).send("schema", {});
  const { warnings, misspellings } = props["x-component"];

  match(warnings.join(), /^the option `create.merge` is unknown[^`]*$/);
  match(misspellings.join(), /`overwite`.*`overwrite`.*`pagin`.*`paging`/s);
});

Deno.test("an ambiguous list element inherits nothing", async () => {
  const rules = [{ port: 53, via: "udp" }, { port: 53, via: "tcp" }];
  await using server = untilWritten({ rules });
  const rule = z.object({
    port: z.number(),
    via: z.string().optional().meta({ "x-computed": true }),
  });
  const { update } = thing(server, {
    update: WHOLE,
    props: z.object({ rules: z.array(rule) }),
  });

  for (const next of [[{ port: 53 }], [{ port: 53 }, { port: 80 }]]) {
    await rejects(update({ rules }, { rules: next }), /matches several/);
    deepEqual(server.take(), ["GET /things/1"]);
  }

  await update({ rules }, { rules: [{ port: 53 }, rules[0]] });
  deepEqual(JSON.parse(server.requests[1].text).rules, rules.toReversed());
});

Deno.test("an error in the update after a create warns", async () => {
  const object = { id: 1 };
  await using server = sequence(object, object, { ok: false, error: "denied" });
  const { create } = thing(server, { updateAfterCreate: true });

  deepEqual(summaries(await create()), [
    "The server reported an error for the update",
  ]);
});

Deno.test("creates with the same unique values run in turn", async () => {
  const create = ({ api, body }: Json) => api.post("/things", body);

  for (const definition of [{ create }, { path: "/things/{key}" }]) {
    const things: Json[] = [];
    await using server = fakeApi(({ method, path, text }) => {
      if (method === "POST") {
        things.push({ id: things.length + 1, ...JSON.parse(text) });
        return things.at(-1);
      }
      if (path === "/things") return things;
      return things.find((it) =>
        path.endsWith(it.key) || path.endsWith(it.id)
      ) ?? 404;
    });
    const props = z.object({ key: z.string(), name: z.string() });
    const resource = thing(server, { props, unique: ["name"], ...definition });

    const names = [["x", "a"], ["y", "a"], ["z", "b"]];
    await Promise.allSettled(
      names.map(([key, name]) => resource.create({ key, name })),
    );
    deepEqual(things.map((it) => it.name).sort(), ["a", "b"]);
  }
});

Deno.test("a listing from page 0 continues after an equal page 1", async () => {
  await using server = sequence([{ id: 1 }], [{ id: 1 }], [{ id: 2 }], []);
  const { send } = thing(server, { paging: { style: "page", first: 0 } });

  deepEqual((await send("list", {})).objects, [{ id: "1" }, { id: "2" }]);
  equal(server.take()[2], "GET /things?page=2");
});
