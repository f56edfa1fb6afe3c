/**
 * Finds misspelt and misplaced options. Deno runs scripts without a type check.
 *
 * @module
 */

import { isRecord } from "../values/values.ts";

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

/** An option that has no effect. */
export interface UnknownOption {
  path: string;
  /** The valid option whose name differs by at most one letter. */
  suggestion?: string;
}

/** A problem in a script. A misspelling fails the author's commands. */
export type Problem = string | { misspelling: string };

/**
 * Returns the keys of `options` that are not in `validNames`. Prepends `prefix`
 * to each, so that a nested option is reported by its full path.
 */
export function findUnknownOptions(
  options: unknown,
  validNames: readonly string[],
  prefix = "",
): UnknownOption[] {
  if (!isRecord(options)) return [];

  const unknownNames = Object.keys(options).filter((name) =>
    !validNames.includes(name)
  );
  return unknownNames.map((name) => ({
    path: prefix + name,
    suggestion: validNames.find((valid) => isMisspelling(name, valid)),
  }));
}

/** Throws if `object` has a field that is not in `validNames`. */
export function rejectUnknownNames(
  noun: "method" | "option",
  object: object,
  validNames: readonly string[],
): void {
  const name = findUnknownOptions(object, validNames)[0]?.path;
  if (name === undefined) return;

  throw new TypeError(
    `Unknown ${noun} \`${name}\`. The ${noun}s are: ${validNames.join(", ")}`,
  );
}

/**
 * Whether two names differ by at most one letter, or by two swapped ones.
 * Ignores case and separators.
 */
function isMisspelling(...names: [string, string]): boolean {
  const [left, right] = names.map((name) =>
    name.toLowerCase().replace(/[-_]/g, "")
  );

  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;

  const matchesAfter = (leftCount: number, rightCount: number): boolean =>
    left.slice(start + leftCount) === right.slice(start + rightCount);
  const isSwapped = left[start] === right[start + 1] &&
    left[start + 1] === right[start] && matchesAfter(2, 2);

  return isSwapped || matchesAfter(1, 1) || matchesAfter(1, 0) ||
    matchesAfter(0, 1);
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

/** Describes an unknown option. `place` starts the message. */
export function describeUnknownOption(
  { path, suggestion }: UnknownOption,
  place = "",
): Problem {
  const message = `${place}the option \`${path}\` is unknown and has no effect`;
  if (suggestion === undefined) return message;

  return { misspelling: `${message}\nhint: did you mean \`${suggestion}\`?` };
}

/** Splits problems into the fields of `x-component`. */
export function splitProblems(
  problems: Problem[],
): { warnings: string[]; misspellings: string[] } {
  return {
    warnings: problems.filter((problem) => typeof problem === "string"),
    misspellings: problems.flatMap((problem) =>
      typeof problem === "string" ? [] : problem.misspelling
    ),
  };
}
