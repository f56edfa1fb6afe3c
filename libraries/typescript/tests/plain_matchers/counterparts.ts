// The reference for the indexed matcher: it compares every pair of elements.
import {
  getChild,
  isContainer,
  toArray,
  toCanonicalJson,
} from "../../src/values/values.ts";

/**
 * Returns the server's element for each configured item, or `undefined` if it
 * has none. An element matches if its scalar fields are equal, or else its
 * `id`, or else its `name`. Each element is used once. `apiNames` maps each
 * declared field to the API's name for it.
 */
export function findCounterparts(
  items: unknown[],
  serverList: unknown,
  apiNames: Map<string, string>,
): unknown[] {
  const matcher = new Matcher(items, toArray(serverList), apiNames);

  // Try the strictest comparison first.
  matcher.matchBy();
  matcher.matchBy("id");
  matcher.matchBy("name");

  return items.map((_, index) => matcher.matches.get(index));
}

/**
 * Pairs configured items with the server's elements. Both are known by index.
 */
class Matcher {
  /** The server's element for each item that has one so far. */
  readonly matches = new Map<number, unknown>();

  readonly #items: unknown[];
  readonly #elements: unknown[];
  readonly #apiNames: Map<string, string>;
  readonly #unmatchedElements: Set<number>;

  /** `apiNames` maps each declared field to the API's name for it. */
  constructor(
    items: unknown[],
    elements: unknown[],
    apiNames: Map<string, string>,
  ) {
    this.#items = items;
    this.#elements = elements;
    this.#apiNames = apiNames;
    this.#unmatchedElements = new Set(elements.keys());
  }

  /**
   * Matches the remaining items by one field, or by all their scalar fields.
   */
  matchBy(field?: string): void {
    const returnedFields = this.#getReturnedFields();
    const scalarsByItem = this.#items.map((item) =>
      getScalarFields(item, returnedFields)
    );

    // An item that sets more fields has fewer candidates, so it chooses first.
    const order = [...this.#items.keys()];
    order.sort((left, right) =>
      scalarsByItem[right].length - scalarsByItem[left].length
    );

    for (const index of order) {
      if (this.matches.has(index)) continue;

      let names = scalarsByItem[index];
      if (field !== undefined) names = names.filter((name) => name === field);
      if (names.length > 0) this.#match(index, names);
    }
  }

  /**
   * Pairs the item at `index` with an unmatched element that has the same
   * values for the fields in `names`, if any. Throws if the choice is
   * ambiguous.
   */
  #match(index: number, names: string[]): void {
    const candidates = [...this.#unmatchedElements].filter((candidate) =>
      this.#hasSameValues(candidate, this.#items[index], names)
    );
    if (candidates.length === 0) return;

    const keepsPosition = this.#canMatchByPosition(index, candidates, names);
    if (!keepsPosition && !this.#areInterchangeable(candidates)) {
      const fields = names.join(", ");
      throw new Error(
        `Element ${index} of a list matches several elements on the server by ${fields}\n` +
          "hint: also set the fields that tell those elements apart",
      );
    }

    const chosen = keepsPosition ? index : candidates[0];
    this.#unmatchedElements.delete(chosen);
    this.matches.set(index, this.#elements[chosen]);
  }

  /**
   * Whether the element at index `candidate` has the values of `item` for the
   * fields in `names`. Compares them as strings, so `1` equals `"1"`.
   */
  #hasSameValues(candidate: number, item: unknown, names: string[]): boolean {
    return names.every((name) => {
      const value = this.#read(this.#elements[candidate], name);
      return String(value) === String(getChild(item, name));
    });
  }

  /**
   * Whether the item at `index` can take the element at the same index,
   * although `candidates` may hold other element indexes too. It can if every
   * candidate's index holds an unmatched item with the same values for `names`,
   * so that all of them can pair up by position.
   */
  #canMatchByPosition(
    index: number,
    candidates: number[],
    names: string[],
  ): boolean {
    if (!candidates.includes(index)) return false;

    const item = this.#items[index];
    for (const candidate of candidates) {
      if (this.matches.has(candidate)) return false;

      const other = this.#items[candidate];
      const isSame = names.every((name) =>
        getChild(other, name) === getChild(item, name)
      );
      if (!isSame) return false;
    }
    return true;
  }

  /** Whether the elements at these indexes are equal in all declared fields. */
  #areInterchangeable(candidates: number[]): boolean {
    const names = [...this.#apiNames.keys()];
    const variants = new Set<string | undefined>();

    for (const candidate of candidates) {
      const element = this.#elements[candidate];
      const values = names.map((name) => this.#read(element, name));
      variants.add(toCanonicalJson(values));
    }

    return variants.size === 1;
  }

  /**
   * Returns the declared fields that at least one of the server's elements has.
   */
  #getReturnedFields(): string[] {
    const names = [...this.#apiNames.keys()];
    return names.filter((name) =>
      this.#elements.some((element) => this.#read(element, name) != null)
    );
  }

  /** Reads a declared field of a server's element by its API name. */
  #read(element: unknown, name: string): unknown {
    return getChild(element, this.#apiNames.get(name)!);
  }
}

/** Returns those of `names` for which `item` has a scalar value. */
function getScalarFields(item: unknown, names: string[]): string[] {
  return names.filter((name) => {
    const value = getChild(item, name);
    return value !== undefined && !isContainer(value);
  });
}
