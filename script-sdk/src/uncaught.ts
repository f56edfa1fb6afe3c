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
  addEventListener(
    "unhandledrejection",
    (event) => record(event, event.reason),
  );
  addEventListener("error", (event) => record(event, event.error));
}

function record(event: Event, thrown: unknown): void {
  // The script has handled the error itself.
  if (event.defaultPrevented) return;

  event.preventDefault();
  console.debug(`Unhandled error: ${traceOf(thrown)}`);

  const messages = [messageOf(thrown), ...causesOf(thrown)];
  pending.add(messages.join("\ncaused by: "));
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
