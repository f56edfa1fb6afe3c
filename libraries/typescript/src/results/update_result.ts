/**
 * Accepts the format of `create`, `{ id, state }`, as the result of `update`.
 *
 * @module
 */

import { isRecord } from "../values/values.ts";
import { type DescribingSchema, toJsonSchema } from "../json_schema.ts";
import { isSchema, parse, type Schema } from "../schema/schema.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";

/**
 * Returns the state in the result of `update`. Only a schema can tell
 * `{ state }` from a state that has an output named `state`.
 */
export async function unwrapState(
  schema: DescribingSchema | undefined,
  result: unknown,
): Promise<unknown> {
  if (schema === undefined || !isRecord(result)) return result;

  const { id: _, state, ...others } = result;
  if (!isRecord(state) || Object.keys(others).length > 0) return result;

  const directions = ["input", "output"] as const;
  const fields = directions.flatMap((direction) =>
    SchemaCursor.of(toJsonSchema(schema, direction)).fields
  );
  if (fields.length > 0 && !fields.includes("state")) return state;

  if (!isSchema(schema) || await accepts(schema, result)) return result;
  return await accepts(schema, state) ? state : result;
}

/** Whether `value` is a valid state. */
async function accepts(schema: Schema, value: unknown): Promise<boolean> {
  try {
    const { issues } = await parse({ schema, value, reserved: "sensitive" });
    return issues.length === 0;
  } catch {
    return false;
  }
}
