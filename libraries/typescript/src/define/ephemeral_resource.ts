/**
 * Defines an ephemeral resource.
 *
 * @module
 */

import type {
  EphemeralResourceProviderMethods,
  Lease,
} from "../components/ephemeral_resource.ts";
import type { Infer, Schema } from "../schema/schema.ts";
import type { Awaitable } from "../protocol/wire.ts";
import { ZodEphemeralResourceProvider } from "../components/zod.ts";
import {
  type Builder,
  type ComponentNames,
  type ComponentOptions,
  createBuilder,
  rejectNonSchemas,
  type Returned,
} from "./builder.ts";
import { type Call, createCall, type PropsCall } from "../call/call.ts";
import { throwReturnedErrors } from "../errors/diagnostics.ts";

const NAMES: ComponentNames = { methods: ["open", "renew", "close"] };

/** The default schema of the private data. */
const ANY_VALUE: Schema = { safeParse: (data) => ({ success: true, data }) };

/** The argument of `renew` and `close`. */
export interface LeaseCall<TPrivateData> extends Call {
  /** The private data from `open` or the last `renew`. */
  readonly privateData: TPrivateData;
}

/** The methods of an ephemeral resource. */
export interface EphemeralResourceDefinition<TProps, TResult, TPrivateData> {
  /** Opens the resource. */
  open: (
    call: PropsCall<TProps>,
  ) => Awaitable<{ result: TResult } & Lease<TPrivateData>>;
  /** Extends the lease. Called at `renewAt` if the resource is still in use. */
  renew?: (call: LeaseCall<TPrivateData>) => Awaitable<Lease<TPrivateData>>;
  /** Releases the resource. Its result is ignored. */
  close?: (call: LeaseCall<TPrivateData>) => unknown;
}

/**
 * Defines an ephemeral resource from the schemas of its props, its result and
 * any private data.
 *
 * ```ts
 * import { ephemeralResource } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const Result = z.object({ sensitive: z.object({ token: z.string() }) });
 *
 * export default ephemeralResource(z.object({}), Result).methods({
 *   async open({ run }) {
 *     const token = await run("gh", ["auth", "token"], { secret: true });
 *     return { result: { sensitive: { token } } };
 *   },
 * });
 * ```
 */
export function ephemeralResource<
  TProps extends Schema,
  TResult extends Schema,
  TPrivateData extends Schema = never,
>(
  propsSchema: TProps,
  resultSchema: TResult,
  privateDataSchema?: TPrivateData,
): Builder<
  ComponentOptions,
  EphemeralResourceDefinition<
    Infer<TProps>,
    Returned<TResult>,
    Infer<TPrivateData>
  >,
  ZodEphemeralResourceProvider<TProps, TResult, TPrivateData>
> {
  rejectNonSchemas(arguments);

  return createBuilder(NAMES, (definition, options) => {
    return new ZodEphemeralResourceProvider(
      propsSchema,
      resultSchema,
      privateDataSchema ?? ANY_VALUE as TPrivateData,
      toClassMethods(definition) as never,
      options,
    );
  });
}

/** Returns a class method for each method of `definition`. */
function toClassMethods<TProps, TResult, TData>(
  definition: EphemeralResourceDefinition<TProps, TResult, TData>,
): EphemeralResourceProviderMethods<TProps, TResult, TData> {
  const methods: EphemeralResourceProviderMethods<TProps, TResult, TData> = {
    open: (props, context) => definition.open(createCall(context, { props })),
  };

  if (definition.renew) {
    methods.renew = (privateData, context) =>
      definition.renew!(createCall(context, { privateData }));
  }

  if (definition.close) {
    methods.close = async (privateData, context) => {
      const call = createCall(context, { privateData });
      const result = await definition.close!(call);

      throwReturnedErrors(result);
      return result as never;
    };
  }

  return methods;
}
