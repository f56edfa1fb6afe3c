// A value that the server respells is a warning, and one that it ignores is an error.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { fakeApi } from "./fake_api.ts";
import { summaries, thing } from "./rest_support.ts";

const RESPELLED = ["The server respelled a value"];
const IGNORED = /ignored a change[^]*x-equality/;

const color = z.string();
const props = z.object({ color, note: z.string().optional() });

/** A server that drops each `#`, and a resource whose record is kept as by a host. */
function labels(definition: Json = { props }) {
  const api = { stored: {} as Json, ignoresUpdates: false };
  const server = fakeApi(({ method, text }) => {
    if (method === "POST" || (method === "PATCH" && !api.ignoresUpdates)) {
      Object.assign(api.stored, JSON.parse(text.replaceAll("#", "")));
    }
    return method === "PATCH" ? 204 : { id: 1, ...api.stored };
  });

  let respelledValues: unknown;
  const write = async (method: string, params: Json): Promise<Json> => {
    const result = await thing(server, definition)
      .send(method, { ...params, respelledValues });
    respelledValues = result.respelledValues ?? respelledValues;
    return result;
  };

  return Object.assign(server, {
    api,
    create: (props: Json) => write("create", { props }),
    update: (currentProps: Json, nextProps: Json, flags?: Json) =>
      write("update", { id: "1", currentProps, nextProps, ...flags }),
  });
}

Deno.test("a respelled value warns in each write", async () => {
  await using server = labels();

  const created = await server.create({ color: "#ff0000" });
  deepEqual(summaries(created), RESPELLED);
  match(created.diagnostics[0].detail, /x-equality/);
  doesNotMatch(JSON.stringify(created), /ff0000/);

  for (const color of ["#ff0000", "#00ff00", "#00ff00"]) {
    const updated = await server.update({ ...server.api.stored }, { color });
    deepEqual(summaries(updated), RESPELLED);
  }
});

Deno.test("equal values have different digests", async () => {
  await using first = labels();
  await using second = labels();

  const digests = [];
  for (const server of [first, second]) {
    const { respelledValues } = await server.create({ color: "#ff0000" });
    digests.push(...Object.values(respelledValues.digests));
  }
  equal(new Set(digests).size, 2);
});

Deno.test("an ignored edit of a respelled value fails", async () => {
  await using server = labels();
  await server.create({ color: "#ff0000" });
  server.api.ignoresUpdates = true;

  // The stored value has the server's spelling only after a refresh.
  for (const color of ["ff0000", "#ff0000"]) {
    await rejects(server.update({ color }, { color: "#00ff00" }), IGNORED);
  }
  await rejects(
    server.update({ color: "ff0000" }, { color: "#ff0000", note: "new" }),
    /`note` still has/,
  );
});

Deno.test("an ignored repair of drift fails", async () => {
  await using server = labels();
  await server.create({ color: "#ff0000" });
  server.api.ignoresUpdates = true;
  server.api.stored.color = "0000ff";

  // Without a refresh, the drift could pass for a respelling.
  await server.update({ color: "#ff0000" }, { color: "#00ff00" });

  for (const color of ["#ff0000", "#00ff00"]) {
    await rejects(server.update({ color: "0000ff" }, { color }), IGNORED);
  }
});

Deno.test("a record outlives other edits", async () => {
  const style = z.object({ color, size: z.number() });
  await using server = labels({ props: z.object({ style }) });
  const styled = (color: string, size: number) => ({ style: { color, size } });
  await server.create(styled("#ff0000", 1));

  const kept = await server.update(styled("ff0000", 1), styled("ff0000", 2));
  deepEqual(summaries(kept), []);

  const edited = await server.update(styled("ff0000", 2), styled("#ff0000", 3));
  deepEqual(summaries(edited), RESPELLED);
});

Deno.test("the update that finishes a create records its values", async () => {
  const configured = { color: "#ff0000" };

  await using retried = labels();
  await retried.update(configured, configured, { unfinished: true });
  await using resumed = labels();
  const flags = { unfinished: true, resumed: true };
  await resumed.update({ color: "ff0000" }, configured, flags);
  await using twoSteps = labels({ props, updateAfterCreate: true });
  await twoSteps.create(configured);

  for (const server of [retried, resumed, twoSteps]) {
    const updated = await server.update({ color: "ff0000" }, configured);
    deepEqual(summaries(updated), RESPELLED);
  }
});

Deno.test("an exact or equivalent value does not warn", async () => {
  const isSame = (a: string, b: string) => a.slice(-6) === b.slice(-6);
  const equivalent = z.object({ color: color.meta({ "x-equality": isSame }) });

  for (const [schema, color] of [[props, "ff0000"], [equivalent, "#ff0000"]]) {
    await using server = labels({ props: schema });
    const created = await server.create({ color });
    deepEqual([summaries(created), created.respelledValues], [[], undefined]);
  }
});

Deno.test("a value that only an update respells is recorded", async () => {
  await using server = labels();
  const created = { color: "#ff0000" };
  const edited = { ...created, note: "new" };
  server.api.stored = { ...created };

  deepEqual(summaries(await server.update(created, edited)), RESPELLED);

  const refreshed = { ...server.api.stored };
  deepEqual(summaries(await server.update(refreshed, edited)), RESPELLED);
});
