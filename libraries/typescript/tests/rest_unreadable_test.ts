// Updates of props that no read returns.
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { sequence, summaries, thing, WHOLE } from "./rest_support.ts";

const unreadable = { "x-unreadable": true };
const mode = z.string().default("fast").meta(unreadable);
const props = z.object({
  name: z.string(),
  password: z.string().optional().meta(unreadable),
  tuning: z.object({ size: z.number(), mode }).optional(),
});
const withDefault = z.object({ name: z.string(), mode });
const CANNOT_PRESERVE = "The update cannot preserve an unreadable prop";

/** Returns the parameters of a request that renames an object. */
function rename(stored: Json, planned: Json = stored, more: Json = {}): Json {
  return {
    id: "1",
    planType: "update",
    currentProps: { name: "a", ...stored },
    nextProps: { name: "b", ...planned },
    ...more,
  };
}

async function getBody(definition: Json, params: Json): Promise<Json> {
  await using server = sequence(params.nextProps);
  await thing(server, definition).send("update", params);

  const write = server.requests.find(({ method }) => method !== "GET")!;
  return JSON.parse(write.text);
}

async function getWarnings(definition: Json, params: Json): Promise<string[]> {
  await using server = sequence(params.nextProps);
  return summaries(await thing(server, definition).send("modifyPlan", params));
}

Deno.test("a PATCH sends only a planned default", async () => {
  const definition = { props: withDefault };
  const reset = rename({ mode: "slow" }, {});

  deepEqual(await getBody(definition, rename({})), { name: "b" });
  deepEqual(await getWarnings(definition, rename({})), []);
  equal((await getBody(definition, reset)).mode, "fast");
  equal((await getBody(definition, rename({}, { mode: "fast" }))).mode, "fast");
});

Deno.test("omitUnchanged omits a nested default with its parent", async () => {
  const tuning = { size: 1 };
  const params = rename({ tuning }, { tuning }, { origin: "import" });

  const body = await getBody({ props, update: { mergePatch: true } }, params);
  deepEqual(body.tuning, tuning);
  deepEqual(await getBody({ props, omitUnchanged: true }, params), {
    name: "b",
  });
  await rejects(getBody({ props }, params), /omitUnchanged/);

  const sent = await getBody({ props, omitUnchanged: false }, params);
  deepEqual(sent.tuning, { size: 1, mode: "fast" });

  const added = rename({}, { tuning }, { origin: "import" });
  deepEqual(await getWarnings({ props }, added), [CANNOT_PRESERVE]);
});

Deno.test("omitUnchanged leaves out an unchanged password", async () => {
  const definition = { props, omitUnchanged: true };
  const stored = { password: "first" };
  deepEqual(await getBody(definition, rename(stored)), { name: "b" });

  const turnedOff = { options: { omitUnchanged: false } };
  const cases: [definition: Json, params: Json][] = [
    [{ props, omitUnchanged: false }, rename(stored)],
    [{ ...definition, update: WHOLE }, rename(stored)],
    [{ ...definition, fixes: turnedOff }, rename(stored)],
    [definition, rename({ password: "old" }, stored)],
    [definition, rename({}, stored)],
    [definition, rename(stored, stored, { unfinished: true })],
  ];
  for (const [definition, params] of cases) {
    equal((await getBody(definition, params)).password, "first");
  }
});

Deno.test("omitUnchanged sends only changed write-only props", async () => {
  const writeOnly = z.object({ token: z.string() });
  const plain = { props: z.object({ name: z.string(), writeOnly }) };
  const definition = { ...plain, omitUnchanged: true };
  const update = (writeOnlyChanged?: boolean): Json =>
    rename({}, {}, { nextWriteOnlyProps: { token: "new" }, writeOnlyChanged });

  deepEqual(await getBody(definition, update(false)), { name: "b" });

  const cases: [definition: Json, params: Json][] = [
    [definition, update(true)],
    [definition, update()],
    [{ ...plain, omitUnchanged: false }, update(false)],
    [{ ...definition, update: WHOLE }, update(false)],
  ];
  for (const [definition, params] of cases) {
    equal((await getBody(definition, params)).token, "new");
  }
});

Deno.test("omitUnchanged sends a first value that equals the default", async () => {
  const definition = { props: withDefault, omitUnchanged: true };
  const planned = { mode: "fast" };

  equal((await getBody(definition, rename({}, planned))).mode, "fast");
  deepEqual(await getBody(definition, rename(planned)), { name: "b" });
});

Deno.test("a check names the field that has an unread value", async () => {
  const refresh = async (object: Json): Promise<string[]> => {
    await using server = sequence({ name: "a", ...object });
    const { send, refresh } = thing(server, { props: withDefault });

    await send("configure", { config: { denobridgeTrialFixes: "{}" } });
    return summaries(await refresh({ name: "a", mode: "a" }));
  };

  const [warning] = await refresh({ metadata: { mode: "a" } });
  match(warning, /`mode` at `metadata.mode`/);
  deepEqual(await refresh({}), []);
});

Deno.test("a listing ends at its reported last page", async () => {
  const list = async (metadata: Json, status: number): Promise<number> => {
    await using server = sequence({ items: [{ id: 1 }], ...metadata }, status);
    const paging = { style: "page", items: "items" };

    await thing(server, { paging }).send("list", { props: {}, limit: null });
    return server.requests.length;
  };

  equal(await list({ total_pages: 1 }, 500), 1);
  equal(await list({ pages: 1 }, 422), 2);
  equal(await list({ has_more: false }, 400), 2);
  await rejects(list({ total_pages: 1, total: 2 }, 422), /422/);
  await rejects(list({}, 422), /422/);
});
