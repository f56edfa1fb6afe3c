/**
 * Tells `denobridge check` where a response has a prop that the script does not
 * read.
 *
 * @module
 */

import {
  ensureArray,
  isRecord,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import type { Remote } from "./remote.ts";

/** Warns about each unread prop whose value is in another field of `object`. */
export function warnAboutMisplacedProps(
  { context, fields, layout, props }: Remote,
  object: PlainObject,
): void {
  const getReadPath = (name: string): string =>
    ensureArray(fields.getMapping(name).read).join(".");

  for (const name of layout.propNames) {
    const schema = layout.props.child(name);
    const value = props?.[name];
    if (value == null || schema.isSensitive) continue;
    if (layout.id.names.includes(name)) continue;
    if (fields.read(object, name) !== undefined) continue;

    // A number or a boolean is too common to identify a field of another name.
    const paths = findPaths(object, value);
    const isDistinctive = typeof value === "string" && value !== "";
    const takenPaths = [...layout.propNames, ...layout.id.names].map(
      getReadPath,
    );

    const path = paths.find((path) => path.endsWith(`.${getReadPath(name)}`)) ??
      paths.find((path) => isDistinctive && !takenPaths.includes(path));
    if (path === undefined) continue;

    const unmark = schema.is("x-unreadable")
      ? ', and remove "x-unreadable"'
      : "";
    context.warn(
      `The response has the value of \`${name}\` at \`${path}\``,
      `hint: set \`fields: { ${name}: { read: "${path}" } }\`${unmark}`,
      ["props", name],
    );
  }
}

/** Returns the dotted path of each field, outside of lists, that equals `value`. */
function findPaths(object: unknown, value: unknown): string[] {
  if (!isRecord(object)) return [];

  return Object.entries(object).flatMap(([key, child]) => {
    if (isSameJson(child, value)) return [key];
    return findPaths(child, value).map((path) => `${key}.${path}`);
  });
}
