/**
 * The arguments and results of a resource's methods.
 *
 * @module
 */

import type { CreateContext, PlanContext } from "../components/context.ts";
import type { ObjectId } from "../results/object_id.ts";
import type {
  FindResult,
  ListItem,
  ListQuery,
  PlanChanges,
  PlanType,
  Subset,
} from "../components/resource.ts";
import type { Awaitable } from "../protocol/wire.ts";
import type { Call, PropsCall } from "./call.ts";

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
}

/** An {@linkcode UpdateCall} as the library passes it. */
export interface ReceivedUpdateCall<TProps, TState>
  extends UpdateCall<TProps, TState> {
  /** Whether to apply `props.writeOnly`. */
  readonly writeOnlyChanged: boolean;
}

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
  /** The stored `id`, props and outputs. */
  // deno-lint-ignore no-explicit-any
  readonly attributes: Record<string, any>;
  /** The `stateVersion` under which they were stored. */
  readonly fromVersion: number;
}

/** The argument of `list`. Its props are the search criteria. */
// deno-lint-ignore no-explicit-any
export interface ListCall extends PropsCall<any>, ListQuery {}

/** The result of `create` and `update`. `state` needs a state schema. */
export type WriteResult<TState> = [TState] extends [never]
  ? { id?: ObjectId } | void
  : { id?: ObjectId; state: TState };

/** The result of `read`. An omitted field keeps its stored value. */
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
  /** Creates the object. Without an `id`, the object gets a random one. */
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
  /** Changes the object in place. Without it, an edit replaces the object. */
  update?:
    & ((call: TUpdateCall) => Awaitable<TUpdated>)
    & Exact<TUpdated, WriteResult<TNewState>>;
  /** Deletes the object. Its result is ignored. */
  delete?: (call: ObjectCall<Stored<TProps>, TState>) => unknown;
  /** Reviews a planned change, without side effects. */
  modifyPlan?: (
    call: PlanCall<Stored<TProps>, TState>,
  ) => Awaitable<PlanResult<TProps, TState>>;
  /** Converts an object that was stored under a lower `stateVersion`. */
  migrateState?: (
    call: MigrateCall,
  ) => Awaitable<{ attributes: Record<string, unknown> }>;
  /** Lists existing objects. Return a `cursor` to receive another call. */
  list?: (call: ListCall) => Awaitable<{
    objects: ListItem<Stored<TProps>, TNewState, string>[];
    cursor?: unknown;
  }>;
}
