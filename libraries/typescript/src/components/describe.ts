/**
 * Implements the `schema` method, from which typed packages are generated.
 *
 * @module
 */

import { addKeywords, type Fixes } from "./fixes.ts";
import { RpcError } from "../protocol/json_rpc.ts";
import {
  type DescribingSchema,
  type Direction,
  type JsonObject,
  type SplitSchema,
  takeProperty,
  toJsonSchema,
} from "../json_schema.ts";
import {
  COMPONENT_OPTIONS,
  describeUnknownOption,
  findUnknownOptions,
  getFlagWarnings,
  type Problem,
  splitProblems,
} from "../errors/known_options.ts";
import type { Method, Methods, ProviderOptions } from "./provider.ts";
import { isSchema, type Schema } from "../schema/schema.ts";
import {
  type FunctionCall,
  SchemaFunctions,
} from "../schema/schema_functions.ts";
import {
  toValidateResponse,
  validateKnown,
  validateProps,
} from "../schema/validation.ts";
import {
  getChild,
  isRecord,
  mapValues,
  type PlainObject,
  toRecord,
} from "../values/values.ts";
import { omitUndefined } from "../protocol/wire.ts";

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

/** Names the props of an object's key, in the options and the result of `find`. */
export const KEY_PROPS: unique symbol = Symbol("key props");

/** The options that appear in the description of a component. */
interface ComponentOptions extends DescriptionOptions {
  stateVersion?: number;
  renamedFrom?: string | readonly string[];
  fixes?: Fixes;
  [KEY_PROPS]?: string[];
}

/** The fields of `x-component`, a keyword that describes a whole component. */
type ComponentMetadata = PlainObject & { warnings?: string[] };

/** Returns the schemas of a component whose outputs are called `result`. */
export function toComponentSchemas(
  schema: { props?: DescribingSchema; result?: DescribingSchema } | undefined,
): ComponentSchemas | undefined {
  if (!schema) return schema;
  return { props: schema.props, state: schema.result };
}

/**
 * Creates the `schema` and `validate` methods, and the `evaluate` method that
 * calls functions in the schema. A component without schemas has none of them.
 */
export function createSchemaMethods(
  kind: Kind,
  schemas: ComponentSchemas | undefined,
  options: ComponentOptions = {},
  metadata: ComponentMetadata = {},
): Methods {
  if (schemas === undefined) return {};

  const describe = (functions: SchemaFunctions): PlainObject => {
    const description = describeComponent(kind, schemas, options, functions);
    const warnings = collectWarnings(kind, metadata, functions);

    addComponentMetadata(description, kind, options, { ...metadata, warnings });
    return description;
  };

  return {
    schema: createSchemaMethod(() => describe(new SchemaFunctions())),
    validate: createValidateMethod(schemas),
    evaluate: createEvaluateMethod(describe),
  };
}

/** Returns the warnings for a component whose schemas have been exported. */
function collectWarnings(
  kind: Kind,
  { warnings = [] }: ComponentMetadata,
  functions: SchemaFunctions,
): string[] {
  // Only a resource stores its props.
  const aboutDefaults = kind === "resource"
    ? functions.getDefaultWarnings()
    : [];

  return [...warnings, ...aboutDefaults];
}

/** Creates the method that validates props, or the filter of a listing. */
function createValidateMethod(schemas: ComponentSchemas): Method {
  return async (params) => {
    const schema = params.list ? schemas.list : schemas.props;
    return await validateProps(requireLibrary(schema), params);
  };
}

/** Creates the method that calls the functions that `describe` registers. */
function createEvaluateMethod(
  describe: (functions: SchemaFunctions) => unknown,
): Method {
  let functions: SchemaFunctions | undefined;

  return async ({ calls }) => {
    if (!Array.isArray(calls) || !calls.every(isFunctionCall)) {
      throw new TypeError("`calls` must be an array of function calls");
    }

    // The host may have requested the schema from another process. Exporting
    // it again registers the same functions under the same names.
    if (functions === undefined) {
      functions = new SchemaFunctions();
      describe(functions);
    }

    return { results: await functions.evaluate(calls) };
  };
}

