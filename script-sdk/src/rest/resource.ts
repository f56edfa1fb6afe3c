/**
 * A resource that is declared by its paths and schemas.
 *
 * @module
 */

import { checkedResource } from "../checked_resource.ts";
import type { Caller } from "../context.ts";
import { dispatch, type Members } from "../provider.ts";
import { ResourceProvider } from "../resource.ts";
import type { Infer, Schema } from "../schema.ts";
import type { StateOf } from "../zod.ts";
import type { Api } from "./client.ts";
import type { RestDefinition } from "./definition.ts";
import { type AnyDefinition, Layout } from "./layout.ts";
import { Operation } from "./operation.ts";

/** A resource whose lifecycle, import and `list` are requests to a REST API. */
export class RestResource<TProps extends Schema, TState = void>
  extends ResourceProvider<Infer<TProps>, StateOf<TState>> {
  readonly #layout: Layout;

  /** Starts handling requests once the script has finished loading. */
  constructor(api: Api, definition: RestDefinition<TProps, TState>) {
    const layout = new Layout(definition as unknown as AnyDefinition);
    const { props, state, list, path } = layout.definition;
    const isListed = list !== false &&
      (list !== undefined || path.includes("{"));
    const criteria = Object.fromEntries(
      layout.parents.map((name) => [name, { type: "string" } as const]),
    );
    const methods = checkedResource(props, state, {
      create: (props, context) =>
        new Operation(layout, api(context), context, props).create(context),
      read: (id, props, context) =>
        new Operation(layout, api(context), context, props, id).read(
          context.state,
        ),
      update: (id, next, current, state, context) =>
        new Operation(layout, api(context), context, next, id).update(
          current,
          state,
        ),
      delete: (id, props, _state, context) =>
        new Operation(layout, api(context), context, props, id).delete(),
      list: isListed
        ? (parents, { limit }, context) =>
          new Operation(layout, api(context), context, parents).list(limit)
        : undefined,
    });
    super(methods, {
      ...definition,
      schema: {
        props,
        state,
        list: {
          type: "object",
          properties: criteria,
          required: layout.parents,
        },
      },
    });
    this.#layout = layout;
  }

  /** Dispatches a protocol request. */
  override async [dispatch](
    method: string,
    params: unknown,
    caller: Caller,
  ): Promise<unknown> {
    const result = await super[dispatch](method, params, caller);
    return method === "schema"
      ? this.#layout.describe(result as Members)
      : result;
  }
}
