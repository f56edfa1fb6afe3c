/**
 * Comparing and traversing the values that scripts exchange with denobridge.
 *
 * @module
 */

/** The fields of a protocol request or response. */
export type PlainObject = Record<string, unknown>;

/** The field names and indexes that lead to a part of a value. */
export type Path = readonly (string | number)[];

// Since ES2025, but not yet among TypeScript's declarations everywhere.
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

/**
 * A JSON replacer that writes a `bigint` as a number, a `Set` as an array and a
 * `Map` as an object.
 */
export function jsonReplacer(_key: string, value: unknown): unknown {
  if (value instanceof Set) return [...value];
  if (value instanceof Map) return Object.fromEntries(value);
  if (typeof value === "bigint") return rawJSON(value.toString());
  return value;
}

/** A JSON number without a fraction or an exponent, such as `-12`. */
const INTEGER_LITERAL = /^-?\d+$/;

/** A JSON reviver that reads an integer beyond the safe range as a `bigint`. */
export function reviveExactInteger(
  this: unknown,
  _key: string,
  value: unknown,
  context?: { source?: string },
): unknown {
  if (typeof value !== "number" || Number.isSafeInteger(value)) return value;

  // `value` may be rounded already, so parse the original JSON text.
  const source = context?.source;
  if (source === undefined || !INTEGER_LITERAL.test(source)) return value;

  return BigInt(source);
}

/** Whether two values have the same JSON, apart from the order of keys. */
export function isSameJson(left: unknown, right: unknown): boolean {
  return left === right || toCanonicalJson(left) === toCanonicalJson(right);
}

/** Serializes a value as JSON with sorted keys. */
export function toCanonicalJson(value: unknown): string | undefined {
  return JSON.stringify(value, sortKeys);
}

/**
 * Like {@linkcode jsonReplacer}, but also sorts the keys of objects and maps.
 */
function sortKeys(key: string, value: unknown): unknown {
  const json = jsonReplacer(key, value);

  // Skip a `bigint`, which the replacer has turned into a raw JSON object.
  if (!isRecord(value) || !isRecord(json)) return json;

  const entries = Object.entries(json);
  entries.sort(([left], [right]) => left < right ? -1 : 1);
  return Object.fromEntries(entries);
}

/** Whether a value is an object other than an array. */
export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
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

/** Returns `value` if it is an array, and otherwise wraps it in one. */
export function ensureArray(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [value];
}

/** Returns the distinct keys of the arrays and plain objects among `values`. */
export function collectKeys(...values: unknown[]): string[] {
  const keys = values.filter(isContainer).flatMap(Object.keys);
  return [...new Set(keys)];
}

/** Returns a value's own field or element, if it has one. */
export function getChild(value: unknown, key: string | number): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  if (!Object.hasOwn(value, key)) return undefined;

  return Reflect.get(value, key);
}

/** Returns a map's value for `key`, which is created on first use. */
export function getOrCreate<Key, Value>(
  map: Pick<Map<Key, Value>, "get" | "has"> & {
    set(key: Key, value: Value): unknown;
  },
  key: Key,
  create: () => Value,
): Value {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}

/** Maps the first step of each path to the remaining steps. */
export function groupByFirstStep(paths: readonly Path[]): Map<string, Path[]> {
  const groups = Map.groupBy(paths, (path) => String(path[0]));
  for (const [key, group] of groups) {
    groups.set(key, group.map((path) => path.slice(1)));
  }
  return groups;
}

/** Returns the part of a value at a path of field names and indexes. */
export function getAtPath(
  value: unknown,
  path: readonly (string | number)[],
): unknown {
  return path.reduce(getChild, value);
}

/**
 * Returns the field named `path`, or else the nested field at a dotted path
 * such as `meta.next`. An array lists the path's segments. Without a path,
 * returns `value`.
 */
// deno-lint-ignore no-explicit-any
export function getField(value: unknown, path?: string | string[]): any {
  if (!path) return value;
  if (Array.isArray(path)) return getAtPath(value, path);

  // The name of a field can itself contain dots, as in `@odata.nextLink`.
  return getChild(value, path) ?? getAtPath(value, path.split("."));
}

/**
 * Sets the field at a path such as `spec.size` or `["spec", "size"]`, and
 * creates its parents.
 */
export function setField(
  object: Record<string, unknown>,
  path: string | string[],
  value: unknown,
): void {
  const steps = Array.isArray(path) ? [...path] : path.split(".");
  const name = steps.pop()!;

  let parent = object;
  for (const step of steps) {
    parent[step] ??= {};
    parent = parent[step] as Record<string, unknown>;
  }
  parent[name] = value;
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
 * Copies an array or object, mapping its elements or fields concurrently.
 *
 * For an object, `map` is also called for each of `extraKeys`, even if the
 * object lacks it. Fields that map to `undefined` are omitted.
 */
export async function mapChildren(
  value: object,
  map: (child: unknown, key: string) => unknown,
  extraKeys: readonly string[] = [],
): Promise<unknown> {
  if (Array.isArray(value)) {
    const elements = value.map((element, index) => map(element, String(index)));
    return await Promise.all(elements);
  }

  const keys = new Set([...extraKeys, ...Object.keys(value)]);
  const pending = [...keys].map(async (key) => {
    const child = await map(getChild(value, key), key);
    return [key, child];
  });

  const entries = await Promise.all(pending);
  const definedEntries = entries.filter(([, child]) => child !== undefined);
  return Object.fromEntries(definedEntries);
}

/** Returns an object without the fields at `paths`. */
export function withoutPaths<T extends object>(
  object: T,
  paths: readonly Path[],
): T {
  if (paths.length === 0) return object;

  const copy = copyTree(object) as T;
  for (const path of paths) {
    const parent = getAtPath(copy, path.slice(0, -1));
    if (isContainer(parent)) Reflect.deleteProperty(parent, path.at(-1)!);
  }
  return copy;
}

/** Copies the arrays and plain objects in a value. Other values are shared. */
export function copyTree(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copyTree);
  if (!isContainer(value)) return value;

  return mapValues(value, copyTree);
}
