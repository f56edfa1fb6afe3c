import { deepEqual } from "node:assert/strict";
import { getCauses } from "../src/errors/thrown.ts";

Deno.test("omits causes that explain nothing", () => {
  const describe = (cause: unknown): string[] =>
    getCauses(new Error("failed", { cause }));

  deepEqual(describe({}), []);
  deepEqual(describe({ request: 1, cause: new Error("reset") }), [
    "Error: reset",
  ]);
  deepEqual(describe({ code: "EPIPE" }), ["code: EPIPE"]);
});
