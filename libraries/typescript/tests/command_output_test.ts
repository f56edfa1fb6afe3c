// `run` reports stdout that it cannot return unchanged.
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import { action } from "../src/define/action.ts";
import type { Call } from "../src/call/call.ts";
import { isUnanswered } from "../src/errors/unanswered.ts";
import { invoke } from "../testing.ts";

const MAX_STRING_LENGTH = 2 ** 29 - 24;

/** Calls `method` in an action, and returns its result and its warnings. */
async function inAction<T>(
  method: (call: Call) => Promise<T>,
): Promise<[T, string[]]> {
  let result!: T;
  const provider = action(z.object({})).methods({
    async invoke(call) {
      result = await method(call);
    },
  });

  const { warnings } = await invoke(provider, {});
  return [result, warnings.map(({ detail }) => detail)];
}

/** Runs a shell script, and returns its stdout and the warnings. */
function print(script: string, trim = false): Promise<[string, string[]]> {
  return inAction(({ run }) => run("sh", ["-c", script], { trim }));
}

Deno.test("run stops a command that prints without end", async () => {
  const [error] = await inAction(({ run }) =>
    run("cat", ["/dev/zero"]).catch((error) => error)
  );

  match(error.message, /`cat` printed more than .*512 MiB.*to a file/s);
  ok(isUnanswered(error) && !error.wasStopped);
});

Deno.test("run returns the longest string, and never a part", async () => {
  const printZeros = (count: number) =>
    inAction(({ run }) =>
      run("head", ["-c", String(count), "/dev/zero"], { trim: false })
        .then((stdout) => stdout.length, String)
    );

  deepEqual(await printZeros(MAX_STRING_LENGTH), [MAX_STRING_LENGTH, []]);

  const [message] = await printZeros(MAX_STRING_LENGTH + 1);
  match(String(message), /printed more than/);
});

Deno.test("`trim: false` warns about changed text", async () => {
  const cases = [
    [String.raw`printf 'Zo\353\n'`, "Zo\uFFFD\n", /not valid UTF-8/],
    [String.raw`printf 'Zo\303'`, "Zo\uFFFD", /not valid UTF-8/],
  ] as const;

  for (const [script, expected, warning] of cases) {
    const [stdout, warnings] = await print(script);
    equal(stdout, expected);
    equal(warnings.length, 1);
    match(warnings[0], warning);
  }
});

Deno.test("only `trim: false` keeps a byte order mark", async () => {
  const script = String.raw`printf '\357\273\277Zo'`;
  deepEqual(await print(script), ["\uFEFFZo", []]);
  deepEqual(await print(script, true), ["Zo", []]);
});

Deno.test("unchanged text and logs are quiet", async () => {
  const scripts = [
    String.raw`printf 'a\357\273\277'`,
    String.raw`printf '\353' >&2`,
    "yes 名前 | head -n 100000",
  ];
  for (const script of scripts) deepEqual((await print(script))[1], []);

  // Scripts often ignore the stdout of a command, such as a build's log.
  deepEqual(await print(String.raw`printf '\353'`, true), ["\uFFFD", []]);
});
