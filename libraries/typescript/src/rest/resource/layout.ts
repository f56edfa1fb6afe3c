/**
 * Derives the paths, the ID and the schemas from a resource's definition.
 *
 * @module
 */

import { exportWithFixes, type Fixes } from "../../components/fixes.ts";
import type { Direction, JsonObject } from "../../json_schema.ts";
import type { SafeParseSchema, Schema } from "../../schema/schema.ts";
import { SchemaCursor } from "../../schema/schema_cursor.ts";
import { SchemaFunctions } from "../../schema/schema_functions.ts";
import {
  getChild,
  isSameJson,
  type Path,
  toRecord,
} from "../../values/values.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import type { ListOptions, RestDefinition, StepOptions } from "./definition.ts";
import type { Fact } from "./facts.ts";
import type { Json, Paging, RestOptions } from "../client/options.ts";
import { getPlaceholders, IdTemplate, type Parameters } from "./template.ts";

/** A definition, after the constructor has checked its types. */
export type AnyDefinition = RestDefinition<
  SafeParseSchema<Json>,
  Schema | undefined
>;

/** The steps that send one request. */
export type StepName = "create" | "read" | "update" | "delete";

/** The state of a resource that `denobridge check` runs. */
export interface CheckRun {
  /**
   * Whether the check judges each write itself. Otherwise, the resource behaves
   * as it does for users.
   */
  isTrial: boolean;
  /** The undeclared facts that a call has needed. */
  assumedFacts: Set<Fact>;
}

interface Endpoint {
  method: string;
  path: string;
}

const DEFAULT_METHODS = {
  create: "POST",
  read: "GET",
  update: "PATCH",
  delete: "DELETE",
};

/** The values of `read` that are not a method or a path. */
const READ_KEYWORDS = ["collection", "exists"];

/**
 * The last segment of a path, such as `/{id}` in `/users/{id}/?v=2`. Captures
 * the trailing slash and the query.
 */
const LAST_SEGMENT = /\/[^/?]*(\/?)(\?.*)?$/;

/** Captures an optional method and an optional path, as in `PUT /users`. */
const ENDPOINT = /^([A-Z]+)?\s*(\/.*)?$/;

/** The parts of a resource that do not depend on a call. */
export class Layout {
  /** The definition, including the options in its `fixes`. */
  readonly definition: AnyDefinition;
  readonly collection: string;
  /** The placeholders of the collection. They identify the object's parents. */
  readonly parents: string[];
  readonly id: IdTemplate;
  /** The functions that the keywords of `props` refer to. */
  readonly functions: SchemaFunctions = new SchemaFunctions();
  /** Whether the script itself sets `verifyPath`, as opposed to its `fixes`. */
  readonly declaresVerifyPath: boolean;
  #props: SchemaCursor | undefined;
  #state: SchemaCursor | undefined;

  /** Throws if the `id` template lacks a placeholder that a path uses. */
  constructor(definition: AnyDefinition, readonly check?: CheckRun) {
    this.definition = withStoredOptions(definition);
    this.declaresVerifyPath = definition.verifyPath !== undefined;
    this.collection = definition.collection ?? getParentPath(definition.path);
    this.parents = getPlaceholders(this.collection);

    const pathNames = getPlaceholders(definition.path);
    const names = [...new Set([...this.parents, ...pathNames])];
    const template = definition.id ??
      createDefaultIdTemplate(names, definition.path);
    this.id = new IdTemplate(template);

    const missing = names.find((name) => !this.id.names.includes(name));
    if (missing) {
      throw new Error(
        `The \`id\` template must contain {${missing}}, which a path uses`,
      );
    }
  }

