// Checks each plan document with Conftest, so that Rego rules run unchanged.
//
//   settings.args    further arguments for `conftest test`
//   settings.format  the document that the rules expect: "terraform" (default) or "pulumi"
import {
  fail,
  integration,
  pass,
  warn,
} from "@denobridge/script-sdk/integration";

/** Conftest's result for one namespace. */
interface Result {
  successes?: number;
  exceptions?: { msg: string }[];
  failures?: { msg: string }[];
  warnings?: { msg: string }[];
}

let args: string[] = [];
let format = "terraform";

async function runConftest(plan: unknown): Promise<Deno.CommandOutput> {
  // The plan has secrets in plaintext, so it is not written to a file.
  const child = new Deno.Command("conftest", {
    args: ["test", ...args, "--parser=json", "--output=json", "-"],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();

  // If Conftest exits early, its own error explains why.
  const input = new Blob([JSON.stringify(plan)]).stream();
  const writing = input.pipeTo(child.stdin).catch(() => {});

  const output = await child.output();
  await writing;
  return output;
}

export default integration({
  name: "conftest",
  version: "1.0.0",
  initialize({ settings }) {
    args = (settings.args as string[] | undefined) ?? [];
    format = (settings.format as string | undefined) ?? format;
  },
  hooks: {
    async planStageComplete({ plan }) {
      if (plan === undefined) {
        throw new Error(
          'no plan document: set `include = ["plan"]`, and check a finished plan',
        );
      }

      // A rule for another format matches nothing, and therefore passes.
      const actual = Object.hasOwn(Object(plan), "steps")
        ? "pulumi"
        : "terraform";
      if (actual !== format) {
        return fail(
          `the document has the format "${actual}", but the rules are for "${format}". If the rules support it, set \`settings.format\``,
        );
      }

      const { success, stdout, stderr } = await runConftest(plan);
      const decoder = new TextDecoder();
      if (stdout.length === 0) {
        throw new Error(`conftest failed: ${decoder.decode(stderr)}`);
      }

      const results: Result[] = JSON.parse(decoder.decode(stdout));
      const messages = (kind: "exceptions" | "failures" | "warnings") =>
        results.flatMap((result) => result[kind] ?? []).map(({ msg }) => msg);
      const failures = messages("failures");
      const warnings = messages("warnings");

      const hasRun = results.some((result) => result.successes) ||
        [...failures, ...warnings, ...messages("exceptions")].length > 0;
      if (!hasRun) {
        return fail("no rule ran; check `--policy` and `--namespace`");
      }

      if (!success) {
        return fail([
          ...failures,
          ...warnings.map((text) => `warning: ${text}`),
        ]);
      }
      // With `--no-fail`, Conftest succeeds despite failures.
      const remaining = [...failures, ...warnings];
      return remaining.length > 0 ? warn(remaining) : pass();
    },
  },
});
