// Runs the equality vectors that the plugin must pass too.
import { deepEqual } from "node:assert/strict";
import { Comparison } from "../src/rest/resource/comparison.ts";
import { SchemaCursor } from "../src/schema/schema_cursor.ts";
import { SchemaFunctions } from "../src/schema/schema_functions.ts";
import { Rules } from "../src/testing/rules.ts";
import vectors from "./equality_vectors.json" with { type: "json" };

for (const { schema, equal, different } of vectors) {
  Deno.test(`equality under ${JSON.stringify(schema)}`, async () => {
    const root = SchemaCursor.of({ properties: { value: schema } });
    const comparison = new Comparison(new SchemaFunctions(), () => false);

    /** Returns the results of REST resources and of the test helpers. */
    async function compare(left: unknown, right: unknown): Promise<boolean[]> {
      const expected = { value: left };
      const actual = { value: right };
      return [
        await comparison.matches({ schema: root, expected, actual }),
        !new Rules(root).hasChanged(expected, actual),
      ];
    }

    for (
      const [pairs, result] of [[equal, true], [different, false]] as const
    ) {
      for (const [left, right] of pairs) {
        const results = [
          ...await compare(left, right),
          ...await compare(right, left),
        ];
        deepEqual(
          results,
          Array(4).fill(result),
          JSON.stringify({ left, right, results }),
        );
      }
    }
  });
}
