/**
 * Matches the configured elements of a list with the server's, so that an
 * update can repeat the values that the server has added to them.
 *
 * @module
 */

import { ElementIndex, type Traits } from "../../values/element_index.ts";
import {
  ListMatcher,
  type Predicate,
  type Search,
} from "../../values/list_matcher.ts";
import {
  getChild,
  isContainer,
  isEmpty,
  isRecord,
  toArray,
  toCanonicalJson,
  toRecord,
} from "../../values/values.ts";

/** The declared fields of a server's element, by their names in the props. */
type Fields = Record<string, unknown>;

/** The lists to pair. */
interface Lists {
  items: unknown[];
  elements: Fields[];
  matcher: ListMatcher;
  elementIndex: ElementIndex;
  /** Each set of elements that equal items could not tell apart. */
  twins: number[][];
}

/**
 * Returns the server's element for each configured item, or `undefined` if it
 * has none. An element matches if its scalar fields are equal, or else its
 * `id`, or else its `name`. An item without scalar fields matches by its lists
 * and objects. Each element is used once. `apiNames` maps each declared field
 * to the API's name for it.
 *
 * A merge repeats the undeclared fields too, so it throws instead of choosing
 * which of several elements to drop.
 */
export function findCounterparts(
  items: unknown[],
  serverList: unknown,
  apiNames: Map<string, string>,
  isMerge = false,
): unknown[] {
  const serverElements = toArray(serverList);
  const elements = serverElements.map((element) =>
    readFields(element, apiNames)
  );

  const returnedFields = [...apiNames.keys()].filter((name) =>
    elements.some((element) => element[name] != null)
  );
  const scalars = items.map((item) => getScalarFields(item, returnedFields));

  // An item that sets more fields has fewer candidates, so it chooses first.
  const order = [...items.keys()];
  order.sort((left, right) => scalars[right].length - scalars[left].length);

  const matcher = new ListMatcher(items, elements);
  const elementIndex = new ElementIndex(
    elements.map((element) => getTraits(element, returnedFields)),
  );
  const lists: Lists = { items, elements, matcher, elementIndex, twins: [] };

  // Try the strictest comparison first.
  for (const field of [undefined, "id", "name"]) {
    const remaining = order.filter((at) => !matcher.partners.has(at));
    const getNames = (at: number): string[] =>
      scalars[at].filter((name) => field === undefined || name === field);
    const getValues = (at: number): unknown[] =>
      getNames(at).map((name) => [name, getChild(items[at], name)]);

    const groups = Map.groupBy(
      remaining,
      (at) => toCanonicalJson(getValues(at)),
    );
    for (const group of groups.values()) {
      const names = getNames(group[0]);
      if (names.length > 0) pairEqualItems(lists, group, names);
    }
  }

  pairByContents(lists, order.filter((at) => scalars[at].length === 0));

  if (isMerge) ensureNoTwinDropped(lists, serverElements);
  return items.map((_, at) => serverElements[matcher.partners.get(at) ?? -1]);
}

/** Pairs each of these items with the first free element that contains it. */
function pairByContents(
  { items, elements, matcher, twins }: Lists,
  positions: number[],
): void {
  const free = new Set(elements.keys()).difference(
    new Set(matcher.partners.values()),
  );

  for (const index of positions.filter((at) => isRecord(items[at]))) {
    const matches = (at: number): boolean =>
      Object.entries(toRecord(items[index])).every(([name, value]) =>
        isContained(value, elements[at][name])
      );

    const candidates = [...free].filter(matches);
    if (candidates.length === 0) continue;
    if (candidates.length > 1) twins.push(candidates);

    matcher.pair(index, candidates[0]);
    free.delete(candidates[0]);
  }
}

