/**
 * Reports the values that the response to a write has. A server returns a key
 * that it has issued only there.
 *
 * @module
 */

import { DiagnosticsError } from "../../errors/diagnostics.ts";
import { extraResult } from "../../protocol/context.ts";
import { toStateFields } from "../../protocol/wire.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { isEmpty, type PlainObject, toRecord } from "../../values/values.ts";
import { readOutputs } from "./conversion.ts";
import { omitsServerValue } from "./fields.ts";
import { getReason } from "./lost_create.ts";
import { unmask } from "./masks.ts";
import type { Remote, StepResult } from "./remote.ts";

/** Adds `props` to the result of the call. The latest of `responses` comes first. */
export function reportChosenProps(remote: Remote, responses: unknown[]): void {
  const props = readChosenProps(remote, responses);
  if (isEmpty(props)) return;

  Object.assign(remote.context[extraResult] ?? {}, { props });
}

/**
 * Returns the error of a create that has failed after its request. The call's
 * result keeps each value of the response that a read may not return.
 */
export function withIssuedValues(
  remote: Remote,
  { object, response }: StepResult,
  error: unknown,
): unknown {
  const { context, layout } = remote;
  const outputs = readOutputs(remote, [object], [object, response?.body]);
  const props = pickIssued(layout.props, readChosenProps(remote, [object]));
  const state = pickIssued(layout.state, unmask(layout.state, outputs, null));
  if (isEmpty(props) && isEmpty(state)) return error;

  Object.assign(context[extraResult] ?? {}, { props }, toStateFields(state));
  if (error instanceof DiagnosticsError) return error;

  // Only a result can hold values besides the ID.
  return new DiagnosticsError([{
    severity: "error",
    summary: "Failed to create resource",
    detail: getReason(error),
  }]);
}

/** Whether `value` is or contains a sensitive or an unreadable value that is set. */
export function holdsIssuedValue(
  schema: SchemaCursor,
  value: unknown,
): boolean {
  if (isEmpty(value)) return false;
  if (schema.isSensitive || schema.is("x-unreadable")) return true;

  const children = Array.isArray(value)
    ? [...value.entries()]
    : Object.entries(toRecord(value));
  return children.some(([key, child]) =>
    holdsIssuedValue(schema.child(key), child)
  );
}

/** Returns the fields of `values` that hold an issued value. */
function pickIssued(schema: SchemaCursor, values: unknown): PlainObject {
  const entries = Object.entries(toRecord(values)).filter(([name, value]) =>
    holdsIssuedValue(schema.child(name), value)
  );
  return Object.fromEntries(entries);
}

/** Reads the props in which the configuration leaves a value to the server. */
export function readChosenProps(
  { fields, layout, props }: Remote,
  responses: unknown[],
): PlainObject {
  const chosen = layout.propNames.flatMap((name) => {
    const schema = layout.props.child(name);
    const configured = props?.[name];
    if (!omitsServerValue(schema, configured)) return [];

    const values = responses.map((response) =>
      unmask(
        schema,
        fields.read(response, name, schema, configured),
        configured,
      )
    );

    // A later response may have only a preview of an issued key.
    if (schema.is("x-unreadable")) values.reverse();
    const value = values.find((value) => holdsIssuedValue(schema, value)) ??
      values.find((value) => !isEmpty(value));
    return value === undefined ? [] : [[name, value]];
  });

  return Object.fromEntries(chosen);
}
