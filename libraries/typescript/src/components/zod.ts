/**
 * Providers that validate their inputs and outputs with schemas. Methods
 * receive parsed values, including defaults.
 *
 * @module
 */

import { REFUSES_LOSS } from "./provider.ts";
import { type ActionOptions, ActionProvider } from "./action.ts";
import { type AnyResource, createCheckedResource } from "./checked_resource.ts";
import type { CallContext } from "../protocol/context.ts";
import {
  type DatasourceOptions,
  DatasourceProvider,
  type DatasourceProviderMethods,
} from "./datasource.ts";
import { isRecord } from "../values/values.ts";
import { checkDroppedKeys } from "../schema/dropped_keys.ts";
import {
  type EphemeralResourceOptions,
  EphemeralResourceProvider,
  type EphemeralResourceProviderMethods,
} from "./ephemeral_resource.ts";
import type {
  AcceptedActionMethods,
  AcceptedEphemeralMethods,
  KeepLiterals,
  WithoutMethods,
  ZodResourceMethods,
} from "./method_types.ts";
import {
  type ResourceMethods,
  type ResourceOptions,
  ResourceProvider,
  type ResourceSchemas,
} from "./resource.ts";
import {
  type Check,
  type Infer,
  type InferInput,
  isSchema,
  parseOrThrow,
  parseProps,
  type Schema,
} from "../schema/schema.ts";
import { checkStrippedOutputs } from "../results/stripped_outputs.ts";
import { takeDiagnostics, takeValue } from "../protocol/wire.ts";

/** Options for a {@linkcode ZodResourceProvider}. */
export interface ZodResourceOptions extends Omit<ResourceOptions, "schema"> {
  /** The schema for `list`. The others are constructor arguments. */
  schema?: Pick<ResourceSchemas, "list">;
}

/** The state of a resource with the schema `TState`, if it has one. */
export type StateOf<TState> = TState extends Schema ? Infer<TState>
  : TState extends { create: unknown } ? void
  : TState;

/**
 * Defines a resource with schemas for its props and, if it has one, its state.
 *
 * ```ts
 * import { ZodResourceProvider } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const props = z.object({ path: z.string().meta({ "x-replaces": true }) });
 *
 * export default new ZodResourceProvider(props, {
 *   async create({ path }) {
 *     await Deno.mkdir(path);
 *     return { id: path };
 *   },
 *   async delete(id) {
 *     try {
 *       await Deno.remove(id);
 *     } catch (error) {
 *       if (!(error instanceof Deno.errors.NotFound)) throw error;
 *     }
 *   },
 * });
 * ```
 *
 * The `Zod…` classes accept any Standard Schema. A method can return
 * `{ diagnostics: […] }`, alone or with its result. Its `context` has no `run`
 * or `waitFor`.
 */
export class ZodResourceProvider<
  TProps extends Schema,
  TState = void,
  TID = string,
> extends ResourceProvider<Infer<TProps>, StateOf<TState>, TID> {
  /** Type information for the testing helpers. Not set at run time. */
  declare readonly "~input"?: InferInput<TProps>;

  // With overloads, a type error would list every signature.
  /**
   * Takes `(props, state, methods, options?)`, or `(props, methods, options?)`
   * for a resource without state.
   */
  constructor(
    propsSchema: TProps,
    stateSchemaOrMethods:
      | (TState & Schema & WithoutMethods)
      | ZodResourceMethods<Infer<TProps>, void, TID, KeepLiterals<TProps>>,
    methodsOrOptions?:
      | ZodResourceMethods<
        Infer<TProps>,
        NoInfer<StateOf<TState>>,
        TID,
        KeepLiterals<TProps>
      >
      | ResourceMethods<Infer<TProps>, NoInfer<StateOf<TState>>, TID>
      | ZodResourceOptions,
    lastOptions?: ZodResourceOptions,
  ) {
    // Without a state schema, the later arguments move up by one.
    const hasState = isSchema(stateSchemaOrMethods);
    const stateSchema = hasState ? stateSchemaOrMethods as Schema : undefined;
    const methodsArg = hasState ? methodsOrOptions : stateSchemaOrMethods;
    const optionsArg = hasState ? lastOptions : methodsOrOptions;
    const options = optionsArg as ZodResourceOptions | undefined;

    const methods = methodsArg as AnyResource;
    const checkedMethods = createCheckedResource(
      propsSchema,
      stateSchema,
      methods,
      { getFixes: () => options?.fixes, refusesLoss: options?.[REFUSES_LOSS] },
    );

    const schema = {
      ...options?.schema,
      props: propsSchema,
      state: stateSchema,
    };

    super(checkedMethods, { ...options, schema });
  }
}

/**
 * Defines a data source with schemas for its props and its result.
 *
 * ```ts
 * import { ZodDatasourceProvider } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const props = z.object({ path: z.string() });
 * const result = z.object({ text: z.string() });
 *
 * export default new ZodDatasourceProvider(props, result, {
 *   async read({ path }) {
 *     return { text: await Deno.readTextFile(path) };
 *   },
 * });
 * ```
 */
export class ZodDatasourceProvider<
  TProps extends Schema,
  TResult extends Schema,
