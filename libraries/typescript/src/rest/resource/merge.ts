/**
 * Builds the body of an update that sends the server's whole object back.
 *
 * @module
 */

import { omitUndefined } from "../../protocol/wire.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import { createOutputPatch } from "./blank_outputs.ts";
import { createRequestBody, readMaskedProp } from "./conversion.ts";
import { isKeptMask } from "./fields.ts";
import type { Remote } from "./remote.ts";

/** Applies `changes` to the API's object, to send it back as a whole. */
export function createMergedBody(
  remote: Remote,
  object: PlainObject,
  changes: PlainObject,
): unknown {
  const step = remote.layout.getStep("update");
  const removals = createRemovalPatch(remote, object);
  const readableFields = applyMergePatch(object, removals);
  const outputs = createOutputPatch(remote, object);
  const merged = [outputs, changes].reduce(applyMergePatch, readableFields);

  // Merging has dropped the null fields, which a merge patch needs at any depth.
  if (step.mergePatch) return restoreNulls(merged, changes);

  // Without stored props to clear, a body has only the configured nulls.
  const configured = createRequestBody(remote, "update");
  const body = restoreNulls(merged, configured);
  if (step.method !== "PATCH") return body;

  // A PATCH would keep a top-level field that it omits.
  const nullEntries = Object.entries(changes).filter(([, value]) =>
    value === null
  );
  const clearedFields = Object.fromEntries(nullEntries);
  return { ...body as PlainObject, ...clearedFields };
}

/**
 * Returns a merge patch that removes the write-only and unreadable props. The
 * API may return a mask or a hash for them, which must not be written back. It
 * also removes the mask of each field that the server keeps if it is omitted.
 */
function createRemovalPatch(remote: Remote, object: PlainObject): PlainObject {
  const { layout, fields } = remote;
  const removals: PlainObject = {};

  const writeOnlySchema = layout.props.child("writeOnly");
  for (const name of writeOnlySchema.fields) {
    fields.write(removals, name, writeOnlySchema.child(name), { value: null });
  }

  for (const name of layout.propNames) {
    const schema = layout.props.child(name);
    if (schema.is("x-unreadable")) {
      fields.write(removals, name, schema, { value: null });
    } else if (!fields.getMapping(name).encode) {
      const value = removeKeptMasks(
        schema,
        readMaskedProp(remote, object, name),
      );
      if (value !== undefined) fields.write(removals, name, schema, { value });
    }
  }

  return removals;
}

/** Returns a merge patch for the masks in `returned` that a request can omit, if it has any. */
function removeKeptMasks(schema: SchemaCursor, returned: unknown): unknown {
  if (isKeptMask(schema, returned)) return null;
  if (!isRecord(returned)) return undefined;

  const patch = omitUndefined(Object.fromEntries(
    Object.entries(returned).map((
      [key, value],
    ) => [key, removeKeptMasks(schema.child(key), value)]),
  ));
  return isEmpty(patch) ? undefined : patch;
}

/** Applies a JSON Merge Patch (RFC 7396), without modifying `target`. */
function applyMergePatch(target: unknown, patch: unknown): unknown {
  const isPlainObject = isRecord(patch) && isContainer(patch);
  if (!isPlainObject) return patch;

  const fields = new Map(Object.entries(toRecord(target)));
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) {
      fields.delete(key);
    } else if (value !== undefined) {
      fields.set(key, applyMergePatch(fields.get(key), value));
    }
  }

  return Object.fromEntries(fields);
}

/** Returns `merged` with the null fields of `source`, at any depth. */
function restoreNulls(merged: unknown, source: unknown): unknown {
  if (source === null) return null;
  if (!isRecord(merged) || !isContainer(source)) return merged;

  const fields = new Map(Object.entries(merged));
  for (const [key, value] of Object.entries(source)) {
    const restored = restoreNulls(getChild(merged, key), value);
    if (restored !== undefined) fields.set(key, restored);
  }

  return Object.fromEntries(fields);
}
