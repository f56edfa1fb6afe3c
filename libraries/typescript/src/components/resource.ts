/**
 * Managed resources: objects that a script creates, reads, updates and deletes.
 *
 * @module
 */

import type { AnyResource } from "./checked_resource.ts";
import { type ContentsRequest, hashContents } from "./contents.ts";
import {
  type CallContext,
  type CreateContext,
  isTrial,
  type PlanContext,
  type ReadContext,
  reportWrite,
  type UpdateContext,
} from "../protocol/context.ts";
import {
  createSchemaMethods,
  type DescriptionOptions,
  KEY_PROPS,
} from "./describe.ts";
import { type Diagnostics, hasError } from "../errors/diagnostics.ts";
import type { Fixes } from "./fixes.ts";
import { RpcError } from "../protocol/json_rpc.ts";
import type { DescribingSchema } from "../json_schema.ts";
import type { AcceptedResourceMethods } from "./method_types.ts";
import {
  callUpdate,
  describeLifecycle,
  getLifecycleWarnings,
  unwrapMethods,
} from "./lifecycle.ts";
import {
  hasOwnOutputs,
  watchMissingOutputs,
} from "../results/missing_outputs.ts";
import { normalizeId } from "../values/object_id.ts";
import { facts, lifecycle, type Methods, Provider } from "./provider.ts";
import { checkClassResults } from "../results/results.ts";
import { reportIdOnError, withStorableOutputs } from "../results/storable.ts";
import { unwrapState } from "../results/update_result.ts";
import {
  getChild,
  isRecord,
  isSameJson,
  type PlainObject,
  toRecord,
} from "../values/values.ts";
import {
  type Awaitable,
  joinProps,
  joinSensitive,
  omitUndefined,
  splitSensitive,
  takeDiagnostics,
  toDoneResponse,
  toStateFields,
  withDiagnostics,
} from "../protocol/wire.ts";

/** The operation that is planned for an object. */
export type PlanType = "create" | "update" | "delete";

/** Adds a `state` field if the resource has state. */
export type WithState<TState> = [TState] extends [void] ? unknown
  : { state: TState };

/** The return value of `create`. */
export type CreateResult<TState, TID = string> =
  | Diagnostics
  | ({ id: TID | number | bigint } & WithState<TState> & Partial<Diagnostics>);

/** The return value of `find`. */
export type FindResult<TID = string> =
  | { id: TID | number | bigint }
  | null
  | undefined
  | void;

/** The return value of `read`. Only an import can store its `id`. */
export type ReadResult<TProps, TState> =
  | Diagnostics
  | (
    & { id?: unknown; props: TProps }
    & WithState<TState>
    & Partial<Diagnostics>
  )
  | { exists: false };

/** The return value of `modifyPlan`. */
export interface PlanChanges<TProps, TState> extends Partial<Diagnostics> {
  /** Whether the change requires replacing the object. */
  requiresReplacement?: boolean;
  /**
   * With `alwaysPlan`: whether to update the object although no prop changed.
   */
  requiresUpdate?: boolean;
  /**
   * Defaults for props that the configuration omits, or the current props to
   * plan no change. A configured value cannot be changed in any other way.
   */
  modifiedProps?: TProps;
  /**
   * Outputs that are already certain; the others are unknown in the plan.
   * `create` or `update` must return the same values. With `alwaysPlan`, an
   * output that differs from the stored one causes an update.
   */
  plannedState?: TState;
}

/** Any subset of a value's fields, at any depth. */
export type Subset<T> = T extends object ? { [Key in keyof T]?: Subset<T[Key]> }
  : T;

/** The options of a `list` request. */
export interface ListQuery {
  /** Whether to include each object's props and state. */
  includeObject: boolean;
  /** The maximum number of objects to return, or `null` for no limit. */
  limit: number | null;
  /** The cursor from the previous page, or `null` for the first page. */
  cursor: unknown;
}

/** An object returned by `list`. */
export type ListedObject<TProps, TState, TID> =
  & {
    id: TID | number | bigint;
    /** A human-readable name. Defaults to the ID. */
    displayName?: string;
    props?: TProps;
    state?: TState;
  }
  & Partial<Diagnostics>;

/** An object returned by `list`, or only its ID. */
export type ListItem<TProps, TState, TID> =
  | ListedObject<TProps, TState, TID>
  | string
  | number
  | bigint;

/** One page of `list` results. */
export interface ListPage<TProps, TState, TID> extends Partial<Diagnostics> {
  /** The objects on this page. */
  objects: ListedObject<TProps, TState, TID>[];
  /** The cursor for the next page. Omit it on the last page. */
  cursor?: unknown;
}

