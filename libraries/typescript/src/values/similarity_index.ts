/**
 * Finds the element of a list that shares the most leaves with a value.
 *
 * @module
 */

import { getOrCreate } from "./values.ts";

/** Elements that have the same leaf, and the same number of leaves. */
interface Bucket {
  indexes: Set<number>;
  /** The highest similarity of an element that no earlier bucket has. */
  limit: number;
}

/** The elements that are still unmatched. Each is known by its index. */
export class SimilarityIndex {
  readonly #unmatched: Map<number, Set<string>>;
  /** The elements by their number of leaves, and then by leaf. */
  readonly #bySize = new Map<number, Map<string, Set<number>>>();

  /** Takes the leaves of each element. */
  constructor(elements: Set<string>[]) {
    this.#unmatched = new Map(elements.entries());

    for (const [index, leaves] of elements.entries()) {
      const byLeaf = getOrCreate(this.#bySize, leaves.size, () => new Map());
      for (const leaf of leaves) {
        getOrCreate(byLeaf, leaf, () => new Set()).add(index);
      }
    }
  }

  /**
   * Removes the element that is most similar to `leaves`, and returns its index.
   * `position` wins a tie, and otherwise the lowest index. If no element is
   * similar at all, returns `position` and removes nothing.
   */
  takeBestMatch(leaves: string[], position: number): number {
    let best = position;
    let bestSimilarity = this.#measureSimilarity(leaves, position);

    const wins = (index: number, similarity: number): boolean => {
      if (similarity !== bestSimilarity) return similarity > bestSimilarity;
      return best !== position && index < best;
    };

    for (const { indexes, limit } of this.#findBuckets(leaves)) {
      if (limit < bestSimilarity) break;

      for (const index of indexes) {
        if (!wins(index, limit)) break;

        const similarity = this.#measureSimilarity(leaves, index);
        if (!wins(index, similarity)) continue;

        best = index;
        bestSimilarity = similarity;
      }
    }

    if (bestSimilarity > 0) this.#remove(best);
    return best;
  }

  /** Returns the elements that share a leaf, the most promising first. */
  #findBuckets(leaves: string[]): Bucket[] {
    const buckets: Bucket[] = [];

    for (const [size, byLeaf] of this.#bySize) {
      const sets = leaves.flatMap((leaf) => byLeaf.get(leaf) ?? []);
      sets.sort((left, right) => left.size - right.size);

      // An element that lacks the rarer leaves can only share the others.
      for (const [rank, indexes] of sets.entries()) {
        const limit = (sets.length - rank) / (leaves.length + size);
        buckets.push({ indexes, limit });
      }
    }

    return buckets.sort((left, right) => right.limit - left.limit);
  }

  /**
   * Returns the number of leaves that two values share, relative to their
   * combined size. With a plain count, a large value that merely contains the
   * other one would score as high as an exact match.
   */
  #measureSimilarity(leaves: string[], index: number): number {
    const others = this.#unmatched.get(index);
    if (!others?.size) return 0;

    const shared = leaves.filter((leaf) => others.has(leaf));
    return shared.length / (leaves.length + others.size);
  }

  /** Marks an element as matched. */
  #remove(index: number): void {
    const leaves = this.#unmatched.get(index)!;
    const byLeaf = this.#bySize.get(leaves.size)!;

    for (const leaf of leaves) byLeaf.get(leaf)!.delete(index);
    this.#unmatched.delete(index);
  }
}
