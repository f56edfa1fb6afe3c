import { deepEqual, match } from "node:assert/strict";
import {
  roundingErrors,
  roundingWarnings,
} from "../src/protocol/rounded_integers.ts";
import { Child } from "./child.ts";

/** Returns the paths that cause a warning, for params in JSON. */
function warnedPaths(method: string, params: string): unknown[] {
  const line = `{"method":"${method}","params":${params}}`;
  const warnings = roundingWarnings(method, JSON.parse(params), line);

  return warnings.map((warning) => warning.propPath);
}

Deno.test("warns about props with rounded integers", () => {
  const props = '{"size":1,"owners":[{"id":-9007199254740993}]}';
  const paths = [["props", "owners"]];

  deepEqual(warnedPaths("create", `{"props":${props}}`), paths);
  deepEqual(warnedPaths("update", `{"nextProps":${props}}`), paths);
  deepEqual(warnedPaths("read", `{"props":${props}}`), paths);
});

Deno.test("a response carries the warning", async () => {
  await using child = new Child("./scripts/rounding.ts");
  await child.write(
    '{"id":0,"method":"read","params":{"props":{"size":9007199254740993}}}\n',
  );

  match(await child.line(), /The script received a rounded integer/);
});

Deno.test("ignores values that keep their digits", () => {
  const values = [
    "9007199254740992",
    "18446744073709551616",
    "1000000000000000000000000000000",
    "0.12345678901234567890",
    '"9007199254740993"',
  ];

  deepEqual(warnedPaths("create", `{"props":{"a":[${values}]}}`), []);
});

Deno.test("ignores stored props", () => {
  const props = '{"a":9007199254740993}';

  deepEqual(warnedPaths("read", `{"id":"x","props":${props}}`), []);
  deepEqual(warnedPaths("update", `{"currentProps":${props}}`), []);
  deepEqual(warnedPaths("delete", `{"id":"x","props":${props}}`), []);
});

Deno.test("refuses only an integer that is new", () => {
  const count = (method: string, params: string): number =>
    roundingErrors(method, `{"params":{${params}}}`).length;
  const props = '{"a":[9007199254740993]}';
  const next = `"nextProps":${props}`;

  deepEqual(count("modifyPlan", next), 1);
  deepEqual(count("modifyPlan", `${next},"currentProps":{"a":[1]}`), 1);
  deepEqual(count("modifyPlan", `${next},"currentProps":${props}`), 0);
  deepEqual(count("modifyPlan", `"currentProps":${props}`), 0);

  const secrets = `"nextWriteOnlyProps":${props}`;
  deepEqual(count("create", `"writeOnlyProps":${props}`), 1);
  deepEqual(count("update", `${secrets},"writeOnlyChanged":true`), 1);
  deepEqual(count("update", `${secrets},"writeOnlyChanged":false`), 0);
});