/**
 * The methods that implement a resource. A method may return `diagnostics`
 * instead of or alongside its result. Put secrets in `state.sensitive`.
 * Write-only props are in `props.writeOnly`.
 */
export interface ResourceProviderMethods<TProps, TState = void, TID = string> {
  /** Creates the object and returns the ID that later calls receive. */
  create(
    props: TProps,
    context: CreateContext,
  ): Awaitable<CreateResult<TState, TID>>;
  /**
   * Refreshes the object, or returns `{ exists: false }` if it was deleted.
   * `props` are the stored props, or `null` after an import without props.
   */
  read(
    id: TID,
    props: TProps | null,
    context: ReadContext<TState>,
  ): Awaitable<ReadResult<TProps, TState>>;
  /** Updates the object in place and returns its new state. */
  update(
    id: TID,
    nextProps: TProps,
    currentProps: TProps,
    currentState: TState,
    context: UpdateContext,
  ): Awaitable<Diagnostics | TState>;
  /** Deletes the object. */
  delete(
    id: TID,
    props: TProps,
    state: TState,
    context: CallContext,
  ): Awaitable<Diagnostics | void>;
  /**
   * Reviews a planned change, without side effects. For a create, `id`,
   * `currentProps` and `currentState` are `null`. For a delete, `nextProps` is.
   */
  modifyPlan?(
    id: TID | null,
    planType: PlanType,
    nextProps: TProps | null,
    currentProps: TProps | null,
    currentState: TState | null,
    context: PlanContext,
  ): Awaitable<
    | PlanChanges<TProps | Subset<TProps>, TState | Subset<TState>>
    | undefined
    | void
  >;
  /**
   * Converts an object that a typed package stored under a lower
   * `stateVersion`. `attributes` holds its `id`, props and outputs in one
   * object. Returns the attributes for the current version.
   */
  migrateState?(
    // deno-lint-ignore no-explicit-any
    attributes: Record<string, any>,
    fromVersion: number,
    context: CallContext,
  ): Awaitable<Record<string, unknown>>;
  /**
   * Lists existing objects. `props` holds search criteria in a format that the
   * script defines. Returns all matches, or one page. If the query includes
   * objects, `read` is called for each one that has only an ID.
   */
  list?(
    // deno-lint-ignore no-explicit-any
    props: any,
    query: ListQuery,
    context: CallContext,
  ): Awaitable<
    | Diagnostics
    | ListItem<TProps, TState, TID>[]
    | (Omit<ListPage<TProps, TState, TID>, "objects"> & {
      objects: ListItem<TProps, TState, TID>[];
    })
  >;
}

/**
 * The methods of a resource, of which only `create` is required.
 *
 * - Without `read`, the stored values stay.
 * - Without `update`, an edited prop or a failed create replaces the object.
 * - Without `delete`, the resource is only removed from the state.
 */
export interface ResourceMethods<TProps, TState = void, TID = string>
  extends Partial<ResourceProviderMethods<TProps, TState, TID>> {
  /** Creates the object and returns the ID that later calls receive. */
  create(
    props: TProps,
    context: CreateContext,
  ): Awaitable<CreateResult<TState, TID>>;
  /**
   * Looks for an existing object before each create, if the option `find` is
   * set. Without that option, the name is free for a helper.
   */
  // deno-lint-ignore no-explicit-any
  find?: any;
}

/** Options for a {@linkcode ResourceProvider}. */
export interface ResourceOptions extends DescriptionOptions {
  /**
   * Calls `modifyPlan` in every plan, even if no prop changed, so that the
   * script can react to outside changes such as a new file.
   *
   * `planType` is then `"update"` for an existing object, and each top-level
   * output in `plannedState` is compared with the stored one. The generic
   * resource compares them too, but plans its `state` as unknown.
   *
   * If `modifyPlan` fails for an unchanged configuration, that is only a
   * warning, because an error would block `terraform destroy`.
   *
   * If the result changes between plan and apply, a Terraform resource without
   * a planned change waits for the next plan. With `--plan`, Pulumi rejects a
   * step that the plan lacks.
   */
  alwaysPlan?: boolean;
  /**
   * Calls the method `find(props, context)` before each create. It returns
   * `{ id }` if an object with the identity of the props exists.
   */
  find?: boolean;
  /** The version of the stored props and state; see `migrateState`. */
  stateVersion?: number;
  /**
   * The resource's former names in PascalCase. Pulumi then keeps its objects
   * without an alias in the program. Terraform needs a `moved` block.
   */
  renamedFrom?: string | readonly string[];
  /**
   * The content of the script's `NAME.fixes.json`, which
   * `denobridge check --fix` writes.
   */
  fixes?: Fixes;
  /**
   * The input and output schemas, required in a typed package. Use JSON Schema
   * or a library that exports it. This class does not validate values against
   * them.
   */
  schema?: ResourceSchemas;
}

