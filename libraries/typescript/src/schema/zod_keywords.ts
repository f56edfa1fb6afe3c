/**
 * Keywords that a Zod schema implies but that its JSON Schema would lack.
 *
 * @module
 */

import type { Direction } from "../json_schema.ts";
import { getExtensions } from "./lost_keywords.ts";
import { parse, type Schema } from "./schema.ts";
import { getDefinition, getMetadata } from "./zod_structure.ts";

/**
 * Returns the `x-` keywords that a Zod schema implies, as name-value pairs:
 * those inside a pipe, and an equality rule for an input that rewrites strings.
 */
export function getImpliedKeywords(
  schema: Schema,
  direction: Direction,
): [string, unknown][] {
  const keywords = collectPipeKeywords(schema);

  // With `trim()`, for example, editing "a" to "a " must not plan an update.
  if (direction === "input" && rewritesStrings(schema)) {
    const equals = (left: unknown, right: unknown): Promise<boolean> =>
      parseToSameString(schema, left, right);
    keywords.push(["x-equality", equals]);
  }

  return keywords;
}

/** Whether two inputs are both valid, and parse to the same string. */
async function parseToSameString(
  schema: Schema,
  leftInput: unknown,
  rightInput: unknown,
): Promise<boolean> {
  const [left, right] = await Promise.all([
    parse({ schema, value: leftInput }),
    parse({ schema, value: rightInput }),
  ]);
  if (left.issues.length > 0 || right.issues.length > 0) return false;

  return typeof left.value === "string" && left.value === right.value;
}

/**
 * Collects the `x-` keywords of both ends of a pipe. Zod exports only one end,
 * but a keyword on either must count.
 */
function collectPipeKeywords(schema: Schema): [string, unknown][] {
  const def = getDefinition(schema);
  if (!def?.in || !def.out) return [];

  const keywords: [string, unknown][] = [];
  for (const end of [def.in, def.out]) {
    const extensions = getExtensions(getMetadata(end));
    keywords.push(...extensions, ...collectPipeKeywords(end));
  }

  return keywords;
}

/**
 * Whether a schema changes strings, with a transform or a check like `trim`.
 */
function rewritesStrings(schema: Schema): boolean {
  const def = getDefinition(schema);
  if (def === undefined) return false;

  // `z.string().transform(...)` is a pipe whose input is a string.
  const isStringPipe = getDefinition(def.in)?.type === "string";
  if (isStringPipe) return true;
  if (def.type !== "string") return false;

  // Zod implements `trim`, `toLowerCase` and the like as "overwrite" checks.
  const checks = def.checks ?? [];
  return checks.some((check) => getDefinition(check)?.check === "overwrite");
}
