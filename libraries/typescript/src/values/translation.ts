/**
 * Finds the stored value that a part of a server response corresponds to.
 *
 * @module
 */

import { ListMatcher, type Search } from "./list_matcher.ts";
import {
  getChild,
  getOrCreate,
  isContainer,
  toCanonicalJson,
} from "./values.ts";

/** A leaf that more elements share does not suggest a partner. This bounds the search. */
const MAX_LEAF_OWNERS = 16;

/** A value before and after parsing. */
export interface Translation {
  input: unknown;
  output: unknown;
  /** The same field in other array elements, in case the match was wrong. */
  alternatives?: Alternatives[];
}

/** Translations that the elements of an array share, so each step runs once. */
class Alternatives {
  readonly #translations: Translation[];
  readonly #children = new Map<string | number, Alternatives>();
  #elements?: Alternatives;
  #byOutput?: Map<string | undefined, Translation[]>;

  constructor(translations: Translation[]) {
    this.#translations = translations;
  }

  /** The elements of all arrays among the translations. */
  get elements(): Alternatives {
    this.#elements ??= new Alternatives(
      this.#translations.flatMap(splitElements),
    );
    return this.#elements;
  }

  /** Narrows the translations to a child, where parsing has changed it. */
  child(key: string | number): Alternatives {
    return getOrCreate(this.#children, key, () => {
      const children = this.#translations.map((parent) =>
        getChildCounterpart(parent, key)
      );
      return new Alternatives(children.filter(isTransformed));
    });
  }

  /** Returns the translations whose output has the same JSON as `value`. */
  withOutput(value: unknown): Translation[] {
    this.#byOutput ??= Map.groupBy(
      this.#translations,
      ({ output }) => toCanonicalJson(output),
    );
    return this.#byOutput.get(toCanonicalJson(value)) ?? [];
  }
}

/**
 * Narrows a translation to one field or tuple element. Keeps only the
 * alternatives in which parsing has changed that child.
 */
export function getChildCounterpart(
  parent: Translation,
  key: string | number,
): Translation {
  return {
    input: getChild(parent.input, key),
    output: getChild(parent.output, key),
    alternatives: parent.alternatives?.map((others) => others.child(key)),
  };
}

/** Whether parsing has replaced a value that was present. */
function isTransformed({ input, output }: Translation): boolean {
  return input !== undefined && input !== output;
}

/**
 * Returns the element of the stored array `parent` for each element of an array
 * from the server. It compares content, because a server may reorder and modify
 * elements. The position decides among equally good matches.
 */
export function getElementCounterparts(
  parent: Translation,
  elements: unknown[],
): Translation[] {
  const { input, output, alternatives: otherArrays = [] } = parent;
  const storedElements = splitElements({ input, output });
  const alternatives = [
    new Alternatives(storedElements),
    ...otherArrays.map((arrays) => arrays.elements),
  ];

  const partners = pairByLeaves(
    elements.map((element) => collectLeaves(element)),
    storedElements.map((stored) => collectLeaves(stored.output)),
  );

  return elements.map((_, index) => {
    const match: Translation | undefined =
      storedElements[partners.get(index) ?? index];
    return { input: match?.input, output: match?.output, alternatives };
  });
}

/** Returns the stored partners of the returned elements, given their leaves. */
function pairByLeaves(
  returned: string[][],
  stored: string[][],
): ReadonlyMap<number, number> {
  const matcher = new ListMatcher(returned, stored);

  // A leaf that only one list has was added, omitted or changed by the server.
  const left = joinCommonLeaves(returned, stored);
  const right = joinCommonLeaves(stored, returned);

  // Each search resumes its group's iterator, so duplicates stay linear.
  const groups = Map.groupBy(right.keys(), (partner) => right[partner]);
  const queues = new Map<string, Iterable<number>>();
  const search: Search = (index) =>
    getOrCreate(
      queues,
      left[index],
      () => groups.get(left[index])?.values() ?? [],
    );
  matcher.pairFirst((index, partner) => left[index] === right[partner], search);

  if (matcher.partners.size < returned.length) {
    pairSimilar(matcher, returned, stored);
  }
  return matcher.partners;
}

/** Returns a string for the leaves of each element that also occur in `others`. */
function joinCommonLeaves(elements: string[][], others: string[][]): string[] {
  const common = new Set<string>();
  for (const leaves of others) for (const leaf of leaves) common.add(leaf);

  return elements.map((leaves) =>
    leaves.filter((leaf) => common.has(leaf)).sort().join("\n")
  );
}

/** Pairs each remaining element with the one that shares the most leaves. */
function pairSimilar(
  matcher: ListMatcher,
  returned: string[][],
  stored: string[][],
): void {
  const owners = new Map<string, number[]>();
  for (const [partner, leaves] of stored.entries()) {
    if (!matcher.isFree(partner)) continue;
    for (const leaf of new Set(leaves)) {
      getOrCreate(owners, leaf, () => []).push(partner);
    }
  }

  for (const [index, leaves] of returned.entries()) {
    if (matcher.partners.has(index)) continue;

    const votes = leaves
      .map((leaf) => owners.get(leaf) ?? [])
      .filter(({ length }) => length <= MAX_LEAF_OWNERS)
      .flat()
      .filter((partner) => matcher.isFree(partner));
    const votesByPartner = Map.groupBy(votes, (partner) => partner);
    const score = (partner: number): number =>
      votesByPartner.get(partner)?.length ?? 0;

    // The sort is stable, so the same position wins a tie.
    const [best] = [index, ...votesByPartner.keys()].sort((left, right) =>
      score(right) - score(left)
    );
    if (score(best) > 0) matcher.pair(index, best);
  }
}

/** Splits the translation of an array into one for each element. */
function splitElements(parent: Translation): Translation[] {
  if (!Array.isArray(parent.output)) return [];
  return parent.output.map((_, index) => getChildCounterpart(parent, index));
}

/**
 * Lists the leaves of a value: its scalars with their paths, in lowercase and
 * without array indexes. `{ tags: ["A", 1] }` has `.tags="a"` and `.tags=1`.
 */
function collectLeaves(value: unknown, path = ""): string[] {
  if (!isContainer(value)) {
    return [`${path}=${toCanonicalJson(value)}`.toLowerCase()];
  }

  return Object.entries(value).flatMap(([key, child]) => {
    const childPath = Array.isArray(value) ? path : `${path}.${key}`;
    return collectLeaves(child, childPath);
  });
}
