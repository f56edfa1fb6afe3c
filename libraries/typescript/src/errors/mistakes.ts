/**
 * Finds mistakes at run time, because Deno runs scripts without a type check.
 *
 * @module
 */

import { DiagnosticsError, hasError, isDiagnostics } from "./diagnostics.ts";
import { findUnknownOptions } from "./known_options.ts";

/** Throws if `object` has a field that is not in `validNames`. */
export function rejectUnknownNames(
  noun: "method" | "option",
  object: object,
  validNames: readonly string[],
): void {
  const name = findUnknownOptions(object, validNames)[0]?.path;
  if (name === undefined) return;

  throw new TypeError(
    `Unknown ${noun} \`${name}\`. The ${noun}s are: ${validNames.join(", ")}`,
  );
}

/** Fails a method that returns errors, as a class may, instead of throwing. */
export function throwReturnedErrors(result: unknown): void {
  if (isDiagnostics(result) && hasError(result.diagnostics)) {
    throw new DiagnosticsError(result.diagnostics);
  }
}

/** The error of an `open` that needs its own connection. */
export class ConnectionCycleError extends Error {}
