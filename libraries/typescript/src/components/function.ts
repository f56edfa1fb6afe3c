/**
 * Provider-defined functions, whose results depend only on their arguments.
 *
 * @module
 */

import {
  createFunctionSchemaMethods,
  type DescriptionOptions,
  type FunctionDescription,
} from "./describe.ts";
import { code, RpcError } from "../protocol/json_rpc.ts";
import { Provider } from "./provider.ts";
import type { PlainObject } from "../values/values.ts";
import { takeDiagnostics, withDiagnostics } from "../protocol/wire.ts";

/**
 * A script's functions, by name. To reject an argument, throw
 * `DiagnosticsError.at` with a path such as `["arguments", 0]`.
 */
// deno-lint-ignore no-explicit-any
export type Functions = Record<string, (...args: any[]) => unknown>;

/** Options for a {@linkcode FunctionProvider}. */
export interface FunctionOptions<TFunctions extends Functions>
  extends DescriptionOptions {
  /**
   * The signature of each function, required in a typed package. This class
   * does not validate values against it.
   *
   * Terraform treats an object as dynamic if it has an optional field, or a
   * name that does not convert to snake case and back.
   */
  schema?: {
    [Name in keyof TFunctions]: FunctionDescription<
      Parameters<TFunctions[Name]>
    >;
  };
}

/**
 * Defines functions. They run without permissions and before the provider is
 * configured.
 *
 * ```ts
 * import { FunctionProvider } from "@denobridge/script-sdk";
 *
 * export default new FunctionProvider({
 *   slug: (text: string) => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-"),
 * });
 * ```
 */
export class FunctionProvider<TFunctions extends Functions> extends Provider {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~types"?: { functions: TFunctions };

  /** Starts handling requests once the script has finished loading. */
  constructor(
    functions: TFunctions,
    options?: FunctionOptions<NoInfer<TFunctions>>,
  ) {
    const signatures = options?.schema as
      | Record<string, FunctionDescription>
      | undefined;

    super({
      ...createFunctionSchemaMethods(signatures, options),
      call: (params) => callFunction(functions, params),
    }, options);
  }
}

/**
 * Calls the function that a `call` request names, and returns its result and
 * diagnostics. Throws if the script has no such function.
 */
async function callFunction(
  functions: Functions,
  params: PlainObject,
): Promise<PlainObject> {
  const name = String(params.function);
  const names = Object.keys(functions);
  if (!names.includes(name)) {
    throw new RpcError(
      code.invalidParams,
      `Unknown function "${name}"; expected one of: ${names.join(", ")}`,
    );
  }

  const args = Array.isArray(params.arguments) ? params.arguments : [];
  const returned = await functions[name](...args);

  const { rest: result, diagnostics } = takeDiagnostics(returned);
  const hasOnlyDiagnostics = result === undefined && diagnostics.length > 0;
  if (hasOnlyDiagnostics) return { diagnostics };

  // JSON would omit an `undefined` result.
  return withDiagnostics({ result: result ?? null }, diagnostics);
}
