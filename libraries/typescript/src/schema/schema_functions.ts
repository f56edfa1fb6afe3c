/**
 * Functions inside a schema: defaults and equality rules. JSON Schema cannot
 * hold a function, so it holds a name that denobridge passes to `evaluate`.
 *
 * @module
 */

import type { JsonObject } from "../json_schema.ts";
import {
  getChild,
  isContainer,
  isRecord,
  isSameJson,
  toCanonicalJson,
  toRecord,
} from "../values/values.ts";
import {
  collectSchemas,
  type Definition,
  getDefinition,
} from "./zod_structure.ts";

/** One call in an `evaluate` request. */
export interface FunctionCall {
  function: string;
  arguments: unknown[];
}

type Callback = (...values: unknown[]) => unknown;

const DEFAULT_FUNCTION = "x-default-function";

/**
 * Set while the library calls a default to find out whether it is a constant.
 * The schema collector then throws if the default reads a variable.
 */
const PROBING_DEFAULT = Symbol.for("denobridge.probingDefault");
Reflect.set(globalThis, PROBING_DEFAULT, false);

/** The functions of a component's schemas, by name. */
export class SchemaFunctions {
  readonly #functions: Callback[] = [];
  readonly #comparisons = new Map<unknown, string>();
  /** The dotted names of the props whose default functions the export lacks. */
  readonly #droppedDefaults = new Set<string>();

  /** Calls functions by name. */
  evaluate(calls: readonly FunctionCall[]): Promise<unknown[]> {
    const results = calls.map((call) => this.#call(call));
    return Promise.all(results);
  }

  /**
   * Registers each function in an `x-equality` rule or list of rules, and
   * replaces it with a reference such as `{ function: "0" }`.
   */
  nameEquality(equality: unknown): unknown {
    if (Array.isArray(equality)) {
      return equality.map((rule) => this.nameEquality(rule));
    }
    if (typeof equality !== "function") return equality;

    // A function keeps its name when a schema is exported again.
    let name = this.#comparisons.get(equality);
    if (name === undefined) {
      const equals = equality as Callback;
      name = this.#add((left, right) => tryEquals(equals, left, right));
      this.#comparisons.set(equality, name);
    }

    return { function: name };
  }

  /**
   * Exports `schema` as JSON Schema by calling `convert`. Registers its default
   * and equality functions, and replaces them with their names.
   */
  extract(schema: unknown, convert: () => unknown): JsonObject {
    const exportSchema = (): JsonObject => this.#nameComparisons(convert());

    const isZod = getDefinition(schema) !== undefined;
    if (isZod) return this.#exportWithPlaceholders(schema, exportSchema);

    // Other libraries call a default function during the export, so the only
    // sign of one is a default that differs between two exports.
    const first = exportSchema();
    const second = exportSchema();
    this.#nameVaryingDefaults(first, second, exportSchema);
    return first;
  }

  /**
   * Records the default function of a Zod subschema if its exported `keywords`
   * lack it. Zod omits a default that follows a transform, because the value is
   * not an input. Only works during {@linkcode SchemaFunctions.extract}.
   */
  checkDefault(schema: unknown, keywords: JsonObject, path: unknown[]): void {
    const placeholder = getDefinition(schema)?.defaultValue;
    const name = getChild(placeholder, DEFAULT_FUNCTION);
    if (name === undefined) return;

    const exportedName = getChild(keywords.default, DEFAULT_FUNCTION);
    if (exportedName === name) return;

    // Write-only props are never stored, and the root is not a prop.
    const fields = getFieldNames(path);
    if (fields.length === 0 || fields[0] === "writeOnly") return;

    this.#droppedDefaults.add(fields.join("."));
  }

  /** Returns a warning for each default that a resource cannot store. */
  getDefaultWarnings(): string[] {
    return [...this.#droppedDefaults].map((name) =>
      `the default of \`${name}\` follows a transform, so it is not stored and its function runs again in every call\n` +
      "hint: use `.prefault(fn)` instead of `.default(fn)`, and return the value before the transform"
    );
  }

  /** Calls one function. Throws if its name is not registered. */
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
      key === "x-equality" ? this.nameEquality(value) : value;
    return JSON.parse(JSON.stringify(exported, replacer));
  }

