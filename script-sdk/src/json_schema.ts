/**
 * JSON Schema types, and conversion from schema libraries through their own
 * exporters.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";
import type { Schema } from "./schema.ts";
import { SchemaFunctions } from "./schema_functions.ts";
import { toArray, toRecord } from "./values.ts";
import { getImpliedKeywords } from "./zod_keywords.ts";
import { getMetadata } from "./zod_structure.ts";

/** The types of JSON Schema. */
export type JsonType =
  | "array"
  | "boolean"
  | "integer"
  | "null"
  | "number"
  | "object"
  | "string";

/** JSON Schema, draft 2020-12, with denobridge's extension keywords. */
export type JsonSchema = boolean | JsonSchemaKeywords;

/** A rule under which two different values count as equal. */
export type Equality =
  | "case-insensitive"
  | "empty-is-absent"
  | "json"
  | "timestamp"
  | "unordered"
  // deno-lint-ignore no-explicit-any
  | ((left: any, right: any) => boolean);

/** The keywords of a JSON Schema. */
export interface JsonSchemaKeywords {
  $id?: string;
  $anchor?: string;
  $comment?: string;
  $defs?: Readonly<Record<string, JsonSchema>>;
  $ref?: string;
  $schema?: string;
  title?: string;
  description?: string;
  default?: unknown;
  examples?: readonly unknown[];
  deprecated?: boolean;
  readOnly?: boolean;
  writeOnly?: boolean;
  type?: JsonType | readonly JsonType[];
  enum?: readonly unknown[];
  const?: unknown;
  allOf?: readonly JsonSchema[];
  anyOf?: readonly JsonSchema[];
  oneOf?: readonly JsonSchema[];
  not?: JsonSchema;
  if?: JsonSchema;
  then?: JsonSchema;
  else?: JsonSchema;
  properties?: Readonly<Record<string, JsonSchema>>;
  patternProperties?: Readonly<Record<string, JsonSchema>>;
  additionalProperties?: JsonSchema;
  unevaluatedProperties?: JsonSchema;
  propertyNames?: JsonSchema;
  required?: readonly string[];
  dependentRequired?: Readonly<Record<string, readonly string[]>>;
  dependentSchemas?: Readonly<Record<string, JsonSchema>>;
  minProperties?: number;
  maxProperties?: number;
  items?: JsonSchema;
  prefixItems?: readonly JsonSchema[];
  unevaluatedItems?: JsonSchema;
  contains?: JsonSchema;
  minContains?: number;
  maxContains?: number;
  minItems?: number;
  maxItems?: number;
  uniqueItems?: boolean;
  minLength?: number;
  maxLength?: number;
  pattern?: string;
  format?: string;
  contentEncoding?: string;
  contentMediaType?: string;
  contentSchema?: JsonSchema;
  minimum?: number;
  maximum?: number;
  exclusiveMinimum?: number;
  exclusiveMaximum?: number;
  multipleOf?: number;
  /** Marks the value as sensitive. */
  "x-sensitive"?: boolean;
  /** Changing the value replaces the object. */
  "x-replaces"?: boolean;
  /** The server chooses a value if the configuration omits the prop. */
  "x-computed"?: boolean;
  /** An update does not change this output or server-chosen value. */
  "x-stable"?: boolean;
  /** `read` cannot return the value, so a refresh keeps the stored one. */
  "x-unreadable"?: boolean;
  /** On the props object: Pulumi creates a replacement before it deletes. */
  "x-create-first"?: boolean;
  /** Differences that are neither drift nor a change. */
  "x-equality"?: Equality | readonly Equality[];
  /** In a `RestResource`, the API's name for a nested field. */
  "x-api-name"?: string;
  /** In Pulumi, an omitted value is auto-generated from the resource name. */
  "x-autonamed"?: boolean;
  /** A deprecation message that explains what to use instead. */
  "x-deprecated"?: string;
  /** Other extension keywords. */
  [extension: `x-${string}`]: unknown;
}

/** A JSON Schema, or a library schema that can be converted to one. */
export type DescribingSchema = JsonSchema | Schema;

/** Whether to describe a schema's input or its parsed output. */
export type Direction = "input" | "output";

/** A JSON Schema in object form. */
export type JsonObject = Record<string, unknown>;

const TARGET = "draft-2020-12";

// Options that make Zod, ArkType and Valibot export unrepresentable types as
// `{}`, which allows any value. Each library ignores the others' options.
const LENIENT = {
  unrepresentable: "any",
  fallback: { default: () => ({}) },
  errorMode: "ignore",
};

/**
 * Exports JSON Schema, or returns `undefined` if the library cannot.
 *
 * Uses {@link https://standardschema.dev/json-schema}.
 */
export function toJsonSchema(
  schema: DescribingSchema,
  direction: Direction,
  functions: SchemaFunctions = new SchemaFunctions(),
): JsonObject | undefined {
  if (schema === true) return {};
  if (schema === false) return { not: {} };

  const convert = findConverter(schema, direction, functions);
  if (convert === undefined) return undefined;

  const exported = functions.extract(schema, convert);
  delete exported.$schema;

  // Zod omits the examples of a schema that contains a transform.
  const { examples } = getMetadata(schema);
  if (examples) exported.examples ??= examples;

  return exported;
}

/** The exporter of a library that supports Standard JSON Schema. */
type Exporter = (options: Record<string, unknown>) => unknown;

interface ExportableSchema {
  "~standard"?: { jsonSchema?: Partial<Record<Direction, Exporter>> };
}

/** A part of a Zod schema, and the keywords that Zod has exported for it. */
interface ZodNode {
  zodSchema: Schema;
  jsonSchema: JsonObject;
}