  /** The schema of the props, which is exported on first use. */
  get props(): SchemaCursor {
    if (this.#props) return this.#props;

    const { props, fixes } = this.definition;
    const schema = exportSchema(props, "input", fixes, this.functions);
    this.markUnreadableProps(schema);

    this.#props = SchemaCursor.of(schema);
    return this.#props;
  }

  /** The schema of the outputs, which is exported on first use. */
  get state(): SchemaCursor {
    if (this.#state) return this.#state;

    const { state, fixes } = this.definition;
    const schema = exportSchema(state, "output", fixes);
    this.markUnreadableOutputs(schema);
    this.markUnreadableOutputs(getChild(schema?.properties, "sensitive"));

    this.#state = SchemaCursor.of(schema);
    return this.#state;
  }

  /** Whether a read can tell if the object exists. */
  get canRead(): boolean {
    return this.definition.read !== false;
  }

  /** Whether a read returns the object's fields. */
  get readsFields(): boolean {
    return this.canRead && this.definition.read !== "exists";
  }

  /** Marks the props that a read of only the status cannot return. */
  markUnreadableProps(schema: unknown): void {
    // Without any read there is no import, so the state has every prop.
    if (this.definition.read !== "exists") return;

    const isUnreadable = (name: string): boolean =>
      name !== "writeOnly" && !this.id.names.includes(name);
    markProperties(schema, "x-unreadable", isUnreadable);
  }

  /** Marks the outputs that only the response to a write can supply. */
  markUnreadableOutputs(schema: unknown): void {
    if (this.readsFields) return;

    const isUnreadable = (name: string): boolean =>
      name !== "sensitive" && !this.id.names.includes(name);
    markProperties(schema, "x-unreadable", isUnreadable);
  }

  /** The stored props, without the group of write-only ones. */
  get propNames(): string[] {
    return this.props.fields.filter((name) => name !== "writeOnly");
  }

  /** The outputs, including those in the group `sensitive`. */
  get outputNames(): string[] {
    const plain = this.state.fields.filter((name) => name !== "sensitive");
    return [...plain, ...this.state.child("sensitive").fields];
  }

  /** The props in the group `writeOnly`. */
  get writeOnlyNames(): string[] {
    return this.props.child("writeOnly").fields;
  }

  /** The parts of the ID that distinguish the objects of one collection. */
  get ownIdParts(): string[] {
    return this.id.names.filter((name) => !this.parents.includes(name));
  }

  /** Whether the API, or each parent, has only one such object. */
  get isSingleton(): boolean {
    if (this.id.names.length === 0) return true;

    // An object that only its parents identify, and that a create overwrites.
    return this.ownIdParts.length === 0 && this.definition.overwrite === true;
  }

  /** Whether a create can find a singleton that a destroy would delete. */
  get mayDeleteForeignSingleton(): boolean {
    const { create, delete: deleteStep } = this.definition;
    return this.id.names.length === 0 && this.canRead && deleteStep !== false &&
      typeof create !== "function";
  }

  /** Whether the props can identify an object that exists already. */
  get canFind(): boolean {
    const { overwrite, unique = [] } = this.definition;
    if (overwrite) return false;
    if (unique.length > 0) return true;

    // Most singletons always exist, so a create takes one over by default.
    if (this.isSingleton) return overwrite === false;
    return this.id.names.every((name) => this.propNames.includes(name));
  }

  /**
   * The `createOnly` props whose changes are refused instead of replacing the
   * object.
   */
  get createOnly(): string[] {
    const names = this.definition.createOnly ?? [];
    return names.filter((name) =>
      !this.requiresReplacement(name) && !this.#replacingNames.includes(name)
    );
  }

  /** The props that `replaceOnChange` lists by name. */
  get #replacingNames(): string[] {
    const { replaceOnChange } = this.definition;
    return Array.isArray(replaceOnChange) ? replaceOnChange : [];
  }

  /** Whether `createOnly` or `replaceOnChange` lists a prop. */
  isFixedAtCreation(name: string): boolean {
    const { createOnly = [] } = this.definition;
    return createOnly.includes(name) || this.#replacingNames.includes(name);
  }

  /** Whether `replaceOnChange` applies to the whole object. */
  get replacesOnChange(): boolean {
    const { update, replaceOnChange } = this.definition;
    return update === false &&
      (replaceOnChange === true || replaceOnChange === "all");
  }

  /** The props that the `replaceOnChange` option applies to. */
  get replaceOnChangeProps(): string[] {
    if (!this.replacesOnChange) {
      return this.#replacingNames.filter((name) =>
        !this.requiresReplacement(name)
      );
    }

    const { createOnly } = this;
    return this.propNames.filter((name) => {
      if (this.requiresReplacement(name)) return false;
      if (createOnly.includes(name)) return false;
      return this.isWritten(name) || this.id.names.includes(name);
    });
  }

  /** The request that lists the collection. */
  get listStep(): ListOptions & Endpoint {
    const { list } = this.definition;
    const defaults = { method: "GET", path: this.collection };

    if (typeof list === "string") {
      // A string in another format, such as a full URL, is used as the path.
      const endpoint = parseEndpoint(list) ?? { path: list };
      return { ...defaults, ...endpoint };
    }
    if (typeof list === "object") return { ...defaults, ...list };
    return defaults;
  }

  /** Returns the method, the path and the options of a step. */
  getStep(name: StepName): StepOptions<Json> & Endpoint {
    const options = parseStepOptions(this.definition, name);

    // A merge sends the whole object back.
    const defaultMethod = options.merge ? "PUT" : DEFAULT_METHODS[name];
    const declaredMethod = options.method?.toUpperCase();
    const method = declaredMethod ?? defaultMethod;

    // A create goes to the collection, except that a PUT names the object itself.
    const addsToCollection = name === "create" && method !== "PUT";
    const defaultPath = addsToCollection
      ? this.collection
      : this.definition.path;

    return { ...options, method, path: options.path ?? defaultPath };
  }

