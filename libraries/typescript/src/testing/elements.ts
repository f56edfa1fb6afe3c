/**
 * Finds the stored element that a returned one continues, by the rules of the
 * planner's `rules/elements.rs`.
 *
 * @module
 */

import { getElementTraits, isSupplied } from "../schema/equality.ts";
import type { SchemaCursor } from "../schema/schema_cursor.ts";
import type { Traits } from "../values/element_index.ts";
import {
  ListMatcher,
  type Predicate,
  searchByTraits,
} from "../values/list_matcher.ts";
import { getChild } from "../values/values.ts";

/** The rules for the elements of one array. */
export interface ElementRules {
  /** The schema of the array. */
  schema: SchemaCursor;
  /** The `x-equality` rules of the array and of the enclosing values. */
  equality: unknown[];
  /** Whether the elements are props, and not outputs. */
  isProp: boolean;
  /** Whether `id` outranks the identifying field, as it does in a refresh. */
  prefersId: boolean;
  /** Whether two elements are equal in a field. */
  haveSame(field: string, left: unknown, right: unknown): boolean;
}

/** Returns the stored element for each returned one, or `undefined` if it is new. */
export function findStoredElements(
  returned: unknown[],
  stored: unknown[],
  rules: ElementRules,
): unknown[] {
  // The elements of a tuple are identified by position.
  if (rules.schema.getAll("prefixItems").length > 0) return stored;

  const keys = returned.map((item) => getIdentifyingField(item, rules));
  const hasId = (element: unknown): boolean =>
    rules.prefersId && getChild(element, "id") != null;
  const isSameObject: Predicate = (index, partner) => {
    const haveIds = hasId(returned[index]) && hasId(stored[partner]);
    const key = haveIds ? "id" : keys[index];
    return key === undefined ||
      rules.haveSame(key, returned[index], stored[partner]);
  };

  const matcher = new ListMatcher(returned, stored);

  /** Pairs the items that `key` identifies, if the parts that `select` returns agree. */
  const pairBy = (
    key: string | undefined,
    select: (element: unknown) => unknown,
  ): void => {
    const isEligible = (index: number): boolean =>
      keys[index] === key || (key === "id" && hasId(returned[index]));
    const [left, right] = [returned, stored].map((list) =>
      getTraits(list.map(select), key, rules)
    );
    const search = searchByTraits((index) => left[index], () => right);

    matcher.pairFirst(
      (index, partner) =>
        isEligible(index) && agree(left[index], right[partner]) &&
        isSameObject(index, partner),
      (index, taken) => isEligible(index) ? search(index, taken) : [],
    );
  };

  // Among elements with the same key, an unchanged one chooses first.
  for (const key of new Set(rules.prefersId ? ["id", ...keys] : keys)) {
    pairBy(key, (element) => element);
    if (key === undefined) continue;

    pairBy(key, (element) => ({
      id: hasId(element) ? getChild(element, "id") : undefined,
      [key]: getChild(element, key),
    }));
  }

  // A changed element without a key can only be recognized by its position.
  matcher.pairFirst(isSameObject);
  return returned.map((_, index) => stored[matcher.partners.get(index) ?? -1]);
}

/**
 * Returns `name`, or else the first required string or number, or else the
 * first optional string prop without a default.
 */
function getIdentifyingField(
  item: unknown,
  { schema, isProp }: ElementRules,
): string | undefined {
  if (getChild(item, "name") != null) return "name";

  // Many objects share the value of an enum, and an unreadable one cannot be compared.
  const element = schema.child(0);
  const isDistinctive = (name: string): boolean => {
    const field = element.child(name);
    const isChoice = field.get("const") !== undefined ||
      field.get("enum") !== undefined;
    return !isChoice && !field.is("x-unreadable");
  };
  const getType = (name: string): string => typeof getChild(item, name);

  const required = element.getAll("required").map(String).find((name) =>
    ["string", "number", "bigint"].includes(getType(name)) &&
    isDistinctive(name)
  );
  if (required !== undefined || !isProp) return required;

  return element.fields.find((name) =>
    getType(name) === "string" && isDistinctive(name) &&
    !isSupplied(element.child(name))
  );
}

/** Returns the readable values of each element, and whether it has the field `key`. */
function getTraits(
  elements: unknown[],
  key: string | undefined,
  { schema, equality }: ElementRules,
): Traits[] {
  const traits = getElementTraits(schema, equality, elements, "actual");
  if (key === undefined) return traits;

  return traits.map((own, index) =>
    own.set("has key", String(getChild(elements[index], key) != null))
  );
}

/** Whether two elements are equal wherever both have a trait. */
function agree(left: Traits, right: Traits): boolean {
  return [...left].every(([path, trait]) =>
    (right.get(path) ?? trait) === trait
  );
}
