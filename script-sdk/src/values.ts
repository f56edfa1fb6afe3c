/**
 * Comparing and traversing the values that scripts exchange with denobridge.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import { jsonValue } from "./json_rpc.ts";

/** Whether two values have the same JSON, apart from the order of keys. */
export function sameJson(left: unknown, right: unknown): boolean {
  return left === right || canonicalJson(left) === canonicalJson(right);
}

/** Serializes a value as JSON with sorted keys. */
export function canonicalJson(value: unknown): string | undefined {
  return JSON.stringify(value, sortKeys);
}

/** A JSON replacer that sorts the keys of objects and maps. */
function sortKeys(key: string, value: unknown): unknown {
  const json = jsonValue(key, value);
  if (!isRecord(value) || !isRecord(json)) return json;

  const entries = Object.entries(json);
  entries.sort(([left], [right]) => left < right ? -1 : 1);
  return Object.fromEntries(entries);
}

/** Whether a value is an array or a plain object. */
export function isContainer(value: unknown): value is object {
  if (Array.isArray(value)) return true;
  return isRecord(value) && Object.getPrototypeOf(value) === Object.prototype;
}

/** Whether a value is absent, `""`, `[]` or `{}`. */
export function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === "") return true;
  return isContainer(value) && Object.keys(value).length === 0;
}

/** Returns `value` if it is an object, and otherwise an empty one. */
export function toRecord(value: unknown): Record<string, unknown> {
  return isRecord(value) ? value : {};
}

/** Returns `value` if it is an array, and otherwise an empty one. */
export function toArray(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}

/** Returns the distinct keys of the arrays and plain objects among `values`. */
export function keysOf(...values: unknown[]): string[] {
  const keys = values.filter(isContainer).flatMap(Object.keys);
  return [...new Set(keys)];
}

/** Returns a value's own field or element, if it has one. */
export function childOf(value: unknown, key: string | number): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  if (!Object.hasOwn(value, key)) return undefined;

  return Reflect.get(value, key);
}

/** Returns the part of a value at a path of field names and indexes. */
export function valueAt(
  value: unknown,
  path: readonly (string | number)[],
): unknown {
  return path.reduce(childOf, value);
}

/** Returns the part of a value at a path such as `meta.next`. */
// deno-lint-ignore no-explicit-any
export function fieldAt(value: unknown, path: string | undefined): any {
  if (!path) return value;

  // The name of a field can itself contain dots, as in `@odata.nextLink`.
  return childOf(value, path) ?? valueAt(value, path.split("."));
}

/** Returns an object with the same keys as `object`, and mapped values. */
export function mapValues<T>(
  object: Readonly<Record<string, T>> | object,
  map: (value: T) => unknown,
): Record<string, unknown> {
  const entries = Object.entries(object);
  const mapped = entries.map(([key, value]) => [key, map(value)]);
  return Object.fromEntries(mapped);
}

/**
 * Maps the elements of an array, or the fields of an object and `moreKeys`.
 * Fields that map to `undefined` are omitted.
 */
export async function mapChildren(
  value: object,
  map: (child: unknown, key: string) => unknown,
  moreKeys: readonly string[] = [],
): Promise<unknown> {
  if (Array.isArray(value)) {
    const elements = value.map((element, index) => map(element, String(index)));
    return await Promise.all(elements);
  }

  const keys = new Set([...moreKeys, ...Object.keys(value)]);
  const pending = [...keys].map(async (key) => {
    const child = await map(childOf(value, key), key);
    return [key, child];
  });

  const entries = await Promise.all(pending);
  return Object.fromEntries(entries.filter(([, child]) => child !== undefined));
}
