/**
 * Finds the map keys that schema libraries drop to protect prototypes.
 *
 * The plan warns about such a key, except in a write-only prop, a function's
 * argument or a map that a transform moves or converts.
 *
 * @module
 */

import type { CallContext } from "../components/context.ts";
import { isRecord } from "../errors/diagnostics.ts";
import { toJsonSchema } from "../json_schema.ts";
import { parseLeniently } from "./lenient.ts";
import type { Schema } from "./schema.ts";
import { SchemaCursor } from "./schema_cursor.ts";
import { getAtPath, isContainer } from "../values/values.ts";

/** Returns the keys that the library of `schema` drops from a map. */
function getDroppedKeys(schema: Schema): string[] {
  const { "~standard": standard } = schema as {
    "~standard"?: { vendor?: string };
  };

  return standard?.vendor === "valibot"
    ? ["__proto__", "constructor", "prototype"]
    : ["__proto__"];
}

/** Warns about each such key in `props` that the script will not receive. */
export async function warnAboutDroppedKeys(
  schema: Schema,
  props: unknown,
  context: CallContext,
): Promise<void> {
  const candidates = findKeys(props, getDroppedKeys(schema), []);
  if (candidates.length === 0) return;

  // A transform may rename a declared field.
  const root = SchemaCursor.of(toJsonSchema(schema, "input"));
  const undeclared = candidates.filter(({ path, key }) => {
    const cursor = path.reduce((parent, step) => parent.child(step), root);
    return !cursor.fields.includes(key);
  });
  if (undeclared.length === 0) return;

  const parsed = await parseLeniently(schema, props);
  for (const { path, key } of undeclared) {
    const map = getAtPath(parsed, path);
    if (!isContainer(map) || !isRecord(map)) continue;
    if (Object.hasOwn(map, key)) continue;

    context.warn(
      `The key "${key}" is ignored`,
      "The schema library drops this key, so the script does not receive it.\n\nhint: rename the key",
      ["props", ...path],
    );
  }
}

/** Returns each use of `keys` that has a value, with the path of its object. */
function findKeys(
  value: unknown,
  keys: string[],
  path: string[],
): { path: string[]; key: string }[] {
  if (!isContainer(value)) return [];

  return Object.entries(value).flatMap(([key, child]) => {
    const nested = findKeys(child, keys, [...path, key]);
    const isCandidate = child !== null && keys.includes(key);
    return isCandidate ? [{ path, key }, ...nested] : nested;
  });
}