> extends DatasourceProvider<Infer<TProps>, Infer<TResult>> {
  /** Starts handling requests once the script has finished loading. */
  constructor(
    propsSchema: TProps,
    resultSchema: TResult,
    methods: DatasourceProviderMethods<
      Infer<TProps>,
      Infer<TResult> | KeepLiterals<TResult>
    >,
    options?: Omit<DatasourceOptions, "schema">,
  ) {
    const checkedMethods: DatasourceProviderMethods<
      Infer<TProps>,
      Infer<TResult>
    > = {
      async read(input, context) {
        const props = await parseProps(propsSchema, input);
        await checkDroppedKeys(
          propsSchema,
          input,
          context,
          options?.[REFUSES_LOSS],
        );

        const returned = await methods.read(props as Infer<TProps>, context);
        const result = await parseReturnedResult(
          returned,
          resultSchema,
          context,
        );
        return result as Infer<TResult>;
      },
    };
    const schema = { props: propsSchema, result: resultSchema };

    super(checkedMethods, { ...options, schema });
  }
}

/**
 * An ephemeral resource with schemas for its props, its result and its private
 * data.
 */
export class ZodEphemeralResourceProvider<
  TProps extends Schema,
  TResult extends Schema,
  TPrivateData extends Schema = never,
> extends EphemeralResourceProvider<
  Infer<TProps>,
  Infer<TResult>,
  Infer<TPrivateData>
> {
  /** Starts handling requests once the script has finished loading. */
  constructor(
    propsSchema: TProps,
    resultSchema: TResult,
    privateDataSchema: TPrivateData,
    methods: AcceptedEphemeralMethods<
      Infer<TProps>,
      Infer<TResult> | KeepLiterals<TResult>,
      Infer<TPrivateData>
    >,
    options?: Omit<EphemeralResourceOptions, "schema">,
  ) {
    const checkedMethods = createCheckedEphemeral(
      propsSchema,
      resultSchema,
      privateDataSchema,
      methods as AnyEphemeral,
      options?.[REFUSES_LOSS],
    );
    const schema = { props: propsSchema, result: resultSchema };

    super(checkedMethods, { ...options, schema });
  }
}

/** An action with a schema for its props. */
export class ZodActionProvider<TProps extends Schema>
  extends ActionProvider<Infer<TProps>> {
  /** Starts handling requests once the script has finished loading. */
  constructor(
    propsSchema: TProps,
    methods: AcceptedActionMethods<Infer<TProps>>,
    options?: Omit<ActionOptions, "schema">,
  ) {
    const checkedMethods: typeof methods = {
      async invoke(input, progress, context) {
        const props = await parseProps(propsSchema, input);
        await checkDroppedKeys(
          propsSchema,
          input,
          context,
          options?.[REFUSES_LOSS],
        );

        return await methods.invoke(props as Infer<TProps>, progress, context);
      },
    };

    super(checkedMethods, { ...options, schema: { props: propsSchema } });
  }
}

// The schemas check the values, and the constructor checks the method types.
// deno-lint-ignore no-explicit-any
type AnyEphemeral = EphemeralResourceProviderMethods<any, any, any>;

/** Parses the result of a data source or an ephemeral resource, or throws. */
async function parseResult(
  schema: Schema,
  value: unknown,
  context: CallContext,
): Promise<unknown> {
  const check: Check = { schema, value, root: "result", reserved: "sensitive" };
  const result = await parseOrThrow(check);

  checkStrippedOutputs(schema, value, result, context);
  return result;
}

/** Parses a result that is returned alone or alongside diagnostics. */
async function parseReturnedResult(
  returned: unknown,
  schema: Schema,
  context: CallContext,
): Promise<unknown> {
  const { value, diagnostics } = takeValue(returned, "result");
  if (diagnostics.length === 0) {
    return await parseResult(schema, value, context);
  }

  // The method has returned only diagnostics.
  if (value === undefined) return returned;

  const result = await parseResult(schema, value, context);
  return { result, diagnostics };
}

/** Parses the private data of an ephemeral resource, if there is any. */
async function parsePrivateData(
  schema: Schema,
  value: unknown,
): Promise<unknown> {
  if (value === null || value === undefined) return undefined;
  return await parseOrThrow({ schema, value });
}

/** Returns the return value of `open` or `renew` with parsed private data. */
async function withParsedPrivateData<T>(
  schema: Schema,
  returned: T,
): Promise<T> {
  if (!isRecord(returned) || returned.privateData == null) return returned;

  const privateData = await parsePrivateData(schema, returned.privateData);
  return { ...returned, privateData };
}

/** Wraps `methods` so that they receive and return parsed values. */
function createCheckedEphemeral(
  propsSchema: Schema,
  resultSchema: Schema,
  privateDataSchema: Schema,
  methods: AnyEphemeral,
  refusesLoss: boolean | undefined,
): AnyEphemeral {
  const checked: AnyEphemeral = {
    async open(input, context) {
      const props = await parseProps(propsSchema, input);
      await checkDroppedKeys(propsSchema, input, context, refusesLoss);

      const returned = await methods.open(props, context);
      const opened = await withParsedPrivateData(privateDataSchema, returned);

      // There is no result to parse if `open` has returned only diagnostics.
      const { rest } = takeDiagnostics(opened);
      if (!isRecord(rest)) return opened;

      const result = await parseResult(resultSchema, rest.result, context);
      return { ...opened, result };
    },
  };

  // An optional method that the script lacks must stay absent.
  const { renew, close } = methods;
  if (renew) {
    checked.renew = async (storedData, context) => {
      const privateData = await parsePrivateData(privateDataSchema, storedData);
      const returned = await renew.call(methods, privateData, context);
      return await withParsedPrivateData(privateDataSchema, returned);
    };
  }

  if (close) {
    checked.close = async (storedData, context) => {
      const privateData = await parsePrivateData(privateDataSchema, storedData);
      return await close.call(methods, privateData, context);
    };
  }

  return checked;
}
