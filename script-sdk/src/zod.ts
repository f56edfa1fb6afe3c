/**
 * Providers that validate their inputs and outputs with schemas. Methods
 * receive parsed values, including defaults.
 *
 * @module
 */

import {
  type ActionOptions,
  ActionProvider,
  type ActionProviderMethods,
} from "./action.ts";
import { type AnyResource, checkedResource } from "./checked_resource.ts";
import {
  type DatasourceOptions,
  DatasourceProvider,
  type DatasourceProviderMethods,
} from "./datasource.ts";
import { isRecord } from "./diagnostics.ts";
import {
  type EphemeralResourceOptions,
  EphemeralResourceProvider,
  type EphemeralResourceProviderMethods,
} from "./ephemeral_resource.ts";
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
  parseAll,
  propsCheck,
  type Schema,
} from "./schema.ts";
import { takeDiagnostics, takeValue } from "./wire.ts";

/** Options for a {@linkcode ZodResourceProvider}. */
export interface ZodResourceOptions extends Omit<ResourceOptions, "schema"> {
  /** The schema for `list`. The others are constructor arguments. */
  schema?: Pick<ResourceSchemas, "list">;
}

/** The state of a resource with the schema `TState`, if it has one. */
export type StateOf<TState> = TState extends Schema ? Infer<TState>
  : TState extends { create: unknown } ? void
  : TState;

/** A resource with schemas for its props and, if it has one, its state. */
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
      | (TState & Schema)
      | ResourceMethods<Infer<TProps>, void, TID>,
    methodsOrOptions?:
      | ResourceMethods<Infer<TProps>, NoInfer<StateOf<TState>>, TID>
      | ZodResourceOptions,
    lastOptions?: ZodResourceOptions,
  ) {
    const rest: unknown[] = [
      stateSchemaOrMethods,
      methodsOrOptions,
      lastOptions,
    ];
    const state = isSchema(rest[0]) ? rest.shift() as Schema : undefined;
    const [methods, options] = rest as [AnyResource, ZodResourceOptions?];
    super(checkedResource(propsSchema, state, methods, () => options?.fixes), {
      ...options,
      schema: { ...options?.schema, props: propsSchema, state },
    });
  }
}

/** A data source with schemas for its props and its result. */
export class ZodDatasourceProvider<
  TProps extends Schema,
  TResult extends Schema,
> extends DatasourceProvider<Infer<TProps>, Infer<TResult>> {
  /** Starts handling requests once the script has finished loading. */
  constructor(
    propsSchema: TProps,
    resultSchema: TResult,
    methods: DatasourceProviderMethods<Infer<TProps>, Infer<TResult>>,
    options?: Omit<DatasourceOptions, "schema">,
  ) {
    super({
      async read(given, context) {
        const [props] = await parseAll([propsCheck(propsSchema, given)]);
        const returned = await methods.read(props as Infer<TProps>, context);
        return await checkResult(returned, resultSchema) as Infer<TResult>;
      },
    }, { ...options, schema: { props: propsSchema, result: resultSchema } });
  }
}

/** An ephemeral resource with schemas for its props, its result and its private data. */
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
    methods: EphemeralResourceProviderMethods<
      Infer<TProps>,
      Infer<TResult>,
      Infer<TPrivateData>
    >,
    options?: Omit<EphemeralResourceOptions, "schema">,
  ) {
    super(
      checkedEphemeral(
        propsSchema,
        resultSchema,
        privateDataSchema,
        methods as AnyEphemeral,
      ),
      { ...options, schema: { props: propsSchema, result: resultSchema } },
    );
  }
}

/** An action with a schema for its props. */
export class ZodActionProvider<TProps extends Schema>
  extends ActionProvider<Infer<TProps>> {
  /** Starts handling requests once the script has finished loading. */
  constructor(
    propsSchema: TProps,
    methods: ActionProviderMethods<Infer<TProps>>,
    options?: Omit<ActionOptions, "schema">,
  ) {
    super({
      async invoke(given, progress, context) {
        const [props] = await parseAll([propsCheck(propsSchema, given)]);
        return await methods.invoke(props as Infer<TProps>, progress, context);
      },
    }, { ...options, schema: { props: propsSchema } });
  }
}

// The schemas check the values, and the constructor checks the method types.
// deno-lint-ignore no-explicit-any
type AnyEphemeral = EphemeralResourceProviderMethods<any, any, any>;

function isSchema(value: unknown): value is Schema {
  return typeof value === "object" && value !== null &&
      ("safeParse" in value || "~standard" in value) ||
    typeof value === "function" && "~standard" in value;
}

async function parseResult(schema: Schema, value: unknown): Promise<unknown> {
  const check: Check = { schema, value, root: "result", reserved: "sensitive" };
  return (await parseAll([check]))[0];
}

/** Parses a result that is returned alone or alongside diagnostics. */
async function checkResult(
  returned: unknown,
  schema: Schema,
): Promise<unknown> {
  const { value, diagnostics } = takeValue(returned, "result");
  // Diagnostics alone: there is no value.
  if (diagnostics.length > 0 && value === undefined) return returned;
  const result = await parseResult(schema, value);
  return diagnostics.length > 0 ? { result, diagnostics } : result;
}

function checkedEphemeral(
  propsSchema: Schema,
  resultSchema: Schema,
  privateDataSchema: Schema,
  methods: AnyEphemeral,
): AnyEphemeral {
  const privateData = async (value: unknown) => {
    if (value === null || value === undefined) return undefined;
    return (await parseAll([{ schema: privateDataSchema, value }]))[0];
  };
  const lease = async <T>(returned: T): Promise<T> => {
    if (!isRecord(returned) || returned.privateData == null) return returned;
    return {
      ...returned,
      privateData: await privateData(returned.privateData),
    };
  };
  const checked: AnyEphemeral = {
    async open(given, context) {
      const [props] = await parseAll([propsCheck(propsSchema, given)]);
      const returned = await lease(await methods.open(props, context));
      const { rest } = takeDiagnostics(returned);
      if (!isRecord(rest)) return returned;
      return {
        ...returned,
        result: await parseResult(resultSchema, rest.result),
      };
    },
  };
  const { renew, close } = methods;
  if (renew) {
    checked.renew = async (given, context) =>
      await lease(
        await renew.call(methods, await privateData(given), context),
      );
  }
  if (close) {
    checked.close = async (given, context) =>
      await close.call(methods, await privateData(given), context);
  }
  return checked;
}
