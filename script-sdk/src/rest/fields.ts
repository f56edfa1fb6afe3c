/**
 * Converts between a script's values and the API's objects, along the schema.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { jsonReplacer } from "../json_rpc.ts";
import type { PlainObject } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import {
  getChild,
  getField,
  isContainer,
  isEmpty,
  toRecord,
} from "../values.ts";
import { omitUndefined } from "../wire.ts";
import { findCounterparts } from "./counterparts.ts";
import type { FieldMapping } from "./definition.ts";
import type { RestOptions } from "./options.ts";

const NAMINGS = {
  snake_case: (name: string): string => separateWords(name, "_"),
  "kebab-case": (name: string): string => separateWords(name, "-"),
  PascalCase: (name: string): string => name[0].toUpperCase() + name.slice(1),
};

/** The position between two words, as in `user|Id` or `HTTP|Server`. */
const WORD_BOUNDARY = /(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g;

/** A placeholder for a secret, such as `****` or `[redacted]`. */
const MASK = /^([*•]{3,}|\W*(redacted|masked|hidden)\W+|REDACTED)$/;

/** Converts camelCase to lower-case words, such as `apiURL` to `api_url`. */
function separateWords(name: string, separator: string): string {
  return name.replace(WORD_BOUNDARY, separator).toLowerCase();
}

/** The names and formats of one resource's fields. */
export class Fields {
  readonly #mappings: Record<string, string | FieldMapping>;
  readonly #rename: (name: string) => string;

  /** Takes a resource's `fields` option and its API's `naming` option. */
  constructor(
    mappings: Record<string, string | FieldMapping> = {},
    naming?: RestOptions["naming"],
  ) {
    this.#mappings = mappings;
    this.#rename = naming ? NAMINGS[naming] : (name) => name;
  }

  /**
   * Returns the mapping of a top-level field, with defaults for its name in
   * responses (`read`) and in requests (`write`).
   */
  getMapping(
    name: string,
  ): FieldMapping & { read: string; write: string | false } {
    const declared = getChild(this.#mappings, name) ?? {};
    const mapping: FieldMapping = typeof declared === "string"
      ? { name: declared }
      : declared;

    const apiName = mapping.name ?? this.#rename(name);
    return { read: apiName, write: apiName, ...mapping };
  }

  /**
   * Reads a top-level field of the API's object, or `undefined` if it is
   * absent. Converts the value with the field's `decode` function, or else
   * along `schema`. `stored` is the prop's value in the state.
   */
  read(
    object: unknown,
    name: string,
    schema?: SchemaCursor,
    stored?: unknown,
  ): unknown {
    const { read: apiName, decode } = this.getMapping(name);
    const value = getField(object, apiName);

    if (decode && value != null) return decode(value);
    return schema ? this.#decode(value, schema, stored) : value;
  }

  /**
   * Adds a top-level prop to a request body. A value in `change.previous` that
   * the configuration no longer has is cleared.
   */
  write(
    body: PlainObject,
    name: string,
    schema: SchemaCursor,
    change: Change,
  ): void {
    const { write: apiName, encode } = this.getMapping(name);

    const value = encode && change.value != null
      ? encode(change.value)
      : this.#encodeField(apiName, schema, change);
    if (apiName === false || value === undefined) return;

    setField(body, apiName, value);
  }

  /** Converts a top-level prop that has no `encode` function for a request. */
  #encodeField(
    apiName: string | false,
    schema: SchemaCursor,
    change: Change,
  ): unknown {
    // `change` holds the server's whole object, so narrow it to the field.
    const serverValue = apiName
      ? getField(change.serverValue, apiName)
      : undefined;
    return this.#encode(schema, { ...change, serverValue });
  }

  /** Returns the API's name for a declared field of a nested object. */
  #getNestedName(parent: SchemaCursor, name: string): string {
    const [apiName] = parent.child(name).getAll("x-api-name");
    return String(apiName ?? this.#rename(name));
  }

  /**
   * Converts a value from a response. `stored` is `undefined` for an output,
   * and `null` for a prop that is not set.
   */
  #decode(value: unknown, schema: SchemaCursor, stored: unknown): unknown {
    if (value === undefined) return undefined;
    if (value === null) return decodeNull(schema);
    if (isRecord(value)) return this.#decodeObject(value, schema, stored);
    if (!Array.isArray(value)) return coerceScalar(value, schema);

    return value.map((item, index) => {
      const storedItem = getStoredChild(stored, index);
      const decoded = this.#decode(item, schema.child(index), storedItem);

      // An array cannot omit an element, so keep a `null`.
      return decoded ?? item;
    });
  }

  /** Converts a nested object: first its declared fields, then any others. */
  #decodeObject(
    object: PlainObject,
    schema: SchemaCursor,
    stored: unknown,
  ): PlainObject {
    const entries = [
      ...this.#decodeDeclaredFields(object, schema, stored),
      ...this.#decodeUndeclaredFields(object, schema, stored),
    ];
    return omitUndefined(Object.fromEntries(entries));
  }

  /** Converts the declared fields of an object. Unset ones are `undefined`. */
  #decodeDeclaredFields(
    object: PlainObject,
    schema: SchemaCursor,
    stored: unknown,
  ): [string, unknown][] {
    const entries: [string, unknown][] = [];

    for (const [name, apiName] of this.#getNestedNames(schema)) {
      const storedField = getStoredChild(stored, name);
      const field = getChild(object, apiName);
      const decoded = this.#decode(field, schema.child(name), storedField);

      const isOmitted = isUnset(decoded, schema, name, storedField);
      entries.push([name, isOmitted ? undefined : decoded]);
    }

    return entries;
  }

  /** Converts the entries of a map, or the extra fields of a loose object. */
  #decodeUndeclaredFields(
    object: PlainObject,
    schema: SchemaCursor,
    stored: unknown,
  ): [string, unknown][] {
    const declaredApiNames = new Set(this.#getNestedNames(schema).values());

    // A loose prop only keeps its stored keys, so that a field which the server
    // adds does not show as drift.
    const isMap = declaredApiNames.size === 0;
    const keys = isMap
      ? Object.keys(object)
      : getUndeclaredKeys(schema, stored ?? object);

    const entries: [string, unknown][] = [];
    for (const key of keys) {
      if (declaredApiNames.has(key)) continue;

      const field = getChild(object, key);
      const storedField = getStoredChild(stored, key);
      const decoded = this.#decode(field, schema.child(key), storedField);
      entries.push([key, decoded ?? field]);
    }

    return entries;
  }

  /** Returns the API's name for each declared field of a nested object. */
  #getNestedNames(schema: SchemaCursor): Map<string, string> {
    const names = new Map<string, string>();
    for (const name of schema.fields) {
      names.set(name, this.#getNestedName(schema, name));
    }
    return names;
  }

  /** Converts a value for a request. Returns `undefined` to omit it. */
  #encode(schema: SchemaCursor, change: Change): unknown {
    const { value } = change;
    if (value === undefined) return this.#encodeOmitted(schema, change);
    if (Array.isArray(value)) return this.#encodeArray(schema, value, change);
    if (isContainer(value)) return this.#encodeObject(schema, value, change);
    return value;
  }

  /**
   * Returns the value to send for a field that the configuration omits: the
   * server's current value if the server chooses it, or else a value that
   * clears the previous one. Returns `undefined` to send nothing.
   */
  #encodeOmitted(schema: SchemaCursor, change: Change): unknown {
    // `null` means that the server has not chosen a value, so omit the field.
    if (isChosenByServer(schema)) return change.serverValue ?? undefined;

    // In a merge, an empty object changes nothing, so clear each of its keys.
    const clearingValue = getClearingValue(schema, change.previous);
    if (change.isMerge && isRecord(clearingValue)) {
      return this.#encodeObject(schema, clearingValue, change);
    }
    return clearingValue;
  }

  /**
   * Converts an array for a request. Pairs each item with the server's element
   * for it, so that the item can repeat the values that the server has added.
   */
  #encodeArray(
    schema: SchemaCursor,
    items: unknown[],
    { isMerge, serverValue }: Change,
  ): unknown[] {
    // The server's elements only matter if the request repeats their values.
    const repeatsServerValues = isMerge || omitsServerValue(schema, items);
    const candidates = repeatsServerValues ? serverValue : [];

    const apiNames = this.#getNestedNames(schema.child(0));
    const matches = findCounterparts(items, candidates, apiNames);

    return items.map((value, index) => {
      const change = { value, isMerge, serverValue: matches[index] };
      return this.#encode(schema.child(index), change);
    });
  }

  /**
   * Converts a nested object or a map for a request, and clears the keys that
   * the configuration has removed.
   */
  #encodeObject(
    schema: SchemaCursor,
    object: object,
    { previous, isMerge, serverValue }: Change,
  ): PlainObject {
    const apiNames = this.#getNestedNames(schema);

    // A merge must repeat the fields that the configuration does not manage.
    const entries = isMerge ? getUnmanagedFields(serverValue, apiNames) : [];

    // Removed fields are always cleared, but removed map keys only in a merge.
    const previousKeys = Object.keys(previous ?? {});
    const clearableKeys = previousKeys.filter((key) =>
      isMerge || apiNames.has(key)
    );
    const keys = new Set([
      ...Object.keys(object),
      ...clearableKeys,
      ...apiNames.keys(),
    ]);

    for (const key of keys) {
      const apiName = apiNames.get(key) ?? key;
      const encoded = this.#encode(schema.child(key), {
        value: getChild(object, key),
        previous: getChild(previous, key),
        isMerge,
        serverValue: getChild(serverValue, apiName),
      });
      entries.push([apiName, encoded]);
    }

    return omitUndefined(Object.fromEntries(entries));
  }
}

