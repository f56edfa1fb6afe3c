/**
 * The planning rules that unit tests take from a resource's schema. They pass
 * the same `tests/lifecycle_cases.json` as the real planner, but do not call
 * equality functions.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import type { Members } from "../provider.ts";
import { SchemaCursor } from "../schema_cursor.ts";
import { canonicalJson, childOf, isEmpty, keysOf } from "../values.ts";
import { sameOnWire } from "./call.ts";

/** Converts the strings that an `x-equality` rule equates to one value. */
const NORMAL_FORMS: Record<string, (text: string) => unknown> = {
  "case-insensitive": (text) => text.toLowerCase(),
  json: (text) => canonicalJson(JSON.parse(text)),
  timestamp: (text) => new Date(text).toISOString(),
};

/** A value that differs from the wanted one. */
interface Difference {
  /** The rules of the value. */
  rules: Rules;
  /** Whether the value was never stored, for example after an import. */
  isUnrecorded: boolean;
}

/** The rules for one value. */
export class Rules {
  readonly #cursor: SchemaCursor;
  readonly #parent: Rules | undefined;
  readonly #isRequired: boolean;

  /** Creates the rules at `cursor`. */
  constructor(cursor: SchemaCursor, parent?: Rules, isRequired = false) {
    this.#cursor = cursor;
    this.#parent = parent;
    this.#isRequired = isRequired;
  }

  /** Returns the rules of one part of a response to `schema`. */
  static of(schema: Members, part: string): Rules {
    if (part !== "props") return new Rules(SchemaCursor.of(schema[part]));

    // A prop that is also an output is filled in by the server.
    const props = SchemaCursor.of(schema.props).fields;
    const outputs = SchemaCursor.of(schema.state, schema.sensitiveState).fields;
    const shared = outputs.filter((name) => props.includes(name));

    const entries = shared.map((name) => [name, { "x-computed": true }]);
    const computed = { properties: Object.fromEntries(entries) };
    return new Rules(SchemaCursor.of(schema.props, computed));
  }

  /** Whether the configuration asks for a value other than the stored one. */
  changed(wanted: unknown, stored: unknown): boolean {
    return this.#differences(wanted, stored).length > 0;
  }

