/**
 * Finds the stored value that a part of a server response corresponds to.
 *
 * @module
 */

import { SimilarityIndex } from "./similarity_index.ts";
import {
  getChild,
  getOrCreate,
  isContainer,
  toCanonicalJson,
} from "./values.ts";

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
  const alternatives = [
    new Alternatives(storedElements),
    ...otherArrays.map((arrays) => arrays.elements),
  ];

  const unmatched = new SimilarityIndex(
    storedElements.map((stored) => new Set(collectLeaves(stored.output))),
  );

  return (element, key) => {
    const index = unmatched.takeBestMatch(collectLeaves(element), Number(key));
    const match: Translation | undefined = storedElements[index];
    return { input: match?.input, output: match?.output, alternatives };
  };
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