/** The schemas of a resource's inputs and outputs. */
export interface ResourceSchemas {
  /** The props, with the write-only ones under `writeOnly`. */
  props?: DescribingSchema;
  /** The state, with its secrets under `sensitive`. */
  state?: DescribingSchema;
  /** The search criteria of `list`. */
  list?: DescribingSchema;
}

/**
 * Defines a managed resource.
 *
 * ```ts
 * import { ResourceProvider } from "@denobridge/script-sdk";
 *
 * export default new ResourceProvider<{ path: string; text: string }>({
 *   async create({ path, text }) {
 *     await Deno.writeTextFile(path, text, { createNew: true });
 *     return { id: path };
 *   },
 *   async read(id) {
 *     try {
 *       return { props: { path: id, text: await Deno.readTextFile(id) } };
 *     } catch (error) {
 *       if (error instanceof Deno.errors.NotFound) return { exists: false };
 *       throw error;
 *     }
 *   },
 *   async update(id, { text }) {
 *     await Deno.writeTextFile(id, text);
 *   },
 *   async delete(id) {
 *     try {
 *       await Deno.remove(id);
 *     } catch (error) {
 *       if (!(error instanceof Deno.errors.NotFound)) throw error;
 *     }
 *   },
 *   modifyPlan(_id, planType, next, current) {
 *     return { requiresReplacement: planType === "update" && next?.path !== current?.path };
 *   },
 * });
 * ```
 */
export class ResourceProvider<TProps, TState = void, TID = string>
  extends Provider {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~types"?: { props: TProps; state: TState; id: TID };

  /** Starts handling requests once the script has finished loading. */
  constructor(
    methods:
      | ResourceMethods<TProps, TState, TID>
      | AcceptedResourceMethods<TProps, TState, TID>,
    options?: ResourceOptions,
  ) {
    // Only schemas, if there are any, check the script's types at run time.
    const script = methods as AnyResource;
    const schemas = completeSchemas(script, options?.schema);

    const capabilities = describeLifecycle(script, options);
    const warnings = getLifecycleWarnings(unwrapMethods(script), options);

    // A wrapper has already extracted the state from the result of `update`.
    const isWrapper = unwrapMethods(script) !== script;
    const stateSchema = isWrapper ? undefined : schemas?.state;

    const resourceMethods = createResourceMethods(script, stateSchema);
    const schemaMethods = createSchemaMethods("resource", schemas, options, {
      ...capabilities,
      warnings,
    });

    super({ ...resourceMethods, ...schemaMethods }, options);
    this[lifecycle] = capabilities;

    // A wrapper's own `modifyPlan` only validates the next props.
    if (!Reflect.get(unwrapMethods(script), "modifyPlan")) {
      this[facts].plansDeletes = false;
    }
  }
}

/**
 * Adjusts the schema of the search criteria to the script: a script without
 * `list` has none, and a script with `list` accepts any object by default.
 */
function completeSchemas(
  script: AnyResource,
  schemas: ResourceSchemas | undefined,
): ResourceSchemas | undefined {
  if (!schemas) return schemas;
  if (!script.list) return { ...schemas, list: script.list };

  return { ...schemas, list: schemas.list ?? { type: "object" } };
}

/** Creates the protocol methods that call a script's methods. */
function createResourceMethods(
  script: AnyResource,
  stateSchema: DescribingSchema | undefined,
): Methods {
  return {
    create: (params, context) => handleCreate(script, params, context),
    find: (params, context) => handleFind(script, params, context),
    read: (params, context) => handleRead(script, params, context),
    update: (params, context) =>
      handleUpdate(script, stateSchema, params, context),
    delete: (params, context) =>
      handleDelete(script, stateSchema, params, context),
    modifyPlan: (params, context) => handleModifyPlan(script, params, context),
    migrateState: (params, context) =>
      handleMigrateState(script, params, context),
    list: (params, context) => handleList(script, params, context),
    hashContents: handleHashContents,
  };
}

