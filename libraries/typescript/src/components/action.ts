/**
 * Actions: operations that store no state.
 *
 * @module
 */

import type { CallContext } from "../protocol/context.ts";
import { createSchemaMethods, type DescriptionOptions } from "./describe.ts";
import type { Diagnostics } from "../errors/diagnostics.ts";
import type { DescribingSchema } from "../json_schema.ts";
import type { AcceptedActionMethods } from "./method_types.ts";
import { type Methods, Provider } from "./provider.ts";
import { checkClassResults } from "../results/results.ts";
import { type Awaitable, joinProps, toDoneResponse } from "../protocol/wire.ts";

/** The methods that implement an action. */
export interface ActionProviderMethods<TProps> {
  /** Runs the action. Call `progress` to show a status message to the user. */
  invoke(
    props: TProps,
    progress: (message: string) => Promise<void>,
    context: CallContext,
  ): Awaitable<Diagnostics | void>;
}

/** Options for an {@linkcode ActionProvider}. */
export interface ActionOptions extends DescriptionOptions {
  /**
   * The input schema, required in a typed package. Use JSON Schema or a library
   * that exports it. This class does not validate values against it.
   */
  schema?: {
    /** The schema of the props. */
    props?: DescribingSchema;
  };
}

/**
 * Defines an action.
 *
 * ```ts
 * import { ActionProvider } from "@denobridge/script-sdk";
 *
 * export default new ActionProvider<{ url: string }>({
 *   async invoke({ url }, progress, { signal }) {
 *     await progress(`calling ${url}`);
 *     const response = await fetch(url, { method: "POST", signal });
 *     if (!response.ok) throw new Error(`${url} returned ${response.status}`);
 *   },
 * });
 * ```
 */
export class ActionProvider<TProps> extends Provider {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~types"?: { props: TProps };

  /** Starts handling requests once the script has finished loading. */
  constructor(
    methods: AcceptedActionMethods<TProps>,
    options?: ActionOptions,
  ) {
    super({
      ...createSchemaMethods("action", options?.schema, options),
      ...createProtocolMethods(methods),
    }, options);
  }
}

/** Creates the handler of the `invoke` request, which calls the script. */
function createProtocolMethods<TProps>(
  methods: AcceptedActionMethods<TProps>,
): Methods {
  return {
    async invoke(params, context) {
      const props = joinProps(params.props, params.writeOnlyProps) as TProps;
      const progress = (message: string) => context.progress(message);

      const returned = await methods.invoke(props, progress, context);
      checkClassResults("invoke", [returned], context);
      return toDoneResponse(returned);
    },
  };
}
