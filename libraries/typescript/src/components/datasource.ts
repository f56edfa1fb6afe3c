/**
 * Data sources: read-only queries.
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
import type { DescribingSchema } from "../json_schema.ts";
import { type Methods, Provider } from "./provider.ts";
import { checkClassResults } from "../results/results.ts";
import {
  type Awaitable,
  joinProps,
  takeValue,
  toResultFields,
  withDiagnostics,
} from "../protocol/wire.ts";

/** The methods that implement a data source. */
export interface DatasourceProviderMethods<TProps, TResult> {
  /**
   * Reads the data. Put secrets in the result's `sensitive` field. Return
   * `diagnostics` instead of the result, or alongside its fields.
   */
  read(props: TProps, context: CallContext): Awaitable<Diagnostics | TResult>;
}

/** Options for a {@linkcode DatasourceProvider}. */
export interface DatasourceOptions extends DescriptionOptions {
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
 * Defines a data source.
 *
 * ```ts
 * import { DatasourceProvider } from "@denobridge/script-sdk";
 *
 * export default new DatasourceProvider<{ name: string }, { addresses: string[] }>({
 *   async read({ name }, { signal }) {
 *     return { addresses: await Deno.resolveDns(name, "A", { signal }) };
 *   },
 * });
 * ```
 */
export class DatasourceProvider<TProps, TResult> extends Provider {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~types"?: { props: TProps; result: TResult };

  /** Starts handling requests once the script has finished loading. */
  constructor(
    methods: DatasourceProviderMethods<TProps, TResult>,
    options?: DatasourceOptions,
  ) {
    const schemas = toComponentSchemas(options?.schema);

    super({
      ...createSchemaMethods("datasource", schemas, options),
      ...createProtocolMethods(methods),
    }, options);
  }
}

/** Creates the handler of the `read` request, which calls the script. */
function createProtocolMethods<TProps, TResult>(
  methods: DatasourceProviderMethods<TProps, TResult>,
): Methods {
  return {
    async read(params, context) {
      const props = joinProps(params.props, params.writeOnlyProps) as TProps;
      const returned = await methods.read(props, context);
      checkClassResults("read without a result field", [returned], context);

      const { value, diagnostics } = takeValue(returned, "result");
      return withDiagnostics(toResultFields(value), diagnostics);
    },
  };
}
