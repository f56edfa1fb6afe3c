/**
 * Defines a data source.
 *
 * @module
 */

import { rejectInvalidResult } from "../results/results.ts";
import type { Infer, Schema } from "../schema/schema.ts";
import type { Awaitable } from "../protocol/wire.ts";
import { ZodDatasourceProvider } from "../components/zod.ts";
import {
  type Builder,
  type ComponentOptions,
  createBuilder,
  rejectNonSchemas,
  type Returned,
} from "./builder.ts";
import { createCall, type PropsCall } from "../call/call.ts";

/** The method of a data source. */
export interface DataSourceDefinition<TProps, TResult> {
  /** Looks up the result, without side effects. */
  read: (call: PropsCall<TProps>) => Awaitable<{ result: TResult }>;
}

/**
 * Defines a data source from the schemas of its props and its result.
 *
 * ```ts
 * import { dataSource } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const Props = z.object({ path: z.string() });
 * const Result = z.object({ text: z.string() });
 *
 * export default dataSource(Props, Result).methods({
 *   async read({ props }) {
 *     const text = await Deno.readTextFile(props.path);
 *     return { result: { text } };
 *   },
 * });
 * ```
 */
export function dataSource<TProps extends Schema, TResult extends Schema>(
  propsSchema: TProps,
  resultSchema: TResult,
): Builder<
  ComponentOptions,
  DataSourceDefinition<Infer<TProps>, Returned<TResult>>,
  ZodDatasourceProvider<TProps, TResult>
> {
  rejectNonSchemas(arguments);

  return createBuilder({ methods: ["read"] }, (definition, options) => {
    return new ZodDatasourceProvider(propsSchema, resultSchema, {
      async read(props, context) {
        const returned = await definition.read(createCall(context, { props }));

        rejectInvalidResult("read of a data source", returned);
        return returned.result as never;
      },
    }, options);
  });
}
