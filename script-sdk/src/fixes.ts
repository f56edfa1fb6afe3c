/**
 * The corrections that `denobridge check --fix` stores beside a script.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import {
  type Direction,
  type JsonObject,
  toJsonSchema,
} from "./json_schema.ts";
import type { Schema } from "./schema.ts";
import { ensureArray, getChild } from "./values.ts";

/** The content of a `NAME.fixes.json` file. */
export interface Fixes {
  /** Whether the resource has passed `denobridge check --probe`. */
  verified?: boolean;
  /** Schema keywords by the path of a prop or output, such as `rules.port`. */
  keywords?: Record<string, Record<string, unknown>>;
  /** Options of a `RestResource`. */
  options?: Record<string, unknown>;
}

/**
 * Adds the stored keywords to an exported schema. The script's own keywords
 * win.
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
 * Exports a schema and adds the stored keywords, including those of the fields
 * under `sensitive`. Returns `undefined` if there is no schema to export.
 */
export function exportWithFixes(
  schema: Schema | undefined,
  direction: Direction,
  fixes: Fixes | undefined,
): JsonObject | undefined {
  if (!schema) return undefined;

  const exported = toJsonSchema(schema, direction);
  const sensitive = getChild(exported?.properties, "sensitive");

  addKeywords(exported, fixes);
  addKeywords(sensitive, fixes);
  return exported;
}

/** Adds the keywords that `field` lacks. Equality rules are combined. */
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
 * Finds the schemas of the field at `path`. Searches collections and unions,
 * but not references, which other fields share.
 */
function findFieldSchemas(schema: unknown, path: string[]): JsonObject[] {
  if (!isRecord(schema)) return [];
  if (path.length === 0) return [schema];

  const [name, ...rest] = path;
  const property = getChild(schema.properties, name);
  const fields = findFieldSchemas(property, rest);

  const { items, additionalProperties, allOf, anyOf, oneOf } = schema;
  const keywords = [items, additionalProperties, allOf, anyOf, oneOf];
  const subschemas = keywords.flatMap(ensureArray);
  for (const subschema of subschemas) {
    fields.push(...findFieldSchemas(subschema, path));
  }

  return fields;
}
