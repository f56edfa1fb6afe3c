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

/** The position between two words of a camelCase name. */
const WORD_BOUNDARY = /(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g;

/** A value that an API returns in place of a secret. */
const MASK = /^([*•]{3,}|\W*(redacted|masked|hidden)\W+|REDACTED)$/;

function separateWords(name: string, separator: string): string {
  return name.replace(WORD_BOUNDARY, separator).toLowerCase();
}

/** The names and formats of one resource's fields. */
export class Fields {
  readonly #mappings: Record<string, string | FieldMapping>;
  readonly #rename: (name: string) => string;

  constructor(
    mappings: Record<string, string | FieldMapping> = {},
    naming?: RestOptions["naming"],
  ) {
    this.#mappings = mappings;
    this.#rename = naming ? NAMINGS[naming] : (name) => name;
  }

  /** Returns the mapping of a top-level field, with both names. */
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
   * Reads a top-level field of the API's object. Returns `undefined` if it is
   * absent.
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

    let value: unknown;
    if (encode && change.value != null) {
      value = encode(change.value);
    } else {
      const remote = apiName ? getField(change.remote, apiName) : undefined;
      value = this.#encode(schema, { ...change, remote });
    }

    if (apiName === false || value === undefined) return;
    setField(body, apiName, value);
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
      return this.#decode(item, schema.child(index), storedItem) ?? item;
    });
  }

  /** Converts a nested object: first its declared fields, then any others. */
  #decodeObject(
    object: PlainObject,
    schema: SchemaCursor,
    stored: unknown,
  ): PlainObject {
    const entries: [string, unknown][] = [];
    const apiNames = this.#getNestedNames(schema);

    for (const [name, apiName] of apiNames) {
      const storedField = getStoredChild(stored, name);
      const field = getChild(object, apiName);
      const decoded = this.#decode(field, schema.child(name), storedField);

      const isOmitted = isUnset(decoded, schema, name, storedField);
      entries.push([name, isOmitted ? undefined : decoded]);
    }

    // In a loose prop, a field that only the server has set is not drift.
    const isMap = apiNames.size === 0;
    const keys = isMap
      ? Object.keys(object)
      : getUndeclaredKeys(schema, stored ?? object);
    const managed = new Set(apiNames.values());

    for (const key of keys) {
      if (managed.has(key)) continue;

      const field = getChild(object, key);
      const storedField = getStoredChild(stored, key);
      const decoded = this.#decode(field, schema.child(key), storedField);
      entries.push([key, decoded ?? field]);
    }

    return omitUndefined(Object.fromEntries(entries));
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

  /** Repeats the server's choice, or clears the previous value. */
  #encodeOmitted(schema: SchemaCursor, change: Change): unknown {
    // The server's `null` is no choice, so it is not sent back.
    if (isChosenByServer(schema)) return change.remote ?? undefined;

    // In a merge, an empty object changes nothing, so clear each of its keys.
    const emptyValue = getClearingValue(schema, change.previous);
    if (change.clearsKeys && isRecord(emptyValue)) {
      return this.#encodeObject(schema, emptyValue, change);
    }
    return emptyValue;
  }

  #encodeArray(
    schema: SchemaCursor,
    items: unknown[],
    { clearsKeys, remote }: Change,
  ): unknown[] {
    // The server's elements only matter if the request repeats their values.
    const usesRemote = clearsKeys || omitsServerValue(schema, items);
    const candidates = usesRemote ? remote : [];

    const apiNames = this.#getNestedNames(schema.child(0));
    const matches = findCounterparts(items, candidates, apiNames);

    return items.map((value, index) => {
      const change = { value, clearsKeys, remote: matches[index] };
      return this.#encode(schema.child(index), change);
    });
  }

  #encodeObject(
    schema: SchemaCursor,
    object: object,
    { previous, clearsKeys, remote }: Change,
  ): PlainObject {
    const apiNames = this.#getNestedNames(schema);

    // A merge must repeat the fields that the configuration does not manage.
    const entries = clearsKeys ? getUnmanagedFields(remote, apiNames) : [];

    // Removed fields are always cleared, but removed map keys only in a merge.
    const previousKeys = Object.keys(previous ?? {});
    const clearableKeys = previousKeys.filter((key) =>
      clearsKeys || apiNames.has(key)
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
        clearsKeys,
        remote: getChild(remote, apiName),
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
 * Converts the API's `null` to the default, or omits it unless it is allowed.
 */
function decodeNull(schema: SchemaCursor): unknown {
  if (schema.default != null) return schema.default;

  const isNullable = schema.getAll("type").includes("null");
  return isNullable ? null : undefined;
}

/**
 * Returns a part of a stored prop, or `null` if it is not set. Outputs have
 * none.
 */
function getStoredChild(stored: unknown, key: string | number): unknown {
  if (stored === undefined) return undefined;
  return getChild(stored, key) ?? null;
}

/** Returns the non-null fields of the API's object that the schema lacks. */
function getUnmanagedFields(
  remote: unknown,
  apiNames: Map<string, string>,
): [string, unknown][] {
  // A map declares no fields, and the configuration manages all of its keys.
  if (apiNames.size === 0) return [];

  const managed = new Set(apiNames.values());
  const entries = Object.entries(toRecord(remote));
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
  clearsKeys?: boolean;
  /** The API's object, for a request that replaces it. */
  remote?: unknown;
}

/** Whether `value` leaves any field to the server. */
export function omitsServerValue(
  schema: SchemaCursor,
  value: unknown,
): boolean {
  if (value === undefined) return isChosenByServer(schema);

  let keys: (string | number)[] = [];
  if (Array.isArray(value)) {
    keys = [...value.keys()];
  } else if (isRecord(value)) {
    keys = [...schema.fields, ...Object.keys(value)];
  }

  return keys.some((key) =>
    omitsServerValue(schema.child(key), getChild(value, key))
  );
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
 * Whether a field's value is only the API's way to write an unset optional
 * prop.
 */
export function isUnset(
  value: unknown,
  parent: SchemaCursor,
  name: string,
  stored: unknown,
): boolean {
  if (stored !== null || !isEmpty(value)) return false;
  if (parent.getAll("required").includes(name)) return false;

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
 * Returns the value that removes `previous`, if there is anything to remove.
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
 * Converts between numbers and strings, which APIs use interchangeably for IDs.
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
  if (!isRecord(patch) || !isContainer(patch)) return patch;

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
