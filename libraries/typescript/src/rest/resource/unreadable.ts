/**
 * Keeps an update from losing an unreadable value that the state lacks, as it
 * does after an import.
 *
 * @module
 */

import {
  type CallContext,
  objectOrigin,
  rawRequest,
} from "../../protocol/context.ts";
import { type Diagnostic, DiagnosticsError } from "../../errors/diagnostics.ts";
import type { Step } from "../../schema/schema.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getAtPath,
  getChild,
  isContainer,
  isSameJson,
  type PlainObject,
  toArray,
  withoutPaths,
} from "../../values/values.ts";
import { isSent } from "./conversion.ts";
import { isKeptWhenRemoved } from "./fields.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";

/**
 * Returns the paths of the unreadable values that an update leaves unchanged,
 * whether they are set or not.
 */
export function findUnreadablePaths(
  layout: Layout,
  context: CallContext,
): Step[][] {
  const request = context[rawRequest];
  const paths = findUnchanged(
    layout.props,
    getChild(request, "nextProps"),
    getChild(request, "currentProps"),
    isImported(context),
  );

  return paths.filter(([name]) =>
    name !== "writeOnly" && isInUpdate(layout, String(name))
  );
}

/** Returns the paths of the unreadable values that are neither configured nor stored. */
export function findUnrecordedPaths(
  layout: Layout,
  context: CallContext,
): Step[][] {
  const request = context[rawRequest];

  // A plan sends an unknown value as `null`.
  const unknownPaths = toArray(getChild(request, "unknownPaths")) as Step[][];
  const isUnknown = (path: Step[]): boolean =>
    unknownPaths.some(([_, ...steps]) =>
      steps.every((step, index) => step === path[index])
    );

  const paths = findUnreadablePaths(layout, context).filter((path) =>
    getAtPath(request, ["nextProps", ...path]) == null && !isUnknown(path)
  );
  if (isImported(context)) {
    return [...paths, ...findUnsetWriteOnlyPaths(layout, context)];
  }

  // Any other object only lacks a value that was never set.
  return paths.filter((path) => getField(layout, path).default != null);
}

/**
 * Removes the defaults that parsing has added for unrecorded values, if the
 * update can omit them. The provider has already added those that it planned.
 */
export function withoutUnrecordedDefaults(
  layout: Layout,
  context: CallContext,
  props: PlainObject,
): PlainObject {
  const paths = findUnrecordedPaths(layout, context);
  return withoutPaths(props, paths.filter((path) => canOmit(layout, path)));
}

/** Throws if an update that omits the props `omitted` would lose a value. */
export function ensureNoValueLost(
  layout: Layout,
  context: CallContext,
  omitted: Step[][],
): void {
  const risks = findRisks(layout, context, omitted);
  const errors = risks.filter(({ severity }) => severity === "error");
  if (errors.length > 0) throw new DiagnosticsError(errors);
}

/** Throws if an update would erase an imported object's issued secret at one of `paths`. */
export function ensureNoSecretLost(
  layout: Layout,
  context: CallContext,
  paths: Step[][],
  omitted: Step[][],
): void {
  if (!isImported(context) || !hasUpdateRequest(layout.definition)) return;

  const errors = paths
    .filter((path) => !canOmit(layout, path) && !isInside(omitted, path))
    .map((path) => describeRisk(layout, context, path));
  if (errors.length > 0) throw new DiagnosticsError(errors);
}

/**
 * Returns a plan's warning for each unrecorded value that the update cannot
 * preserve. An error would also block a destroy, which plans an update first.
 */
export function getUnrecordedValueWarnings(
  layout: Layout,
  context: CallContext,
  omitted: Step[][],
): Diagnostic[] {
  const risks = findRisks(layout, context, omitted);
  return risks.map((risk) => ({ ...risk, severity: "warning" }));
}

