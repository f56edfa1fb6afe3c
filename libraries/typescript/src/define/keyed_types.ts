/**
 * The methods of a resource that has the option `id`.
 *
 * @module
 */

import type { ObjectId } from "../values/object_id.ts";
import type { ListItem } from "../components/resource.ts";
import type { Awaitable } from "../protocol/wire.ts";
import type { PropsCall } from "../call/call.ts";
import type {
  Exact,
  ListCall,
  ObjectCall,
  PlanCall,
  PlanResult,
  ReceivedUpdateCall,
  RefreshResult,
  ResourceDefinition,
  Stored,
  WriteResult,
} from "./resource_types.ts";

/** The names of a template's placeholders. */
export type Placeholders<TTemplate> = TTemplate extends
  `${string}{${infer Name}}${infer Rest}` ? Name | Placeholders<Rest>
  : never;

/** Rejects a template that has a placeholder which is not a prop. */
export type PropsTemplate<TTemplate, TProps> = [Placeholders<TTemplate>] extends
  [keyof Stored<TProps>] ? TTemplate
  : { unknownProp: Exclude<Placeholders<TTemplate>, keyof Stored<TProps>> };

/** The props that the template `TId` contains. */
export type KeyOf<TProps, TId> = Pick<TProps, Placeholders<TId> & keyof TProps>;

/** The props as `read` returns them, where those of the key are optional. */
export type ReadProps<TProps, TKey> =
  & Omit<Stored<TProps>, keyof TKey>
  & Partial<TKey>;

/** The options of a resource whose props name its object. */
export interface KeyedOptions<TId = string, TLock = string> {
  /**
   * The format of the ID, such as `"{group}/{user}"`. Its props form the
   * object's `key`, and editing one replaces the object. A create refuses an
   * existing object, and an update refuses a missing one. Requires `read`.
   *
   * Each prop must be a string, a number or a boolean that is required or has a
   * default. It cannot be secret or have a transform, and a plan refuses a
   * value that parsing changes.
   *
   * Before a create or an update refuses an object, `read` is repeated for five
   * seconds in case it lags. `read` need not return the key's props.
   *
   * In every part of an ID but the last, `%` and the template's punctuation are
   * escaped: the group `a/b` has the ID `a%2Fb/ada`.
   */
  id: TId;
  /**
   * A template of props. Writes with the same result run one at a time, across
   * scripts, whatever its letter case. Set it to the template of `id` if the
   * objects under one parent are independent.
   *
   * By default, a write locks each part of its key, the whole key, and the key
   * without its last part. A group's `"{name}"` therefore shares a lock with its
   * members' `"{group}/{user}"` or `"{user}/{role}/{group}"`. Use this option
   * instead of calling `lock()`.
   */
  lock?: TLock;
}

/** The field that the option `id` adds to the argument of a method. */
export interface KeyedCall<TKey> {
  /** The props that name the object. After an import, they come from its ID. */
  readonly key: TKey;
}

/** The argument of `create` in a resource that has the option `id`. */
export interface KeyedCreateCall<TProps, TKey>
  extends PropsCall<TProps>, KeyedCall<TKey> {
  /** The ID that the object will have. */
  readonly id: string;
  /** Reports that the object exists, so that it is stored if `create` fails. */
  reportId(id?: ObjectId): Promise<void>;
}

/** Like {@linkcode ResourceDefinition}, for a resource with the option `id`. */
export interface KeyedResourceDefinition<
  TKey,
  TProps,
  TState,
  TNewState = TState,
  TCreated = WriteResult<TNewState>,
  TRead = RefreshResult<ReadProps<TProps, TKey>, TNewState>,
  TUpdated = WriteResult<TNewState>,
  TUpdateCall = ReceivedUpdateCall<TProps, TState>,
> extends Pick<ResourceDefinition<TProps, TState>, "migrateState"> {
  /** Creates the object, after `read` has reported it as missing. */
  create:
    & ((call: KeyedCreateCall<TProps, TKey>) => Awaitable<TCreated>)
    & Exact<TCreated, WriteResult<TNewState>>;
  /**
   * Reads the object. Before a create, `state` is `null`. After an import,
   * `props` is too.
   */
  read:
    & ((
      call: ObjectCall<Stored<TProps> | null, TState | null> & KeyedCall<TKey>,
    ) => Awaitable<TRead>)
    & Exact<TRead, RefreshResult<TProps, TNewState>>;
  /** Changes the object in place, after `read` has found it. */
  update?:
    & ((
      call: TUpdateCall & KeyedCall<TKey>,
    ) => Awaitable<TUpdated>)
    & Exact<TUpdated, WriteResult<TNewState>>;
  /** Deletes the object. Its result is ignored. */
  delete?: (
    call: ObjectCall<Stored<TProps>, TState> & KeyedCall<TKey>,
  ) => unknown;
  /** Reviews a planned change. `key` is `null` while a part of it is unknown. */
  modifyPlan?: (
    call: PlanCall<Stored<TProps>, TState> & KeyedCall<TKey | null>,
  ) => Awaitable<PlanResult<TProps, TState>>;
  /** Lists existing objects, each with its `key` or its `id`. */
  list?: (call: ListCall) => Awaitable<{
    objects: (ListItem<Stored<TProps>, TNewState, string> | {
      key: TKey;
      displayName?: string;
      props?: ReadProps<TProps, TKey>;
      state?: TNewState;
    })[];
    cursor?: unknown;
  }>;
}