/** Whether `server` has every part of `value`. The API may name nested fields differently. */
function isContained(value: unknown, server: unknown): boolean {
  if (isEmpty(value)) return true;
  if (!isContainer(value)) return String(value) === String(server);

  const parts = Object.values(value);
  const serverParts = isContainer(server) ? Object.values(server) : [];
  if (Array.isArray(value)) {
    return parts.length === serverParts.length &&
      parts.every((part, at) => isContained(part, serverParts[at]));
  }
  return parts.every((part) =>
    isEmpty(part) || serverParts.some((other) => isContained(part, other))
  );
}

/** Throws if an element has no item, although a different twin has one. */
function ensureNoTwinDropped(
  { matcher, twins }: Lists,
  serverElements: unknown[],
): void {
  const kept = new Set(matcher.partners.values());

  for (const positions of twins) {
    const variants = positions.map((at) => toCanonicalJson(serverElements[at]));
    const isDropped = positions.some((at) => !kept.has(at));
    if (!isDropped || new Set(variants).size === 1) continue;

    throw new Error(
      `The update would drop one of the list elements ${
        positions.join(", ")
      }, which differ only on the server, so nothing was updated\n` +
        "hint: remove or edit that element on the server first\n" +
        "hint: in the script, declare the field that tells the elements apart, and configure it",
    );
  }
}

/**
 * Pairs a group of items, which are equal in the fields `names`, with the
 * elements that have the same values. Throws if the choice is ambiguous.
 */
function pairEqualItems(
  { items, elements, matcher, elementIndex, twins }: Lists,
  group: number[],
  names: string[],
): void {
  const item = items[group[0]];
  const traits = getTraits(item, names);
  const matches: Predicate = (_, partner) =>
    names.every((name) => String(elements[partner][name]) === traits.get(name));
  const search: Search = (_, taken) => elementIndex.find(traits, taken);
  const candidates = new Set(matcher.find(group[0], matches, search));
  if (candidates.size > group.length) twins.push([...candidates]);

  // A candidate is misplaced unless an equal item waits at its position.
  const isWaiting = (at: number): boolean =>
    !matcher.partners.has(at) &&
    names.every((name) => getChild(items[at], name) === getChild(item, name));
  const misplaced = new Set([...candidates].filter((at) => !isWaiting(at)));

  let isInterchangeable = false;
  for (const index of group) {
    if (candidates.size === 0) return;

    // Equal items keep their positions if they and the candidates all line up.
    const keepsPosition = candidates.has(index) && misplaced.size === 0;
    if (!keepsPosition) {
      isInterchangeable ||= areEqual([...candidates].map((at) => elements[at]));
    }
    if (!keepsPosition && !isInterchangeable) {
      const fields = names.join(", ");
      throw new Error(
        `Element ${index} of a list matches several elements on the server by ${fields}\n` +
          "hint: also set the fields that tell those elements apart",
      );
    }

    const [chosen] = keepsPosition ? [index] : candidates;
    matcher.pair(index, chosen);

    candidates.delete(chosen);
    misplaced.delete(chosen);
    if (candidates.has(index)) misplaced.add(index);
  }
}

/** Whether all elements are equal. A missing field counts as `null`. */
function areEqual(elements: Fields[]): boolean {
  const variants = elements.map((fields) =>
    toCanonicalJson(Object.values(fields))
  );
  return new Set(variants).size === 1;
}

/** Reads the declared fields of a server's element by their API names. */
function readFields(element: unknown, apiNames: Map<string, string>): Fields {
  const entries = [...apiNames].map((
    [name, apiName],
  ) => [name, getChild(element, apiName)]);
  return Object.fromEntries(entries);
}

/** Returns the scalar fields in `names` as strings, so that `1` equals `"1"`. */
function getTraits(value: unknown, names: string[]): Traits {
  const scalarNames = names.filter((name) =>
    !isContainer(getChild(value, name))
  );
  return new Map(
    scalarNames.map((name) => [name, String(getChild(value, name))]),
  );
}

/** Returns those of `names` for which `item` has a scalar value. */
function getScalarFields(item: unknown, names: string[]): string[] {
  return names.filter((name) => {
    const value = getChild(item, name);
    return value !== undefined && !isContainer(value);
  });
}
