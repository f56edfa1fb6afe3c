import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { CommandError } from "../mod.ts";
import "../testing.ts";
import { createContext } from "../src/protocol/context.ts";
import { createCall } from "../src/call/call.ts";
import { isUnanswered } from "../src/errors/unanswered.ts";

function startCall() {
  const controller = new AbortController();
  const messages: string[] = [];
  const caller = {
    signal: controller.signal,
    progress: (message: string) => Promise.resolve(void messages.push(message)),
  };

  const { context } = createContext(caller, { config: null, writeOnly: null });
  return createCall(context, { controller, messages });
}

Deno.test("run passes its options and returns stdout", async () => {
  const { run } = startCall();
  const options = { cwd: "/", env: { A: "é", B: undefined }, input: " in\n" };

  const stdout = await run("sh", ["-c", 'cat; pwd; echo "$A$B"'], options);
  equal(stdout, " in\n/\né");
  equal(await run("printenv", ["PWD"], options), "/");
  equal(await run("cat", [], { ...options, trim: false }), " in\n");
});

Deno.test("run handles large and unread input", async () => {
  const { run } = startCall();
  const input = "é".repeat(1_000_000);

  ok(await run("cat", [], { input }) === input);
  equal(await run("true", [], { input }), "");
});

Deno.test("run keeps the output out of its error's text", async () => {
  const { run } = startCall();

  const command = run("sh", ["-c", "echo canary; echo why >&2; exit 2"]);
  const error = await command.catch((error) => error);

  ok(error instanceof CommandError);
  deepEqual([error.exitCode, error.stderr], [2, "why\n"]);
  ok(!Deno.inspect(error).includes("canary"));
});

Deno.test("run explains mistakes", async () => {
  const { run } = startCall();

  await rejects(run("no-such-program"), /program on PATH/);
  await rejects(run("true", { cwd: "/" } as never), /must be an array/);
  await rejects(run("true", [], { sensitive: true } as never), /secret/);
});

Deno.test("run does not wait for a background process", async () => {
  const { run } = startCall();

  const pid = await run("sh", ["-c", "sleep 600 & echo $!"]);
  ok(Number(pid) > 0);
  Deno.kill(Number(pid));
});

Deno.test("cancellation stops a command and a wait", async () => {
  const { run, waitFor, controller } = startCall();
  const never = () => new Promise(() => {});

  const command = rejects(run("sleep", ["600"]), /SIGTERM/);
  const wait = rejects(waitFor("DNS", never), /Stopped waiting for DNS/);
  setTimeout(() => controller.abort());

  await Promise.all([command, wait]);
});

Deno.test("a stopped command fails even with exit code 0", async () => {
  const { run, waitFor, controller } = startCall();
  const cwd = await Deno.makeTempDir();
  const script = "trap 'exit 0' TERM; echo id-7; touch ready; " +
    "while :; do sleep 0.05; done";

  const command = run("sh", ["-c", script], { cwd }).catch((error) => error);
  await waitFor("the trap", () => Deno.stat(`${cwd}/ready`), {
    retryErrors: true,
  });
  controller.abort();

  const error = await command;
  await Deno.remove(cwd, { recursive: true });

  ok(error instanceof CommandError && isUnanswered(error));
  deepEqual([error.exitCode, error.stdout], [0, "id-7\n"]);
});

Deno.test("the script's own stop shows how to catch it", async () => {
  const { run } = startCall();
  const stop = new AbortController();

  const command = run("sleep", ["600"], { signal: stop.signal });
  setTimeout(() => stop.abort());

  await rejects(command, /hint: .*if \(!error\.wasStopped\) throw error/);
});

Deno.test("the call's stop does not suggest catching it", async () => {
  const { run, signal, controller } = startCall();
  const signals = [undefined, AbortSignal.any([signal])];

  const commands = signals.map((signal) =>
    run("sleep", ["600"], { signal }).catch((error) => error)
  );
  setTimeout(() => controller.abort());

  for (const error of await Promise.all(commands)) {
    equal(error.message, "`sleep` was stopped by SIGTERM");
  }
});

Deno.test("a command that fails by itself was not stopped", async () => {
  const { signal } = new AbortController();

  const command = startCall().run("false", [], { signal });
  const error = await command.catch((error) => error);

  ok(!error.wasStopped && !isUnanswered(error));
  equal(error.message, "`false` exited with code 1");
});

Deno.test("run stores the first and last whole lines of stderr", async () => {
  const { run } = startCall();
  const stderrOf = async (script: string): Promise<string> => {
    const command = run("sh", ["-c", `(${script}) >&2; exit 1`]);
    return (await command.catch((error) => error)).stderr;
  };

  const lines = "echo first; yes middle | head -n 1000000; echo last";
  const stderr = await stderrOf(lines);
  const distinct = [...new Set(stderr.split("\n"))];
  ok(stderr.length < 3_200_000);
  deepEqual(distinct, ["first", "middle", "…", "last", ""]);

  const longLine = "echo first; head -c 5000000 /dev/zero; echo; echo last";
  equal(await stderrOf(longLine), "first\n…\nlast\n");
});

Deno.test("waitFor returns the first truthy value", async () => {
  const { waitFor, messages } = startCall();
  const results = [false, null, "ready"];

  equal(await waitFor("nothing", () => true), true);
  deepEqual(messages, []);

  const options = { intervalSeconds: 0 };
  equal(await waitFor("DNS", () => results.shift(), options), "ready");
  deepEqual(messages, ["Waiting for DNS"]);
});

Deno.test("waitFor retries errors only on request", async () => {
  const { waitFor } = startCall();
  const cause = new Error("refused");
  const options = { retryErrors: true, timeoutSeconds: 0.05 };

  await rejects(waitFor("DNS", () => Promise.reject(cause)), cause);
  await rejects(waitFor("DNS", () => Promise.reject(cause), options), {
    message: /Timed out waiting for DNS/,
    cause,
  });

  await rejects(waitFor("DNS", () => "", options), { cause: /empty string/ });

  const denial = new Deno.errors.NotCapable("Requires net access");
  await rejects(waitFor("DNS", () => Promise.reject(denial), options), denial);
});
