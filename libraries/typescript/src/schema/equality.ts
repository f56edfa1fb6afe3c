/**
 * The built-in `x-equality` rules, for REST resources and the test helpers. The
 * plugin passes the same `tests/equality_vectors.json`.
 *
 * @module
 */

import type { Traits } from "../values/element_index.ts";
import type { SchemaCursor } from "./schema_cursor.ts";
import { parseTimestamp } from "../values/timestamp.ts";
import {
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  isSameJson,
  toCanonicalJson,
} from "../values/values.ts";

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

/** The role of an array in a comparison. */
export type Side = "expected" | "actual";

/**
 * Returns the traits of each element of an array, which never conflict for
 * equal elements. `rules` are those of `schema` and of the enclosing values.
 */
export function getElementTraits(
  schema: SchemaCursor,
  rules: unknown[],
  elements: unknown[],
  side: Side,
): Traits[] {
  // In a tuple, the rules for an element depend on its position.
  const isTuple = schema.getAll("prefixItems").length > 0 ||
    schema.fields.length > 0;
  const elementSchema = schema.child(0);

  return elements.map((element) =>
    new Map(isTuple ? [] : listTraits(elementSchema, rules, element, side, ""))
  );
}

/**
 * Lists the normal forms of the scalars that are set and readable, by path. An
 * unset expected field also conflicts with an actual one that is truthy.
 */
function listTraits(
  schema: SchemaCursor,
  inheritedRules: unknown[],
  value: unknown,
  side: Side,
  path: string,
): [string, string][] {
  const ownRules = schema.getAll("x-equality");
  const hasFunction = ownRules.some(isRecord);
  if (hasFunction || schema.is("x-unreadable")) return [];

  if (value == null && side === "expected") {
    return isSupplied(schema) ? [] : [[`${path}?`, "unset"]];
  }
  if (isEmpty(value)) return [];

  const rules = [...inheritedRules, ...ownRules];
  const presence: [string, string][] = side === "actual" && value
    ? [[`${path}?`, "set"]]
    : [];

  if (Array.isArray(value) && ownRules.includes("unordered")) {
    const elements = getElementTraits(schema, rules, value, side);
    const scalars = elements.map((traits) => traits.get(""));
    if (scalars.includes(undefined)) return presence;

    return [[`${path}[]`, JSON.stringify(scalars.sort())], ...presence];
  }

  if (isContainer(value)) {
    const keys = new Set([...Object.keys(value), ...schema.fields]);
    const traits = [...keys].flatMap((key) => {
      const child = getChild(value, key);
      const childPath = path + JSON.stringify(key);
      return listTraits(schema.child(key), rules, child, side, childPath);
    });

    // An object may equal an unset value, but an array with elements cannot.
    return Array.isArray(value) ? [...traits, ...presence] : traits;
  }

  const trait = getScalarTrait(rules, value);
  return trait === undefined ? [] : [[path, trait], ...presence];
}

/** Whether the server, a default or a function supplies an omitted value. */
export function isSupplied(schema: SchemaCursor): boolean {
  return schema.isComputed || schema.default != null ||
    schema.getAll("x-default-function").length > 0;
}

/** Returns a string that all equal scalars share, if there is one. */
function getScalarTrait(rules: unknown[], value: unknown): string | undefined {
  if (typeof value === "object") return undefined;
  if (typeof value !== "string") return toCanonicalJson(value);

  // Several ways to be equal have no common normal form.
  const [rule, ...others] = Object.keys(NORMAL_FORMS).filter((name) =>
    rules.includes(name)
  );
  if (rule === undefined) return value.normalize();
  if (others.length > 0 || value !== value.normalize()) return undefined;

  return String(NORMAL_FORMS[rule](value) ?? value);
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
