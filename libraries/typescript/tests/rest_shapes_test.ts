// Memberships, singletons, wrappers, combined credentials and lookups.
import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { z } from "@zod/zod";
import { defineApi, type Json, RestClient, RestDataSource } from "../rest.ts";
import { call } from "../testing.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { reply, sequence, summaries, thing } from "./rest_support.ts";

const membership = {
  path: "/teams/{team}/members/{user}",
  props: z.object({ team: z.string(), user: z.string() }),
  create: { method: "PUT", body: false },
  update: false,
};
const member = { team: "t", user: "u" };

function lookUp(
  { url }: FakeApi,
  props: Json,
  definition: Json = {},
): Promise<Json> {
  const source = new RestDataSource(defineApi(() => ({ baseUrl: url })), {
    path: "/things/{id}",
    lookup: "name",
    props: z.object({ id: z.number().optional(), name: z.string().optional() }),
    result: z.object({ id: z.number(), name: z.string(), size: z.enum(["s"]) }),
    ...definition,
  });
  return call(source, "read", { props });
}

Deno.test("a membership is read by its status", async () => {
  await using server = sequence(
    404,
    204,
    204,
    204,
    404,
    new Response("<html>"),
  );
  const { create, read } = thing(server, { ...membership, read: "exists" });

  equal((await create(member)).id, "t/u");
  equal(server.requests[1].headers.get("content-type"), null);
  equal(server.requests[1].text, "");

  deepEqual(await read("t/u"), { props: member });
  deepEqual(await read("t/u"), { exists: false });
  await rejects(read("t/u"), /web page/);
});

Deno.test("a read of the status keeps the other props", async () => {
  await using server = sequence(204);
  const { refresh, send, update } = thing(server, { read: "exists" });

  deepEqual(await refresh({ name: "a" }), { props: { name: "a" } });
  deepEqual(summaries(await update({ name: "a" }, { name: "b" })), []);
  equal((await send("schema", {})).props.properties.name["x-unreadable"], true);
});

Deno.test("a resource without a read sends only writes", async () => {
  await using server = sequence(
    reply(201, { url: "u" }, { location: "/things/1" }),
    204,
    202,
  );
  const state = z.object({ id: z.string(), url: z.string() });
  const resource = thing(server, { read: false, state });

  const created = await resource.create();
  deepEqual(created.state, { id: "1", url: "u" });

  const updated = await resource.send("update", {
    id: "1",
    currentProps: { name: "a" },
    nextProps: { name: "b" },
    currentState: created.state,
  });
  deepEqual(updated.state, created.state);

  await resource.delete();
  deepEqual(server.requests.map((it) => it.method), [
    "POST",
    "PATCH",
    "DELETE",
  ]);
});

Deno.test("the ID supplies an output that responses lack", async () => {
  await using server = sequence(reply(201, {}, { location: "/things/7" }), {
    name: "a",
  });
  const { create, read } = thing(server, {
    state: z.object({ id: z.number() }),
  });

  deepEqual(await create(), { id: "7", state: { id: 7 } });
  deepEqual((await read("7")).state, { id: 7 });
});

Deno.test("omitted steps are missing methods", async () => {
  await using server = sequence(500);
  const { props } = await thing(server, { read: false, delete: false }).send(
    "schema",
    {},
  );
  deepEqual(props["x-component"].missingMethods, ["read", "delete"]);

  const merging = thing(server, { read: false, update: { merge: true } });
  await rejects(merging.send("schema", {}), /`update.merge` needs/);
});

Deno.test("each step can have its own wrapper", async () => {
  await using server = sequence({ id: 1 }, { thing: {} }, {
    thing: { name: "a" },
  }, {
    all: [{ id: 1 }],
  });
  const { create, read, send } = thing(server, {
    unwrap: "thing",
    create: { unwrap: false },
    list: { unwrap: "all" },
  });

  equal((await create()).id, "1");
  deepEqual((await read("1")).props, { name: "a" });
  deepEqual((await send("list", {})).objects, [{ id: "1" }]);
});

