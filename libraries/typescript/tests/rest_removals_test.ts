// Updates that remove a prop, a map key or a variant's field.
import { deepEqual, doesNotMatch, match, rejects } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import {
  PARTIAL,
  sequence,
  summaries,
  thing,
  untilWritten,
  WHOLE,
} from "./rest_support.ts";

const password = z.string().optional().meta({
  "x-unreadable": true,
  "x-keep-when-removed": true,
});

Deno.test("a prop that cannot be unset is omitted with a warning", async () => {
  const login = z.object({ user: z.string(), password });
  const props = z.object({ password, login });
  const stored = { password: "p", login: { user: "u", password: "q" } };
  const planned = { login: { user: "u" } };

  const steps = [PARTIAL, WHOLE, { mergePatch: true }, { merge: true }];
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

  match(await getWarning(PARTIAL, { a: "1" }), /hint: .*mergePatch/);
  await rejects(getWarning(PARTIAL, { a: "3", b: "2" }), /ignored a change/);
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
  await thing(server, { props, update: WHOLE }).update(email, slack);

  deepEqual(JSON.parse(server.requests[1].text), slack);
});

Deno.test("a new variant gets no value that the server chose", async () => {
  const channel = z.object({
    kind: z.enum(["email", "slack"]),
    digest: z.boolean().optional().meta({
      "x-computed": true,
      "x-variant-field": true,
    }),
  });
  const props = channel.extend({ fallback: channel });
  const email = { kind: "email", digest: true };
  const stored = { ...email, fallback: email };

  const cases: [planned: Json, sent: Json][] = [
    [{ kind: "slack" }, { kind: "slack" }],
    [{ kind: "email" }, email],
  ];

  for (const step of [WHOLE, { merge: true }]) {
    for (const [planned, sent] of cases) {
      await using server = untilWritten(stored);
      const { update } = thing(server, { props, update: step });

      await update(stored, { ...planned, fallback: planned });
      deepEqual(JSON.parse(server.requests[1].text), {
        ...sent,
        fallback: sent,
      });
    }
  }
});

Deno.test("a variant's field that survives its removal warns", async () => {
  const digest = z.boolean().optional().meta({ "x-variant-field": true });
  const props = z.object({ digest, target: z.object({ digest }) });
  const ignored = Array(2).fill("The server ignored a change");

  for (const before of [true, false]) {
    for (const after of [true, false]) {
      await using server = sequence({
        digest: after,
        target: { digest: after },
      });
      const { update } = thing(server, { props });

      const stored = { digest: before, target: { digest: before } };
      const updated = await update(stored, { target: {} });
      deepEqual(summaries(updated), before === after ? ignored : []);
    }
  }
});

Deno.test("an omitted x-reset prop is left to the server", async () => {
  const tags = z.array(z.string()).optional();
  const props = z.object({ spec: z.object({ tags }) });
  const fixes = { keywords: { "spec.tags": { "x-reset": [] } } };
  const stored = { spec: { tags: ["a"] } };

  for (const [step, sent] of [[PARTIAL, { spec: {} }], [WHOLE, stored]]) {
    await using server = sequence(stored);
    const { update } = thing(server, { props, fixes, update: step });

    deepEqual(summaries(await update(stored, { spec: {} })), []);
    const write = server.requests.find((it) => it.method !== "GET")!;
    deepEqual(JSON.parse(write.text), sent);
  }
});

Deno.test("a reset removes a map's other keys from a merge patch", async () => {
  const labels = z.record(z.string(), z.string());
  const reset = { labels: { a: "0" } };
  const props = z.object({
    labels: labels.optional().meta({ "x-reset": reset.labels }),
  });

  for (const state of [undefined, z.object({ labels })]) {
    await using server = sequence(reset);
    const definition = { props, state, update: { mergePatch: true } };

    await thing(server, definition).update({ labels: { b: "2" } }, reset);
    deepEqual(JSON.parse(server.requests[1].text), {
      labels: { a: "0", b: null },
    });
  }
});