/** Calls `create`. Its ID reaches the host even if the outputs are invalid. */
async function handleCreate(
  script: AnyResource,
  params: PlainObject,
  context: CreateContext,
): Promise<PlainObject> {
  const props = joinProps(params.props, params.writeOnlyProps);
  const createContext = {
    ...context,
    [isTrial]: params.trial === true,
    [reportWrite]: params.reportsWrite ? context[reportWrite] : undefined,
  };
  const returned = await script.create(props, createContext);

  return await reportIdOnError(returned, context, () => {
    checkClassResults("create", [returned], context);

    const response = toStateResponse(returned);
    return withStorableOutputs(response);
  });
}

/** Calls `find`. An invalid result fails, because it must not count as no match. */
async function handleFind(
  script: AnyResource,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.find) throw RpcError.methodNotFound("find");

  const props = joinProps(params.props, params.writeOnlyProps);
  const returned = await script.find(props, context);
  checkClassResults("find", [returned], context);
  if (returned == null || returned === false) return {};

  const { rest, diagnostics } = takeDiagnostics(returned);
  if (hasError(diagnostics)) return { diagnostics };

  const id = normalizeId(getChild(rest, "id"));
  if (id === undefined) {
    throw new TypeError(
      "`find` must return `{ id }`, or nothing if no object matches",
    );
  }

  const keyFields = toRecord(Reflect.get(toRecord(returned), KEY_PROPS));
  return withDiagnostics({ id, ...keyFields }, diagnostics);
}

/**
 * Calls `read`, and passes the stored state and the revision in its context.
 */
async function handleRead(
  script: AnyResource,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.read) throw RpcError.methodNotFound("read");

  const { id, props = null, revision } = params;
  const state = joinSensitive(params.state, params.sensitiveState);
  const readContext = typeof revision === "string"
    ? { ...context, revision, state }
    : { ...context, state };

  const returned = await script.read(id, props, readContext);
  checkClassResults("read", [returned], context);
  return toStateResponse(returned);
}

/** Calls `update`, and responds with the new state. */
async function handleUpdate(
  script: AnyResource,
  stateSchema: DescribingSchema | undefined,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.update) throw RpcError.methodNotFound("update");

  const { id, currentProps } = params;
  const nextProps = joinProps(params.nextProps, params.nextWriteOnlyProps);
  const currentState = joinSensitive(
    params.currentState,
    params.currentSensitiveState,
  );

  // An earlier host omits the field, and expects every update to apply the values.
  const writeOnlyChanged = typeof params.writeOnlyChanged === "boolean"
    ? params.writeOnlyChanged
    : context.writeOnly !== undefined;

  const update = { id, nextProps, currentProps, currentState };
  const { value, diagnostics } = await callUpdate(script, update, {
    ...context,
    writeOnlyChanged,
    unfinished: params.unfinished === true,
  });
  checkClassResults("update without a state field", [value], context);

  const state = await unwrapState(stateSchema, value);
  return withDiagnostics(toStateFields(state), diagnostics);
}

/** Calls `delete`, and reports completion unless it returns an error. */
async function handleDelete(
  script: AnyResource,
  stateSchema: DescribingSchema | undefined,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.delete) throw RpcError.methodNotFound("delete");

  const state = joinSensitive(params.state, params.sensitiveState);
  const hasOutputs = hasOwnOutputs(state, params.props);
  watchMissingOutputs(stateSchema, state, hasOutputs, context);

  const returned = await script.delete(params.id, params.props, state, context);
  checkClassResults("delete", [returned], context);
  return toDoneResponse(returned);
}

/** Calls `modifyPlan`, with `null` for each argument that the plan lacks. */
async function handleModifyPlan(
  script: AnyResource,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.modifyPlan) throw RpcError.methodNotFound("modifyPlan");

  const unknownPaths = parseUnknownPaths(params.unknownPaths);
  const currentState = joinSensitive(
    params.currentState,
    params.currentSensitiveState,
  );

  const returned = await script.modifyPlan(
    params.id || null,
    params.planType as PlanType,
    params.nextProps ?? null,
    params.currentProps ?? null,
    currentState,
    { ...context, unknownPaths },
  );

  checkClassResults("modifyPlan", [returned], context);
  return toPlanResponse(returned, params.currentSensitiveState);
}

/** Calls `migrateState`, and responds with the converted attributes. */
async function handleMigrateState(
  script: AnyResource,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.migrateState) throw RpcError.methodNotFound("migrateState");

  const attributes = await script.migrateState(
    params.attributes as PlainObject,
    params.fromVersion as number,
    context,
  );
  return { attributes };
}

/** Responds with the hash of a prop that has `x-contents`. */
async function handleHashContents(params: PlainObject): Promise<PlainObject> {
  return { hash: await hashContents(params as unknown as ContentsRequest) };
}

