/**
 * Keywords that a Zod schema implies but that its JSON Schema would lack.
 *
 * @module
 */

import type { Direction } from "./json_schema.ts";
import { parse, type Schema } from "./schema.ts";
import { definitionOf, metadataOf } from "./zod_structure.ts";

/** Returns the keywords to add to a schema that does not set them itself. */
export function impliedKeywords(
  schema: Schema,
  direction: Direction,
): [string, unknown][] {
  const keywords = pipeKeywords(schema);

  // Inputs that reach the script as the same string are no change.
  if (direction === "input" && rewritesStrings(schema)) {
    const equals = (left: unknown, right: unknown): Promise<boolean> =>
      parseToSameString(schema, left, right);
    keywords.push(["x-equality", equals]);
  }

  return keywords;
}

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

/** Zod describes one end of a pipe, but a mark on either end must count. */
function pipeKeywords(schema: Schema): [string, unknown][] {
  const def = definitionOf(schema);
  if (!def?.in || !def.out) return [];

  const keywords: [string, unknown][] = [];
  for (const end of [def.in, def.out]) {
    const metadata = Object.entries(metadataOf(end));
    const extensions = metadata.filter(([name]) => name.startsWith("x-"));
    keywords.push(...extensions, ...pipeKeywords(end));
  }

  return keywords;
}

/**
 * Whether a schema changes strings, with a transform or a check like `trim`.
 */
function rewritesStrings(schema: Schema): boolean {
  const def = definitionOf(schema);
  if (def === undefined) return false;

  const isStringPipe = definitionOf(def.in)?.type === "string";
  if (isStringPipe) return true;
  if (def.type !== "string") return false;

  const checks = def.checks ?? [];
  return checks.some((check) => definitionOf(check)?.check === "overwrite");
}