/** Sets the field at a path such as `spec.size`, and creates its parents. */
function setField(body: PlainObject, path: string, value: unknown): void {
  const steps = path.split(".");
  const name = steps.pop()!;

  let parent = body;
  for (const step of steps) {
    parent[step] ??= {};
    parent = parent[step] as PlainObject;
  }
  parent[name] = value;
}

/**
 * Converts the API's `null` to the schema's default. Without one, returns
 * `null` if the schema allows it, and `undefined` otherwise.
 */
function decodeNull(schema: SchemaCursor): unknown {
  if (schema.default != null) return schema.default;

  const isNullable = schema.getAll("type").includes("null");
  return isNullable ? null : undefined;
}

/**
 * Returns a field or element of a stored prop, or `null` if it is not set.
 * `undefined` stands for an output, and is passed on to its children.
 */
function getStoredChild(stored: unknown, key: string | number): unknown {
  if (stored === undefined) return undefined;
  return getChild(stored, key) ?? null;
}

/** Returns the non-null fields of the API's object that the schema lacks. */
function getUnmanagedFields(
  serverValue: unknown,
  apiNames: Map<string, string>,
): [string, unknown][] {
  // A map declares no fields, and the configuration manages all of its keys.
  if (apiNames.size === 0) return [];

  const managed = new Set(apiNames.values());
  const entries = Object.entries(toRecord(serverValue));
  return entries.filter(([key, field]) => !managed.has(key) && field !== null);
}

