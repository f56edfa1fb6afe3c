/**
 * Infers the values that a server with `omitsEmpty` leaves out of its responses.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";

/**
 * Returns the empty value that the absence of a prop or nested field stands
 * for, or `undefined` if the field may be unset instead. `stored` is `null` for
 * a field that the state lacks, and `undefined` inside an output.
 */
export function inferEmptyValue(
  parent: SchemaCursor,
  name: string,
  stored: unknown,
): unknown {
  const schema = parent.child(name);
  if (stored === undefined || schema.is("x-unreadable")) return undefined;
  if (stored === null && !alwaysHasValue(parent, name)) return undefined;

  const value = getEmptyValue(schema);

  // An enum may have no empty member.
  const { choices } = schema;
  return !choices || choices.includes(value) ? value : undefined;
}

/** Whether every object has a value for a field. */
function alwaysHasValue(parent: SchemaCursor, name: string): boolean {
  // The field may belong to another branch of a union.
  if (hasSeveralShapes(parent)) return false;

  return parent.requires(name) || parent.child(name).default != null;
}

/** Returns the empty value of a schema's type, if it has exactly one. */
function getEmptyValue(schema: SchemaCursor): unknown {
  const types = new Set(schema.getAll("type"));
  types.delete("null");
  if (types.size !== 1) return undefined;

  const [type] = types;
  switch (type) {
    case "boolean":
      return false;
    case "integer":
    case "number":
      return 0;
    case "string":
      return "";
    case "array":
      return [];
    case "object":
      return hasSeveralShapes(schema) ? undefined : {};
    default:
      return undefined;
  }
}

/** Whether several schemas declare the fields of an object, as in a union. */
function hasSeveralShapes(schema: SchemaCursor): boolean {
  return schema.getAll("properties").length > 1;
}
