/**
 * The object that each method receives.
 *
 * @module
 */

import {
  type CallContext,
  commandHost,
  fakeRun,
  interruption,
  pendingCommands,
  reportSecret,
  type RunOptions,
  watchCommand,
} from "../protocol/context.ts";
import { runCommand, runFakeCommand } from "../commands/run.ts";
import { type Condition, waitFor, type WaitOptions } from "./wait.ts";
import { getScope } from "../runtime/wait_scope.ts";

/** The fields that every method receives. */
export interface Call extends Omit<CallContext, "writeOnly"> {
  /**
   * Runs a program without a shell, and returns its stdout without the final
   * line break. Throws a `CommandError` unless the exit code is 0, and if
   * the command was told to stop.
   *
   * ```ts ignore
   * const commit = await run("git", ["rev-parse", "HEAD"], { cwd: "app" });
   * ```
   *
   * Stdout is decoded as UTF-8, without a byte order mark. Above about 512 MiB,
   * `run` stops the command and throws. Redirect a dump to a file instead:
   *
   * ```ts ignore
   * await run("sh", ["-c", 'pg_dump "$1" > "$2"', "sh", database, file]);
   * ```
   *
   * The error of a failed command shows the first 10 and the last 20 lines of
   * each stream, with known secrets redacted. The debug log has all of stderr,
   * and the stdout of a failed command.
   *
   * Every command ends with the script's process. If a method returns while its
   * command still runs, denobridge warns, except in a connection or an
   * ephemeral resource.
   *
   * A command that you start with `Deno.Command` or `node:child_process`
   * instead inherits an empty stdin. Its inherited stdout and stderr go to the
   * debug log. Errors show only stderr, because stdout may hold a new secret.
   */
  run(
    program: string,
    args?: readonly string[],
    options?: RunOptions,
  ): Promise<string>;
  /**
   * Calls `condition` until it returns a truthy value, and returns that value.
   *
   * ```ts ignore
   * await waitFor("the cluster", async () => await getStatus() === "ready");
   * ```
   *
   * The wait reports progress, and stops at once on Ctrl-C. Its timeout also
   * stops the commands that `condition` runs.
   */
  waitFor<T>(
    subject: string,
    condition: Condition<T>,
    options?: WaitOptions,
  ): Promise<T>;
}

/** The argument of a method that receives props. */
export interface PropsCall<TProps> extends Call {
  /** The configured props, as the schema has parsed them. */
  readonly props: TProps;
}

/** Adds the helpers and a method's own `fields` to its context. */
export function createCall<TContext extends CallContext, TFields>(
  context: TContext,
  fields: TFields,
): TContext & Call & TFields {
  const helpers: Pick<Call, "run" | "waitFor"> = {
    async run(program, args = [], options = {}) {
      const scope = getScope();
      const ownSignal = scope?.signal ?? context[interruption] ??
        context.signal;

      // The call's own signal must not delay the stop by a grace period.
      const isOwn = options.signal === undefined ||
        options.signal === context.signal || options.signal === ownSignal;
      const signal = isOwn ? ownSignal : options.signal;

      const fake = context[fakeRun];
      const host = context[commandHost];
      const runOptions = { ...options, signal };
      const command = fake
        ? runFakeCommand(fake, program, args, runOptions)
        : runCommand(program, args, runOptions, ownSignal, host, context.warn);
      if (isOwn) scope?.commands.add(command);
      context[watchCommand]?.(command, signal);

      const pending = { program, signal };
      context[pendingCommands]?.add(pending);

      // A second handler on `command` would remove the script from stack traces.
      let stdout: string;
      try {
        stdout = await command;
      } catch (error) {
        // After an error, `Promise.all` leaves even awaited commands running.
        if (!signal?.aborted) context[pendingCommands]?.clear();
        throw error;
      } finally {
        scope?.commands.delete(command);
        context[pendingCommands]?.delete(pending);
      }

      if (options.secret) await context[reportSecret]?.(stdout);
      return stdout;
    },
    waitFor: (subject, condition, options) =>
      waitFor(context, subject, condition, options),
  };

  return { ...context, ...helpers, ...fields };
}
