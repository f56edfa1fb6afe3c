/**
 * Converts whole objects: props to request bodies, and responses to props and outputs.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getChild,
  getField,
  isContainer,
  isEmpty,
  isRecord,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import {
  coerceScalar,
  type Fields,
  getUndeclaredKeys,
  isUnset,
} from "./fields.ts";
import type { Layout } from "./layout.ts";
import { isMask, type Mask, mayHaveMask, unmask } from "./masks.ts";
import { stringifySecrets } from "./mistyped.ts";
import type { Encoding } from "../client/options.ts";
import type { Remote } from "./remote.ts";
import { getPlaceholders, type Parameters } from "./template.ts";
import { changesVariant } from "./variants.ts";

/** Extracts the props from the API's object. Masked ones keep their known values. */
export function extractProps(
  remote: Remote,
  object: PlainObject,
  known: unknown = remote.props,
): PlainObject {
  const props = extractMaskedProps(remote, object);
  return unmask(remote.layout.props, props, known) as PlainObject;
}

/** Extracts the props as the server returned them, including any masks. */
function extractMaskedProps(
  remote: Remote,
  object: PlainObject,
): PlainObject {
  const props: PlainObject = {};

  for (const name of remote.layout.propNames) {
    props[name] = readProp(remote, object, name);
  }
  for (const name of getUndeclaredProps(remote.layout, remote.props)) {
    props[name] = getChild(object, name);
  }

  return omitUndefined(props);
}

/** Reads one declared prop. Returns `undefined` if it is not set. */
function readProp(remote: Remote, object: PlainObject, name: string): unknown {
  const { layout, fields, parameters } = remote;
  const schema = layout.props.child(name);
  const storedProps = remote.props ?? {};
  const stored = storedProps[name] ?? null;

  const isInId = layout.id.names.includes(name);
  const idPart = isInId ? coerceScalar(parameters[name], schema) : undefined;

  // Responses often omit or mask unreadable props and the IDs of parents, so
  // take those from the object's ID or the state.
  if (schema.is("x-unreadable") || layout.parents.includes(name)) {
    if (idPart !== undefined) return idPart;
    return stored ?? undefined;
  }

  const returned = readMaskedProp(remote, object, name);
  if (returned === undefined && !isInId) {
    return fields.readAbsent(layout.props, name, stored);
  }

  if (isInId && isMask(returned)) return idPart;

  const value = returned ?? idPart;
  return isUnset(value, layout.props, name, stored) ? undefined : value;
}

/** Reads a prop as the server returned it, including any masks. */
export function readMaskedProp(
  { fields, layout, props }: Remote,
  object: unknown,
  name: string,
): unknown {
  // A `decode` function would reject a mask, or disguise it.
  const raw = getField(object, fields.getMapping(name).read);
  if (isMask(raw)) return raw;

  return fields.read(
    object,
    name,
    layout.props.child(name),
    props?.[name] ?? null,
  );
}

/** The adjustments to the body of an update. */
interface BodyOptions {
  /** The server's object, for a request that repeats the values that it chose. */
  serverObject?: PlainObject;
}

/**
 * Converts the props to a request body. An update clears the `storedProps` that
 * were removed.
 */
export function createRequestBody(
  remote: Remote,
  step: "create" | "update",
  storedProps?: PlainObject | null,
  options: BodyOptions = {},
): PlainObject {
  const clearableProps = getClearableProps(remote.layout, step, storedProps);

  const { encoding } = remote.layout.getStep(step);
  const props = encoding
    ? omitBlankFields(remote.props ?? {}, storedProps, encoding)
    : remote.props;

  const body: PlainObject = {};
  addDeclaredProps(body, remote, step, { ...options, props, clearableProps });
  addWriteOnlyProps(body, remote);
  addUndeclaredProps(body, remote, clearableProps);
  return body;
}

/**
 * Removes each `null` and empty collection that has no stored value to clear. A
 * form could only send an empty string for it, which is another value.
 */
function omitBlankFields(
  object: PlainObject,
  stored: unknown,
  encoding: Encoding,
): PlainObject {
  const isBlank = (value: unknown): boolean => value !== "" && isEmpty(value);
  const fields: [string, unknown][] = [];

  for (const [name, value] of Object.entries(object)) {
    const storedValue = getChild(stored, name);
    const isObject = isRecord(value) && isContainer(value);

    // The other encodings send an object as JSON, which holds any value.
    if (isObject && encoding !== "form-brackets") {
      fields.push([name, value]);
      continue;
    }

    const kept = isObject
      ? omitBlankFields(value, storedValue, encoding)
      : value;
    if (!isBlank(kept) || !isBlank(storedValue)) fields.push([name, kept]);
  }

  return Object.fromEntries(fields);
}

