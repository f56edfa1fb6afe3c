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

/** An ID as it is stored, or `undefined` if it is invalid. */
export function storedId(id: unknown): string | undefined {
  if (typeof id === "string") return id || undefined;
  return typeof id === "bigint" || Number.isFinite(id) ? `${id}` : undefined;
}
