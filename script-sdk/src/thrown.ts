/**
 * Describes thrown values without their other properties. The errors of HTTP
 * clients often hold the request, including its credentials.
 *
 * @module
 */

import { stackFrames } from "./frames.ts";

const MAX_CAUSES = 8;

/** Fields in which APIs and clients explain an error. */
const EXPLANATIONS = [
  "status",
  "statusCode",
  "statusText",
  "code",
  "error",
  "error_description",
  "errors",
  "title",
  "detail",
  "reason",
];

/** A readable message for any value. Never throws. */
export function messageOf(thrown: unknown): string {
  try {
    return isObject(thrown)
      ? objectMessage(thrown)
      : thrown == null || thrown === ""
      ? `The script threw ${JSON.stringify(thrown)}`
      : String(thrown);
  } catch {
    return "The script threw a value that cannot be read";
  }
}

/** The messages of the errors that led to `thrown`, nearest first. */
export function causesOf(thrown: unknown): string[] {
  const seen = new Set([thrown]);
  try {
    for (const error of seen) {
      if (!isObject(error) || seen.size > MAX_CAUSES) continue;
      const others = error instanceof AggregateError ? error.errors : [];
      for (const cause of [error.cause, ...others]) seen.add(cause ?? thrown);
    }
  } catch { /* A getter failed. */ }
  return [...seen].slice(1, MAX_CAUSES + 1).map((cause) =>
    cause instanceof Error && cause.name === "Error"
      ? `Error: ${messageOf(cause)}`
      : messageOf(cause)
  );
}

/** The message and the stack frames. */
export function traceOf(thrown: unknown): string {
  return [messageOf(thrown), ...stackFrames(thrown)].join("\n");
}

function objectMessage(thrown: Record<string, unknown>): string {
  const { name, message } = thrown;
  const prefix = typeof name === "string" && name !== "Error" ? name : "";
  const text = typeof message === "string" && message !== ""
    ? message
    : explanation(thrown);
  if (thrown instanceof Error) {
    return [prefix, text].filter(Boolean).join(": ") || "Error without message";
  }
  if (text) return text;
  const fields = Object.keys(thrown).slice(0, 10).join(", ") || "none";
  return `The script threw an object without a message (fields: ${fields})`;
}

/** The fields of an object that explain an error. */
export function explanation(thrown: Record<string, unknown>): string {
  return EXPLANATIONS.flatMap((field) => {
    const values = [thrown[field]].flat()
      .map((value) => isObject(value) ? value.message : value)
      .filter((value) => typeof value === "string" || Number.isFinite(value))
      .filter((value) => value !== "");
    return values.length > 0 ? [`${field}: ${values.join("; ")}`] : [];
  }).join(", ");
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "function" ||
    typeof value === "object" && value !== null;
}