  /** Returns the resource's paging. Without a style, it only adds to the API's. */
  getPaging(options: RestOptions | undefined): Paging {
    const { paging } = this.definition;
    return paging?.style ? paging : { ...options?.paging, ...paging };
  }

  /** Whether a step's request stands for the whole object, and not for changes. */
  sendsWholeObject(name: "create" | "update"): boolean {
    const { update, updateBody } = this.definition;
    if (name === "update" && typeof update === "function") {
      return updateBody === "whole";
    }

    const { method, merge, mergePatch, partial } = this.getStep(name);
    if (merge) return true;
    if (partial || mergePatch) return false;

    return method === "PUT" || merge === false;
  }

  /** Whether an update preserves the top-level fields that it omits. */
  get isPartial(): boolean {
    return hasUpdateRequest(this.definition) &&
      !this.sendsWholeObject("update");
  }

  /** Whether the server merges the nested objects of an update. */
  get isMergePatch(): boolean {
    const { encoding, mergePatch } = this.getStep("update");
    return mergePatch ?? encoding === "form-brackets";
  }

  /** Whether an update can leave out only the value at `path`, which the server then keeps. */
  canOmit(path: Path): boolean {
    if (!this.isPartial) return false;

    const steps = path[0] === "writeOnly" ? path.slice(1) : path;
    const isTopLevel = steps.length === 1 && !this.isNested(String(steps[0]));
    const isInList = path.some((step) => typeof step === "number");
    return isTopLevel || (this.isMergePatch && !isInList);
  }

  /** Whether `fields` maps a prop to a field of a nested object. */
  isNested(name: string): boolean {
    return this.#getMappedPath(name).length > 1;
  }

  /** Identifies the request's top-level field that holds a prop. */
  getTopLevelField(name: string): string {
    // An unmapped prop gets the API's `naming`, which only changes its spelling.
    return this.getFieldPath(name)[0];
  }

  /** Returns the API's path for a name, without regard to its `naming`. */
  getFieldPath(name: string): string[] {
    return this.#getMappedPath(name).map(foldName);
  }

  /** Returns the path to which `fields` writes a prop, or else the prop's name. */
  #getMappedPath(name: string): readonly string[] {
    const mapping = this.definition.fields?.[name];
    const isName = typeof mapping === "string" || Array.isArray(mapping);
    const write = isName ? mapping : mapping?.write ?? mapping?.name;

    return Array.isArray(write) ? write : String(write || name).split(".");
  }

  /** Whether an update can change a prop on the server. */
  isUpdatable(name: string): boolean {
    return this.definition.update !== false && this.isWritten(name) &&
      !this.requiresReplacement(name) && !this.isFixedAtCreation(name);
  }

  /** Whether any difference in a prop, including drift, needs a new object. */
  requiresReplacement(name: string): boolean {
    const { update, createOnly } = this.definition;
    if (this.props.child(name).is("x-replaces")) return true;
    if (this.#replacingNames.includes(name)) return this.parents.includes(name);

    // A change to a `createOnly` prop is refused instead.
    if (createOnly?.includes(name)) return false;

    // A parent is taken from the ID, so it cannot drift.
    if (this.replacesOnChange) return this.parents.includes(name);
    if (this.id.names.includes(name)) return true;

    // Without an update, only a prop that is never sent can change in place.
    return update === false && this.isWritten(name);
  }

  /** Whether `fields` lets a prop appear in the body of a request. */
  isWritten(name: string): boolean {
    return getChild(this.definition.fields?.[name], "write") !== false;
  }

  /**
   * Whether two values of a prop or output are equal. Ignores case if its
   * `x-equality` includes `case-insensitive`.
   */
  isSameValue(name: string, left: unknown, right: unknown): boolean {
    return isSameJson(
      this.#normalizeCase(name, left),
      this.#normalizeCase(name, right),
    );
  }

  /** Returns a string that is equal for all spellings of one ID. */
  toComparableId(parameters: Parameters): string {
    const parts = this.id.names.map((name) =>
      this.#normalizeCase(name, parameters[name])
    );
    return JSON.stringify(parts);
  }

  /**
   * Converts the value of a prop or output to lower case if its case does not
   * matter.
   */
  #normalizeCase(name: string, value: unknown): unknown {
    const rules = [
      ...this.props.child(name).getAll("x-equality"),
      ...this.state.child(name).getAll("x-equality"),
    ];

    if (typeof value === "string" && rules.includes("case-insensitive")) {
      return value.toLowerCase();
    }
    return value;
  }
}

