/**
 * The marks of a secret in a JSON Schema. The host recognizes the same ones.
 *
 * @module
 */

import type { JsonObject } from "../json_schema.ts";

const SECRET_KEYWORDS = [
  "x-sensitive",
  "x-secret",
  "x-ms-secret",
  "writeOnly",
  "x-write-only",
  "x-writeOnly",
];

/** The names that mark an object as secret. */
export const GROUP_NAMES: readonly unknown[] = ["sensitive", "writeOnly"];

/** Whether the keywords of `schema` itself mark its value as secret. */
export function hasSecretMark(schema: JsonObject): boolean {
  if (schema["x-sensitive"] === false) return false;

  return schema.format === "password" ||
    SECRET_KEYWORDS.some((keyword) => schema[keyword] === true);
}
