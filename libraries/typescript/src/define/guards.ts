/**
 * The guards that the option `id` and `RestResource` share.
 *
 * @module
 */

import {
  type CallContext,
  type CallLock,
  callLock,
  commandHost,
  interruption,
  isTrial,
} from "../protocol/context.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";
import { pause } from "../call/wait.ts";

/** The parts of a call that a wait depends on. */
type Waiter = Pick<
  CallContext,
  | "signal"
  | typeof callLock
  | typeof commandHost
  | typeof interruption
  | typeof isTrial
>;

/** The pauses, in seconds, before a read that may lag causes a refusal. */
const READ_PAUSES = [0.25, 0.5, 0.75, 1, 1.25, 1.25];

/**
 * Creates the error for a create that has found its object. The host replaces
 * it with one that names the object's owner, if it can find that out.
 */
export function createExistsError(
  id: string | undefined,
  reason?: string,
): DiagnosticsError {
  const object = id === undefined ? "the object" : `the object "${id}"`;
  const problem = `The server already has ${object}, so nothing was created.`;
  const hint =
    "hint: if this is a replacement, make it delete first: remove `create_before_destroy`, or set " +
    "`deleteBeforeReplace`. Otherwise, import the object, or choose another name";

  return new DiagnosticsError([{
    severity: "error",
    code: "already-exists",
    summary: "The object already exists",
    detail: `${reason ? `${problem}\n${reason}` : problem}\n\n${hint}`,
  }]);
}

/** Throws before an update if `exists` stays false throughout a brief wait. */
export async function ensureStillExists(
  call: Waiter,
  id: string,
  exists: () => Promise<boolean>,
): Promise<void> {
  if (!await persistsUnlocked(call, async () => !await exists())) return;

  throw new DiagnosticsError([{
    severity: "error",
    summary: "The object no longer exists",
    detail:
      `"read" did not find the object "${id}", so nothing was updated.\n\n` +
      "hint: to create the object again, run with a refresh",
  }]);
}

/**
 * Like {@linkcode persists}, but releases the call's lock during each pause, so
 * that other writes can proceed. The call holds it for each test, and afterwards.
 */
export function persistsUnlocked(
  call: Waiter,
  condition: () => Promise<boolean>,
): Promise<boolean> {
  return persists(call, condition, call[callLock]?.without);
}

/** Whether `condition` stays true while a read may lag behind a recent write. */
export async function persists(
  call: Waiter,
  condition: () => Promise<boolean>,
  runPause: CallLock["without"] = (work) => work(),
): Promise<boolean> {
  const signal = call[interruption] ?? call.signal;

  for (const seconds of getReadPauses(call)) {
    if (!await condition()) return false;

    await runPause(async () => {
      await pause(seconds, signal);
      signal.throwIfAborted();
    });
  }
  return await condition();
}

function getReadPauses(call: Waiter): number[] {
  // The testing helper has no host, and `check` repeats creates on purpose.
  if (!call[commandHost]) return [];
  return call[isTrial] ? READ_PAUSES.slice(0, 2) : READ_PAUSES;
}
