/**
 * Splits and joins the values that scripts see as one object but the protocol
 * sends separately: sensitive outputs and write-only props.
 *
 * @module
 */

import {
  type Diagnostic,
  hasError,
  isDiagnostics,
} from "../errors/diagnostics.ts";
import { isRecord, type PlainObject } from "../values/values.ts";

/** A value or a promise of a value. */
export type Awaitable<T> = T | Promise<T>;

/** Adds the write-only props under `writeOnly`, if there are any. */
export function joinProps(props: unknown, writeOnly: unknown): unknown {
  return attachField(props, "writeOnly", writeOnly);
}

/**
 * Adds the secrets of a state or result under `sensitive`, if there are any.
 */
export function joinSensitive(plain: unknown, sensitive: unknown): unknown {
  return attachField(plain, "sensitive", sensitive);
}

/** Returns a copy of the object `value` with `field` added under `name`. */
function attachField(value: unknown, name: string, field: unknown): unknown {
  // Strict schemas would reject the extra key, even with a nullish value.
  if (field === null || field === undefined) return value ?? null;

  const object = value ?? {};
  return isRecord(object) ? { ...object, [name]: field } : value;
}

/** Splits a value into its plain fields and its `sensitive` field. */
export function splitSensitive(value: unknown): [unknown, unknown] {
  if (!isRecord(value) || !Object.hasOwn(value, "sensitive")) {
    return [value, undefined];
  }

  const { sensitive, ...plain } = value;
  return [plain, sensitive];
}

/** Returns the `state` and `sensitiveState` fields of a response. */
export function toStateFields(state: unknown): PlainObject {
  const [plain, sensitive] = splitSensitive(state);
  return omitUndefined({ state: plain, sensitiveState: sensitive });
}

/** Returns the `result` and `sensitiveResult` fields of a response. */
export function toResultFields(result: unknown): PlainObject {
  const [plain, sensitive] = splitSensitive(result);
  return omitUndefined({ result: plain, sensitiveResult: sensitive });
}

/** Removes `undefined` fields. */
export function omitUndefined(fields: PlainObject): PlainObject {
  const entries = Object.entries(fields);
  const definedEntries = entries.filter(([, value]) => value !== undefined);
  return Object.fromEntries(definedEntries);
}

/**
 * Separates the diagnostics from a method's return value. `rest` is `undefined`
 * if the method has returned only diagnostics.
 */
export function takeDiagnostics(
  returned: unknown,
): { rest: unknown; diagnostics: Diagnostic[] } {
  if (!isDiagnostics(returned)) return { rest: returned, diagnostics: [] };

  const { diagnostics, ...rest } = returned;
  const hasOtherFields = Object.keys(rest).length > 0;
  return { rest: hasOtherFields ? rest : undefined, diagnostics };
}

/**
 * Splits a method's return value into its value and its diagnostics. A value
 * that comes with diagnostics may be wrapped in the field `name`. For the name
 * `state`, both of these have the value `{ size: 1 }`:
 *
 * - `{ size: 1, diagnostics: [warning] }`
 * - `{ state: { size: 1 }, diagnostics: [warning] }`
 */
export function takeValue(
  returned: unknown,
  name: string,
): { value: unknown; diagnostics: Diagnostic[] } {
  const { rest, diagnostics } = takeDiagnostics(returned);
  if (diagnostics.length === 0 || !isRecord(rest)) {
    return { value: rest, diagnostics };
  }

  const isWrapped = Object.keys(rest).length === 1 && Object.hasOwn(rest, name);
  return { value: isWrapped ? rest[name] : rest, diagnostics };
}

/** Adds diagnostics to a response, if there are any. */
export function withDiagnostics(
  response: PlainObject,
  diagnostics: Diagnostic[],
): PlainObject {
  return diagnostics.length > 0 ? { ...response, diagnostics } : response;
}

/** Returns the response of a method that only reports completion. */
export function toDoneResponse(returned: unknown): PlainObject {
  const { diagnostics } = takeDiagnostics(returned);
  if (hasError(diagnostics)) return { diagnostics };

  return withDiagnostics({ done: true }, diagnostics);
}
