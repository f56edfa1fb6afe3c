// Ten times the elements of a list cost about ten times the work.
import { deepEqual, equal, ok } from "node:assert/strict";
import { z } from "@zod/zod";
import type { Json } from "../rest.ts";
import { toInput } from "../src/schema/lenient.ts";
import { Comparison } from "../src/rest/resource/comparison.ts";
import { findCounterparts } from "../src/rest/resource/counterparts.ts";
import { isNoDrift } from "../src/rest/resource/drift.ts";
import { unmask } from "../src/rest/resource/masks.ts";
import { SchemaCursor } from "../src/schema/schema_cursor.ts";
import { SchemaFunctions } from "../src/schema/schema_functions.ts";
import { Rules } from "../src/testing/rules.ts";
import { thing, untilWritten, WHOLE } from "./rest_support.ts";

/** The built-in methods that comparisons and index lookups go through. */
const COUNTED_METHODS: [owner: Json, name: string][] = [
  [JSON, "stringify"],
  [Object, "hasOwn"],
  [Map.prototype, "get"],
  [Set.prototype, "has"],
];

/** The visible fields of the element at an index, for each kind of list. */
const SHAPES: Record<string, (index: number) => Json> = {
  "unique names": (index) => ({ name: `n${index}`, enabled: true }),
  "duplicates": (index) => ({ name: `n${index % 2}` }),
  "combined keys": (index) => ({ name: `n${index >> 2}`, stage: index % 4 }),
  "optional fields": (index) => ({
    name: `n${index}`,
    [`option${index % 3}`]: 1,
  }),
  "variants": (index) => ({ [index % 2 ? "user" : "team"]: `n${index}` }),
  "variants with lists": (index) => ({
    [index % 2 ? "user" : "team"]: [`n${index}`],
  }),
  "nested lists": (index) => ({
    hosts: [{ name: "a" }, { name: `h${index}` }],
  }),
};

const UNORDERED = SchemaCursor.of({
  "x-equality": "unordered",
  items: { properties: { user: {}, team: {} } },
});

/** Counts the calls of {@linkcode COUNTED_METHODS}. */
async function countWork(run: () => unknown): Promise<number> {
  const originals = COUNTED_METHODS.map(([owner, name]) => owner[name]);
  let count = 0;

  for (const [index, [owner, name]] of COUNTED_METHODS.entries()) {
    owner[name] = function (...args: unknown[]): unknown {
      count++;
      return originals[index].apply(this, args);
    };
  }

  try {
    await run();
  } finally {
    for (const [index, [owner, name]] of COUNTED_METHODS.entries()) {
      owner[name] = originals[index];
    }
  }
  return count;
}

/** Defines a test that compares the work for two sizes of each kind of list. */
function testLinear(name: string, run: (list: Json[]) => unknown): void {
  Deno.test(`${name} is linear`, async () => {
    for (const [shape, create] of Object.entries(SHAPES)) {
      const measure = (length: number): Promise<number> =>
        countWork(() =>
          run(Array.from({ length }, (_, index) => create(index)))
        );

      const small = await measure(40);
      const large = await measure(400);
      ok(large <= 15 * small, `${shape}: ${large} steps, against ${small}`);
    }
  });
}

/** Sets the field `value` of each element. */
function withValue(list: Json[], value: unknown): Json[] {
  return list.map((item) => ({ ...item, value }));
}

/** Reverses a list, and adds an ID to each element. */
function serve(list: Json[]): Json[] {
  return list.map((item, id) => ({ ...item, id })).reverse();
}

testLinear("unmasking", (list) => {
  const stored = withValue(list, "secret");
  deepEqual(
    unmask(SchemaCursor.of(), serve(withValue(list, "***")), stored),
    serve(stored),
  );
});

testLinear("unmasking changed elements", (list) => {
  const stored = withValue(list, "secret").map((item) => ({
    ...item,
    size: 1,
  }));
  const returned = withValue(list, "***").map((item) => ({ ...item, size: 2 }));
  unmask(SchemaCursor.of(), serve(returned), stored);
});

testLinear("comparing unordered lists", async (list) => {
  const comparison = new Comparison(new SchemaFunctions(), isNoDrift);
  const schema = SchemaCursor.of({
    "x-equality": ["unordered", "case-insensitive"],
    items: { properties: { id: { "x-computed": true }, user: {}, team: {} } },
  });
  const matches = (actual: Json[]): Promise<boolean> =>
    comparison.matches({ schema, expected: withValue(list, "a"), actual });

  equal(await matches(serve(withValue(list, "A"))), true);
  equal(
    await matches(
      serve(
        list.map((item, index) => ({ ...item, value: index % 3 ? "a" : "b" })),
      ),
    ),
    false,
  );
});

testLinear("planning in the test helpers", (list) => {
  const rules = new Rules(UNORDERED);
  const sorted = list.toSorted((left, right) =>
    JSON.stringify(left).localeCompare(JSON.stringify(right))
  );

  equal(rules.hasChanged(list, sorted), false);
  equal(rules.hasChanged(list, list.toReversed()), false);
  equal(rules.hasChanged(list, list.toReversed().with(0, list[0])), true);
});

testLinear("reading in the test helpers", (list) => {
  new Rules(UNORDERED).mergeRead(list, serve(list));
});

testLinear("finding counterparts", (list) => {
  const names = ["name", "stage", "option0", "option1", "option2", "hosts"];
  const apiNames = new Map(names.map((name) => [name, name]));

  findCounterparts(list, list, apiNames);
  findCounterparts(list, serve(list), apiNames);
});

testLinear("translating returned props", async (list) => {
  const stored = {
    input: withValue(list, "1h"),
    output: withValue(list, 3600),
  };
  const props: Json = await toInput(undefined, serve(stored.output), stored);
  ok(props.every((item: Json) => item.value === "1h"));
});

testLinear("removing masked elements", async (list) => {
  await using server = untilWritten({ list: serve(withValue(list, "***")) });
  const props = z.object({ list: z.array(z.record(z.string(), z.unknown())) });
  const { update } = thing(server, { props, update: WHOLE });

  await update({ list }, { list: withValue(list.slice(0, 1), "secret") });
  ok(server.requests.some(({ method }) => method === "PUT"));
});
