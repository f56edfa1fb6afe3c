/**
 * Notices that an update has emptied fields which the script does not declare.
 *
 * @module
 */

import {
  getChild,
  isEmpty,
  isRecord,
  type PlainObject,
} from "../../values/values.ts";
import { formatUpdate } from "./facts.ts";
import { hasUpdateRequest } from "./layout.ts";
import type { Remote } from "./remote.ts";

/** Warns about the undeclared fields that are set `before` an update, and empty `after` it. */
export function warnAboutErasedFields(
  remote: Remote,
  storedProps: PlainObject,
  before: PlainObject,
  after: PlainObject,
): void {
  const { context, fields, layout, props } = remote;
  const { merge } = layout.getStep("update");
  if (merge || !hasUpdateRequest(layout.definition)) return;

  const names = [
    ...layout.props.fields,
    ...layout.writeOnlyNames,
    ...layout.state.fields,
    ...layout.state.child("sensitive").fields,
  ];
  const declared = names.map((name) => fields.describe(name));
  const isWithin = (path: string, parent: string): boolean =>
    path === parent || path.startsWith(`${parent}.`);

  // A server may derive other fields from a prop, and empty them with it.
  if (findEmptiedPaths(storedProps, props).length > 0) return;

  const paths = findEmptiedPaths(before, after);
  const erased = paths.filter((path) =>
    !declared.some((parent) => isWithin(path, parent))
  );
  if (erased.length === 0) return;

  const list = erased.map((path) => `"${path}"`).join(", ");
  context.warn(
    "The update emptied other fields",
    `These fields had values before the update, and are now empty: ${list}. The server may erase what an update omits.\n\n` +
      `hint: restore the values on the server. In the script, ${
        formatUpdate(layout, "merge: true")
      }\n` +
      "hint: if the server clears such a field by itself, declare it in `state`",
  );
}

/** Returns the dotted paths of the values that are only empty in `after`. */
function findEmptiedPaths(before: PlainObject, after: unknown): string[] {
  return Object.entries(before).flatMap(([key, value]) => {
    const next = getChild(after, key);
    if (isRecord(value)) {
      return findEmptiedPaths(value, next).map((path) => `${key}.${path}`);
    }

    // Servers that omit empty values also omit `false` and 0.
    return value && !isEmpty(value) && isEmpty(next) ? [key] : [];
  });
}
