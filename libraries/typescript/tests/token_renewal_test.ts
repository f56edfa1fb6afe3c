// Failed renewals of a token that is a connection.
import { equal, rejects } from "node:assert/strict";
import { closeConnections, connection } from "../src/connection/connection.ts";
import { defineApi, RestClient } from "../rest.ts";
import { fakeApi } from "./fake_api.ts";
import { sequence } from "./rest_support.ts";

const cases = [
  { name: "is retried after 502 or 429", logins: ["old", 502, 429, "new"] },
  { name: "is not retried after 401", logins: ["old", 502, 401] },
];

for (const { name, logins } of cases) {
  Deno.test(`a failed renewal ${name}`, async () => {
    await using loginServer = sequence(...logins);
    await using server = fakeApi(({ headers }) =>
      headers.get("authorization") === "Bearer new" ? {} : 401
    );

    const retry = { attempts: 1 };
    const login = new RestClient({ baseUrl: loginServer.url, retry });
    const token = connection({ open: () => login.post<string>("/") });
    const api = defineApi(() => ({ baseUrl: server.url, auth: { token } }));
    const signal = new AbortController().signal;
    const client = api({ config: { sensitive: {} }, signal });

    await rejects(client.get("/"), /502/);
    await rejects(client.get("/"), new RegExp(`status ${logins[2]}`));

    const last = client.get("/");
    await (logins.includes("new") ? last : rejects(last, /Failed to log in/));
    equal(loginServer.requests.length, logins.length);

    await closeConnections();
  });
}
