/**
 * Keywords that a Zod schema implies but that its JSON Schema would lack.
 *
 * @module
 */

import type { Direction } from "./json_schema.ts";
import { parse, type Schema } from "./schema.ts";
import { definitionOf } from "./zod_structure.ts";

/** The keywords to add to a schema that does not set them itself. */
export function impliedKeywords(
  schema: Schema,
  direction: Direction,
): [string, unknown][] {
  const keywords = pipeKeywords(schema);
  if (direction === "input" && rewritesStrings(schema)) {
    // Inputs that reach the script as the same string are no change.
    keywords.push(["x-equality", async (...values: unknown[]) => {
      const [left, right] = await Promise.all(
        values.map((value) => parse({ schema, value })),
      );
      return typeof left.value === "string" &&
        left.issues.length + right.issues.length === 0 &&
        left.value === right.value;
    }]);
  }
  return keywords;
}

/** Zod describes one end of a pipe, but a mark on either end must count. */
function pipeKeywords(schema: Schema): [string, unknown][] {
  const def = definitionOf(schema);
  if (!def?.in || !def.out) return [];
  return [def.in, def.out].flatMap((end) => {
    const own = Object.entries((end as { meta?(): object }).meta?.() ?? {});
    return [
      ...own.filter(([name]) => name.startsWith("x-")),
      ...pipeKeywords(end),
    ];
  });
}

function rewritesStrings(schema: Schema): boolean {
  const def = definitionOf(schema);
  const overwrites = (check: unknown) =>
    definitionOf(check)?.check === "overwrite";
  return definitionOf(def?.in)?.type === "string" ||
    def?.type === "string" && def.checks?.some(overwrites) === true;
}
