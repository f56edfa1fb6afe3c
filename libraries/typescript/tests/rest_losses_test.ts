// Lost responses, wrong base URLs and invalid text must not lose an object.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { z } from "@zod/zod";
import { type Json, RestClient } from "../rest.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { reply, sequence, summaries, thing } from "./rest_support.ts";

const MAY_EXIST = /may have been created, but it is not in the state/;

/** The JSON `{"name":"Zoë"}` in ISO-8859-1. */
const LATIN_1 = Uint8Array.from('{"name":"Zoë"}', (it) => it.charCodeAt(0));

/** Sends the raw responses in order, and closes the connection after each. */
function rawApi(responses: string[], onRequest?: () => void): FakeApi {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });

  const served = (async () => {
    for await (const connection of listener) {
      await connection.read(new Uint8Array(4096));
      onRequest?.();
      await connection.write(new TextEncoder().encode(responses.shift()));
      connection.close();
    }
  })();

  return {
    url: `http://127.0.0.1:${listener.addr.port}`,
    requests: [],
    take: () => [],
    [Symbol.asyncDispose]: () => (listener.close(), served),
  };
}

function encoded(body: BodyInit, charset: string, status = 200): Response {
  const headers = { "content-type": `application/json; charset=${charset}` };
  return new Response(body, { status, headers });
}

Deno.test("a create keeps the ID of a body that breaks off", async () => {
  await using server = rawApi([
    "HTTP/1.1 201 Created\r\nLocation: /things/7\r\nContent-Length: 99\r\n\r\n{",
    'HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{"id":7}',
  ]);
  equal((await thing(server).create()).id, "7");
});

Deno.test("a create keeps the ID of an unusable body", async () => {
  const init = { status: 201, headers: { location: "/things/7" } };

  for (const body of [LATIN_1, '{"id', `"${"x".repeat(99)}"`]) {
    await using server = sequence(new Response(body, init), { id: 7 });
    const { create } = thing(server, {}, { maxResponseBytes: 50 });
    equal((await create()).id, "7");
  }
});

Deno.test("a lost body yields a normalized ID from Location", async () => {
  const init = { status: 201, headers: { location: "/things/a" } };
  await using server = sequence(404, new Response(LATIN_1, init), 404, {
    name: "a",
  });

  const { create } = thing(server, { path: "/things/{name}" });
  equal((await create({ name: "A" })).id, "a");
});

Deno.test("a lost one-time output fails the create", async () => {
  const init = { status: 201, headers: { location: "/things/7" } };
  const state = z.object({ token: z.string().meta({ "x-unreadable": true }) });

  for (const body of [LATIN_1, '{"token']) {
    await using server = sequence(new Response(body, init));
    await rejects(
      thing(server, { state }).create(),
      /is in the state.*`token`/,
    );
  }
});

Deno.test("an unknown outcome is reported as such", async () => {
  const notJson = new Response('{"id', { status: 201 });
  for (const response of [500, 502, 504, notJson, new Response(LATIN_1)]) {
    await using server = sequence(response);
    await rejects(thing(server).create(), MAY_EXIST);
    equal(server.take().length, 1);
  }

  await using closing = rawApi([""]);
  const certificate = thing(closing, { path: "/certificates/{id}" });
  await rejects(certificate.create(), MAY_EXIST);

  // The first attempt may have succeeded, and caused the conflict.
  await using retried = sequence(504, 409);
  const put = { path: "/things/{name}", create: "PUT", overwrite: true };
  await rejects(thing(retried, put).create(), /may have been.*\n.*ID "a"/);
});

Deno.test("a refused create does not suggest that the object exists", async () => {
  const server = sequence(422);
  const { create } = thing(server);
  doesNotMatch((await create().catch((it) => it)).message, MAY_EXIST);

  await server[Symbol.asyncDispose]();
  const { message } = await thing(server).create().catch((it) => it);
  match(message, /failed/);
  doesNotMatch(message, MAY_EXIST);
});

Deno.test("a create without a successful status adopts no object", async () => {
  for (const status of [500, 502, 504]) {
    await using server = sequence(404, status, { name: "a" });
    const { create } = thing(server, { path: "/things/{name}" });

    await rejects(
      create(),
      /may have been created.*\n.*import it with the ID "a"/,
    );
    equal(server.take().length, 2);
  }
});

Deno.test("a plain-text success is not a lost response", async () => {
  const init = { status: 201, headers: { location: "/things/7" } };
  const quotedJson = JSON.stringify('{"ok":true}');

  for (const body of ["[OK] created", "[201] Created", "{done}", quotedJson]) {
    await using server = sequence(new Response(body, init), 403);

    // After a lost response, the failed read would fail the create.
    equal((await thing(server).create()).id, "7");
  }
});

Deno.test("a singleton with `overwrite: false` is never taken over", async () => {
  const singleton = { path: "/license", create: "PUT" };
  const refusing = { ...singleton, overwrite: false };

  await using existing = sequence({ name: "theirs" });
  await rejects(
    thing(existing, refusing).create(),
    /already has the object "\/license"/,
  );
  deepEqual(existing.take(), ["GET /license"]);

  await thing(existing, { ...singleton, delete: false }).create();
  equal(existing.take()[0], 'PUT /license {"name":"a"}');

  await using missing = sequence(404, { name: "a" });
  equal((await thing(missing, refusing).create()).id, "/license");

  await using hidden = sequence(403, { name: "a" });
  const upload = { ...refusing, create: "POST /license/upload" };
  await rejects(thing(hidden, upload).create(), /status 403/);

  // `denobridge check` restores an existing singleton instead of creating one.
  const { props } = await thing(existing, refusing).send("schema", {});
  const { isSingleton, overwrites } = props["x-component"].rest;
  deepEqual([isSingleton, overwrites], [true, false]);
});

