/**
 * Describes thrown values without their other properties. The errors of HTTP
 * clients often hold the request, including its credentials.
 *
 * @module
 */

import { getStackFrames } from "./frames.ts";

const MAX_CAUSES = 8;
const MAX_FIELDS = 10;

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

/** Returns a readable message for any value. Never throws. */
export function getMessage(thrown: unknown): string {
  try {
    if (isObject(thrown)) return formatObject(thrown);

    // On their own, these values would make an empty or confusing message.
    if (thrown === undefined || thrown === null || thrown === "") {
      return `The script threw ${JSON.stringify(thrown)}`;
    }
    return String(thrown);
  } catch {
    // A getter or a proxy has thrown.
    return "The script threw a value that cannot be read";
  }
}

/** Returns the messages of the errors that led to `thrown`, nearest first. */
export function getCauses(thrown: unknown): string[] {
  // Iterating over a set also visits the entries that the loop adds.
  const seen = new Set([thrown]);
  try {
    for (const error of seen) {
      if (seen.size > MAX_CAUSES) break;
      for (const cause of getDirectCauses(error)) seen.add(cause);
    }
  } catch {
    // A getter failed. Report the causes that were found before it.
  }

  // The first entry is `thrown` itself.
  const causes = [...seen].slice(1, MAX_CAUSES + 1);
  return causes.filter(hasMessage).map(formatCause);
}

/** Whether a cause explains anything. `got`, for example, passes `{}`. */
function hasMessage(cause: unknown): boolean {
  try {
    if (!isObject(cause)) return cause !== "";
    if (cause instanceof Error || isNonEmptyString(cause.message)) return true;

    return formatExplanation(cause) !== "";
  } catch {
    // A getter or a proxy has thrown.
    return false;
  }
}

/** Returns an error's `cause`, and the errors of an `AggregateError`. */
function getDirectCauses(error: unknown): unknown[] {
  if (!isObject(error)) return [];

  const aggregated = error instanceof AggregateError ? error.errors : [];
  const causes = [error.cause, ...aggregated];
  return causes.filter((cause) => cause !== undefined && cause !== null);
}

/** Like {@linkcode getMessage}, but also shows the name of a plain `Error`. */
function formatCause(cause: unknown): string {
  const isPlainError = cause instanceof Error && cause.name === "Error";
  const message = getMessage(cause);
  return isPlainError ? `Error: ${message}` : message;
}

/** Returns the message of a thrown value, followed by its stack frames. */
export function formatTrace(thrown: unknown): string {
  return [getMessage(thrown), ...getStackFrames(thrown)].join("\n");
}

/**
 * Formats an object by its message, or else its explanatory fields, or else the
 * names of its fields.
 */
function formatObject(thrown: Record<string, unknown>): string {
  const { name, message } = thrown;
  const text = isNonEmptyString(message) ? message : formatExplanation(thrown);

  if (thrown instanceof Error) return formatError(name, text);
  if (text !== "") return text;

  const fields = Object.keys(thrown).slice(0, MAX_FIELDS);
  const list = fields.join(", ") || "none";
  return `The script threw an object without a message (fields: ${list})`;
}

/** Prefixes the message of an error with its name, unless that is `Error`. */
function formatError(name: unknown, text: string): string {
  const parts: string[] = [];
  if (isNonEmptyString(name) && name !== "Error") parts.push(name);
  if (text !== "") parts.push(text);

  if (parts.length === 0) return "Error without message";
  return parts.join(": ");
}

/**
 * Formats the fields of an object that explain an error, for example as
 * `status: 400, errors: too long; not unique`. Returns `""` if it has none.
 */
export function formatExplanation(thrown: Record<string, unknown>): string {
  const parts: string[] = [];

  for (const field of EXPLANATIONS) {
    const messages = extractMessages(thrown[field]);
    if (messages.length > 0) parts.push(`${field}: ${messages.join("; ")}`);
  }

  return parts.join(", ");
}

/**
 * Returns the non-empty strings and finite numbers in a value or a list of
 * values. An object stands for its `message`.
 */
function extractMessages(field: unknown): string[] {
  const items = Array.isArray(field) ? field : [field];
  const messages: string[] = [];

  for (const item of items) {
    const value = isObject(item) ? item.message : item;
    const isReadable = isNonEmptyString(value) || Number.isFinite(value);
    if (isReadable) messages.push(String(value));
  }

  return messages;
}

/** Whether a value is a string other than `""`. */
function isNonEmptyString(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

/** Whether a value can have properties: an object, an array or a function. */
function isObject(value: unknown): value is Record<string, unknown> {
  if (typeof value === "function") return true;
  return typeof value === "object" && value !== null;
}
