/**
 * The built-in `x-equality` rules, for REST resources and the test helpers. The
 * plugin passes the same `tests/equality_vectors.json`.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { SchemaCursor } from "./schema_cursor.ts";
import { parseTimestamp } from "./timestamp.ts";
import { isContainer, isEmpty, isSameJson, toCanonicalJson } from "./values.ts";

/**
 * Converts the strings that an `x-equality` rule equates to one value. Returns
 * `undefined` for a string that the rule does not apply to.
 */
const NORMAL_FORMS: Record<string, (text: string) => unknown> = {
  "case-insensitive": (text) => text.normalize().toLowerCase(),
  json: normalizeJson,
  timestamp: parseTimestamp,
};

/** Captures the sign, integer, fraction and exponent of a JSON number. */
const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i;

/**
 * Whether two values are equal as a whole. If not, their fields or elements may
 * still be. `rules` are those of `schema` and of the enclosing values.
 */
export function areEquivalent(
  schema: SchemaCursor,
  rules: unknown[],
  left: unknown,
  right: unknown,
): boolean {
  if (typeof left === "string" && typeof right === "string") {
    if (left.normalize() === right.normalize()) return true;
    return rules.some((rule) => areEqualByRule(String(rule), left, right));
  }
  if (isSameJson(left ?? null, right ?? null)) return true;

  const ignoresEmpty = schema.getAll("x-equality").includes("empty-is-absent");
  return ignoresEmpty && isBlank(left) && isBlank(right);
}

/** Whether an undeclared field is `null` on one side and missing on the other. */
export function differsInPresence(
  schema: SchemaCursor,
  rules: unknown[],
  left: unknown,
  right: unknown,
): boolean {
  if (left != null || right != null || left === right) return false;

  const hasRule = rules.some((rule) => String(rule) in NORMAL_FORMS);
  return !hasRule && !schema.getAll("x-equality").includes("empty-is-absent");
}

/** Whether two strings have the same normal form under an `x-equality` rule. */
export function areEqualByRule(
  rule: string,
  left: string,
  right: string,
): boolean {
  const normalize = NORMAL_FORMS[rule];
  const normalForm = normalize?.(left);

  return normalForm !== undefined && normalForm === normalize(right);
}

/** Yields the indexes of two elements, and receives whether they are equal. */
type Pairing<Result> = Generator<[number, number], Result, boolean>;

/**
 * Pairs as many elements of two unordered arrays as possible, and returns the
 * left index for each paired right one. The caller compares the elements, so
 * that it can await an equality function.
 */
export function* pairElements(
  left: unknown[],
  right: unknown[],
): Pairing<Map<number, number>> {
  const owners = new Map<number, number>();
  const free = new Set(right.keys());

  function* assign(index: number, tried: Set<number>): Pairing<boolean> {
    for (const partner of free) {
      if (yield [index, partner]) {
        owners.set(partner, index);
        return free.delete(partner);
      }
    }

    // Take the partner of an element that has another choice.
    for (const [partner, owner] of owners) {
      if (tried.has(partner) || !(yield [index, partner])) continue;

      tried.add(partner);
      if (yield* assign(owner, tried)) {
        owners.set(partner, index);
        return true;
      }
    }
    return false;
  }

  for (const index of left.keys()) yield* assign(index, new Set());
  return owners;
}

/** Whether a value is empty, or an object without a field that is set. */
function isBlank(value: unknown): boolean {
  if (!isRecord(value) || !isContainer(value)) return isEmpty(value);
  return Object.values(value).every((field) => field == null);
}

/** Returns the same string for all spellings of a JSON value. */
function normalizeJson(text: string): string | undefined {
  try {
    return toCanonicalJson(JSON.parse(text, tagScalar));
  } catch {
    return undefined;
  }
}

/** A JSON reviver that turns numbers into strings, so that none is rounded. */
function tagScalar(
  _key: string,
  value: unknown,
  context?: { source?: string },
): unknown {
  if (typeof value === "number") return normalizeNumber(context!.source!);
  if (typeof value !== "string") return value;

  if (!value.isWellFormed()) throw new SyntaxError("Lone surrogate");
  return `string ${value.normalize()}`;
}

/** Spells a JSON number as its significant digits and an exponent. */
function normalizeNumber(source: string): string {
  const [, sign, integer, fraction = "", exponent = "0"] = NUMBER.exec(source)!;
  const digits = (integer + fraction).replace(/^0+/, "");
  if (digits === "") return "0";

  const length = [...digits].findLastIndex((digit) => digit !== "0") + 1;
  const shift = digits.length - length - fraction.length;
  return `${sign}${digits.slice(0, length)}e${
    BigInt(exponent) + BigInt(shift)
  }`;
}
