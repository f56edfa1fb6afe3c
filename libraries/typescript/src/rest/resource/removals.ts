/**
 * Finds the removed values that an update has left on the server.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  collectKeys,
  getAtPath,
  getChild,
  isRecord,
  type PlainObject,
} from "../../values/values.ts";
import { extractProps } from "./conversion.ts";
import { isKeptWhenRemoved } from "./fields.ts";
import { hasUpdateRequest } from "./layout.ts";
import type { Remote } from "./remote.ts";

/** A field or a map key that the configuration no longer sets. */
interface Removal {
  path: string[];
  /** The schema of the object that had the value. */
  parent: SchemaCursor;
  key: string;
}

/** Warns about each removed value that the update has omitted instead of clearing. */
export function warnAboutKeptValues(
  { context, layout, props }: Remote,
  storedProps: PlainObject,
): void {
  const removals = findRemovals(layout.props, storedProps, props);

  for (const { path, parent, key } of removals) {
    if (!isKeptWhenRemoved(parent.child(key))) continue;

    context.warn(
      "The removed value was not cleared",
      `The API cannot unset \`${key}\`, so the update omitted it. The server keeps the previous value, unless it resets omitted fields.\n\n` +
        "hint: to revoke the previous value, set a new one",
      ["props", ...path],
    );
  }
}

/** Whether a plain PATCH has left a removed map key of a prop in `object`. */
export function needsMergePatch(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
  name: string,
): boolean {
  const { layout, props } = remote;
  if (!hasUpdateRequest(layout.definition)) return false;

  const { method, encoding, mergePatch } = layout.getStep("update");
  const isPatch = method === "PATCH" || layout.isPartial;
  if (!isPatch || encoding || mergePatch) return false;

  const schema = layout.props.child(name);
  const removals = findRemovals(schema, storedProps[name], props?.[name]);
  const observed = extractProps(remote, object)[name];

  return removals.some(({ path, parent, key }) => {
    const isMapKey = !parent.fields.includes(key);
    return isMapKey && getAtPath(observed, path) !== undefined;
  });
}

/** Returns the removed keys of the objects that remain, outside of arrays. */
function findRemovals(
  parent: SchemaCursor,
  stored: unknown,
  planned: unknown,
  parentPath: string[] = [],
): Removal[] {
  if (!isRecord(stored) || !isRecord(planned)) return [];

  return collectKeys(stored).flatMap((key) => {
    const path = [...parentPath, key];
    const value = getChild(planned, key);

    if (value === undefined && stored[key] != null) {
      return { path, parent, key };
    }
    return findRemovals(parent.child(key), stored[key], value, path);
  });
}
