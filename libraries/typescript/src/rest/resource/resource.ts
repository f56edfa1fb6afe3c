/**
 * A resource that is declared by its paths and schemas.
 *
 * @module
 */

import {
  type AnyResource,
  createCheckedResource,
} from "../../components/checked_resource.ts";
import {
  type CallContext,
  type Caller,
  interruption,
  rawRequest,
  type ReadContext,
} from "../../protocol/context.ts";
import type { Diagnostic } from "../../errors/diagnostics.ts";
import { plansUpdate } from "../../components/lifecycle.ts";
import type { Fixes } from "../../components/fixes.ts";
import type { JsonSchema } from "../../json_schema.ts";
import {
  dispatch,
  facts,
  lifecycle,
  REFUSES_LOSS,
} from "../../components/provider.ts";
import {
  type ReadResult,
  ResourceProvider,
} from "../../components/resource.ts";
import type { Infer, Schema } from "../../schema/schema.ts";
import {
  getChild,
  isRecord,
  isSameJson,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import type { StateOf } from "../../components/zod.ts";
import { warnAboutAbsentProps } from "./absent_props.ts";
import type { Api } from "../client/client.ts";
import { warnIfFailed } from "./confirmation.ts";
import { extractOutputs, extractProps, hasOutputs } from "./conversion.ts";
import { createObject, findExisting, requireCreateFacts } from "./create.ts";
import type { RestDefinition } from "./definition.ts";
import { deleteObject } from "./delete.ts";
import { describeResource } from "./describe.ts";
import { refreshProps, warnAboutDrift } from "./drift.ts";
import { CharsetError } from "../client/error.ts";
import {
  findMissingFacts,
  getUpdateFacts,
  requireFact,
  warnAboutMissingFacts,
} from "./facts.ts";
import { isReplacedBySchema, warnAboutCreateOnlyProps } from "./immutable.ts";
import { type AnyDefinition, Layout } from "./layout.ts";
import { SharedListings } from "./listings.ts";
import { mayStayUnset } from "./masked_writes.ts";
import { warnAboutMisplacedProps } from "./misplaced.ts";
import { losesIdOrSecret, MISTYPED_OUTPUT_ADVICE } from "./mistyped.ts";
import { findPlannedOmissions, plansUnchangedValue } from "./omissions.ts";
import type { Json } from "../client/options.ts";
import { warnIfRecreated } from "./recreation.ts";
import { createClient, type ReadResult as Read, Remote } from "./remote.ts";
import { plansReplacement } from "./replacement.ts";
import { withRefreshHint } from "./step_hints.ts";
import {
  getUnrecordedValueWarnings,
  withoutUnrecordedDefaults,
} from "./unreadable.ts";
import { updateObject } from "./update.ts";
import { testVerifyPath, verifyAbsence } from "./verification.ts";

/**
 * The setting in which `denobridge check` passes the fixes that it tries, or
 * `null` if it tests an upgrade.
 */
const TRIAL_SETTING = "denobridgeTrialFixes";

/** The state that the methods of a resource share. */
interface SharedState {
  api: Api;
  /** The definition as the script declares it. */
  definition: AnyDefinition;
  /** Replaced when `denobridge check` passes fixes to try. */
  layout: Layout;
  listings: SharedListings;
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
export class RestResource<TProps extends Schema, TState = void, TBody = Json>
  extends ResourceProvider<Infer<TProps>, StateOf<TState>> {
  readonly #shared: SharedState;

  /** Starts handling requests once the script has finished loading. */
  constructor(
    api: Api<TBody>,
    definition: RestDefinition<TProps, TState, NoInfer<TBody>>,
  ) {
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
        refusesLoss: true,
        outputAdvice: MISTYPED_OUTPUT_ADVICE,
        failsCreate: (outputs, path) =>
          losesIdOrSecret(shared.layout, outputs, path),
        mayStayUnset: (name) => mayStayUnset(shared.layout, name),
      },
    );

    super(methods, {
      ...definition,
      schema: { props, state, list },
      [REFUSES_LOSS]: true,
    });
    this.#shared = shared;
    this[lifecycle].checksFacts = true;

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
    const extraResult = {};
    const response = await super[dispatch](method, params, {
      ...caller,
      origin,
      params,
      extraResult,
    });
    if (method === "create" || method === "update") {
      return { ...toRecord(response), ...extraResult };
    }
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

    const trialFixes = JSON.parse(String(fixesJson));
    const fixes = trialFixes ?? shared.definition.fixes;
    shared.layout = new Layout({ ...shared.definition, fixes }, {
      isTrial: trialFixes !== null,
      assumedFacts: new Set(),
    });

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
      if (!shared.layout.check?.isTrial && isRecord(object)) {
        await warnAboutDrift(planned.withId(id), object);
      }
      return { id, state };
    },
    update(id, nextProps, currentProps, state, context) {
      const omit = (props: PlainObject): PlainObject =>
        withoutUnrecordedDefaults(shared.layout, context, props);

      const remote = createRemote(shared, context, omit(nextProps), id);
      remote.storedState = state;
      return updateObject(remote, omit(currentProps), state);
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
    methods.delete = (id, props, state, context) => {
      const remote = createRemote(shared, context, props, id);
      remote.storedState = state;
      return deleteObject(remote);
    };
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

    const { layout } = shared;
    if (planType === "create" && nextProps) {
      const remote = tryConnect(() => createRemote(shared, context, nextProps));

      // A replacement can delete its object before the create is refused.
      if (remote) requireCreateFacts(remote, context.unknownPaths);
      if (remote && layout.check) await answerCheck(remote);
    }

    const isUpdate = planType === "update" && !changes?.requiresReplacement;
    if (!isUpdate || !nextProps || !currentProps) return changes;

    const plannedProps = changes?.modifiedProps ?? nextProps;
    const change = { plannedProps, storedProps: currentProps };

    // `denobridge check` reports these differences itself.
    const isTrial = layout.check?.isTrial;
    const planContext = isTrial ? { ...context, warn() {} } : context;

    const connect = (): Remote =>
      createRemote(shared, planContext, plannedProps, id!);
    if (await plansReplacement(layout, change, planContext, connect)) {
      return { ...changes, requiresReplacement: true };
    }

    const isReplaced = isReplacedBySchema(
      layout,
      plannedProps,
      currentProps,
      context,
    );
    warnAboutCreateOnlyProps(layout, plannedProps, currentProps, planContext);
    if (
      !isReplaced && !layout.check &&
      plansUpdate(layout.definition, context, changes)
    ) {
      const facts = getUpdateFacts(layout, plannedProps);
      const sent = withoutUnrecordedDefaults(layout, context, plannedProps);
      if (plansUnchangedValue(layout, context, sent)) {
        facts.push("omitUnchanged");
      }
      warnAboutMissingFacts(layout, context, facts);
    }

    const warnings = isReplaced || isTrial
      ? []
      : findUpdateWarnings(layout, context);

    // Such an update sends nothing. Unknown outputs would replace their users.
    const keepsOutputs = layout.replacesOnChange && hasOutputs(state);
    const result = keepsOutputs ? { plannedState: state, ...changes } : changes;
    if (warnings.length === 0) return result;

    const diagnostics = [...result?.diagnostics ?? [], ...warnings];
    return { ...result, diagnostics };
  };
}

