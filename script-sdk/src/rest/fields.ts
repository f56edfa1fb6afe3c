/**
 * Converts between a script's values and the API's objects, along the schema.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { jsonValue } from "../json_rpc.ts";
import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { childOf, fieldAt, isContainer, isEmpty, toRecord } from "../values.ts";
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
  mapping(
    name: string,
  ): FieldMapping & { read: string; write: string | false } {
    const declared = childOf(this.#mappings, name) ?? {};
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
    const { read, decode } = this.mapping(name);
    const found = fieldAt(object, read);

    if (decode && found != null) return decode(found);
    return schema ? this.#decode(found, schema, stored) : found;
  }

  /**
   * Adds a top-level prop to a request body. A value in `previous` that the
   * configuration no longer has is cleared.
   */
  write(
    body: Members,
    name: string,
    schema: SchemaCursor,
    change: Change,
  ): void {
    const { write, encode } = this.mapping(name);

    let value: unknown;
    if (encode && change.value != null) {
      value = encode(change.value);
    } else {
      const remote = write ? fieldAt(change.remote, write) : undefined;
      value = this.#encode(schema, { ...change, remote });
    }

    if (write !== false && value !== undefined) setField(body, write, value);
  }

  /** Returns the API's name for a declared field of a nested object. */
  #nestedName(parent: SchemaCursor, name: string): string {
    const [apiName] = parent.child(name).all("x-api-name");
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
      const storedItem = storedChild(stored, index);
      return this.#decode(item, schema.child(index), storedItem) ?? item;
    });
  }

  #decodeObject(
    object: Members,
    schema: SchemaCursor,
    stored: unknown,
  ): Members {
    const entries: [string, unknown][] = [];
    const apiNames = this.#nestedNames(schema);

    for (const [name, apiName] of apiNames) {
      const storedField = storedChild(stored, name);
      const field = childOf(object, apiName);
      const decoded = this.#decode(field, schema.child(name), storedField);

      const isOmitted = isUnset(decoded, schema, name, storedField);
      entries.push([name, isOmitted ? undefined : decoded]);
    }

    // In a loose prop, a field that only the server has set is not drift.
    const isMap = apiNames.size === 0;
    const keys = isMap
      ? Object.keys(object)
      : undeclaredKeys(schema, stored ?? object);
    const managed = new Set(apiNames.values());

    for (const key of keys) {
      if (managed.has(key)) continue;

      const field = childOf(object, key);
      const decoded = this.#decode(
        field,
        schema.child(key),
        storedChild(stored, key),
      );
      entries.push([key, decoded ?? field]);
    }

    return omitUndefined(Object.fromEntries(entries));
  }

  /** Returns the API's name for each declared field of a nested object. */
  #nestedNames(schema: SchemaCursor): Map<string, string> {
    const names = new Map<string, string>();
    for (const name of schema.fields) {
      names.set(name, this.#nestedName(schema, name));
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
    if (isChosenByServer(schema)) return change.remote ?? undefined;

    // In a merge, an empty object changes nothing, so clear each of its keys.
    const empty = clearingValue(schema, change.previous);
    if (change.clearsKeys && isRecord(empty)) {
      return this.#encodeObject(schema, empty, change);
    }
    return empty;
  }

  #encodeArray(
    schema: SchemaCursor,
    items: unknown[],
    { clearsKeys, remote }: Change,
  ): unknown[] {
    const usesRemote = clearsKeys || omitsChosen(schema, items);
    const apiNames = this.#nestedNames(schema.child(0));
    const matches = findCounterparts(items, usesRemote ? remote : [], apiNames);

    return items.map((value, index) => {
      const change = { value, clearsKeys, remote: matches[index] };
      return this.#encode(schema.child(index), change);
    });
  }

  #encodeObject(
    schema: SchemaCursor,
    object: object,
    { previous, clearsKeys, remote }: Change,
  ): Members {
    const apiNames = this.#nestedNames(schema);
    const entries = clearsKeys ? unmanagedFields(remote, apiNames) : [];

    const previousKeys = Object.keys(previous ?? {});
    const clearable = previousKeys.filter((key) =>
      clearsKeys || apiNames.has(key)
    );
    const keys = new Set([
      ...Object.keys(object),
      ...clearable,
      ...apiNames.keys(),
    ]);

    for (const key of keys) {
      const apiName = apiNames.get(key) ?? key;
      const encoded = this.#encode(schema.child(key), {
        value: childOf(object, key),
        previous: childOf(previous, key),
        clearsKeys,
        remote: childOf(remote, apiName),
      });
      entries.push([apiName, encoded]);
    }

    return omitUndefined(Object.fromEntries(entries));
  }
}

/** Sets the field at a path such as `spec.size`, and creates its parents. */
function setField(body: Members, path: string, value: unknown): void {
  const steps = path.split(".");
  const name = steps.pop()!;

  let parent = body;
  for (const step of steps) {
    parent[step] ??= {};
    parent = parent[step] as Members;
  }
  parent[name] = value;
}

/**
 * Converts the API's `null` to the default, or omits it unless it is allowed.
 */
function decodeNull(schema: SchemaCursor): unknown {
  if (schema.default != null) return schema.default;

  const isNullable = schema.all("type").includes("null");
  return isNullable ? null : undefined;
}

/**
 * Returns a part of a stored prop, or `null` if it is not set. Outputs have
 * none.
 */
function storedChild(stored: unknown, key: string | number): unknown {
  if (stored === undefined) return undefined;
  return childOf(stored, key) ?? null;
}

/** Returns the fields of the API's object that the schema does not declare. */
function unmanagedFields(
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
export function omitsChosen(schema: SchemaCursor, value: unknown): boolean {
  if (value === undefined) return isChosenByServer(schema);

  let keys: (string | number)[] = [];
  if (Array.isArray(value)) {
    keys = [...value.keys()];
  } else if (isRecord(value)) {
    keys = [...schema.fields, ...Object.keys(value)];
  }

  return keys.some((key) =>
    omitsChosen(schema.child(key), childOf(value, key))
  );
}

/**
 * Finds the path of a value such as `****` in `body` that the props in `own` do
 * not contain.
 */
export function findMask(
  body: unknown,
  own: unknown,
  path: string[] = [],
): string | undefined {
  if (typeof body === "string") {
    if (!MASK.test(body)) return undefined;

    const isConfigured = JSON.stringify(own, jsonValue).includes(body);
    return isConfigured ? undefined : path.join(".");
  }
  if (!isContainer(body)) return undefined;

  for (const [key, field] of Object.entries(body)) {
    const found = findMask(field, own, [...path, key]);
    if (found !== undefined) return found;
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
  if (parent.all("required").includes(name)) return false;

  const schema = parent.child(name);
  return schema.default === undefined && !isChosenByServer(schema);
}

/** Returns the keys of a loose object that its schema does not declare. */
export function undeclaredKeys(schema: SchemaCursor, value: unknown): string[] {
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
function clearingValue(schema: SchemaCursor, previous: unknown): unknown {
  if (previous == null || isChosenByServer(schema)) return undefined;
  if (!schema.all("x-equality").includes("empty-is-absent")) return null;

  if (typeof previous === "string") return "";
  if (Array.isArray(previous)) return [];
  if (isRecord(previous)) return {};
  return null;
}

/**
 * Converts between numbers and strings, which APIs use interchangeably for IDs.
 */
export function coerceScalar(value: unknown, schema: SchemaCursor): unknown {
  const types = schema.all("type");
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

/** Applies a JSON Merge Patch. */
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
