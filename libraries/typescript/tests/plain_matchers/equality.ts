// The reference for the indexed matcher: it compares every pair of elements.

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
