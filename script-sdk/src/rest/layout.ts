/**
 * Derives the paths, the ID and the schemas from a resource's definition.
 *
 * @module
 */

import { exportWithFixes, type Fixes } from "../fixes.ts";
import type { SafeParseSchema, Schema } from "../schema.ts";
import { SchemaCursor } from "../schema_cursor.ts";
import { childOf } from "../values.ts";
import { omitUndefined } from "../wire.ts";
import type { ListOptions, RestDefinition, StepOptions } from "./definition.ts";
import type { Json } from "./options.ts";
import { IdTemplate, type Parameters, placeholders } from "./template.ts";

/** A definition, after the constructor has checked its types. */
export type AnyDefinition = RestDefinition<
  SafeParseSchema<Json>,
  Schema | undefined
>;

/** The steps that send one request. */
export type StepName = "create" | "read" | "update" | "delete";

interface Endpoint {
  method: string;
  path: string;
}

const METHODS = {
  create: "POST",
  read: "GET",
  update: "PATCH",
  delete: "DELETE",
};

/** The parts of a resource that do not depend on a call. */
export class Layout {
  /** The definition, including the options in its `fixes`. */
  readonly definition: AnyDefinition;
  readonly collection: string;
  /** The placeholders of the collection. They identify the object's parents. */
  readonly parents: string[];
  readonly id: IdTemplate;
  #props: SchemaCursor | undefined;
  #state: SchemaCursor | undefined;

  constructor(definition: AnyDefinition) {
    this.definition = withFixedOptions(definition);
    this.collection = definition.collection ??
      definition.path.replace(/\/[^/?]*(\/?)(\?.*)?$/, "$1$2");
    this.parents = placeholders(this.collection);

    const all = [
      ...new Set([...this.parents, ...placeholders(definition.path)]),
    ];
    const defaultId = all.map((it) => `{${it}}`).join("/") || definition.path;
    this.id = new IdTemplate(definition.id ?? defaultId);

    const missing = all.find((name) => !this.id.names.includes(name));
    if (missing) {
      throw new Error(
        `The \`id\` template must contain {${missing}}, which a path uses`,
      );
    }
  }

  get props(): SchemaCursor {
    return this.#props ??= cursorOf(
      this.definition.props,
      "input",
      this.definition.fixes,
    );
  }

  get state(): SchemaCursor {
    return this.#state ??= cursorOf(
      this.definition.state,
      "output",
      this.definition.fixes,
    );
  }

  /** The stored props, without the group of write-only ones. */
  get propNames(): string[] {
    return this.props.fields.filter((name) => name !== "writeOnly");
  }

  /** The parts of the ID that distinguish the objects of one collection. */
  get ownIdParts(): string[] {
    return this.id.names.filter((name) => !this.parents.includes(name));
  }

  /** Whether the API, or each parent, has only one such object. */
  get isSingleton(): boolean {
    return this.id.names.length === 0 ||
      this.ownIdParts.length === 0 && this.definition.overwrite === true;
  }

  /** The props whose changes are refused. */
  get createOnly(): string[] {
    return (this.definition.createOnly ?? []).filter((name) =>
      !this.replaces(name)
    );
  }

  /** The request that lists the collection. */
  get listStep(): ListOptions & Endpoint {
    const { list } = this.definition;
    const defaults = { method: "GET", path: this.collection };
    if (typeof list === "string") {
      return { ...defaults, ...parseEndpoint(list) ?? { path: list } };
    }

    return typeof list === "object" ? { ...defaults, ...list } : defaults;
  }

  /** The method, the path and the options of a step. */
  step(name: StepName): StepOptions<Json> & Endpoint {
    const options = stepOptions(this.definition, name);
    const method = options.method?.toUpperCase() ??
      (options.merge ? "PUT" : METHODS[name]);
    const isAddition = name === "create" && method !== "PUT";

    return {
      ...options,
      method,
      path: options.path ??
        (isAddition ? this.collection : this.definition.path),
    };
  }

  /** Whether changing a prop needs a new object. */
  replaces(name: string): boolean {
    const { update, fields, createOnly } = this.definition;
    if (this.props.child(name).is("x-replaces")) return true;
    if (createOnly?.includes(name)) return false;

    const isLocal = childOf(fields?.[name], "write") === false;
    return this.id.names.includes(name) || update === false && !isLocal;
  }

  /** The value of a prop or output, in lower case if its case does not matter. */
  comparable<T>(name: string, value: T): T | string {
    const ignoresCase = [this.props, this.state]
      .some((schema) =>
        schema.child(name).all("x-equality").includes("case-insensitive")
      );
    return ignoresCase && typeof value === "string"
      ? value.toLowerCase()
      : value;
  }

  /** A text that is equal for all spellings of one ID. */
  comparableId(parameters: Parameters): string {
    return JSON.stringify(
      this.id.names.map((name) => this.comparable(name, parameters[name])),
    );
  }
}

/** The script's own options win, except that lists and the update's options are combined. */
function withFixedOptions(definition: AnyDefinition): AnyDefinition {
  const fixed: Partial<AnyDefinition> = definition.fixes?.options ?? {};
  const merged = { ...fixed, ...definition };

  if (fixed.createOnly) {
    // The author may have removed a prop since the fix was stored.
    const props = cursorOf(definition.props, "input").fields;
    merged.createOnly = [
      ...definition.createOnly ?? [],
      ...fixed.createOnly.filter((name) => props.includes(name)),
    ];
  }

  const hasUpdateRequest = definition.update !== false &&
    typeof definition.update !== "function";
  if (typeof fixed.update === "object" && hasUpdateRequest) {
    merged.update = { ...fixed.update, ...stepOptions(definition, "update") };
  }
  return merged;
}

function stepOptions(
  definition: AnyDefinition,
  name: StepName,
): StepOptions<Json> {
  const given = definition[name];
  if (typeof given === "object") return given;
  if (typeof given !== "string" || name === "read" && given === "collection") {
    return {};
  }

  const endpoint = parseEndpoint(given);
  if (!endpoint) {
    throw new Error(
      `Invalid \`${name}\`: expected a method, a path or both, such as "PUT /users/{name}"`,
    );
  }
  return endpoint;
}

function parseEndpoint(text: string): Partial<Endpoint> | undefined {
  const parts = /^([A-Z]+)?\s*(\/.*)?$/.exec(text);
  return parts
    ? omitUndefined({ method: parts[1], path: parts[2] })
    : undefined;
}

function cursorOf(
  schema: Schema | undefined,
  direction: "input" | "output",
  fixes?: Fixes,
): SchemaCursor {
  const exported = exportWithFixes(schema, direction, fixes);
  if (schema && !exported) {
    throw new Error(
      "A REST resource needs a schema library that exports JSON Schema",
    );
  }

  return SchemaCursor.of(exported);
}
