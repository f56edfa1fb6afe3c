/**
 * Ephemeral resources: secrets and sessions that last as long as a run.
 *
 * @module
 */

import type { CallContext } from "../protocol/context.ts";
import {
  createSchemaMethods,
  type DescriptionOptions,
  toComponentSchemas,
} from "./describe.ts";
import type { Diagnostics } from "../errors/diagnostics.ts";
import { isRecord, type PlainObject } from "../values/values.ts";
import { RpcError } from "../protocol/json_rpc.ts";
import type { DescribingSchema } from "../json_schema.ts";
import type { AcceptedEphemeralMethods } from "./method_types.ts";
import { type Methods, Provider } from "./provider.ts";
import { checkClassResults } from "../results/results.ts";
import {
  type Awaitable,
  joinProps,
  takeDiagnostics,
  toDoneResponse,
  toResultFields,
  withDiagnostics,
} from "../protocol/wire.ts";

/** The renewal settings of an open ephemeral resource. */
export interface Lease<TPrivateData> {
  /** When to call `renew`: a date, or a Unix timestamp in seconds. */
  renewAt?: number | Date;
  /** Private data that is only passed to `renew` and `close`. */
  privateData?: TPrivateData;
}

/** The methods that implement an ephemeral resource. */
export interface EphemeralResourceProviderMethods<
  TProps,
  TResult,
  TPrivateData = never,
> {
  /** Opens the resource. Put secrets in the result's `sensitive` field. */
  open(
    props: TProps,
    context: CallContext,
  ): Awaitable<
    | Diagnostics
    | ({ result: TResult } & Lease<TPrivateData> & Partial<Diagnostics>)
  >;
  /** Extends the lease. Called at `renewAt` if the resource is still in use. */
  renew?(
    privateData: TPrivateData,
    context: CallContext,
  ): Awaitable<Diagnostics | (Lease<TPrivateData> & Partial<Diagnostics>)>;
  /** Releases the resource when the run no longer needs it. */
  close?(
    privateData: TPrivateData,
    context: CallContext,
  ): Awaitable<Diagnostics | void>;
}

/** Options for an {@linkcode EphemeralResourceProvider}. */
export interface EphemeralResourceOptions extends DescriptionOptions {
  /**
   * The input and output schemas, required in a typed package. Use JSON Schema
   * or a library that exports it. This class does not validate values against
   * them.
   */
  schema?: {
    /** The schema of the props. */
    props?: DescribingSchema;
    /** The schema of the result, with secrets under `sensitive`. */
    result?: DescribingSchema;
  };
}

/**
 * Defines an ephemeral resource.
 *
 * ```ts
 * import { EphemeralResourceProvider } from "@denobridge/script-sdk";
 *
 * export default new EphemeralResourceProvider<unknown, { sensitive: { token: string } }>({
 *   open() {
 *     return { result: { sensitive: { token: crypto.randomUUID() } } };
 *   },
 * });
 * ```
 */
export class EphemeralResourceProvider<TProps, TResult, TPrivateData = never>
  extends Provider {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~types"?: { props: TProps; result: TResult };

  /** Starts handling requests once the script has finished loading. */
  constructor(
    methods: AcceptedEphemeralMethods<TProps, TResult, TPrivateData>,
    options?: EphemeralResourceOptions,
  ) {
    const schemas = toComponentSchemas(options?.schema);

    super({
      ...createSchemaMethods("ephemeral", schemas, options),
      ...createProtocolMethods(methods),
    }, options);
  }
}

/** Creates the handlers of the `open`, `renew` and `close` requests. */
function createProtocolMethods<TProps, TResult, TPrivateData>(
  methods: AcceptedEphemeralMethods<TProps, TResult, TPrivateData>,
): Methods {
  return {
    async open(params, context) {
      const props = joinProps(params.props, params.writeOnlyProps) as TProps;
      const returned = await methods.open(props, context);
      checkClassResults("open", [returned], context);
      return toLeaseResponse(returned);
    },

    async renew(params, context) {
      if (!methods.renew) throw RpcError.methodNotFound("renew");

      const privateData = params.privateData as TPrivateData;
      const returned = await methods.renew(privateData, context);
      checkClassResults("renew", [returned], context);
      return toLeaseResponse(returned);
    },

    async close(params, context) {
      if (!methods.close) throw RpcError.methodNotFound("close");

      const privateData = params.privateData as TPrivateData;
      const returned = await methods.close(privateData, context);
      checkClassResults("close", [returned], context);
      return toDoneResponse(returned);
    },
  };
}

/**
 * Converts the return value of `open` or `renew` to a response. Moves the
 * result's secrets to `sensitiveResult`, and converts a `Date` in `renewAt` to
 * a Unix timestamp in seconds.
 */
function toLeaseResponse(returned: unknown): PlainObject {
  const { rest, diagnostics } = takeDiagnostics(returned);
  if (!isRecord(rest)) return withDiagnostics({}, diagnostics);

  const { result, renewAt, ...otherFields } = rest;
  const response = { ...otherFields, ...toResultFields(result) };

  if (renewAt instanceof Date) {
    response.renewAt = Math.floor(renewAt.getTime() / 1000);
  } else if (renewAt !== undefined) {
    response.renewAt = renewAt;
  }

  return withDiagnostics(response, diagnostics);
}