  /** Whether a value marked `x-replaces` has changed. */
  replaces(wanted: unknown, stored: unknown): boolean {
    for (const { rules, isUnrecorded } of this.#differences(wanted, stored)) {
      if (!isUnrecorded && rules.#isMarked("x-replaces")) return true;
    }
    return false;
  }

  /** Whether `read` found a difference that no equality rule can explain. */
  drifted(wanted: unknown, found: unknown): boolean {
    for (const { rules } of this.#differences(wanted, found)) {
      // An equality function, which is not called here, appears as an object.
      const hasFunction = rules.#inherited("x-equality").some(isRecord);
      if (!hasFunction) return true;
    }
    return false;
  }

  /** Whether an update has changed an output that is marked `x-stable`. */
  destabilized(before: unknown, after: unknown): boolean {
    const differences = this.#differences(before, after);
    return differences.some(({ rules }) => rules.#isMarked("x-stable"));
  }

  /**
   * Completes the result of `read` with the stored values that it cannot
   * return.
   */
  refreshed(stored: unknown, found: unknown): unknown {
    const cursor = this.#cursor;
    if (cursor.is("x-unreadable")) return stored;

    if (found == null && this.#parent) {
      const isFixed = cursor.is("x-replaces") || cursor.is("x-stable");
      return this.#isRequired || isFixed ? stored : found;
    }

    return this.#merge("refreshed", stored, found);
  }

  /** Adds the server's values for the top-level props that it chooses. */
  withChosen(props: unknown, found: unknown): unknown {
    if (!isRecord(props)) return props;

    const completed = { ...props };
    for (const key of keysOf(found)) {
      const isOmitted = childOf(props, key) == null;
      if (isOmitted && this.#child(key).#isFilledIn) {
        completed[key] = childOf(found, key);
      }
    }

    return completed;
  }

  /**
   * Records the defaults of unreadable props, unless the object was imported.
   */
  withUnreadableDefaults(props: unknown, stored: unknown): unknown {
    const defaults: [string, unknown][] = [];

    for (const key of this.#cursor.fields) {
      const field = this.#cursor.child(key);
      if (!field.is("x-unreadable") || field.default == null) continue;

      const isRecorded = stored === undefined || childOf(stored, key) != null;
      if (isRecorded) defaults.push([key, field.default]);
    }

    if (defaults.length === 0) return props;
    return withDefaults(props, Object.fromEntries(defaults));
  }

  /** Whether the server or a function supplies an omitted value. */
  get #isFilledIn(): boolean {
    const cursor = this.#cursor;
    if (cursor.is("x-computed") || cursor.is("x-stable")) return true;

    return cursor.all("x-default-function").length > 0;
  }

  /**
   * Completes the outputs of an update with the unreadable ones that it omits.
   */
  updated(stored: unknown, returned: unknown): unknown {
    if (this.#cursor.is("x-unreadable") && isEmpty(returned)) return stored;
    if (returned == null && this.#parent) {
      return this.#isRequired ? stored : returned;
    }
    return this.#merge("updated", stored, returned);
  }

  /** Applies `method` to each field or element of `value`. */
  #merge(
    method: "refreshed" | "updated",
    stored: unknown,
    value: unknown,
  ): unknown {
    if (Array.isArray(value)) {
      return value.map((item, index) => {
        const storedItem = findPredecessor(stored, item, index);
        return this.#child(index)[method](storedItem, item);
      });
    }
    if (value != null && !isRecord(value)) return value;

    const entries: [string, unknown][] = [];
    for (const key of keysOf(value, stored)) {
      const rules = this.#child(key);
      const merged = rules[method](childOf(stored, key), childOf(value, key));
      if (merged !== undefined) entries.push([key, merged]);
    }

    if (value == null && entries.length === 0) return null;
    return Object.fromEntries(entries);
  }

  /** Finds the values that differ, at any depth. */
  #differences(wanted: unknown, actual: unknown): Difference[] {
    if (wanted == null && (this.#isFilledIn || actual == null)) return [];

    const cursor = this.#cursor;
    if (actual == null && (this.#isRequired || cursor.is("x-unreadable"))) {
      return [{ rules: this, isUnrecorded: true }];
    }

    wanted ??= cursor.default;
    actual ??= cursor.default;
    if (this.#equates(wanted, actual)) return [];

    if (Array.isArray(wanted) && Array.isArray(actual)) {
      actual = this.#inOrderOf(wanted, actual);
    }

    const nested = this.#childDifferences(wanted, actual);
    if (this.#haveSameStructure(wanted, actual)) return nested;
    return [{ rules: this, isUnrecorded: false }, ...nested];
  }

  #childDifferences(wanted: unknown, actual: unknown): Difference[] {
    // The fields of an absent object are not required, except at the root.
    const exists = actual != null || !this.#parent;

    return keysOf(wanted, actual).flatMap((key) => {
      const rules = this.#child(key, exists);
      return rules.#differences(childOf(wanted, key), childOf(actual, key));
    });
  }

  /** Whether two values can differ only in their fields or elements. */
  #haveSameStructure(left: unknown, right: unknown): boolean {
    if (Array.isArray(left) && Array.isArray(right)) {
      return left.length === right.length;
    }
    if (this.#parent) return isRecord(left) && isRecord(right);

    // At the root, an absent value counts as an empty object.
    return [left, right].every((value) => !value || isRecord(value));
  }

  /** Whether two values are the same, or equal under an `x-equality` rule. */
  #equates(left: unknown, right: unknown): boolean {
    if (sameOnWire(left, right)) return true;

    if (isEmpty(left) && isEmpty(right)) {
      return this.#cursor.all("x-equality").includes("empty-is-absent");
    }
    if (typeof left !== "string" || typeof right !== "string") return false;

    const rules = this.#inherited("x-equality");
    return rules.some((rule) => equalUnder(String(rule), left, right));
  }

  /** Sorts an unordered array, so that equal elements share a position. */
  #inOrderOf(wanted: unknown[], actual: unknown[]): unknown[] {
    if (!this.#cursor.all("x-equality").includes("unordered")) return actual;

    const unmatched = [...actual];
    const matches = new Map<number, unknown>();
    for (const [index, item] of wanted.entries()) {
      const rules = this.#child(index);
      const found = unmatched.findIndex((other) => !rules.changed(item, other));
      if (found === -1) continue;

      matches.set(index, unmatched[found]);
      unmatched.splice(found, 1);
    }

    // The other elements fill the gaps in their original order.
    const sorted: unknown[] = [];
    for (const index of wanted.keys()) {
      if (matches.has(index)) {
        sorted.push(matches.get(index));
      } else if (unmatched.length > 0) {
        sorted.push(unmatched.shift());
      }
    }

    return [...sorted, ...unmatched];
  }

  /** Whether a keyword is `true` here or on any parent. */
  #isMarked(keyword: string): boolean {
    return this.#inherited(keyword).includes(true);
  }

  /** Returns the values of a keyword here and on all parents. */
  #inherited(keyword: string): unknown[] {
    const outer = this.#parent ? this.#parent.#inherited(keyword) : [];
    return [...outer, ...this.#cursor.all(keyword)];
  }

  #child(key: string | number, exists = true): Rules {
    const isRequired = exists && this.#cursor.requires(String(key));
    return new Rules(this.#cursor.child(key), this, isRequired);
  }
}

/** Whether two strings have the same normal form under an `x-equality` rule. */
function equalUnder(rule: string, left: string, right: string): boolean {
  const normalize = NORMAL_FORMS[rule];
  if (normalize === undefined) return false;

  try {
    return normalize(left) === normalize(right);
  } catch {
    // One of the strings is not valid JSON, or not a timestamp.
    return false;
  }
}

/** Completes a JSON value with the fields that only `defaults` has. */
export function withDefaults(value: unknown, defaults: unknown): unknown {
  if (defaults === undefined || defaults === null) return value;
  if (value === undefined || value === null) return defaults;

  if (Array.isArray(value)) {
    return value.map((item, index) =>
      withDefaults(item, childOf(defaults, index))
    );
  }
  if (!isRecord(value) || !isRecord(defaults)) return value;

  const completed = new Map<string, unknown>();
  for (const key of Object.keys({ ...value, ...defaults })) {
    completed.set(key, withDefaults(value[key], defaults[key]));
  }
  return Object.fromEntries(completed);
}

/**
 * Finds the element of `stored` with the same `id` or `name`, or else the same
 * position.
 */
function findPredecessor(
  stored: unknown,
  item: unknown,
  index: number,
): unknown {
  if (!Array.isArray(stored)) return undefined;

  // Among several matches, the one at the same position wins.
  const candidates = [stored[index], ...stored];

  for (const key of ["id", "name"]) {
    const wanted = childOf(item, key);
    const isStored = candidates.some((other) => childOf(other, key) != null);
    if (wanted != null && isStored) {
      return candidates.find((other) => childOf(other, key) === wanted);
    }
  }

  return stored[index];
}
