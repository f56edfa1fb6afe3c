// The reference for the indexed matcher: it compares every pair of elements.
import {
  getChild,
  isContainer,
  toCanonicalJson,
} from "../../src/values/values.ts";

/** A value before and after parsing. */
export interface Translation {
  input: unknown;
  output: unknown;
  /** The same field in other array elements, in case the match was wrong. */
  alternatives?: Translation[];
}

/**
 * Narrows a translation to one field or tuple element. Keeps only the
 * alternatives in which parsing has changed that child.
 */
export function getChildCounterpart(
  parent: Translation,
  key: string | number,
): Translation {
  const alternatives = parent.alternatives?.map((other) =>
    getChildCounterpart(other, key)
  );

  return {
    input: getChild(parent.input, key),
    output: getChild(parent.output, key),
    alternatives: alternatives?.filter(isTransformed),
  };
}

/** Whether parsing has replaced a value that was present. */
function isTransformed({ input, output }: Translation): boolean {
  return input !== undefined && input !== output;
}

/**
 * Creates a function that pairs each element of an array from the server with
 * an element of the stored array `parent`. It compares content, because a
 * server may reorder and modify elements. `key` is the element's index, which
 * decides among equally good matches.
 */
export function createElementFinder(
  parent: Translation,
): (element: unknown, key: string) => Translation {
  const { input, output, alternatives: otherArrays = [] } = parent;
  const storedElements = splitElements({ input, output });
  const otherElements = otherArrays.flatMap(splitElements);
  const alternatives = [...storedElements, ...otherElements];

  const unmatched = new Map<Translation, Set<string>>();
  for (const stored of storedElements) {
    const leaves = collectLeaves(stored.output);
    unmatched.set(stored, new Set(leaves));
  }

  return (element, key) => {
    const samePosition = storedElements[Number(key)];
    const match = takeBestMatch(unmatched, element, samePosition);
    return { input: match?.input, output: match?.output, alternatives };
  };
}

/**
 * Removes and returns the candidate that is most similar to `element`.
 * `candidates` maps each one to its {@linkcode collectLeaves | leaves}.
 *
 * `samePosition` wins a tie. If no candidate is similar at all, returns
 * `samePosition` and removes nothing.
 */
function takeBestMatch(
  candidates: Map<Translation, Set<string>>,
  element: unknown,
  samePosition: Translation | undefined,
): Translation | undefined {
  const elementLeaves = collectLeaves(element);
  let best = samePosition;
  let bestSimilarity = 0;

  for (const [candidate, candidateLeaves] of candidates) {
    const similarity = measureSimilarity(elementLeaves, candidateLeaves);
    const winsTie = similarity === bestSimilarity && candidate === samePosition;
    if (similarity > bestSimilarity || winsTie) {
      best = candidate;
      bestSimilarity = similarity;
    }
  }

  if (best && bestSimilarity > 0) candidates.delete(best);
  return best;
}

/**
 * Returns the number of leaves that two values share, relative to their
 * combined size. With a plain count, a large value that merely contains the
 * other one would score as high as an exact match.
 */
function measureSimilarity(left: string[], right: Set<string>): number {
  const shared = left.filter((leaf) => right.has(leaf));
  return shared.length / (left.length + right.size);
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
