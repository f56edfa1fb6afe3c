/**
 * Protects IDs and the secrets that only a create returns, if their declared type
 * is wrong. An attribute cannot hold a value of another type.
 *
 * @module
 */

import type { Step } from "../../schema/schema.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { getAtPath, isContainer, jsonReplacer } from "../../values/values.ts";
import type { Layout } from "./layout.ts";
import { collectSecrets, isCredentialName } from "../../schema/secrets.ts";

/** The effect of an invalid output, and its fix. */
export const MISTYPED_OUTPUT_ADVICE =
  "The server's response does not match the script. An output that cannot be converted to its declared type is null.\n\n" +
  "hint: correct the output's schema in the script";

/** Whether the invalid output at `path` loses an ID, or a secret that no read returns. */
export function losesIdOrSecret(
  layout: Layout,
  state: unknown,
  path: Step[],
): boolean {
  const schemas = [layout.state];
  for (const step of path) schemas.push(schemas.at(-1)!.child(step));

  const schema = schemas.at(-1)!;
  const value = getAtPath(state, path);
  if (hasDeclaredType(schema, value)) return false;

  // Dependents would receive `null` in place of the ID.
  if (layout.id.names.includes(String(path[0]))) return true;
  if (!schemas.some((it) => it.is("x-unreadable"))) return false;

  const fields = schema.fields.map((name) => schema.child(name));
  const isMarked = [...schemas, ...fields].some((it) => it.isSensitive);
  const isNamed = path[0] === "sensitive" ||
    path.map(String).some(isCredentialName);
  return isMarked || isNamed || collectSecrets(value, schema).length > 0;
}

/** Converts each sensitive value that should be a string to JSON text. */
export function stringifySecrets(
  schema: SchemaCursor,
  value: unknown,
  onConvert: (path: Step[]) => void,
  path: Step[] = [],
  isInSecret = false,
): unknown {
  const isSecret = isInSecret || path[0] === "sensitive" ||
    schema.isSensitive;
  if (!isContainer(value) && typeof value !== "boolean") return value;

  if (!hasDeclaredType(schema, value)) {
    if (!isSecret || !hasDeclaredType(schema, "")) return value;

    onConvert(path);
    return JSON.stringify(value, jsonReplacer);
  }

  const convert = (child: unknown, key: Step): unknown =>
    stringifySecrets(
      schema.child(key),
      child,
      onConvert,
      [...path, key],
      isSecret,
    );
  if (Array.isArray(value)) return value.map(convert);
  if (!isContainer(value)) return value;

  const entries = Object.entries(value).map((
    [key, child],
  ) => [key, convert(child, key)]);
  return Object.fromEntries(entries);
}

/** Whether a value has one of the JSON types of its schema. */
function hasDeclaredType(schema: SchemaCursor, value: unknown): boolean {
  if (value == null) return false;

  const types = schema.getAll("type");
  if (types.length === 0) return true;

  if (typeof value === "bigint" || Number.isInteger(value)) {
    return types.includes("integer") || types.includes("number");
  }
  return types.includes(Array.isArray(value) ? "array" : typeof value);
}
