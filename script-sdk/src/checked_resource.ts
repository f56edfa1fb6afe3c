/**
 * Applies a resource's schemas to its methods. Props that the user wrote are
 * validated. Stored values and server responses are parsed leniently.
 *
 * @module
 */

import type {
  CallContext,
  CreateContext,
  PlanContext,
  ReadContext,
} from "./context.ts";
import {
  type Diagnostic,
  DiagnosticsError,
  hasError,
  isRecord,
} from "./diagnostics.ts";
import { exportWithFixes, type Fixes } from "./fixes.ts";
import { OPTIONAL_METHODS, registerWrapper } from "./lifecycle.ts";
import { storedId } from "./object_id.ts";
import { SchemaCursor } from "./schema_cursor.ts";
import { parseLeniently, parseOutput, toInput } from "./lenient.ts";
import type { PlanType, ResourceMethods } from "./resource.ts";
import {
  type Check,
  parse,
  type Parsed,
  parseOrThrow,
  propsCheck,
  type Schema,
  type Step,
} from "./schema.ts";
import { reportIdOnError } from "./storable.ts";
import {
  childOf,
  isContainer,
  mapValues,
  sameJson,
  valueAt,
} from "./values.ts";
import {
  joinProps,
  joinSensitive,
  takeDiagnostics,
  takeValue,
} from "./wire.ts";
import { definitionOf } from "./zod_structure.ts";

/** The methods of a resource, after the constructor has checked their types. */
// deno-lint-ignore no-explicit-any
export type AnyResource = ResourceMethods<any, any, any>;

/** The result of a resource's method, once its promise has resolved. */
type ResultOf<Name extends keyof AnyResource> = Awaited<
  ReturnType<Required<AnyResource>[Name]>
>;

interface OptionalState {
  state?: unknown;
}

/**
 * Wraps `methods` so that they receive and return parsed values. `fixes` is a
 * function because `denobridge check` passes its candidates in `configure`.
 */
export function checkedResource(
  propsSchema: Schema,
  stateSchema: Schema | undefined,
  methods: AnyResource,
  fixes: () => Fixes | undefined,
): AnyResource {
  const resource = new CheckedResource(
    propsSchema,
    stateSchema,
    methods,
    fixes,
  );
  const checked: AnyResource = {
    create: resource.create.bind(resource),
    read: resource.read.bind(resource),
    update: resource.update.bind(resource),
    delete: resource.delete.bind(resource),
    // Always present: a replacement must fail before it deletes the object.
    modifyPlan: resource.modifyPlan.bind(resource),
    migrateState: methods.migrateState?.bind(methods),
    list: methods.list?.bind(methods),
  };

  // The wrapper must lack the same methods as the script.
  for (const name of OPTIONAL_METHODS) {
    if (!methods[name]) delete checked[name];
  }

  return registerWrapper(methods, checked);
}

/** Calls a script's methods, and parses their arguments and results. */
class CheckedResource {
  readonly #propsSchema: Schema;
  readonly #stateSchema: Schema | undefined;
  readonly #methods: AnyResource;
  readonly #getFixes: () => Fixes | undefined;
  #outputCursor: SchemaCursor | undefined;

  constructor(
    propsSchema: Schema,
    stateSchema: Schema | undefined,
    methods: AnyResource,
    getFixes: () => Fixes | undefined,
  ) {
    this.#propsSchema = propsSchema;
    this.#stateSchema = stateSchema;
    this.#methods = methods;
    this.#getFixes = getFixes;
  }

