/**
 * Pairs the elements of two lists.
 *
 * @module
 */

import { ElementIndex, type Traits } from "./element_index.ts";

/** Whether the left element at `index` matches the right one at `partner`. */
export type Predicate<Result = boolean> = (
  index: number,
  partner: number,
) => Result;

/**
 * Yields the right elements that may match a left one, the best first. It can
 * skip those that are `taken`. A narrow search keeps the matcher linear.
 */
export type Search = (
  index: number,
  taken: ReadonlySet<number>,
) => Iterable<number>;

/** Yields the indexes of two elements, and receives whether they match. */
type Steps<Result = void> = Generator<[number, number], Result, boolean>;

/** A left element in search of a partner. */
interface Seeker {
  index: number;
  /** The right element that it gives up if it finds another one. */
  previous?: number;
  /** The paired right elements that it has yet to try. */
  candidates?: Iterator<number>;
}

/**
 * Gives each left element at most one right element, its partner. Both are
 * known by index. To rank several predicates, call the matcher with each.
 */
export class ListMatcher {
  readonly #leftLength: number;
  readonly #rightLength: number;
  readonly #partners = new Map<number, number>();
  readonly #owners = new Map<number, number>();
  readonly #taken = new Set<number>();

  constructor(left: readonly unknown[], right: readonly unknown[]) {
    this.#leftLength = left.length;
    this.#rightLength = right.length;
  }

  /** The partner of each left element that has one. */
  get partners(): ReadonlyMap<number, number> {
    return this.#partners;
  }

  /** Whether a right element exists, and is nobody's partner. */
  isFree(partner: number): boolean {
    return partner < this.#rightLength && !this.#taken.has(partner);
  }

  /** Records a pair. */
  pair(index: number, partner: number): void {
    this.#partners.set(index, partner);
    this.#owners.set(partner, index);
    this.#taken.add(partner);
  }

  /** Yields the free right elements that match a left one. */
  *find(index: number, matches: Predicate, search: Search): Generator<number> {
    for (const partner of search(index, this.#taken)) {
      if (this.isFree(partner) && matches(index, partner)) yield partner;
    }
  }

  /**
   * Pairs each remaining left element with its first free match. The element at
   * the same position comes first, and is the only one without a `search`.
   */
  pairFirst(matches: Predicate, search: Search = () => []): void {
    for (let index = 0; index < this.#leftLength; index++) {
      if (this.#partners.has(index)) continue;

      const isAligned = this.isFree(index) && matches(index, index);
      const [partner] = isAligned ? [index] : this.find(index, matches, search);
      if (partner !== undefined) this.pair(index, partner);
    }
  }

  /**
   * Pairs as many elements as possible, even if that changes earlier pairs.
   * Elements with conflicting traits count as different.
   */
  pairMost(matches: Predicate, left: Traits[], right: Traits[]): void {
    const steps = this.#maximize(left, right);

    let step = steps.next();
    while (!step.done) step = steps.next(matches(...step.value));
  }

  /** Like {@linkcode pairMost}, but awaits the predicate. */
  async pairMostAsync(
    matches: Predicate<Promise<boolean>>,
    left: Traits[],
    right: Traits[],
  ): Promise<void> {
    const steps = this.#maximize(left, right);

    let step = steps.next();
    while (!step.done) step = steps.next(await matches(...step.value));
  }

  /** Searches for an augmenting path from each remaining left element. */
  *#maximize(left: Traits[], right: Traits[]): Steps {
    const all = new ElementIndex(right);
    const paired = new ElementIndex(right, this.#taken);

    // An element that could not be freed stays so until some pairs change.
    let tried = new Set<number>();

    for (const start of left.keys()) {
      const chain: Seeker[] = this.#partners.has(start)
        ? []
        : [{ index: start }];

      while (chain.length > 0) {
        const seeker = chain.at(-1)!;
        const { index } = seeker;

        if (!seeker.candidates) {
          const free = yield* findMatch(
            index,
            all.find(left[index], this.#taken),
          );
          if (free !== undefined) {
            this.#shiftPartners(chain, free);
            paired.add(free);
            if (chain.length > 1) tried = new Set();
            break;
          }
          seeker.candidates = paired.find(left[index], tried);
        }

        // Take the partner of an element that has another choice.
        const partner = yield* findMatch(index, seeker.candidates);
        if (partner === undefined) {
          chain.pop();
        } else {
          tried.add(partner);
          chain.push({ index: this.#owners.get(partner)!, previous: partner });
        }
      }
    }
  }

  /** Gives each seeker the partner of the next one, and `free` to the last. */
  #shiftPartners(chain: Seeker[], free: number): void {
    for (const [step, { index }] of chain.entries()) {
      this.pair(index, chain[step + 1]?.previous ?? free);
    }
  }
}

/** Returns the next match among `candidates`, which a later call can resume. */
function* findMatch(
  index: number,
  candidates: Iterator<number>,
): Steps<number | undefined> {
  for (let next = candidates.next(); !next.done; next = candidates.next()) {
    if (yield [index, next.value]) return next.value;
  }
  return undefined;
}

/**
 * Creates a search for the right elements whose traits do not conflict with a
 * left one's. Most lists keep their order, so the index is built on first use.
 */
export function searchByTraits(
  getLeft: (index: number) => Traits,
  getRight: () => Traits[],
): Search {
  let elements: ElementIndex | undefined;

  return (index, taken) => {
    elements ??= new ElementIndex(getRight());
    return elements.find(getLeft(index), taken);
  };
}
