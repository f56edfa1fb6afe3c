/**
 * Finds the returned fields that a schema does not declare, where that is
 * certainly a bug. A schema may strip any other field quietly.
 *
 * @module
 */

import type { CallContext } from "../protocol/context.ts";
import { toJsonSchema } from "../json_schema.ts";
import { warnOnce } from "./results.ts";
import type { Schema } from "../schema/schema.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import {
  getChild,
  isContainer,
  isRecord,
  isSameJson,
} from "../values/values.ts";

const inputCursors = new WeakMap<Schema, SchemaCursor>();

/**
 * Warns about a stripped field that differs from a missing output only in case
 * or underscores. If the object `lacksId`, also warns about a returned `id`.
 */
export function checkStrippedOutputs(
  schema: Schema,
  returned: unknown,
  parsed: unknown,
  context: CallContext,
  lacksId = false,
): void {
  const cursor = inputCursors.get(schema) ??
    SchemaCursor.of(toJsonSchema(schema, "input"));
  inputCursors.set(schema, cursor);

  const problems = findMisspellings(cursor, returned, parsed);
  const declaresId = cursor.fields.includes("id");
  const hasIdOutput = declaresId && getChild(returned, "id") != null;
  if (lacksId && (hasIdOutput || isStripped(cursor, returned, parsed, "id"))) {
    problems.push(
      "`create` returned `id` inside `state`, so the object has a random ID.\n\n" +
        "hint: return `{ id, state }`",
    );
  }
  warnOnce(problems, context);
}

/** Describes each field of `plannedState` that is not a declared output. */
export function findUndeclaredOutputs(
  cursor: SchemaCursor,
  planned: unknown,
  path = "plannedState",
): string[] {
  const { fields, isLoose } = cursor;
  if (!isRecord(planned) || fields.length === 0 || isLoose) return [];

  return Object.entries(planned).flatMap(([key, value]) => {
    if (value == null) return [];
    if (!fields.includes(key)) return [`\`${path}.${key}\` is not an output`];
    return findUndeclaredOutputs(cursor.child(key), value, `${path}.${key}`);
  });
}

/** Describes each misspelt output, at any depth. */
function findMisspellings(
  cursor: SchemaCursor,
  returned: unknown,
  parsed: unknown,
): string[] {
  if (returned === parsed) return [];
  if (!isContainer(returned) || !isContainer(parsed)) return [];

  return Object.entries(returned).flatMap(([key, value]) => {
    if (!isStripped(cursor, returned, parsed, key)) {
      return findMisspellings(cursor.child(key), value, getChild(parsed, key));
    }

    const field = cursor.fields.find((name) => fold(name) === fold(key));
    if (field === undefined || field in returned) return [];

    // The schema may have renamed the field itself.
    const output = getChild(parsed, field);
    const isMissing = output == null ||
      isSameJson(output, cursor.child(field).default);
    if (!isMissing) return [];

    return [`\`${key}\` is not an output.\n\nhint: return it as \`${field}\``];
  });
}

/** Whether parsing has removed the value of an undeclared field. */
function isStripped(
  cursor: SchemaCursor,
  returned: unknown,
  parsed: unknown,
  key: string,
): boolean {
  if (getChild(returned, key) == null) return false;
  return getChild(parsed, key) === undefined && !cursor.fields.includes(key);
}

/** Removes the differences in case and underscores from a name. */
function fold(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}
