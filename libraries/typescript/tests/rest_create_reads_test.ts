// Only a read that returns can contradict a create.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { fakeApi } from "./fake_api.ts";
import { PARTIAL, sequence, summaries, thing } from "./rest_support.ts";

const UNREADABLE = "The new object cannot be read";
const object = { id: 1, name: "a" };
const props = z.object({ name: z.string(), public: z.boolean() });
const PRIVATE = { name: "a", public: false };

/** A server whose create ignores `public`, and whose reads fail. */
function publicByDefault(
  { updates = true, onCreate = () => {} } = {},
) {
  const stored = { ...object, public: true };
  const server = fakeApi(({ method, text }) => {
    if (method === "GET") return 500;
    if (method === "POST") onCreate();
    else if (updates) Object.assign(stored, JSON.parse(text));
    return stored;
  });
  return Object.assign(server, { stored });
}

Deno.test("a create fails if its object stays missing", async () => {
  await using server = sequence(object, 404);
  await rejects(thing(server, { lag: 1 }).create(), /cannot be read/);
});

Deno.test("a failed read after a create only warns", async () => {
  for (const status of [400, 403, 429, 500]) {
    await using server = sequence(object, status);
    const created = await thing(server, { lag: 1 }).create();
    deepEqual([created.id, summaries(created)], ["1", [UNREADABLE]]);
  }
});

Deno.test("a create still needs its readiness and its outputs", async () => {
  const state = z.object({ url: z.string() });

  for (const definition of [{ ready: () => true }, { state }]) {
    await using server = sequence(object, 500);
    await rejects(thing(server, definition).create(), /status 500/);
  }
});

Deno.test("an update still needs its read", async () => {
  await using server = sequence(object, object, 500);
  await rejects(
    thing(server).update({ name: "a" }, { name: "b" }),
    /Could not confirm the update/,
  );
});

Deno.test("the response takes the place of a failed read", async () => {
  for (const update of [PARTIAL, { method: "PUT", merge: true }]) {
    await using server = publicByDefault();
    const created = await thing(server, { props, update }).create(PRIVATE);

    deepEqual(summaries(created), [UNREADABLE]);
    equal(server.stored.public, false);
  }

  await using server = publicByDefault({ updates: false });
  await rejects(thing(server, { props }).create(PRIVATE), /ignored a change/);
});

Deno.test("a response with only an ID causes no update", async () => {
  await using server = sequence({ id: 1 }, 500);
  const definition = { props, omitsEmpty: true };
  await thing(server, definition).create({ name: "a", public: true });

  const writes = server.take().filter((it) => !it.startsWith("GET"));
  equal(writes.length, 1);
});

Deno.test("an interrupted create finishes its repair", async () => {
  const controller = new AbortController();
  await using server = publicByDefault({ onCreate: () => controller.abort() });

  const created: Json = await thing(server, { props })
    .send("create", { props: PRIVATE }, { signal: controller.signal });

  deepEqual([created.id, summaries(created)], ["1", [UNREADABLE]]);
  equal(server.stored.public, false);
});

Deno.test("an interrupted create keeps its outputs and its defaults", async () => {
  const controller = new AbortController();
  let stored: Json = { ...object, public: true, url: "u", plan: "free" };

  await using server = fakeApi(({ method, text }) => {
    if (method === "GET") return stored;
    if (method === "PUT") {
      stored = JSON.parse(text);
      return 204;
    }
    controller.abort();
    return { id: 1, public: true, url: "u" };
  });

  const state = z.object({ url: z.string() });
  const update = { method: "PUT", merge: true };
  const created: Json = await thing(server, { props, state, update })
    .send("create", { props: PRIVATE }, { signal: controller.signal });

  deepEqual(created.state, { url: "u" });
  deepEqual([stored.public, stored.plan], [false, "free"]);
});

Deno.test("an interrupted create still looks for an ignored boolean", async () => {
  const controller = new AbortController();
  const stored = { ...object, public: true };

  await using server = fakeApi(({ method, text }) => {
    if (method === "PATCH") Object.assign(stored, JSON.parse(text));
    if (method !== "POST") return stored;

    controller.abort();
    return { id: 1, ...PRIVATE };
  });

  await thing(server, { props })
    .send("create", { props: PRIVATE }, { signal: controller.signal });
  equal(stored.public, false);
});
