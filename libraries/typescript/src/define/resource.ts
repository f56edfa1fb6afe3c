/**
 * Defines a resource.
 *
 * @module
 */

import { KEY_PROPS } from "../components/describe.ts";
import { facts, lifecycle } from "../components/provider.ts";
import type { Infer, Schema } from "../schema/schema.ts";
import {
  type ZodResourceOptions,
  ZodResourceProvider,
} from "../components/zod.ts";
import {
  type ComponentNames,
  type ComponentOptions,
  createBuilder,
  rejectNonSchemas,
  type Returned,
} from "./builder.ts";
import { createKeyTemplate } from "./key_props.ts";
import { type AnyKeyedDefinition, toPlainDefinition } from "./keyed_methods.ts";
import type {
  KeyedOptions,
  KeyedResourceDefinition,
  KeyOf,
  PropsTemplate,
  ReadProps,
} from "./keyed_types.ts";
import { type AnyDefinition, toClassMethods } from "./resource_methods.ts";
import type {
  RefreshResult,
  ResourceDefinition,
  SelectedUpdateCall,
  Stored,
  WriteResult,
} from "./resource_types.ts";
import {
  findMissingFacts,
  mayHaveWriteOnly,
  withOmitUnchanged,
} from "./write_only.ts";

const NAMES: ComponentNames = {
  methods: [
    "create",
    "find",
    "read",
    "update",
    "delete",
    "modifyPlan",
    "migrateState",
    "list",
  ],
  options: [
    "alwaysPlan",
    "fixes",
    "id",
    "lock",
    "omitUnchanged",
    "renamedFrom",
    "schema",
    "stateVersion",
  ],
};

/** The option of a resource that has write-only props and an `update`. */
export interface WriteOnlyOptions<TOmits = boolean> {
  /**
   * Whether `update` receives `props.writeOnly` only if `writeOnlyChanged` is
   * true. With `false`, every update receives the values of the current run.
   * Without the option, an update that has unchanged values fails.
   */
  omitUnchanged?: TOmits;
}

type ResourceOptions = ZodResourceOptions & WriteOnlyOptions;

/** A resource that has its schemas, but no methods yet. */
export interface ResourceBuilder<
  TProps,
  TState,
  TNewState,
  TProvider,
  TOmits extends boolean = false,
> {
  /** Sets the options of a resource whose props name its object. */
  options<
    const TId extends string,
    const TLock extends string = "",
    TNewOmits extends boolean = TOmits,
  >(
    options:
      & ComponentOptions
      & Omit<ZodResourceOptions, "find">
      & WriteOnlyOptions<TNewOmits>
      & KeyedOptions<
        PropsTemplate<TId, TProps> & TId,
        PropsTemplate<TLock, TProps> & TLock
      >,
  ): KeyedResourceBuilder<
    KeyOf<TProps, TId>,
    TProps,
    TState,
    TNewState,
    TProvider,
    TNewOmits
  >;
  /** Sets the resource's options. */
  options<TNewOmits extends boolean = TOmits>(
    options:
      & ComponentOptions
      & Omit<ZodResourceOptions, "find">
      & WriteOnlyOptions<TNewOmits>,
  ): ResourceBuilder<TProps, TState, TNewState, TProvider, TNewOmits>;
  /** Completes the resource. Make the result the script's default export. */
  methods<
    TCreated extends WriteResult<TNewState>,
    TRead extends RefreshResult<Stored<TProps>, TNewState>,
    TUpdated extends WriteResult<TNewState>,
  >(
    methods: ResourceDefinition<
      TProps,
      TState,
      TNewState,
      TCreated,
      TRead,
      TUpdated,
      SelectedUpdateCall<TProps, TState, TOmits>
    >,
  ): TProvider;
}

/** A resource that has the option `id`, but no methods yet. */
export interface KeyedResourceBuilder<
  TKey,
  TProps,
  TState,
  TNewState,
  TProvider,
  TOmits extends boolean = false,
