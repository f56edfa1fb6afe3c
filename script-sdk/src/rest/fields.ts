/**
 * Converts between a script's values and the API's objects, along the schema.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { jsonValue } from "../json_rpc.ts";
import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import { childOf, fieldAt, isContainer, isEmpty } from "../values.ts";
import { omitUndefined } from "../wire.ts";
import { counterparts } from "./counterparts.ts";
import type { FieldMapping } from "./definition.ts";
import type { RestOptions } from "./options.ts";

const NAMINGS = {
  snake_case: (name: string): string => separated(name, "_"),
  "kebab-case": (name: string): string => separated(name, "-"),
  PascalCase: (name: string): string => name[0].toUpperCase() + name.slice(1),
};

function separated(name: string, separator: string): string {
  return name.replace(
    /(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g,
    separator,
  ).toLowerCase();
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

  /** The mapping of a top-level field, with both names. */
  mapping(
    name: string,
  ): FieldMapping & { read: string; write: string | false } {
    const given = childOf(this.#mappings, name) as
      | string
      | FieldMapping
      | undefined;
    const own = typeof given === "string" ? { name: given } : given ?? {};
    const both = own.name ?? this.#rename(name);
    return { read: both, write: both, ...own };
  }

  /** A top-level field of the API's object. `undefined` if it is absent. */
  read(
    object: unknown,
    name: string,
    schema?: SchemaCursor,
    stored?: unknown,
  ): unknown {
    const { read, decode } = this.mapping(name);
    const found = fieldAt(object, read);
    if (decode && found != null) return decode(found);
    return schema ? this.#decoded(found, schema, stored) : found;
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
    const value = encode && change.value != null
      ? encode(change.value)
      : this.#encoded(schema, {
        ...change,
        remote: write ? fieldAt(change.remote, write) : undefined,
      });
    if (write === false || value === undefined) return;
    const steps = write.split(".");
    const parent = steps.slice(0, -1).reduce(
      (parent, step) => (parent[step] ??= {}) as Members,
      body,
    );
    parent[steps.at(-1)!] = value;
  }

  #nestedName(parent: SchemaCursor, name: string): string {
    return String(
      parent.child(name).all("x-api-name")[0] ?? this.#rename(name),
    );
  }

  /** `stored` is `undefined` for an output, and `null` for a prop that is not set. */
  #decoded(value: unknown, schema: SchemaCursor, stored: unknown): unknown {
    if (value === undefined) return undefined;
    if (value === null) {
      return schema.default ??
        (schema.all("type").includes("null") ? null : undefined);
    }
    const child = (key: string | number): unknown =>
      stored === undefined ? undefined : childOf(stored, key) ?? null;
    if (Array.isArray(value)) {
      return value.map((item, index) =>
        this.#decoded(item, schema.child(index), child(index)) ?? item
      );
    }
    if (!isRecord(value)) return converted(value, schema);

    const names = schema.fields;
    const apiNames = names.map((name) => this.#nestedName(schema, name));
    const declared = names.map((name, index) => {
      const field = this.#decoded(
        childOf(value, apiNames[index]),
        schema.child(name),
        child(name),
      );
      return [
        name,
        isUnset(field, schema, name, child(name)) ? undefined : field,
      ];
    });

    // In a loose prop, a field that only the server has set is not drift.
    const keys = names.length === 0
      ? Object.keys(value)
      : undeclaredKeys(schema, stored ?? value);
    const others = keys.filter((key) => !apiNames.includes(key)).map((key) => {
      const field = childOf(value, key);
      return [
        key,
        this.#decoded(field, schema.child(key), child(key)) ?? field,
      ];
    });

    return omitUndefined(Object.fromEntries([...declared, ...others]));
  }

  #encoded(
    schema: SchemaCursor,
    { value, previous, clearsKeys, remote }: Change,
  ): unknown {
    if (value === undefined && isChosenByServer(schema)) {
      return remote ?? undefined;
    }
    if (value === undefined) {
      const empty = cleared(schema, previous);
      // In a merge, an empty object changes nothing.
      if (!clearsKeys || !isRecord(empty)) return empty;
      value = empty;
    }
    if (Array.isArray(value)) {
      const element = schema.child(0);
      const usesRemote = clearsKeys || omitsChosen(schema, value);
      const apiNames = new Map(
        element.fields.map((name) => [name, this.#nestedName(element, name)]),
      );
      const matches = counterparts(value, usesRemote ? remote : [], apiNames);
      return value.map((item, index) =>
        this.#encoded(schema.child(index), {
          value: item,
          clearsKeys,
          remote: matches[index],
        })
      );
    }
    if (!isContainer(value)) return value;
    const declared = schema.fields;
    const removed = Object.keys(previous ?? {}).filter((key) =>
      clearsKeys || declared.includes(key)
    );
    const managed = declared.map((name) => this.#nestedName(schema, name));
    const unmanaged = Object.entries(isRecord(remote) ? remote : {}).filter((
      [key, field],
    ) =>
      clearsKeys && declared.length > 0 && !managed.includes(key) &&
      field !== null
    );
    const keys = new Set([...Object.keys(value), ...removed, ...declared]);
    const fields = [...keys].map((key) => {
      const name = declared.includes(key) ? this.#nestedName(schema, key) : key;
      return [
        name,
        this.#encoded(schema.child(key), {
          value: childOf(value, key),
          previous: childOf(previous, key),
          clearsKeys,
          remote: childOf(remote, name),
        }),
      ];
    });
    return omitUndefined(Object.fromEntries([...unmanaged, ...fields]));
  }
}