/** Whether `call` is an element of an `evaluate` request. */
function isFunctionCall(call: unknown): call is FunctionCall {
  return isRecord(call) && typeof call.function === "string" &&
    Array.isArray(call.arguments);
}

/**
 * Builds a component's response to `schema`. Functions in the schemas, such as
 * custom equality rules, are registered in `functions`.
 */
function describeComponent(
  kind: Kind,
  schemas: ComponentSchemas,
  options: ComponentOptions,
  functions: SchemaFunctions,
): PlainObject {
  const props = exportSchema(schemas.props, "input", functions);
  const state = exportSchema(schemas.state, "output", functions);

  // The protocol describes write-only props and sensitive outputs separately.
  // Only resources have write-only props.
  const inputs: Partial<SplitSchema> = kind === "resource"
    ? splitSchema(props, "writeOnly")
    : { rest: props };
  const outputs = splitSchema(state, "sensitive");

  for (const schema of [inputs.rest, outputs.rest, outputs.property]) {
    addKeywords(schema, options.fixes);
  }

  // With `x-create-only`, a plan does not blame other props for the replacement.
  const keyKeywords = { "x-replaces": true, "x-create-only": true };
  for (const name of options[KEY_PROPS] ?? []) {
    addKeywords(inputs.rest, { keywords: { [name]: keyKeywords } });
  }

  return {
    kind,
    name: options.name,
    description: options.description ?? getDescription(props),
    deprecated: options.deprecated ?? getDeprecation(props),
    props: withValidateFlag(inputs.rest, schemas.props),
    writeOnlyProps: inputs.property,
    state: outputs.rest,
    sensitiveState: outputs.property,
    list: withValidateFlag(exportSchema(schemas.list, "input"), schemas.list),
    stateVersion: options.stateVersion,
  };
}

/** Declares that `validate` overrules an export, if its source is a library. */
function withValidateFlag(
  exported: JsonObject | undefined,
  source: DescribingSchema | undefined,
): JsonObject | undefined {
  if (isSchema(source)) addFacts({ props: exported }, { validate: true });
  return exported;
}

/** Returns the schema for a `validate` request, or throws for JSON Schema. */
function requireLibrary(schema: DescribingSchema | undefined): Schema {
  if (!isSchema(schema)) throw RpcError.methodNotFound("validate");
  return schema;
}

/** Returns the `description` of a schema, or else its `title`. */
function getDescription(schema: JsonObject = {}): string | undefined {
  return asNonEmptyString(schema.description) ?? asNonEmptyString(schema.title);
}

/**
 * Returns the `x-deprecated` message, or else `true` if `deprecated` is set.
 */
function getDeprecation(schema: JsonObject = {}): string | true | undefined {
  const message = asNonEmptyString(schema["x-deprecated"]);
  if (message !== undefined) return message;

  if (schema.deprecated === true) return true;
  return undefined;
}

/**
 * Adds `metadata`, the script's fixes and warnings about unknown options to the
 * description's `x-component`. Leaves the keyword out if there is nothing to
 * add.
 */
function addComponentMetadata(
  description: PlainObject,
  kind: Kind,
  options: ComponentOptions,
  metadata: ComponentMetadata,
): void {
  const { warnings = [], ...otherFields } = metadata;
  const { renamedFrom } = options;

  addProblems(description, [...getOptionProblems(kind, options), ...warnings]);
  if (renamedFrom) addFacts(description, { renamedFrom });
  if (options.fixes) addFacts(description, { fixes: options.fixes });
  if (Object.keys(otherFields).length > 0) addFacts(description, otherFields);
}

/** Adds the warnings and the misspellings to `x-component`, if there are any. */
function addProblems(response: PlainObject, problems: Problem[]): void {
  for (const [name, messages] of Object.entries(splitProblems(problems))) {
    if (messages.length > 0) addFacts(response, { [name]: messages });
  }
}

