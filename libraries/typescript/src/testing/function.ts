/**
 * Test helpers for functions.
 *
 * @module
 */

import type { FunctionProvider, Functions } from "../components/function.ts";
import { call } from "./call.ts";

/**
 * Calls one of a script's functions.
 *
 * ```ts
 * import { callFunction } from "@denobridge/script-sdk/testing";
 * import text from "./text.ts";
 *
 * const slug = await callFunction(text, "slug", "Hello World");
 * ```
 */
export async function callFunction<
  TFunctions extends Functions,
  Name extends keyof TFunctions & string,
>(
  provider: FunctionProvider<TFunctions>,
  name: Name,
  ...args: Parameters<TFunctions[Name]>
): Promise<Awaited<ReturnType<TFunctions[Name]>>> {
  const params = { function: name, arguments: args };
  const { result = null } = await call(provider, "call", params);
  return result as Awaited<ReturnType<TFunctions[Name]>>;
}