/** The new and old value of a prop. */
export interface Change {
  value: unknown;
  previous?: unknown;
  /** Whether the value is merged: removed map keys are null, and unmanaged fields stay. */
  clearsKeys?: boolean;
  /** The API's object, for a request that replaces it. */
  remote?: unknown;
}

/** Whether `value` leaves any field to the server. */
export function omitsChosen(schema: SchemaCursor, value: unknown): boolean {
  if (value === undefined) return isChosenByServer(schema);
  const keys = Array.isArray(value)
    ? [...value.keys()]
    : isRecord(value)
    ? [...schema.fields, ...Object.keys(value)]
    : [];
  return keys.some((key) =>
    omitsChosen(schema.child(key), childOf(value, key))
  );
}

/** The path of a value such as `****` in `body` that the props in `own` do not contain. */
export function repeatedMask(
  body: unknown,
  own: unknown,
  path: string[] = [],
): string | undefined {
  if (typeof body === "string") {
    const isMask = /^([*•]{3,}|\W*(redacted|masked|hidden)\W+|REDACTED)$/
      .test(body);
    return isMask && !JSON.stringify(own, jsonValue).includes(body)
      ? path.join(".")
      : undefined;
  }
  return Object.entries(isContainer(body) ? body : {})
    .map(([key, field]) => repeatedMask(field, own, [...path, key]))
    .find((found) => found !== undefined);
}

/** Whether a field's value is only the API's way to write an unset optional prop. */
export function isUnset(
  value: unknown,
  parent: SchemaCursor,
  name: string,
  stored: unknown,
): boolean {
  const schema = parent.child(name);
  return stored === null && isEmpty(value) &&
    !parent.all("required").includes(name) &&
    schema.default === undefined && !isChosenByServer(schema);
}

/** The keys of a loose object that its schema does not declare. */
export function undeclaredKeys(schema: SchemaCursor, value: unknown): string[] {
  if (!schema.isLoose || !isRecord(value)) return [];

  const declared = schema.fields;
  return Object.keys(value).filter((key) => !declared.includes(key));
}

/** Whether the server supplies the value if the configuration omits it. */
export function isChosenByServer(schema: SchemaCursor): boolean {
  return schema.is("x-computed") || schema.is("x-stable");
}

/** The value that removes `previous`, if there is anything to remove. */
function cleared(schema: SchemaCursor, previous: unknown): unknown {
  if (previous == null || isChosenByServer(schema)) return undefined;
  if (!schema.all("x-equality").includes("empty-is-absent")) return null;
  return typeof previous === "string"
    ? ""
    : Array.isArray(previous)
    ? []
    : isRecord(previous)
    ? {}
    : null;
}

/** Converts between numbers and strings, which APIs use interchangeably for IDs. */
export function converted(value: unknown, schema: SchemaCursor): unknown {
  const types = schema.all("type");
  const [isText, isNumeric] = [
    types.includes("string"),
    types.includes("number") || types.includes("integer"),
  ];
  if (isText && !isNumeric && ["number", "bigint"].includes(typeof value)) {
    return String(value);
  }
  const isDigits = typeof value === "string" &&
    String(Number(value)) === value && value !== "NaN";
  return isNumeric && !isText && isDigits ? Number(value) : value;
}

/** Applies a JSON Merge Patch. */
export function patched(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch) || !isContainer(patch)) return patch;
  const entries = new Map(Object.entries(isRecord(target) ? target : {}));
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) entries.delete(key);
    else if (value !== undefined) {
      entries.set(key, patched(entries.get(key), value));
    }
  }
  return Object.fromEntries(entries);
}
