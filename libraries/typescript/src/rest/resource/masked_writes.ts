/**
 * Keeps an update from overwriting or erasing a value that the server masks.
 *
 * @module
 */

import { objectOrigin } from "../../protocol/context.ts";
import { DiagnosticsError } from "../../errors/diagnostics.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  collectKeys,
  getAtPath,
  getChild,
  getOrCreate,
  isContainer,
  isRecord,
  isSameJson,
  type PlainObject,
  toArray,
  toCanonicalJson,
  toRecord,
} from "../../values/values.ts";
import { createRequestBody, isSent, readMaskedProp } from "./conversion.ts";
import { isKeptWhenRemoved } from "./fields.ts";
import type { Layout } from "./layout.ts";
import {
  findMasks,
  isAbsent,
  type Mask,
  mayHaveMask,
  parseJsonText,
  unmask,
} from "./masks.ts";
import type { Remote } from "./remote.ts";
import { isCredentialName } from "../../schema/secrets.ts";

/** The name of a boolean that makes a variable secret. */
const SECRET_FLAG = /^(is_?)?(hidden|masked|secret|secured?|sensitive)$/i;

/** The types of the values that servers do not mask. */
const PUBLIC_TYPES: unknown[] = ["boolean", "integer", "null", "number"];

/** A condition on the path of a mask. */
type PathTest = (path: string[]) => boolean;

/** Whether an update could harm a masked value, which only a read can tell. */
export function mayEraseMaskedValue(
  remote: Remote,
  storedProps: PlainObject,
): boolean {
  const { layout, props } = remote;

  return getOverwrittenProps(remote, storedProps).some((name) =>
    mayHaveMask(storedProps[name]) ||
    mayLackValue(
      layout.props.child(name),
      storedProps[name],
      props?.[name],
      layout.isMergePatch,
    )
  );
}

/** Returns the props in an update that `object` has a mask in. */
export function findMaskedProps(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
): string[] {
  return getOverwrittenProps(remote, storedProps).filter((name) => {
    const schema = remote.layout.props;
    const returned = { [name]: readMaskedProp(remote, object, name) };
    if (!mayHaveMask(returned)) return false;

    // Only the stored value reveals that a preview such as `sk-****1234` is one.
    return findMasks(returned, undefined, schema).length > 0 ||
      !isSameJson(unmask(schema, returned, storedProps), returned);
  });
}

/** Throws if an update without `omittedNames` would lose a value that only the server has. */
export function ensureNoMaskedValueLost(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
  omittedNames: unknown[],
): void {
  const erasedNames: string[] = [];
  const overwrittenNames: string[] = [];

  for (const name of getOverwrittenProps(remote, storedProps)) {
    if (omittedNames.includes(name)) continue;

    const returned = { [name]: readMaskedProp(remote, object, name) };
    if (erasesMask(remote, returned, storedProps)) erasedNames.push(name);

    const storedMasks = findStoredMasks(remote, returned, storedProps);
    if (storedMasks.some((mask) => hidesSecret(mask, storedProps))) {
      overwrittenNames.push(name);
    }
  }

  if (erasedNames.length > 0) throw createErasureError(erasedNames);
  if (overwrittenNames.length > 0) {
    throw createStoredMaskError(overwrittenNames);
  }
}

/** Whether a mask is in place of a secret, such as the value of a variable named `DB_PASSWORD`. */
function hidesSecret({ isSecret, path }: Mask, props: PlainObject): boolean {
  if (isSecret) return true;
  if (path.at(-1) !== "value") return false;

  const variable = toRecord(getAtPath(props, path.slice(0, -1)));
  const name = variable.key ?? variable.name;
  if (typeof name === "string" && isCredentialName(name)) return true;

  return Object.keys(variable).some((field) =>
    variable[field] === true && SECRET_FLAG.test(field)
  );
}

/** Returns the server's masks that an earlier version may have stored, and that the plan repeats. */
function findStoredMasks(
  { context, layout, props }: Remote,
  returned: PlainObject,
  storedProps: PlainObject,
): Mask[] {
  // No version that records the origin stores a mask.
  if (context[objectOrigin] !== undefined) return [];

  const find = (value: unknown): Mask[] =>
    findMasks(value, undefined, layout.props);
  const identify = ({ path, text }: Mask): string =>
    JSON.stringify([path, text]);

  const masks = find(returned);
  if (masks.length === 0) return [];

  const stored = new Set(find(storedProps).map(identify));
  const planned = new Set(find(props).map(identify));
  return masks.filter((mask) =>
    stored.has(identify(mask)) && planned.has(identify(mask))
  );
}

/**
 * Throws if a request has a mask that `body` copied from the server's object.
 * `sent` is the result of the step's `body` function, which may wrap or drop fields.
 */
export function ensureNoCopiedMask(
  remote: Remote,
  body: unknown,
  sent: unknown,
): void {
  const format = ({ path }: Mask): string => path.join(".");
  const sentSuffixes = new Set(
    findMasks(sent).flatMap((mask) => {
      const steps = format(mask).split(".");
      return steps.map((_, start) => steps.slice(start).join("."));
    }),
  );

  const configured = createRequestBody(remote, "update");
  const copiedPaths = findMasks(body, configured).map(format);
  const path = copiedPaths.find((copied) => sentSuffixes.has(copied));
  if (path === undefined) return;

  throw new Error(
    `The API returned the field "${path}" as a mask, which the update would write back\n` +
      "hint: declare it as a prop and configure its value, or remove it in `update.body`",
  );
}

/**
 * Whether an update works without a required prop. An import leaves a masked one
 * unset, and `ignore_changes` keeps it so.
 */
export function mayStayUnset(layout: Layout, name: string): boolean {
  return layout.isPartial && layout.props.requires(name);
}

