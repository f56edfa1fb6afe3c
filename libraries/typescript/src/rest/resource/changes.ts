/**
 * Pairs each value that a write changes with the value that a read returns.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getChild,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import { findAbsentSecrets } from "./absent_props.ts";
import { isAlike } from "./confirmation.ts";
import { extractProps } from "./conversion.ts";
import { isKeptWhenRemoved } from "./fields.ts";
import { isWithheld } from "./masks.ts";
import type { Remote } from "./remote.ts";
import { isVariantField } from "./variants.ts";

/** A scalar or a list that a write changes. */
export interface Change {
  /** The prop's name, and the names of any fields or map keys below it. */
  path: string[];
  schema: SchemaCursor;
  stored: unknown;
  planned: unknown;
  observed: unknown;
}

/** Returns the changes since `storedProps`, with their values in the API's object. */
export function findChanges(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
): Change[] {
  const { layout, props } = remote;
  const observedProps = extractProps(remote, object);
  const absentSecrets = findAbsentSecrets(remote, object);

  return layout.propNames
    .filter((name) => layout.isWritten(name) && !absentSecrets.includes(name))
    .flatMap((name) =>
      splitChange({
        path: [name],
        schema: layout.props.child(name),
        stored: storedProps[name],
        planned: props?.[name],
        observed: observedProps[name],
      })
    );
}

/** Splits the change of an object into those of its readable fields. */
function splitChange(change: Change): Change[] {
  const { path, schema, stored, planned, observed } = change;
  if (schema.is("x-unreadable") || isSameJson(stored, planned)) return [];
  if (isWithheld(schema, observed)) return [];
  if (!isRecord(planned) || !isRecord(observed)) return [change];

  // Include the stored keys, because the change may have removed a field.
  const storedKeys = Object.keys(stored ?? {});
  const keys = new Set([...Object.keys(planned), ...storedKeys]);
  return [...keys].flatMap((key) =>
    splitChange({
      path: [...path, key],
      schema: schema.child(key),
      stored: getChild(stored, key),
      planned: getChild(planned, key),
      observed: getChild(observed, key),
    })
  );
}

/**
 * Returns each planned value that the server has ignored. A removed value is
 * `null` or `undefined`.
 * If an observed value is neither the stored nor the planned one, the server is
 * assumed to have applied the change and respelled the value.
 */
export function findIgnoredValues(change: Change): unknown[] {
  const { path, schema, stored, planned, observed } = change;
  if (!isIgnored(schema, stored, planned, observed)) return [];

  // The edit of a list may only have removed fields from its elements.
  const isEditedList = Array.isArray(planned) && Array.isArray(stored) &&
    planned.length === stored.length;
  if (!isEditedList) return [isCleared(schema, planned) ? null : planned];

  const elements = stored.flatMap((item, index) =>
    splitChange({
      path,
      schema: schema.child(index),
      stored: item,
      planned: planned[index],
      observed: item,
    })
  );
  return elements.flatMap(findIgnoredValues);
}

/** Whether a value is the empty one that a removed prop gets. */
function isCleared(schema: SchemaCursor, value: unknown): boolean {
  const fallbacks = [schema.default, schema.get("x-reset")];
  return isEmpty(value) && fallbacks.some((it) => isSameJson(it, value));
}

/** Whether the server has ignored a change to a value as a whole. */
function isIgnored(
  schema: SchemaCursor,
  stored: unknown,
  planned: unknown,
  observed: unknown,
): boolean {
  if (planned == null) {
    // The server may keep its value if the configuration no longer sets one.
    if (schema.isComputed || isKeptWhenRemoved(schema)) return false;

    // Such a field has no default in the schema, so `false` may not be its reset.
    if (isVariantField(schema)) {
      return !isEmpty(observed) && isAlike(stored, observed);
    }
  }
  if (isAlike(planned, observed)) return false;

  // A server cannot normalize one boolean to the other.
  const areBooleans = [planned, observed].every((value) =>
    typeof value === "boolean"
  );
  return areBooleans || isAlike(stored, observed);
}
