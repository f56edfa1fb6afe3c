/**
 * Finds the stored value that a part of a server response corresponds to.
 *
 * @module
 */

import { getChild, isContainer, toCanonicalJson } from "./values.ts";

/** A value before and after parsing. */
export interface Translation {
  input: unknown;
  output: unknown;
  /** The same field in other array elements, in case the match was wrong. */
  alternatives?: Translation[];
}

/** Returns the counterpart of an object's field or a tuple's element. */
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
 * Creates a function that finds the counterparts of array elements by content,
 * because a server may reorder and modify them. Among equally good matches,
 * position decides.
 */
export function createElementFinder(
  parent: Translation,
): (element: unknown, key: string) => Translation {
  const { input, output, alternatives: otherArrays = [] } = parent;
  const elements = splitElements({ input, output });
  const alternatives = [...elements, ...otherArrays.flatMap(splitElements)];

  const unmatched = new Map<Translation, Set<string>>();
  for (const element of elements) {
    const leaves = collectLeaves(element.output);
    unmatched.set(element, new Set(leaves));
  }

  return (element, key) => {
    const samePosition = elements[Number(key)];
    const match = takeBestMatch(unmatched, element, samePosition);
    return { input: match?.input, output: match?.output, alternatives };
  };
}

/**
 * Removes and returns the candidate that shares the most leaves with `element`.
 * Returns `samePosition` if none shares any.
 */
function takeBestMatch(
  candidates: Map<Translation, Set<string>>,
  element: unknown,
  samePosition: Translation | undefined,
): Translation | undefined {
  const elementLeaves = collectLeaves(element);
  let best = samePosition;
  let bestScore = 0;

  for (const [candidate, candidateLeaves] of candidates) {
    const sharedLeaves = elementLeaves.filter((leaf) =>
      candidateLeaves.has(leaf)
    );
    const leafCount = elementLeaves.length + candidateLeaves.size;
    const score = sharedLeaves.length / leafCount;

    const winsTie = score === bestScore && candidate === samePosition;
    if (score > bestScore || winsTie) {
      best = candidate;
      bestScore = score;
    }
  }

  if (best && bestScore > 0) candidates.delete(best);
  return best;
}

function splitElements(parent: Translation): Translation[] {
  if (!Array.isArray(parent.output)) return [];
  return parent.output.map((_, index) => getChildCounterpart(parent, index));
}

/**
 * Lists the scalars in a value with their paths, ignoring case and array order.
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
