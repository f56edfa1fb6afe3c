/**
 * Restores the keywords that an exporter omits. An export describes only one
 * end of a transform, but a keyword at any step must count.
 *
 * @module
 */

import type { JsonObject } from "../json_schema.ts";
import { hasSecretMark } from "./secret_marks.ts";
import { getAtPath, isRecord, toArray, toRecord } from "../values/values.ts";

const SENSITIVE = "x-sensitive";
const BRANCH_KEYWORDS = ["allOf", "anyOf", "oneOf"];

/** Returns the `x-` keywords of a schema or of a library's metadata. */
export function getExtensions(keywords: unknown): [string, unknown][] {
  const entries = Object.entries(toRecord(keywords));
  return entries.filter(([name]) => name.startsWith("x-"));
}

/** Copies missing `x-` keywords from the same positions of another export. */
export function copyExtensions(target: unknown, source: unknown): void {
  if (!isRecord(target) || !isRecord(source)) return;

  for (const [name, value] of getExtensions(source)) target[name] ??= value;

  for (const name of ["items", "additionalProperties"]) {
    copyExtensions(target[name], source[name]);
  }
  for (
    const name of ["$defs", "properties", "prefixItems", ...BRANCH_KEYWORDS]
  ) {
    for (const [key, child] of Object.entries(target[name] ?? {})) {
      copyExtensions(child, getAtPath(source, [name, key]));
    }
  }
}

/**
 * Marks the values in `target` that another export of the same schema marks as
 * sensitive. If a transform moves a secret, marks each value that may hold it.
 */
export function copySensitiveMarks(
  target: JsonObject,
  source: JsonObject,
): void {
  const visited = new Map<JsonObject, Set<JsonObject>>();

  function copy(to: JsonObject, from: JsonObject): void {
    // A recursive schema leads back to the same pair.
    const seen = visited.get(to) ?? new Set();
    if (seen.has(from) || !containsMark(from, source)) return;
    visited.set(to, seen.add(from));

    const targets = expand(to, target);
    const sources = expand(from, source);
    if (targets.some(hasSecretMark)) return;

    const children = targets.flatMap(getChildren);
    if (sources.some(hasSecretMark)) return mark(to);

    const sourceChildren = sources.flatMap(getChildren);
    const sourceKeys = new Set(sourceChildren.map(([key]) => key));
    const unmatched = children.filter(([key]) => !sourceKeys.has(key));

    for (const [key, sourceChild] of sourceChildren) {
      if (!containsMark(sourceChild, source)) continue;

      const matches = children.filter(([other]) => other === key);
      for (const [, child] of matches) copy(child, sourceChild);
      if (matches.length > 0) continue;

      // The transform renames the field, or changes the type of its parent.
      if (children.length === 0) mark(to);
      for (const [, child] of unmatched) mark(child);
    }
  }

  copy(target, source);
}

function mark(schema: JsonObject): void {
  schema[SENSITIVE] ??= true;
}

/** Whether a schema marks its value, or any part of it, as sensitive. */
function containsMark(schema: JsonObject, root: JsonObject): boolean {
  // Iterating over a set also visits the entries that the loop adds.
  const schemas = new Set([schema]);
  for (const next of schemas) {
    const parts = expand(next, root);
    if (parts.some(hasSecretMark)) return true;

    for (const [, child] of parts.flatMap(getChildren)) schemas.add(child);
  }

  return false;
}

/** Returns a schema with its branches and the targets of its references. */
function expand(schema: JsonObject, root: JsonObject): JsonObject[] {
  const parts = new Set([schema]);
  for (const part of parts) {
    const branches = BRANCH_KEYWORDS.flatMap((name) => toArray(part[name]));
    for (const other of [resolve(part.$ref, root), ...branches]) {
      if (isRecord(other)) parts.add(other);
    }
  }

  return [...parts];
}

/** Returns the target of a reference such as `#/$defs/Rule`. */
function resolve($ref: unknown, root: JsonObject): unknown {
  if (typeof $ref !== "string") return undefined;

  const steps = decodeURIComponent($ref).split("/").slice(1);
  const keys = steps.map((step) =>
    step.replaceAll("~1", "/").replaceAll("~0", "~")
  );
  return getAtPath(root, keys);
}

/** Returns the schemas of the fields and elements, each with a unique key. */
function getChildren(schema: JsonObject): [string, JsonObject][] {
  const children: [string, JsonObject][] = [];

  for (const name of ["items", "additionalProperties"]) {
    const child = schema[name];
    if (isRecord(child)) children.push([name, child]);
  }
  for (const name of ["properties", "prefixItems"]) {
    for (const [key, child] of Object.entries(schema[name] ?? {})) {
      if (isRecord(child)) children.push([`${name}/${key}`, child]);
    }
  }

  return children;
}
