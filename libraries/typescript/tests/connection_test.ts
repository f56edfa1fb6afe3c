import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { connection } from "../mod.ts";
import { defineApi, RestClient } from "../rest.ts";
import { closeConnections } from "../testing.ts";
import { Child } from "./child.ts";
import { fakeApi } from "./fake_api.ts";

const config = {};
const call = (signal = new AbortController().signal) => ({ config, signal });

function limited(seconds: string): Response {
  return new Response(null, {
    status: 429,
    headers: { "retry-after": seconds },
  });
}

Deno.test("concurrent calls share one open", async () => {
  let opens = 0;
  const counter = connection({ open: () => ++opens });

  deepEqual(await Promise.all([counter(call()), counter(call())]), [1, 1]);

  await closeConnections();
  equal(await counter(call()), 2);
});

Deno.test("one caller's abort does not stop the open", async () => {
  const ready = Promise.withResolvers<void>();
  const client = connection({
    open: ({ signal }) => ready.promise.then(() => signal.aborted),
  });
  const controller = new AbortController();

  const first = client(call(controller.signal));
  const second = client(call());
  controller.abort(new Error("timed out"));
  await rejects(first, /timed out/);

  ready.resolve();
  equal(await second, false);
});

Deno.test("an open that threw is not repeated", async () => {
  let opens = 0;
  const client = connection({
    open: () => Promise.reject(new Error(`failure ${++opens}`)),
    close: () => opens = 100,
  });

  await rejects(client(call()), /failure 1/);
  await rejects(client(call()), /failure 1/);

  await closeConnections();
  equal(opens, 1);
});

for (const ending of ["shutdown", "the end of stdin"]) {
  Deno.test(`${ending} closes connections in reverse order`, async () => {
    await using child = new Child("./scripts/connected.ts", "--allow-all");
    await child.send("read", { props: {} });
    if (ending === "shutdown") await child.send("shutdown");

    const { code, errors } = await child.end();

    equal(code, 0);
    match(
      errors,
      /finished the call\nclosed the client\n.*the tunnel is gone\nstopped the command\n/,
    );
  });
}

Deno.test("a rejected token is renewed once for all calls", async () => {
  let valid = "token-1";
  await using server = fakeApi(({ headers }) =>
    headers.get("authorization") === `Bearer ${valid}` ? {} : 401
  );

  let logins = 0;
  const closed: string[] = [];
  const token = connection({
    open: () => `token-${++logins}`,
    close: (token) => closed.push(token),
  });
  const api = defineApi(() => ({ baseUrl: server.url, auth: { token } }));
  await api(call()).get("/");
  equal(logins, 1);

  valid = "token-2";
  await Promise.all([1, 2, 3].map(() => api(call()).get("/")));
  deepEqual([logins, closed], [2, ["token-1"]]);

  valid = "none";
  server.take();
  await rejects(api(call()).get("/"), /401/);
  equal(server.take().length, 2);
});

Deno.test("`renewOn` lists the statuses that renew a token", async () => {
  await using server = fakeApi(({ headers }) =>
    headers.get("authorization") === "Bearer token-2" ? {} : 403
  );

  let logins = 0;
  const token = connection({ open: () => `token-${++logins}` });
  const baseUrl = server.url;

  const plain = defineApi(() => ({ baseUrl, auth: { token } }));
  await rejects(plain(call()).get("/"), /403/);
  equal(logins, 1);

  const auth = { token, renewOn: [403] };
  const renewing = defineApi(() => ({ baseUrl, auth }));
  await renewing(call()).get("/");
  equal(logins, 2);
});

Deno.test("close can log out through the API, with a rejected token", async () => {
  await using server = fakeApi(({ headers }) =>
    headers.get("authorization") === "Bearer token-2" ? {} : 401
  );

  let logins = 0;
  const token = connection({
    open: () => `token-${++logins}`,
    close: (_, call): Promise<unknown> => api(call).post("/logout"),
  });
  const api = defineApi(() => ({ baseUrl: server.url, auth: { token } }));

  await api(call(AbortSignal.timeout(10_000))).get("/");
  server.take();
  await closeConnections();

  equal(logins, 2);
  equal(server.take().length, 1);
});

Deno.test("a cancelled call that hangs does not prevent close", async () => {
  await using child = new Child("./scripts/connected.ts", "--allow-all");
  const id = await child.send("read", { props: { hangs: true } });
  await child.next();

  const cancel = { jsonrpc: "2.0", method: "$/cancelRequest", params: { id } };
  await child.write(`${JSON.stringify(cancel)}\n`);
  await child.send("shutdown");

  const { errors } = await child.end();

  match(errors, /closed the client\nfinished the call\n/);
});

Deno.test("a connection's token is redacted", async () => {
  const message = "canary-token has no access";
  await using server = fakeApi(() =>
    Response.json({ message }, { status: 403 })
  );
  const token = connection({ open: () => "canary-token" });
  const api = defineApi(() => ({ baseUrl: server.url, auth: { token } }));

  const error = await api(call()).get("/").catch((error) => error);

  match(error.message, /has no access/);
  ok(!error.message.includes("canary"));
});

Deno.test("a missing login page is not a missing object", async () => {
  await using server = fakeApi(() => 404);
  const baseUrl = server.url;
  const token = connection({
    open: () => new RestClient({ baseUrl }).post<string>("/login"),
  });
  const api = defineApi(() => ({ baseUrl, auth: { token } }));

  await rejects(api(call()).find("/users/1"), /Failed to log in/);
});

Deno.test("a rate limit uses no attempt while others succeed", async () => {
  // The server accepts one request, and then another for each two refusals.
  await using server = fakeApi((_, index) => index % 3 ? limited("0") : {});
  const client = new RestClient({ baseUrl: server.url });

  await Promise.all(Array.from({ length: 40 }, () => client.post("/")));

  equal(server.take().length, 118);
});

Deno.test("a rate limit without progress uses every attempt", async () => {
  await using server = fakeApi(() => limited("0"));

  await rejects(new RestClient({ baseUrl: server.url }).get("/"), /429/);

  equal(server.take().length, 5);
});

Deno.test("a rate limit pauses other calls until they are aborted", async () => {
  await using server = fakeApi((_, index) => limited(index ? "200" : "0"));
  const options = { baseUrl: server.url, retry: { attempts: 2 } };
  await rejects(new RestClient(options).get("/first"), /429/);

  const other = new RestClient(options, AbortSignal.timeout(100));

  await rejects(other.get("/second"), { name: "TimeoutError" });
  equal(server.take().length, 2);
});
