/**
 * Refuses changes that an update cannot make.
 *
 * @module
 */

import type { PlanContext } from "../../protocol/context.ts";
import { DiagnosticsError } from "../../errors/diagnostics.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  collectKeys,
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import { isAlike } from "./confirmation.ts";
import { extractProps } from "./conversion.ts";
import { REPLACE_ADVICE } from "../client/error.ts";
import type { Layout } from "./layout.ts";
import type { Remote } from "./remote.ts";
import {
  ensureNoReplacement,
  hasUnknownValue,
  warnAboutStoredOnly,
} from "./replacement.ts";

const RESTORE_HINT =
  `hint: restore the previous value. To delete the object and create a new one, ${REPLACE_ADVICE}`;
const OPT_IN_HINT =
  "hint: to plan a replacement instead, the package's author can list the prop in `replaceOnChange`";

/** Whether a plan changes, or may change, a value that needs a new object. */
export function isReplacedBySchema(
  layout: Layout,
  plannedProps: PlainObject,
  storedProps: PlainObject,
  context: PlanContext,
): boolean {
  const isChanged = (name: string): boolean =>
    hasUnknownValue(context, name) ||
    hasChanged(layout.props.child(name), storedProps[name], plannedProps[name]);

  return layout.propNames.some((name) =>
    layout.requiresReplacement(name) && isChanged(name)
  );
}

/**
 * Warns about each changed `createOnly` prop, unless the object is replaced
 * anyway. An error would also block an explicit replacement and a destroy,
 * because both plan an update first.
 */
export function warnAboutCreateOnlyProps(
  layout: Layout,
  plannedProps: PlainObject,
  storedProps: PlainObject,
  context: PlanContext,
): void {
  const isUnknown = (name: string): boolean => hasUnknownValue(context, name);
  const isChanged = (name: string): boolean =>
    hasChanged(layout.props.child(name), storedProps[name], plannedProps[name]);

  if (isReplacedBySchema(layout, plannedProps, storedProps, context)) return;

  for (const name of layout.createOnly) {
    if (isUnknown(name) || !isChanged(name)) continue;

    context.warn(
      "The value cannot be changed",
      `The API sets \`${name}\` only when it creates the object, so an update in place would fail. ` +
        "Do not apply such an update: dependent resources that the plan replaces can be deleted before it fails, " +
        `and are not created again until you restore the value.\n\n${RESTORE_HINT}\n${OPT_IN_HINT}`,
      ["props", name],
    );
  }
}

/**
 * Throws if an update changes a prop that it cannot change on the server: a
 * part of the ID, a prop that needs a replacement, or a `createOnly` prop.
 */
export async function ensureUpdatable(
  remote: Remote,
  storedProps: PlainObject,
): Promise<void> {
  const { layout } = remote;
  const plannedProps = remote.props ?? {};

  // The generic provider ignores `x-replaces`, so it plans such an update.
  ensureFixedPropsUnchanged(layout, storedProps, plannedProps);

  for (const name of layout.createOnly) {
    const schema = layout.props.child(name);
    if (hasChanged(schema, storedProps[name], plannedProps[name])) {
      throw createImmutablePropError(name);
    }

    const isAdded = storedProps[name] == null && plannedProps[name] != null;
    if (isAdded) await checkAddedProp(remote, name, plannedProps[name]);
  }

  await ensureNoReplacement(remote, storedProps);

  // The planner keeps an object that may already have such a value.
  for (const name of layout.propNames) {
    const isAdded = storedProps[name] == null && plannedProps[name] != null;
    if (!isAdded || layout.createOnly.includes(name)) continue;

    const isUnreadable = layout.props.child(name).is("x-unreadable");
    if (isUnreadable && layout.requiresReplacement(name)) {
      warnAboutStoredOnly(remote, name);
    }
  }
}

/** Throws if a prop that only a replacement can change has a new value. */
function ensureFixedPropsUnchanged(
  layout: Layout,
  storedProps: PlainObject,
  plannedProps: PlainObject,
): void {
  for (const name of layout.propNames) {
    if (!isFixed(layout, name)) continue;

    // The server may supply an absent value, so it proves no change.
    if (storedProps[name] == null || plannedProps[name] == null) continue;

    if (!layout.isSameValue(name, storedProps[name], plannedProps[name])) {
      throw new Error(
        `\`${name}\` cannot be updated in place\nhint: ${REPLACE_ADVICE}`,
      );
    }
  }
}

/** Whether a readable prop can only change through a replacement. */
function isFixed(layout: Layout, name: string): boolean {
  if (layout.props.child(name).is("x-unreadable")) return false;
  if (layout.replaceOnChangeProps.includes(name)) return false;
  if (layout.id.names.includes(name)) return true;

  return layout.definition.update === false && layout.requiresReplacement(name);
}

/**
 * Checks a `createOnly` prop that the configuration sets but the state lacks,
 * as after an import. Throws if the server has another value. Only warns for an
 * unreadable prop, which cannot be compared.
 */
async function checkAddedProp(
  remote: Remote,
  name: string,
  value: unknown,
): Promise<void> {
  if (remote.layout.props.child(name).is("x-unreadable")) {
    warnAboutStoredOnly(remote, name);
    return;
  }

  // Without a read there is no import, so the prop was really unset.
  if (!remote.layout.canRead) throw createImmutablePropError(name);

  const object = await remote.find();
  if (!object) return;

  const serverProps = extractProps(remote, object);
  if (!isAlike(serverProps[name], value)) throw createImmutablePropError(name);
}

/** Whether two values are known to differ. */
function hasChanged(
  schema: SchemaCursor,
  before: unknown,
  after: unknown,
): boolean {
  if (before == null || after == null) {
    // An absent value proves nothing if the server chooses or hides it.
    if (schema.isComputed || schema.is("x-unreadable")) return false;
    return !isEmpty(before) || !isEmpty(after);
  }

  // Compare two objects or two arrays by key, and anything else as a whole.
  const areContainers = isContainer(before) && isContainer(after);
  const areSameKind = isRecord(before) === isRecord(after);
  if (!areContainers || !areSameKind) return !isSameJson(before, after);

  return collectKeys(before, after).some((key) =>
    hasChanged(schema.child(key), getChild(before, key), getChild(after, key))
  );
}

/** Creates the error for a change to the `createOnly` prop `name`. */
function createImmutablePropError(name: string): DiagnosticsError {
  return DiagnosticsError.at(
    ["props", name],
    "The value cannot be changed",
    `The API sets \`${name}\` only when it creates the object, so nothing was updated.\n\n${RESTORE_HINT}`,
  );
}
