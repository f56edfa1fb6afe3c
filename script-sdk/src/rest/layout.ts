/**
 * Derives the paths, the ID and the implied keywords from a resource's definition.
 *
 * @module
 */

import { jsonSchema } from "../json_schema.ts";
import type { Members } from "../provider.ts";
import type { Json } from "./options.ts";
import type { SafeParseSchema, Schema } from "../schema.ts";
import { SchemaCursor } from "../schema_cursor.ts";
import type { RestDefinition, StepOptions } from "./definition.ts";
import { IdTemplate, placeholders } from "./template.ts";

/** A definition, after the constructor has checked its types. */
export type AnyDefinition = RestDefinition<
  SafeParseSchema<Json>,
  Schema | undefined
>;

/** The steps that send one request. */
export type StepName = "create" | "read" | "update" | "delete";

const METHODS = {
  create: "POST",
  read: "GET",
  update: "PATCH",
  delete: "DELETE",
};

/** The parts of a resource that do not depend on a call. */
export class Layout {
  readonly definition: AnyDefinition;
  readonly collection: string;
  /** The placeholders of the collection. They identify the object's parents. */
  readonly parents: string[];
  readonly id: IdTemplate;
  #props: SchemaCursor | undefined;
  #state: SchemaCursor | undefined;

  constructor(definition: AnyDefinition) {
    this.definition = definition;
    this.collection = definition.collection ??
      definition.path.replace(/\/[^/?]*(\/?)(\?.*)?$/, "$1$2");
    this.parents = placeholders(this.collection);
    const all = [
      ...new Set([...this.parents, ...placeholders(definition.path)]),
    ];
    this.id = new IdTemplate(
      definition.id ??
        (all.map((it) => `{${it}}`).join("/") || definition.path),
    );
    const missing = all.find((name) => !this.id.names.includes(name));
    if (missing) {
      throw new Error(
        `The \`id\` template must contain {${missing}}, which a path uses`,
      );
    }
  }

  get props(): SchemaCursor {
    return this.#props ??= cursorOf(this.definition.props, "input");
  }

  get state(): SchemaCursor {
    return this.#state ??= cursorOf(this.definition.state, "output");
  }

  /** The stored props, without the group of write-only ones. */
  get propNames(): string[] {
    return this.props.fields.filter((name) => name !== "writeOnly");
  }

  /** The method, the path and the options of a step. */
  step(
    name: StepName,
  ): StepOptions<unknown> & { method: string; path: string } {
    const given = this.definition[name];
    const parts = typeof given === "string"
      ? /^([A-Z]+)?\s*(\/.*)?$/.exec(given)
      : undefined;
    if (parts === null && !(name === "read" && given === "collection")) {
      throw new Error(
        `Invalid \`${name}\`: expected a method, a path or both, such as "PUT /users/{name}"`,
      );
    }
    const options = typeof given === "object"
      ? given
      : { method: parts?.[1], path: parts?.[2] };
    const method = options.method ??
      ("merge" in options && options.merge ? "PUT" : METHODS[name]);
    const path = options.path ??
      (name === "create" && method !== "PUT"
        ? this.collection
        : this.definition.path);
    return { ...options, method, path };
  }

  /** Whether changing a prop needs a new object. */
  replaces(name: string): boolean {
    const { update, fields } = this.definition;
    const mapping = fields?.[name];
    const isLocal = typeof mapping === "object" && mapping.write === false;
    return this.id.names.includes(name) || update === false && !isLocal ||
      this.props.child(name).is("x-replaces");
  }

  /** Adds the implied keywords to the response to `schema`, and validates the definition. */
  describe(described: Members): Members {
    this.#validate();
    const marked = (
      schema: unknown,
      keyword: string,
      applies: (name: string) => boolean,
    ): unknown => {
      const { properties } = (schema ?? {}) as {
        properties?: Record<string, Members>;
      };
      const entries = Object.entries(properties ?? {})
        .map((
          [name, field],
        ) => [name, applies(name) ? { ...field, [keyword]: true } : field]);
      return properties
        ? { ...schema as Members, properties: Object.fromEntries(entries) }
        : schema;
    };
    return {
      ...described,
      props: marked(
        described.props,
        "x-replaces",
        (name) => this.replaces(name),
      ),
      state: marked(
        described.state,
        "x-stable",
        (name) => this.id.names.includes(name),
      ),
    };
  }

  #validate(): void {
    const { fields = {}, update } = this.definition;
    (Object.keys(METHODS) as StepName[]).forEach((name) => this.step(name));
    const parent = this.parents.find((name) => !this.propNames.includes(name));
    if (parent) {
      throw new Error(
        `The collection's placeholder {${parent}} must be a prop`,
      );
    }
    const declared = [
      this.props,
      this.props.child("writeOnly"),
      this.state,
      this.state.child("sensitive"),
    ]
      .flatMap((schema) => schema.fields).concat(this.id.names);
    const unknown = Object.keys(fields).find((name) =>
      !declared.includes(name)
    );
    if (unknown) {
      throw new Error(
        `\`fields.${unknown}\` is not a prop, an output or a placeholder`,
      );
    }
    if (update === false && this.props.fields.includes("writeOnly")) {
      throw new Error(
        'A write-only prop needs an update\nhint: mark it "x-sensitive" and "x-unreadable" instead',
      );
    }
  }
}

function cursorOf(
  schema: Schema | undefined,
  direction: "input" | "output",
): SchemaCursor {
  const exported = schema && jsonSchema(schema, direction);
  if (schema && !exported) {
    throw new Error(
      "A REST resource needs a schema library that exports JSON Schema",
    );
  }
  return SchemaCursor.of(exported);
}
