/**
 * The corrections that `denobridge check --fix` stores beside a script.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { JsonObject } from "./json_schema.ts";
import { childOf } from "./values.ts";

/** The content of a `NAME.fixes.json` file. */
export interface Fixes {
  /** Whether the resource has passed `denobridge check --probe`. */
  verified?: boolean;
  /** Schema keywords by the path of a prop or output, such as `rules.port`. */
  keywords?: Record<string, Record<string, unknown>>;
  /** Options of a `RestResource`. */
  options?: Record<string, unknown>;
}

/** Adds the stored keywords to an exported schema. The script's own keywords win. */
export function addKeywords(schema: unknown, fixes: Fixes | undefined): void {
  for (const [path, keywords] of Object.entries(fixes?.keywords ?? {})) {
    for (const field of fieldsAt(schema, path.split("."))) {
      mergeKeywords(field, keywords);
    }
  }
}

/** Like {@linkcode addKeywords}, but also covers the fields under `sensitive`. */
export function addKeywordsWithSensitive(
  schema: JsonObject | undefined,
  fixes: Fixes | undefined,
): void {
  addKeywords(schema, fixes);
  addKeywords(childOf(schema?.properties, "sensitive"), fixes);
}

function mergeKeywords(field: JsonObject, keywords: JsonObject): void {
  for (const [name, value] of Object.entries(keywords)) {
    if (name === "x-equality") {
      field[name] = [...new Set([field[name] ?? [], value].flat())];
    } else {
      field[name] ??= value;
    }
  }
}

/** Looks through collections and unions, but not references, which other fields share. */
function fieldsAt(schema: unknown, path: string[]): JsonObject[] {
  if (!isRecord(schema)) return [];
  if (path.length === 0) return [schema];

  const { properties, items, additionalProperties, allOf, anyOf, oneOf } =
    schema;
  const inner = [items, additionalProperties, allOf, anyOf, oneOf].flat();
  return [
    ...fieldsAt(childOf(properties, path[0]), path.slice(1)),
    ...inner.flatMap((part) => fieldsAt(part, path)),
  ];
}
