/**
 * A resource that is declared by its paths and schemas.
 *
 * @module
 */

import {
  type AnyResource,
  createCheckedResource,
} from "../components/checked_resource.ts";
import {
  type CallContext,
  type Caller,
  interruption,
  type ReadContext,
} from "../components/context.ts";
import { isRecord } from "../errors/diagnostics.ts";
import type { Fixes } from "../components/fixes.ts";
import type { JsonSchema } from "../json_schema.ts";
import {
  dispatch,
  facts,
  lifecycle,
  type PlainObject,
} from "../components/provider.ts";
import { type ReadResult, ResourceProvider } from "../components/resource.ts";
import type { Infer, Schema } from "../schema/schema.ts";
import { getChild } from "../values/values.ts";
import type { StateOf } from "../components/zod.ts";
import type { Api } from "./client.ts";
import { warnIfFailed } from "./confirmation.ts";
import { extractOutputs, extractProps, hasOutputs } from "./conversion.ts";
import { createObject, findExisting } from "./create.ts";
import type { RestDefinition } from "./definition.ts";
import { deleteObject } from "./delete.ts";
import { describeResource } from "./describe.ts";
import { refreshProps, warnAboutDrift } from "./drift.ts";
import { CharsetError } from "./error.ts";
import { warnAboutCreateOnlyProps } from "./immutable.ts";
import { type AnyDefinition, Layout } from "./layout.ts";
import { SharedListings } from "./listings.ts";
import { mayStayUnset } from "./masked_writes.ts";
import { warnAboutMisplacedProps } from "./misplaced.ts";
import { losesIdOrSecret, MISTYPED_OUTPUT_ADVICE } from "./mistyped.ts";
import { warnIfRecreated } from "./recreation.ts";
import { createClient, Remote } from "./remote.ts";
import { plansReplacement } from "./replacement.ts";
import {
  omitUnplannedDefaults,
  warnAboutUnplannedDefaults,
} from "./unplanned_defaults.ts";
import { updateObject } from "./update.ts";
import { verifyAbsence } from "./verification.ts";

/** The setting in which `denobridge check` passes the fixes that it tries. */
const TRIAL_SETTING = "denobridgeTrialFixes";

/** The state that the methods of a resource share. */
interface SharedState {
  api: Api;
  /** The definition as the script declares it. */
  definition: AnyDefinition;
  /** Replaced when `denobridge check` passes fixes to try. */
  layout: Layout;
  listings: SharedListings;
  /** Whether `denobridge check` is running the script. */
  isTrial?: boolean;
  /** The props of each object's last refresh in a trial, by ID. */
  trialProps: Map<string, PlainObject>;
}

/**
 * A resource whose lifecycle, import and `list` are requests to a REST API.
 *
 * ```ts
 * import { RestResource } from "@denobridge/script-sdk/rest";
 * import { z } from "npm:zod@4";
 * import { api } from "./_api.ts";
 *
 * export default new RestResource(api, {
 *   path: "/labels/{id}",
 *   props: z.object({ name: z.string() }),
 *   state: z.object({ url: z.string() }),
 *   unique: ["name"],
 * });
 * ```
 */
