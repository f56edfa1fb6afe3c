/**
 * Finds misspelt and misplaced options. Deno runs scripts without a type check.
 *
 * @module
 */

import { isRecord } from "../errors/diagnostics.ts";

/** The options that every kind of component accepts. */
export const COMPONENT_OPTIONS = [
  "concurrent",
  "configure",
  "deprecated",
  "description",
  "exactIntegers",
  "isolated",
  "name",
] as const;

/**
 * Returns the keys of `options` that are not in `validNames`. Prepends `prefix`
 * to each, so that a nested option is reported by its full path.
 */
export function findUnknownOptions(
  options: unknown,
  validNames: readonly string[],
  prefix = "",
): string[] {
  if (!isRecord(options)) return [];

  const unknownNames = Object.keys(options).filter((name) =>
    !validNames.includes(name)
  );
  return unknownNames.map((name) => prefix + name);
}

/** The options that only `true` enables. */
const BOOLEAN_OPTIONS = ["alwaysPlan", "concurrent", "find"];

/** Returns a warning for each flag in `options` that is not a boolean. */
export function getFlagWarnings(options: object): string[] {
  const invalidNames = BOOLEAN_OPTIONS.filter((name) =>
    typeof (Reflect.get(options, name) ?? false) !== "boolean"
  );
  return invalidNames.map((name) =>
    `the option \`${name}\` has no effect; set it to \`true\` or \`false\``
  );
}

/** Returns the warning for an unknown option. */
export function formatUnknownOption(path: string): string {
  return `the option \`${path}\` is unknown and has no effect`;
}
