/**
 * Keeps secrets out of IDs, which Terraform prints and Pulumi stores in plaintext.
 *
 * @module
 */

import type { SchemaCursor } from "./schema_cursor.ts";

/** Whether a prop or an output of this name is marked, itself or through its group. */
export function isSecretField(
  props: SchemaCursor,
  state: SchemaCursor,
  name: string,
): boolean {
  const groups = [props.child("writeOnly"), state.child("sensitive")];
  if (groups.some((group) => group.fields.includes(name))) return true;

  return [props, state].some((schema) =>
    schema.fields.includes(name) &&
    (schema.isSensitive || schema.child(name).isSensitive)
  );
}

/** Explains why the ID cannot contain `name`. `advice` names another ID. */
export function describeSecretInId(name: string, advice: string): string {
  return `The ID contains \`${name}\`, which is a secret. Every plan prints the ID.\n` +
    `hint: ${advice}\n` +
    'hint: if the value is public, remove its mark, or set "x-sensitive": false';
}
