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
  isRecord,
} from "./diagnostics.ts";
import type { PlainObject } from "./provider.ts";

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

/**
 * Adds `part` to an object as the field `name`, unless it is nullish, which
 * strict schemas would reject. A nullish `value` counts as an empty object, or
 * becomes `null` if there is nothing to add.
 */
function attachField(value: unknown, name: string, part: unknown): unknown {
  if (part === null || part === undefined) return value ?? null;
  if (value === null || value === undefined) return { [name]: part };
  return isRecord(value) ? { ...value, [name]: part } : value;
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

/** Separates the diagnostics from a method's return value. */
export function takeDiagnostics(
  returned: unknown,
): { rest: unknown; diagnostics: Diagnostic[] } {
  if (!isDiagnostics(returned)) return { rest: returned, diagnostics: [] };

  const { diagnostics, ...rest } = returned;
  const hasOtherFields = Object.keys(rest).length > 0;
  return { rest: hasOtherFields ? rest : undefined, diagnostics };
}

/**
 * Extracts a returned value. Alongside diagnostics, the value is either the
 * field `name` or all the remaining fields.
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