/** The new and old value of a prop. */
export interface Change {
  value: unknown;
  previous?: unknown;
  /**
   * Whether the value is merged: removed map keys are null, and unmanaged
   * fields stay.
   */
  isMerge?: boolean;
  /**
   * The server's current value, for a request that must repeat parts of it.
   * `Fields.write` takes the whole object here, and selects the field itself.
   */
  serverValue?: unknown;
}

/** Whether `value` omits, at any depth, a field that the server chooses. */
export function omitsServerValue(
  schema: SchemaCursor,
  value: unknown,
): boolean {
  if (value === undefined) return isChosenByServer(schema);

  return getChildKeys(schema, value).some((key) =>
    omitsServerValue(schema.child(key), getChild(value, key))
  );
}

/** Returns the indexes of an array, or an object's declared and own keys. */
function getChildKeys(
  schema: SchemaCursor,
  value: unknown,
): (string | number)[] {
  if (Array.isArray(value)) return [...value.keys()];
  if (isRecord(value)) return [...schema.fields, ...Object.keys(value)];
  return [];
}

/**
 * Returns the path of the first mask in `body`, such as `****`, that `props` do
 * not contain.
 */
export function findMask(
  body: unknown,
  props: unknown,
  path: string[] = [],
): string | undefined {
  if (typeof body === "string") {
    if (!MASK.test(body)) return undefined;

    const isConfigured = JSON.stringify(props, jsonReplacer).includes(body);
    return isConfigured ? undefined : path.join(".");
  }
  if (!isContainer(body)) return undefined;

  for (const [key, field] of Object.entries(body)) {
    const maskPath = findMask(field, props, [...path, key]);
    if (maskPath !== undefined) return maskPath;
  }
  return undefined;
}

