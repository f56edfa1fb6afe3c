/**
 * Narrows the search for an element's partner in a list.
 *
 * @module
 */

import { getOrCreate } from "./values.ts";

/**
 * The parts of an element that its partner must not contradict, by path. Two
 * elements conflict if both have a path, with different strings.
 */
export type Traits = Map<string, string>;

/** The elements that agree at some paths. */
interface Group {
  /** The elements' positions in the order of insertion, ascending. */
  members: number[];
  /** The subgroups by path, and then by trait. They are created on demand. */
  splits: Map<string, Map<string | undefined, Group>>;
  /** The set that was last skipped, and the number of leading members in it. */
  skipped?: ReadonlySet<number>;
  start: number;
}

/** Bounds the memory for rare paths, such as the keys of maps. */
const PATH_LIMIT = 16;

/** Finds the elements that may match another one. The caller compares them. */
export class ElementIndex {
  readonly #traits: Traits[];
  readonly #ranks: Map<string, number>;
  readonly #order: number[] = [];
  readonly #root: Group = createGroup();

  /** Takes the traits of a whole list, and adds the elements at `indexes`. */
  constructor(traits: Traits[], indexes: Iterable<number> = traits.keys()) {
    this.#traits = traits;
    this.#ranks = rankPaths(traits);
    for (const index of indexes) this.add(index);
  }

  /** Makes the element at `index` a candidate, after all earlier ones. */
  add(index: number): void {
    const position = this.#order.push(index) - 1;
    const groups = [this.#root];

    for (const group of groups) {
      group.members.push(position);
      for (const [path, split] of group.splits) {
        groups.push(this.#getSubgroup(split, path, position));
      }
    }
  }

  /**
   * Yields every index that does not conflict with `traits`, and possibly
   * others, in the order of insertion. `skipped` may grow, but never shrink.
   */
  *find(traits: Traits, skipped: ReadonlySet<number>): Generator<number> {
    const groups = this.#findGroups(traits);
    const cursors = groups.map((group) => ({ group, offset: 0 }));

    while (true) {
      let first: { offset: number } | undefined;
      let firstPosition = Infinity;

      for (const cursor of cursors) {
        cursor.offset = this.#skip(cursor.group, cursor.offset, skipped);

        const position = cursor.group.members[cursor.offset] ?? Infinity;
        if (position >= firstPosition) continue;

        first = cursor;
        firstPosition = position;
      }
      if (!first) return;

      first.offset++;
      yield this.#order[firstPosition];
    }
  }

  /** Returns the offset of the first member from `offset` on that is not skipped. */
  #skip(group: Group, offset: number, skipped: ReadonlySet<number>): number {
    if (group.skipped !== skipped) group.start = 0;
    group.skipped = skipped;

    let next = Math.max(offset, group.start);
    while (skipped.has(this.#order[group.members[next]])) next++;

    if (offset <= group.start) group.start = next;
    return next;
  }

  /** Returns disjoint groups that hold all candidates for `traits`. */
  #findGroups(traits: Traits): Group[] {
    const ranks = this.#ranks;
    const paths = [...traits.keys()].filter((path) => ranks.has(path));
    paths.sort((left, right) => ranks.get(left)! - ranks.get(right)!);

    let groups = [this.#root];
    for (const path of paths) {
      groups = groups.flatMap((group) => {
        if (group.members.length <= 1) return group;

        const split = this.#split(group, path);
        return [traits.get(path), undefined].flatMap((trait) =>
          split.get(trait) ?? []
        );
      });
    }
    return groups;
  }

  /** Divides a group by its members' traits at `path`. */
  #split(group: Group, path: string): Map<string | undefined, Group> {
    return getOrCreate(group.splits, path, () => {
      const split = new Map<string | undefined, Group>();
      for (const position of group.members) {
        this.#getSubgroup(split, path, position).members.push(position);
      }
      return split;
    });
  }

  /** Returns the subgroup to which the element at `position` belongs. */
  #getSubgroup(
    split: Map<string | undefined, Group>,
    path: string,
    position: number,
  ): Group {
    const trait = this.#traits[this.#order[position]].get(path);
    return getOrCreate(split, trait, createGroup);
  }
}

/** Creates a group without members. */
function createGroup(): Group {
  return { members: [], splits: new Map(), start: 0 };
}

/** Numbers the paths that are worth indexing, the most distinctive first. */
function rankPaths(elements: Traits[]): Map<string, number> {
  const entries = elements.flatMap((traits) => [...traits]);
  const entriesByPath = Map.groupBy(entries, ([path]) => path);

  const paths = [...entriesByPath].map(([path, found]) => ({
    path,
    variety: new Set(found.map(([, trait]) => trait)).size,
    isCommon: found.length * PATH_LIMIT >= elements.length,
  }));
  paths.sort((left, right) => right.variety - left.variety);

  const kept = paths.filter(({ isCommon }, rank) =>
    isCommon || rank < PATH_LIMIT
  );
  return new Map(kept.map(({ path }, rank) => [path, rank]));
}
