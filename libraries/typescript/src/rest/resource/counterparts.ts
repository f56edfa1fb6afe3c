/**
 * Matches the configured elements of a list with the server's, so that an
 * update can repeat the values that the server has added to them.
 *
 * @module
 */

import { ElementIndex, type Traits } from "../../values/element_index.ts";
import {
  getChild,
  getOrCreate,
  isContainer,
  toArray,
  toCanonicalJson,
} from "../../values/values.ts";

/** The unmatched elements that have the same values as some equal items. */
interface Candidates {
  indexes: Set<number>;
  /** Those of `indexes` at which one of the items is still unmatched. */
  aligned: Set<number>;
  isInterchangeable?: boolean;
}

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
  readonly #matchedElements = new Set<number>();
  readonly #index: ElementIndex;
  /** The candidates of the items so far, by their fields and values. */
  readonly #candidates = new Map<string, Candidates>();
  /** The candidates that each element is among. */
  readonly #memberships: Candidates[][];
  /** A number for each value, which tells `1` from `"1"`. */
  readonly #valueIds = new Map<unknown, number>();

  /** `apiNames` maps each declared field to the API's name for it. */
  constructor(
    items: unknown[],
    elements: unknown[],
    apiNames: Map<string, string>,
  ) {
    this.#items = items;
    this.#elements = elements;
    this.#apiNames = apiNames;
    this.#memberships = elements.map(() => []);

    const names = this.#getReturnedFields();
    const traits = elements.map((element) =>
      getTraits(names, (name) => this.#read(element, name))
    );
    this.#index = new ElementIndex(traits);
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
    const candidates = this.#getCandidates(this.#items[index], names);
    const { indexes, aligned } = candidates;
    if (indexes.size === 0) return;

    // Equal items keep their positions if they and the candidates all line up.
    const keepsPosition = aligned.has(index) && aligned.size === indexes.size;
    if (!keepsPosition) {
      candidates.isInterchangeable ||= this.#areInterchangeable(indexes);
    }
    if (!keepsPosition && !candidates.isInterchangeable) {
      const fields = names.join(", ");
      throw new Error(
        `Element ${index} of a list matches several elements on the server by ${fields}\n` +
          "hint: also set the fields that tell those elements apart",
      );
    }

    const [chosen] = keepsPosition ? [index] : indexes;
    this.#matchedElements.add(chosen);
    this.matches.set(index, this.#elements[chosen]);

    for (const others of this.#memberships[chosen]) {
      others.indexes.delete(chosen);
      others.aligned.delete(chosen);
    }
    for (const others of this.#memberships[index] ?? []) {
      others.aligned.delete(index);
    }
  }

  /** Returns the candidates for the items that equal `item` in `names`. */
  #getCandidates(item: unknown, names: string[]): Candidates {
    const ids = this.#valueIds;
    const valueIds = names.map((name) =>
      getOrCreate(ids, getChild(item, name), () => ids.size)
    );

    const key = JSON.stringify([names, valueIds]);
    const find = (): Candidates => this.#findCandidates(item, names);
    return getOrCreate(this.#candidates, key, find);
  }

  /** Collects the unmatched elements that have the values of `item`. */
  #findCandidates(item: unknown, names: string[]): Candidates {
    const candidates: Candidates = { indexes: new Set(), aligned: new Set() };
    const traits = getTraits(names, (name) => getChild(item, name));

    for (const index of this.#index.find(traits, this.#matchedElements)) {
      if (!this.#hasSameValues(index, item, names)) continue;

      candidates.indexes.add(index);
      this.#memberships[index].push(candidates);

      const isSame = names.every((name) =>
        getChild(this.#items[index], name) === getChild(item, name)
      );
      if (isSame && !this.matches.has(index)) candidates.aligned.add(index);
    }
    return candidates;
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

  /** Whether the elements at these indexes are equal in all declared fields. */
  #areInterchangeable(candidates: Set<number>): boolean {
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

/** Returns the fields in `names` as strings, apart from arrays and objects. */
function getTraits(names: string[], read: (name: string) => unknown): Traits {
  const scalarNames = names.filter((name) => !isContainer(read(name)));
  return new Map(scalarNames.map((name) => [name, String(read(name))]));
}

/** Returns those of `names` for which `item` has a scalar value. */
function getScalarFields(item: unknown, names: string[]): string[] {
  return names.filter((name) => {
    const value = getChild(item, name);
    return value !== undefined && !isContainer(value);
  });
}
