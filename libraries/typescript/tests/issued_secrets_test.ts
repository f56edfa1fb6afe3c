// Updates of secrets that a server can issue, and that its reads hide.
import { deepEqual, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import { defineApi, RestResource } from "../rest.ts";
import { call } from "../testing.ts";
import { fakeApi } from "./fake_api.ts";

const secret = z.string().optional().meta({
  "x-computed": true,
  "x-sensitive": true,
});

interface Scenario {
  schema: z.ZodType;
  step: object;
  stored: unknown;
  next: unknown;
  /** What reads return before and after the request. */
  before: unknown;
  after: unknown;
  response?: unknown;
}

/** Updates the prop `hook`. Returns the request's value, and the summaries of the diagnostics. */
async function update(
  { schema, step, stored, next, before, after, response = after }: Scenario,
) {
  let sent: { hook: unknown } | undefined;
  await using server = fakeApi(({ method, text }) => {
    if (method === "GET") return { hook: sent ? after : before };

    sent = JSON.parse(text);
    return { hook: response };
  });

  const api = defineApi(() => ({ baseUrl: server.url, lag: 0 }));
  const provider = new RestResource(api, {
    path: "/things/{id}",
    update: step,
    omitUnchanged: false,
    props: z.object({ hook: schema }),
  });
  const result = await call(provider, "update", {
    id: "1",
    nextProps: { hook: next },
    currentProps: { hook: stored },
    currentState: null,
  });

  const diagnostics = (result?.diagnostics ?? []) as { summary: string }[];
  const summaries = diagnostics.map((it) => it.summary);
  return { sent: sent?.hook, summaries };
}

Deno.test("a read need not show a configured secret", async () => {
  const object = z.object({ url: z.string(), secret });
  const step = { partial: true };
  const stored = { url: "a" };
  const next = { url: "a", secret: "own" };

  for (const shown of [stored, { url: "a", secret: "" }]) {
    for (const isList of [false, true]) {
      const wrap = (value: unknown) => isList ? [value] : value;
      const result = await update({
        schema: isList ? z.array(object) : object,
        step,
        stored: wrap(stored),
        next: wrap(next),
        before: wrap(shown),
        after: wrap(shown),
      });
      deepEqual(result, { sent: wrap(next), summaries: [] });
    }
  }

  // The fields beside it are still confirmed.
  const ignored = update({
    schema: object,
    step,
    stored,
    next: { ...next, url: "b" },
    before: stored,
    after: stored,
  });
  await rejects(ignored, /The server ignored a change/);
});

Deno.test("a response with another secret causes a warning", async () => {
  const warning = "The server returned another secret";
  const cases = [["new", [warning]], ["own", []], ["********", []]];

  for (const [returned, expected] of cases) {
    const { summaries } = await update({
      schema: z.object({ url: z.string(), secret }),
      step: { partial: true },
      stored: { url: "a", secret: "own" },
      next: { url: "b", secret: "own" },
      before: { url: "a" },
      after: { url: "b" },
      response: { url: "b", secret: returned },
    });
    deepEqual(summaries, expected);
  }
});

Deno.test("a whole body omits a masked secret that the server keeps", async () => {
  const kept = z.string().optional().meta({
    ...secret.meta(),
    "x-keep-when-removed": true,
  });

  for (const merge of [false, true]) {
    const result = await update({
      schema: z.object({ url: z.string(), secret: kept }),
      step: { method: "PUT", merge },
      stored: { url: "a" },
      next: { url: "b" },
      before: { url: "a", secret: "********" },
      after: { url: "b", secret: "********" },
    });
    deepEqual(result, { sent: { url: "b" }, summaries: [] });
  }
});

Deno.test("a merge clears the secret of the previous variant", async () => {
  const schema = z.discriminatedUnion("type", [
    z.object({ type: z.literal("hmac"), secret }),
    z.object({ type: z.literal("none") }),
  ]);
  const cases = [
    [{ mergePatch: true }, { type: "none", secret: null }],
    [{ method: "PUT", merge: true }, { type: "none" }],
  ];

  const before = { type: "hmac", secret: "issued" };

  for (const [step, sent] of cases) {
    for (const stored of [{ type: "hmac" }, before]) {
      const next = { type: "none" };
      const result = await update({
        schema,
        step,
        stored,
        next,
        before,
        after: next,
      });
      deepEqual(result, { sent, summaries: [] });
    }
  }
});
