/**
 * JSON Schema types, and conversion from schema libraries through their own
 * exporters.
 *
 * @module
 */

import { markOpaqueValibot, markOpaqueZod } from "./schema/hidden_marks.ts";
import {
  copyExtensions,
  copySensitiveMarks,
  getExtensions,
} from "./schema/lost_keywords.ts";
import type { Schema } from "./schema/schema.ts";
import { SchemaFunctions } from "./schema/schema_functions.ts";
import { copyTree, isRecord, toArray, toRecord } from "./values/values.ts";
import { getImpliedKeywords } from "./schema/zod_keywords.ts";
import {
  collectSchemas,
  getDefinition,
  getMetadata,
} from "./schema/zod_structure.ts";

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

/**
 * The keywords of a JSON Schema. With Zod, set annotations and `x-` keywords in
 * `.meta()`, and constraints with methods such as `.min()`.
 */
export interface JsonSchemaKeywords {
  /** The URI that identifies this schema. */
  $id?: string;
  /** A name by which `$ref` can refer to this schema. */
  $anchor?: string;
  /** A note for the schema's maintainers. */
  $comment?: string;
  /** Named schemas that `$ref` can refer to. */
  $defs?: Readonly<Record<string, JsonSchema>>;
  /** A reference to another schema, such as `#/$defs/Rule`. */
  $ref?: string;
  /** The URI of the JSON Schema draft. */
  $schema?: string;
  /** A short name for the documentation. */
  title?: string;
  /** The text of the value's documentation. */
  description?: string;
  /**
   * The value to use if the configuration omits it.
   *
   * Zod's `.default(() => [])` and `.default(() => ({}))` appear in the plan
   * like constants. With another library, so does any default function that
   * returns the same value twice.
   *
   * Pulumi SDKs include only simple primitive defaults. If you change any other
   * default, the preview reports it beside the update.
   */
  default?: unknown;
  /** Sample values. `denobridge check` tests a resource with those of its props. */
  examples?: readonly unknown[];
  /** Warns a user who sets the value. */
  deprecated?: boolean;
  /** JSON Schema's annotation. To declare an output, put it in the state schema. */
  readOnly?: boolean;
  /** Hides the value, which is still stored. Put a write-only prop inside an object prop named `writeOnly`. */
  writeOnly?: boolean;
  /** The allowed type or types. */
  type?: JsonType | readonly JsonType[];
  /** The allowed values. */
  enum?: readonly unknown[];
  /** The only allowed value. */
  const?: unknown;
  /** The value must match all of these schemas. */
  allOf?: readonly JsonSchema[];
  /** The value must match at least one of these schemas. */
  anyOf?: readonly JsonSchema[];
  /** The value must match exactly one of these schemas. */
  oneOf?: readonly JsonSchema[];
  /** The value must not match this schema. */
  not?: JsonSchema;
  /** The condition that selects `then` or `else`. */
  if?: JsonSchema;
  /** The schema for a value that matches `if`. */
  then?: JsonSchema;
  /** The schema for a value that does not match `if`. */
  else?: JsonSchema;
  /** The schemas of an object's fields, by name. */
  properties?: Readonly<Record<string, JsonSchema>>;
  /** The schemas of the fields whose names match a regular expression. */
  patternProperties?: Readonly<Record<string, JsonSchema>>;
  /** The schema of all other fields. Without `properties`, it declares a map. */
  additionalProperties?: JsonSchema;
  /** The schema of the fields that no other keyword or subschema covers. */
  unevaluatedProperties?: JsonSchema;
  /** The schema that each field name must match. */
  propertyNames?: JsonSchema;
  /** The fields that an object must have. */
  required?: readonly string[];
  /** For each field, the other fields that are required if it is present. */
  dependentRequired?: Readonly<Record<string, readonly string[]>>;
  /** For each field, the schema that the object must match if it is present. */
  dependentSchemas?: Readonly<Record<string, JsonSchema>>;
  /** The minimum number of fields. */
  minProperties?: number;
  /** The maximum number of fields. */
  maxProperties?: number;
  /** The schema of an array's items, after any `prefixItems`. */
  items?: JsonSchema;
  /** The schemas of an array's first items, by position. */
  prefixItems?: readonly JsonSchema[];
  /** The schema of the items that no other keyword or subschema covers. */
  unevaluatedItems?: JsonSchema;
  /** A schema that at least one item must match. */
  contains?: JsonSchema;
  /** The minimum number of items that match `contains`. */
  minContains?: number;
  /** The maximum number of items that match `contains`. */
  maxContains?: number;
  /** The minimum length of an array. */
  minItems?: number;
  /** The maximum length of an array. */
  maxItems?: number;
  /** Whether all items of an array must differ. */
  uniqueItems?: boolean;
  /** The minimum number of characters in a string. */
  minLength?: number;
  /** The maximum number of characters in a string. */
  maxLength?: number;
  /**
   * A regular expression in JavaScript's syntax that must match part of a
   * string. It is not anchored. In plain JSON Schema, denobridge skips a
   * pattern that it cannot translate, such as a range of surrogates.
   */
  pattern?: string;
  /** The format of a string, such as `date-time` or `uri`. */
  format?: string;
  /** How a string encodes binary data, such as `base64`. */
  contentEncoding?: string;
  /** The media type of a string's content, such as `application/json`. */
  contentMediaType?: string;
  /** The schema of a string's decoded content. */
  contentSchema?: JsonSchema;
  /** The smallest allowed number. */
  minimum?: number;
  /** The largest allowed number. */
  maximum?: number;
  /** A number must be greater than this limit. */
  exclusiveMinimum?: number;
  /** A number must be less than this limit. */
  exclusiveMaximum?: number;
  /** A number must be a multiple of this value. */
  multipleOf?: number;
  /**
   * Marks the value as sensitive in Terraform, and as secret in Pulumi. With a
   * transform, the value is secret before and after it. A sensitive output keeps
   * its stored value if `read` or `update` omits it, but not if it is `null`.
   */
  "x-sensitive"?: boolean;
  /**
   * Changing the value replaces the object. The mark covers everything inside
   * an object, an array or a union branch. The object is not replaced if:
   *
   * - The new value is equal to the old one under `x-equality`.
   * - You omit a server-chosen prop, or set it to its current value. If the
   *   state lacks that value, the plan calls `read`.
   * - `read` omits the prop. The stored value stays, even if the prop is
   *   optional.
   * - You set a required or unreadable prop that has no stored value, as after
   *   an import. `update` receives the value instead.
   *
   * If a field is both a prop and an output, mark the prop. Write-only props
   * cannot use the keyword, because only a combined hash detects their changes.
   */
  "x-replaces"?: boolean;
  /**
   * The former names of a prop or output, whose stored value it receives. It
   * has no effect while another prop or output has the former name.
   */
  "x-renamed-from"?: string | readonly string[];
  /**
   * The prop names a file or folder, and an edit of its contents is a change.
   * In `exclude`, a name matches at any depth, and a path with a slash starts
   * at the folder.
   *
   * The hash follows symbolic links. It ignores timestamps, file modes, empty
   * folders, `.git`, `.terragrunt-*`, `.DS_Store`, `._*`, `Thumbs.db`,
   * `ehthumbs.db` and `desktop.ini`.
   *
   * - Changed or missing contents plan an update with an unknown hash. With
   *   `x-replaces` or without `update`, they plan a replacement.
   * - If that replacement would delete the object while the contents are
   *   missing, only the hash is updated, because they may never be built. If
   *   another edit replaces the object then, the plan warns, unless a prop is
   *   unknown.
   * - Unreadable contents are an error if the resource changes anyway, and
   *   otherwise a warning.
   */
  "x-contents"?: boolean | { exclude: readonly string[] };
  /**
   * The server chooses a value if the configuration omits the prop. The plan of
   * an update shows that value as unknown, unless the prop is also `x-stable`
   * or `x-replaces`.
   *
   * If you remove the prop from the configuration, it keeps its value. If the
   * last create or update set it, plans warn until the next update.
   *
   * `create` and `update` do not receive an omitted prop, with two exceptions.
   * An `x-stable` field stays inside a configured object or array. `update`
   * also receives a prop that was configured before, if the plan keeps its
   * value.
   *
   * If `read` cannot find the object just after a write, denobridge retries for
   * three seconds. It then stores null with a warning. A `RestResource` first
   * tries the response to its create, which also fills an `x-unreadable` prop.
   */
  "x-computed"?: boolean;
  /**
   * Like `x-computed`, but removing the configured prop sends this value. It
   * must have the prop's type, and cannot be null. The keyword works on
   * top-level props and the fields of objects, also in arrays and records, but
   * not in dynamic values.
   *
   * A reset acts once, so plans show nothing if the server changes the value
   * afterwards. If the removed prop already has this value, the reset stays
   * pending until the next update.
   *
   * `ignore_changes` and `ignoreChanges` prevent a reset. If a reset would
   * replace the object, or if the prop is `x-create-only`, the prop keeps its
   * value with a warning.
   */
  "x-reset"?: unknown;
  /**
   * An update does not change this output or server-chosen value. To keep an
   * array or record known, mark the collection itself. If you mark only its
   * elements, its size is still unknown.
   *
   * An edited object in an array keeps its stable and generated values if its
   * identifying field is unchanged. That is the first of these, ignoring enums:
   * `id` (in a refresh only), `name`, the first required string or number, and
   * the first configured string without a default. Otherwise, the element is
   * new and inherits no unreadable values. `update` finds the old element in
   * `previousProps`.
   */
  "x-stable"?: boolean;
  /**
   * `read` cannot return the value, so a refresh keeps the stored one. Such an
   * output changes only if `update` returns a non-empty value.
   *
   * Without the keyword, an optional prop that `read` omits counts as removed,
   * or returns to its default with a warning. A required prop or output keeps
   * its stored value. To omit a required prop from `read`, cast the result:
   * `{ props: { name } as z.output<typeof Props> }`.
   */
  "x-unreadable"?: boolean;
  /** On the props object: Pulumi creates a replacement before it deletes. */
  "x-create-first"?: boolean;
  /**
   * Differences that are neither drift nor a change. On an array or object, the
   * rules for strings apply to every nested string. Without a rule, two strings
   * are equal if Zod parses them to the same result, as with `.trim()`.
   *
   * A function receives two non-null values, before any transform. If it
   * throws, they differ. For large arrays, prefer a built-in rule, because a
   * function may run for every pair of changed or moved elements.
   *
   * Terraform does not let a provider ignore a newly set attribute. Setting an
   * omitted prop to `[]` therefore causes one update, even with
   * `empty-is-absent`.
   */
  "x-equality"?: Equality | readonly Equality[];
  /** An update refuses a changed value. `RestResource` sets it for `createOnly`. */
  "x-create-only"?: boolean;
  /** In a `RestResource`, an update omits the removed prop instead of clearing it. */
  "x-keep-when-removed"?: boolean;
  /** Only some variants of the enclosing object have the field. */
  "x-variant-field"?: boolean;
  /** In a `RestResource`, the API's literal name for a nested field. */
  "x-api-name"?: string;
  /** In Pulumi, an omitted value is auto-generated from the resource name. */
  "x-autonamed"?: boolean;
  /** Programs read the fields inside this dynamic value under their declared names, as `jsonencode` may require. */
  "x-keep-names"?: boolean;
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

const TARGET_DRAFT = "draft-2020-12";

// Options that make Zod, ArkType and Valibot export unrepresentable types as
// `{}`, which allows any value. Each library ignores the others' options.
const LENIENT_EXPORT_OPTIONS = {
  unrepresentable: "any",
  // ArkType passes the part that it can represent, as for a `narrow`.
  fallback: { default: ({ base }: { base?: JsonObject }) => base ?? {} },
  errorMode: "ignore",
  overrideAction: addValibotMetadata,
  overrideSchema: ({ valibotSchema, jsonSchema }: ValibotSchemaNode): void =>
    markOpaqueValibot(valibotSchema, jsonSchema),
};

/**
 * Converts a schema to JSON Schema, or returns `undefined` if its library has
 * no exporter. JSON cannot hold functions, such as custom equality rules, so
 * they are registered in `functions`.
 *
 * Uses {@link https://standardschema.dev/json-schema}.
 */
export function toJsonSchema(
  schema: DescribingSchema,
  direction: Direction,
  functions: SchemaFunctions = new SchemaFunctions(),
): JsonObject | undefined {
  // In JSON Schema, `true` allows every value and `false` allows none.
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
  "~standard"?: {
    vendor?: string;
    jsonSchema?: Partial<Record<Direction, Exporter>>;
  };
  /** ArkType's own exporter. */
  toJsonSchema?: Exporter;
}

/** A step of a Valibot pipe, and the keywords that were exported so far. */
interface ValibotNode {
  valibotAction: { kind?: string; type?: string; metadata?: unknown };
  jsonSchema: JsonObject;
}

/** A part of a Valibot schema, and its export. */
interface ValibotSchemaNode {
  valibotSchema: unknown;
  jsonSchema: JsonObject;
}

/** A part of a Zod schema, and the keywords that Zod has exported for it. */
interface ZodNode {
  zodSchema: Schema;
  jsonSchema: JsonObject;
  /** The location of the keywords in the whole export. */
  path: (string | number)[];
}

/** Returns a function that exports `schema`, if its library can. */
function findConverter(
  schema: Exclude<DescribingSchema, boolean>,
  direction: Direction,
  functions: SchemaFunctions,
): (() => unknown) | undefined {
  const standard = (schema as ExportableSchema)["~standard"];
  const exporter = standard?.jsonSchema?.[direction];
  if (exporter) {
    return () => {
      const exported = runExporter(exporter, direction, functions);
      return withLostKeywords(exported, schema as ExportableSchema, direction);
    };
  }

  // Older schema libraries have `safeParse` but no `~standard`.
  const isLibrarySchema = Boolean(standard) || "safeParse" in schema;
  if (isLibrarySchema) return undefined;

  // Anything else is JSON Schema already.
  return () => schema;
}

/**
 * Runs an exporter with options that tolerate types that JSON lacks, and
 * retries without those options if it throws. Returns `undefined` if both
 * attempts throw.
 */
function runExporter(
  exporter: Exporter,
  direction: Direction,
  functions: SchemaFunctions,
): unknown {
  // Zod calls `override` for each subschema that it has exported.
  const override = (node: ZodNode): void =>
    completeZodNode(node, direction, functions);
  const attempts = [
    {
      target: TARGET_DRAFT,
      libraryOptions: { ...LENIENT_EXPORT_OPTIONS, override },
    },
    { target: TARGET_DRAFT },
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

/** Adds the keywords from the steps of a transform that an export omits. */
function withLostKeywords(
  exported: unknown,
  schema: ExportableSchema,
  direction: Direction,
): unknown {
  if (!isRecord(exported) || !mayTransform(schema)) return exported;

  // An exporter may cache its result, or use one object in several positions.
  const completed = copyTree(exported) as JsonObject;

  const allSteps = exportAllSteps(schema);
  copyExtensions(completed, allSteps);
  copySensitiveMarks(completed, toRecord(allSteps));

  const opposite = direction === "input" ? "output" : "input";
  const exporter = schema["~standard"]?.jsonSchema?.[opposite];
  if (exporter) {
    const otherEnd = runExporter(exporter, opposite, new SchemaFunctions());
    copySensitiveMarks(completed, toRecord(otherEnd));
  }

  return completed;
}

/** Whether a schema may contain a transform. Only Zod's structure is visible. */
function mayTransform(schema: unknown): boolean {
  if (!getDefinition(schema)) return true;
  return [...collectSchemas(schema)].some((part) => getDefinition(part)?.in);
}

/** Exports a Valibot or ArkType schema without selecting one of its ends. */
function exportAllSteps(schema: ExportableSchema): unknown {
  const standard = schema["~standard"];

  try {
    if (standard?.vendor === "arktype") {
      return schema.toJsonSchema?.(LENIENT_EXPORT_OPTIONS);
    }
    if (standard?.vendor === "valibot") {
      const libraryOptions = { ...LENIENT_EXPORT_OPTIONS, typeMode: "ignore" };
      return standard.jsonSchema?.input?.({
        target: TARGET_DRAFT,
        libraryOptions,
      });
    }
  } catch {
    // The library does not support the schema or the options.
  }
  return undefined;
}

/** The transformations of Valibot that only change a value's type. */
const VALIBOT_TYPE_ACTIONS = ["brand", "flavor", "readonly"];

/** Exports a Valibot schema with `transforms: true` on each transformed value. */
export function exportValibotTransforms(schema: Schema): unknown {
  const standard = (schema as ExportableSchema)["~standard"];
  if (standard?.vendor !== "valibot") return undefined;

  const overrideAction = ({ valibotAction, jsonSchema }: ValibotNode): void => {
    const { kind, type = "" } = valibotAction;
    if (kind === "transformation" && !VALIBOT_TYPE_ACTIONS.includes(type)) {
      jsonSchema.transforms = true;
    }
  };
  const libraryOptions = {
    errorMode: "ignore",
    typeMode: "ignore",
    overrideAction,
  };
  return standard.jsonSchema?.input?.({ target: TARGET_DRAFT, libraryOptions });
}

/** Adds `x-` metadata, which older versions of Valibot's exporter omit. */
function addValibotMetadata({ valibotAction, jsonSchema }: ValibotNode): void {
  for (const [name, value] of getExtensions(valibotAction.metadata)) {
    jsonSchema[name] = value;
  }
}

/** Adds the keywords that Zod's exporter omits to one exported subschema. */
function completeZodNode(
  node: ZodNode,
  direction: Direction,
  functions: SchemaFunctions,
): void {
  const keywords = node.jsonSchema;
  for (const [name, value] of getImpliedKeywords(node.zodSchema, direction)) {
    keywords[name] ??= value;
  }
  markOpaqueZod(node.zodSchema, keywords);

  // Zod drops functions from the export, so replace each one with a name.
  if ("x-equality" in keywords) {
    keywords["x-equality"] = functions.nameEquality(keywords["x-equality"]);
  }

  if (direction === "input") {
    functions.checkDefault(node.zodSchema, keywords, node.path);
  }
}

/** An object schema, split into one property and everything else. */
export interface SplitSchema {
  /** The object schema without the property. */
  rest: JsonObject;
  /** The schema of the property, if the object declares it. */
  property?: JsonObject;
}

/**
 * Splits an object schema into the schema of the property `name` and the rest.
 * Each part keeps `$defs` if it needs them.
 */
export function takeProperty(schema: JsonObject, name: string): SplitSchema {
  const { $defs, ...root } = schema;
  const { rest, property } = splitProperty(root, name, toRecord($defs));

  return {
    rest: withDefinitions(rest, $defs),
    property: property && withDefinitions(property, $defs),
  };
}

/** Adds `$defs` to `schema` if it contains a `$ref` at any depth. */
function withDefinitions(schema: JsonObject, $defs: unknown): JsonObject {
  const hasReferences = JSON.stringify(schema).includes('"$ref"');
  if (!hasReferences || !isRecord($defs)) return schema;

  return { ...schema, $defs };
}

/**
 * Splits off the property `name`, from the schema itself or else from the first
 * member of its `allOf` that declares it. Follows references into `defs`.
 */
function splitProperty(
  schemaOrReference: JsonObject,
  name: string,
  defs: JsonObject,
): SplitSchema {
  const schema = resolveReference(schemaOrReference, defs);
  if (Object.hasOwn(toRecord(schema.properties), name)) {
    return splitOwnProperty(schema, name, defs);
  }

  const members = toArray(schema.allOf);
  for (const [index, member] of members.entries()) {
    if (!isRecord(member)) continue;

    const { rest, property } = splitProperty(member, name, defs);
    if (!property) continue;

    const allOf = members.with(index, rest);
    return { rest: { ...schema, allOf }, property };
  }

  return { rest: schema };
}

/**
 * Splits off a property that `schema` declares directly. The property's schema
 * is returned with its reference resolved and without its `null` alternative.
 */
function splitOwnProperty(
  schema: JsonObject,
  name: string,
  defs: JsonObject,
): SplitSchema {
  const { [name]: declared, ...otherProperties } = toRecord(schema.properties);
  const rest: JsonObject = { ...schema, properties: otherProperties };

  const resolved = resolveReference(toRecord(declared), defs);
  const property = unwrapNullable(resolved, defs);

  const required = toArray(schema.required);
  if (required.includes(name)) {
    rest.required = required.filter((other) => other !== name);
  } else {
    // The whole property may be absent, so none of its fields is required.
    delete property.required;
  }

  return { rest, property };
}

const DEFINITION_PREFIX = "#/$defs/";

/**
 * Replaces a top-level `$ref` with its definition, repeatedly. Keywords beside
 * the `$ref` take precedence. Stops at a circular or unknown reference.
 */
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

/** Returns `Rule` for `#/$defs/Rule`, and `undefined` for other references. */
function parseDefinitionName($ref: unknown): string | undefined {
  if (typeof $ref !== "string" || !$ref.startsWith(DEFINITION_PREFIX)) {
    return undefined;
  }

  // A JSON Pointer writes `/` as `~1` and `~` as `~0`.
  const pointer = decodeURIComponent($ref.slice(DEFINITION_PREFIX.length));
  return pointer.replaceAll("~1", "/").replaceAll("~0", "~");
}

/**
 * Returns a copy of a schema without its `null` alternative. Both
 * `{ anyOf: [{ type: "object" }, { type: "null" }] }` and
 * `{ type: ["object", "null"] }` become `{ type: "object" }`. An `anyOf` with
 * several other branches is left unchanged.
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

/** Whether a schema allows only `null`. */
function isNullSchema(schema: unknown): boolean {
  return isRecord(schema) && schema.type === "null";
}
