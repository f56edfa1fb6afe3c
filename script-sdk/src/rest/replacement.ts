/**
 * Implements `replaceOnChange`. A refresh keeps the configured values in the
 * state and only warns about the server's, so that a difference in a plan is
 * always an edit of the configuration.
 *
 * @module
 */

import type { PlanContext } from "../context.ts";
import { DiagnosticsError, isRecord } from "../diagnostics.ts";
import type { PlainObject } from "../provider.ts";
import {
  collectKeys,
  getChild,
  isContainer,
  isEmpty,
  mapChildren,
  toCanonicalJson,
} from "../values.ts";
import { omitUndefined } from "../wire.ts";
import { getSecrets } from "./client.ts";
import { Comparison, type Pair } from "./comparison.ts";
import { isAlike } from "./confirmation.ts";
import { extractProps } from "./conversion.ts";
import { isChosenByServer } from "./fields.ts";
import type { Layout } from "./layout.ts";
import type { Remote } from "./remote.ts";
import { collectSecrets, redact } from "./secrets.ts";

/** How a package's user replaces a resource, for hints. */
export const REPLACE_ADVICE =
  "replace the resource with `terraform apply -replace=ADDRESS` or `pulumi up --replace URN`";

/** The longest value that a warning quotes, in characters. */
const MAX_QUOTED_LENGTH = 200;

/** Whether a planned prop is wholly or partly unknown. */
export function hasUnknownValue(
  { unknownPaths }: PlanContext,
  name: string,
): boolean {
  // An empty path means that all props are unknown.
  return unknownPaths.some((path) => path.length === 0 || path[0] === name);
}

/**
 * Returns the props to store after a read. Those that `replaceOnChange` applies
 * to keep their stored values, with a warning if the server has others.
 */
export async function refreshProps(
  remote: Remote,
  object: PlainObject,
): Promise<PlainObject> {
  const { layout, props: storedProps } = remote;
  const props = extractProps(remote, object);

  // An imported object has no configured values yet.
  if (!storedProps || !layout.replacesOnChange) return props;

  await warnAboutDrift(remote, object);
  for (const name of layout.replaceOnChangeProps) {
    const schema = layout.props.child(name);
    const pair = { schema, expected: storedProps[name], actual: props[name] };

    const isAlsoOutput = layout.state.fields.includes(name);
    if (isAlsoOutput && pair.expected == null) continue;

    props[name] = await addServerChoices(layout, pair);
  }

  return omitUndefined(props);
}

/** Warns about each `replaceOnChange` prop for which `object` has another value. */
export async function warnAboutDrift(
  remote: Remote,
  object: PlainObject,
): Promise<void> {
  const { context, layout, props } = remote;
  if (!layout.replacesOnChange || !layout.readsFields) return;

  const serverProps = extractServerProps(remote, object);

  for (const name of layout.replaceOnChangeProps) {
    const actual = serverProps[name];
    if (await matches(layout, name, props?.[name], actual, isNoDrift)) continue;

    context.warn(
      "The server has a different value",
      `The server has ${
        quote(remote, name, actual)
      } for \`${name}\`. It normalized or chose the value, or someone changed it. ` +
        "The API cannot update the object, so the state keeps the configured value.\n\n" +
        `hint: configure the server's value, which keeps the object, or ${REPLACE_ADVICE}`,
      ["props", name],
    );
  }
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

  const name = await findReplacingProp(remote, editedNames, storedProps);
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
    const isKept = await matches(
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

    if (stored == null && isNeverImported(layout, name, actual)) {
      unverifiedNames.push(name);
    } else if (!await adoptsServerValue(remote, name, stored, actual)) {
      warnIfAlike(remote, name, props?.[name], actual);
      return name;
    }
  }

  for (const name of unverifiedNames) warnAboutStoredOnly(remote, name);
  return undefined;
}

