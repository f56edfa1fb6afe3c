/**
 * Implements the `schema` method, from which typed packages are generated.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import { addKeywords, type Fixes } from "./fixes.ts";
import { RpcError } from "./json_rpc.ts";
import {
  type DescribingSchema,
  type Direction,
  type JsonObject,
  jsonSchema,
  takeProperty,
} from "./json_schema.ts";
import {
  COMPONENT_OPTIONS,
  unknownOptions,
  unknownOptionWarning,
} from "./known_options.ts";
import type { Members, Methods, ProviderOptions } from "./provider.ts";
import { type FunctionCall, SchemaFunctions } from "./schema_functions.ts";
import { defined } from "./wire.ts";

/** The name and documentation of a component. */
export interface DescriptionOptions extends ProviderOptions {
  /**
   * The component's name in a typed package, in PascalCase. Defaults to the
   * file name: `storage_bucket.ts` becomes `StorageBucket`.
   */
  name?: string;
  /** A description in Markdown. Defaults to that of the props schema. */
  description?: string;
  /** Set to `true` or to a message to mark this as deprecated. */
  deprecated?: boolean | string;
}

/** The kinds of components. */
export type Kind = "resource" | "datasource" | "ephemeral" | "action";

/** The schemas from a component's options. */
export interface ComponentSchemas {
  props?: DescribingSchema;
  /** The state or the result. */
  state?: DescribingSchema;
  list?: DescribingSchema;
}

/**
 * The `schema` method, and the methods that call functions in the schema. The
 * last argument holds further facts about the component.
 */
export function describing(
  kind: Kind,
  schemas: ComponentSchemas | undefined,
  options: DescriptionOptions & { stateVersion?: number; fixes?: Fixes } = {},
  { warnings = [], ...facts }: Members & { warnings?: string[] } = {},
): Methods {
  if (schemas === undefined) return {};
  const describe = (functions: SchemaFunctions): Members => {
    const props = written(schemas.props, "input", functions);
    const state = written(schemas.state, "output", functions);
    // Only resources have write-only props.
    const given = kind === "resource"
      ? part(props, "writeOnly")
      : { rest: props, taken: undefined };
    const returned = part(state, "sensitive");
    for (const schema of [given.rest, returned.rest, returned.taken]) {
      addKeywords(schema, options.fixes);
    }

    const described = {
      kind,
      name: options.name,
      description: options.description ?? text(props?.description) ??
        text(props?.title),
      deprecated: options.deprecated ?? text(props?.["x-deprecated"]) ??
        (props?.deprecated === true || undefined),
      props: given.rest,
      writeOnlyProps: given.taken,
      state: returned.rest,
      sensitiveState: returned.taken,
      list: written(schemas.list, "input"),
      stateVersion: options.stateVersion,
    };

    const unknown = unknownOptions(options, [
      ...COMPONENT_OPTIONS,
      "fixes",
      "schema",
      "stateVersion",
      ...kind === "resource" ? ["alwaysPlan"] : [],
    ]);
    const allWarnings = [...unknown.map(unknownOptionWarning), ...warnings];
    if (allWarnings.length > 0) addFacts(described, { warnings: allWarnings });
    if (options.fixes) addFacts(described, { fixes: options.fixes });
    if (Object.keys(facts).length > 0) addFacts(described, facts);
    return described;
  };
  let functions: SchemaFunctions | undefined;
  return {
    ...answering(() => describe(new SchemaFunctions())),
    async evaluate({ calls }) {
      // Another process may have returned the schema. The names are the same.
      if (!functions) describe(functions = new SchemaFunctions());
      return { results: await functions.evaluate(calls as FunctionCall[]) };
    },
  };
}

/** Adds facts about the whole component to a response to `schema`. */
export function addFacts({ props }: Members, facts: Members): void {
  if (!isRecord(props)) return;
  props["x-component"] = { ...props["x-component"] as Members, ...facts };
}

/** The declaration of a function parameter. */
export interface ParameterDescription {
  /** The parameter's name. */
  name: string;
  /** A description in Markdown. */
  description?: string;
  /** The schema of the argument. */
  schema: DescribingSchema;
}

/** The signature and documentation of a function. */
export interface FunctionDescription<
  // deno-lint-ignore no-explicit-any
  TArguments extends any[] = any[],
> {
  /** A description in Markdown. */
  description?: string;
  /** Set to `true` or to a message to mark this as deprecated. */
  deprecated?: boolean | string;
  /** The positional parameters, excluding `variadic`. */
  parameters: number extends TArguments["length"] ? ParameterDescription[]
    : { [Index in keyof Required<TArguments>]: ParameterDescription };
  /** The parameter that receives any remaining arguments. */
  variadic?: ParameterDescription;
  /** The schema of the return value. */
  returns: DescribingSchema;
}

/** The `schema` method of a function provider. */
export function describingFunctions(
  functions: Readonly<Record<string, FunctionDescription>> | undefined,
  options: DescriptionOptions = {},
): Methods {
  if (functions === undefined) return {};
  return answering(() => {
    const described = Object.entries(functions).map((
      [name, { description, deprecated, parameters, variadic, returns }],
    ) => [
      name,
      defined({
        description,
        deprecated,
        parameters: parameters.map(parameter),
        variadic: variadic && parameter(variadic),
        returns: written(returns, "output"),
      }),
    ]);
    const { name, description, deprecated } = options;
    return {
      kind: "function",
      name,
      description,
      deprecated,
      functions: Object.fromEntries(described),
    };
  });
}

function parameter(given: ParameterDescription): Members {
  const { name, description } = given;
  const schema = written(given.schema, "input");
  return defined({
    name,
    description: description ?? text(schema?.description),
    schema,
  });
}

function answering(describe: () => Members): Methods {
  return {
    // A thrown error must become a rejected promise.
    // deno-lint-ignore require-await
    async schema() {
      return defined(describe());
    },
  };
}

function written(
  schema: DescribingSchema | undefined,
  direction: Direction,
  functions?: SchemaFunctions,
): JsonObject | undefined {
  if (schema === undefined) return undefined;
  const found = jsonSchema(schema, direction, functions);
  if (found !== undefined) return found;
  const { code, message } = RpcError.methodNotFound("schema");
  throw new RpcError(
    code,
    `${message}: the schema library cannot export JSON Schema\nhint: use a library that supports Standard JSON Schema, such as Zod 4.2+ or ArkType 2.1.28+`,
  );
}

function part(
  schema: JsonObject | undefined,
  name: string,
): { rest: JsonObject | undefined; taken: JsonObject | undefined } {
  return schema
    ? takeProperty(schema, name)
    : { rest: undefined, taken: undefined };
}

function text(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}