/** Calls `list`, and responds with one page of objects. */
async function handleList(
  script: AnyResource,
  params: PlainObject,
  context: CallContext,
): Promise<PlainObject> {
  if (!script.list) throw RpcError.methodNotFound("list");

  const { props, includeObject, limit = null, cursor = null } = params;
  const query: ListQuery = {
    includeObject: includeObject === true,
    limit: limit as number | null,
    cursor,
  };

  const returned = await script.list(props ?? {}, query, context);
  if (!query.includeObject) return await toListResponse(returned, context);

  const read = createObjectReader(script, context);
  return await toListResponse(returned, context, read);
}

/** Creates the function that calls `read` for the objects of one page. */
function createObjectReader(
  script: AnyResource,
  context: CallContext,
): ObjectReader {
  // No write separates the reads of one page, so they share a revision.
  const revision = crypto.randomUUID();

  return async (id) => {
    const readContext = { ...context, state: null, revision };
    const returned = await script.read?.(String(id), null, readContext);
    return toStateResponse(returned);
  };
}

/** Reads the props and state of a listed object. */
type ObjectReader = (id: unknown) => Promise<PlainObject>;

/**
 * Converts the return value of `list`, an array or a page, to a response. If
 * given, `read` completes the items that have only an ID.
 */
async function toListResponse(
  returned: unknown,
  context: CallContext,
  read?: ObjectReader,
): Promise<PlainObject> {
  const page = Array.isArray(returned) ? { objects: returned } : returned;
  checkClassResults("list", [page], context);
  const { rest, diagnostics } = takeDiagnostics(page);

  // `list` has returned only diagnostics, or nothing.
  if (!isRecord(rest)) return withDiagnostics({}, diagnostics);

  const items = [...rest.objects as unknown[]];
  checkClassResults("list item", items.filter(isRecord), context);

  const objects: PlainObject[] = [];
  for (const item of items) {
    objects.push(await toListedObject(item, read));
  }

  const response = omitUndefined({ objects, cursor: rest.cursor });
  return withDiagnostics(response, diagnostics);
}

/** Converts an item of a page. `read` completes an item that has only an ID. */
async function toListedObject(
  item: unknown,
  read?: ObjectReader,
): Promise<PlainObject> {
  const object: PlainObject = isRecord(item) ? item : { id: item };
  const { state, ...fields } = object;

  const hasOnlyId = fields.id != null && fields.props == null && state == null;
  if (!read || !hasOnlyId) {
    return { ...toStateFields(state), ...omitUndefined(fields) };
  }

  // An object that was deleted after `list` returned it keeps its bare entry.
  const readResponse = await read(fields.id);
  if (readResponse.exists === false) return omitUndefined(fields);

  return { ...readResponse, ...omitUndefined(fields) };
}

/** Converts the return value of `create` or `read` to a response. */
function toStateResponse(returned: unknown): PlainObject {
  const { rest, diagnostics } = takeDiagnostics(returned);
  const { state, ...others } = toRecord(rest);

  return withDiagnostics({ ...others, ...toStateFields(state) }, diagnostics);
}

/** Converts the return value of `modifyPlan` to a response. */
function toPlanResponse(
  returned: unknown,
  storedSecrets: unknown,
): PlainObject {
  if (returned === undefined || returned === null) return { noChanges: true };

  const { rest, diagnostics } = takeDiagnostics(returned);
  if (hasError(diagnostics)) return { diagnostics };

  // The response omits planned secrets, which stay unknown until apply. The
  // host therefore cannot see that a secret changes, so request the update
  // here.
  const { plannedState, ...response } = toRecord(rest);
  const [state, secrets] = splitSensitive(plannedState);
  if (hasNewSecret(secrets, storedSecrets)) response.requiresUpdate = true;
  if (state !== undefined) response.plannedState = state;

  return withDiagnostics(response, diagnostics);
}

/** Whether a planned secret differs from the stored one of the same name. */
function hasNewSecret(
  plannedSecrets: unknown,
  storedSecrets: unknown,
): boolean {
  if (!isRecord(plannedSecrets) || !isRecord(storedSecrets)) return false;

  return Object.entries(plannedSecrets).some(([name, secret]) =>
    !isSameJson(secret, getChild(storedSecrets, name))
  );
}

/** Returns the paths without their first step, which is always `nextProps`. */
function parseUnknownPaths(paths: unknown): (string | number)[][] {
  if (!Array.isArray(paths)) return [];
  return paths.filter(Array.isArray).map((path) => path.slice(1));
}
