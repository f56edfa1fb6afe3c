/**
 * Compares the values of a prop under the defaults and `x-equality` rules of
 * its schema.
 *
 * @module
 */

import type { Traits } from "../../values/element_index.ts";
import {
  areEquivalent,
  differsInPresence,
  getElementTraits,
  type Side,
} from "../../schema/equality.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import type { SchemaFunctions } from "../../schema/schema_functions.ts";
import {
  collectKeys,
  getChild,
  isContainer,
  isRecord,
} from "../../values/values.ts";
import { ListMatcher } from "../../values/list_matcher.ts";

/** Two values at the same position. */
export interface Pair {
  schema: SchemaCursor;
  expected: unknown;
  actual: unknown;
  /** Whether the values belong to a key that the schema does not declare. */
  isMapEntry?: boolean;
  /** The `x-equality` rules of the enclosing values. */
  inheritedRules?: unknown[];
}

/** A comparison that skips some positions. */
export class Comparison {
  readonly #functions: SchemaFunctions;
  readonly #isSkipped: (pair: Pair) => boolean;
  readonly #isRespelled?: (pair: Pair) => boolean;

  /**
   * `functions` holds the schema's equality functions. `isSkipped` may only
   * accept a position that is `x-unreadable`, whose actual value is empty, or
   * whose expected value is unset while the actual one is computed or falsy.
   * `isRespelled` may accept any, but makes unordered arrays quadratic.
   */
  constructor(
    functions: SchemaFunctions,
    isSkipped: (pair: Pair) => boolean,
    isRespelled?: (pair: Pair) => boolean,
  ) {
    this.#functions = functions;
    this.#isSkipped = isSkipped;
    this.#isRespelled = isRespelled;
  }

  /** Whether two values are equal at every position that is not skipped. */
  async matches(pair: Pair): Promise<boolean> {
    if (this.#isSkipped(pair) || this.#isRespelled?.(pair)) return true;

    const { schema, inheritedRules = [] } = pair;
    const rules = [...inheritedRules, ...schema.getAll("x-equality")];
    if (
      pair.isMapEntry &&
      differsInPresence(schema, rules, pair.expected, pair.actual)
    ) {
      return false;
    }

    const expected = pair.expected ?? schema.default ?? null;
    const actual = pair.actual ?? schema.default ?? null;
    if (areEquivalent(schema, rules, expected, actual)) return true;

    const resolved = { schema, expected, actual, inheritedRules: rules };
    if (await this.#matchesParts(resolved)) return true;

    return await this.#matchesByFunction(resolved);
  }

  /** Compares two arrays or two objects. */
  async #matchesParts(pair: Pair): Promise<boolean> {
    const { schema, expected, actual } = pair;

    if (Array.isArray(expected) && Array.isArray(actual)) {
      if (expected.length !== actual.length) return false;

      const isUnordered = schema.getAll("x-equality").includes("unordered");
      if (isUnordered) {
        return await this.#matchesUnordered(pair, expected, actual);
      }
      return await this.#matchesChildren(pair);
    }

    const areObjects = isPlainObject(expected) && isPlainObject(actual);
    return areObjects && await this.#matchesChildren(pair);
  }

  /** Compares fields by name, or elements by position. */
  async #matchesChildren(pair: Pair): Promise<boolean> {
    const { schema, expected, actual, inheritedRules } = pair;
    const declaredNames = schema.fields;

    for (const key of collectKeys(expected, actual)) {
      const isEqual = await this.matches({
        schema: schema.child(key),
        expected: getChild(expected, key),
        actual: getChild(actual, key),
        isMapEntry: !declaredNames.includes(key),
        inheritedRules,
      });
      if (!isEqual) return false;
    }

    return true;
  }

  /** Whether each expected element has a partner of its own, in any order. */
  async #matchesUnordered(
    { schema, inheritedRules = [] }: Pair,
    expectedItems: unknown[],
    actualItems: unknown[],
  ): Promise<boolean> {
    const getTraits = (items: unknown[], side: Side): Traits[] =>
      this.#isRespelled
        ? items.map(() => new Map())
        : getElementTraits(schema, inheritedRules, items, side);

    const element = { schema: schema.child(0), inheritedRules };
    const matcher = new ListMatcher(expectedItems, actualItems);
    await matcher.pairMostAsync(
      (index, partner) =>
        this.matches({
          ...element,
          expected: expectedItems[index],
          actual: actualItems[partner],
        }),
      getTraits(expectedItems, "expected"),
      getTraits(actualItems, "actual"),
    );

    return matcher.partners.size === expectedItems.length;
  }

  /** Whether one of the script's equality functions accepts two values. */
  async #matchesByFunction(
    { schema, expected, actual }: Pair,
  ): Promise<boolean> {
    if (expected === null || actual === null) return false;

    // In a schema, an equality function is an object: `{ function: "0" }`.
    const references = schema.getAll("x-equality").filter(isRecord);
    const calls = references.map((reference) => ({
      function: String(reference.function),
      arguments: [expected, actual],
    }));

    const results = await this.#functions.evaluate(calls);
    return results.includes(true);
  }
}

/** Whether a value is an object whose fields are its whole content. */
function isPlainObject(value: unknown): boolean {
  return isRecord(value) && isContainer(value);
}
