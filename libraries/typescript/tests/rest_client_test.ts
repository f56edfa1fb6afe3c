// The REST client against servers on loopback.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
  throws,
} from "node:assert/strict";
import {
  type Auth,
  type Paging,
  path,
  RestClient,
  type RestOptions,
} from "../rest.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { thing } from "./rest_support.ts";

function client(
  { url }: FakeApi,
  options?: Partial<RestOptions>,
  signal?: AbortSignal,
): RestClient {
  return new RestClient({
    baseUrl: `${url}/v1/`,
    retry: { delay: 1 },
    ...options,
  }, signal);
}

function reply(
  status: number,
  headers: HeadersInit,
  body: unknown = {},
): Response {
  return Response.json(body, { status, headers });
}

Deno.test("each kind of credential is sent and redacted", async () => {
  await using server = fakeApi(({ headers, path }) =>
    reply(400, {}, {
      message: `no ${
        headers.get("authorization") ?? headers.get("x-key") ?? path
      }`,
      echo: "canary",
    })
  );
  const cases: [Auth, string][] = [
    [{ token: "canary\n" }, "Bearer (sensitive)"],
    [{ token: "canary", scheme: "token" }, "token (sensitive)"],
    [{ token: "canary", header: "x-key" }, "(sensitive)"],
    [{ token: "canary", query: "key" }, "/v1/a?key=(sensitive)"],
    [{ username: "ü", password: "canary" }, "Basic (sensitive)"],
  ];
  for (const [auth, expected] of cases) {
    const error = await client(server, { auth }).get("/a").catch((it) => it);
    equal(
      error.message,
      `GET ${server.url}/v1/a returned status 400: no ${expected}`,
    );
    doesNotMatch(Deno.inspect(error) + JSON.stringify(error), /canary/);
  }
  equal(server.requests[4].headers.get("authorization"), "Basic w7w6Y2FuYXJ5");
  throws(
    () => client(server, { auth: { token: undefined } }),
    /token is not set/,
  );
  await rejects(
    client(server, { auth: { token: "can\nary" } }).get("/a"),
    /invalid characters/,
  );
});

Deno.test("OAuth2 tokens are shared and renewed", async () => {
  let valid = 1;
  await using server = fakeApi(({ path, headers }) =>
    path === "/v1/token"
      ? { access_token: `t${valid}`, expires_in: 60 }
      : headers.get("authorization") === `Bearer t${valid}`
      ? {}
      : 401
  );
  const auth = {
    tokenUrl: "/token",
    clientId: "id",
    clientSecret: "s",
    parameters: { scope: "a b" },
  };
  const api = client(server, { auth });
  await Promise.all([api.get("/a"), api.get("/a")]);
  equal(server.requests[0].headers.get("authorization"), "Basic aWQ6cw==");
  const token = "POST /v1/token grant_type=client_credentials&scope=a+b";
  deepEqual(server.take(), [token, "GET /v1/a", "GET /v1/a"]);
  valid = 2;
  await api.post("/a");
  deepEqual(server.take(), ["POST /v1/a", token, "POST /v1/a"]);
});

Deno.test("authentication failures are never missing objects", async () => {
  await using other = fakeApi(() => 404);
  await using server = fakeApi(({ path }) =>
    path === "/v1/moved"
      ? reply(302, { location: other.url })
      : Number(path.slice(4)) || 404
  );
  equal(await client(server).find("/404"), null);
  await client(server).delete("/404");
  equal(await client(server, { isNotFound: () => true }).find("/400"), null);
  await rejects(
    client(server, { isNotFound: () => true }).find("/403"),
    /status 403/,
  );
  await rejects(
    client(server, { verifyPath: "/401" }).find("/404"),
    /may be wrong.*401/,
  );
  await rejects(
    client(server, { verifyPath: "/404" }).delete("/404"),
    /may be wrong/,
  );
  await rejects(client(server).find("/moved"), /status 404/);
  const auth = { tokenUrl: "/404", clientId: "id", clientSecret: "s" };
  await rejects(client(server, { auth }).find("/200"), /OAuth2 token.*404/);
});

Deno.test("credentials stay at the configured origin", async () => {
  await using other = fakeApi(() => []);
  await using server = fakeApi(({ path }) =>
    path === "/v1/list"
      ? reply(200, { link: `<${other.url}/2>; rel="next"` }, [1])
      : reply(307, { location: other.url })
  );
  const api = client(server, {
    auth: { token: "canary", query: "key" },
    headers: { "x-key": "canary" },
  });
  await api.get("/a", { headers: { "x-own": "canary" } });
  await api.get(other.url);
  await Array.fromAsync(
    client(server, { auth: { token: "canary" } }).list("/list"),
  );
  await rejects(api.post("/a", { password: "canary" }), /status 307/);
  equal(other.requests.length, 3);
  doesNotMatch(
    JSON.stringify(other.requests.map((it) => [it.path, ...it.headers])),
    /canary/,
  );
});

