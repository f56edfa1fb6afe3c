/**
 * Makes editors complete and check the `x-` keywords in Zod's `.meta()`.
 *
 * A package opts in through `compilerOptions.types` in its `deno.json`. The
 * library does not import this file, because the stricter types could reject a
 * released script, and because JSR forbids module augmentations.
 *
 * @module
 */

import type { JsonSchemaKeywords as Keywords } from "./json_schema.ts";

type Extensions = {
  [Name in keyof Keywords as Extract<Name, `x-${string}`>]: Keywords[Name];
};

declare module "zod" {
  interface GlobalMeta extends Extensions {}
}
