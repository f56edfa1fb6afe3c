/**
 * Converts between a script's values and the API's objects, along the schema.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  copyTree,
  getChild,
  getField,
  isContainer,
  isEmpty,
  isRecord,
  type PlainObject,
  setField,
  toRecord,
} from "../../values/values.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import { narrowToProps, narrowToResponse } from "./branches.ts";
import { findCounterparts } from "./counterparts.ts";
import type { FieldMapping, FieldName } from "./definition.ts";
import { inferEmptyValue } from "./empty_values.ts";
import { isMask } from "./masks.ts";
import type { RestOptions } from "../client/options.ts";
import { changesVariant, isVariantField } from "./variants.ts";

const NAMINGS = {
  snake_case: (name: string): string => separateWords(name, "_"),
  "kebab-case": (name: string): string => separateWords(name, "-"),
  PascalCase: (name: string): string => name[0].toUpperCase() + name.slice(1),
};

/** The position between two words, as in `user|Id` or `HTTP|Server`. */
const WORD_BOUNDARY = /(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g;

/** Converts camelCase to lower-case words, such as `apiURL` to `api_url`. */
export function separateWords(name: string, separator: string): string {
  return name.replace(WORD_BOUNDARY, separator).toLowerCase();
}

/** A value in a request body. */
interface WrittenField {
  path: string[];
  value: unknown;
}

/** The names and formats of one resource's fields. */
export class Fields {
  readonly #mappings: Record<string, FieldName | FieldMapping>;
  readonly #rename: (name: string) => string;
  readonly #omitsEmpty: boolean;
  /** The fields that have been written to each body. */
  readonly #written = new WeakMap<PlainObject, WrittenField[]>();

  /** Takes a resource's `fields` and `omitsEmpty`, and its API's `naming`. */
  constructor(
    mappings: Record<string, FieldName | FieldMapping> = {},
    naming?: RestOptions["naming"],
    omitsEmpty = false,
  ) {
    this.#mappings = mappings;
    this.#rename = naming ? NAMINGS[naming] : (name) => name;
    this.#omitsEmpty = omitsEmpty;
  }

  /**
   * Returns the mapping of a top-level field, with defaults for its name in
   * responses (`read`) and in requests (`write`).
   */
  getMapping(
    name: string,
  ): FieldMapping & { read: FieldName; write: FieldName | false } {
    const declared = getChild(this.#mappings, name) ?? {};
    const mapping: FieldMapping = isRecord(declared)
      ? declared
      : { name: declared as FieldName };

    const apiName = mapping.name ?? this.#rename(name);
    return { read: apiName, write: apiName, ...mapping };
  }

  /** Returns the name of a top-level field in responses, for messages. */
  describe(name: string): string {
    return [this.getMapping(name).read].flat().join(".");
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

    if (decode && value != null) {
      return decode(value, { stored: stored ?? null });
    }
    return schema ? this.#decode(value, schema, stored) : value;
  }

  /**
   * Returns the value of a top-level prop that the API's object lacks, which is
   * `undefined` unless the server omits empty values.
   */
  readAbsent(props: SchemaCursor, name: string, stored: unknown): unknown {
    // A `decode` function hides the type that the prop has in the API.
    if (this.getMapping(name).decode) return undefined;
    return this.#decodeAbsent(props, name, stored);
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
    const resolved = withDefault(schema, change);

    const value = encode && resolved.value != null
      ? encode(resolved.value)
      : this.#encodeField(apiName, schema, resolved);
    if (apiName === false || value === undefined) return;

    const path = Array.isArray(apiName) ? apiName : apiName.split(".");
    this.#merge(body, { path, value });
  }

  /** Sets a field, and then restores the more specific fields inside it. */
  #merge(body: PlainObject, field: WrittenField): void {
    const written = this.#written.get(body) ?? [];
    this.#written.set(body, [...written, field]);

    const inner = written.filter(({ path, value }) => {
      const isInside = path.length > field.path.length &&
        field.path.every((step, index) => step === path[index]);

      // Clearing a field also clears the fields inside it.
      return isInside && (value !== null || field.value !== null);
    });
    inner.sort((left, right) => left.path.length - right.path.length);

    // A value may belong to the props, so an inner field must change a copy.
    for (const { path, value } of [field, ...inner]) {
      if (value === null && isSetByOuterField(path, [...written, field])) {
        continue;
      }
      setField(body, path, copyTree(value));
    }
  }

  /** Converts a top-level prop that has no `encode` function for a request. */
  #encodeField(
    apiName: FieldName | false,
    schema: SchemaCursor,
    change: Change,
  ): unknown {
    // `change` holds the server's whole object, so narrow it to the field.
    const serverValue = apiName
      ? getField(change.serverValue, apiName)
      : undefined;
    return this.#encode(schema, { ...change, serverValue });
  }

  /**
   * Returns the API's name for a declared field of a nested object. If the
   * branches of a union disagree, prefers a name that `apiObject` has.
   */
  #getNestedName(
    parent: SchemaCursor,
    name: string,
    apiObject?: unknown,
  ): string {
    const apiNames = parent.child(name).getAll("x-api-name").map(String);
    const returnedName = apiNames.find((apiName) =>
      getChild(apiObject, apiName) !== undefined
    );

    return returnedName ?? apiNames[0] ?? this.#rename(name);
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

  /** Returns the empty value that an absent field stands for, if any. */
  #decodeAbsent(parent: SchemaCursor, name: string, stored: unknown): unknown {
    if (!this.#omitsEmpty) return undefined;

    // The fields of an empty object are absent too.
    const value = inferEmptyValue(parent, name, stored);
    return this.#decode(value, parent.child(name), stored);
  }

  /** Converts a nested object: first its declared fields, then any others. */
  #decodeObject(
    object: PlainObject,
    schema: SchemaCursor,
    stored: unknown,
  ): PlainObject {
    const branch = narrowToResponse(
      schema,
      object,
      (parent, name) => this.#getNestedName(parent, name),
    );

    const entries = [
      ...this.#decodeDeclaredFields(object, branch, stored),
      ...this.#decodeUndeclaredFields(object, branch, stored),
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

    for (const [name, apiName] of this.#getNestedNames(schema, object)) {
      const field = getChild(object, apiName);

      // A configured `null` is neither unset nor the default.
      if (field === null && getChild(stored, name) === null) {
        entries.push([name, null]);
        continue;
      }

      const storedField = getStoredChild(stored, name);
      const decoded = field === undefined
        ? this.#decodeAbsent(schema, name, storedField)
        : this.#decode(field, schema.child(name), storedField);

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
    const apiNames = this.#getNestedNames(schema, object);
    const declaredApiNames = new Set(apiNames.values());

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
  #getNestedNames(
    schema: SchemaCursor,
    apiObject?: unknown,
  ): Map<string, string> {
    const names = new Map<string, string>();
    for (const name of schema.fields) {
      names.set(name, this.#getNestedName(schema, name, apiObject));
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
    if (schema.isComputed) return getRepeatedValue(schema, change);
    if (isKeptWhenRemoved(schema)) return undefined;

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
    const matches = findCounterparts(items, candidates, apiNames, isMerge);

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
    // A field of a union's other branch is managed too, so it can be cleared.
    const managedNames = this.#getNestedNames(schema);
    const branch = narrowToProps(schema, object);
    const apiNames = this.#getNestedNames(branch);

    // A merge must repeat the fields that the configuration does not manage.
    const unmanaged = isMerge
      ? getUnmanagedFields(serverValue, managedNames)
      : [];
    const fields = new Map(unmanaged);

    // Removed fields are always cleared, but removed map keys only in a merge.
    const previousNames = this.#getNestedNames(narrowToProps(schema, previous));
    const previousKeys = Object.keys(toRecord(previous));
    const clearableKeys = previousKeys.filter((key) =>
      isMerge || previousNames.has(key)
    );

    // Outside of a merge, a closed union would reject its old variant's fields.
    const isStrict = branch.getAll("additionalProperties").includes(false);
    const leavesVariant = isStrict &&
      changesVariant(branch, object, (name) => getChild(previous, name));
    const isOfOldVariant = (key: string): boolean =>
      !apiNames.has(key) ||
      (leavesVariant && isVariantField(branch.child(key)));
    const keys = new Set([
      ...Object.keys(object),
      ...clearableKeys,
      ...apiNames.keys(),
    ]);

    const isNewVariant = changesVariant(
      branch,
      object,
      (name) => getChild(serverValue, apiNames.get(name)!),
    );

    const sentNames = new Set<string>();
    for (const key of keys) {
      const value = getChild(object, key);
      const isRemoved = value === undefined && previousKeys.includes(key);
      const apiName = (isRemoved ? previousNames : apiNames).get(key) ?? key;

      if (isRemoved && !isMerge && isOfOldVariant(key)) continue;

      // An omitted field may share its API name with a configured one.
      if (sentNames.has(apiName)) continue;

      const change = {
        value,
        previous: getChild(previous, key),
        isMerge,
        isNewVariant,
        serverValue: getChild(serverValue, apiName),
      };

      // A map key or another branch's field is removed instead of reset.
      const field = (isRemoved ? schema : branch).child(key);
      const resolved = apiNames.has(key) ? withDefault(field, change) : change;
      const encoded = this.#encode(field, resolved);
      if (encoded === undefined) continue;

      sentNames.add(apiName);
      fields.set(apiName, encoded);
    }

    // What the server chose for the old variant goes with it.
    if (isMerge && isRecord(previous)) {
      const kept = new Set([...apiNames.values(), ...Object.keys(object)]);
      for (const [key, apiName] of previousNames) {
        if (kept.has(apiName) || !schema.child(key).isComputed) continue;
        fields.set(apiName, null);
      }
    }

    return Object.fromEntries(fields);
  }
}

/** Returns what a request sends for an omitted value that the server chose. */
function getRepeatedValue(schema: SchemaCursor, change: Change): unknown {
  const { isMerge, isNewVariant, serverValue } = change;

  // `null` means that the server has not chosen a value, so omit the field.
  if (serverValue == null || isKeptMask(schema, serverValue)) return undefined;

  const isOutdated = isNewVariant && isVariantField(schema);
  if (!isOutdated) return serverValue;

  // A merge would keep an omitted field.
  return isMerge ? null : undefined;
}

/**
 * Replaces a removed value with its default. A schema library applies its own
 * defaults, but not those of a fixes file.
 */
function withDefault(schema: SchemaCursor, change: Change): Change {
  const isRemoved = change.value === undefined && change.previous != null;
  if (!isRemoved) return change;
  if (schema.isComputed || isKeptWhenRemoved(schema)) return change;

  return { ...change, value: schema.default ?? undefined };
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
  /** Whether the enclosing object changes to another variant. */
  isNewVariant?: boolean;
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
  if (value === undefined) return schema.isComputed;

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
  return schema.default === undefined && !schema.isComputed;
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

/** Whether the API cannot unset a field, so that an update omits a removed one. */
export function isKeptWhenRemoved(schema: SchemaCursor): boolean {
  return schema.is("x-keep-when-removed");
}

/** Whether the server's `value` is the mask of a field that an update can leave out. */
export function isKeptMask(schema: SchemaCursor, value: unknown): boolean {
  return isKeptWhenRemoved(schema) && isMask(value);
}

/**
 * Returns the value that clears `previous`, or `undefined` if there is nothing
 * to clear. That value is `null`, or `""`, `[]` or `{}` for a field whose
 * `x-equality` includes `empty-is-absent`.
 */
function getClearingValue(schema: SchemaCursor, previous: unknown): unknown {
  if (previous == null || schema.isComputed) return undefined;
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

/** Whether a less specific field has a value at `path`, which must not be cleared. */
function isSetByOuterField(
  path: readonly string[],
  fields: WrittenField[],
): boolean {
  return fields.some((outer) => {
    const isOutside = outer.path.length < path.length &&
      outer.path.every((step, index) => step === path[index]);
    return isOutside &&
      getField(outer.value, path.slice(outer.path.length)) != null;
  });
}