/** Returns the props whose values on the server an update can overwrite. */
function getOverwrittenProps(
  remote: Remote,
  storedProps: PlainObject,
): string[] {
  const { layout, props } = remote;

  return layout.propNames.filter((name) => {
    if (!layout.isWritten(name) || !isSent(layout, "update", name)) {
      return false;
    }
    if (layout.id.names.includes(name)) return false;
    if (props?.[name] !== undefined || storedProps[name] != null) return true;

    // An omitted prop is lost with the object around it, if an update can change it.
    if (layout.isFixedAtCreation(name)) return false;
    return layout.sendsWholeObject("update") ||
      (layout.isNested(name) && !layout.isMergePatch);
  });
}

/** Whether a mask could be in a place where neither value is set. */
function mayLackValue(
  schema: SchemaCursor,
  stored: unknown,
  planned: unknown,
  isMerged: boolean,
): boolean {
  const mayLackField = (key: string): boolean =>
    mayLackValue(
      schema.child(key),
      getChild(stored, key),
      getChild(planned, key),
      isMerged && isRecord(planned),
    );

  // A merge patch preserves the fields that it does not name.
  if (isMerged && isRecord(planned)) {
    return collectKeys(stored, planned).some(mayLackField);
  }

  const value = isAbsent(schema, stored) ? planned : stored;
  if (isAbsent(schema, value)) return isErasable(schema);
  if (!isContainer(value)) return parseJsonText(value) !== undefined;

  // A list or a map may lack a whole entry.
  if (schema.fields.length === 0) return isErasable(schema.child(0));

  return [...schema.fields, ...collectKeys(value)].some(mayLackField);
}

/** Whether omitting a value of this schema could erase a masked one. */
function isErasable(schema: SchemaCursor): boolean {
  return isMaskable(schema) && !isKeptWhenRemoved(schema);
}

/** Whether a value of this schema could be or contain a mask. */
function isMaskable(schema: SchemaCursor): boolean {
  if (schema.choices) return false;

  const types = schema.getAll("type");
  const isPublic = types.length > 0 &&
    types.every((type) => PUBLIC_TYPES.includes(type));
  return !isPublic || schema.isSensitive;
}

/** Whether sending the props in `returned` would erase a value that is neither stored nor configured. */
function erasesMask(
  { layout, props }: Remote,
  returned: PlainObject,
  stored: PlainObject,
): boolean {
  const schema = layout.props;
  const unstored = Map.groupBy(
    findMasks(returned, stored, schema),
    ({ path }) => JSON.stringify(path),
  );
  const replacesElement = createReplacementTest(stored, props);

  return findMasks(returned, props, schema).some((mask) => {
    const storedMask = unstored.get(JSON.stringify(mask.path))?.[0];
    if (!storedMask || mask.isKept || isKeptWhenRemoved(mask.schema)) {
      return false;
    }

    // A merge patch preserves the fields that it omits from an object.
    const { path } = mask;
    const hasParent = isContainer(getAtPath(props, path.slice(0, -1)));
    const isOmitted = hasParent && getAtPath(props, path) === undefined;
    if (layout.isMergePatch && isOmitted && !mask.isEmbedded) return false;

    // The plan shows the removal of a whole element. A new one gets its own issued secret.
    const isUnmatched = mask.isInNewElement && !storedMask.isInNewElement;
    return !isUnmatched || !(mask.schema.isComputed || replacesElement(path));
  });
}

/**
 * Creates a test of whether a planned list on `path` has only stored elements, or
 * others that set the masked field. Any other element may be an edit of the one
 * with the mask.
 */
function createReplacementTest(stored: unknown, planned: unknown): PathTest {
  const before = parseJsonText(stored) ?? stored;
  const after = parseJsonText(planned) ?? planned;

  if (!Array.isArray(before)) {
    const tests = new Map<string, PathTest>();
    return ([key, ...rest]) => {
      if (key === undefined) return false;

      const create = (): PathTest =>
        createReplacementTest(getChild(before, key), getChild(after, key));
      return getOrCreate(tests, key, create)(rest);
    };
  }

  const storedJson = new Set(before.map(toCanonicalJson));
  const added = toArray(after).filter((item) =>
    !storedJson.has(toCanonicalJson(item))
  );

  const results = new Map<string, boolean>();
  return ([key, ...rest]) => {
    if (key === undefined) return false;

    const isSet = (): boolean =>
      added.every((item) => getAtPath(item, rest) != null);
    return getOrCreate(results, JSON.stringify(rest), isSet);
  };
}

/** Creates the error for an update that would erase a masked value. */
function createErasureError(names: string[]): DiagnosticsError {
  return DiagnosticsError.at(
    ["props", names[0]],
    "The update would erase a masked value",
    `The server masks all or part of ${
      quoteAll(names)
    }, and that value is neither stored nor configured. Nothing was updated.\n\n` +
      "hint: configure the value, and apply it once without ignoring its changes\n" +
      "hint: if the API keeps a field that an update omits, mark it `x-keep-when-removed` in the script",
  );
}

/** Creates the error for an update that would overwrite a secret with its mask. */
function createStoredMaskError(names: string[]): DiagnosticsError {
  return DiagnosticsError.at(
    ["props", names[0]],
    "The update would send a stored mask",
    `The state has the server's mask in ${
      quoteAll(names)
    }, which may overwrite the real value. Nothing was updated.\n\n` +
      "hint: configure the real value, and apply it once without ignoring its changes\n" +
      "hint: if the API must receive that text, configure it, and import the object again",
  );
}

/** Lists the names of props for a message. */
function quoteAll(names: string[]): string {
  return names.map((name) => `\`${name}\``).join(", ");
}
