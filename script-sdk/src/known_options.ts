/**
 * Finds misspelt and misplaced options. Deno runs scripts without a type check.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";

/** The options that every kind of component accepts. */
export const COMPONENT_OPTIONS = [
  "concurrent",
  "configure",
  "deprecated",
  "description",
  "exactIntegers",
  "name",
] as const;

/** Returns the paths of the fields of `options` that are not `known`. */
export function unknownOptions(
  options: unknown,
  known: readonly string[],
  prefix = "",
): string[] {
  if (!isRecord(options)) return [];

  const unknown = Object.keys(options).filter((name) => !known.includes(name));
  return unknown.map((name) => prefix + name);
}

/** Returns the warning for an unknown option. */
export function unknownOptionWarning(path: string): string {
  return `the option \`${path}\` is unknown and has no effect`;
}
