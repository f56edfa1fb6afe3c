/**
 * Errors and warnings that a script reports to the user.
 *
 * @module
 */

import { isRecord } from "../values/values.ts";

/** A warning, or an error that makes the operation fail. */
export interface Diagnostic {
  /** An error makes the operation fail; warnings do not. */
  severity: "error" | "warning";
  /** A one-line summary. */
  summary: string;
  /** An explanation of the problem and how to fix it. */
  detail: string;
  /**
   * The path of the affected value: an attribute such as `props` or `state`,
   * then field names and indexes. Omit it to refer to the whole object.
   */
  propPath?: (string | number)[];
  /**
   * Identifies a refusal that the host explains further.
   *
   * @internal
   */
  code?: "already-exists" | "command-denied" | "unrecorded-value";
}

/** A response with diagnostics, alone or alongside other fields. */
export interface Diagnostics {
  /** The diagnostics, in display order. */
  diagnostics: Diagnostic[];
}

/**
 * Throw this error anywhere in a method to fail the operation with diagnostics.
 *
 * ```ts
 * import { DiagnosticsError } from "@denobridge/script-sdk";
 *
 * function port(text: string): number {
 *   const port = Number(text);
 *   if (Number.isInteger(port)) return port;
 *   throw DiagnosticsError.at(["props", "port"], "Invalid port", `"${text}" is not a number.`);
 * }
 * ```
 */
export class DiagnosticsError extends Error {
  /** The diagnostics to report, including at least one error. */
  readonly diagnostics: Diagnostic[];

  /** If all diagnostics are warnings, the first becomes an error. */
  constructor(diagnostics: Diagnostic[]) {
    const summaries = diagnostics.map(({ summary }) => summary);
    super(summaries.join("; "));

    this.name = "DiagnosticsError";
    this.diagnostics = ensureError(diagnostics);
  }

  /** Creates an error for one attribute path. */
  static at(
    propPath: (string | number)[],
    summary: string,
    detail: string,
  ): DiagnosticsError {
    return new DiagnosticsError([
      { severity: "error", summary, detail, propPath },
    ]);
  }
}

/** Turns the first diagnostic into an error, unless there is one already. */
function ensureError(diagnostics: Diagnostic[]): Diagnostic[] {
  if (hasError(diagnostics)) return diagnostics;
  if (diagnostics.length === 0) return [];

  const [first, ...rest] = diagnostics;
  return [{ ...first, severity: "error" }, ...rest];
}

/** Whether any diagnostic is an error. */
export function hasError(diagnostics: readonly Diagnostic[]): boolean {
  return diagnostics.some(({ severity }) => severity === "error");
}

/** Fails a method that returns errors, as a class may, instead of throwing. */
export function throwReturnedErrors(result: unknown): void {
  if (isDiagnostics(result) && hasError(result.diagnostics)) {
    throw new DiagnosticsError(result.diagnostics);
  }
}

/**
 * Whether a response has diagnostics. A `diagnostics` field of another shape,
 * such as an array of strings, is treated as data.
 */
export function isDiagnostics(value: unknown): value is Diagnostics {
  if (!isRecord(value) || !Array.isArray(value.diagnostics)) return false;
  return value.diagnostics.every(isDiagnostic);
}

/** Whether a value has the `severity` and `summary` of a diagnostic. */
function isDiagnostic(value: unknown): boolean {
  if (!isRecord(value)) return false;
  return typeof value.severity === "string" &&
    typeof value.summary === "string";
}