Deno.test("a network error after a cancellation keeps its reason", async () => {
  const controller = new AbortController();
  await using server = rawApi([""], () => controller.abort());
  const client = new RestClient({ baseUrl: server.url }, controller.signal);

  await rejects(
    client.post("/things", {}, { abortable: false }),
    /POST \S+ failed/,
  );
});

Deno.test("a wrong base URL does not make objects missing", async () => {
  await using server = sequence(404);
  const fixes = { options: { verifyPath: "/things" } };
  const wrongUrl = /base URL or the credentials may be wrong/;

  const variants = [
    {},
    { read: "collection", emptyListStatus: 404 },
    { read: "exists" },
    {
      read: ({ api, path }: Json) => api.find(path),
      delete: ({ api, path }: Json) => api.delete(path),
    },
  ];
  for (const variant of variants) {
    const resource = thing(server, { ...variant, fixes });
    await rejects(resource.read("1"), wrongUrl);
    await rejects(resource.delete(), wrongUrl);
  }
});

Deno.test("a resource's verifyPath is shared and overrides the API's", async () => {
  await using server = fakeApi(({ method, path }) => {
    if (method === "DELETE") return 204;
    return path === "/things" ? [] : 404;
  });
  const resource = thing(server, { verifyPath: "/things" }, {
    verifyPath: "/me",
  });

  await resource.delete();
  deepEqual(server.take(), ["DELETE /things/1", "GET /things/1"]);

  await Promise.all(["1", "2"].map((id) => resource.read(id)));
  deepEqual(await resource.read("3"), { exists: false });
  deepEqual(server.take().filter((it) => !/\d/.test(it)), ["GET /things"]);
});

Deno.test("a stored verifyPath does not hide the API's", async () => {
  // The collection is public, so only `/me` shows that the token is invalid.
  await using server = fakeApi(({ path }) => {
    if (path === "/me") return 401;
    return path === "/things" ? [] : 404;
  });
  const fixes = { options: { verifyPath: "/things" } };
  const resource = thing(server, { fixes }, { verifyPath: "/me" });

  await rejects(resource.read("1"), /may be wrong.*401/);
  await rejects(resource.delete(), /may be wrong.*401/);
});

Deno.test("the description offers paths to verify with", async () => {
  await using server = sequence(500);
  const props = z.object({ org: z.string() });

  const cases: [Json, string[]][] = [
    [{}, ["/things"]],
    [{ path: "/v1/orgs/{org}/teams/{id}/" }, ["/v1/orgs/"]],
    [{ path: "/things/{id}?v=2" }, ["/things?v=2"]],
    [{ list: "/search/things" }, ["/search/things", "/things"]],
    [{ emptyListStatus: 404 }, []],
    [{ path: "/{org}/teams/{id}" }, []],
    [{ path: "/settings" }, []],
  ];
  for (const [definition, expected] of cases) {
    const schema = await thing(server, { props, ...definition }).send(
      "schema",
      {},
    );
    deepEqual(schema.props["x-component"].rest.verifyCandidates, expected);
  }
});

Deno.test("a response is decoded in its declared charset", async () => {
  const json = '{"name":"Zoë"}';
  const utf16 = Uint16Array.from(json, (it) => it.charCodeAt(0));

  const responses = [
    encoded(LATIN_1, '"ISO-8859-1"'),
    encoded(utf16, "utf-16le"),
    encoded(json, "iso-8859-1"),
    encoded(json, "unheard-of"),
  ];
  for (const response of responses) {
    await using server = sequence(response);
    deepEqual((await thing(server).read("1")).props, { name: "Zoë" });
  }
});

Deno.test("invalid text is reported, and blocks no destroy", async () => {
  await using server = sequence(
    encoded(LATIN_1, "utf-8"),
    encoded(LATIN_1, "utf-8"),
    encoded(LATIN_1, "utf-8", 422),
    encoded(LATIN_1, "utf-8"),
    reply(404, {}),
  );
  const resource = thing(server);

  await rejects(resource.read("1"), /not valid UTF-8/);

  const refreshed = await resource.refresh({ name: "a" });
  deepEqual(refreshed.props, { name: "a" });
  deepEqual(summaries(refreshed), ["The object was not refreshed"]);

  await rejects(resource.create(), /status 422.*Zo/);
  deepEqual(summaries(await resource.delete()), []);
});

Deno.test("a failed read does not confirm another ID", async () => {
  const create = async (name: string, ...reads: unknown[]): Promise<string> => {
    await using server = sequence(404, { name }, ...reads);
    const created = await thing(server, { path: "/things/{name}" }).create({
      name: "My Web",
    });
    return created.id;
  };

  await rejects(create("job-7", 500), /"job-7".*\n.*may have been created/);
  await rejects(create("job-7", 403, 404), /may have been created/);

  equal(await create("my web", 500, { name: "my web" }), "my web");
  equal(await create("my-web", 404, { name: "my-web" }), "my-web");
  equal(await create("my-web", 400, { name: "my-web" }), "my-web");
});
