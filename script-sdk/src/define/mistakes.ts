/**
 * Finds mistakes at run time, because Deno runs scripts without a type check.
 *
 * @module
 */

import {
  DiagnosticsError,
  hasError,
  isDiagnostics,
  isRecord,
} from "../diagnostics.ts";
import { findUnknownOptions } from "../known_options.ts";

/** Throws if `object` has a field that is not in `validNames`. */
export function rejectUnknownNames(
  noun: "method" | "option",
  object: object,
  validNames: readonly string[],
): void {
  const [name] = findUnknownOptions(object, validNames);
  if (name === undefined) return;

  throw new TypeError(
    `Unknown ${noun} \`${name}\`. The ${noun}s are: ${validNames.join(", ")}`,
  );
}

/** Describes the problem, unless `result` is an object with only valid fields. */
export function findResultProblem(
  method: string,
  result: unknown,
  validNames: readonly string[],
): string | undefined {
  const expected = `\`${method}\` must return \`{ ${validNames.join(", ")} }\``;
  if (!isRecord(result)) return `${expected}, but it returned no object`;

  const [name] = findUnknownOptions(result, validNames);
  if (name === undefined) return undefined;
  return `${expected}, but it returned the field \`${name}\``;
}

/** Throws unless `result` is an object with only valid fields. */
export function rejectInvalidResult(
  method: string,
  result: unknown,
  validNames: readonly string[],
): void {
  const problem = findResultProblem(method, result, validNames);
  if (problem !== undefined) throw new TypeError(problem);
}

/** Fails a method that returns errors, as a class may, instead of throwing. */
export function throwReturnedErrors(result: unknown): void {
  if (isDiagnostics(result) && hasError(result.diagnostics)) {
    throw new DiagnosticsError(result.diagnostics);
  }
}