function findRisks(
  layout: Layout,
  context: CallContext,
  omitted: Step[][],
): Diagnostic[] {
  // With `omitUnchanged: false`, the server may erase what a PATCH omits.
  const mayErase = (path: Step[]): boolean =>
    layout.definition.omitUnchanged === false && isImported(context) &&
    isSecret(layout, path) && !isKeptWhenRemoved(getField(layout, path));
  const isPreserved = (path: Step[]): boolean =>
    canOmit(layout, path) && !mayErase(path);

  return findUnrecordedPaths(layout, context)
    .filter((path) => !isPreserved(path) && !isInside(omitted, path))
    .map((path) => describeRisk(layout, context, path));
}

/** Whether `path` is one of `parents`, or inside one. */
function isInside(parents: Step[][], path: Step[]): boolean {
  return parents.some((steps) =>
    steps.every((step, index) => step === path[index])
  );
}

/** Explains what an update does about the value at `path`. */
function describeRisk(
  layout: Layout,
  context: CallContext,
  path: Step[],
): Diagnostic {
  const field = getField(layout, path);
  const isGenerated = field.get("x-default-function") !== undefined;
  const sendsDefault = isGenerated || field.default != null;

  // Only a function knows whether its own request erases an omitted field.
  const isCertain = sendsDefault || hasUpdateRequest(layout.definition);
  const fails = isImported(context) && isCertain &&
    (isGenerated || isSecret(layout, path));

  let effect = "may erase the imported object's value";
  if (fails) {
    effect = "would lose the imported object's value, so it fails";
  } else if (sendsDefault) {
    const canQuote = !isGenerated && !isSecret(layout, path);
    const value = canQuote ? ` ${JSON.stringify(field.default)}` : "";
    effect = `sends the default${value}`;
  }

  const name = path.filter((step) => step !== "writeOnly").join(".");
  return {
    severity: fails ? "error" : "warning",
    code: isImported(context) ? "unrecorded-value" : undefined,
    summary: "The update cannot preserve an unreadable prop",
    detail:
      `\`${name}\` has no stored value, and the request cannot leave it out. The update ${effect}.\n\n` +
      "hint: configure the value that the object should have",
    propPath: ["props", ...path],
  };
}

/** Returns the paths of the write-only props that are not configured. */
function findUnsetWriteOnlyPaths(
  layout: Layout,
  context: CallContext,
): Step[][] {
  const request = context[rawRequest];
  const plannedNames = getChild(request, "writeOnlyNames");
  const isPlan = getChild(request, "planType") !== undefined;
  if (isPlan && !plannedNames) return [];

  const isUnset = (name: string): boolean =>
    isPlan
      ? !toArray(plannedNames).includes(name)
      : getChild(context.writeOnly, name) == null;

  return layout.writeOnlyNames
    .filter((name) => isUnset(name) && isInUpdate(layout, name))
    .map((name) => ["writeOnly", name]);
}

/**
 * Finds the unreadable fields that are equal in two existing objects. The state
 * of an imported object may lack their parent.
 */
function findUnchanged(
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
    const nextValue = getChild(next, key) ?? null;
    const storedValue = getChild(stored, key) ?? null;
    if (field.is("x-unreadable") && isSameJson(nextValue, storedValue)) {
      return [[key]];
    }

    const isField = schema.fields.includes(String(key));
    const paths = findUnchanged(
      field,
      nextValue,
      storedValue,
      mayLackParent && isField,
    );
    return paths.map((path) => [key, ...path]);
  });
}

/** Whether the server preserves the value at `path` if an update omits it. */
function canOmit(layout: Layout, path: Step[]): boolean {
  return isKeptWhenRemoved(getField(layout, path)) || layout.canOmit(path);
}

function isInUpdate(layout: Layout, name: string): boolean {
  return layout.definition.update !== false && layout.isWritten(name) &&
    isSent(layout, "update", name);
}

function isImported(context: CallContext): boolean {
  return context[objectOrigin] === "import";
}

function getField(layout: Layout, path: Step[]): SchemaCursor {
  return path.reduce((parent, key) => parent.child(key), layout.props);
}

/** Whether the value at `path` is write-only, or marked itself or by a parent. */
function isSecret(layout: Layout, path: Step[]): boolean {
  return path[0] === "writeOnly" || layout.props.isSensitive ||
    path.some((_, index) =>
      getField(layout, path.slice(0, index + 1)).isSensitive
    );
}
