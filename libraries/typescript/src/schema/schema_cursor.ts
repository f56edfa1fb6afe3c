/**
 * Walks an exported JSON Schema along with a value.
 *
 * @module
 */

import type { JsonObject } from "../json_schema.ts";
import { GROUP_NAMES, hasSecretMark } from "./secret_marks.ts";
import { getAtPath, getChild, isRecord, toArray } from "../values/values.ts";

/** Decides whether a branch of a union applies to a value. */
type BranchFilter = (branch: SchemaCursor) => boolean;

/** The schemas that may apply to one value, across unions and references. */
export class SchemaCursor {
  /** Each schema, with the document that its references point into. */
  readonly #schemas = new Map<JsonObject, unknown>();
  /** The entries from which `#schemas` were collected. */
  readonly #starts: [schema: unknown, root: unknown][];
  /** The key of the value in its parent. */
  readonly #key: string | number | undefined;

  /** Collects the schemas at `starts`, and the branches that `accepts` keeps. */
  private constructor(
    starts: [schema: unknown, root: unknown][],
    key?: string | number,
    accepts?: BranchFilter,
  ) {
    this.#starts = starts;
    this.#key = key;
    for (const [schema, root] of starts) this.#add(schema, root, accepts);
  }

  /** Starts at the root of several documents that describe one value. */
  static of(...documents: unknown[]): SchemaCursor {
    return new SchemaCursor(documents.map((document) => [document, document]));
  }

  /** Collects the values of a keyword from all schemas, flattening arrays. */
  getAll(keyword: string): unknown[] {
    const schemas = [...this.#schemas.keys()];
    return schemas.flatMap((schema) => schema[keyword] ?? []);
  }

  /** Whether a keyword is `true`. */
  is(keyword: string): boolean {
    return this.getAll(keyword).includes(true);
  }

  /** Returns a keyword's first value, without flattening an array. */
  get(keyword: string): unknown {
    for (const schema of this.#schemas.keys()) {
      if (keyword in schema) return schema[keyword];
    }
    return undefined;
  }

  /** Whether the server supplies the value if the configuration omits it. */
  get isComputed(): boolean {
    if (this.is("x-computed") || this.is("x-stable")) return true;
    return this.get("x-reset") !== undefined;
  }

  /** Whether a keyword, or the name of an object, marks the value as secret. */
  get isSensitive(): boolean {
    const flags = this.getAll("x-sensitive");
    if (flags.length > 0) return flags.includes(true);
    if ([...this.#schemas.keys()].some(hasSecretMark)) return true;

    return GROUP_NAMES.includes(this.#key) &&
      [this, this.child(0)].some((it) => it.getAll("type").includes("object"));
  }

  /** The constant default, if there is one. */
  get default(): unknown {
    return this.get("default");
  }

  /** The values of an enum or a constant, if the schema allows no others. */
  get choices(): unknown[] | undefined {
    const choices: unknown[] = [];

    for (const schema of this.#schemas.keys()) {
      if ("const" in schema) {
        choices.push(schema.const);
      } else if (Array.isArray(schema.enum)) {
        choices.push(...schema.enum);
      } else if (schema.type !== undefined && schema.type !== "null") {
        return undefined;
      }
    }

    return choices.length > 0 ? choices : undefined;
  }

  /** The names of the declared fields. */
  get fields(): string[] {
    const names = new Set<string>();
    for (const properties of this.getAll("properties")) {
      for (const name of Object.keys(properties ?? {})) names.add(name);
    }
    return [...names];
  }

  /** Whether an object explicitly allows fields that it does not declare. */
  get isLoose(): boolean {
    const schemas = this.getAll("additionalProperties");
    return schemas.some((schema) => schema !== false);
  }

  /** Whether a field must be present and cannot be null. */
  requires(field: string): boolean {
    if (!this.getAll("required").includes(field)) return false;

    const types = this.child(field).getAll("type");
    return !types.includes("null");
  }

  /** Returns the cursor for a field or an element. */
  child(key: string | number): SchemaCursor {
    const entries = [...this.#schemas];
    return new SchemaCursor(
      entries.map(([schema, root]) => [getSubschema(schema, key), root]),
      key,
    );
  }

  /**
   * Returns a cursor without the branches that `accepts` rejects. A union keeps
   * all of its branches if none is accepted.
   */
  narrow(accepts: BranchFilter): SchemaCursor {
    return new SchemaCursor(this.#starts, this.#key, accepts);
  }

  /**
   * Adds a schema, and all schemas that it combines or refers to. `root` is the
   * document in which references are resolved.
   */
  #add(schema: unknown, root: unknown, accepts?: BranchFilter): void {
    if (!isRecord(schema) || this.#schemas.has(schema)) return;
    this.#schemas.set(schema, root);

    const { $ref, allOf, anyOf, oneOf } = schema;
    const branches = [anyOf, oneOf].flatMap(toArray);
    const accepted = branches.filter((branch) =>
      accepts?.(new SchemaCursor([[branch, root]]))
    );

    const keptBranches = accepted.length > 0 ? accepted : branches;
    for (const part of [...toArray(allOf), ...keptBranches]) {
      this.#add(part, root, accepts);
    }

    if (typeof $ref === "string") {
      // For example, `#/$defs/Node` becomes `["$defs", "Node"]`.
      const path = $ref.split("/").slice(1);
      this.#add(getAtPath(root, path), root, accepts);
    }
  }
}

/**
 * Returns the declared schema of a field or tuple element, or else the schema
 * of all other children.
 */
function getSubschema(schema: JsonObject, key: string | number): unknown {
  const declaredSchemas = schema.properties ?? schema.prefixItems;
  const declared = getChild(declaredSchemas, key);
  if (declared !== undefined && declared !== null) return declared;

  return schema.items ?? schema.additionalProperties;
}
