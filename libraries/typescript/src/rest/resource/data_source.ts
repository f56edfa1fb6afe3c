/**
 * A data source that looks up one object of a REST API.
 *
 * @module
 */

import type { CallContext } from "../../protocol/context.ts";
import { DatasourceProvider } from "../../components/datasource.ts";
import type { DescriptionOptions } from "../../components/describe.ts";
import { checkDroppedKeys } from "../../schema/dropped_keys.ts";
import { parseLeniently } from "../../schema/lenient.ts";
import type { PlainObject } from "../../values/values.ts";
import { type Infer, parseProps, type Schema } from "../../schema/schema.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import type { Api } from "../client/client.ts";
import { readOutputs } from "./conversion.ts";
import type { RestDefinition } from "./definition.ts";
import { type AnyDefinition, Layout } from "./layout.ts";
import { findById, resolveLookup, validateLookup } from "./lookup.ts";
import { createClient, Remote } from "./remote.ts";
import { validateVerifyPath } from "./validation.ts";

/**
 * Describes how to read one object. The props supply the placeholders of the
 * paths.
 */
export interface RestDataSourceDefinition<
  TProps extends Schema,
  TResult extends Schema,
> extends
  DescriptionOptions,
  Pick<
    RestDefinition<TProps, void>,
    | "collection"
    | "emptyListStatus"
    | "fields"
    | "fixes"
    | "isDeleted"
    | "list"
    | "paging"
    | "path"
    | "props"
    | "unwrap"
    | "verifyPath"
  > {
  /** Like the `read` of a resource, but it cannot be `false`. */
  read?: Exclude<RestDefinition<TProps, void>["read"], false>;
  /**
   * A prop to search the collection by, such as `"name"`. Users set either this
   * prop or the last placeholder's, so both must be optional.
   */
  lookup?: string;
  /** The outputs, which are taken from the response. */
  result: TResult;
}

/**
 * A data source that reads an object as a `RestResource` does, and fails if the
 * object is missing.
 *
 * ```ts
 * import { RestDataSource } from "@denobridge/script-sdk/rest";
 * import { z } from "npm:zod@4";
 * import { api } from "./_api.ts";
 *
 * export default new RestDataSource(api, {
 *   path: "/users/{name}",
 *   props: z.object({ name: z.string() }),
 *   result: z.object({ email: z.string() }),
 * });
 * ```
 */
export class RestDataSource<TProps extends Schema, TResult extends Schema>
  extends DatasourceProvider<Infer<TProps>, Infer<TResult>> {
  /** Starts handling requests once the script has finished loading. */
  constructor(api: Api, definition: RestDataSourceDefinition<TProps, TResult>) {
    const {
      collection,
      emptyListStatus,
      fields,
      fixes,
      isDeleted,
      list,
      lookup,
      paging,
      path,
      props,
      read,
      result,
      unwrap,
      verifyPath,
      ...options
    } = definition;
    const requestOptions = omitUndefined({
      collection,
      emptyListStatus,
      fields,
      isDeleted,
      list,
      paging,
      path,
      read,
      unwrap,
      verifyPath,
    });

    // `fixes` come from the resource for the same object. Their schema keywords
    // describe that resource's props and outputs, so only their options apply.
    const layout = new Layout({
      ...requestOptions,
      props,
      state: result,
      fixes: { options: fixes?.options },
    } as AnyDefinition);

    validateVerifyPath(layout);
    if (lookup !== undefined) validateLookup(layout, lookup);

    /** Finds the object that the props identify, and returns its outputs. */
    async function readResult(
      input: Infer<TProps>,
      context: CallContext,
    ): Promise<Infer<TResult>> {
      const parsed = await parseProps(props, input) as PlainObject;
      await checkDroppedKeys(props, input, context, true);

      const client = createClient(api, layout, context);
      const query = new Remote(layout, client, context, parsed);

      const remote = lookup === undefined
        ? query
        : await resolveLookup(query, lookup);
      const object = await findById(remote);

      const outputs = readOutputs(remote, [object], []);
      return await parseLeniently(result, outputs) as Infer<TResult>;
    }

    super({ read: readResult }, { ...options, schema: { props, result } });
  }
}
