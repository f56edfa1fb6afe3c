/**
 * Converts whole objects: props to request bodies, and responses to props and outputs.
 *
 * @module
 */

import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { childOf, isEmpty } from "../values.ts";
import { omitUndefined } from "../wire.ts";
import {
  coerceScalar,
  type Fields,
  isUnset,
  undeclaredKeys,
} from "./fields.ts";
import type { Layout } from "./layout.ts";
import type { Remote } from "./remote.ts";
import { placeholders } from "./template.ts";

/** Extracts the props from the API's object. */
export function propsOf(remote: Remote, object: Members): Members {
  const props: Members = {};

  for (const name of remote.layout.propNames) {
    props[name] = readProp(remote, object, name);
  }
  for (const name of looseProps(remote.layout, remote.props)) {
    props[name] = childOf(object, name);
  }

  return omitUndefined(props);
}

/** Reads one declared prop. Returns `undefined` if it is not set. */
function readProp(remote: Remote, object: Members, name: string): unknown {
  const { layout, fields, parameters } = remote;
  const schema = layout.props.child(name);
  const stored = remote.props?.[name] ?? null;

  const isInId = layout.id.names.includes(name);
  const idPart = isInId ? coerceScalar(parameters[name], schema) : undefined;

  // A response does not state such a prop reliably.
  if (schema.is("x-unreadable") || layout.parents.includes(name)) {
    if (idPart !== undefined) return idPart;
    return stored ?? undefined;
  }

  const value = fields.read(object, name, schema, stored) ?? idPart;
  return isUnset(value, layout.props, name, stored) ? undefined : value;
}

/**
 * Converts the props to a request body. `object` is the API's object, for a
 * request that replaces it.
 */
export function bodyOf(
  remote: Remote,
  step: "create" | "update",
  current?: Members | null,
  object?: Members,
): Members {
  const { layout, fields } = remote;
  const props = remote.props ?? {};
  const { method, merge, mergePatch } = layout.step(step);
  const body: Members = {};

  // A plain PUT removes the fields that it omits. Other updates must clear them.
  const clearsRemoved = step === "update" && (method !== "PUT" || merge);
  const previous = clearsRemoved && current ? current : {};

  for (const name of layout.propNames) {
    if (!isSent(layout, step, name)) continue;

    const isOutput = clearsRemoved && layout.state.fields.includes(name);
    fields.write(body, name, layout.props.child(name), {
      value: props[name],
      previous: isOutput ? undefined : previous[name],
      clearsKeys: merge || mergePatch,
      remote: object,
    });
  }

  const writeOnly = layout.props.child("writeOnly");
  for (const [name, value] of Object.entries(props.writeOnly ?? {})) {
    fields.write(body, name, writeOnly.child(name), { value });
  }

  for (const name of looseProps(layout, previous)) body[name] = null;
  for (const name of looseProps(layout, props)) body[name] = props[name];
  return body;
}

/** Whether a prop belongs in the body of a step's request. */
function isSent(
  layout: Layout,
  step: "create" | "update",
  name: string,
): boolean {
  if (layout.parents.includes(name)) return false;

  const { method, path, merge } = layout.step(step);
  const sendsWholeObject = method === "PUT" || merge;
  if (!sendsWholeObject && placeholders(path).includes(name)) return false;

  const { createOnly, updateOnly } = layout.definition;
  if (step === "create") return !updateOnly?.includes(name);
  if (sendsWholeObject) return true;

  if (method === "PATCH" && layout.replaces(name)) return false;
  return !createOnly?.includes(name);
}

/** Returns the names of the props that a loose schema does not declare. */
function looseProps(layout: Layout, props: Members | null): string[] {
  const names = undeclaredKeys(layout.props, props);
  return names.filter((name) => name !== "writeOnly");
}

/** Whether an object lacks an output that a read can return. */
export function lacksOutputs(
  { layout, fields }: Remote,
  object: unknown,
): boolean {
  for (const schema of [layout.state, layout.state.child("sensitive")]) {
    for (const name of schema.fields) {
      if (name === "sensitive" || schema.child(name).is("x-unreadable")) {
        continue;
      }
      if (fields.read(object, name) === undefined) return true;
    }
  }
  return false;
}

/**
 * Extracts the outputs from `objects`, of which earlier ones win. Only the
 * `responses` to a change can have unreadable outputs.
 */
export function outputsOf(
  { layout, fields }: Remote,
  objects: unknown[],
  responses: unknown[],
  stored?: unknown,
): unknown {
  if (!layout.definition.state) return undefined;

  const sources = { fields, objects, responses };
  const outputs: Members = {};
  for (const name of layout.state.fields) {
    const schema = layout.state.child(name);
    const previous = childOf(stored, name);

    if (name === "sensitive") {
      outputs[name] = readOutputGroup(sources, schema, previous);
    } else {
      outputs[name] = readOutput(sources, name, schema, previous);
    }
  }

  return omitUndefined(outputs);
}

/** The API's objects from which outputs are read. */
interface OutputSources {
  fields: Fields;
  objects: unknown[];
  responses: unknown[];
}

/** Reads the outputs in a group, such as `sensitive`. */
function readOutputGroup(
  sources: OutputSources,
  group: SchemaCursor,
  stored: unknown,
): Members {
  const outputs: Members = {};

  for (const name of group.fields) {
    const previous = childOf(stored, name);
    outputs[name] = readOutput(sources, name, group.child(name), previous);
  }

  return omitUndefined(outputs);
}

/** Reads one output from the first source that has it. */
function readOutput(
  { fields, objects, responses }: OutputSources,
  name: string,
  schema: SchemaCursor,
  stored: unknown,
): unknown {
  const read = (object: unknown): unknown => fields.read(object, name, schema);

  if (!schema.is("x-unreadable")) {
    return objects.map(read).find((value) => value !== undefined);
  }

  const issued = responses.map(read).find((value) => !isEmpty(value));
  if (issued !== undefined) return issued;
  return stored ?? undefined;
}