export class RestResource<TProps extends Schema, TState = void>
  extends ResourceProvider<Infer<TProps>, StateOf<TState>> {
  readonly #shared: SharedState;

  /** Starts handling requests once the script has finished loading. */
  constructor(api: Api, definition: RestDefinition<TProps, TState>) {
    // The schemas check the values at run time, so the types can be erased.
    const anyDefinition = definition as unknown as AnyDefinition;
    const layout = new Layout(anyDefinition);
    const listings = new SharedListings();
    const shared = {
      api,
      definition: anyDefinition,
      layout,
      listings,
      trialProps: new Map(),
    };

    const { props, state } = anyDefinition;
    const list = createListSchema(layout.parents);

    // Look the fixes up on each use, because `configure` may replace the layout.
    const getFixes = (): Fixes | undefined => shared.layout.definition.fixes;
    const methods = createCheckedResource(
      props,
      state,
      createRestMethods(shared),
      {
        getFixes,
        acceptsNewEnumValues: true,
        outputAdvice: MISTYPED_OUTPUT_ADVICE,
        failsCreate: (outputs, path) =>
          losesIdOrSecret(shared.layout, outputs, path),
        mayStayUnset: (name) => mayStayUnset(shared.layout, name),
      },
    );

    super(methods, { ...definition, schema: { props, state, list } });
    this.#shared = shared;

    if (!definition.modifyPlan) this[facts].plansDeletes = false;

    // `create` has its own test for an existing object.
    if (shared.layout.canFind) {
      this[lifecycle].find = "adopt";
      this[facts].find = "adopt";
    }
  }

  /**
   * Dispatches a protocol request. Also applies the fixes in a `configure`
   * request, and adds the REST details to the response to `schema`.
   *
   * @internal
   */
  override async [dispatch](
    method: string,
    params: unknown,
    caller: Caller,
  ): Promise<unknown> {
    if (method === "configure") params = this.#applyTrialFixes(params);

    const origin = getChild(params, "origin") as Caller["origin"];
    const response = await super[dispatch](method, params, {
      ...caller,
      origin,
      params,
    });
    if (method !== "schema") return response;

    const { api, layout } = this.#shared;
    return describeResource(api, layout, response as PlainObject);
  }

  /**
   * Rebuilds the layout with the fixes that `denobridge check` wants to try, if
   * a `configure` request has any. Returns the parameters without that setting.
   */
  #applyTrialFixes(params: unknown): unknown {
    if (!isRecord(params) || !isRecord(params.config)) return params;
    if (!(TRIAL_SETTING in params.config)) return params;

    const { [TRIAL_SETTING]: fixesJson, ...config } = params.config;
    const shared = this.#shared;
    shared.isTrial = true;

    const fixes = JSON.parse(String(fixesJson));
    shared.layout = new Layout({ ...shared.definition, fixes });

    return { ...params, config };
  }
}

/**
 * Returns the schema of the arguments of `list`: a required string for each
 * placeholder of the collection, such as `org` in `/orgs/{org}/teams`.
 */
function createListSchema(parents: string[]): JsonSchema {
  const entries = parents.map((name) => [name, { type: "string" }]);
  const properties = Object.fromEntries(entries);

  return { type: "object", properties, required: parents };
}

/** Creates the `Remote` for one call, with the current layout. */
function createRemote(
  { api, layout }: SharedState,
  context: CallContext,
  props: PlainObject | null,
  id?: string,
): Remote {
  const client = createClient(api, layout, context);
  return new Remote(layout, client, context, props, id);
}

/** Creates the resource methods that send the requests of a definition. */
function createRestMethods(shared: SharedState): AnyResource {
  const { definition } = shared;

  const methods: AnyResource = {
    async create(props, callContext) {
      // The request that creates is never aborted, so it needs no grace period.
      const signal = callContext[interruption] ?? callContext.signal;
      const context = { ...callContext, signal };

      const planned = createRemote(shared, context, props);
      const { id, object, state } = await createObject(planned, context);

      // Pulumi does not refresh by default, so report a difference now.
      if (!shared.isTrial && isRecord(object)) {
        await warnAboutDrift(planned.withId(id), object);
      }
      return { id, state };
    },
    update(id, nextProps, currentProps, state, context) {
      const { layout, isTrial } = shared;
      const omit = (props: PlainObject): PlainObject =>
        omitUnplannedDefaults(layout, context, props);

      const remote = createRemote(shared, context, omit(nextProps), id);
      return updateObject(remote, omit(currentProps), state, isTrial);
    },
    async find(props: PlainObject, context: CallContext) {
      const id = await findExisting(createRemote(shared, context, props));
      return id === undefined ? undefined : { id };
    },
    migrateState: definition.migrateState?.bind(definition),
    modifyPlan: createModifyPlan(shared),
  };

  if (definition.read !== false) {
    methods.read = (id, props, context) =>
      readObject(shared, createRemote(shared, context, props, id), context);
  }
  if (definition.delete !== false) {
    methods.delete = (id, props, _state, context) =>
      deleteObject(createRemote(shared, context, props, id));
  }
  if (isListable(definition)) {
    methods.list = (parents, { limit }, context) =>
      listObjects(createRemote(shared, context, parents), limit);
  }

  return methods;
}

