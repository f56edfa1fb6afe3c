// A method that returns before its command has exited gets a warning.
import { deepEqual, equal, match } from "node:assert/strict";
import { z } from "@zod/zod";
import { closeConnections, connection } from "../src/connection/connection.ts";
import { action } from "../src/define/action.ts";
import type { Call } from "../src/call/call.ts";
import { ephemeralResource } from "../src/define/ephemeral_resource.ts";
import type { Diagnostic } from "../src/errors/diagnostics.ts";
import { call, type FakeRun, invoke } from "../testing.ts";

const Empty = z.object({});

/** Like a real command, `ssh` takes a while to exit. */
const run: FakeRun = (program) => {
  if (program === "false") throw new Error("The command failed");
  if (program !== "ssh") return "";

  return new Promise((resolve) => setTimeout(resolve, 0, ""));
};

/** Returns the warnings of an action that calls `method`. */
async function getWarnings(
  method: (call: Call) => unknown,
): Promise<Diagnostic[]> {
  const provider = action(Empty).methods({
    invoke: async (call) => void await method(call),
  });

  const { warnings } = await invoke(provider, {}, { run });
  await closeConnections();
  await run("ssh", [], {});
  return warnings;
}

Deno.test("warns once about a program that still runs", async () => {
  const warnings = await getWarnings(async ({ run }) => {
    run("ssh", ["canary"]);
    run("ssh", ["canary"]);
    await run("git");
  });

  equal(warnings.length, 1);
  match(warnings[0].detail, /`ssh`.*await/s);
  equal(JSON.stringify(warnings).includes("canary"), false);
});

Deno.test("an awaited or stopped command is quiet", async () => {
  const warnings = await getWarnings(async ({ run }) => {
    await run("ssh");

    const stop = new AbortController();
    run("ssh", [], { signal: stop.signal });
    stop.abort();
  });

  deepEqual(warnings, []);
});

Deno.test("the command of a connection is quiet", async () => {
  const tunnel = connection({ open: ({ run }) => void run("ssh") });

  deepEqual(await getWarnings(tunnel), []);
});

Deno.test("the command of an ephemeral resource is quiet", async () => {
  const provider = ephemeralResource(Empty, Empty).methods({
    open({ run }) {
      run("ssh");
      return { result: {} };
    },
  });

  const response = await call(provider, "open", { props: {} }, { run });
  await run("ssh", [], {});

  equal(response.diagnostics, undefined);
});

Deno.test("a handled failure beside a command stays quiet", async () => {
  const warnings = await getWarnings(({ run }) =>
    Promise.all([run("ssh"), run("false")]).catch(() => {})
  );

  deepEqual(warnings, []);
});
