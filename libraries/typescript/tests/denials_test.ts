import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { Child } from "./child.ts";
import { fakeApi } from "./fake_api.ts";

const CAUGHT = "./scripts/caught_denials.ts";

/** Without this flag, the process would stop after its first refusal. */
const OPTIONAL = "--deny-run=true,/bin/sh";

/** Returns a call's error as JSON, and the refusals that precede the response. */
async function call(child: Child, method: string, name?: string) {
  const id = await child.send(method, { props: { name } });
  const refusals: string[] = [];

  while (true) {
    const { method, params, error } = await child.next();
    if (method === undefined) return { refusals, error: JSON.stringify(error) };

    const { message, requestId } = params as Record<string, string>;
    deepEqual([method, requestId], ["commandDenied", id]);
    refusals.push(message.split(",")[0]);
  }
}

Deno.test("recovers the denials that Node's modules hide", async () => {
  const flags = ["--no-prompt", "--allow-env", "--allow-run=false"];
  await using child = new Child("./scripts/denied.ts", OPTIONAL, ...flags);
  const errorOf = async (name: string) =>
    (await call(child, "read", name)).error;

  match(await errorOf("shell"), /Requires run access to \\"\/bin\/sh\\"/);
  match(await errorOf("program"), /Requires run access to \\"true\\"/);
  match(await errorOf("host"), /Requires net access to \\"localhost/);
  doesNotMatch(await errorOf("failing"), /Requires/);

  match(await errorOf("wrapped"), /Requires net access to \\"localhost/);
  match(await errorOf("aggregated"), /Requires net access to \\"localhost/);
  match(await errorOf("coded"), /Requires net access to \\"localhost/);
  doesNotMatch(await errorOf("wrappedFailure"), /Requires/);
});

Deno.test("reports a caught refusal once for each call", async () => {
  const flags = ["--allow-env", "--allow-read", "--allow-run=false"];
  await using child = new Child(CAUGHT, "--no-prompt", OPTIONAL, ...flags);

  const formsByProgram = {
    "true": [
      "spawn",
      "output",
      "outputSync",
      "nodeSpawn",
      "execFile",
      "spawnSync",
      "execFileSync",
    ],
    "/bin/sh": ["exec", "execSync"],
  };
  for (const [program, forms] of Object.entries(formsByProgram)) {
    for (const form of forms) {
      const { refusals } = await call(child, "read", form);
      deepEqual(refusals, [`Requires run access to "${program}"`], form);
    }
  }

  for (const name of ["granted", "missing", "file"]) {
    deepEqual((await call(child, "read", name)).refusals, [], name);
  }
});

Deno.test("reports a command that lacks the `env` permission", async () => {
  const flags = ["--no-prompt", "--allow-read", "--allow-run=true"];
  await using child = new Child(CAUGHT, ...flags);

  const { refusals } = await call(child, "read", "execFile");
  deepEqual(refusals, ["Requires env access"]);
  deepEqual((await call(child, "read", "variables")).refusals, []);
});

Deno.test("denying `run` covers a command that Deno does not name", async () => {
  for (const flag of ["--deny-run", "--deny-run=false"]) {
    await using child = new Child(CAUGHT, "--no-prompt", "--allow-read", flag);
    await call(child, "read", "execFile");

    const next = await child.call("read", { props: { name: "variables" } });
    const isStopped = JSON.stringify(next).includes("command-denied");
    equal(isStopped, flag !== "--deny-run", flag);
  }
});

Deno.test("a failed configure names a command that is not granted", async () => {
  for (const flag of ["--allow-env", "--deny-run=true", "--allow-run=true"]) {
    await using child = new Child(CAUGHT, "--no-prompt", flag);
    const { error } = await call(child, "configure");

    match(error, /No credentials/);
    equal(error.includes("run=true"), flag === "--allow-env", flag);
  }
});

Deno.test("an ungranted command ends the process's requests and calls", async () => {
  for (const [flag, requests] of [["--allow-env", 2], [OPTIONAL, 8]] as const) {
    await using server = fakeApi(() => 204);
    const flags = ["--no-prompt", "--allow-net=127.0.0.1", flag];
    await using child = new Child("./scripts/fallback.ts", ...flags);

    const read = async (): Promise<string> => {
      await child.send("read", { props: { url: server.url } });

      let message = await child.next();
      while (message.method) message = await child.next();
      return JSON.stringify(message);
    };

    await read();
    equal((await read()).includes("command-denied"), flag !== OPTIONAL);
    equal(server.requests.length, requests);
  }
});
