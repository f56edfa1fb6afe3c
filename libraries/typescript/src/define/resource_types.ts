/**
 * The arguments and results of a resource's methods.
 *
 * @module
 */

import type { CreateContext, PlanContext } from "../protocol/context.ts";
import type { ObjectId } from "../values/object_id.ts";
import type {
  FindResult,
  ListItem,
  ListQuery,
  PlanChanges,
  PlanType,
  Subset,
} from "../components/resource.ts";
import type { Awaitable } from "../protocol/wire.ts";
import type { Call, PropsCall } from "../call/call.ts";

/** Props as they are stored, without the write-only ones. */
export type Stored<TProps> = TProps extends unknown
  ? "writeOnly" extends keyof TProps ? Omit<TProps, "writeOnly"> : TProps
  : never;

/** The argument of `create`. */
export interface CreateCall<TProps>
  extends PropsCall<TProps>, Pick<CreateContext, "reportId"> {}

/** The argument of a method for an existing object. */
export interface ObjectCall<TProps, TState> extends PropsCall<TProps> {
  /** The object's ID. */
  readonly id: string;
  /** The stored outputs. */
  readonly state: TState;
}

/** The argument of `update`. */
export interface UpdateCall<TProps, TState> extends ObjectCall<TProps, TState> {
  /** The props before this update. */
  readonly previousProps: Stored<TProps>;
  /**
   * Whether to apply `props.writeOnly`: the plan changes its version, or the
   * update finishes a create or an adoption. The library always passes a boolean.
   */
  // Only `any` lets one script omit the field, and another use it as a boolean.
  // deno-lint-ignore no-explicit-any
  readonly writeOnlyChanged?: any;
  /**
   * Whether the update finishes a create that has failed or was interrupted, or
   * an adoption. It must then perform the steps that follow `reportId`.
   */
  readonly unfinished?: boolean;
}

/** An {@linkcode UpdateCall} as the library passes it. */
export interface ReceivedUpdateCall<TProps, TState>
  extends UpdateCall<TProps, TState> {
  /** Whether to apply `props.writeOnly`. */
  readonly writeOnlyChanged: boolean;
}

/** An {@linkcode UpdateCall} with `omitUnchanged`, if the write-only props are unchanged. */
export interface UnchangedUpdateCall<TProps, TState>
  extends UpdateCall<Stored<TProps> & { writeOnly?: undefined }, TState> {
  /** Whether to apply `props.writeOnly`. */
  readonly writeOnlyChanged: false;
}

/** The argument of `update`, for a value of the option `omitUnchanged`. */
export type SelectedUpdateCall<TProps, TState, TOmits> = [TOmits] extends
  [false] ? ReceivedUpdateCall<TProps, TState>
  :
    | ReceivedUpdateCall<TProps, TState> & { readonly writeOnlyChanged: true }
    | UnchangedUpdateCall<TProps, TState>;

/** The argument of `modifyPlan`. */
export interface PlanCall<TProps, TState>
  extends PropsCall<TProps | null>, Pick<PlanContext, "unknownPaths"> {
  /** The planned operation. For a delete, `props` is `null`. */
  readonly planType: PlanType;
  /** The object's ID, or `null` for a create. */
  readonly id: string | null;
  /** The stored props, or `null` for a create. */
  readonly previousProps: TProps | null;
  /** The stored outputs, or `null` for a create. */
  readonly state: TState | null;
}

/** The argument of `migrateState`. */
export interface MigrateCall extends Call {
  /**
   * The stored `id`, props and outputs, including secrets but without nulls. A
   * removed attribute has its camelCase name, and one with `x-renamed-from` has
   * its current name.
   *
   * You can read and return a nested field in camelCase or snake case. If you
   * return both, the last wins.
   *
   * - If you turn an object into a map of the same name, read both spellings:
   *   `conf.logLevel ?? conf.log_level`.
   * - If you remove a map from the schema, `tags.costCentre` can find the key
   *   `cost_centre`. To match keys exactly, keep the map declared.
   */
  // deno-lint-ignore no-explicit-any
  readonly attributes: Record<string, any>;
  /** The `stateVersion` under which they were stored. */
  readonly fromVersion: number;
}

/** The argument of `list`. Its props are the search criteria. */
// deno-lint-ignore no-explicit-any
export interface ListCall extends PropsCall<any>, ListQuery {}

/**
 * The result of `create` and `update`. `state` needs a state schema. Without
 * one, write `await run(…)`, not `return run(…)`.
 *
 * denobridge warns about an `id` that is only inside `state`, an output in
 * another spelling such as `created_at` for `createdAt`, and an unknown field.
 * It also warns about a returned `Error` or failed `Response`, so throw
 * instead.
 */
