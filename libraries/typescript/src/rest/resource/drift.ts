/**
 * Refreshes an object that has `replaceOnChange`. The state keeps the configured
 * values, and a different value on the server only causes a warning.
 *
 * @module
 */

import {
  collectKeys,
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  mapChildren,
  type PlainObject,
} from "../../values/values.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import { Comparison, type Pair } from "./comparison.ts";
import { extractProps } from "./conversion.ts";
import { describeDifference } from "./difference.ts";
import { REPLACE_ADVICE } from "../client/error.ts";
import type { Layout } from "./layout.ts";
import { isWithheld } from "./masks.ts";
import type { Remote } from "./remote.ts";

const FOREIGN_OBJECT_HINT =
  "hint: if the object is not yours, remove the resource from the state instead, because a replacement deletes the object";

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
  if (!storedProps || layout.replaceOnChangeProps.length === 0) return props;

  await warnAboutDrift(remote, object);
  await warnAboutMissingValues(remote, object);

  for (const name of layout.replaceOnChangeProps) {
    const schema = layout.props.child(name);
    const pair = { schema, expected: storedProps[name], actual: props[name] };

    const isAlsoOutput = layout.state.fields.includes(name);
    if (isAlsoOutput && pair.expected == null) continue;

    props[name] = await addServerChoices(layout, pair);
  }

  return omitUndefined(props);
}

/** Returns the server's value of each `replaceOnChange` prop that has drifted. */
export async function findDriftedProps(
  remote: Remote,
  object: PlainObject,
): Promise<PlainObject> {
  const { layout, props } = remote;
  const names = layout.replaceOnChangeProps;
  if (names.length === 0 || !layout.readsFields) return {};

  const serverProps = extractServerProps(remote, object);
  const drifted: PlainObject = {};

  for (const name of names) {
    const actual = serverProps[name];
    if (!await propMatches(layout, name, props?.[name], actual, isNoDrift)) {
      drifted[name] = actual;
    }
  }

  return drifted;
}

/** Warns about each `replaceOnChange` prop for which `object` has another value. */
export async function warnAboutDrift(
  remote: Remote,
  object: PlainObject,
): Promise<void> {
  const { context, layout, props } = remote;
  const drifted = await findDriftedProps(remote, object);

  for (const [name, actual] of Object.entries(drifted)) {
    // The server may choose the value of a listed prop that is not configured.
    if (props?.[name] == null && !layout.replacesOnChange) continue;

    const difference = describeDifference(remote, name, actual);
    context.warn(
      "The server has a different value",
      `${difference} It normalized or chose the value, someone changed it, or another object now has this ID. ` +
        "The API cannot update this value, so the state keeps the configured value.\n\n" +
        `hint: to keep the object, look the value up on the server and configure it. Otherwise, ${REPLACE_ADVICE}\n` +
        FOREIGN_OBJECT_HINT,
      ["props", name],
    );
  }
}

/**
 * Warns about each prop that differs from a read only in values that the read
 * omits. Unlike the response to a create, a read has every readable value.
 */
async function warnAboutMissingValues(
  remote: Remote,
  object: PlainObject,
): Promise<void> {
  const { context, layout, props } = remote;
  if (!layout.readsFields) return;

  const serverProps = extractServerProps(remote, object);

  for (const name of layout.replaceOnChangeProps) {
    const matches = (isSkipped: (pair: Pair) => boolean): Promise<boolean> =>
      propMatches(layout, name, props?.[name], serverProps[name], isSkipped);

    const hasDriftWarning = !await matches(isNoDrift);
    if (hasDriftWarning || await matches(mayBeOmitted)) continue;

    context.warn(
      "The server did not return a configured value",
      `The server omitted all or part of \`${name}\`. It ignored the value, someone removed it, or another object now has this ID.\n\n` +
        `hint: if the API never returns the value, mark it \`x-unreadable\` in the script. Otherwise, ${REPLACE_ADVICE}\n` +
        FOREIGN_OBJECT_HINT,
      ["props", name],
    );
  }
}

/**
 * Extracts the server's props. A prop is `null` if the server reports it as
 * unset, and absent if the response reveals nothing about it.
 */
export function extractServerProps(
  remote: Remote,
  object: PlainObject,
): PlainObject {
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
  if (stored == null) return schema.isComputed ? actual : stored;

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
export async function propMatches(
  layout: Layout,
  name: string,
  expected: unknown,
  actual: unknown,
  isSkipped: (pair: Pair) => boolean,
  isRespelled?: (pair: Pair) => boolean,
): Promise<boolean> {
  // The server supplies an omitted prop that is also an output.
  if (expected == null && layout.state.fields.includes(name)) return true;

  const schema = layout.props.child(name);
  const comparison = new Comparison(layout.functions, isSkipped, isRespelled);
  return await comparison.matches({ schema, expected, actual });
}

/** Whether the configuration omits a value that the server chooses. */
export function isLeftToServer({ schema, expected }: Pair): boolean {
  return expected == null && schema.isComputed;
}

/** Whether neither the configuration nor the server really sets a value. */
export function isUnsetOnBothSides(pair: Pair): boolean {
  const { schema, expected, actual } = pair;
  if (isLeftToServer(pair)) return true;
  if (schema.default != null) return false;

  // Many servers return `false` or `0` for a field that was never set.
  const isZero = actual === false || actual === 0;
  if (expected == null && isZero) return true;

  return isEmpty(expected) && isEmpty(actual);
}

/** Whether a read has a reason to omit a value, such as its being `false`. */
function mayBeOmitted(pair: Pair): boolean {
  const { schema, expected, actual } = pair;
  if (schema.is("x-unreadable") || isUnsetOnBothSides(pair)) return true;

  const isZero = isEmpty(expected) || expected === false || expected === 0;
  return isZero && actual === undefined;
}

/** Whether a response cannot show that a stored value has changed. */
export function isNoDrift(pair: Pair): boolean {
  const { schema, actual, isMapEntry } = pair;
  const isHidden = (actual === undefined && !isMapEntry) ||
    isWithheld(schema, actual);

  return isHidden || schema.is("x-unreadable") || isUnsetOnBothSides(pair);
}
