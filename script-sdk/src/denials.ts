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

const FAILED_COMMAND = /^Command failed: (\S+)/;

/**
 * Returns Deno's message for the missing permission behind `thrown`, if any.
 */
export function findHiddenDenial(thrown: unknown): string | undefined {
  try {
    if (!(thrown instanceof Error)) return undefined;

    const access = detectDeniedLookup(thrown) ?? detectDeniedCommand(thrown);
    if (access === undefined) return undefined;

    const { descriptor, target } = access;
    const { state } = Deno.permissions.querySync(descriptor);
    if (state === "granted") return undefined;

    const { name } = descriptor;
    return `Requires ${name} access to "${target}", run again with the --allow-${name} flag`;
  } catch {
    // A getter failed, or the target is not a valid name.
    return undefined;
  }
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

  // A command that ran has a `status` or a `signal`. A denied one has neither.
  const hasStarted = Object.keys(error).length > 0;
  if (hasStarted) return;

  const stack = getStackFrames(error).join("\n");
  const caller = stack.match(/\bexec(File)?Sync\b/);
  if (caller === null) return;

  const shell = Deno.build.os === "windows" ? "cmd.exe" : "/bin/sh";
  const command = caller[0] === "execSync" ? shell : program;
  return { descriptor: { name: "run", command }, target: command };
}
