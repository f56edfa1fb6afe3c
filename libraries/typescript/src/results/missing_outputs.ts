/**
 * Detects a `delete` that relies on an output that a failed create never
 * returned.
 *
 * @module
 */

import type { CallContext } from "../protocol/context.ts";
import { type DescribingSchema, toJsonSchema } from "../json_schema.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import { getChild, isRecord, toRecord } from "../values/values.ts";

/**
 * Warns when the script reads a required output that is absent from `state`.
 * The types promise a value, so the script probably deletes the wrong target.
 *
 * An object that has other outputs is probably only older than this one, unless
 * `read` cannot return it.
 */
export function watchMissingOutputs(
  stateSchema: DescribingSchema | undefined,
  state: unknown,
  hasOutputs: boolean,
  context: CallContext,
): void {
  try {
    const exported = stateSchema && toJsonSchema(stateSchema, "output");
    watchFields(SchemaCursor.of(exported), state, hasOutputs, context, "state");
  } catch {
    // A schema that cannot be exported must not block a destroy.
  }
}

/** Whether a stored state has a value that does not come from a prop. */
export function hasOwnOutputs(state: unknown, props: unknown): boolean {
  return Object.entries(toRecord(state)).some(([name, value]) => {
    if (name === "sensitive") return hasOwnOutputs(value, props);
    return value != null && getChild(props, name) == null;
  });
}

/** Watches the object at `path`, and the objects inside it. */
function watchFields(
  schema: SchemaCursor,
  state: unknown,
  hasOutputs: boolean,
  context: CallContext,
  path: string,
): void {
  if (!isRecord(state)) return;
  if (Object.getPrototypeOf(state) !== Object.prototype) return;

  const missing = new Set<string | symbol>();
  for (const field of schema.fields) {
    const child = schema.child(field);
    watchFields(child, state[field], hasOutputs, context, `${path}.${field}`);

    const isMissing = !(field in state) && schema.requires(field);
    const mayBeNew = hasOutputs && !child.is("x-unreadable");
    if (isMissing && !mayBeNew) missing.add(field);
  }

  // A host may omit the group if every secret is optional and unset.
  const secrets = schema.child("sensitive");
  const needsSecrets = secrets.fields.some((field) => secrets.requires(field));
  if (path === "state" && !needsSecrets) missing.delete("sensitive");
  if (missing.size === 0) return;

  const get = (target: object, field: string | symbol): unknown => {
    if (missing.delete(field)) {
      context.warn(
        "The object may still exist",
        `"delete" used \`${path}.${String(field)}\`, which has no stored ` +
          "value, as after a failed create.\n\n" +
          "hint: check whether the object remains, and delete it manually. " +
          'In "delete", find the object by its ID or props, or test the output with `in`',
      );
    }
    return Reflect.get(target, field);
  };

  // Unlike a proxy of the state, a prototype leaves `structuredClone` working.
  Reflect.setPrototypeOf(state, new Proxy({}, { get }));
}
