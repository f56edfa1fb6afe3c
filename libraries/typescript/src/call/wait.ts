/**
 * Waits until a condition holds.
 *
 * @module
 */

import { hasUngrantedCommand } from "../runtime/denied_commands.ts";
import { type CallContext, interruption } from "../protocol/context.ts";
import { describeDenial } from "../errors/denials.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";
import { InterruptedError } from "../protocol/json_rpc.ts";
import type { Awaitable } from "../protocol/wire.ts";
import { rejectUnknownNames } from "../errors/known_options.ts";
import {
  ConnectionCycleError,
  getScope,
  runInScope,
  type WaitScope,
} from "../runtime/wait_scope.ts";

/** Returns a truthy value to end a wait. `signal` is aborted when it ends early. */
export type Condition<T> = (
  signal: AbortSignal,
) => Awaitable<T | false | null | undefined>;

/** Options for `waitFor`. */
export interface WaitOptions {
  /** The pause between attempts. By default, it grows from 0.25 to 5. */
  intervalSeconds?: number;
  /** A limit for this wait. The operation's timeout always applies. */
  timeoutSeconds?: number;
  /**
   * Retries if the condition throws, as `fetch` does until a server listens. A
   * missing permission or a `DiagnosticsError` still ends the wait.
   */
  retryErrors?: boolean;
}

const OPTION_NAMES = ["intervalSeconds", "retryErrors", "timeoutSeconds"];

const FIRST_INTERVAL_SECONDS = 0.25;
const MAX_INTERVAL_SECONDS = 5;
const PROGRESS_INTERVAL_MS = 10_000;

/** Explains the wait for a command that succeeds without any output. */
const EMPTY_RESULT =
  "the condition returned an empty string; return `true` to end the wait";

/** A timer with a longer delay fires at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Calls `condition` until it returns a truthy value, and returns that value. */
export async function waitFor<T>(
  context: CallContext,
  subject: string,
  condition: Condition<T>,
  options: WaitOptions = {},
): Promise<T> {
  if (typeof condition !== "function") {
    throw new TypeError("`waitFor` takes a description, then a function");
  }
  rejectUnknownNames("option", options, OPTION_NAMES);

  const started = performance.now();
  const elapsed = (): string =>
    `${Math.round((performance.now() - started) / 1000)}s`;

  const timeout = new AbortController();
  const outer = getScope()?.signal ?? context[interruption] ?? context.signal;
  const signal = AbortSignal.any([outer, timeout.signal]);
  const scope: WaitScope = { ...getScope(), signal, commands: new Set() };

  const timeoutMs = toDelay(options.timeoutSeconds ?? Infinity);
  const timeoutTimer = setTimeout(() => timeout.abort(), timeoutMs);
  const progressTimer = setInterval(
    () => context.progress(`Still waiting for ${subject} after ${elapsed()}`),
    PROGRESS_INTERVAL_MS,
  );

  let lastError: unknown;
  try {
    for (let attempt = 0; !signal.aborted; attempt++) {
      if (attempt > 0) scope.tried = new Set();

      try {
        const result = runInScope({ ...scope }, () => condition(signal));
        const value = await untilAborted(result, signal);
        if (value) return value as T;
        if (!signal.aborted) {
          lastError = value === "" ? EMPTY_RESULT : undefined;
        }
      } catch (error) {
        if (signal.aborted) break;
        if (!options.retryErrors || isPermanent(error)) throw error;
        lastError = error;
      }

      if (attempt === 0) await context.progress(`Waiting for ${subject}`);
      await pause(options.intervalSeconds ?? getBackoff(attempt), signal);
    }
  } finally {
    clearTimeout(timeoutTimer);
    clearInterval(progressTimer);
  }

  // The process may exit after this call, so let the commands clean up first.
  await Promise.allSettled(scope.commands);

  const outcome = timeout.signal.aborted ? "Timed out" : "Stopped";
  throw new InterruptedError(
    `${outcome} waiting for ${subject} after ${elapsed()}`,
    { cause: lastError },
  );
}

/**
 * Whether waiting cannot fix an error. A wrapped denial does not count, because
 * another host of the same cluster may still start.
 */
function isPermanent(error: unknown): boolean {
  return hasUngrantedCommand() || error instanceof DiagnosticsError ||
    error instanceof ConnectionCycleError ||
    error instanceof Deno.errors.NotCapable ||
    (error instanceof Error && describeDenial(error) !== undefined);
}

/** Returns the default pause after an attempt, in seconds. */
function getBackoff(attempt: number): number {
  return Math.min(FIRST_INTERVAL_SECONDS * 2 ** attempt, MAX_INTERVAL_SECONDS);
}

/** Converts seconds to the delay of a timer. */
function toDelay(seconds: number): number {
  return Math.min(seconds * 1000, MAX_DELAY_MS);
}

/** Waits for `seconds`, or until `signal` is aborted. */
export async function pause(
  seconds: number,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, toDelay(seconds));

  await untilAborted(promise, signal);
  clearTimeout(timer);
}

/** Returns the result of `work`, or `undefined` once `signal` is aborted. */
async function untilAborted<T>(
  work: Awaitable<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const stop = (): void => resolve(undefined);

  if (signal.aborted) stop();
  signal.addEventListener("abort", stop);
  try {
    return await Promise.race([work, promise]);
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