/**
 * Creates a `modifyPlan` method that calls the definition's own, and then
 * checks whether a planned update can be applied in place.
 */
function createModifyPlan(shared: SharedState): AnyResource["modifyPlan"] {
  return async (id, planType, nextProps, currentProps, state, context) => {
    const changes = await shared.definition.modifyPlan?.(
      id,
      planType,
      nextProps,
      currentProps,
      state,
      context,
    );

    const isUpdate = planType === "update" && !changes?.requiresReplacement;
    if (!isUpdate || !nextProps || !currentProps) return changes;

    const { isTrial, layout } = shared;
    const plannedProps = changes?.modifiedProps ?? nextProps;
    const change = { plannedProps, storedProps: currentProps };

    // `denobridge check` reports these differences itself.
    const planContext = isTrial ? { ...context, warn() {} } : context;

    const connect = (): Remote =>
      createRemote(shared, planContext, plannedProps, id!);
    if (await plansReplacement(layout, change, planContext, connect)) {
      return { ...changes, requiresReplacement: true };
    }

    warnAboutCreateOnlyProps(layout, plannedProps, currentProps, planContext);
    warnAboutUnplannedDefaults(layout, planContext);

    // Such an update sends nothing. Unknown outputs would replace their users.
    const keepsOutputs = layout.replacesOnChange && hasOutputs(state);
    return keepsOutputs ? { plannedState: state, ...changes } : changes;
  };
}

/**
 * By default, only a path with a placeholder belongs to a collection, and only
 * objects that can be imported are listed.
 */
function isListable({ list, path, read }: AnyDefinition): boolean {
  if (list === undefined) return path.includes("{") && read !== false;
  return list !== false;
}

/** Reads the object's props and outputs. */
async function readObject(
  { isTrial, listings, trialProps }: SharedState,
  remote: Remote,
  context: ReadContext<unknown>,
): Promise<ReadResult<PlainObject, unknown>> {
  const { revision, state } = context;

  let object: PlainObject | null;
  try {
    object = await findObject(remote, listings, revision);
  } catch (error) {
    // One invalid byte must not make the object impossible to destroy.
    if (!(error instanceof CharsetError) || !remote.props) throw error;

    context.warn("The object was not refreshed", error.message);
    return { props: remote.props, state };
  }

  if (!object) {
    await verifyAbsence(remote);
    return { exists: false };
  }

  // No import can read a masked value, so a check must not report its absence.
  if (isTrial && remote.props) trialProps.set(remote.id, remote.props);

  if (isTrial) warnAboutMisplacedProps(remote, object);

  // `denobridge check` needs the server's values to find their normalization.
  const props = isTrial
    ? extractProps(remote, object, trialProps.get(remote.id))
    : await refreshProps(remote, object);

  const outputs = extractOutputs(remote, [object], [], state);
  if (!isTrial) warnIfRecreated(remote, state, outputs);

  await warnIfFailed(remote, object);
  return { props, state: outputs };
}

/** Finds the object, in a shared listing if possible. */
function findObject(
  remote: Remote,
  listings: SharedListings,
  revision: string | undefined,
): Promise<PlainObject | null> {
  // The revision changes with every write. Without one, a listing may be stale.
  const readsCollection = remote.layout.definition.read === "collection";
  if (!readsCollection || revision === undefined) return remote.find();

  listings.setRevision(revision);
  return remote.findListed(listings);
}

/**
 * Lists the ID and name of up to `limit` objects. The props of `remote` fill
 * the placeholders of the collection's path.
 */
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

  // A wrong base URL returns the status of an empty collection too.
  const { emptyListStatus } = remote.layout.definition;
  if (objects.length === 0 && emptyListStatus) await verifyAbsence(remote);

  return objects;
}
