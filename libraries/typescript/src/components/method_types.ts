/**
 * The methods that the constructors accept. They allow more results than the
 * exported interfaces, whose return types callers rely on.
 *
 * @module
 */

import type { ActionProviderMethods } from "./action.ts";
import type {
  CallContext,
  CreateContext,
  PlanContext,
  ReadContext,
  UpdateContext,
} from "../protocol/context.ts";
import type { Diagnostics } from "../errors/diagnostics.ts";
import type { EphemeralResourceProviderMethods } from "./ephemeral_resource.ts";
import type {
  CreateResult,
  PlanChanges,
  PlanType,
  ReadResult,
  ResourceMethods,
  Subset,
} from "./resource.ts";
import type { Awaitable } from "../protocol/wire.ts";

/** A result without diagnostics, such as a `Response`. */
type IgnoredResult =
  | (object & { diagnostics?: undefined; then?: undefined })
  | boolean
  | null
  | number
  | string
  | void;

/** The result of a method that only reports completion. */
type Completion =
  | Diagnostics
  | IgnoredResult
  | PromiseLike<Diagnostics | IgnoredResult>;

/** A literal of each primitive type, at any depth. */
type Literals = "" | 0 | boolean | Literals[] | { [key: string]: Literals };

/**
 * Resolves to `never`. While TypeScript still infers `T`, the unresolved type
 * stops it from widening a returned `"ready"` to `string`.
 */
export type KeepLiterals<T> = [T] extends [symbol] ? Literals : never;

/** Excludes the methods of a resource, so that their errors point to them. */
export interface WithoutMethods
  extends Partial<Record<keyof ResourceMethods<unknown>, never>> {
  /** Without a required member, a generic schema would not be assignable. */
  toString(): string;
}

/** The methods of a `ResourceProvider`. */
export interface AcceptedResourceMethods<TProps, TState, TID>
  extends Omit<ResourceMethods<TProps, TState, TID>, "delete"> {
  /** Deletes the object. Only the `diagnostics` of the result are used. */
  delete?(
    id: TID,
    props: TProps,
    state: TState,
    context: CallContext,
  ): Completion;
}

/** The methods of a `ZodResourceProvider`. */
export interface ZodResourceMethods<TProps, TState, TID, TLiterals>
  extends
    Omit<
      AcceptedResourceMethods<TProps, TState, TID>,
      "create" | "read" | "update" | "modifyPlan"
    > {
  /** Creates the object and returns the ID that later calls receive. */
  create(
    props: TProps,
    context: CreateContext,
  ): Awaitable<CreateResult<TState, TID> | TLiterals>;
  /** Refreshes the object, or returns `{ exists: false }` if it was deleted. */
  read?(
    id: TID,
    props: TProps | null,
    context: ReadContext<TState>,
  ): Awaitable<ReadResult<TProps, TState> | TLiterals>;
  /** Updates the object in place, and returns its new state or `{ state }`. */
  update?(
    id: TID,
    nextProps: TProps,
    currentProps: TProps,
    currentState: TState,
    context: UpdateContext,
  ): Awaitable<Diagnostics | TState | { state: TState } | TLiterals>;
  /** Reviews a planned change, without side effects. */
  modifyPlan?(
    id: TID | null,
    planType: PlanType,
    nextProps: TProps | null,
    currentProps: TProps | null,
    currentState: TState | null,
    context: PlanContext,
  ): Awaitable<
    | PlanChanges<TProps | Subset<TProps>, TState | Subset<TState>>
    | TLiterals
    | undefined
    | void
  >;
}

/** The methods of an ephemeral resource. */
export interface AcceptedEphemeralMethods<TProps, TResult, TPrivateData>
  extends
    Omit<
      EphemeralResourceProviderMethods<TProps, TResult, TPrivateData>,
      "close"
    > {
  /** Releases the resource. Only the `diagnostics` of the result are used. */
  close?(privateData: TPrivateData, context: CallContext): Completion;
}

/** The methods of an action. */
export interface AcceptedActionMethods<TProps> {
  /** Runs the action. Only the `diagnostics` of the result are used. */
  invoke(
    ...args: Parameters<ActionProviderMethods<TProps>["invoke"]>
  ): Completion;
}
