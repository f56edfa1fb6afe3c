/**
 * Keeps the process alive after an error outside any call. Exiting would fail
 * unrelated calls whose objects already exist.
 *
 * @module
 */

import type { Diagnostic } from "./diagnostics.ts";
import { causesOf, messageOf, traceOf } from "./thrown.ts";

/** The messages that no response has reported yet. */
const pending = new Set<string>();

/** Records uncaught errors and unhandled rejections instead of exiting. */
export function containUncaughtErrors(): void {
  const record = (event: Event, thrown: unknown): void => {
    if (event.defaultPrevented) return;
    event.preventDefault();
    console.debug(`Unhandled error: ${traceOf(thrown)}`);
    pending.add([messageOf(thrown), ...causesOf(thrown)].join("\ncaused by: "));
  };
  addEventListener("unhandledrejection", (it) => record(it, it.reason));
  addEventListener("error", (it) => record(it, it.error));
}

/** Returns a warning for each error since the last call of this function. */
export function takeUncaughtErrors(): Diagnostic[] {
  const messages = [...pending];
  pending.clear();
  return messages.map((message) => ({
    severity: "warning",
    summary: "Unhandled error in the script",
    detail:
      `${message}\n\nThe error may belong to another call of the script.\n\nhint: await every promise, and handle the errors of background tasks`,
  }));
}
