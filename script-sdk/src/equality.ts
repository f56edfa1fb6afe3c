/**
 * The built-in `x-equality` rules that compare strings.
 *
 * @module
 */

import { toCanonicalJson } from "./values.ts";

/** Converts the strings that an `x-equality` rule equates to one value. */
const NORMAL_FORMS: Record<string, (text: string) => unknown> = {
  "case-insensitive": (text) => text.toLowerCase(),
  json: (text) => toCanonicalJson(JSON.parse(text)),
  timestamp: (text) => new Date(text).toISOString(),
};

/** Whether two strings have the same normal form under an `x-equality` rule. */
export function areEqualByRule(
  rule: string,
  left: string,
  right: string,
): boolean {
  const normalize = NORMAL_FORMS[rule];
  if (normalize === undefined) return false;

  try {
    return normalize(left) === normalize(right);
  } catch {
    // One of the strings is not valid JSON, or not a timestamp.
    return false;
  }
}
