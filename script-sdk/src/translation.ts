/**
 * Finds the stored value that a part of a server response corresponds to.
 *
 * @module
 */

import { canonicalJson, childOf, isContainer } from "./values.ts";

/** A value before and after parsing. */
export interface Translation {
  input: unknown;
  output: unknown;
  /** The same field in other array elements, in case the match was wrong. */
  alternatives?: Translation[];
}

/** Returns the counterpart of an object's field or a tuple's element. */
export function fieldOf(known: Translation, key: string | number): Translation {
  const alternatives = known.alternatives?.map((other) => fieldOf(other, key));

  return {
    input: childOf(known.input, key),
    output: childOf(known.output, key),
    alternatives: alternatives?.filter(isTransformed),
  };
}

function isTransformed({ input, output }: Translation): boolean {
  return input !== undefined && input !== output;
}

/**
 * Finds the counterparts of array elements by content, because a server may
 * reorder and modify them. Among equally good matches, position decides.
 */
export function elementFinder(
  known: Translation,
): (element: unknown, key: string) => Translation {
  const { input, output, alternatives: otherArrays = [] } = known;
  const elements = elementsOf({ input, output });
  const alternatives = [...elements, ...otherArrays.flatMap(elementsOf)];

  const unmatched = new Map<Translation, Set<string>>();
  for (const element of elements) {
    unmatched.set(element, new Set(leavesOf(element.output)));
  }

  return (element, key) => {
    const match = takeBestMatch(unmatched, element, elements[Number(key)]);
    return { input: match?.input, output: match?.output, alternatives };
  };
}

/**
 * Removes and returns the candidate that shares the most leaves with `element`.
 * Returns `inPlace` if none shares any.
 */
function takeBestMatch(
  candidates: Map<Translation, Set<string>>,
  element: unknown,
  inPlace: Translation | undefined,
): Translation | undefined {
  const wanted = leavesOf(element);
  let best = inPlace;
  let bestScore = 0;

  for (const [candidate, candidateLeaves] of candidates) {
    const shared = wanted.filter((leaf) => candidateLeaves.has(leaf));
    const score = shared.length / (wanted.length + candidateLeaves.size);

    const winsTie = score === bestScore && candidate === inPlace;
    if (score > bestScore || winsTie) {
      best = candidate;
      bestScore = score;
    }
  }

  if (best && bestScore > 0) candidates.delete(best);
  return best;
}

function elementsOf(known: Translation): Translation[] {
  if (!Array.isArray(known.output)) return [];
  return known.output.map((_, index) => fieldOf(known, index));
}

/**
 * Lists the scalars in a value with their paths, ignoring case and array order.
 */
function leavesOf(value: unknown, path = ""): string[] {
  if (!isContainer(value)) {
    return [`${path}=${canonicalJson(value)}`.toLowerCase()];
  }

  return Object.entries(value).flatMap(([key, child]) => {
    const childPath = Array.isArray(value) ? path : `${path}.${key}`;
    return leavesOf(child, childPath);
  });
}
