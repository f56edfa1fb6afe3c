/**
 * Keeps an update from overwriting an unreadable prop with a default that no
 * plan shows. Such a prop has no stored value after an import.
 *
 * @module
 */

import { type CallContext, objectOrigin, rawRequest } from "../context.ts";
import { DiagnosticsError } from "../diagnostics.ts";
import type { PlainObject } from "../provider.ts";
import type { Step } from "../schema.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import {
  copyTree,
  getAtPath,
  getChild,
  isContainer,
  isSameJson,
  toArray,
} from "../values.ts";
import { isSent } from "./conversion.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";
import { isMergePatch, isNested } from "./masked_writes.ts";

const SUMMARY = "The update cannot preserve an unreadable prop";

/**
 * Removes the defaults that the schema has added to `props`, if the update can
 * omit them. Throws if it must send one for an imported object.
 */
export function omitUnplannedDefaults(
  layout: Layout,
  context: CallContext,
  props: PlainObject,
): PlainObject {
  const paths = findUnplannedDefaults(layout, context);
  if (paths.length === 0) return props;

  const result = copyTree(props) as PlainObject;
  for (const path of paths) {
    if (canOmit(layout, path)) {
      const parent = getAtPath(result, path.slice(0, -1));
      if (isContainer(parent)) Reflect.deleteProperty(parent, path.at(-1)!);
    } else if (context[objectOrigin] === "import") {
      const detail = describe(layout, context, path);
      throw DiagnosticsError.at(["props", ...path], SUMMARY, detail);
    }
  }
  return result;
}

/** Warns about each default that a planned update cannot omit. */
export function warnAboutUnplannedDefaults(
  layout: Layout,
  context: CallContext,
): void {
  const next = getChild(context[rawRequest], "nextProps");
  const stored = getChild(context[rawRequest], "currentProps");
  const editedNames = layout.propNames.filter((name) =>
    !isSameJson(getChild(next, name) ?? null, getChild(stored, name) ?? null)
  );

  const isReplaced = editedNames.some((name) =>
    layout.requiresReplacement(name) && getChild(stored, name) != null
  );
  if (editedNames.length === 0 || isReplaced) return;

  for (const path of findUnplannedDefaults(layout, context)) {
    if (canOmit(layout, path)) continue;
    context.warn(SUMMARY, describe(layout, context, path), ["props", ...path]);
  }
}

/** Returns the paths of the unreadable defaults that are neither planned nor stored. */
function findUnplannedDefaults(layout: Layout, context: CallContext): Step[][] {
  if (layout.definition.update === false) return [];

  const request = context[rawRequest];
  const paths = findUnset(
    layout.props,
    getChild(request, "nextProps"),
    getChild(request, "currentProps"),
  );

  // A plan sends an unknown value as `null`.
  const unknownPaths = toArray(getChild(request, "unknownPaths")) as Step[][];
  const isUnknown = (path: Step[]): boolean =>
    unknownPaths.some(([_, ...steps]) =>
      steps.every((step, index) => step === path[index])
    );

  return paths.filter((path) => {
    const name = String(path[0]);
    const isWritten = layout.isWritten(name) && isSent(layout, "update", name);
    return isWritten && name !== "writeOnly" && !isUnknown(path);
  });
}

/** Finds the unreadable fields with a default that two existing objects both lack. */
function findUnset(
  schema: SchemaCursor,
  next: unknown,
  stored: unknown,
): Step[][] {
  if (!isContainer(next) || !isContainer(stored)) return [];

  const keys: Step[] = Array.isArray(next)
    ? [...next.keys()]
    : [...new Set([...schema.fields, ...Object.keys(next)])];

  return keys.flatMap((key) => {
    const field = schema.child(key);
    const nextValue = getChild(next, key);
    const storedValue = getChild(stored, key);

    if (nextValue == null && storedValue == null) {
      return field.is("x-unreadable") && field.default != null ? [[key]] : [];
    }
    return findUnset(field, nextValue, storedValue).map((
      path,
    ) => [key, ...path]);
  });
}

/** Whether the server preserves the value at `path` if the update omits it. */
function canOmit(layout: Layout, path: Step[]): boolean {
  const { method } = layout.getStep("update");
  if (method === "PUT" || !hasUpdateRequest(layout.definition)) return false;

  const isTopLevel = path.length === 1 && !isNested(layout, String(path[0]));
  const isInList = path.some((step) => typeof step === "number");
  return isTopLevel || (isMergePatch(layout) && !isInList);
}

/** Explains what an update does about the default at `path`. */
function describe(layout: Layout, context: CallContext, path: Step[]): string {
  const field = path.reduce((parent, key) => parent.child(key), layout.props);
  const value = field.is("x-sensitive")
    ? ""
    : ` ${JSON.stringify(field.default)}`;

  const effect = context[objectOrigin] === "import"
    ? "would overwrite the imported object's value, so it fails"
    : `sends the default${value}`;
  return `\`${
    path.join(".")
  }\` has no stored value, and the request cannot leave it out. The update ${effect}.\n\n` +
    "hint: configure the value that the object should have";
}
