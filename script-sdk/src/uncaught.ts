/**
 * Keeps the process alive after an error outside any call. Exiting would fail
 * unrelated calls whose objects already exist.
 *
 * @module
 */

import type { Diagnostic } from "./diagnostics.ts";
import { formatTrace, getCauses, getMessage } from "./thrown.ts";

/** The messages that no response has reported yet. */
const unreportedMessages = new Set<string>();

/** Records uncaught errors and unhandled rejections instead of exiting. */
export function containUncaughtErrors(): void {
  addEventListener(
    "unhandledrejection",
    (event) => recordError(event, event.reason),
  );
  addEventListener("error", (event) => recordError(event, event.error));
}

/** Stops an uncaught error from ending the process, and queues its message. */
function recordError(event: Event, thrown: unknown): void {
  // The script has handled the error itself.
  if (event.defaultPrevented) return;

  event.preventDefault();
  console.debug(`Unhandled error: ${formatTrace(thrown)}`);

  const messages = [getMessage(thrown), ...getCauses(thrown)];
  unreportedMessages.add(messages.join("\ncaused by: "));
}

/** Returns a warning for each error since the last call of this function. */
export function takeUncaughtErrors(): Diagnostic[] {
  const messages = [...unreportedMessages];
  unreportedMessages.clear();

  return messages.map((message) => ({
    severity: "warning",
    summary: "Unhandled error in the script",
    detail:
      `${message}\n\nThe error may belong to another call of the script.\n\nhint: await every promise, and handle the errors of background tasks`,
  }));
}