/** Whether an import would have left a prop unset, whatever its real value. */
function isNeverImported(
  layout: Layout,
  name: string,
  actual: unknown,
): boolean {
  if (layout.props.child(name).is("x-unreadable")) return true;
  return layout.props.requires(name) && actual === undefined;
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
    !await matches(layout, name, stored, actual, isNoDrift);
  if (!showsOtherValue) return false;

  return await matches(layout, name, props?.[name], actual, isUnsetOnBothSides);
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

  remote.context.warn(
    "A similar value replaces the object",
    `The server has ${
      quote(remote, name, actual)
    } for \`${name}\`, which differs from the configuration only in its format.\n\n` +
      "hint: to keep the object, configure the server's value",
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

/**
 * Extracts the server's props. A prop is `null` if the server reports it as
 * unset, and absent if the response reveals nothing about it.
 */
function extractServerProps(remote: Remote, object: PlainObject): PlainObject {
  const { fields, layout } = remote;
  const props = extractProps(remote, object);

  for (const name of layout.replaceOnChangeProps) {
    if (layout.props.child(name).is("x-unreadable")) {
      delete props[name];
    } else if (fields.read(object, name) === null) {
      props[name] ??= null;
    }
  }

  return props;
}

/** Completes the stored value with the parts that it leaves to the server. */
async function addServerChoices(layout: Layout, pair: Pair): Promise<unknown> {
  const { schema, expected: stored, actual } = pair;
  if (stored == null) return isChosenByServer(schema) ? actual : stored;

  const getPair = (key: string | number): Pair => ({
    schema: schema.child(key),
    expected: getChild(stored, key),
    actual: getChild(actual, key),
  });

  if (Array.isArray(stored)) {
    // The server may have put another element at the same position.
    const comparison = new Comparison(layout.functions, isNoDrift);
    return await Promise.all(stored.map(async (item, index) => {
      const isSame = await comparison.matches(getPair(index));
      return isSame ? await addServerChoices(layout, getPair(index)) : item;
    }));
  }

  if (!isRecord(stored) || !isContainer(stored)) return stored;
  return await mapChildren(
    stored,
    (_, key) => addServerChoices(layout, getPair(key)),
    collectKeys(actual),
  );
}

/** Compares two values of a prop, except at the positions that are skipped. */
async function matches(
  layout: Layout,
  name: string,
  expected: unknown,
  actual: unknown,
  isSkipped: (pair: Pair) => boolean,
): Promise<boolean> {
  // The server supplies an omitted prop that is also an output.
  if (expected == null && layout.state.fields.includes(name)) return true;

  const schema = layout.props.child(name);
  const comparison = new Comparison(layout.functions, isSkipped);
  return await comparison.matches({ schema, expected, actual });
}

/** Whether the configuration omits a value that the server chooses. */
function isLeftToServer({ schema, expected }: Pair): boolean {
  return expected == null && isChosenByServer(schema);
}

/** Whether neither the configuration nor the server really sets a value. */
function isUnsetOnBothSides(pair: Pair): boolean {
  const { schema, expected, actual } = pair;
  if (isLeftToServer(pair)) return true;
  if (schema.default != null) return false;

  // Many servers return `false` or `0` for a field that was never set.
  const isZero = actual === false || actual === 0;
  if (expected == null && isZero) return true;

  return isEmpty(expected) && isEmpty(actual);
}

/** Whether a response cannot show that a stored value has changed. */
function isNoDrift(pair: Pair): boolean {
  const { schema, actual, isMapEntry } = pair;
  const isHidden = actual === undefined && !isMapEntry;

  return isHidden || schema.is("x-unreadable") || isUnsetOnBothSides(pair);
}

/** Formats the server's value for a warning, unless it is secret or long. */
function quote({ api, layout }: Remote, name: string, value: unknown): string {
  if (value == null) return "no value";

  const json = toCanonicalJson(value)!;
  const isSecret = layout.props.child(name).is("x-sensitive") ||
    collectSecrets({ [name]: value }, layout.props).length > 0;
  if (isSecret || json.length > MAX_QUOTED_LENGTH) return "another value";

  return redact(json, getSecrets(api));
}