export type WriteResult<TState> = [TState] extends [never]
  ? { id?: ObjectId } | void
  : { id?: ObjectId; state: TState };

/**
 * The result of `read`. An omitted field keeps its stored value, and so does a
 * missing required output. An unknown field is an error.
 */
export interface RefreshResult<TProps, TState> {
  /**
   * The ID to store after an import, if a second `read` finds the object under
   * it. In a refresh, a different ID only warns.
   */
  id?: ObjectId;
  /** Set to `false` if the object is gone. */
  exists?: boolean;
  /** The object's actual props. */
  props?: TProps;
  /** The object's actual outputs. */
  state?: TState;
}

/** The result of `modifyPlan`. */
export type PlanResult<TProps, TState> =
  | Omit<PlanChanges<Subset<TProps>, Subset<TState>>, "diagnostics">
  | void;

/**
 * The field names of each object in a union.
 *
 * @internal
 */
type FieldOf<T> = T extends object ? keyof T : never;

/**
 * Rejects a method whose result has a field that `TExpected` lacks. TypeScript
 * does not check an inferred return type for excess fields.
 */
export type Exact<TActual, TExpected> = 0 extends 1 & TActual ? unknown
  : [FieldOf<TActual>] extends [FieldOf<TExpected>] ? unknown
  : { unknownFieldInResult: Exclude<FieldOf<TActual>, FieldOf<TExpected>> };

/**
 * The methods of a resource. `TState` is the stored state, and `TNewState` the
 * state that a method returns. The library infers the other parameters.
 */
export interface ResourceDefinition<
  TProps,
  TState,
  TNewState = TState,
  TCreated = WriteResult<TNewState>,
  TRead = RefreshResult<Stored<TProps>, TNewState>,
  TUpdated = WriteResult<TNewState>,
  TUpdateCall = UpdateCall<TProps, TState>,
> {
  /**
   * Creates the object. Without an `id`, the object gets a random one. If an
   * output cannot be written as JSON, the create fails, and the object is
   * stored without that output.
   */
  create:
    & ((call: CreateCall<TProps>) => Awaitable<TCreated>)
    & Exact<TCreated, WriteResult<TNewState>>;
  /**
   * Returns `{ id }` if an object with the identity of the props exists. The
   * create then fails, or adopts the object. Requires `read`.
   */
  find?: (call: PropsCall<TProps>) => Awaitable<FindResult | false>;
  /** Refreshes the object. After an import, `props` and `state` are `null`. */
  read?:
    & ((
      call: ObjectCall<Stored<TProps> | null, TState | null>,
    ) => Awaitable<TRead>)
    & Exact<TRead, RefreshResult<TProps, TNewState>>;
  /**
   * Changes the object in place. Without it, an edit replaces the object.
   *
   * The ID cannot change. Returning another `id` fails the update, or only
   * warns if `read` still finds the object by its stored ID.
   */
  update?:
    & ((call: TUpdateCall) => Awaitable<TUpdated>)
    & Exact<TUpdated, WriteResult<TNewState>>;
  /**
   * Deletes the object, and must succeed if it is already gone. A returned
   * `Error` or failed `Response` causes a warning, except for status 404 or
   * 410. Any other result is ignored.
   *
   * After a failed create, `state` may lack a required output. If the method
   * reads one, denobridge warns that the object may remain. It does not warn if
   * the object has other outputs, unless the missing one is `x-unreadable`.
   */
  delete?: (call: ObjectCall<Stored<TProps>, TState>) => unknown;
  /**
   * Reviews a planned change, without side effects. For a generic resource, it
   * also runs when `path`, `permissions`, `config_file` or `transport` changes.
   */
  modifyPlan?: (
    call: PlanCall<Stored<TProps>, TState>,
  ) => Awaitable<PlanResult<TProps, TState>>;
  /**
   * Converts an object that was stored under a lower `stateVersion`. Returning
   * another `id` fails, unless the schema declares `id`. After an error or a
   * value of the wrong type, the state is unchanged.
   */
  migrateState?: (
    call: MigrateCall,
  ) => Awaitable<{ attributes: Record<string, unknown> }>;
  /**
   * Lists existing objects. Return a `cursor` to receive another call. An item
   * may be only an ID, and denobridge calls `read` if the query needs more. The
   * option `schema: { list }` declares the props, which are not parsed.
   */
  list?: (call: ListCall) => Awaitable<{
    objects: ListItem<Stored<TProps>, TNewState, string>[];
    cursor?: unknown;
  }>;
}