/** Sets a keyword on the properties of `schema` that `predicate` accepts. */
export function markProperties(
  schema: unknown,
  keyword: string,
  predicate: (name: string) => boolean,
): void {
  const properties = toRecord(getChild(schema, "properties"));

  for (const [name, property] of Object.entries(properties)) {
    if (!predicate(name)) continue;
    properties[name] = { ...toRecord(property), [keyword]: true };
  }
}

/** Whether the update is a request, as opposed to a function or none at all. */
export function hasUpdateRequest({ update }: AnyDefinition): boolean {
  return update !== false && typeof update !== "function";
}

/**
 * Removes the last segment of a path, and keeps any trailing slash and query.
 */
function getParentPath(path: string): string {
  return path.replace(LAST_SEGMENT, "$1$2");
}

/**
 * Joins placeholder names to an ID template, such as `{org}/{id}`. A path
 * without placeholders is its own ID.
 */
function createDefaultIdTemplate(names: string[], path: string): string {
  if (names.length === 0) return path;
  return names.map((name) => `{${name}}`).join("/");
}

/** Returns a name without its case and its separators. */
export function foldName(name: string): string {
  return name.replaceAll(/[-_]/g, "").toLowerCase();
}

/**
 * Adds the options that `denobridge check` stored in `fixes` to a definition.
 * The script's own options win, except that the `createOnly` lists and the
 * `update` options are combined, and that a check can turn `omitUnchanged` off
 * and `merge` on.
 */
function withStoredOptions(definition: AnyDefinition): AnyDefinition {
  const storedOptions: Partial<AnyDefinition> = definition.fixes?.options ?? {};
  const merged = { ...storedOptions, ...definition };

  if (storedOptions.omitUnchanged === false) merged.omitUnchanged = false;

  if (storedOptions.createOnly) {
    merged.createOnly = mergeCreateOnly(definition, storedOptions.createOnly);
  }

  const { update: storedUpdate } = storedOptions;
  if (typeof storedUpdate === "object" && hasUpdateRequest(definition)) {
    const ownUpdate = parseStepOptions(definition, "update");

    // The check has only tested the stored method.
    const methods = [storedUpdate.method, ownUpdate.method];
    const [tested, own] = methods.map((method) => method?.toUpperCase());
    if (tested && own && tested !== own) return merged;

    merged.update = { ...storedUpdate, ...ownUpdate };
    if (storedUpdate.merge && !ownUpdate.partial) merged.update.merge = true;
    if (ownUpdate.merge !== undefined) {
      merged.update.partial = ownUpdate.partial;
    }
  }
  return merged;
}

/** Appends the stored `createOnly` props to those that the script declares. */
function mergeCreateOnly(
  definition: AnyDefinition,
  storedNames: string[],
): string[] {
  // The author may have removed a prop since the fix was stored.
  const schema = exportSchema(definition.props, "input");
  const propNames = SchemaCursor.of(schema).fields;
  const addedNames = storedNames.filter((name) => propNames.includes(name));

  const declaredNames = definition.createOnly ?? [];
  return [...declaredNames, ...addedNames];
}

/**
 * Returns the options that a definition declares for a step. Throws if a string
 * is neither a method nor a path.
 */
function parseStepOptions(
  definition: AnyDefinition,
  name: StepName,
): StepOptions<Json> {
  const step = definition[name];
  if (typeof step === "object") return step;
  if (typeof step !== "string") return {};

  if (name === "read" && READ_KEYWORDS.includes(step)) return {};

  const endpoint = parseEndpoint(step);
  if (!endpoint) {
    throw new Error(
      `Invalid \`${name}\`: expected a method, a path or both, such as "PUT /users/{name}"`,
    );
  }
  return endpoint;
}

/** Parses a method, a path or both, such as `PUT /users/{name}`. */
function parseEndpoint(text: string): Partial<Endpoint> | undefined {
  const match = ENDPOINT.exec(text);
  if (!match) return undefined;

  const [, method, path] = match;
  return omitUndefined({ method, path });
}

/**
 * Converts a schema to JSON Schema, and applies `fixes`. Throws if the schema's
 * library cannot export JSON Schema.
 */
function exportSchema(
  schema: Schema | undefined,
  direction: Direction,
  fixes?: Fixes,
  functions?: SchemaFunctions,
): JsonObject | undefined {
  const exported = exportWithFixes(schema, direction, fixes, functions);
  if (schema && !exported) {
    throw new Error(
      "A REST resource needs a schema library that exports JSON Schema",
    );
  }

  return exported;
}
