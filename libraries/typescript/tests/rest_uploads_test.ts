// Request bodies that are files, streams or plain text.
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { RestClient } from "../rest.ts";
import { type FakeApi, fakeApi } from "./fake_api.ts";
import { reply, sequence } from "./rest_support.ts";

function createClient(server: FakeApi): RestClient {
  return new RestClient({ baseUrl: server.url, retry: { delay: 1 } });
}

const bytes = new TextEncoder().encode("data");
const file = new File([bytes], "a.txt", { type: "text/plain" });

Deno.test("sends binary bodies unchanged", async () => {
  await using server = sequence({});

  for (const body of [file, bytes.buffer, file.stream()]) {
    await createClient(server).post("/", body);
  }

  equal(server.requests[0].headers.get("content-type"), "text/plain");
  equal(server.requests[0].headers.get("content-length"), "4");
  deepEqual(server.take(), Array(3).fill("POST / data"));
});

Deno.test("sends files in a multipart body, also on a retry", async () => {
  await using server = sequence(503, {});
  const client = createClient(server);
  const form = new FormData();
  form.set("file", file);

  await client.put("/", form);
  await client.post("/", { file }, { encoding: "multipart" });
  await client.post("/", { file: bytes }, { encoding: "multipart" });

  const received = [];
  for (const { text, headers } of server.requests) {
    const parts = await new Response(text, { headers }).formData();
    const part = parts.get("file") as File;
    received.push(`${part.name} ${await part.text()}`);
  }
  deepEqual(received, [...Array(3).fill("a.txt data"), "blob data"]);
});

Deno.test("never repeats a stream", async () => {
  for (const status of [503, 429, 307]) {
    await using server = sequence(reply(status, {}, { location: "/b" }), {});

    await rejects(createClient(server).put("/", file.stream()), { status });
    equal(server.requests.length, 1);
  }
});

Deno.test("rejects a file that would be sent as JSON or text", async () => {
  await using server = sequence({});
  const client = createClient(server);

  for (const value of [file, new FormData(), bytes.buffer, file.stream()]) {
    for (const encoding of [undefined, "form", "query"] as const) {
      await rejects(client.post("/", { value }, { encoding }), /multipart/);
    }
  }
  await rejects(client.post("/", file, { encoding: "query" }), /an object/);

  deepEqual(server.take(), []);
});

Deno.test("quotes a string unless its request names another type", async () => {
  await using server = sequence({});
  const types = ["text/csv", "application/JSON; v=1", "application/ld+json"];

  for (const type of types) {
    const headers = { "Content-Type": type };
    await createClient(server).post("/", "a", { headers });
  }

  const headers = { "Content-Type": "text/csv" };
  await new RestClient({ baseUrl: server.url, headers }).post("/", "a");

  match(server.take().join(), /^POST \/ a(,POST \/ "a"){3}$/);
});

Deno.test({
  name: "sends a stream to a server with a self-signed certificate",
  // Clients keep their connections for the life of the process.
  sanitizeResources: false,
  sanitizeOps: false,
  async fn() {
    const read = (name: string): string =>
      Deno.readTextFileSync(new URL(`certificates/${name}`, import.meta.url));
    const cert = read("self_signed.crt");
    const key = read("self_signed.key");
    await using server = fakeApi(() => ({}), { cert, key });

    const client = new RestClient({ baseUrl: server.url, caCertificate: cert });
    await client.put("/", file.stream());

    deepEqual(server.take(), ["PUT / data"]);
  },
});

Deno.test("redacts a password in a `FormData` body", async () => {
  await using server = sequence(reply(400, { message: "bad: hunter2-canary" }));
  const form = new FormData();
  form.set("password", "hunter2-canary");

  await rejects(createClient(server).post("/", form), /bad: \(sensitive\)/);
});
