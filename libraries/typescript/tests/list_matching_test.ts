// The list matcher chooses the same pairs as a comparison of all elements.
import { deepEqual, equal, throws } from "node:assert/strict";
import type { Json } from "../rest.ts";
import { getElementTraits } from "../src/schema/equality.ts";
import { Comparison } from "../src/rest/resource/comparison.ts";
import { findCounterparts } from "../src/rest/resource/counterparts.ts";
import {
  isLeftToServer,
  isNoDrift,
  isUnsetOnBothSides,
} from "../src/rest/resource/drift.ts";
import { findPartners } from "../src/rest/resource/masks.ts";
import { SchemaCursor } from "../src/schema/schema_cursor.ts";
import { SchemaFunctions } from "../src/schema/schema_functions.ts";
import { Rules } from "../src/testing/rules.ts";
import type { Traits } from "../src/values/element_index.ts";
import { ListMatcher, type Predicate } from "../src/values/list_matcher.ts";
import { getElementCounterparts } from "../src/values/translation.ts";
import { isContainer, mapValues } from "../src/values/values.ts";
import * as plainEquality from "./plain_matchers/equality.ts";
import * as plainMasks from "./plain_matchers/masks.ts";

const ROUNDS = 600;
const FIELDS = ["id", "name", "key", "value"];
const SCALARS = [
  ...[
    "a",
    "A",
    "b",
    "",
    "1",
    1,
    0,
    false,
    null,
    "***",
    "a****",
    "é",
    "e\u0301",
  ],
  ...['{"a":1}', '{ "a": 1.0 }', '{"a":"***"}'],
  ...["2020-01-01T00:00:00Z", "2020-01-01T01:00:00+01:00"],
];
const KEYWORDS = [
  ...["case-insensitive", "json", "timestamp", "empty-is-absent", "unordered"]
    .map((rule) => ({ "x-equality": rule })),
  ...[{}, { default: "a" }, { "x-computed": true }, { "x-unreadable": true }],
  { "x-default-function": "0" },
];