/**
 * Tells `denobridge check` in the plan of a create which facts are missing, or
 * else fails if the `verifyPath` that it tests does not work.
 */
async function answerCheck(remote: Remote): Promise<void> {
  const { api, context, layout } = remote;
  if (layout.definition.fixes?.options?.testsVerifyPath) {
    return await testVerifyPath(remote);
  }

  for (const { summary, detail } of findMissingFacts(layout, api.options)) {
    context.warn(summary, detail);
  }
}

/** Returns nothing if the provider's settings are incomplete, as they can be in a plan. */
function tryConnect(connect: () => Remote): Remote | undefined {
  try {
    return connect();
  } catch {
    return undefined;
  }
}

/** Returns the warnings about the values that a planned update cannot preserve. */
function findUpdateWarnings(
  layout: Layout,
  context: CallContext,
): Diagnostic[] {
  const { currentProps, nextProps, origin } = toRecord(context[rawRequest]);
  const isEdited = layout.propNames.some((name) =>
    !isSameJson(
      getChild(nextProps, name) ?? null,
      getChild(currentProps, name) ?? null,
    )
  );

  // A change of the write-only props is an update too, although it edits none.
  const mayBeUnchanged = origin !== "import" || layout.definition.alwaysPlan;
  if (!isEdited && mayBeUnchanged) return [];

  const omissions = findPlannedOmissions(layout, context);
  return getUnrecordedValueWarnings(layout, context, omissions);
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
  { listings, trialProps }: SharedState,
  remote: Remote,
  context: ReadContext<unknown>,
): Promise<ReadResult<PlainObject, unknown>> {
  const { revision, state } = context;
  const isTrial = remote.layout.check?.isTrial;

  let read: Read;
  try {
    read = await findObject(remote, listings, revision);
  } catch (error) {
    // One invalid byte must not make the object impossible to destroy.
    if (!(error instanceof CharsetError) || !remote.props) {
      throw withRefreshHint(error, remote.layout);
    }

    context.warn("The object was not refreshed", error.message);
    return { props: remote.props, state };
  }

  const { object, assumptions = [] } = read;
  if (!object) {
    // Without stored props, this is an import, which fails for a missing object.
    for (const fact of remote.props ? assumptions : []) {
      const outcome =
        `The server did not find "${remote.id}", which stays in the state.`;
      requireFact(remote, fact, outcome);
    }

    await verifyAbsence(remote, "read");
    return { exists: false };
  }

  // No import can read a masked value, so a check must not report its absence.
  if (isTrial && remote.props) trialProps.set(remote.id, remote.props);

  if (isTrial) warnAboutMisplacedProps(remote, object);
  else warnAboutAbsentProps(remote, object);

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
): Promise<Read> {
  // The revision changes with every write. Without one, a listing may be stale.
  const readsCollection = remote.layout.definition.read === "collection";
  if (!readsCollection || revision === undefined) return remote.read();

  listings.setRevision(revision);
  return remote.readListed(listings);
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