/**
 * Whether an empty `value` from the API, such as `""` or `[]`, stands for an
 * optional prop that is not set. `stored` is `null` for such a prop.
 */
export function isUnset(
  value: unknown,
  parent: SchemaCursor,
  name: string,
  stored: unknown,
): boolean {
  if (stored !== null || !isEmpty(value)) return false;
  if (parent.getAll("required").includes(name)) return false;

  // A prop with a default or a server-chosen value is never unset.
  const schema = parent.child(name);
  return schema.default === undefined && !isChosenByServer(schema);
}

/** Returns the keys of a loose object that its schema does not declare. */
export function getUndeclaredKeys(
  schema: SchemaCursor,
  value: unknown,
): string[] {
  if (!schema.isLoose || !isRecord(value)) return [];

  const declared = schema.fields;
  return Object.keys(value).filter((key) => !declared.includes(key));
}

/** Whether the server supplies the value if the configuration omits it. */
export function isChosenByServer(schema: SchemaCursor): boolean {
  return schema.is("x-computed") || schema.is("x-stable");
}

/**
 * Returns the value that clears `previous`, or `undefined` if there is nothing
 * to clear. That value is `null`, or `""`, `[]` or `{}` for a field whose
 * `x-equality` includes `empty-is-absent`.
 */
function getClearingValue(schema: SchemaCursor, previous: unknown): unknown {
  if (previous == null || isChosenByServer(schema)) return undefined;
  if (!schema.getAll("x-equality").includes("empty-is-absent")) return null;

  if (typeof previous === "string") return "";
  if (Array.isArray(previous)) return [];
  if (isRecord(previous)) return {};
  return null;
}

/**
 * Converts a number to a string or the reverse, if the schema only allows the
 * other type. APIs use `42` and `"42"` interchangeably for IDs.
 */
export function coerceScalar(value: unknown, schema: SchemaCursor): unknown {
  const types = schema.getAll("type");
  const allowsString = types.includes("string");
  const allowsNumber = types.includes("number") || types.includes("integer");

  if (typeof value === "number" || typeof value === "bigint") {
    return allowsString && !allowsNumber ? String(value) : value;
  }
  if (typeof value === "string" && isExactNumber(value)) {
    return allowsNumber && !allowsString ? Number(value) : value;
  }
  return value;
}

/** Whether a string survives the conversion to a number and back. */
function isExactNumber(text: string): boolean {
  const number = Number(text);
  return !Number.isNaN(number) && String(number) === text;
}

/** Applies a JSON Merge Patch (RFC 7396), without modifying `target`. */
export function applyMergePatch(target: unknown, patch: unknown): unknown {
  const isPlainObject = isRecord(patch) && isContainer(patch);
  if (!isPlainObject) return patch;

  const fields = new Map(Object.entries(toRecord(target)));
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) {
      fields.delete(key);
    } else if (value !== undefined) {
      fields.set(key, applyMergePatch(fields.get(key), value));
    }
  }

  return Object.fromEntries(fields);
}
