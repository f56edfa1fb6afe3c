/**
 * Defines an action.
 *
 * @module
 */

import type { Infer, Schema } from "../schema/schema.ts";
import { ZodActionProvider } from "../components/zod.ts";
import {
  type Builder,
  type ComponentOptions,
  createBuilder,
  rejectNonSchemas,
} from "./builder.ts";
import { createCall, type PropsCall } from "../call/call.ts";
import { throwReturnedErrors } from "../errors/diagnostics.ts";

/** The method of an action. */
export interface ActionDefinition<TProps> {
  /** Runs the action. Its result is ignored. */
  invoke: (call: PropsCall<TProps>) => unknown;
}

/**
 * Defines an action from the schema of its props.
 *
 * ```ts
 * import { action } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * export default action(z.object({ unit: z.string() })).methods({
 *   invoke: ({ props, run }) => run("systemctl", ["restart", props.unit]),
 * });
 * ```
 */
export function action<TProps extends Schema>(propsSchema: TProps): Builder<
  ComponentOptions,
  ActionDefinition<Infer<TProps>>,
  ZodActionProvider<TProps>
> {
  rejectNonSchemas(arguments);

  return createBuilder({ methods: ["invoke"] }, (definition, options) => {
    return new ZodActionProvider(propsSchema, {
      async invoke(props, _progress, context) {
        const call = createCall(context, { props });
        const result = await definition.invoke(call);

        throwReturnedErrors(result);
        return result as never;
      },
    }, options);
  });
}