/** Describes each unknown or invalid option. */
function getOptionProblems(kind: Kind, options: ComponentOptions): Problem[] {
  const validNames = [...COMPONENT_OPTIONS, "fixes", "schema", "stateVersion"];
  if (kind === "resource") validNames.push("alwaysPlan", "find", "renamedFrom");

  const unknownNames = findUnknownOptions(options, validNames);
  return [
    ...unknownNames.map((option) => describeUnknownOption(option)),
    ...getFlagWarnings(options),
  ];
}

/**
 * Merges `facts` into the `x-component` keyword in a response to `schema`: that
 * of the props schema, if there is one, or that of each function's result.
 */
export function addFacts(response: PlainObject, facts: PlainObject): void {
  const signatures = Object.values(toRecord(response.functions));
  const results = signatures.map((signature) => getChild(signature, "returns"));

  for (const schema of [response.props, ...results]) {
    if (!isRecord(schema)) continue;

    const existing = schema["x-component"] as PlainObject | undefined;
    schema["x-component"] = { ...existing, ...facts };
  }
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

/** Creates `schema` and `validate` for a function provider with signatures. */
export function createFunctionSchemaMethods(
  functions: Readonly<Record<string, FunctionDescription>> | undefined,
  options: DescriptionOptions = {},
): Methods {
  if (functions === undefined) return {};

  const describe = (): PlainObject => ({
    kind: "function",
    name: options.name,
    description: options.description,
    deprecated: options.deprecated,
    functions: mapValues(functions, describeFunction),
  });

  return {
    schema: createSchemaMethod(describe),

    async validate(params) {
      const { parameters, variadic } = functions[String(params.function)];
      const parameter = parameters[Number(params.position)] ?? variadic;
      const schema = requireLibrary(parameter?.schema);

      const verdict = await validateKnown(schema, params.props, []);
      return toValidateResponse(verdict);
    },
  };
}

/** Converts a signature to its entry in the response to `schema`. */
function describeFunction(signature: FunctionDescription): PlainObject {
  const { description, deprecated, parameters, variadic, returns } = signature;

  return omitUndefined({
    description,
    deprecated,
    parameters: parameters.map(describeParameter),
    variadic: variadic && describeParameter(variadic),
    returns: exportSchema(returns, "output"),
  });
}

/** Converts a parameter, whose description defaults to that of its schema. */
function describeParameter(parameter: ParameterDescription): PlainObject {
  const exported = exportSchema(parameter.schema, "input");
  const schema = withValidateFlag(exported, parameter.schema);
  const schemaDescription = asNonEmptyString(schema?.description);
  const description = parameter.description ?? schemaDescription;

  return omitUndefined({ name: parameter.name, description, schema });
}

/**
 * Creates a method that responds with the defined fields of `describe()`. The
 * method is async so that it rejects, rather than throws, if `describe` fails.
 */
function createSchemaMethod(describe: () => PlainObject): Method {
  // deno-lint-ignore require-await
  return async () => omitUndefined(describe());
}

/** Exports JSON Schema, and throws if the schema's library cannot. */
function exportSchema(
  schema: DescribingSchema | undefined,
  direction: Direction,
  functions?: SchemaFunctions,
): JsonObject | undefined {
  if (schema === undefined) return undefined;

  const exported = toJsonSchema(schema, direction, functions);
  if (exported !== undefined) return exported;

  const { code, message } = RpcError.methodNotFound("schema");
  throw new RpcError(
    code,
    `${message}: the schema library cannot export JSON Schema\nhint: use a library that supports Standard JSON Schema, such as Zod 4.2+ or ArkType 2.1.28+`,
  );
}

/** Separates the property `name` from a schema, if there is a schema. */
function splitSchema(
  schema: JsonObject | undefined,
  name: string,
): Partial<SplitSchema> {
  if (schema === undefined) return {};
  return takeProperty(schema, name);
}

/** Returns `value` if it is a non-empty string, or else `undefined`. */
function asNonEmptyString(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}