  /**
   * Exports a Zod schema while its default functions return placeholders,
   * because Zod would otherwise call them.
   */
  #exportWithPlaceholders(
    root: unknown,
    exportSchema: () => JsonObject,
  ): JsonObject {
    const originalGetters = this.#replaceZodDefaults(root);

    try {
      const json = JSON.stringify(exportSchema());
      return JSON.parse(json, liftPlaceholder);
    } finally {
      for (const [def, getter] of originalGetters) {
        Object.defineProperty(def, "defaultValue", getter);
      }
    }
  }

  /**
   * Registers the defaults in a Zod schema, and overwrites each default
   * function with a placeholder such as `{ "x-default-function": "0" }`.
   * Returns the original `defaultValue` getters, which the caller must restore.
   */
  #replaceZodDefaults(root: unknown): Map<Definition, PropertyDescriptor> {
    const getters = new Map<Definition, PropertyDescriptor>();

    // Derived schemas can share a definition. Visit each definition only once.
    const schemas = collectSchemas(root);
    const schemasByDefinition = Map.groupBy(schemas, getDefinition);
    for (const [def, [schema]] of schemasByDefinition) {
      if (!def) continue;

      const getter = Object.getOwnPropertyDescriptor(def, "defaultValue");
      if (!getter?.get) continue;

      // Register constants too. Names are indexes that must be the same in
      // every process, but `hasFunctionDefault` can depend on permissions.
      const name = this.#add(() => def.defaultValue);
      if (!hasFunctionDefault(schema)) continue;

      const placeholder = { [DEFAULT_FUNCTION]: name };
      getters.set(def, getter);
      Object.defineProperty(def, "defaultValue", { value: placeholder });
    }

    return getters;
  }

  /**
   * Compares the same part of two exports. In `first`, replaces each `default`
   * that differs with the name of a function that computes a new value.
   * `exportAgain` returns that part of a fresh export.
   */
  #nameVaryingDefaults(
    first: unknown,
    second: unknown,
    exportAgain: Callback,
  ): void {
    if (!isContainer(first)) return;

    for (const [key, firstChild] of Object.entries(first)) {
      const secondChild = getChild(second, key);
      const exportChild = (): unknown => getChild(exportAgain(), key);

      if (key !== "default") {
        this.#nameVaryingDefaults(firstChild, secondChild, exportChild);
        continue;
      }

      // Register constants too, so that names do not depend on the comparison.
      const name = this.#add(exportChild);
      if (!isSameJson(firstChild, secondChild)) {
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

/** Returns the field names in a path such as `["properties", "a", "items"]`. */
function getFieldNames(path: unknown[]): unknown[] {
  const index = path.indexOf("properties");
  if (index === -1) return [];

  const [name, ...rest] = path.slice(index + 1);
  return [name, ...getFieldNames(rest)];
}

/** Calls a script's equality function. An error counts as a difference. */
async function tryEquals(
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

/**
 * A JSON reviver that turns `{ default: { "x-default-function": "0" } }` into
 * `{ "x-default-function": "0" }`.
 */
function liftPlaceholder(_key: string, schema: unknown): unknown {
  const placeholder = getChild(schema, "default");
  const name = getChild(placeholder, DEFAULT_FUNCTION);
  if (!name) return schema;

  const { default: _, ...keywords } = toRecord(schema);
  return { ...keywords, ...toRecord(placeholder) };
}

/**
 * Whether the default of a Zod schema is a function. Zod hides constants and
 * functions behind one getter, but copies only constants. The copy tells a
 * constant from a function that returns the same value twice, such as today's
 * date.
 */
function hasFunctionDefault(schema: unknown): boolean {
  Reflect.set(globalThis, PROBING_DEFAULT, true);

  try {
    const first = readDefault(schema);
    const second = readDefault(schema);
    if (!isSameJson(first.value, second.value)) return true;

    // `.default(process.env.NAME)` has a value only in the running script.
    if (first.value === undefined) return true;

    // `() => []` is the usual way to write a constant that is not shared.
    const json = toCanonicalJson(first.value);
    if (json === "[]" || json === "{}") return false;

    return !first.copied && copiesConstantDefaults(schema);
  } catch {
    // For example, the function needs a permission.
    return true;
  } finally {
    Reflect.set(globalThis, PROBING_DEFAULT, false);
  }
}

/**
 * Whether the version of Zod that created `schema` copies constant defaults.
 * Some versions copy nothing, so this tests a known constant.
 */
function copiesConstantDefaults(schema: unknown): boolean {
  const zodSchema = schema as { default?: Callback };
  const constantSchema = zodSchema.default?.(0);

  return readDefault(constantSchema).copied;
}

/** Reads the default of a Zod schema, and reports whether Zod copied it. */
function readDefault(schema: unknown): { value: unknown; copied: boolean } {
  const readValue = (): unknown => getDefinition(schema)?.defaultValue;
  const { result: value, checkedValues } = recordArrayChecks(readValue);

  // Zod starts a copy by checking whether the original is an array.
  const [original] = checkedValues;
  const copied = checkedValues.length > 0 && isSameJson(original, value);
  return { value, copied };
}

/**
 * Calls `callback`, and records the values that it passes to `Array.isArray`.
 *
 * Zod keeps the argument of `default()` in a closure, so its copy of a constant
 * can only be observed this way. `callback` must be synchronous, so that no
 * other task runs while `Array.isArray` is replaced.
 */
function recordArrayChecks<T>(
  callback: () => T,
): { result: T; checkedValues: unknown[] } {
  const originalIsArray = Array.isArray;
  const checkedValues: unknown[] = [];

  Array.isArray = (value): value is unknown[] => {
    checkedValues.push(value);
    return originalIsArray(value);
  };

  try {
    return { result: callback(), checkedValues };
  } finally {
    Array.isArray = originalIsArray;
  }
}
