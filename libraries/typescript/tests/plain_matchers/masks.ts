// The reference for the indexed matcher: it compares every pair of elements.
import { mayHaveMask } from "../../src/rest/resource/masks.ts";
import {
  collectKeys,
  getChild,
  isContainer,
  isSameJson,
  toCanonicalJson,
} from "../../src/values/values.ts";

const IDENTIFIERS = ["id", "name", "key"];

/**
 * Returns the known element for each index of `items` that has one. Content
 * comes before position, because a server may reorder a list.
 */
export function findPartners(
  items: unknown[],
  known: unknown[],
): Map<number, unknown> {
  const partners = new Map<number, unknown>();
  const free = new Set(known.keys());

  for (const matches of [isSameJson, hasSameVisibleValues, hasSameIdentifier]) {
    for (const [index, item] of items.entries()) {
      if (partners.has(index)) continue;

      const candidates = free.has(index) ? [index, ...free] : [...free];
      const match = candidates.find((other) => matches(item, known[other]));
      if (match === undefined) continue;

      free.delete(match);
      partners.set(index, known[match]);
    }
  }

  // The server may have normalized an element that has no identifier.
  if (items.length !== known.length) return partners;

  for (const index of free) {
    const isAnonymous =
      findIdentifier(items[index], known[index]) === undefined;
    if (isAnonymous && !partners.has(index)) partners.set(index, known[index]);
  }
  return partners;
}

/** Whether two values are equal wherever both are set and none is masked. */
function hasSameVisibleValues(returned: unknown, known: unknown): boolean {
  if (!isContainer(returned) || !isContainer(known)) {
    return isSameJson(returned, known) || mayHaveMask(returned);
  }

  return collectKeys(returned).every((key) => {
    const field = getChild(known, key);
    return field == null ||
      hasSameVisibleValues(getChild(returned, key), field);
  });
}

/** Whether two elements have the same identifier, apart from its case. */
function hasSameIdentifier(returned: unknown, known: unknown): boolean {
  const key = findIdentifier(returned, known);
  if (key === undefined) return false;

  const spell = (item: unknown): string | undefined =>
    toCanonicalJson(getChild(item, key))?.toLowerCase();
  return spell(returned) === spell(known);
}

/** Returns the best identifying field that both elements show. */
function findIdentifier(returned: unknown, known: unknown): string | undefined {
  return IDENTIFIERS.find((name) => {
    const value = getChild(returned, name);
    return value != null && !mayHaveMask(value) &&
      getChild(known, name) != null;
  });
}
