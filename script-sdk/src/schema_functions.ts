/**
 * Functions inside a schema: defaults and equality rules. JSON Schema cannot
 * hold a function, so it holds a name that denobridge passes to `evaluate`.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { JsonObject } from "./json_schema.ts";
import { canonicalJson, childOf, isContainer, sameJson } from "./values.ts";
import { allSchemas, type Definition, definitionOf } from "./zod_structure.ts";

/** One call in an `evaluate` request. */
export interface FunctionCall {
  function: string;
  arguments: unknown[];
}

type Callback = (...values: unknown[]) => unknown;

const DEFAULT_FUNCTION = "x-default-function";

/** The functions of a component's schemas, by name. */
export class SchemaFunctions {
  readonly #functions: Callback[] = [];
  readonly #comparisons = new Map<unknown, string>();

  /** Calls functions by name. */
  evaluate(calls: readonly FunctionCall[]): Promise<unknown[]> {
    return Promise.all(calls.map((call) => {
      const callback = this.#functions[Number(call.function)];
      if (callback) return callback(...call.arguments);
      throw new Error(`The schema has no function "${call.function}".`);
    }));
  }

  /** Replaces the functions in an `x-equality` value with their names. */
  name(equality: unknown): unknown {
    if (Array.isArray(equality)) return equality.map((rule) => this.name(rule));
    if (typeof equality !== "function") return equality;
    const name = this.#comparisons.get(equality) ??
      this.#add(async (left, right) => {
        try {
          return Boolean(await equality(left, right));
        } catch (error) {
          // A malformed value on the server is drift; it must not block a plan.
          console.warn("An x-equality function failed:", error);
          return false;
        }
      });
    this.#comparisons.set(equality, name);
    return { function: name };
  }

  /** Runs `convert` and returns its JSON Schema, with names for functions. */
  extract(schema: unknown, convert: () => unknown): JsonObject {
    const write = (): JsonObject => {
      const written = convert();
      const named = (key: string, value: unknown) =>
        key === "x-equality" ? this.name(value) : value;
      return isRecord(written)
        ? JSON.parse(JSON.stringify(written, named))
        : {};
    };
    if (definitionOf(schema)) return this.#withoutZodDefaults(schema, write);
    const written = write();
    this.#nameVaryingDefaults(written, write(), write);
    return written;
  }

  /** Zod would call default functions, so they return placeholders meanwhile. */
  #withoutZodDefaults(root: unknown, write: () => JsonObject): JsonObject {
    const getters = new Map<Definition, PropertyDescriptor>();
    // Derived schemas can share a definition.
    const schemas = Map.groupBy(allSchemas(root), definitionOf);
    for (const [def, [schema]] of schemas) {
      const own = def && Object.getOwnPropertyDescriptor(def, "defaultValue");
      if (!def || !own?.get) continue;
      // Named even if constant: names must not depend on permissions.
      const name = this.#add(() => def.defaultValue);
      if (!hasFunctionDefault(schema)) continue;
      getters.set(def, own);
      const value = { [DEFAULT_FUNCTION]: name };
      Object.defineProperty(def, "defaultValue", { value });
    }
    try {
      return JSON.parse(JSON.stringify(write()), (_, part) => {
        if (!childOf(childOf(part, "default"), DEFAULT_FUNCTION)) return part;
        const { default: placeholder, ...keywords } = part;
        return { ...keywords, ...placeholder };
      });
    } finally {
      for (const [def, own] of getters) {
        Object.defineProperty(def, "defaultValue", own);
      }
    }
  }

  /** In other libraries, a function shows as a default that varies. */
  #nameVaryingDefaults(part: unknown, again: unknown, fresh: Callback): void {
    if (!isContainer(part)) return;
    for (const [key, child] of Object.entries(part)) {
      const next = () => childOf(fresh(), key);
      if (key !== "default") {
        this.#nameVaryingDefaults(child, childOf(again, key), next);
        continue;
      }
      const name = this.#add(next);
      if (sameJson(child, childOf(again, key))) continue;
      Reflect.deleteProperty(part, key);
      Reflect.set(part, DEFAULT_FUNCTION, name);
    }
  }

  #add(callback: Callback): string {
    return String(this.#functions.push(callback) - 1);
  }
}

/**
 * Zod hides both constants and functions behind one getter. It copies a
 * constant, and that is the only way to tell it from a function that happens
 * to return the same value twice, such as today's date.
 */
function hasFunctionDefault(schema: unknown): boolean {
  try {
    const first = readDefault(schema);
    if (!sameJson(first.value, readDefault(schema).value)) return true;
    // `() => []` is the usual way to write a constant that is not shared.
    if (["[]", "{}"].includes(canonicalJson(first.value) ?? "")) return false;
    const constant = (schema as { default?: Callback }).default?.(0);
    return !first.copied && readDefault(constant).copied;
  } catch {
    // For example, the function needs a permission.
    return true;
  }
}

/** Reads a default, and observes the type test with which Zod starts a copy. */
function readDefault(schema: unknown): { value: unknown; copied: boolean } {
  const { isArray } = Array;
  const tested: unknown[] = [];
  let value: unknown;
  Array.isArray = (
    item,
  ): item is unknown[] => (tested.push(item), isArray(item));
  try {
    value = definitionOf(schema)?.defaultValue;
  } finally {
    Array.isArray = isArray;
  }
  return { value, copied: tested.length > 0 && sameJson(tested[0], value) };
}