  /** Validates the props, creates the object and parses its state. */
  async create(
    input: unknown,
    context: CreateContext,
  ): Promise<ResultOf<"create"> & OptionalState> {
    const props = await parseOrThrow(propsCheck(this.#propsSchema, input));
    const returned = await this.#methods.create(props, context);

    const { rest, diagnostics } = takeDiagnostics(returned);
    if (!isRecord(rest)) return returned;

    // The object exists, so its ID is returned whatever its state.
    const { value: state, issues } = await reportIdOnError(
      rest,
      context,
      () => parseState(this.#stateSchema, rest.state),
    );

    if (hasError(diagnostics)) return { ...rest, state, diagnostics };
    return { ...rest, state, diagnostics: [...diagnostics, ...issues] };
  }

  /**
   * Reads the object, and converts its props to the format that users write.
   */
  async read(
    id: string,
    input: unknown,
    context: ReadContext<unknown>,
  ): Promise<ResultOf<"read"> & OptionalState> {
    const output = await this.#parseStoredProps(input);
    const known = { input: input ?? undefined, output: snapshot(output) };
    const returned = await this.#methods.read!(id, output, context);

    const { rest } = takeDiagnostics(returned);
    if (!isRecord(rest) || rest.exists === false) return returned;

    const props = await toInput(this.#propsSchema, rest.props, known);
    const state = await this.#parseReturnedState(rest.state, context);
    return { ...returned, props: withoutWriteOnly(props) ?? input, state };
  }

  /** Validates the changed props, updates the object and parses its state. */
  async update(
    id: string,
    next: unknown,
    current: unknown,
    state: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const parsed = await parse(propsCheck(this.#propsSchema, next));
    await rejectNewIssues(this.#propsSchema, parsed.issues, next, current);

    let nextProps = parsed.value;
    if (parsed.issues.length > 0) {
      nextProps = await this.#parseInvalidProps(next, context);
    }

    const returned = await this.#methods.update!(
      id,
      nextProps,
      await this.#parseStoredProps(current),
      await this.#parseStoredState(state),
      context,
    );

    const { value, diagnostics } = takeValue(returned, "state");
    if (!hasError(diagnostics)) {
      await this.#checkReturnedId(id, value, parsed.value, context);
    }
    if (diagnostics.length > 0 && value === undefined) return returned;

    const nextState = await this.#parseReturnedState(value, context);
    if (diagnostics.length === 0) return nextState;
    return { state: nextState, diagnostics };
  }

  /** Deletes the object, even if its stored values are no longer valid. */
  async delete(
    id: string,
    props: unknown,
    state: unknown,
    context: CallContext,
  ): Promise<ResultOf<"delete">> {
    const parsedProps = await this.#parseStoredProps(props);
    const parsedState = await this.#parseStoredState(state);

    return await this.#methods.delete!(id, parsedProps, parsedState, context);
  }

  /** Validates the planned props, then lets the script review the plan. */
  async modifyPlan(
    id: string | null,
    planType: PlanType,
    next: unknown,
    current: unknown,
    state: unknown,
    context: PlanContext,
  ): Promise<ResultOf<"modifyPlan">> {
    const schema = this.#propsSchema;
    if (next !== null) {
      const issues = await planIssues(schema, next, context);
      await rejectNewIssues(schema, issues, next, current);
    }
    if (!this.#methods.modifyPlan) return;

    const nextProps = await this.#parseStoredProps(next);
    const currentProps = await this.#parseStoredProps(current);
    const known = { input: next, output: snapshot(nextProps) };
    const changes = await this.#methods.modifyPlan(
      id,
      planType,
      nextProps,
      currentProps,
      await this.#parseStoredState(state),
      context,
    );
    if (!changes?.modifiedProps) return changes;

    if (sameJson(changes.modifiedProps, currentProps)) {
      return { ...changes, modifiedProps: current };
    }

    const modifiedProps = await toInput(schema, changes.modifiedProps, known);
    return { ...changes, modifiedProps };
  }

  /** The schema of the outputs, which is exported on first use. */
  get #outputs(): SchemaCursor {
    if (this.#outputCursor === undefined) {
      const fixes = this.#getFixes();
      const exported = exportWithFixes(this.#stateSchema, "output", fixes);
      this.#outputCursor = SchemaCursor.of(exported);
    }
    return this.#outputCursor;
  }

  async #parseStoredProps(props: unknown): Promise<unknown> {
    if (!props) return props;
    return await parseLeniently(this.#propsSchema, props);
  }

  async #parseStoredState(state: unknown): Promise<unknown> {
    if (!this.#stateSchema || !state) return state;
    return await parseOutput(this.#stateSchema, state);
  }

  /** Parses new props whose only invalid values are already stored. */
  async #parseInvalidProps(
    input: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const props = await this.#parseStoredProps(input);

    // Lenient parsing drops the write-only props unless the schema has them.
    const isDeclared = declaresWriteOnly(this.#propsSchema);
    return joinProps(props, isDeclared ? undefined : context.writeOnly);
  }

  /** Parses the state of an existing object, and reports issues as warnings. */
  async #parseReturnedState(
    state: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const { value, issues } = await parseState(this.#stateSchema, state);

    for (const issue of issues) {
      if (isUnreadable(this.#outputs, state, relativePath(issue))) continue;
      context.warn(issue.summary, issue.detail, issue.propPath);
    }

    return value;
  }

  /** Whether `id` is one of the resource's outputs. */
  async #hasIdOutput(state: unknown): Promise<boolean> {
    if (this.#outputs.fields.includes("id")) return true;
    if (!this.#stateSchema) return false;

    const { value } = await parseState(this.#stateSchema, state);
    return childOf(value, "id") !== undefined;
  }

  /** Reports a new `id` from `update`, because an object's ID cannot change. */
  async #checkReturnedId(
    id: string,
    state: unknown,
    props: unknown,
    context: CallContext,
  ): Promise<void> {
    const returnedId = storedId(childOf(state, "id")) ?? id;
    if (returnedId === id) return;
    if (await this.#hasIdOutput(state)) return;

    const problem =
      `"update" returned the ID "${returnedId}", but the ID "${id}" cannot change.`;

    const found = await this.#methods.read?.(id, props, { ...context, state });
    if (childOf(found, "exists") === false) {
      throw new DiagnosticsError([{
        severity: "error",
        summary: "The object's ID has changed",
        detail:
          `${problem} The state now refers to an object that does not exist.\n\n` +
          `hint: remove the resource from the state and import it with the ID "${returnedId}". ` +
          `Mark the props that form the ID "x-replaces"`,
      }]);
    }

    const hint = "hint: do not return `id`, or declare it in the state schema";
    context.warn("The returned ID was not stored", `${problem}\n\n${hint}`);
  }
}

/** Parses a returned state as far as possible, and returns its issues. */
async function parseState(
  schema: Schema | undefined,
  value: unknown,
): Promise<Parsed> {
  if (!schema) return { value, issues: [] };

  const check: Check = { schema, value, root: "state", reserved: "sensitive" };
  let parsed: Parsed;
  try {
    parsed = await parse(check);
  } catch (error) {
    parsed = { value, issues: [unparsableState(error)] };
  }
  if (parsed.issues.length === 0) return parsed;

  // Lenient parsing drops the secrets unless the schema declares them.
  const lenient = await parseLeniently(schema, value);
  const secrets = childOf(lenient, "sensitive") ?? childOf(value, "sensitive");
  return { value: joinSensitive(lenient, secrets), issues: parsed.issues };
}

function unparsableState(error: unknown): Diagnostic {
  return {
    severity: "error",
    summary: "Failed to parse the state",
    detail: `${error}`,
  };
}

/** Whether `read` cannot return the value at `path`, or any that it lacks. */
function isUnreadable(
  cursor: SchemaCursor,
  value: unknown,
  path: Step[],
): boolean {
  if (cursor.is("x-unreadable")) return true;

  const [key, ...rest] = path;
  if (key !== undefined) {
    return isUnreadable(cursor.child(key), childOf(value, key), rest);
  }
  if (value != null) return false;

  // A missing object is unreadable if all of its required fields are.
  const required = cursor.fields.filter((field) => cursor.requires(field));
  if (required.length === 0) return false;

  return required.every((field) =>
    isUnreadable(cursor.child(field), undefined, [])
  );
}

/** Returns the issues that do not depend on unknown or write-only props. */
async function planIssues(
  schema: Schema,
  props: unknown,
  { unknownPaths }: PlanContext,
): Promise<Diagnostic[]> {
  // A transform may need something that only exists during the apply.
  const check = { ...propsCheck(schema, props), unknown: unknownPaths };
  const issues = await issuesUnlessThrown(check);

  const shape = definitionOf(schema)?.shape;
  const isComplete = unknownPaths.length === 0 && !declaresWriteOnly(schema);
  if (shape && isComplete) return issues;

  // A refinement of the whole object may depend on the missing values, whichever
  // field it blames. Keep the issues of complete fields that are invalid alone.
  const certain: Diagnostic[] = [];
  for (const issue of issues) {
    const [name] = relativePath(issue);
    if (name === undefined || name === "writeOnly") continue;
    if (unknownPaths.some((path) => path[0] === name)) continue;

    const field = shape?.[name];
    if (field) {
      const alone = await parse({ schema: field, value: childOf(props, name) });
      if (alone.issues.length === 0) continue;
    }
    certain.push(issue);
  }

  return certain;
}

/**
 * Throws `issues`, except those of values that the object already has. Such a
 * value can come from the server, for example through `ignore_changes`.
 */
async function rejectNewIssues(
  schema: Schema,
  issues: Diagnostic[],
  next: unknown,
  current: unknown,
): Promise<void> {
  if (issues.length === 0) return;

  const stored = joinProps(current, childOf(next, "writeOnly"));
  const oldIssues = await issuesUnlessThrown(propsCheck(schema, stored));

  const newIssues: Diagnostic[] = [];
  for (const issue of issues) {
    const path = relativePath(issue);
    const oldValue = valueAt(current, path);
    const isUnchanged = oldValue !== undefined &&
      sameJson(oldValue, valueAt(next, path));

    if (isUnchanged && oldIssues.some((old) => sameJson(old, issue))) continue;
    newIssues.push(issue);
  }

  if (newIssues.length > 0) throw new DiagnosticsError(newIssues);
}

/** Returns the issues of a value, or none if the schema throws. */
async function issuesUnlessThrown(check: Check): Promise<Diagnostic[]> {
  try {
    const { issues } = await parse(check);
    return issues;
  } catch {
    return [];
  }
}

/** Returns the path of an issue without its root, `props` or `state`. */
function relativePath(issue: Diagnostic): Step[] {
  return issue.propPath?.slice(1) ?? [];
}

function declaresWriteOnly(schema: Schema): boolean {
  const shape = definitionOf(schema)?.shape;
  return shape?.writeOnly !== undefined;
}

function withoutWriteOnly(props: unknown): unknown {
  if (!isRecord(props)) return props;

  const { writeOnly: _, ...rest } = props;
  return rest;
}

/** Copies a value to compare with later, because a method may modify it. */
function snapshot(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snapshot);
  if (!isContainer(value)) return value;

  return mapValues(value, snapshot);
}