/** Generates the same inputs for a seed, with many similar elements. */
class Random {
  #state: number;
  readonly #scalars: unknown[];

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1);

    const start = this.below(SCALARS.length);
    this.#scalars = [...SCALARS, ...SCALARS].slice(
      start,
      start + 2 + this.below(6),
    );
  }

  below(limit: number): number {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return Math.floor(this.#state / 2 ** 32 * limit);
  }

  pick<T>(choices: T[]): T {
    return choices[this.below(choices.length)];
  }

  list<T>(limit: number, create: () => T): T[] {
    return Array.from({ length: this.below(limit) }, create);
  }

  value(depth: number): unknown {
    const kind = depth === 0 ? 0 : this.below(depth * 3);
    if (kind < 2) return this.pick(this.#scalars);
    if (kind === 2 && this.below(2)) {
      return this.list(4, () => this.value(depth - 1));
    }

    const names = FIELDS.filter(() => this.below(3));
    return Object.fromEntries(
      names.map((name) => [name, this.value(depth - 1)]),
    );
  }

  /** Masks, changes, drops and reorders some parts of a value. */
  edit(value: unknown, rarity: number): Json {
    if (Array.isArray(value)) {
      const items = value.map((item) => this.edit(item, rarity));
      if (this.below(3) === 0) return items;

      const shuffled: unknown[] = [];
      for (const item of items) {
        shuffled.splice(this.below(shuffled.length + 1), 0, item);
      }
      return shuffled;
    }
    if (isContainer(value)) {
      return mapValues(value, (field) => this.edit(field, rarity));
    }

    if (this.below(rarity) > 0) return value;
    return this.pick(["***", undefined, this.value(0), this.value(1)]);
  }

  /** Returns a stored list, and the server's version of it. */
  lists(): [Json[], Json[]] {
    const templates = [this.value(2), ...this.list(8, () => this.value(2))];
    const stored = this.list(
      10,
      () => this.edit(this.pick(templates), 12) ?? null,
    );

    const returned = this.edit(stored, this.pick([2, 6, 30]));
    if (this.below(5) === 0) returned.pop();
    if (this.below(5) === 0) returned.unshift(this.value(2));
    return [stored, returned];
  }

  schema(depth: number): Json {
    const keywords = { ...this.pick(KEYWORDS) };
    if (depth === 0) return keywords;

    const fields = FIELDS.map((name) => [name, this.schema(depth - 1)]);
    const items = this.schema(depth - 1);
    if (this.below(3) === 0) {
      return { ...keywords, items, additionalProperties: items };
    }
    return { ...keywords, items, properties: Object.fromEntries(fields) };
  }
}

/** Defines a test that runs once for each seed. */
function property(name: string, check: (random: Random) => unknown): void {
  Deno.test(name, async () => {
    for (let seed = 1; seed <= ROUNDS; seed++) {
      try {
        await check(new Random(seed));
      } catch (cause) {
        throw new Error(`Failed for seed ${seed}`, { cause });
      }
    }
  });
}

/** Asserts that `pairMost` chooses the same pairs as its reference. */
function assertSamePairs(
  matches: Predicate,
  left: Traits[],
  right: Traits[],
): void {
  const matcher = new ListMatcher(left, right);
  matcher.pairMost(matches, left, right);

  deepEqual(matcher.partners, plainEquality.pairMost(matches, left, right));
}

/** Returns the schema of an unordered list with random rules. */
function createUnorderedSchema(random: Random): SchemaCursor {
  const inherited = random.pick([[], [], ["json"], ["case-insensitive"]]);
  return SchemaCursor.of({
    "x-equality": ["unordered", ...inherited],
    items: random.schema(2),
  });
}

property("masked elements get the same partners", (random) => {
  const [stored, returned] = random.lists();

  // Equal elements are told apart by identity.
  const locate = (partners: Map<number, unknown>): number[][] =>
    [...partners].map(([index, partner]) => [index, stored.indexOf(partner)]);

  deepEqual(
    locate(findPartners(returned, stored)),
    locate(plainMasks.findPartners(returned, stored)),
  );
});

property("any relation gets the same pairs", (random) => {
  const left = random.list(12, () => new Map([["", random.pick(["a", "b"])]]));
  const right = random.list(
    12,
    () =>
      new Map(random.pick<[string, string][]>([[], [["", "a"]], [["", "b"]]])),
  );
  const relation = left.map((own) =>
    right.map((other) =>
      random.below(3) === 0 &&
      (other.size === 0 || other.get("") === own.get(""))
    )
  );

  const areEqual = (index: number, partner: number): boolean =>
    relation[index][partner];
  assertSamePairs(areEqual, left, right);
});

property("the test helpers get the same pairs", (random) => {
  const lists = random.lists();
  const [left, right] = random.below(2) ? lists : lists.toReversed();
  const schema = createUnorderedSchema(random);

  const rules = new Rules(schema.child(0), new Rules(schema));
  const areEqual = (index: number, partner: number): boolean =>
    !rules.hasChanged(left[index], right[partner]);

  const equality = schema.getAll("x-equality");
  assertSamePairs(
    areEqual,
    getElementTraits(schema, equality, left, "expected"),
    getElementTraits(schema, equality, right, "actual"),
  );
});

property("unordered props compare the same", async (random) => {
  const lists = random.lists();
  const [expected, actual] = random.below(2) ? lists : lists.toReversed();
  const pair = { schema: createUnorderedSchema(random), expected, actual };
  const isSkipped = random.pick([
    isNoDrift,
    isLeftToServer,
    isUnsetOnBothSides,
  ]);

  // A test for respellings turns the index off.
  const functions = new SchemaFunctions();
  const plain = new Comparison(functions, isSkipped, () => false);
  equal(
    await new Comparison(functions, isSkipped).matches(pair),
    await plain.matches(pair),
  );
});

Deno.test("configured items find their counterparts", () => {
  const apiNames = new Map(FIELDS.map((name) => [name, name]));
  const locate = (items: Json[], elements: Json[]): number[] =>
    findCounterparts(items, elements, apiNames).map((match) =>
      elements.indexOf(match)
    );

  const plain = { name: "a" };
  const first = { name: "a", key: 1 };
  const second = { name: "a", key: 2 };

  // The item with more fields chooses first, and `1` equals `"1"`.
  deepEqual(locate([plain, { ...first, key: "1" }], [first, second]), [1, 0]);
  deepEqual(locate([{ name: "b" }, second], [first]), [-1, 0]);
  deepEqual(locate([{ id: 1, name: "a" }], [{ id: 2, name: "a" }, { id: 1 }]), [
    1,
  ]);

  // Among different candidates, only the position can decide.
  deepEqual(locate([plain, plain], [first, second]), [0, 1]);
  deepEqual(locate([plain], [first, { ...first }]), [0]);
  throws(() => locate([plain], [first, second]), /several elements .* by name/);
});

Deno.test("returned elements find their translations", () => {
  const locate = (output: Json[], returned: Json[]): unknown[] =>
    getElementCounterparts({ input: [...output.keys()], output }, returned).map(
      ({ input }) => input,
    );

  const plain = { name: "a" };
  const first = { name: "a", key: 1, value: "x" };
  const second = { name: "a", key: 2, value: "y" };

  // The server adds, respells and changes fields.
  deepEqual(
    locate([plain, first], [{ ...first, id: 1 }, { name: "A", id: 2 }]),
    [1, 0],
  );
  deepEqual(
    locate([first, second], [{ ...second, key: 3 }, { ...first, value: "z" }]),
    [1, 0],
  );

  // A changed element does not take the partner of an unchanged one.
  deepEqual(locate([first, second], [{ ...first, key: 3 }, first]), [1, 0]);
  deepEqual(locate([plain, plain], [plain, plain, plain]), [0, 1, undefined]);
});

Deno.test("the test helpers keep a secret with its own element", () => {
  const properties = {
    label: {},
    name: { "x-equality": "case-insensitive" },
    token: { "x-unreadable": true },
  };
  const list = { items: { properties } };
  const merge = (
    part: string,
    method: "mergeRead" | "mergeUpdate",
    stored: Json[],
    returned: Json[],
  ): unknown[] => {
    const withTokens = stored.map((item, token) => ({ ...item, token }));
    const merged: Json = Rules.of({ [part]: list }, part)[method](
      withTokens,
      returned,
    );
    return merged.map((item: Json) => item.token);
  };

  // Equality rules apply to the key, and other fields tell duplicates apart.
  const twins = [{ name: "a", size: 1 }, { name: "a", size: 2 }];
  deepEqual(merge("state", "mergeRead", twins, twins.toReversed()), [1, 0]);
  deepEqual(
    merge("state", "mergeRead", twins, [{ name: "b" }, { name: "A", size: 1 }]),
    [undefined, 0],
  );

  // Only a refresh prefers `id`.
  const before = [{ id: 1, name: "a" }];
  const renamed = [{ id: 1, name: "b" }];
  deepEqual(merge("state", "mergeRead", before, renamed), [0]);
  deepEqual(merge("state", "mergeUpdate", before, renamed), [undefined]);

  // An optional string only identifies a prop.
  const labels = [[{ label: "a" }], [{ label: "b" }]] as [Json[], Json[]];
  deepEqual(merge("props", "mergeRead", ...labels), [undefined]);
  deepEqual(merge("state", "mergeRead", ...labels), [0]);
});
