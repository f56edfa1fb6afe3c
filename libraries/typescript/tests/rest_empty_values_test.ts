// Reads from a server that omits `false`, `0` and empty values.
import { deepEqual } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { sequence, summaries, thing } from "./rest_support.ts";

const retry = z.object({
  attempts: z.int().default(3),
  jitter: z.boolean().default(true),
  note: z.string().optional(),
});

/** Returns the props that a refresh of `stored` reads from `response`. */
async function refresh(
  shape: z.ZodRawShape,
  stored: Json,
  response: Json = {},
  definition: Json = { omitsEmpty: true },
): Promise<Json> {
  await using server = sequence({ id: "1", ...response });
  const resource = thing(server, { props: z.object(shape), ...definition });

  return (await resource.refresh(stored)).props;
}

Deno.test("an absent prop is unset without omitsEmpty", async () => {
  const shape = { enabled: z.boolean().default(true) };
  deepEqual(await refresh(shape, { enabled: false }, {}, {}), {});
});

Deno.test("an absent prop reads as empty, which shows drift", async () => {
  const shape = {
    enabled: z.boolean().optional(),
    size: z.int().optional(),
    note: z.string().optional(),
    tags: z.array(z.string()).optional(),
    labels: z.record(z.string(), z.string()).optional(),
  };
  const empty = { enabled: false, size: 0, note: "", tags: [], labels: {} };
  const full = {
    enabled: true,
    size: 1,
    note: "a",
    tags: ["a"],
    labels: { a: "1" },
  };

  deepEqual(await refresh(shape, empty), empty);
  deepEqual(await refresh(shape, full), empty);
  deepEqual(await refresh(shape, {}), {});
});

Deno.test("an import reads required and defaulted props as empty", async () => {
  const shape = {
    enabled: z.boolean().default(true),
    size: z.int(),
    muted: z.boolean().optional(),
  };
  deepEqual(await refresh(shape, undefined), { enabled: false, size: 0 });
});

Deno.test("absent nested fields read as empty", async () => {
  const shape = { retry: retry.optional(), rules: z.array(retry) };
  const empty = { attempts: 0, jitter: false };
  const stored = { retry: empty, rules: [{ attempts: 2, jitter: true }] };

  deepEqual(await refresh(shape, stored, { rules: [{ attempts: 2 }, {}] }), {
    retry: empty,
    rules: [{ attempts: 2, jitter: false }, empty],
  });
});

Deno.test("hidden fields, enums and other branches stay absent", async () => {
  const password = z.string().optional().meta({ "x-unreadable": true });
  const shape = {
    login: z.object({ user: z.string(), password }),
    tier: z.enum(["free", "pro"]).optional(),
    target: z.union([
      z.object({ port: z.int() }),
      z.object({ path: z.string() }),
    ]),
  };
  const response = { login: { user: "u" }, target: { path: "/" } };
  const stored = {
    ...response,
    login: { user: "u", password: "p" },
    tier: "pro",
  };

  deepEqual(await refresh(shape, stored, response), response);
});

Deno.test("an update to an empty value is confirmed", async () => {
  await using server = sequence({ id: "1" });
  const props = z.object({ retry });
  const { update } = thing(server, { props, omitsEmpty: true });

  const stored = { retry: { attempts: 3, jitter: true } };
  const planned = { retry: { attempts: 0, jitter: false } };
  deepEqual(summaries(await update(stored, planned)), []);
});
