/**
 * Selects the branches of a union that an object belongs to. Each branch may
 * have its own API names and keywords for a field.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { getChild, isRecord } from "../../values/values.ts";

/** Returns the key under which an object holds a declared field. */
type KeyFinder = (parent: SchemaCursor, name: string) => string;

/** Narrows a schema to the branches that a parsed prop can have come from. */
export function narrowToProps(
  schema: SchemaCursor,
  value: unknown,
): SchemaCursor {
  if (!isRecord(value)) return schema;

  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  return schema.narrow((branch) => {
    if (!matchesDiscriminators(branch, value, (_, name) => name)) return false;

    // Parsing has removed the fields that the right branch does not allow.
    const { fields } = branch;
    const allowsAnyKey = branch.isLoose || fields.length === 0;
    return allowsAnyKey || keys.every((key) => fields.includes(key));
  });
}

/**
 * Narrows a schema to the branches that an object in a response can belong to.
 * Servers add and omit fields, so only discriminators count.
 */
export function narrowToResponse(
  schema: SchemaCursor,
  object: unknown,
  findKey: KeyFinder,
): SchemaCursor {
  return schema.narrow((branch) =>
    matchesDiscriminators(branch, object, findKey)
  );
}

/** Whether a branch allows objects, and no constant field of it differs. */
function matchesDiscriminators(
  branch: SchemaCursor,
  object: unknown,
  findKey: KeyFinder,
): boolean {
  const types = branch.getAll("type");
  if (types.length > 0 && !types.includes("object")) return false;

  return branch.fields.every((name) => {
    const choices = branch.child(name).choices;
    if (choices?.length !== 1) return true;

    const value = getChild(object, findKey(branch, name));
    return value == null || value === choices[0];
  });
}
