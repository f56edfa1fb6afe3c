/**
 * The corrections that `denobridge check --fix` stores beside a script.
 *
 * @module
 */

import {
  type Direction,
  type JsonObject,
  toJsonSchema,
} from "../json_schema.ts";
import type { Schema } from "../schema/schema.ts";
import type { SchemaFunctions } from "../schema/schema_functions.ts";
import { ensureArray, getChild, isRecord } from "../values/values.ts";

/** The content of a `NAME.fixes.json` file. */
export interface Fixes {
  /** Whether the resource has passed `denobridge check --probe`. */
  verified?: boolean;
  /** The paths of the props that a passed probe did not exercise. */
  untested?: string[];
  /** Schema keywords by the path of a prop or output, such as `rules.port`. */
  keywords?: Record<string, Record<string, unknown>>;
  /** Options of a `RestResource`. */
  options?: Record<string, unknown>;
}

/**
 * Adds each entry of `fixes.keywords` to the field at its dotted path in a JSON
 * Schema, in place. Keywords that the schema already sets take precedence.
 */
export function addKeywords(schema: unknown, fixes: Fixes | undefined): void {
  const keywordsByPath = fixes?.keywords ?? {};

  for (const [path, keywords] of Object.entries(keywordsByPath)) {
    for (const field of findFieldSchemas(schema, path.split("."))) {
      mergeKeywords(field, keywords);
    }
  }
}

/**
 * Converts a schema to JSON Schema and adds `fixes.keywords`, whose paths may
 * also name fields under `sensitive`. Returns `undefined` if there is no schema
 * or its library cannot convert it. The schema's functions are registered in
 * `functions`.
 */
export function exportWithFixes(
  schema: Schema | undefined,
  direction: Direction,
  fixes: Fixes | undefined,
  functions?: SchemaFunctions,
): JsonObject | undefined {
  if (!schema) return undefined;

  const exported = toJsonSchema(schema, direction, functions);
  const sensitive = getChild(exported?.properties, "sensitive");

  addKeywords(exported, fixes);
  addKeywords(sensitive, fixes);
  return exported;
}

/**
 * Adds the keywords that `field` lacks. `x-equality` is a list of rules, so it
 * becomes the union of both lists.
 */
function mergeKeywords(field: JsonObject, keywords: JsonObject): void {
  for (const [name, value] of Object.entries(keywords)) {
    if (name === "x-equality") {
      const ownRules = ensureArray(field[name] ?? []);
      const rules = new Set([...ownRules, ...ensureArray(value)]);
      field[name] = [...rules];
    } else {
      field[name] ??= value;
    }
  }
}

/**
 * Finds every schema of the field at `path`, such as `["rules", "port"]`. Skips
 * `$ref`, because a change to its target would affect other fields too.
 */
function findFieldSchemas(schema: unknown, path: string[]): JsonObject[] {
  if (!isRecord(schema)) return [];
  if (path.length === 0) return [schema];

  const [name, ...rest] = path;
  const property = getChild(schema.properties, name);
  const matches = findFieldSchemas(property, rest);

  // Paths have no segment for an element or a union branch, so search those
  // with the whole path.
  const { items, additionalProperties, allOf, anyOf, oneOf } = schema;
  const nested = [items, additionalProperties, allOf, anyOf, oneOf];
  for (const subschema of nested.flatMap(ensureArray)) {
    matches.push(...findFieldSchemas(subschema, path));
  }

  return matches;
}
