/**
 * Recovers the permission errors that Deno's Node.js modules replace with
 * other errors. The host needs Deno's own message to suggest a grant.
 *
 * @module
 */

import { getStackFrames } from "./frames.ts";

/** A permission, and the host or program that it was needed for. */
interface Access {
  descriptor: Deno.PermissionDescriptor;
  target: string;
}

/** Captures the program in a message such as `Command failed: git status`. */
const FAILED_COMMAND = /^Command failed: (\S+)/;

/** Matches `execSync` or `execFileSync` in a stack trace. */
const SYNC_EXEC_FUNCTION = /\bexec(File)?Sync\b/;

/** Limits the search of an error's causes, which a getter can make endless. */
const MAX_ERRORS = 100;

/** The programs that were refused before an error, which may explain it. */
const ungrantedPrograms = new WeakMap<Error, string[]>();

/** Records that Deno refused to start `programs` before `thrown` was thrown. */
export function noteUngrantedPrograms(
  thrown: unknown,
  programs: string[],
): void {
  if (thrown instanceof Error) ungrantedPrograms.set(thrown, programs);
}

/** Describes each program that was recorded for `thrown`. */
export function describeUngrantedPrograms(thrown: unknown): string[] {
  const programs = ungrantedPrograms.get(thrown as Error) ?? [];

  return programs.map((program) =>
    `possibly the denied command \`${program}\`, which needs the permission "run=${program}"`
  );
}

/**
 * Returns Deno's "Requires ... access" message if `thrown` is, or wraps, an
 * error that a `node:` module raised in place of a permission error.
 */
export function findHiddenDenial(thrown: unknown): string | undefined {
  const errors = [thrown];

  for (let index = 0; index < Math.min(errors.length, MAX_ERRORS); index++) {
    try {
      const error = errors[index];
      if (!(error instanceof Error)) continue;

      const denial = describeDenial(error);
      if (denial !== undefined) return denial;

      errors.push(error.cause);
      if (error instanceof AggregateError) errors.push(...error.errors);
    } catch {
      // A getter threw.
    }
  }

  return undefined;
}

/** Returns Deno's message for the permission error that `error` replaces. */
export function describeDenial(error: Error): string | undefined {
  const access = detectDeniedLookup(error) ?? detectDeniedCommand(error);
  if (access === undefined) return undefined;

  // The error has another cause if the script has the permission.
  const { descriptor, target } = access;
  try {
    const { state } = Deno.permissions.querySync(descriptor);
    if (state === "granted") return undefined;
  } catch {
    // The host or program is invalid.
    return undefined;
  }

  const { name } = descriptor;
  return `Requires ${name} access to "${target}", run again with the --allow-${name} flag`;
}

/**
 * Returns the network access that `error` may lack. `node:net` and `node:dns`
 * report a denied host name as `EPERM`.
 */
function detectDeniedLookup(error: Error): Access | undefined {
  const { code, hostname } = error as { code?: unknown; hostname?: unknown };
  if (code !== "EPERM" || typeof hostname !== "string") return;

  return { descriptor: { name: "net", host: hostname }, target: hostname };
}

/**
 * Returns the run access that `error` may lack, if `execSync` or `execFileSync`
 * failed to start a command.
 */
function detectDeniedCommand(error: Error): Access | undefined {
  const program = error.message.match(FAILED_COMMAND)?.[1];
  if (program === undefined) return;

  // The error of a command that ran has fields such as `status` and `signal`.
  // The error of a denied command has none.
  const hasStarted = Object.keys(error).length > 0;
  if (hasStarted) return;

  const stack = getStackFrames(error).join("\n");
  const execFunction = stack.match(SYNC_EXEC_FUNCTION)?.[0];
  if (execFunction === undefined) return;

  // `execSync` starts a shell, so the permission applies to the shell.
  const shell = Deno.build.os === "windows" ? "cmd.exe" : "/bin/sh";
  const command = execFunction === "execSync" ? shell : program;
  return { descriptor: { name: "run", command }, target: command };
}
