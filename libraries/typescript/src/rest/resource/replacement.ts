/**
 * Plans an object that has `replaceOnChange`. Its state holds the configured
 * values, so a difference in a plan is an edit of the configuration.
 *
 * @module
 */

import { objectOrigin, type PlanContext } from "../../protocol/context.ts";
import { DiagnosticsError } from "../../errors/diagnostics.ts";
import { getChild, type PlainObject } from "../../values/values.ts";
import type { Pair } from "./comparison.ts";
import { isAlike } from "./confirmation.ts";
import { readMaskedProp } from "./conversion.ts";
import { describeDifference } from "./difference.ts";
import {
  extractServerProps,
  isLeftToServer,
  isNoDrift,
  isUnsetOnBothSides,
  propMatches,
} from "./drift.ts";
import { REPLACE_ADVICE } from "../client/error.ts";
import type { Layout } from "./layout.ts";
import { findMasks, unmask } from "./masks.ts";
import { Remote } from "./remote.ts";

/** One OpenSSH public key. Captures the part before its comment. */
const SSH_KEY = /^((?:ssh|ecdsa|sk)-\S+ AAAA[\w+/=]+)(?:[ \t].*)?$/;

/** Whether a planned prop is wholly or partly unknown. */
export function hasUnknownValue(
  { unknownPaths }: PlanContext,
  name: string,
): boolean {
  // An empty path means that all props are unknown.
  return unknownPaths.some((path) => path.length === 0 || path[0] === name);
}

/**
 * Whether a plan must replace the object, because the configuration has changed
 * to values that the object does not have. `connect` returns the object with its
 * planned props, and throws if the provider's settings are incomplete.
 */
export async function plansReplacement(
  layout: Layout,
  { plannedProps, storedProps }: Record<
    "plannedProps" | "storedProps",
    PlainObject
  >,
  context: PlanContext,
  connect: () => Remote,
): Promise<boolean> {
  // A host cannot turn an update into a replacement once the value is known.
  const names = layout.replaceOnChangeProps;
  if (names.some((name) => hasUnknownValue(context, name))) return true;

  const editedNames = await findEditedProps(layout, plannedProps, storedProps);
  if (editedNames.length === 0) return false;

  let remote: Remote;
  try {
    remote = connect();
  } catch {
    // Settings may be unknown in a plan. The apply reports invalid ones.
    return true;
  }

  return await findReplacingProp(remote, editedNames, storedProps) !==
    undefined;
}

/** Throws if an update in place would store a value that needs a new object. */
export async function ensureNoReplacement(
  remote: Remote,
  storedProps: PlainObject,
): Promise<void> {
  const { layout, props } = remote;
  const editedNames = await findEditedProps(layout, props ?? {}, storedProps);
  if (editedNames.length === 0) return;

  // The plan has already shown the warnings.
  const context = { ...remote.context, warn() {} };
  const quiet = new Remote(layout, remote.api, context, props, remote.id);

  const name = await findReplacingProp(quiet, editedNames, storedProps);
  if (name === undefined) return;

  throw DiagnosticsError.at(
    ["props", name],
    "The value cannot be changed",
    `A new \`${name}\` needs a new object, but the plan was an update in place.\n\nhint: plan again`,
  );
}

/** Returns the `replaceOnChange` props that differ from the stored ones. */
async function findEditedProps(
  layout: Layout,
  plannedProps: PlainObject,
  storedProps: PlainObject,
): Promise<string[]> {
  const editedNames: string[] = [];

  for (const name of layout.replaceOnChangeProps) {
    const planned = plannedProps[name];
    const isKept = await propMatches(
      layout,
      name,
      planned,
      storedProps[name],
      isLeftToServer,
    );
    if (!isKept) editedNames.push(name);
  }

  return editedNames;
}

/**
 * Returns the first edited prop that needs a new object. An edit needs none if
 * it adopts the server's value, or supplies one that an import could not read.
 */
async function findReplacingProp(
  remote: Remote,
  editedNames: string[],
  storedProps: PlainObject,
): Promise<string | undefined> {
  const { layout, props } = remote;
  if (!layout.canRead) return editedNames[0];

  const object = await remote.find();
  if (!object) return editedNames[0];

  const serverProps = extractServerProps(
    remote.withId(remote.id, storedProps),
    object,
  );
  const unverifiedNames: string[] = [];

  for (const name of editedNames) {
    const stored = storedProps[name];
    const actual = serverProps[name];

    if (await addsOnlyHiddenValues(remote, name, stored, object)) {
      unverifiedNames.push(name);
      continue;
    }
    if (await adoptsServerValue(remote, name, stored, actual)) continue;

    if (!await mayBeNormalized(remote, name, stored, object)) {
      warnIfAlike(remote, name, props?.[name], actual);
      return name;
    }
    unverifiedNames.push(name);
  }

  if (!mayBeImported(remote, storedProps) && unverifiedNames.length > 0) {
    const [name] = unverifiedNames;
    if (remote.context[objectOrigin] === undefined) {
      warnAboutAddedValue(remote, name);
    }
    return name;
  }

  for (const name of unverifiedNames) warnAboutStoredOnly(remote, name);
  return undefined;
}

