/**
 * The IDs that scripts give to objects.
 *
 * @module
 */

/**
 * An ID as a script may return or report it. It is stored, and passed to later
 * calls, as a string. Use a `bigint` or a string for integers above 2^53.
 */
export type ObjectId = string | number | bigint;

/**
 * Converts an ID to a string. Returns `undefined` unless it is a non-empty
 * string, a finite number or a `bigint`.
 */
export function normalizeId(id: unknown): string | undefined {
  if (typeof id === "string" && id !== "") return id;
  if (typeof id === "bigint" || Number.isFinite(id)) return String(id);
  return undefined;
}
