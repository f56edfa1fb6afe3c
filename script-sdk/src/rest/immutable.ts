/**
 * Refuses changes that an update cannot make.
 *
 * @module
 */

import type { PlanContext } from "../context.ts";
import { DiagnosticsError, isRecord } from "../diagnostics.ts";
import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { childOf, isContainer, isEmpty, keysOf, sameJson } from "../values.ts";
import { isAlike } from "./confirmation.ts";
import { propsOf } from "./conversion.ts";
import { isChosenByServer } from "./fields.ts";
import type { Layout } from "./layout.ts";
import type { Remote } from "./remote.ts";

/**
 * Fails the plan for a changed `createOnly` prop, unless the object is replaced
 * anyway.
 */
export function ensurePlannable(
  layout: Layout,
  next: Members,
  current: Members,
  { unknownPaths }: PlanContext,
): void {
  const isUnknown = (name: string): boolean =>
    unknownPaths.some((path) => path.length === 0 || path[0] === name);
  const isChanged = (name: string): boolean =>
    differs(layout.props.child(name), current[name], next[name]);

  const mayBeReplaced = layout.propNames.some((name) =>
    layout.replaces(name) && (isUnknown(name) || isChanged(name))
  );
  if (mayBeReplaced) return;

  const refused = layout.createOnly.find((name) =>
    !isUnknown(name) && isChanged(name)
  );
  if (refused) throw createOnlyError(refused);
}

/** Fails before an update that would not reach the server. */
export async function ensureUpdatable(
  remote: Remote,
  current: Members,
): Promise<void> {
  const { layout } = remote;
  const next = remote.props ?? {};

  // The generic provider does not apply `x-replaces`.
  for (const name of layout.propNames) {
    if (!isFixed(layout, name)) continue;
    if (current[name] == null || next[name] == null) continue;

    if (!layout.isSameValue(name, current[name], next[name])) {
      throw new Error(
        `\`${name}\` cannot be updated in place\nhint: replace the resource`,
      );
    }
  }

  for (const name of layout.createOnly) {
    const schema = layout.props.child(name);
    if (differs(schema, current[name], next[name])) throw createOnlyError(name);

    const isAdded = current[name] == null && next[name] != null;
    if (isAdded) await checkAddedProp(remote, name, next[name]);
  }
}

/** Whether a readable prop can only change through a replacement. */
function isFixed(layout: Layout, name: string): boolean {
  if (layout.props.child(name).is("x-unreadable")) return false;
  if (layout.id.names.includes(name)) return true;

  return layout.definition.update === false && layout.replaces(name);
}

/**
 * Checks a `createOnly` prop that is not stored, because the server chose or
 * hides it.
 */
async function checkAddedProp(
  remote: Remote,
  name: string,
  value: unknown,
): Promise<void> {
  if (remote.layout.props.child(name).is("x-unreadable")) {
    remote.context.warn(
      "The value was only stored",
      `\`${name}\` takes effect only when the object is created.`,
      ["props", name],
    );
    return;
  }

  const object = await remote.find();
  if (!object) return;

  const actual = propsOf(remote, object)[name];
  if (!isAlike(actual, value)) throw createOnlyError(name);
}

/** Whether two values are known to differ. */
function differs(
  schema: SchemaCursor,
  before: unknown,
  after: unknown,
): boolean {
  if (before == null || after == null) {
    if (isChosenByServer(schema) || schema.is("x-unreadable")) return false;
    return !isEmpty(before) || !isEmpty(after);
  }

  const areContainers = isContainer(before) && isContainer(after);
  if (!areContainers || isRecord(before) !== isRecord(after)) {
    return !sameJson(before, after);
  }

  return keysOf(before, after).some((key) =>
    differs(schema.child(key), childOf(before, key), childOf(after, key))
  );
}

function createOnlyError(name: string): DiagnosticsError {
  return DiagnosticsError.at(
    ["props", name],
    "The value cannot be changed",
    `The API sets \`${name}\` only when it creates the object.\n\n` +
      "hint: restore the previous value. To delete the object and create a new one whenever the value changes, " +
      'mark the prop with "x-replaces" in the script',
  );
}