/** Returns a function that exports `schema`, if its library can. */
function findConverter(
  schema: Exclude<DescribingSchema, boolean>,
  direction: Direction,
  functions: SchemaFunctions,
): (() => unknown) | undefined {
  const standard = (schema as ExportableSchema)["~standard"];
  const exporter = standard?.jsonSchema?.[direction];
  if (exporter) return () => runExporter(exporter, direction, functions);

  const isLibrarySchema = Boolean(standard) || "safeParse" in schema;
  if (isLibrarySchema) return undefined;

  // Anything else is JSON Schema already.
  return () => schema;
}

/**
 * Exports a schema as leniently as its library allows. Returns `undefined` if
 * every attempt throws.
 */
function runExporter(
  exporter: Exporter,
  direction: Direction,
  functions: SchemaFunctions,
): unknown {
  const override = (node: ZodNode): void =>
    completeZodNode(node, direction, functions);
  const attempts = [
    { target: TARGET, libraryOptions: { ...LENIENT, override } },
    { target: TARGET },
  ];

  for (const options of attempts) {
    try {
      return exporter(options);
    } catch {
      // The library does not support the schema or the options.
    }
  }
  return undefined;
}

/** Adds the keywords that Zod's exporter would omit. */
function completeZodNode(
  node: ZodNode,
  direction: Direction,
  functions: SchemaFunctions,
): void {
  const keywords = node.jsonSchema;
  for (const [name, value] of getImpliedKeywords(node.zodSchema, direction)) {
    keywords[name] ??= value;
  }

  // Zod would drop functions from the metadata of a schema.
  if ("x-equality" in keywords) {
    keywords["x-equality"] = functions.nameEquality(keywords["x-equality"]);
  }
}

/** Splits an object schema into the schema of one property and the rest. */
export function takeProperty(
  schema: JsonObject,
  name: string,
): { rest: JsonObject; taken: JsonObject | undefined } {
  const { $defs, ...root } = schema;
  const [rest, taken] = splitProperty(root, name, toRecord($defs));

  return {
    rest: withDefinitions(rest, $defs),
    taken: taken && withDefinitions(taken, $defs),
  };
}

/** Adds `$defs` to a part of a schema that has references. */
function withDefinitions(schema: JsonObject, $defs: unknown): JsonObject {
  const hasReferences = JSON.stringify(schema).includes('"$ref"');
  if (!hasReferences || !isRecord($defs)) return schema;

  return { ...schema, $defs };
}

/** Finds a property in a schema or its `allOf`. Returns `[rest, property]`. */
function splitProperty(
  unresolved: JsonObject,
  name: string,
  defs: JsonObject,
): [JsonObject, JsonObject | undefined] {
  const schema = resolveReference(unresolved, defs);
  if (Object.hasOwn(toRecord(schema.properties), name)) {
    return splitOwnProperty(schema, name, defs);
  }

  const parts = toArray(schema.allOf);
  for (const [index, part] of parts.entries()) {
    if (!isRecord(part)) continue;

    const [rest, taken] = splitProperty(part, name, defs);
    if (taken) return [{ ...schema, allOf: parts.with(index, rest) }, taken];
  }

  return [schema, undefined];
}

/** Splits off a property that `schema` declares directly. */
function splitOwnProperty(
  schema: JsonObject,
  name: string,
  defs: JsonObject,
): [JsonObject, JsonObject] {
  const { [name]: property, ...properties } = toRecord(schema.properties);
  const rest: JsonObject = { ...schema, properties };

  const resolved = resolveReference(toRecord(property), defs);
  const taken = unwrapNullable(resolved, defs);

  const required = toArray(schema.required);
  if (required.includes(name)) {
    rest.required = required.filter((other) => other !== name);
  } else {
    // The fields of an optional object are optional too.
    delete taken.required;
  }

  return [rest, taken];
}

const DEFINITION_PREFIX = "#/$defs/";

/** Resolves `$ref`, keeping its sibling keywords. */
function resolveReference(schema: JsonObject, defs: JsonObject): JsonObject {
  const seen = new Set<string>();
  let resolved = schema;

  while (true) {
    const { $ref, ...siblings } = resolved;
    const name = parseDefinitionName($ref);
    if (name === undefined || seen.has(name)) return resolved;

    const definition = defs[name];
    if (!isRecord(definition)) return resolved;

    seen.add(name);
    resolved = { ...definition, ...siblings };
  }
}

/** Returns the key in `$defs` that a reference points to, if any. */
function parseDefinitionName($ref: unknown): string | undefined {
  if (typeof $ref !== "string" || !$ref.startsWith(DEFINITION_PREFIX)) {
    return undefined;
  }

  // A JSON Pointer escapes slashes and tildes.
  const pointer = decodeURIComponent($ref.slice(DEFINITION_PREFIX.length));
  return pointer.replaceAll("~1", "/").replaceAll("~0", "~");
}

/**
 * Copies a schema, and unwraps it if it is an `anyOf` with one non-null branch.
 * Otherwise, removes `"null"` from a list in `type`.
 */
function unwrapNullable(schema: JsonObject, defs: JsonObject): JsonObject {
  const { anyOf, ...siblings } = schema;
  const branches = toArray(anyOf).filter((branch) => !isNullSchema(branch));
  if (branches.length === 1 && isRecord(branches[0])) {
    return { ...resolveReference(branches[0], defs), ...siblings };
  }

  if (Array.isArray(schema.type)) {
    const types = schema.type.filter((type) => type !== "null");
    return { ...schema, type: types.length === 1 ? types[0] : types };
  }

  return { ...schema };
}

function isNullSchema(schema: unknown): boolean {
  return isRecord(schema) && schema.type === "null";
}
