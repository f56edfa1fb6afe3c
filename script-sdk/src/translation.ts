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

/** The counterpart of an object's field or a tuple's element. */
export function fieldOf(known: Translation, key: string | number): Translation {
  return {
    input: childOf(known.input, key),
    output: childOf(known.output, key),
    alternatives: known.alternatives?.map((other) => fieldOf(other, key))
      .filter(({ input, output }) => input !== undefined && input !== output),
  };
}

/**
 * Finds the counterparts of array elements by content, because a server may
 * reorder and modify them. Among equally good matches, position decides.
 */
export function elementFinder(
  { alternatives: otherArrays = [], ...known }: Translation,
): (element: unknown, key: string) => Translation {
  const own = elementsOf(known);
  const alternatives = [...own, ...otherArrays.flatMap(elementsOf)];
  const unused = new Map(own.map((one) => [one, new Set(leaves(one.output))]));
  return (element, key) => {
    const wanted = leaves(element);
    const inPlace = own[Number(key)];
    let [best, bestScore] = [inPlace, 0];
    for (const [candidate, has] of unused) {
      const shared = wanted.filter((leaf) => has.has(leaf)).length;
      const score = shared / (wanted.length + has.size);
      if (score > bestScore || score === bestScore && candidate === inPlace) {
        [best, bestScore] = [candidate, score];
      }
    }
    if (bestScore > 0) unused.delete(best);
    return { input: best?.input, output: best?.output, alternatives };
  };
}

function elementsOf(known: Translation): Translation[] {
  const items = Array.isArray(known.output) ? known.output : [];
  return items.map((_, at) => fieldOf(known, at));
}

/** The scalars in a value with their paths, ignoring case and array order. */
function leaves(value: unknown, path = ""): string[] {
  if (!isContainer(value)) {
    return [`${path}=${canonicalJson(value)}`.toLowerCase()];
  }
  return Object.entries(value).flatMap(([key, child]) =>
    leaves(child, Array.isArray(value) ? path : `${path}.${key}`)
  );
}
