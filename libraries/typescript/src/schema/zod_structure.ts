/**
 * Reads the structure of Zod 4 schemas through `_zod.def`, which Zod provides
 * for libraries. Schemas of other libraries have no visible structure.
 *
 * @module
 */

import type { Schema } from "./schema.ts";
import { ensureArray, getChild, isRecord } from "../values/values.ts";

/** The fields of a Zod definition that this library reads. */
export interface Definition {
  type: string;
  innerType?: Schema;
  defaultValue?: unknown;
  shape?: Record<string, Schema>;
  catchall?: Schema;
  keyType?: Schema;
  valueType?: Schema;
  element?: Schema;
  items?: Schema[];
  rest?: Schema | null;
  options?: Schema[];
  discriminator?: string;
  left?: Schema;
  right?: Schema;
  in?: Schema;
  out?: Schema;
  reverseTransform?: unknown;
  checks?: unknown[];
  /** In the definition of a check, its kind. */
  check?: string;
}

interface Internals {
  def: Definition;
  constr: new (def: Definition) => Schema;
  /** The schema that a lazy schema resolves to. */
  innerType?: Schema;
  /** The schema that this one was derived from, for example by `refine`. */
  parent?: Schema;
  /** Set if an object may omit a field with this schema. */
  optin?: string;
  /** The constants that each field of an object accepts. */
  propValues?: Record<string, Set<unknown> | undefined>;
}

/** The Zod wrappers that pass a container to their inner schema unchanged. */
const TRANSPARENT_WRAPPERS: readonly string[] = [
  "default",
  "nonoptional",
  "nullable",
  "optional",
  "prefault",
  "readonly",
];

/** Returns the `_zod` field of a value, if it is a Zod schema. */
function getInternals(schema: unknown): Internals | undefined {
  return (schema as { _zod?: Internals } | null | undefined)?._zod;
}

/** Returns the metadata that `meta()` has attached to a Zod schema. */
export function getMetadata(schema: object): Record<string, unknown> {
  if (!("meta" in schema) || typeof schema.meta !== "function") return {};
  return schema.meta() ?? {};
}

/** Returns the names of the fields that an object's definition declares. */
export function getDeclaredFields(def: Definition): string[] {
  return Object.keys(def.shape ?? {});
}

/** Returns the definition of a Zod schema, or `undefined` for other values. */
export function getDefinition(schema: unknown): Definition | undefined {
  return getInternals(schema)?.def;
}

/** Copies a Zod schema, with `changes` to its definition. */
export function withDefinition(
  schema: Schema,
  changes: Partial<Definition>,
): Schema {
  const { constr, def } = getInternals(schema)!;
  return new constr({ ...def, ...changes });
}

/**
 * Returns the schema to which a wrapper or a discriminated union passes `value`
 * unchanged, if there is one.
 */
export function getDelegate(
  def: Definition,
  value: unknown,
): Schema | undefined {
  if (TRANSPARENT_WRAPPERS.includes(def.type)) return def.innerType;

  // An unknown discriminator is null, and selects no branch.
  const { discriminator, options } = def;
  const tag = discriminator && getChild(value, discriminator);
  if (!discriminator || tag == null) return undefined;

  return options?.find((option) =>
    getInternals(option)?.propValues?.[discriminator]?.has(tag)
  );
}

/** Whether an object may omit a field with this Zod schema. */
export function isOptionalField(schema: Schema): boolean {
  return getInternals(schema)?.optin !== undefined;
}

/** Removes wrappers such as `optional`, `default` and `lazy`. */
export function unwrap(schema: Schema): Schema {
  const internals = getInternals(schema);
  if (!internals) return schema;

  // Only `lazy` keeps its inner schema outside its definition.
  const wrapped = getDefinition(schema)?.innerType;
  const inner = wrapped ?? internals.innerType;
  return inner ? unwrap(inner) : schema;
}

/**
 * Returns the schema of a field or element, or `undefined` if parsing would
 * drop it.
 */
export function getChildSchema(
  def: Definition,
  key: string,
): Schema | undefined {
  if (def.shape && Object.hasOwn(def.shape, key)) return def.shape[key];

  const child = getUnnamedChildSchema(def, key);

  // A strict object has `never` as the schema of its undeclared fields.
  const isForbidden = getDefinition(child)?.type === "never";
  return isForbidden ? undefined : child;
}

/**
 * Returns the schema of an element, or of a field that `def.shape` lacks. A
 * definition has only the fields for its own kind of container.
 */
function getUnnamedChildSchema(
  def: Definition,
  key: string,
): Schema | undefined {
  // A tuple has a schema for each position, and may have one for the rest.
  const tupleItem = def.items?.[Number(key)];
  if (tupleItem) return tupleItem;
  if (def.rest) return def.rest;

  // An array or a record has one schema for all of its children.
  if (def.element) return def.element;
  if (def.valueType) return def.valueType;

  // A loose or strict object has one schema for its undeclared fields.
  return def.catchall;
}

/** Whether the definition describes a container of the same kind as `value`. */
export function describesContainer(def: Definition, value: unknown): boolean {
  if (Array.isArray(value)) return def.type === "array" || def.type === "tuple";
  if (isRecord(value)) return def.type === "object" || def.type === "record";
  return false;
}

/** Returns a Zod schema and all schemas inside it, in a repeatable order. */
export function collectSchemas(root: unknown): Set<unknown> {
  // Iterating over a set also visits the entries that the loop adds.
  const schemas = new Set([root]);
  for (const schema of schemas) {
    for (const child of getReferencedSchemas(schema)) schemas.add(child);
  }

  return schemas;
}

/** Returns the schemas that a Zod schema directly contains or derives from. */
function getReferencedSchemas(schema: unknown): unknown[] {
  const { def, innerType, parent } = getInternals(schema) ?? {};
  if (!def) return [];

  const wrapped = [parent, innerType, def.innerType];
  const operands = [def.in, def.out, def.left, def.right];
  const children = [
    def.catchall,
    def.keyType,
    def.valueType,
    def.element,
    def.rest,
    ...Object.values(def.shape ?? {}),
    ...ensureArray(def.items),
    ...ensureArray(def.options),
  ];

  return [...wrapped, ...operands, ...children].filter(Boolean);
}