/**
 * Returns the stored props that a request must clear explicitly if the
 * configuration no longer sets them.
 */
function getClearableProps(
  layout: Layout,
  step: "create" | "update",
  storedProps: PlainObject | null | undefined,
): PlainObject {
  if (step === "create" || !storedProps) return {};

  // A plain PUT already removes the fields that it omits.
  const { merge } = layout.getStep(step);
  const replacesObject = layout.sendsWholeObject(step) && !merge;
  return replacesObject ? {} : storedProps;
}

/** The values from which the body of a request is built. */
interface BodySources extends BodyOptions {
  props: PlainObject | null;
  /** The stored props that the request clears if `props` lacks them. */
  clearableProps: PlainObject;
}

/** Adds the props that the schema declares and the step sends to `body`. */
function addDeclaredProps(
  body: PlainObject,
  { layout, fields }: Remote,
  step: "create" | "update",
  { props, clearableProps, serverObject }: BodySources,
): void {
  // Each nested field of such a form stands alone, like that of a merge patch.
  const { merge, encoding, mergePatch = encoding === "form-brackets" } = layout
    .getStep(step);

  const isNewVariant = changesVariant(
    layout.props,
    props,
    (name) => fields.read(serverObject, name),
  );

  for (const name of layout.propNames) {
    if (!isSent(layout, step, name)) continue;

    // The server supplies a prop that is also an output, so it is not cleared.
    // A reset must still remove the keys that its value lacks.
    const schema = layout.props.child(name);
    const isAlsoOutput = layout.state.fields.includes(name);
    const isClearable = !isAlsoOutput || schema.get("x-reset") !== undefined;

    fields.write(body, name, schema, {
      value: props?.[name],
      previous: isClearable ? clearableProps[name] : undefined,
      isMerge: merge || mergePatch,
      isNewVariant,
      serverValue: serverObject,
    });
  }
}

/** Adds the props in the `writeOnly` group to the top level of `body`. */
function addWriteOnlyProps(
  body: PlainObject,
  { layout, fields, props }: Remote,
): void {
  const group = layout.props.child("writeOnly");
  const writeOnlyProps = props?.writeOnly ?? {};

  for (const [name, value] of Object.entries(writeOnlyProps)) {
    fields.write(body, name, group.child(name), { value });
  }
}

/**
 * Copies the props that a loose schema does not declare to `body`. Those that
 * only `clearableProps` has become `null`.
 */
function addUndeclaredProps(
  body: PlainObject,
  { layout, props }: Remote,
  clearableProps: PlainObject,
): void {
  for (const name of getUndeclaredProps(layout, clearableProps)) {
    body[name] = null;
  }
  for (const name of getUndeclaredProps(layout, props)) {
    body[name] = props?.[name];
  }
}

/** Whether a prop belongs in the body of a step's request. */
export function isSent(
  layout: Layout,
  step: "create" | "update",
  name: string,
): boolean {
  // The path already identifies the object's parents.
  if (layout.parents.includes(name)) return false;

  const { method, partial, path } = layout.getStep(step);
  const sendsWholeObject = layout.sendsWholeObject(step);
  const isInPath = getPlaceholders(path).includes(name);
  if (isInPath && !sendsWholeObject) return false;

  const { updateOnly } = layout.definition;
  if (step === "create") return !updateOnly?.includes(name);
  if (sendsWholeObject) return true;

  // A partial update omits the props that it cannot change.
  const isPatch = method === "PATCH" || Boolean(partial);
  if (isPatch && layout.requiresReplacement(name)) {
    // If the path does not name the object, the body must.
    return method !== "PATCH" && layout.id.names.includes(name);
  }
  return !layout.isFixedAtCreation(name);
}

/** Returns the names of the props that a loose schema does not declare. */
function getUndeclaredProps(
  layout: Layout,
  props: PlainObject | null,
): string[] {
  const names = getUndeclaredKeys(layout.props, props);
  return names.filter((name) => name !== "writeOnly");
}

/** Whether an object lacks an output that a read can return. */
export function lacksOutputs(
  { layout, fields }: Remote,
  object: unknown,
): boolean {
  const plainNames = getReadableNames(layout.state);
  const sensitiveNames = getReadableNames(layout.state.child("sensitive"));

  const names = [...plainNames, ...sensitiveNames];
  return names.some((name) => fields.read(object, name) === undefined);
}

