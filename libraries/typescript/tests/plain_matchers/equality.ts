// The reference for `pairMost`: it compares every pair of elements.
import type { Predicate } from "../../src/values/list_matcher.ts";

/** Pairs as many elements as possible, and returns each left one's partner. */
export function pairMost(
  matches: Predicate,
  left: unknown[],
  right: unknown[],
): Map<number, number> {
  const owners = new Map<number, number>();
  const free = new Set(right.keys());

  function assign(index: number, tried: Set<number>): boolean {
    for (const partner of free) {
      if (matches(index, partner)) {
        owners.set(partner, index);
        return free.delete(partner);
      }
    }

    // Take the partner of an element that has another choice.
    for (const [partner, owner] of owners) {
      if (tried.has(partner) || !matches(index, partner)) continue;

      tried.add(partner);
      if (assign(owner, tried)) {
        owners.set(partner, index);
        return true;
      }
    }
    return false;
  }

  for (const index of left.keys()) assign(index, new Set());
  return new Map([...owners].map(([partner, index]) => [index, partner]));
}
