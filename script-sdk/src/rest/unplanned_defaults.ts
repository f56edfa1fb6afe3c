/**
 * Keeps an update from changing an unreadable prop in a way that no plan shows.
 * Such a prop has no stored value after an import.
 *
 * @module
 */

import {
  type CallContext,
  objectOrigin,
  rawRequest,
} from "../components/context.ts";
import { DiagnosticsError } from "../errors/diagnostics.ts";
import type { PlainObject } from "../components/provider.ts";
import type { Step } from "../schema/schema.ts";
import type { SchemaCursor } from "../schema/schema_cursor.ts";
import {
  copyTree,
  getAtPath,
  getChild,
  isContainer,
  isSameJson,
  toArray,
} from "../values/values.ts";
import { isSent } from "./conversion.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";
import {
  getTopLevelField,
  isMergePatch,
  isNested,
  isPartial,
} from "./masked_writes.ts";

const SUMMARY = "The update cannot preserve an unreadable prop";

/**
 * Removes the defaults that the schema has added to `props`, if the update can
 * omit them. Throws if it must send one for an imported object's secret.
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
    const siblings = findUneditedSiblings(layout, context, path);

    if (siblings) {
      for (const name of siblings) delete result[name];
    } else if (canOmit(layout, path)) {
      const parent = getAtPath(result, path.slice(0, -1));
      if (isContainer(parent)) Reflect.deleteProperty(parent, path.at(-1)!);
    } else if (overwritesSecret(layout, context, path)) {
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
  if (isReplaced) return;

  // A change of the write-only props is an update too, although it edits none.
  const mayBeUnchanged = !isImported(context) || layout.definition.alwaysPlan;
  if (editedNames.length === 0 && mayBeUnchanged) return;

  for (const path of findUnplannedDefaults(layout, context)) {
    if (canOmit(layout, path)) continue;
    if (findUneditedSiblings(layout, context, path)) continue;

    context.warn(SUMMARY, describe(layout, context, path), ["props", ...path]);
  }
}

/** Returns the paths of the unreadable props at risk that are neither planned nor stored. */
function findUnplannedDefaults(layout: Layout, context: CallContext): Step[][] {
  if (layout.definition.update === false) return [];

  const request = context[rawRequest];
  const paths = findUnset(
    layout.props,
    getChild(request, "nextProps"),
    getChild(request, "currentProps"),
    isImported(context),
  );

  // A plan sends an unknown value as `null`.
  const unknownPaths = toArray(getChild(request, "unknownPaths")) as Step[][];
  const isUnknown = (path: Step[]): boolean =>
    unknownPaths.some(([_, ...steps]) =>
      steps.every((step, index) => step === path[index])
    );

  const stored = paths.filter((path) => {
    const name = String(path[0]);
    const isWritten = layout.isWritten(name) && isSent(layout, "update", name);

    // Any other object only lacks a value that was never set.
    const isAtRisk = isImported(context) ||
      getField(layout, path).default != null;
    return isWritten && isAtRisk && name !== "writeOnly" && !isUnknown(path);
  });
  return [...stored, ...findUnsetWriteOnlyProps(layout, context)];
}

/** Returns the paths of an imported object's write-only props that are not configured. */
function findUnsetWriteOnlyProps(
  layout: Layout,
  context: CallContext,
): Step[][] {
  const request = context[rawRequest];
  const plannedNames = getChild(request, "writeOnlyNames");
  const isPlan = getChild(request, "planType") !== undefined;
  if (!isImported(context) || (isPlan && !plannedNames)) return [];

  const isUnset = (name: string): boolean =>
    isPlan
      ? !toArray(plannedNames).includes(name)
      : getChild(context.writeOnly, name) == null;

  const names = layout.props.child("writeOnly").fields.filter((name) =>
    isUnset(name) && layout.isWritten(name) && isSent(layout, "update", name)
  );
  return names.map((name) => ["writeOnly", name]);
}

/**
 * Finds the unreadable fields that two existing objects both lack. The state of
 * an imported object may also lack their parent.
 */
