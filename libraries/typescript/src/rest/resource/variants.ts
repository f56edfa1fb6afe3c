/**
 * Handles a union that a schema declares as one object, in which
 * `x-variant-field` marks the fields that only some variants have.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { getChild } from "../../values/values.ts";

/** Whether only some variants of an object have the field. */
export function isVariantField(schema: SchemaCursor): boolean {
  return schema.is("x-variant-field");
}

/**
 * Whether `object` is another variant than the server's. The schema does not
 * name its discriminator, so every field that can be one must have changed.
 */
export function changesVariant(
  schema: SchemaCursor,
  object: unknown,
  readServerField: (name: string) => unknown,
): boolean {
  const names = schema.fields.filter((name) => canDiscriminate(schema, name));
  if (names.length === 0) return false;

  return names.every((name) => {
    const current = readServerField(name);
    const planned = getChild(object, name);
    if (current == null || planned == null) return false;

    return String(current) !== String(planned);
  });
}

/** Whether a field is a required enum with several members. */
function canDiscriminate(parent: SchemaCursor, name: string): boolean {
  const { choices = [] } = parent.child(name);
  return parent.requires(name) && choices.length > 1;
}
