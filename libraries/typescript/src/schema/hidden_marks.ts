/**
 * Marks a value whose export omits its parts, such as a `Map`, if one of them
 * is a secret.
 *
 * @module
 */

import type { JsonObject } from "../json_schema.ts";
import { isContainer, toRecord } from "../values/values.ts";
import { GROUP_NAMES, hasSecretMark } from "./secret_marks.ts";
import { collectSchemas, getDefinition, getMetadata } from "./zod_structure.ts";

/** The keywords with which an export describes the parts of a value. */
const PART_KEYWORDS = [
  "$ref",
  "additionalProperties",
  "allOf",
  "anyOf",
  "items",
  "oneOf",
  "prefixItems",
  "properties",
];

/** Applies the marks inside a Zod schema to its export. */
export function markOpaqueZod(schema: unknown, exported: JsonObject): void {
  if (!isOpaque(exported)) return;

  const isSecret = [...collectSchemas(schema)].some((part) =>
    hasSecretMark(getMetadata(part as object)) ||
    hasGroup(getDefinition(part)?.shape)
  );
  if (isSecret) exported["x-sensitive"] ??= true;
}

/** Applies the marks inside a Valibot schema to its export. */
export function markOpaqueValibot(schema: unknown, exported: JsonObject): void {
  if (!isOpaque(exported)) return;

  // Schemas and actions are plain objects. The loop also visits those that it adds.
  const parts = new Set([schema]);
  for (const part of parts) {
    const { entries, metadata, "~standard": _, ...fields } = toRecord(part);
    if (hasSecretMark(toRecord(metadata)) || hasGroup(entries)) {
      exported["x-sensitive"] ??= true;
    }

    const children = [fields, toRecord(entries)].flatMap(Object.values).flat();
    for (const child of children.filter(isContainer)) parts.add(child);
  }
}

function isOpaque(exported: JsonObject): boolean {
  return !hasSecretMark(exported) &&
    !PART_KEYWORDS.some((keyword) => keyword in exported);
}

function hasGroup(fields: unknown): boolean {
  return Object.keys(toRecord(fields)).some((name) =>
    GROUP_NAMES.includes(name)
  );
}