Deno.test("only harmless requests are repeated", async () => {
  await using server = fakeApi(({ path }) => Number(path.slice(4)));
  const api = client(server);
  for (
    const [method, status, attempts] of [
      ["GET", 503, 5],
      ["PUT", 502, 5],
      ["DELETE", 500, 1],
      ["POST", 503, 1],
      ["PATCH", 504, 1],
      ["POST", 429, 5],
    ] as const
  ) {
    await rejects(api.request(method, `/${status}`), { status });
    equal(server.take().length, attempts, `${method} ${status}`);
  }
  await rejects(api.post("/503", {}, { headers: { "Idempotency-Key": "k" } }));
  equal(server.take().length, 5);
});

Deno.test("a POST that loses its connection is not repeated", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  let connections = 0;
  (async () => {
    for await (const connection of listener) {
      connections++;
      await connection.read(new Uint8Array(4096));
      connection.close();
    }
  })();
  const baseUrl = `http://127.0.0.1:${listener.addr.port}`;
  const api = new RestClient({
    baseUrl,
    retry: { delay: 1, attempts: 3 },
    auth: { token: "t", query: "canary" },
  });
  doesNotMatch((await api.post("/a").catch((it) => it)).message, /canary/);
  equal(connections, 1);
  await rejects(api.get("/a"), /GET .*\/a failed/);
  equal(connections, 4);
});

Deno.test("Retry-After sets the delay, and cancellation ends it", async () => {
  const controller = new AbortController();
  await using server = fakeApi(({ path }, index) => {
    if (path === "/v1/date") {
      return index > 0
        ? {}
        : reply(429, { "retry-after": new Date(0).toUTCString() });
    }
    if (path === "/v1/200") setTimeout(() => controller.abort(), 20);
    return reply(429, { "retry-after": path.slice(4) });
  });
  await client(server, { retry: { delay: 600_000 } }).get("/date");
  await rejects(client(server).get("/3600"), { status: 429 });
  await rejects(client(server, {}, controller.signal).get("/200"), {
    name: "AbortError",
  });
  equal(server.requests.length, 4);
});

Deno.test("all paging styles return every item", async () => {
  const all = [1, 2, 3, 4, 5];
  await using server = fakeApi(({ path }) => {
    const query = new URLSearchParams(path.split("?")[1]);
    const from = query.has("page")
      ? 2 * (Number(query.get("page")) - 1)
      : Number(query.get("from"));
    const [items, next] = [
      all.slice(from, from + 2),
      from + 2 < 5 ? from + 2 : null,
    ];
    const headers = {
      "x-total-count": "5",
      link: next ? `<?a=1,2>; rel="prev", <?from=${next}>; rel="next"` : "",
    };
    return reply(200, headers, {
      items,
      meta: { next, url: next && `?from=${next}` },
    });
  });
  const list = (paging: Paging) =>
    Array.fromAsync(
      client(server).list("/a", { paging: { items: "items", ...paging } }),
    );
  deepEqual(await list({ style: "link" }), all);
  deepEqual(await list({ style: "link", next: "meta.url" }), all);
  deepEqual(await list({ style: "page", query: { limit: 100 } }), all);
  deepEqual(await list({ style: "offset", parameter: "from" }), all);
  deepEqual(
    await list({ style: "cursor", parameter: "from", next: "meta.next" }),
    all,
  );
  await rejects(list({ style: "page", parameter: "ignored" }), /2 of 5 items/);
  await rejects(list({ style: "link", next: "absent" }), /2 of 5 items/);
  await rejects(list({ style: "cursor", next: "meta.next" }), /earlier page/);
  await rejects(
    list({ style: "link", items: "absent" }),
    /did not return a list/,
  );
});

Deno.test("polling uses a URL as given", async () => {
  await using server = fakeApi((_, index) =>
    index === 0 ? 404 : { done: index > 1 }
  );
  const url = `${server.url}/operations/1?version=2`;
  deepEqual(await client(server).poll(url, (it) => it?.done, { interval: 1 }), {
    done: true,
  });
  deepEqual(server.take(), Array(3).fill("GET /operations/1?version=2"));
  await rejects(
    client(server).poll(url, () => false, { timeout: 5 }),
    /Timed out/,
  );
});

