/**
 * The planning rules that unit tests take from a resource's schema. They pass
 * the same `tests/lifecycle_cases.json` as the real planner, but do not call
 * equality functions.
 *
 * @module
 */

import {
  areEquivalent,
  differsInPresence,
  getElementTraits,
} from "../schema/equality.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import {
  collectKeys,
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  type PlainObject,
  toArray,
} from "../values/values.ts";
import { ListMatcher } from "../values/list_matcher.ts";
import { findStoredElements } from "./elements.ts";

/** A value that differs from the expected one. */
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
  /** Whether the value is inside a field, at a key that the schema does not declare. */
  readonly #isMapEntry: boolean;
  readonly #isProp: boolean;

  /** Creates the rules at `cursor`. */
  constructor(
    cursor: SchemaCursor,
    parent?: Rules,
    { isRequired = false, isMapEntry = false, isProp = false } = {},
  ) {
    this.#cursor = cursor;
    this.#parent = parent;
    this.#isRequired = isRequired;
    this.#isMapEntry = isMapEntry;
    this.#isProp = parent ? parent.#isProp : isProp;
  }

  /**
   * Returns the rules for the props, state or sensitive state of a resource.
   *
   * @param schemas The resource's response to the `schema` method.
   * @param part `"props"`, `"state"` or `"sensitiveState"`.
   */
  static of(schemas: PlainObject, part: string): Rules {
    if (part !== "props") return new Rules(SchemaCursor.of(schemas[part]));

    const overlay = createComputedPropsOverlay(schemas);
    const cursor = SchemaCursor.of(schemas.props, overlay);
    return new Rules(cursor, undefined, { isProp: true });
  }

  /** Whether the configuration differs from the stored value. */
  hasChanged(planned: unknown, stored: unknown): boolean {
    return this.#findDifferences(planned, stored).length > 0;
  }

  /**
   * Whether a value that is marked `x-replaces` has changed. A value that was
   * never stored, for example after an import, does not count.
   */
  requiresReplacement(planned: unknown, stored: unknown): boolean {
    const differences = this.#findDifferences(planned, stored);
    return differences.some(({ rules, isUnrecorded }) =>
      !isUnrecorded && rules.#isMarked("x-replaces")
    );
  }

  /**
   * Whether `read` has returned a value that differs from the stored one.
   * Ignores values that have an equality function, which tests do not call.
   */
  hasDrifted(stored: unknown, actual: unknown): boolean {
    for (const { rules } of this.#findDifferences(stored, actual)) {
      // In a schema, an equality function is an object: `{ function: "0" }`.
      const hasFunction = rules.#collectInherited("x-equality").some(isRecord);
      if (!hasFunction) return true;
    }
    return false;
  }

  /** Whether an update has changed an output that is marked `x-stable`. */
  hasChangedStableOutput(before: unknown, after: unknown): boolean {
    const differences = this.#findDifferences(before, after);
    return differences.some(({ rules }) => rules.#isMarked("x-stable"));
  }

  /**
   * Completes the result of `read` with the stored values that it cannot
   * return.
   */
  mergeRead(stored: unknown, returned: unknown): unknown {
    const cursor = this.#cursor;
    if (cursor.is("x-unreadable")) return stored;

    // An omitted field that must exist or cannot change was not removed.
    if (returned == null && !this.#isRoot) {
      const isFixed = cursor.is("x-replaces") || cursor.is("x-stable");
      const keepsStored = this.#isRequired || isFixed;
      return keepsStored ? stored : returned;
    }

    return this.#mergeChildren("mergeRead", stored, returned);
  }

  /** Fills each omitted, computed top-level prop from `returnedProps`. */
  withComputedProps(props: unknown, returnedProps: unknown): unknown {
    if (!isRecord(props)) return props;

    const completed = { ...props };
    for (const key of collectKeys(returnedProps)) {
      const isOmitted = getChild(props, key) == null;
      if (isOmitted && this.#child(key).#isComputed) {
        completed[key] = getChild(returnedProps, key);
      }
    }

    return completed;
  }

  /**
   * Fills in the `x-reset` value of each prop that `previous` has and `props`
   * omits, unless the prop cannot change in place.
   */
  withResets(props: unknown, previous: unknown): unknown {
    const cursor = this.#cursor;
    const isFixed = cursor.is("x-replaces") || cursor.is("x-create-only");
    if (isFixed || previous == null) return props;
    if (props == null) return cursor.get("x-reset") ?? props;

    if (Array.isArray(props)) {
      return props.map((item, index) =>
        this.#child(index).withResets(item, getChild(previous, index))
      );
    }
    if (!isRecord(props) || !isContainer(props)) return props;

    const completed = { ...props };
    for (const key of collectKeys(previous)) {
      const rules = this.#child(key);
      const value = rules.withResets(props[key], getChild(previous, key));
      if (value !== undefined) completed[key] = value;
    }

    return completed;
  }

  /**
   * Fills in the schema's default for each omitted prop that is marked
   * `x-unreadable`. `storedProps` is `undefined` for a new object.
   */
  withUnreadableDefaults(props: unknown, storedProps: unknown): unknown {
    const isNewObject = storedProps === undefined;
    const defaults: [string, unknown][] = [];

    for (const key of this.#cursor.fields) {
      const field = this.#cursor.child(key);
      if (!field.is("x-unreadable") || field.default == null) continue;

      // An imported object has no stored value, and may not have the default.
      const isStored = getChild(storedProps, key) != null;
      if (isNewObject || isStored) defaults.push([key, field.default]);
    }

    if (defaults.length === 0) return props;
    return withDefaults(props, Object.fromEntries(defaults));
  }

  /** Whether these rules are for a whole object, and not a value inside it. */
  get #isRoot(): boolean {
    return this.#parent === undefined;
  }

  /** Whether the whole object has declared fields. */
  get #hasSchema(): boolean {
    return this.#parent
      ? this.#parent.#hasSchema
      : this.#cursor.fields.length > 0;
  }

  /** Whether the server or a function supplies an omitted value. */
  get #isComputed(): boolean {
    const cursor = this.#cursor;
    if (cursor.isComputed) return true;

    return cursor.getAll("x-default-function").length > 0;
  }

  /**
   * Completes the outputs of an update with the unreadable ones that it omits.
   */
  mergeUpdate(stored: unknown, returned: unknown): unknown {
    if (this.#cursor.is("x-unreadable") && isEmpty(returned)) return stored;

    // An omitted field that must exist was not removed.
    if (returned == null && !this.#isRoot) {
      return this.#isRequired ? stored : returned;
    }
    return this.#mergeChildren("mergeUpdate", stored, returned);
  }

  /**
   * Merges each field or element of `returned` with its stored counterpart by
   * calling `method`. Returns a scalar unchanged.
   */
  #mergeChildren(
    method: "mergeRead" | "mergeUpdate",
    stored: unknown,
    returned: unknown,
  ): unknown {
    if (Array.isArray(returned)) {
      const storedItems = findStoredElements(returned, toArray(stored), {
        schema: this.#cursor,
        equality: this.#collectInherited("x-equality"),
        isProp: this.#isProp,
        prefersId: method === "mergeRead",
        haveSame: (field, left, right) =>
          !this.#child(0).#child(field).hasChanged(
            getChild(left, field),
            getChild(right, field),
          ),
      });
      return returned.map((item, index) =>
        this.#child(index)[method](storedItems[index], item)
      );
    }
    if (returned != null && !isRecord(returned)) return returned;

    const entries: [string, unknown][] = [];
    for (const key of collectKeys(returned, stored)) {
      const storedField = getChild(stored, key);
      const returnedField = getChild(returned, key);
      const merged = this.#child(key)[method](storedField, returnedField);
      if (merged !== undefined) entries.push([key, merged]);
    }

    // An absent object stays absent, unless it has kept a stored field.
    if (returned == null && entries.length === 0) return null;
    return Object.fromEntries(entries);
  }

  /**
   * Finds the values that differ, at any depth, after applying defaults and
   * equality rules.
   */
  #findDifferences(expected: unknown, actual: unknown): Difference[] {
    // An omitted value accepts whatever the server or a function supplies.
    if (expected == null && this.#isComputed) return [];

    const cursor = this.#cursor;
    const equality = this.#collectInherited("x-equality");
    if (expected == null && actual == null) {
      const differs = this.#isMapEntry &&
        differsInPresence(cursor, equality, expected, actual);
      return differs ? [{ rules: this, isUnrecorded: false }] : [];
    }

    // A required or unreadable value is only absent if it was never stored.
    const isUnrecorded = actual == null &&
      (this.#isRequired || cursor.is("x-unreadable"));
    if (isUnrecorded) return [{ rules: this, isUnrecorded }];

    expected ??= cursor.default;
    actual ??= cursor.default;
    if (areEquivalent(cursor, equality, expected, actual)) return [];

    if (Array.isArray(expected) && Array.isArray(actual)) {
      actual = this.#alignElements(expected, actual);
    }

    // A container is itself a difference only if its type or length differs.
    const nested = this.#findChildDifferences(expected, actual);
    if (this.#haveSameStructure(expected, actual)) return nested;
    return [{ rules: this, isUnrecorded: false }, ...nested];
  }

  /** Finds the differences inside the fields or elements of two values. */
  #findChildDifferences(expected: unknown, actual: unknown): Difference[] {
    // The fields of an absent object are not required, except at the root.
    const parentExists = actual != null || this.#isRoot;

    return collectKeys(expected, actual).flatMap((key) => {
      const rules = this.#child(key, { parentExists });
      return rules.#findDifferences(
        getChild(expected, key),
        getChild(actual, key),
      );
    });
  }

  /** Whether two values can differ only in their fields or elements. */
  #haveSameStructure(left: unknown, right: unknown): boolean {
    if (Array.isArray(left) && Array.isArray(right)) {
      return left.length === right.length;
    }
    if (!this.#isRoot) return isRecord(left) && isRecord(right);

    // At the root, an absent value counts as an empty object.
    return [left, right].every((value) => !value || isRecord(value));
  }

  /**
   * If the array is marked `unordered`, reorders `actual` so that each element
   * is at the index of an equal element of `expected`, where there is one.
   */
  #alignElements(expected: unknown[], actual: unknown[]): unknown[] {
    if (!this.#cursor.getAll("x-equality").includes("unordered")) return actual;

    const equality = this.#collectInherited("x-equality");
    const matcher = new ListMatcher(expected, actual);
    matcher.pairMost(
      (index, partner) =>
        !this.#child(index).hasChanged(expected[index], actual[partner]),
      getElementTraits(this.#cursor, equality, expected, "expected"),
      getElementTraits(this.#cursor, equality, actual, "actual"),
    );
    const unmatched = actual.filter((_, partner) => matcher.isFree(partner));

    // The other elements fill the gaps in their original order.
    const sorted: unknown[] = [];
    for (const index of expected.keys()) {
      const partner = matcher.partners.get(index);
      if (partner !== undefined) {
        sorted.push(actual[partner]);
      } else if (unmatched.length > 0) {
        sorted.push(unmatched.shift());
      }
    }

    return [...sorted, ...unmatched];
  }

  /** Whether a keyword is `true` here or on any parent. */
  #isMarked(keyword: string): boolean {
    return this.#collectInherited(keyword).includes(true);
  }

  /** Returns the values of a keyword here and on all parents. */
  #collectInherited(keyword: string): unknown[] {
    const ownValues = this.#cursor.getAll(keyword);
    if (!this.#parent) return ownValues;

    return [...this.#parent.#collectInherited(keyword), ...ownValues];
  }

  /**
   * Returns the rules of a field or element. It can only be required if its
   * parent exists.
   */
  #child(key: string | number, { parentExists = true } = {}): Rules {
    const isRequired = parentExists && this.#cursor.requires(String(key));
    const isMapEntry = this.#hasSchema && !this.#isRoot &&
      !this.#cursor.fields.includes(String(key));

    return new Rules(this.#cursor.child(key), this, { isRequired, isMapEntry });
  }
}

/**
 * Creates a schema to apply on top of the props schema. It marks each prop that
 * is also an output as `x-computed`, because the server fills such a prop in.
 */
function createComputedPropsOverlay(schemas: PlainObject): PlainObject {
  const propNames = SchemaCursor.of(schemas.props).fields;
  const outputs = SchemaCursor.of(schemas.state, schemas.sensitiveState);
  const sharedNames = outputs.fields.filter((name) => propNames.includes(name));

  const properties = sharedNames.map((name) => [name, { "x-computed": true }]);
  return { properties: Object.fromEntries(properties) };
}

/**
 * Fills the absent and null parts of a JSON value from `defaults`, at any
 * depth. Arrays are completed element by element, and keep their length.
 */
export function withDefaults(value: unknown, defaults: unknown): unknown {
  if (defaults === undefined || defaults === null) return value;
  if (value === undefined || value === null) return defaults;

  if (Array.isArray(value)) {
    return value.map((item, index) =>
      withDefaults(item, getChild(defaults, index))
    );
  }
  if (!isRecord(value) || !isRecord(defaults)) return value;

  const completed = new Map<string, unknown>();
  for (const key of Object.keys({ ...value, ...defaults })) {
    completed.set(key, withDefaults(value[key], defaults[key]));
  }
  return Object.fromEntries(completed);
}
