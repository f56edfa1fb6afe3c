// Updates that remove a prop, a map key or a variant's field.
import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { sequence, summaries, thing } from "./rest_support.ts";

const password = z.string().optional().meta({
  "x-unreadable": true,
  "x-keep-when-removed": true,
});

Deno.test("a prop that cannot be unset is omitted with a warning", async () => {
  const login = z.object({ user: z.string(), password });
  const props = z.object({ password, login });
  const stored = { password: "p", login: { user: "u", password: "q" } };
  const planned = { login: { user: "u" } };

  const steps = ["PATCH", "PUT", { mergePatch: true }, { merge: true }];
  for (const step of steps) {
    await using server = sequence({ password: "****", ...planned });
    const { update } = thing(server, { props, update: step });

    const { diagnostics } = await update(stored, planned);
    const write = server.requests.find((it) => it.method !== "GET")!;
    deepEqual(JSON.parse(write.text), planned);
    deepEqual(diagnostics.map((it: Json) => it.propPath), [
      ["props", "password"],
      ["props", "login", "password"],
    ]);

    deepEqual(summaries(await update(planned, planned)), []);
    deepEqual(summaries(await update(planned, stored)), []);
  }
});

Deno.test("a map key that survives a PATCH suggests mergePatch", async () => {
  await using server = sequence({ labels: { a: "1", b: "2" } });
  const props = z.object({ labels: z.record(z.string(), z.string()) });
  const stored = { labels: { a: "1", b: "2" } };

  const getWarning = async (step: Json, labels: Json): Promise<string> => {
    const { update } = thing(server, { props, update: step });
    const { diagnostics } = await update(stored, { labels });
    return diagnostics[0].detail;
  };

  match(await getWarning("PATCH", { a: "1" }), /hint: .*mergePatch/);
  doesNotMatch(await getWarning("PATCH", { a: "3", b: "2" }), /mergePatch/);
  doesNotMatch(
    await getWarning({ mergePatch: true }, { a: "1" }),
    /mergePatch/,
  );
});

Deno.test("a PUT repeats no value of a union's previous variant", async () => {
  const digest = z.boolean().optional().meta({ "x-computed": true });
  const target = z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("email"), digest }),
    z.object({ kind: z.literal("slack") }),
  ]);
  const email = { target: { kind: "email", digest: true } };
  const slack = { target: { kind: "slack" } };

  await using server = sequence(email, slack);
  const props = z.object({ target });
  await thing(server, { props, update: "PUT" }).update(email, slack);

  deepEqual(JSON.parse(server.requests[1].text), slack);
});
