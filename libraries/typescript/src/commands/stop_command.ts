/**
 * Stops a command when its signal is aborted.
 *
 * @module
 */

import type { CommandHost } from "../protocol/context.ts";
import { InterruptedError } from "../protocol/json_rpc.ts";

/** The variable by which the host finds all processes of a command. */
export const MARKER_VARIABLE = "DENOBRIDGE_COMMAND_ID";

/** How long a command has to exit if the library must stop it without the host. */
const KILL_DELAY_MS = 5000;

/** How long a call with a reported ID waits. The host then finishes the stop. */
const WAIT_WITH_ID_MS = 1500;

/** A command that has started. */
export interface RunningCommand {
  program: string;
  child: Deno.ChildProcess;
  /** The value of {@linkcode MARKER_VARIABLE}. */
  marker: string;
}

/**
 * Waits for `result`. If `signal` is aborted first, stops the command, and also
 * waits until all of its processes have exited.
 */
export async function stopOnAbort<T>(
  command: RunningCommand,
  result: Promise<T>,
  signal: AbortSignal | undefined,
  host: CommandHost | undefined,
): Promise<T> {
  const abandoned = Promise.withResolvers<never>();
  let stopped: Promise<void> | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const abandon = (): void =>
    abandoned.reject(
      new InterruptedError(`\`${command.program}\` is being stopped`),
    );
  const onAbort = (): void => {
    stopped = stop(command, host);
    if (host) {
      timer = setTimeout(() => host.idReported.then(abandon), WAIT_WITH_ID_MS);
    }
  };

  signal?.addEventListener("abort", onAbort);
  try {
    return await Promise.race([
      result.finally(() => stopped),
      abandoned.promise,
    ]);
  } finally {
    signal?.removeEventListener("abort", onAbort);
    clearTimeout(timer);
  }
}

/** Stops all processes through the host, or else only the first one. */
async function stop(
  { child, marker }: RunningCommand,
  host: CommandHost | undefined,
): Promise<void> {
  try {
    if (host) return void await host.stop(child.pid, marker);
  } catch {
    // The host cannot signal processes on Windows.
  }

  const timer = setTimeout(kill, KILL_DELAY_MS, child, "SIGKILL");
  kill(child, "SIGTERM");

  await child.status;
  clearTimeout(timer);
}

/** Sends a signal to a process that may have exited. */
function kill(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch {
    // The process has exited.
  }
}
