/**
 * Converts whole objects: props to request bodies, and responses to props and outputs.
 *
 * @module
 */

import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { childOf, isEmpty } from "../values.ts";
import { omitUndefined } from "../wire.ts";
import { converted, isUnset, undeclaredKeys } from "./fields.ts";
import type { Remote } from "./remote.ts";
import { placeholders } from "./template.ts";

/** The props of the API's object. */
export function propsOf(remote: Remote, object: Members): Members {
  const { props: schema, parents, propNames, id } = remote.layout;
  const props: Members = {};

  for (const name of propNames) {
    const field = schema.child(name);
    const stored = remote.props?.[name] ?? null;
    const idPart = id.names.includes(name)
      ? converted(remote.parameters[name], field)
      : undefined;

    if (field.is("x-unreadable") || parents.includes(name)) {
      props[name] = idPart ?? stored ?? undefined;
      continue;
    }

    const value = remote.fields.read(object, name, field, stored) ?? idPart;
    if (!isUnset(value, schema, name, stored)) props[name] = value;
  }

  for (const name of looseProps(remote)) props[name] = childOf(object, name);
  return omitUndefined(props);
}

/** The props in the API's format. `object` is the API's object, for a request that replaces it. */
export function bodyOf(
  remote: Remote,
  step: "create" | "update",
  current?: Members | null,
  object?: Members,
): Members {
  const { layout, fields } = remote;
  const { method, path, merge, mergePatch } = layout.step(step);
  const isWhole = method === "PUT" || merge;
  const isPatch = step === "update" && method === "PATCH" && !merge;
  const clearsRemoved = step === "update" && (method !== "PUT" || merge);
  const omitted = step === "create"
    ? layout.definition.updateOnly
    : layout.definition.createOnly;
  const body: Members = {};

  for (const name of layout.propNames) {
    const isInPath = layout.parents.includes(name) ||
      !isWhole && placeholders(path).includes(name);
    if (isInPath || isPatch && layout.replaces(name)) continue;
    if (omitted?.includes(name) && !(step === "update" && isWhole)) continue;

    const isCleared = clearsRemoved && !layout.state.fields.includes(name);
    fields.write(body, name, layout.props.child(name), {
      value: remote.props?.[name],
      previous: isCleared ? current?.[name] : undefined,
      clearsKeys: merge || mergePatch,
      remote: object,
    });
  }

  const writeOnly = layout.props.child("writeOnly");
  for (const [name, value] of Object.entries(remote.props?.writeOnly ?? {})) {
    fields.write(body, name, writeOnly.child(name), { value });
  }

  if (clearsRemoved) {
    for (const name of looseProps(remote, current ?? null)) body[name] = null;
  }
  for (const name of looseProps(remote)) body[name] = remote.props?.[name];
  return body;
}

function looseProps(
  remote: Remote,
  props: Members | null = remote.props,
): string[] {
  return undeclaredKeys(remote.layout.props, props).filter((name) =>
    name !== "writeOnly"
  );
}

/** Whether an object lacks an output that a read can return. */
export function lacksOutputs(
  { layout, fields }: Remote,
  object: unknown,
): boolean {
  return [layout.state, layout.state.child("sensitive")].some((schema) =>
    schema.fields.some((name) =>
      name !== "sensitive" && !schema.child(name).is("x-unreadable") &&
      fields.read(object, name) === undefined
    )
  );
}

/** The outputs from `objects`, of which earlier ones win. Only the `responses` to a change can have unreadable outputs. */
export function outputsOf(
  { layout, fields }: Remote,
  objects: unknown[],
  responses: unknown[],
  stored?: unknown,
): unknown {
  const collect = (schema: SchemaCursor, stored: unknown): Members => {
    const outputs: Members = {};
    for (const name of schema.fields) {
      const field = schema.child(name);
      const read = (object: unknown): unknown =>
        fields.read(object, name, field);

      if (schema === layout.state && name === "sensitive") {
        outputs[name] = collect(field, childOf(stored, name));
      } else if (field.is("x-unreadable")) {
        const issued = responses.map(read).find((it) => !isEmpty(it));
        outputs[name] = issued ?? childOf(stored, name) ?? undefined;
      } else {
        outputs[name] = objects.map(read).find((it) => it !== undefined);
      }
    }
    return omitUndefined(outputs);
  };

  return layout.definition.state && collect(layout.state, stored);
}
