/**
 * Functions inside a schema: defaults and equality rules. JSON Schema cannot
 * hold a function, so it holds a name that denobridge passes to `evaluate`.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { JsonObject } from "./json_schema.ts";
import {
  canonicalJson,
  childOf,
  isContainer,
  sameJson,
  toRecord,
} from "./values.ts";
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
    const results = calls.map((call) => this.#call(call));
    return Promise.all(results);
  }

  /** Replaces the functions in an `x-equality` value with their names. */
  name(equality: unknown): unknown {
    if (Array.isArray(equality)) return equality.map((rule) => this.name(rule));
    if (typeof equality !== "function") return equality;

    let name = this.#comparisons.get(equality);
    if (name === undefined) {
      const equals = equality as Callback;
      name = this.#add((left, right) => compare(equals, left, right));
      this.#comparisons.set(equality, name);
    }

    return { function: name };
  }

  /** Runs `convert` and returns its JSON Schema, with names for functions. */
  extract(schema: unknown, convert: () => unknown): JsonObject {
    const exportSchema = (): JsonObject => this.#nameComparisons(convert());

    const isZod = definitionOf(schema) !== undefined;
    if (isZod) return this.#withoutZodDefaults(schema, exportSchema);

    const first = exportSchema();
    const second = exportSchema();
    this.#nameVaryingDefaults(first, second, exportSchema);
    return first;
  }

  #call(call: FunctionCall): unknown {
    const callback = this.#functions[Number(call.function)];
    if (!callback) {
      throw new Error(`The schema has no function "${call.function}".`);
    }

    return callback(...call.arguments);
  }

  /** Copies an exported schema, with names for its `x-equality` functions. */
  #nameComparisons(exported: unknown): JsonObject {
    if (!isRecord(exported)) return {};

    const replacer = (key: string, value: unknown): unknown =>
      key === "x-equality" ? this.name(value) : value;
    return JSON.parse(JSON.stringify(exported, replacer));
  }

  /**
   * Zod would call default functions, so they return placeholders meanwhile.
   */
  #withoutZodDefaults(
    root: unknown,
    exportSchema: () => JsonObject,
  ): JsonObject {
    const getters = this.#replaceZodDefaults(root);

    try {
      return JSON.parse(JSON.stringify(exportSchema()), liftPlaceholder);
    } finally {
      for (const [def, getter] of getters) {
        Object.defineProperty(def, "defaultValue", getter);
      }
    }
  }

  /**
   * Replaces default functions with placeholders, and returns their getters.
   */
  #replaceZodDefaults(root: unknown): Map<Definition, PropertyDescriptor> {
    const getters = new Map<Definition, PropertyDescriptor>();

    // Derived schemas can share a definition.
    const schemasByDefinition = Map.groupBy(allSchemas(root), definitionOf);
    for (const [def, [schema]] of schemasByDefinition) {
      if (!def) continue;

      const getter = Object.getOwnPropertyDescriptor(def, "defaultValue");
      if (!getter?.get) continue;

      // Named even if constant: names must not depend on permissions.
      const name = this.#add(() => def.defaultValue);
      if (!hasFunctionDefault(schema)) continue;

      const placeholder = { [DEFAULT_FUNCTION]: name };
      getters.set(def, getter);
      Object.defineProperty(def, "defaultValue", { value: placeholder });
    }

    return getters;
  }

  /**
   * Names the defaults that differ between two exports of a schema, which is
   * the only sign of a function in libraries other than Zod.
   */
  #nameVaryingDefaults(
    first: unknown,
    second: unknown,
    exportAgain: Callback,
  ): void {
    if (!isContainer(first)) return;

    for (const [key, firstChild] of Object.entries(first)) {
      const secondChild = childOf(second, key);
      const exportChild = (): unknown => childOf(exportAgain(), key);

      if (key !== "default") {
        this.#nameVaryingDefaults(firstChild, secondChild, exportChild);
        continue;
      }

      const name = this.#add(exportChild);
      if (!sameJson(firstChild, secondChild)) {
        Reflect.deleteProperty(first, key);
        Reflect.set(first, DEFAULT_FUNCTION, name);
      }
    }
  }

  /** Registers a function and returns its name, which is its index. */
  #add(callback: Callback): string {
    const name = String(this.#functions.length);
    this.#functions.push(callback);
    return name;
  }
}

/** Calls a script's equality function. An error counts as a difference. */
async function compare(
  equals: Callback,
  left: unknown,
  right: unknown,
): Promise<boolean> {
  try {
    return Boolean(await equals(left, right));
  } catch (error) {
    // A malformed value on the server is drift; it must not block a plan.
    console.warn("An x-equality function failed:", error);
    return false;
  }
}

/** A JSON reviver that turns a placeholder in `default` into a keyword. */
function liftPlaceholder(_key: string, schema: unknown): unknown {
  const placeholder = childOf(schema, "default");
  const name = childOf(placeholder, DEFAULT_FUNCTION);
  if (!name) return schema;

  const { default: _, ...keywords } = toRecord(schema);
  return { ...keywords, ...toRecord(placeholder) };
}

/**
 * Zod hides both constants and functions behind one getter. It copies a
 * constant, and that is the only way to tell it from a function that happens
 * to return the same value twice, such as today's date.
 */
function hasFunctionDefault(schema: unknown): boolean {
  try {
    const first = readDefault(schema);
    const second = readDefault(schema);
    if (!sameJson(first.value, second.value)) return true;

    // `() => []` is the usual way to write a constant that is not shared.
    const json = canonicalJson(first.value);
    if (json === "[]" || json === "{}") return false;

    // The lack of a copy only counts if this version of Zod copies constants.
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

  Array.isArray = (item): item is unknown[] => {
    tested.push(item);
    return isArray(item);
  };

  let value: unknown;
  try {
    value = definitionOf(schema)?.defaultValue;
  } finally {
    Array.isArray = isArray;
  }

  const copied = tested.length > 0 && sameJson(tested[0], value);
  return { value, copied };
}