/** Whether a stored state has any output. After a failed create, it has none. */
export function hasOutputs(state: unknown): boolean {
  return Object.values(toRecord(state)).some((value) => !isEmpty(value));
}

/** Returns the outputs that only the response to a write can supply. */
export function getUnreadableOutputs({ state }: Layout): string[] {
  return [state, state.child("sensitive")].flatMap((schema) =>
    schema.fields.filter((name) => schema.child(name).is("x-unreadable"))
  );
}

/** Returns the outputs in `schema` that a read can return. */
function getReadableNames(schema: SchemaCursor): string[] {
  // `sensitive` is a group of outputs, not an output.
  const names = schema.fields.filter((name) => name !== "sensitive");

  return names.filter((name) => !schema.child(name).is("x-unreadable"));
}

/**
 * Returns the outputs of a resource, as {@linkcode readOutputs} finds them. A
 * masked one keeps its value from the `responses` to a write, or from `stored`.
 */
export function extractOutputs(
  remote: Remote,
  objects: unknown[],
  responses: unknown[],
  stored?: unknown,
): unknown {
  const { context, layout } = remote;
  let outputs = readOutputs(remote, objects, responses, stored);

  // The response to a write may describe a job, so only decode it if necessary.
  for (const response of responses) {
    if (!mayHaveMask(outputs)) break;

    const written = readOutputs(remote, [response], [response]);
    outputs = unmask(layout.state, outputs, written, ({ text }) => text);
  }

  // A preview such as `sk-****1234` can be an output in its own right.
  const keepIfNeeded = ({ text, isRequired }: Mask): unknown =>
    isRequired || !isMask(text) ? text : undefined;
  const storedValues = unmask(layout.state, stored, undefined);
  outputs = unmask(layout.state, outputs, storedValues, keepIfNeeded);

  return stringifySecrets(layout.state, outputs, (path) =>
    context.warn(
      "An output was stored as JSON text",
      "The script declares a string, but the server returned another type.\n\nhint: correct the output's type in the script",
      ["state", ...path],
    ));
}

/**
 * Extracts the outputs from `objects`, of which earlier ones win. Unreadable
 * outputs come from the `responses` to a write, or else from `stored`.
 */
export function readOutputs(
  remote: Remote,
  objects: unknown[],
  responses: unknown[],
  stored?: unknown,
): unknown {
  const { layout, fields } = remote;
  if (!layout.definition.state) return undefined;

  const sources = { fields, objects, responses, idParts: remote.idParts };
  const outputs: PlainObject = {};
  for (const name of layout.state.fields) {
    const schema = layout.state.child(name);
    const storedOutput = getChild(stored, name);

    if (name === "sensitive") {
      outputs[name] = readOutputGroup(sources, schema, storedOutput);
    } else {
      const output = readOutput(sources, name, schema, storedOutput);
      const isKept = output === undefined && schema.isSensitive;
      outputs[name] = isKept ? storedOutput ?? undefined : output;
    }
  }

  return omitUndefined(outputs);
}

/** The API's objects from which outputs are read. */
interface OutputSources {
  fields: Fields;
  /** The sources of readable outputs, in order of precedence. */
  objects: unknown[];
  /** The objects that writes returned. Only they hold unreadable outputs. */
  responses: unknown[];
  /** The parts of the ID, which supply the outputs that no object has. */
  idParts: Parameters;
}

/** Reads the outputs in a group, such as `sensitive`. */
function readOutputGroup(
  sources: OutputSources,
  group: SchemaCursor,
  stored: unknown,
): PlainObject {
  const outputs: PlainObject = {};

  for (const name of group.fields) {
    const storedOutput = getChild(stored, name);
    const output = readOutput(sources, name, group.child(name), storedOutput);

    // The generic provider stores only the secrets that the script returns.
    outputs[name] = output === undefined ? storedOutput ?? undefined : output;
  }

  return omitUndefined(outputs);
}

/**
 * Reads one output from the first object that has it. An unreadable output
 * comes from the first response that has it, or else keeps its stored value.
 */
function readOutput(
  { fields, objects, responses, idParts }: OutputSources,
  name: string,
  schema: SchemaCursor,
  stored: unknown,
): unknown {
  const read = (object: unknown): unknown => fields.read(object, name, schema);

  if (!schema.is("x-unreadable")) {
    const value = objects.map(read).find((value) => value !== undefined);
    if (value !== undefined) return value;

    return coerceScalar(getChild(idParts, name), schema);
  }

  const returnedValue = responses.map(read).find((value) => !isEmpty(value));
  if (returnedValue !== undefined) return returnedValue;

  // A stored `null` means that the output was never set.
  return stored ?? undefined;
}
