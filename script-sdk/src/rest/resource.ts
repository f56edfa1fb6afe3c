/**
 * A resource that is declared by its paths and schemas.
 *
 * @module
 */

import { type AnyResource, checkedResource } from "../checked_resource.ts";
import type { CallContext, Caller, ReadContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import type { Fixes } from "../fixes.ts";
import type { JsonSchema } from "../json_schema.ts";
import { dispatch, type Members } from "../provider.ts";
import { type ReadResult, ResourceProvider } from "../resource.ts";
import type { Infer, Schema } from "../schema.ts";
import type { StateOf } from "../zod.ts";
import type { Api } from "./client.ts";
import { outputsOf, propsOf } from "./conversion.ts";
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
  /**
   * Whether `denobridge check` is the host. It needs the differences of a plan
   * that would be refused.
   */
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
    const list = listSchema(binding.layout.parents);
    const getFixes = (): Fixes | undefined => binding.layout.definition.fixes;
    const methods = checkedResource(
      props,
      state,
      restMethods(binding),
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
    return describeResource(api, layout, response as Members);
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
function listSchema(parents: string[]): JsonSchema {
  const entries = parents.map((name) => [name, { type: "string" }]);
  const properties = Object.fromEntries(entries);

  return { type: "object", properties, required: parents };
}

/** Creates the resource methods that send the requests of a definition. */
function restMethods(binding: Binding): AnyResource {
  const { definition } = binding;
  const listings = new SharedListings();

  function open(
    context: CallContext,
    props: Members | null,
    id?: string,
  ): Remote {
    return new Remote(binding.layout, binding.api(context), context, props, id);
  }

  const methods: AnyResource = {
    create: (props, context) => createObject(open(context, props), context),
    read: (id, props, context) =>
      readObject(open(context, props, id), listings, context),
    update: (id, next, current, state, context) =>
      updateObject(open(context, next, id), current, state),
    delete: (id, props, _state, context) =>
      deleteObject(open(context, props, id)),
    migrateState: definition.migrateState?.bind(definition),

    async modifyPlan(id, planType, next, current, state, context) {
      const changes = await definition.modifyPlan?.(
        id,
        planType,
        next,
        current,
        state,
        context,
      );

      const isUpdate = planType === "update" && !changes?.requiresReplacement;
      if (binding.isTrial || !isUpdate || !next || !current) return changes;

      const planned = changes?.modifiedProps ?? next;
      ensurePlannable(binding.layout, planned, current, context);
      return changes;
    },
  };

  if (isListable(definition)) {
    methods.list = (parents, { limit }, context) =>
      listObjects(open(context, parents), limit);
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
): Promise<ReadResult<Members, unknown>> {
  const readsCollection = remote.layout.definition.read === "collection";
  const object = readsCollection && revision !== undefined
    ? await remote.findListed(listings.at(revision))
    : await remote.find();
  if (!object) return { exists: false };

  return {
    props: propsOf(remote, object),
    state: outputsOf(remote, [object], [], state),
  };
}

/** Lists the IDs of the objects below the parents in the props. */
async function listObjects(
  remote: Remote,
  limit: number | null,
): Promise<{ id: string; displayName?: string }[]> {
  const found = [];
  for await (const item of remote.items()) {
    const name = remote.fields.read(item, "name");
    found.push({
      id: remote.layout.id.format(remote.parametersOfItem(item)),
      displayName: typeof name === "string" ? name : undefined,
    });
    if (found.length === limit) break;
  }
  return found;
}
