// The client sends what it was given, once, or fails first.
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Readable } from "node:stream";
import { z } from "@zod/zod";
import { defineApi, type Json, RestClient, RestResource } from "../rest.ts";
import { findNextLink } from "../src/rest/client/links.ts";
import { parseRetryAfter } from "../src/rest/client/rate_limit.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { thing } from "./rest_support.ts";

const read = (name: string) =>
  Deno.readTextFileSync(new URL(`certificates/${name}`, import.meta.url));

function connect(server: FakeApi, options: Json = {}): RestClient {
  return new RestClient({
    baseUrl: server.url,
    retry: { delay: 1 },
    ...options,
  });
}

const typed = (type: string) => ({ headers: { "content-type": type } });

Deno.test("status 408 only repeats an idempotent request", async () => {
  await using server = fakeApi(() => 408);

  await rejects(thing(server).create(), /may have been created/);
  equal(server.take().length, 1);

  await rejects(connect(server).put("/a", {}), /status 408/);
  equal(server.take().length, 5);
});

Deno.test({
  name: "a DELETE has its length with a self-signed certificate",
  sanitizeResources: false,
  sanitizeOps: false,
}, async () => {
  const cert = read("self_signed.crt");
  await using server = fakeApi(
    () => new Response(null, { status: 204, headers: { connection: "close" } }),
    { cert, key: read("self_signed.key") },
  );
  await connect(server, { caCertificate: cert }).delete("/a", { body: ["é"] });

  const [{ text, headers }] = server.requests;
  deepEqual([text, headers.get("content-length")], ['["é"]', "6"]);
  match(headers.get("user-agent")!, /^Deno/);
});

Deno.test("streams and views are sent as their bytes", async () => {
  await using server = fakeApi(() => 204);
  const bytes = new TextEncoder().encode("-text-");

  const bodies = [
    Readable.from(["te", Buffer.from("xt")]),
    new DataView(bytes.buffer, 1, 4),
    Buffer.from("text"),
  ];
  for (const body of bodies) await connect(server).put("/a", body);
  deepEqual(server.take(), bodies.map(() => "PUT /a text"));

  const headers = { "content-length": "4" };
  await connect(server).put("/a", new Blob(["text"]).stream(), { headers });
  equal(server.requests[0].headers.get("content-length"), "4");
});

Deno.test("a body that JSON would lose fails before the request", async () => {
  await using server = fakeApi(() => 204);
  const client = connect(server);
  using file = await Deno.open(new URL(import.meta.url));

  await rejects(client.put("/a", file), /file\.readable/);
  await rejects(client.put("/a", Promise.resolve({})), /await it/);
  await rejects(client.put("/a", { a: [Promise.resolve()] }), /await it/);
  await rejects(client.put("/a", { a: Buffer.from("a") }), /cannot be sent/);
  await rejects(
    client.put("/a", { a: new Uint8Array(2) }, { encoding: "form-brackets" }),
    /cannot be sent/,
  );
  for (const type of ["text/xml", "application/atom+xml", "application/zip"]) {
    await rejects(client.put("/a", {}, typed(type)), /An object cannot/);
    await rejects(connect(server, typed(type)).put("/a", []), /An object/);
  }
  deepEqual(server.take(), []);

  await client.put("/a", { then: "a" }, typed("application/apply-patch+yaml"));
  await connect(server, typed("text/xml")).put("/a", "<a/>");
  deepEqual(server.take(), ['PUT /a {"then":"a"}', "PUT /a <a/>"]);
});

Deno.test("a multipart body keeps its subtype", async () => {
  await using server = fakeApi(() => 204);
  const options = typed('multipart/related; boundary="a"; type="text/xml"');
  await connect(server).post("/a", {}, { ...options, encoding: "multipart" });

  match(
    server.requests[0].headers.get("content-type")!,
    /^multipart\/related; type="text\/xml"; boundary=[\w-]{36}$/,
  );
});

Deno.test("the Link header names the next page", () => {
  const cases = {
    '</a>; rel="next-archive"': undefined,
    '</a>; title="a <b>; rel=next", </c>; REL="last Next"': "/c",
    '</a>; rel="previous"; results="false", </b>; rel=next; results="true"':
      "/b",
    '</a>; rel="next"; results="false"': null,
  };
  for (const [link, next] of Object.entries(cases)) {
    equal(findNextLink(new Headers({ link })), next, link);
  }
});

Deno.test("Retry-After is a delay or a date", async () => {
  const date = "Sun, 06 Nov 1994 08:49:30 GMT";
  const cases = {
    "-1": undefined,
    "5, 5": 5000,
    "Sun Nov  6 08:49:37 1994": 7000,
    "Sunday, 06-Nov-94 08:49:37 GMT": 7000,
  };
  for (const [value, delay] of Object.entries(cases)) {
    equal(parseRetryAfter(new Headers({ date, "retry-after": value })), delay);
  }

  const headers = { "retry-after": "3600" };
  await using server = fakeApi(() =>
    new Response("", { status: 429, headers })
  );
  await rejects(connect(server).get("/a"), /a delay of 3600s/);
});

Deno.test("concurrent calls share a request for verifyPath", async () => {
  const missing = Promise.withResolvers<void>();
  const controller = new AbortController();
  await using server = fakeApi(async ({ path }, index) => {
    if (path === "/me") setTimeout(() => controller.abort(), 100);
    if (path === "/me") return new Promise((it) => setTimeout(it, 300, {}));
    if (index === 1) missing.resolve();
    return await missing.promise.then(() => 404);
  });
  const client = connect(server, { verifyPath: "/me" });

  const cancelled = new RestClient(client.options, controller.signal);

  // The cancellation of one call does not affect the other.
  await Promise.all([rejects(cancelled.find("/a")), client.find("/a")]);
  await client.find("/a");
  deepEqual(server.take().map((it) => it.slice(5)), [
    "a",
    "a",
    "me",
    "a",
    "me",
  ]);
});

Deno.test("a step's placeholder must have a source", async () => {
  await using server = fakeApi(() => 204);
  const state = z.object({ tag: z.string() });
  const load = (definition: Json) =>
    thing(server, { state, ...definition }).send("schema", {});

  ok(await load({ delete: "/things/{id}?a={tag}&b={name}" }));
  await rejects(
    load({ delete: "/things/{id}?a={tga}" }),
    /\{tga\} in `delete`/,
  );
  await rejects(load({ read: "/things/{id}?a={tag}" }), /\{tag\} in `read`/);
  await rejects(
    thing(server, { create: "PUT" }).create(),
    /create: "PUT \/things"/,
  );
});

/** Only type-checked. */
export async function _hasEnvelopeTypes(context: Json): Promise<string[]> {
  const plain = defineApi(() => ({ baseUrl: "" }));
  const wrapped = defineApi(() => ({ baseUrl: "", unwrap: "data.item" }));

  await plain(context).get("/a").then((body) => body.members);
  await wrapped(context).get<Json>("/a").then((body) => body.meta);
  await wrapped(context).find("/a").then((body) => body?.data.item.members);

  // @ts-expect-error: The client returns the envelope.
  await wrapped(context).find("/a").then((body) => body?.members);

  new RestResource(wrapped, {
    path: "/a",
    props: z.object({}),
    // @ts-expect-error: So does the client of a step.
    read: async ({ api }) => (await api.get("/a")).members,
  });

  // @ts-expect-error: The expected type does not replace the envelope's.
  return await wrapped(context).get("/a");
}
