/**
 * A resource that is declared by its paths and schemas.
 *
 * @module
 */

import {
  type AnyResource,
  createCheckedResource,
} from "../checked_resource.ts";
import type { CallContext, Caller, ReadContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import type { Fixes } from "../fixes.ts";
import type { JsonSchema } from "../json_schema.ts";
import { dispatch, type PlainObject } from "../provider.ts";
import { type ReadResult, ResourceProvider } from "../resource.ts";
import type { Infer, Schema } from "../schema.ts";
import type { StateOf } from "../zod.ts";
import type { Api } from "./client.ts";
import { extractOutputs, extractProps } from "./conversion.ts";
import { createObject } from "./create.ts";
import type { RestDefinition } from "./definition.ts";
import { deleteObject } from "./delete.ts";
import { describeResource } from "./describe.ts";
import { ensurePlannable } from "./immutable.ts";
import { type AnyDefinition, Layout } from "./layout.ts";
import { SharedListings } from "./listings.ts";
import { Remote } from "./remote.ts";
import { updateObject } from "./update.ts";

/** The setting in which `denobridge check` passes the fixes that it tries. */
const TRIAL_SETTING = "denobridgeTrialFixes";

/** What the methods of a resource share. */
interface Binding {
  api: Api;
  definition: AnyDefinition;
  layout: Layout;
  /** Whether `denobridge check` is the host. */
  isTrial?: boolean;
}

/**
 * A resource whose lifecycle, import and `list` are requests to a REST API.
 *
 * ```ts
 * import { RestResource } from "@denobridge/script-sdk/rest";
 * import { z } from "@zod/zod";
 * import { api } from "./api.ts";
 *
 * export default new RestResource(api, {
 *   path: "/labels/{id}",
 *   props: z.object({ name: z.string() }),
 *   state: z.object({ url: z.string() }),
 * });
 * ```
 */
export class RestResource<TProps extends Schema, TState = void>
  extends ResourceProvider<Infer<TProps>, StateOf<TState>> {
  readonly #binding: Binding;

  /** Starts handling requests once the script has finished loading. */
  constructor(api: Api, definition: RestDefinition<TProps, TState>) {
    const untyped = definition as unknown as AnyDefinition;
    const binding = { api, definition: untyped, layout: new Layout(untyped) };

    const { props, state } = untyped;
    const list = createListSchema(binding.layout.parents);
    const getFixes = (): Fixes | undefined => binding.layout.definition.fixes;
    const methods = createCheckedResource(
      props,
      state,
      createRestMethods(binding),
      getFixes,
    );

    super(methods, { ...definition, schema: { props, state, list } });
    this.#binding = binding;
  }

  /** Dispatches a protocol request. */
  override async [dispatch](
    method: string,
    params: unknown,
    caller: Caller,
  ): Promise<unknown> {
    if (method === "configure") params = this.#applyTrialFixes(params);

    const response = await super[dispatch](method, params, caller);
    if (method !== "schema") return response;

    const { api, layout } = this.#binding;
    return describeResource(api, layout, response as PlainObject);
  }

  /**
   * Applies the fixes in a `configure` request, and returns the request without
   * them.
   */
  #applyTrialFixes(params: unknown): unknown {
    if (!isRecord(params) || !isRecord(params.config)) return params;
    if (!(TRIAL_SETTING in params.config)) return params;

    const { [TRIAL_SETTING]: json, ...config } = params.config;
    const binding = this.#binding;
    binding.isTrial = true;

    const fixes = JSON.parse(String(json));
    binding.layout = new Layout({ ...binding.definition, fixes });

    return { ...params, config };
  }
}

/** Returns the schema of the criteria of `list`, which name the parents. */
function createListSchema(parents: string[]): JsonSchema {
  const entries = parents.map((name) => [name, { type: "string" }]);
  const properties = Object.fromEntries(entries);

  return { type: "object", properties, required: parents };
}

/** Creates the resource methods that send the requests of a definition. */
function createRestMethods(binding: Binding): AnyResource {
  const { definition } = binding;
  const listings = new SharedListings();

  function createRemote(
    context: CallContext,
    props: PlainObject | null,
    id?: string,
  ): Remote {
    return new Remote(binding.layout, binding.api(context), context, props, id);
  }

  const methods: AnyResource = {
    create: (props, context) =>
      createObject(createRemote(context, props), context),
    read: (id, props, context) =>
      readObject(createRemote(context, props, id), listings, context),
    update: (id, nextProps, currentProps, state, context) =>
      updateObject(createRemote(context, nextProps, id), currentProps, state),
    delete: (id, props, _state, context) =>
      deleteObject(createRemote(context, props, id)),
    migrateState: definition.migrateState?.bind(definition),

    async modifyPlan(id, planType, nextProps, currentProps, state, context) {
      const changes = await definition.modifyPlan?.(
        id,
        planType,
        nextProps,
        currentProps,
        state,
        context,
      );

      const isUpdate = planType === "update" && !changes?.requiresReplacement;
      if (!isUpdate || !nextProps || !currentProps) return changes;

      // `denobridge check` needs to see the plans that would be refused.
      if (binding.isTrial) return changes;

      const plannedProps = changes?.modifiedProps ?? nextProps;
      ensurePlannable(binding.layout, plannedProps, currentProps, context);
      return changes;
    },
  };

  if (isListable(definition)) {
    methods.list = (parents, { limit }, context) =>
      listObjects(createRemote(context, parents), limit);
  }

  return methods;
}

/** By default, only a path with a placeholder belongs to a collection. */
function isListable({ list, path }: AnyDefinition): boolean {
  if (list === undefined) return path.includes("{");
  return list !== false;
}

/** Reads the object's props and outputs, from a shared listing if possible. */
async function readObject(
  remote: Remote,
  listings: SharedListings,
  { revision, state }: ReadContext<unknown>,
): Promise<ReadResult<PlainObject, unknown>> {
  const readsCollection = remote.layout.definition.read === "collection";

  // Only reads with the same revision may share a listing.
  const sharesListing = readsCollection && revision !== undefined;
  if (sharesListing) listings.setRevision(revision);

  const object = sharesListing
    ? await remote.findListed(listings)
    : await remote.find();
  if (!object) return { exists: false };

  return {
    props: extractProps(remote, object),
    state: extractOutputs(remote, [object], [], state),
  };
}

/** Lists the IDs of the objects below the parents in the props. */
async function listObjects(
  remote: Remote,
  limit: number | null,
): Promise<{ id: string; displayName?: string }[]> {
  const objects = [];
  for await (const item of remote.items()) {
    const name = remote.fields.read(item, "name");
    objects.push({
      id: remote.getItemId(item),
      displayName: typeof name === "string" ? name : undefined,
    });
    if (objects.length === limit) break;
  }

  return objects;
}
