/**
 * Reads the structure of Zod 4 schemas through `_zod.def`, which Zod provides
 * for libraries. Schemas of other libraries have no visible structure.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { Schema } from "./schema.ts";

/** The fields of a Zod definition that this library reads. */
export interface Definition {
  type: string;
  innerType?: Schema;
  defaultValue?: unknown;
  shape?: Record<string, Schema>;
  catchall?: Schema;
  valueType?: Schema;
  element?: Schema;
  items?: Schema[];
  rest?: Schema | null;
  options?: Schema[];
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
  /** The schema that a lazy schema resolves to. */
  innerType?: Schema;
  /** The schema that this one was derived from, for example by `refine`. */
  parent?: Schema;
}

function internals(schema: unknown): Internals | undefined {
  return (schema as { _zod?: Internals } | null | undefined)?._zod;
}

/** The definition of a Zod schema. */
export function definitionOf(schema: unknown): Definition | undefined {
  return internals(schema)?.def;
}

/** Removes wrappers such as `optional`, `default` and `lazy`. */
export function unwrap(schema: Schema): Schema {
  const inner = definitionOf(schema)?.innerType ?? internals(schema)?.innerType;
  return inner ? unwrap(inner) : schema;
}

/** The schema of a field or element; `undefined` if parsing would drop it. */
export function childSchema(def: Definition, key: string): Schema | undefined {
  if (def.shape && Object.hasOwn(def.shape, key)) return def.shape[key];
  const child = def.items?.[Number(key)] ?? def.rest ?? def.element ??
    def.valueType ?? def.catchall;
  return definitionOf(child)?.type === "never" ? undefined : child;
}

/** Whether the definition describes a container of the same kind as `value`. */
export function describesContainer(def: Definition, value: unknown): boolean {
  return Array.isArray(value)
    ? def.type === "array" || def.type === "tuple"
    : isRecord(value) && (def.type === "object" || def.type === "record");
}

/** A Zod schema and all schemas inside it, in a repeatable order. */
export function allSchemas(root: unknown): Set<unknown> {
  const found = new Set([root]);
  for (const schema of found) {
    const { def, innerType, parent } = internals(schema) ?? {};
    if (!def) continue;
    const children = [
      [parent, innerType, def.innerType, def.in, def.out, def.left, def.right],
      [def.catchall, def.valueType, def.element, def.rest],
      Object.values(def.shape ?? {}),
      def.items,
      def.options,
    ];
    for (const child of children.flat()) if (child) found.add(child);
  }
  return found;
}
