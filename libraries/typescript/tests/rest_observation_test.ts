// The reads after a create, and how a refresh interprets the server's object.
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json, RestError } from "../rest.ts";
import { sequence, summaries, thing } from "./rest_support.ts";

const object = { id: "1", name: "a" };

Deno.test("a create waits for the object", async () => {
  const state = z.object({ url: z.string() });
  const responses = [{ ...object, url: "a" }, 404, { ...object, url: "b" }];

  await using lagging = sequence(...responses);
  const created = await thing(lagging, { state }, { lag: undefined }).create();
  deepEqual([created.state, summaries(created)], [{ url: "a" }, []]);
  equal(lagging.requests.length, 3);

  await using server = sequence(...responses);
  await thing(server, { read: false }).create();
  equal(server.requests.length, 1);
});

Deno.test("a create waits through a server error", async () => {
  await using server = sequence(object, 500, object);

  deepEqual(summaries(await thing(server, { lag: 60_000 }).create()), []);
});

Deno.test("a refresh warns only if `ready` throws", async () => {
  await using server = sequence({ ...object, hasFailed: true }, object);
  const resource = thing(server, {
    ready({ hasFailed }: Json) {
      if (hasFailed) throw new Error("The rollout failed");
      return false;
    },
  });

  const failed = await resource.refresh({ name: "a" });
  match(failed.diagnostics[0].detail, /The rollout failed/);
  deepEqual(failed.props, { name: "a" });

  deepEqual(summaries(await resource.refresh({ name: "a" })), []);
});

Deno.test("overlapping fields are merged in any order", async () => {
  const type = z.string();
  const options = z.record(z.string(), z.string());
  const props = { type: "x", options: { kind: "y", size: "1" } };

  for (const shape of [{ type, options }, { options, type }]) {
    await using server = sequence(object);
    const fields = { type: "options.kind" };

    await thing(server, { props: z.object(shape), fields }).create(props);

    const body = JSON.parse(server.requests[0].text);
    deepEqual(body, { options: { kind: "x", size: "1" } });
  }
});

Deno.test("a removed field does not clear a value in its map", async () => {
  const type = z.string().optional();
  const options = z.record(z.string(), z.string());
  const request = {
    id: "1",
    currentProps: { type: "x", options: {} },
    nextProps: { options: { kind: "x" } },
  };

  for (const shape of [{ type, options }, { options, type }]) {
    await using server = sequence({ ...object, options: { kind: "x" } });
    const definition = {
      props: z.object(shape),
      fields: { type: "options.kind" },
      lag: 0,
    };

    await thing(server, definition).send("update", request);

    const write = server.requests.find(({ method }) => method === "PATCH")!;
    deepEqual(JSON.parse(write.text), { options: { kind: "x" } });
  }
});

Deno.test("`decode` receives the stored value", async () => {
  await using server = sequence({ ...object, size: "12" });
  const resource = thing(server, {
    props: z.object({ name: z.string(), size: z.number() }),
    fields: {
      name: { decode: (name: string, { stored }: Json) => `${name} ${stored}` },
      size: { decode: parseInt },
    },
  });

  const refreshed = await resource.refresh({ name: "b", size: 1 });
  deepEqual(refreshed.props, { name: "a b", size: 12 });

  const imported = await resource.read("1");
  equal(imported.props.name, "a null");
});

Deno.test("status 403 has a hint if `isNotFound` accepts it", async () => {
  await using server = sequence(403);
  const isNotFound = ({ status }: RestError) => status === 403;

  await rejects(thing(server, {}, { isNotFound }).read("1"), /hint: .*403/);
  await rejects(thing(server).read("1"), /status 403$/);
});