function findUnset(
  schema: SchemaCursor,
  next: unknown,
  stored: unknown,
  mayLackParent: boolean,
): Step[][] {
  const isExisting = isContainer(stored) ||
    (mayLackParent && !Array.isArray(next));
  if (!isContainer(next) || !isExisting) return [];

  const keys: Step[] = Array.isArray(next)
    ? [...next.keys()]
    : [...new Set([...schema.fields, ...Object.keys(next)])];

  return keys.flatMap((key) => {
    const field = schema.child(key);
    const nextValue = getChild(next, key);
    const storedValue = getChild(stored, key);

    if (nextValue == null && storedValue == null) {
      return field.is("x-unreadable") ? [[key]] : [];
    }

    const isField = schema.fields.includes(String(key));
    const paths = findUnset(
      field,
      nextValue,
      storedValue,
      mayLackParent && isField,
    );
    return paths.map((path) => [key, ...path]);
  });
}

/** Whether the server preserves the value at `path` if the update omits it. */
function canOmit(layout: Layout, path: Step[]): boolean {
  const { method } = layout.getStep("update");
  if (method === "PUT" || !hasUpdateRequest(layout.definition)) return false;

  const steps = path[0] === "writeOnly" ? path.slice(1) : path;
  const isTopLevel = steps.length === 1 && !isNested(layout, String(steps[0]));
  const isInList = path.some((step) => typeof step === "number");
  return isTopLevel || (isMergePatch(layout) && !isInList);
}

/**
 * Returns the props that form the API's top-level field around `path`, if a
 * PATCH of an imported object can preserve the value only by omitting them all.
 */
function findUneditedSiblings(
  layout: Layout,
  context: CallContext,
  path: Step[],
): string[] | undefined {
  const isCandidate = isImported(context) && isPartial(layout) &&
    !hasCustomBody(layout) && !canOmit(layout, path);
  if (!isCandidate || path[0] === "writeOnly") return undefined;

  const field = getTopLevelField(layout, String(path[0]));
  const isInField = (name: string): boolean =>
    getTopLevelField(layout, name) === field;
  if (layout.props.child("writeOnly").fields.some(isInField)) return undefined;

  const request = context[rawRequest];
  const isUnedited = (name: string): boolean =>
    !layout.id.names.includes(name) &&
    isSameJson(
      getAtPath(request, ["nextProps", name]) ?? null,
      getAtPath(request, ["currentProps", name]) ?? null,
    );

  const names = layout.propNames.filter(isInField);
  return names.every(isUnedited) ? names : undefined;
}

function isImported(context: CallContext): boolean {
  return context[objectOrigin] === "import";
}

function getField(layout: Layout, path: Step[]): SchemaCursor {
  return path.reduce((parent, key) => parent.child(key), layout.props);
}

function hasDefault(field: SchemaCursor): boolean {
  return field.default != null || field.get("x-default-function") !== undefined;
}

/** Whether the value at `path` is write-only, or marked itself or by a parent. */
function isSecret(layout: Layout, path: Step[]): boolean {
  return path[0] === "writeOnly" || layout.props.is("x-sensitive") ||
    path.some((_, index) =>
      getField(layout, path.slice(0, index + 1)).is("x-sensitive")
    );
}

/** Whether a request with the value at `path` would replace an imported secret. */
function overwritesSecret(
  layout: Layout,
  context: CallContext,
  path: Step[],
): boolean {
  if (!isImported(context) || hasCustomBody(layout)) return false;
  return isSecret(layout, path) && hasDefault(getField(layout, path));
}

/** Whether a function decides which props the update sends. */
function hasCustomBody(layout: Layout): boolean {
  return !hasUpdateRequest(layout.definition) ||
    typeof layout.getStep("update").body === "function";
}

/** Explains what an update does about the value at `path`. */
function describe(layout: Layout, context: CallContext, path: Step[]): string {
  const field = getField(layout, path);
  const name = path.filter((step) => step !== "writeOnly").join(".");
  const canQuote = field.default != null && !isSecret(layout, path);

  let effect = "may erase the imported object's value";
  if (overwritesSecret(layout, context, path)) {
    effect = "would overwrite the imported object's value, so it fails";
  } else if (hasDefault(field)) {
    effect = `${hasCustomBody(layout) ? "may send" : "sends"} the default${
      canQuote ? ` ${JSON.stringify(field.default)}` : ""
    }`;
  }

  return `\`${name}\` has no stored value, and the request cannot leave it out. The update ${effect}.\n\n` +
    "hint: configure the value that the object should have";
}