Deno.test("large integers and path segments are exact", async () => {
  await using server = fakeApi(({ text }) => new Response(text));
  const body = { id: 9007199254740993n };
  deepEqual(
    await client(server).put(path`/branches/${"release/*?"}`, body),
    body,
  );
  deepEqual(server.take(), [
    'PUT /v1/branches/release%2F*%3F {"id":9007199254740993}',
  ]);
  for (const value of ["", ".", ".."]) {
    throws(() => path`/a/${value}`, /part of a path/);
  }
});

Deno.test({
  name: "private and self-signed certificates are verified",
  // Clients keep their connections for the life of the process.
  sanitizeResources: false,
  sanitizeOps: false,
  async fn() {
    const read = (file: string): string =>
      Deno.readTextFileSync(new URL(file, import.meta.url));
    const own = {
      cert: read("certificates/self_signed.crt"),
      key: read("certificates/self_signed.key"),
    };
    const folder = "../../../tests/scripts/tls";
    const issued = {
      cert: read(`${folder}/host.crt`),
      key: read(`${folder}/host.key`),
    };
    const authority = read(`${folder}/authority.crt`);
    for (
      const [tls, trusted, other] of [[own, own.cert, authority], [
        issued,
        authority,
        own.cert,
      ]] as const
    ) {
      await using server = fakeApi(({ text }) => ({ text }), tls);
      deepEqual(
        await client(server, { caCertificate: trusted }).post("/a", "é"),
        { text: '"é"' },
      );
      for (const caCertificate of [undefined, other]) {
        match(
          (await client(server, { caCertificate }).get("/a").catch((it) => it))
            .message,
          /certificate/,
        );
      }
      equal(server.requests.length, 1);
    }
  },
});

Deno.test("a sign-in page proves neither absence nor credentials", async () => {
  const page = () => new Response("<!doctype html><form></form>");
  await using server = fakeApi(({ path }) =>
    ({
      "/v1/redirected": reply(302, { location: "/signin" }),
      "/v1/expired": reply(302, { location: "/unknown" }),
      "/v1/slash": reply(301, { location: "/v1/slash/" }),
      "/v1/page": page(),
      "/signin": {},
    })[path] ?? 404
  );
  for (const verifyPath of ["/redirected", "/page"]) {
    await rejects(client(server, { verifyPath }).find("/a"), /may be wrong/);
  }
  await rejects(client(server).find("/expired"), /unknown.*404/);
  equal(await client(server).find("/slash"), null);
});

Deno.test("link paging follows a next field by default", async () => {
  await using server = fakeApi(({ path }) =>
    path === "/v1/a"
      ? { next: "/v1/b", results: [1] }
      : { next: path === "/v1/b" ? null : "cursor", results: [2] }
  );
  const api = client(server, { paging: { style: "link", items: "results" } });
  deepEqual(await Array.fromAsync(api.list("/a")), [1, 2]);
  await rejects(Array.fromAsync(api.list("/c")), /more pages/);
});

Deno.test("an error omits a token that the query encodes", async () => {
  await using server = fakeApi(({ path }) => reply(400, {}, { message: path }));
  const api = client(server, { auth: { token: "a b+~", query: "k" } });
  await rejects(api.get("/a"), /k=\(sensitive\)$/);
});

Deno.test("an invalid header is named without its value", async () => {
  await using server = fakeApi(() => ({}));

  for (const value of ["canary名前", "can\nary", "can\nary\n"]) {
    const headers = { accept: "text/plain", "X-Name": value };
    const auth = { token: value, header: "X-Name" };
    const requests = [
      () => client(server).get("/a", { headers }),
      () => client(server, { headers }).get("/a"),
      () => client(server, { auth }).get("/a"),
      () => thing(server, { create: { headers } }).create(),
    ];

    for (const request of requests) {
      const error = await request().catch((error) => error);
      match(error.message, /header "X-Name" has invalid characters/);
      doesNotMatch(Deno.inspect(error), /ary\b|canary/);
    }
  }

  const headers = { "Authorization: canary": "" };
  await rejects(client(server).get("/a", { headers }), {
    message: "The name of a header has invalid characters",
  });
  deepEqual(server.take(), []);
});

Deno.test("a header is sent as Latin-1", async () => {
  await using server = fakeApi(() => ({}));

  await client(server).get("/a", { headers: { "X-Name": "Zoë\n" } });
  equal(server.requests[0].headers.get("x-name"), "Zoë");
});