/**
 * Whether an import may have stored the server's spelling of the planned value.
 * A real edit of the case or the order looks the same, so the plan must warn.
 */
async function mayBeNormalized(
  remote: Remote,
  name: string,
  stored: unknown,
  object: PlainObject,
): Promise<boolean> {
  const { context, layout, props } = remote;
  if ([undefined, "create"].includes(context[objectOrigin])) return false;
  if (layout.definition.replaceOnChange === true) return false;

  const planned = props?.[name];
  if (
    planned == null || !isAlike(stored, readMaskedProp(remote, object, name))
  ) return false;

  const isRespelled = ({ expected, actual }: Pair): boolean =>
    isAlike(expected, actual) || differsInTrailingSlash(expected, actual) ||
    isSameSshKey(expected, actual);
  return await propMatches(
    layout,
    name,
    planned,
    stored,
    isLeftToServer,
    isRespelled,
  );
}

/** Whether one of two strings is the other with a trailing slash. */
function differsInTrailingSlash(left: unknown, right: unknown): boolean {
  if (typeof left !== "string" || typeof right !== "string") return false;
  return left === `${right}/` || right === `${left}/`;
}

/** Whether two strings are the same public key, whatever their comments. */
function isSameSshKey(left: unknown, right: unknown): boolean {
  if (typeof left !== "string" || typeof right !== "string") return false;

  const key = SSH_KEY.exec(left.trim())?.[1];
  return key !== undefined && key === SSH_KEY.exec(right.trim())?.[1];
}

/** Whether the object may have values that its state has never held. */
function mayBeImported(
  { context, layout }: Remote,
  storedProps: PlainObject,
): boolean {
  const origin = context[objectOrigin];
  if (origin !== undefined) return origin !== "create";

  // The state predates that record, or comes from a migration.
  if (!layout.replacesOnChange) return true;

  // A create would have stored every required prop.
  return layout.propNames.some((name) =>
    layout.props.requires(name) && storedProps[name] == null
  );
}

/** Whether an edit only sets values, at any depth, that an import cannot read. */
async function addsOnlyHiddenValues(
  remote: Remote,
  name: string,
  stored: unknown,
  object: PlainObject,
): Promise<boolean> {
  const { layout, props } = remote;
  const schema = layout.props.child(name);
  const planned = props?.[name];

  const returned = schema.is("x-unreadable")
    ? undefined
    : readMaskedProp(remote, object, name);
  if (stored == null && returned === undefined && layout.props.requires(name)) {
    return true;
  }

  // Assume that the masks without a stored value hide the planned ones.
  let assumed = stored;
  const shown = { [name]: returned };
  const known = { [name]: stored };
  if (findMasks(shown, known, layout.props).length > 0) {
    const withStored = unmask(layout.props, shown, known, ({ text }) => text);
    assumed = getChild(unmask(layout.props, withStored, props), name);
  }

  const isSkipped = (pair: Pair): boolean =>
    isLeftToServer(pair) ||
    (pair.actual == null && pair.schema.is("x-unreadable"));
  return await propMatches(layout, name, planned, assumed, isSkipped);
}

/** Whether an edit changes a prop from `stored` to the server's value. */
async function adoptsServerValue(
  { layout, props }: Remote,
  name: string,
  stored: unknown,
  actual: unknown,
): Promise<boolean> {
  // The server may still hold a removed value that it never returns.
  const showsOtherValue = stored == null ||
    !await propMatches(layout, name, stored, actual, isNoDrift);
  if (!showsOtherValue) return false;

  return await propMatches(
    layout,
    name,
    props?.[name],
    actual,
    isUnsetOnBothSides,
  );
}

/**
 * Warns if a replacement may only be due to a normalization, as after an import.
 * A real edit of the case or the order looks the same.
 */
function warnIfAlike(
  remote: Remote,
  name: string,
  planned: unknown,
  actual: unknown,
): void {
  if (planned == null || actual == null || !isAlike(planned, actual)) return;

  const difference = describeDifference(remote, name, actual);
  remote.context.warn(
    "A similar value replaces the object",
    `${difference} Only its format differs from the configuration.\n\n` +
      "hint: to keep the object, look the value up on the server and configure it",
    ["props", name],
  );
}

/** Warns that only a value which an imported object may already have replaces it. */
function warnAboutAddedValue({ context }: Remote, name: string): void {
  context.warn(
    "An added value replaces the object",
    `The API never returns \`${name}\`, and sets it only when it creates the object.\n\n` +
      "hint: to keep an imported object that already has this value, leave it out of the configuration",
    ["props", name],
  );
}

/** Warns that a prop which cannot be compared is only written to the state. */
export function warnAboutStoredOnly({ context }: Remote, name: string): void {
  context.warn(
    "The value was only stored",
    `\`${name}\` takes effect only when the object is created.\n\nhint: if the object has another value, ${REPLACE_ADVICE}`,
    ["props", name],
  );
}