> {
  /** Sets further options. */
  options<TNewOmits extends boolean = TOmits>(
    options:
      & ComponentOptions
      & Omit<ZodResourceOptions, "find">
      & WriteOnlyOptions<TNewOmits>
      & Pick<KeyedOptions, "lock">,
  ): KeyedResourceBuilder<
    TKey,
    TProps,
    TState,
    TNewState,
    TProvider,
    TNewOmits
  >;
  /** Completes the resource. Make the result the script's default export. */
  methods<
    TCreated extends WriteResult<TNewState>,
    TRead extends RefreshResult<ReadProps<TProps, TKey>, TNewState>,
    TUpdated extends WriteResult<TNewState>,
  >(
    methods: KeyedResourceDefinition<
      TKey,
      TProps,
      TState,
      TNewState,
      TCreated,
      TRead,
      TUpdated,
      SelectedUpdateCall<TProps, TState, TOmits>
    >,
  ): TProvider;
}

/**
 * Defines a resource from the schemas of its props and, if it has outputs, of
 * its state.
 *
 * ```ts
 * import { resource } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const Props = z.object({ path: z.string() });
 * const State = z.object({ realPath: z.string() });
 *
 * function ignoreNotFound(error: unknown): undefined {
 *   if (!(error instanceof Deno.errors.NotFound)) throw error;
 * }
 *
 * export default resource(Props, State).options({ id: "{path}" }).methods({
 *   async create({ key, reportId }) {
 *     await Deno.mkdir(key.path);
 *     await reportId();
 *
 *     return { state: { realPath: await Deno.realPath(key.path) } };
 *   },
 *   async read({ key }) {
 *     const realPath = await Deno.realPath(key.path).catch(ignoreNotFound);
 *     if (realPath === undefined) return { exists: false };
 *
 *     return { state: { realPath } };
 *   },
 *   delete: ({ key }) => Deno.remove(key.path).catch(ignoreNotFound),
 * });
 * ```
 */
export function resource<
  TProps extends Schema,
  TState extends Schema | void = void,
>(
  propsSchema: TProps,
  stateSchema?: TState,
): ResourceBuilder<
  Infer<TProps>,
  Infer<TState>,
  Returned<TState>,
  ZodResourceProvider<TProps, TState>
> {
  rejectNonSchemas(arguments);

  const construct = (
    definition: AnyDefinition,
    { omitUnchanged, ...options }: ResourceOptions,
  ): ZodResourceProvider<TProps, TState> => {
    const guarded = withOmitUnchanged(definition, propsSchema, {
      ...options,
      omitUnchanged,
    });
    const methods = toClassMethods(guarded, stateSchema !== undefined);
    const schemas = stateSchema ? [propsSchema, stateSchema] : [propsSchema];
    const args = [...schemas, methods, {
      ...options,
      find: Boolean(definition.find),
    }];

    const provider = Reflect.construct(ZodResourceProvider, args);
    provider[facts].timeouts = true;
    if (!definition.modifyPlan) provider[facts].plansDeletes = false;

    const mayLackFact = omitUnchanged === undefined &&
      mayHaveWriteOnly(propsSchema);
    if (definition.update && mayLackFact) {
      provider[lifecycle].checksFacts = true;

      // Only `schema` reads the facts, so other processes export nothing.
      Object.defineProperty(provider[facts], "missingFacts", {
        enumerable: true,
        get: () => findMissingFacts(propsSchema),
      });
    }
    return provider;
  };

  const constructKeyed = (
    definition: AnyKeyedDefinition,
    { id, lock, ...options }: ResourceOptions & KeyedOptions,
  ): ZodResourceProvider<TProps, TState> => {
    const keyOptions = { id, lock, fixes: options.fixes };
    const outputs = stateSchema as Schema | undefined;
    const template = createKeyTemplate(propsSchema, outputs, keyOptions);

    const plain = toPlainDefinition(definition, template, lock);
    const plainOptions = { ...options, [KEY_PROPS]: template.names };
    const provider = construct(plain, plainOptions);

    // `create` has its own test, so the host only needs `find` to adopt.
    provider[lifecycle].find = "adopt";
    provider[facts].find = "adopt";
    provider[facts].importId = id;
    if (!definition.modifyPlan) provider[facts].plansDeletes = false;
    return provider;
  };

  // The builder's type checks the methods, and the schemas check their values.
  return createBuilder(
    NAMES,
    (
      definition: never,
      options: Partial<KeyedOptions> & ResourceOptions,
    ) => {
      const { id, lock, ...plainOptions } = options;
      if (id !== undefined) {
        return constructKeyed(definition, {
          ...options,
          id,
        });
      }
      if (lock !== undefined) {
        throw new TypeError("The option `lock` requires the option `id`");
      }

      return construct(definition, plainOptions);
    },
  ) as never;
}
