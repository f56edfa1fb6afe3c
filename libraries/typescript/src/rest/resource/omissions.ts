/**
 * Decides which unchanged values a partial update leaves out, so that it does
 * not undo a change on the server that no read can show.
 *
 * @module
 */

import {
  type CallContext,
  rawRequest,
  type UpdateContext,
} from "../../protocol/context.ts";
import type { Step } from "../../schema/schema.ts";
import {
  getAtPath,
  getChild,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import { findAbsentSecrets } from "./absent_props.ts";
import { isSent } from "./conversion.ts";
import { requireFact } from "./facts.ts";
import type { Layout } from "./layout.ts";
import { findMaskedProps } from "./masked_writes.ts";
import { isAbsent } from "./masks.ts";
import type { Remote } from "./remote.ts";
import { findUnreadablePaths, findUnrecordedPaths } from "./unreadable.ts";

/**
 * Returns the paths of the props that an update leaves out. `object` is the
 * server's, if it has been read. Throws if that depends on `omitUnchanged`, and
 * the script does not set it.
 */
export function findOmissions(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject | undefined,
): Step[][] {
  const { context, layout, props } = remote;
  if (!layout.isPartial) return [];

  const masked = object ? findMaskedProps(remote, storedProps, object) : [];
  const absent = object ? findAbsentSecrets(remote, object) : [];
  const toPath = (name: string): string[] => [name];
  const maskedPaths = masked.map(toPath);

  // A masked prop without a value is not configured, so no option is needed.
  const unset = maskedPaths.filter(([name]) =>
    isAbsent(layout.props.child(name), props?.[name]) &&
    layout.canOmit([name]) && isUnchanged(context, [name])
  );
  const hiddenPaths = [
    ...maskedPaths.filter((path) => !unset.includes(path)),
    ...findSetUnreadablePaths(remote),
    ...absent.filter((name) => isSent(layout, "update", name)).map(toPath),
    ...findEnclosedPaths(layout, context),
  ];

  // The object of a failed create or an adoption may lack its values.
  const isUnfinished = getChild(context[rawRequest], "unfinished") === true;
  const omissions = isUnfinished
    ? []
    : toOmissions(layout, context, hiddenPaths);
  if (omissions.length > 0) {
    requireFact(remote, "omitUnchanged", "Nothing was updated.");
  }

  if (!layout.definition.omitUnchanged || isUnfinished) return unset;
  return [...unset, ...omissions, ...findProbedPaths(remote)];
}

/** Returns what an update leaves out, instead of repeating the issued secrets at `paths`. */
export function findSparedProps(
  { context, layout }: Remote,
  paths: Step[][],
): Step[][] {
  const isUnfinished = getChild(context[rawRequest], "unfinished") === true;
  if (!layout.isPartial || isUnfinished) return [];
  if (layout.definition.omitUnchanged === false) return [];

  return toOmissions(layout, context, paths);
}

/** Returns the props that a planned update can omit for the sake of an unrecorded value. */
export function findPlannedOmissions(
  layout: Layout,
  context: CallContext,
): Step[][] {
  if (!layout.isPartial || layout.definition.omitUnchanged === false) return [];
  return toOmissions(layout, context, findEnclosedPaths(layout, context));
}

/** Whether a planned update has a value that `omitUnchanged` would leave out. */
export function plansUnchangedValue(
  layout: Layout,
  context: CallContext,
  props: PlainObject,
): boolean {
  if (!layout.isPartial) return false;
  if (getChild(context[rawRequest], "writeOnlyChanged") === false) return true;

  const paths = findSetUnreadablePaths({ context, layout, props });
  return toOmissions(layout, context, paths).length > 0;
}

/** Returns the paths of the unreadable and write-only values that are set. */
function findSetUnreadablePaths(
  { context, layout, props }: Pick<Remote, "context" | "layout" | "props">,
): Step[][] {
  const isInUpdate = (name: string): boolean =>
    layout.isWritten(name) && isSent(layout, "update", name);

  const stored = layout.canRead
    ? findUnreadablePaths(layout, context)
    : layout.propNames.filter(isInUpdate).map((name) => [name]);
  const writeOnly = layout.writeOnlyNames.filter(isInUpdate).map((name) => [
    "writeOnly",
    name,
  ]);

  return [...stored, ...writeOnly].filter((path) =>
    getAtPath(props, path) != null
  );
}

/** Returns the unrecorded values that only survive if the field around them is omitted. */
function findEnclosedPaths(layout: Layout, context: CallContext): Step[][] {
  return findUnrecordedPaths(layout, context).filter((path) =>
    !layout.canOmit(path)
  );
}

/**
 * In a trial, returns the unchanged optional props. Leaving them out shows
 * whether the server resets an omitted field.
 */
function findProbedPaths({ context, layout }: Remote): Step[][] {
  if (!layout.check?.isTrial) return [];

  const names = layout.propNames.filter((name) =>
    !layout.props.requires(name) && !layout.id.names.includes(name)
  );
  return names.map((name) => [name]).filter((path) =>
    layout.canOmit(path) && isUnchanged(context, path)
  );
}

/**
 * Returns what a request must omit to leave out each of `paths`: the value
 * itself, or else all props in its top-level field. Skips any that has changed.
 */
function toOmissions(
  layout: Layout,
  context: CallContext,
  paths: Step[][],
): Step[][] {
  return paths.flatMap((path) => {
    const group = layout.canOmit(path) ? [path] : getFieldGroup(layout, path);

    const isOmittable = (steps: Step[]): boolean =>
      !layout.id.names.includes(String(steps[0])) &&
      isUnchanged(context, steps);
    return group.every(isOmittable) ? group : [];
  });
}

/** Returns the props that an update sends in the same top-level field as `path`. */
function getFieldGroup(layout: Layout, path: Step[]): Step[][] {
  const getField = (steps: Step[]): string =>
    layout.getTopLevelField(String(steps[steps[0] === "writeOnly" ? 1 : 0]));

  const names = layout.propNames.filter((name) =>
    isSent(layout, "update", name)
  );
  const paths = [
    ...names.map((name) => [name]),
    ...layout.writeOnlyNames.map((name) => ["writeOnly", name]),
  ];
  return paths.filter((other) => getField(other) === getField(path));
}

function isUnchanged(context: CallContext, path: Step[]): boolean {
  const { writeOnlyChanged }: UpdateContext = context;
  if (path[0] === "writeOnly") return !writeOnlyChanged;

  // The parsed props have their defaults, which would hide a first value.
  const request = context[rawRequest];
  return isSameJson(
    getAtPath(request, ["currentProps", ...path]) ?? null,
    getAtPath(request, ["nextProps", ...path]) ?? null,
  );
}
