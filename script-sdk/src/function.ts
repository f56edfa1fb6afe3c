/**
 * Provider-defined functions, whose results depend only on their arguments.
 *
 * @module
 */

import {
  describingFunctions,
  type DescriptionOptions,
  type FunctionDescription,
} from "./describe.ts";
import { RpcError } from "./json_rpc.ts";
import { Provider } from "./provider.ts";
import { takeDiagnostics, withDiagnostics } from "./wire.ts";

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
    super({
      ...describingFunctions(
        options?.schema as Record<string, FunctionDescription> | undefined,
        options,
      ),
      async call({ function: name, arguments: given }) {
        const known = Object.keys(functions);
        if (!known.includes(String(name))) {
          throw new RpcError(
            -32602,
            `Unknown function "${name}"; expected one of: ${known.join(", ")}`,
          );
        }
        const args = Array.isArray(given) ? given : [];
        const returned = await functions[String(name)](...args);
        const { rest, diagnostics } = takeDiagnostics(returned);
        const result = rest === undefined && diagnostics.length === 0
          ? null
          : rest;
        return withDiagnostics(
          result === undefined ? {} : { result },
          diagnostics,
        );
      },
    }, options);
  }
}
