// Retries of logins, and of requests that a rate limit has refused.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { connection } from "../mod.ts";
import { RestClient } from "../rest.ts";
import { closeConnections } from "../testing.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { sequence } from "./rest_support.ts";

const call = { config: {}, signal: new AbortController().signal };

function client({ url }: FakeApi): RestClient {
  return new RestClient({ baseUrl: url, retry: { delay: 0 } });
}

Deno.test("open repeats a POST only after status 503", async () => {
  const cases = [
    ["POST", 503, undefined, 5],
    ["POST", 503, false, 1],
    ["POST", 502, undefined, 1],
    ["POST", 401, undefined, 1],
    ["PATCH", 503, undefined, 1],
  ] as const;

  for (const [method, status, idempotent, attempts] of cases) {
    await using server = sequence(status);
    const login = connection({
      open: () => client(server).request(method, "/login", { idempotent }),
    });

    await rejects(login(call), { status });
    equal(server.take().length, attempts, `${method} ${status}`);
    await closeConnections();
  }
});

Deno.test("a wait inside open also repeats a POST", async () => {
  await using server = sequence(503, { token: "t" });
  let polls = 0;
  const login = connection({
    open: ({ waitFor }) =>
      waitFor("the login", () => {
        polls++;
        return client(server).post("/login");
      }),
  });

  deepEqual(await login(call), { token: "t" });
  equal(polls, 1);
  await closeConnections();
});

Deno.test("a POST that outlives open is not repeated", async () => {
  await using server = sequence(503);
  const opened = Promise.withResolvers<void>();
  const session = connection({
    open: () => ({
      later: opened.promise.then(() => client(server).post("/")),
    }),
    close: () => client(server).post("/logout").catch(() => {}),
  });

  const { later } = await session(call);
  opened.resolve();
  await rejects(later, { status: 503 });
  await closeConnections();

  equal(server.take().length, 2);
});

Deno.test("a bare 429 uses no attempt while others succeed", async () => {
  // The server accepts one request, and then another for each two refusals.
  await using server = fakeApi((_, index) => index % 3 ? 429 : {});
  const api = client(server);

  await Promise.all(Array.from({ length: 40 }, () => api.post("/")));

  equal(server.take().length, 118);
});