Deno.test("an output can have a value that its enum lacks", async () => {
  const step = z.union([z.object({ phase: z.enum(["a"]) }), z.number()]);
  const state = z.object({
    status: z.enum(["on", "off"]),
    steps: z.array(step),
    sensitive: z.object({ key: z.string() }),
  });
  const outputs = { status: "paused", steps: [{ phase: "b" }] };

  await using server = sequence({ id: 1, name: "a", key: "k", ...outputs });
  const { create, read } = thing(server, { state });
  deepEqual(await create(), {
    id: "1",
    state: outputs,
    sensitiveState: { key: "k" },
  });
  deepEqual(summaries(await read("1")), []);

  await using invalid = sequence({ id: 1, status: true, steps: [], key: "k" });
  const { diagnostics } = await thing(invalid, { state }).create();
  deepEqual(diagnostics[0].propPath, ["state", "status"]);
});

Deno.test("a mistyped secret is never dropped with only a warning", async () => {
  await using server = sequence({ id: 1, name: "a", grant: { code: "c" } });
  const create = (type: z.ZodType, isSecret = true): Promise<Json> => {
    const grant = type.meta({ "x-unreadable": true, "x-sensitive": isSecret });
    return thing(server, { state: z.object({ grant }) }).create();
  };

  const created = await create(z.string());
  equal(created.state.grant, '{"code":"c"}');
  deepEqual(summaries(created), ["An output was stored as JSON text"]);

  await rejects(create(z.int()), ({ answer }: Json) => answer.id === "1");
  equal(summaries(await create(z.int(), false)).length, 1);
  deepEqual(summaries(await create(z.object({ code: z.string() }))), []);
});

Deno.test("all credentials of an array are sent", async () => {
  await using server = sequence({});
  const auth = [
    { token: "a" },
    { token: "b", query: "key" },
    { token: "c", cookie: "session" },
    { token: "d", cookie: "csrf" },
  ];
  await new RestClient({ baseUrl: server.url, auth }).get("/me");

  const [{ headers, path }] = server.requests;
  deepEqual(
    [headers.get("authorization"), path, headers.get("cookie")],
    ["Bearer a", "/me?key=b", "session=c; csrf=d"],
  );

  const clashing = [{ token: "a" }, { username: "u", password: "p" }];
  throws(
    () => new RestClient({ baseUrl: server.url, auth: clashing }),
    /header "authorization"/,
  );
});

Deno.test("a data source looks up an ID or a unique name", async () => {
  const things = ["a", "b", "b"].map((name, id) => ({ id, name }));
  await using server = fakeApi(({ path }) =>
    path === "/things" ? things : { name: "a", size: "xl" }
  );

  const result = { id: 0, name: "a", size: "xl" };
  deepEqual(await lookUp(server, { name: "a" }), { result });
  deepEqual(await lookUp(server, { id: 0 }), { result });

  await rejects(lookUp(server, { name: "b" }), /2 objects .*"1", "2"/);
  await rejects(lookUp(server, { name: "c" }), /No object matches/);
  await rejects(lookUp(server, {}), /exactly one/);
  await rejects(lookUp(server, { id: 0, name: "a" }), /exactly one/);
});

Deno.test("lookup errors use no spelling of one tool", async () => {
  const token = { tokenId: 1, displayName: "a" };
  await using server = sequence([token, { ...token, tokenId: 2 }]);
  const definition = {
    path: "/tokens/{tokenId}",
    lookup: "displayName",
    props: z.object({
      tokenId: z.number().optional(),
      displayName: z.string().optional(),
    }),
  };

  const cases: [Json, RegExp][] = [
    [{}, /exactly one of the token ID and the display name/],
    [{ displayName: "b" }, /has this display name/],
    [{ displayName: "a" }, /set the token ID instead/],
  ];
  for (const [props, message] of cases) {
    await rejects(lookUp(server, props, definition), message);
  }
});

Deno.test("a lookup needs a complete listing and the right URL", async () => {
  await using partial = sequence({ data: [{ id: 1, name: "a" }], total: 2 });
  await rejects(lookUp(partial, { name: "a" }, { unwrap: "data" }), /1 of 2/);

  await using wrong = sequence(404);
  await rejects(
    lookUp(wrong, { id: 1 }, { verifyPath: "/things" }),
    /base URL/,
  );
});
