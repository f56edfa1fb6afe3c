/**
 * Test helpers for data sources.
 *
 * @module
 */

import type { DatasourceProvider } from "../components/datasource.ts";
import { joinSensitive } from "../protocol/wire.ts";
import { call, type CallOptions } from "./call.ts";

/**
 * Reads a data source. Secrets are under `sensitive` in the result.
 *
 * ```ts
 * import { read } from "@denobridge/script-sdk/testing";
 * import lookup from "./lookup.ts";
 *
 * const { addresses } = await read(lookup, { name: "example.org" });
 * ```
 */
export async function read<TProps, TResult>(
  provider: DatasourceProvider<TProps, TResult>,
  props: TProps,
  options?: CallOptions,
): Promise<TResult> {
  const response = await call(provider, "read", { props }, options);
  return joinSensitive(response.result, response.sensitiveResult) as TResult;
}
