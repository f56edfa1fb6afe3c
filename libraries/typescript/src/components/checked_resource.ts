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
} from "../protocol/context.ts";
import {
  type Diagnostic,
  DiagnosticsError,
  hasError,
} from "../errors/diagnostics.ts";
import {
  rejectDroppedKeys,
  warnAboutDroppedKeys,
} from "../schema/dropped_keys.ts";
import { exportWithFixes, type Fixes } from "./fixes.ts";
import { toJsonSchema } from "../json_schema.ts";
import { callUpdate, OPTIONAL_METHODS, registerWrapper } from "./lifecycle.ts";
import {
  hasOwnOutputs,
  watchMissingOutputs,
} from "../results/missing_outputs.ts";
import { normalizeId } from "../values/object_id.ts";
import { SchemaCursor } from "../schema/schema_cursor.ts";
import { parseLeniently, parseOutput, toInput } from "../schema/lenient.ts";
import type { PlanType, ResourceMethods } from "./resource.ts";
import { warnOnce } from "../results/results.ts";
import {
  type Check,
  createPropsCheck,
  findViolations,
  parse,
  type Parsed,
  parseProps,
  type Schema,
  type Step,
  toDiagnostic,
  type Violation,
} from "../schema/schema.ts";
import { reportIdOnError } from "../results/storable.ts";
import {
  checkStrippedOutputs,
  findUndeclaredOutputs,
} from "../results/stripped_outputs.ts";
import { unwrapState } from "../results/update_result.ts";
import { selectNewIssues, validateKnown } from "../schema/validation.ts";
import {
  copyTree,
  getAtPath,
  getChild,
  isContainer,
  isRecord,
  isSameJson,
} from "../values/values.ts";
import { joinProps, joinSensitive, takeDiagnostics } from "../protocol/wire.ts";
import { getDefinition, isOptionalField } from "../schema/zod_structure.ts";

/** The methods of a resource, after the constructor has checked their types. */
// deno-lint-ignore no-explicit-any
export type AnyResource = ResourceMethods<any, any, any>;

/** As the state from `read`, keeps the stored one without transforming it again. */
export const STORED_STATE: unique symbol = Symbol("stored state");

/** Marks a result of `create` whose ID the library has generated. */
export const RANDOM_ID: unique symbol = Symbol("random ID");

/** The result of a resource's method, once its promise has resolved. */
type ResultOf<Name extends keyof AnyResource> = Awaited<
  ReturnType<Required<AnyResource>[Name]>
>;

interface OptionalState {
  state?: unknown;
}

/** The options of {@linkcode createCheckedResource}. */
export interface CheckOptions {
  /** Called lazily, because `denobridge check` passes fixes in `configure`. */
  getFixes: () => Fixes | undefined;
  /** Whether an output may have a value that its enum does not list. */
  acceptsNewEnumValues?: boolean;
  /** Whether a new or changed key that parsing drops fails the plan. */
  refusesLoss?: boolean;
  /** Text to append to the warning about an invalid output. */
  outputAdvice?: string;
  /** Whether an invalid output fails a create. By default, each one does. */
  failsCreate?: (state: unknown, path: Step[]) => boolean;
  /** Whether an update may lack a required prop that the state lacks too. */
  mayStayUnset?: (name: string) => boolean;
}

/** Wraps `methods` so that they receive and return parsed values. */
export function createCheckedResource(
  propsSchema: Schema,
  stateSchema: Schema | undefined,
  methods: AnyResource,
  options: CheckOptions,
): AnyResource {
  const resource = new CheckedResource(
    propsSchema,
    stateSchema,
    methods,
    options,
  );
  const checked: AnyResource = {
    create: resource.create.bind(resource),
    read: resource.read.bind(resource),
    update: resource.update.bind(resource),
    delete: resource.delete.bind(resource),
    // Present even if the script has none, so that invalid props fail the plan
    // before a replacement deletes the object.
    modifyPlan: resource.modifyPlan.bind(resource),
    migrateState: methods.migrateState?.bind(methods),
    list: methods.list?.bind(methods),
    find: methods.find && resource.find.bind(resource),
  };

  // The host supplies the missing methods, so the wrapper must lack them too.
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
  readonly #options: CheckOptions;
  #cachedOutputSchema: SchemaCursor | undefined;
  #readsWriteOnly: boolean | undefined;

  constructor(
    propsSchema: Schema,
    stateSchema: Schema | undefined,
    methods: AnyResource,
    options: CheckOptions,
  ) {
    this.#propsSchema = propsSchema;
    this.#stateSchema = stateSchema;
    this.#methods = methods;
    this.#options = options;
  }

  /** Validates the props, creates the object and parses its state. */
  async create(
    input: unknown,
    context: CreateContext,
  ): Promise<ResultOf<"create"> & OptionalState> {
    const props = await parseProps(this.#propsSchema, input);
    const returned = await this.#methods.create(props, context);

    const { rest, diagnostics } = takeDiagnostics(returned);
    if (!isRecord(rest)) return returned;

    // The object exists now, so the host needs its ID even if parsing throws.
    const { value: state, issues } = await reportIdOnError(
      rest,
      context,
      () => this.#parseNewState(rest.state, context, RANDOM_ID in rest),
    );

    // A failed `create` may return a partial state, so its issues are noise.
    if (hasError(diagnostics)) return { ...rest, state, diagnostics };

    const { failsCreate = () => true } = this.#options;
    const graded = issues.map((issue): Diagnostic => {
      const isFatal = failsCreate(rest.state, getRelativePath(issue));
      return isFatal ? issue : this.#toOutputWarning(issue);
    });
    return { ...rest, state, diagnostics: [...diagnostics, ...graded] };
  }

  /** Validates the props, and looks for an existing object. */
  async find(input: unknown, context: CallContext): Promise<unknown> {
    const props = await parseProps(this.#propsSchema, input);
    return await this.#methods.find(props, context);
  }

  /**
   * Reads the object, and converts its props to the format that users write.
   */
  async read(
    id: string,
    input: unknown,
    context: ReadContext<unknown>,
  ): Promise<ResultOf<"read"> & OptionalState> {
    const storedProps = await this.#parseStoredProps(input);

    // Record the props before and after parsing, so that `toInput` can undo it.
    const counterpart = {
      // The input is `null` after an import, which must not become a prop.
      input: input ?? undefined,
      output: copyTree(storedProps),
    };
    const returned = await this.#methods.read!(id, storedProps, context);

    const { rest } = takeDiagnostics(returned);
    if (!isRecord(rest) || rest.exists === false) return returned;

    const returnedProps = await toInput(
      this.#propsSchema,
      rest.props,
      counterpart,
    );

    // Keep the stored props if the script returned none.
    const props = withoutWriteOnly(returnedProps) ?? input;
    const state = rest.state === STORED_STATE
      ? await this.#parseStoredState(context.state)
      : await this.#parseReturnedState(rest.state, context);
    return { ...returned, props, state };
  }

  /** Validates the changed props, updates the object and parses its state. */
  async update(
    id: string,
    nextInput: unknown,
    currentInput: unknown,
    state: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const schema = this.#propsSchema;
    const check = createPropsCheck(schema, nextInput);
    const parsed = await parse(check);
    if (parsed.issues.length > 0) {
      const issues = await findViolations(check);
      await this.#rejectNewIssues(issues, nextInput, currentInput);
    }

    // Any remaining issues are in values that the object already has.
    const nextProps = parsed.issues.length === 0
      ? parsed.value
      : await this.#parseInvalidProps(nextInput, context);
    const currentProps = await this.#parseStoredProps(currentInput);
    const currentState = await this.#parseStoredState(state);

    const update = { id, nextProps, currentProps, currentState };
    const { value, diagnostics } = await callUpdate(
      this.#methods,
      update,
      context,
    );
    if (!hasError(diagnostics)) {
      await this.#checkReturnedId(id, value, parsed.value, context);
    }

    const hasOnlyDiagnostics = diagnostics.length > 0 && value === undefined;
    if (hasOnlyDiagnostics) return { diagnostics };

    const returnedState = await this.#extractState(value);
    const nextState = await this.#parseReturnedState(returnedState, context);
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
    const hasOutputs = hasOwnOutputs(state, props);
    watchMissingOutputs(this.#stateSchema, parsedState, hasOutputs, context);

    return await this.#methods.delete!(id, parsedProps, parsedState, context);
  }

  /** Validates the planned props, then lets the script review the plan. */
  async modifyPlan(
    id: string | null,
    planType: PlanType,
    nextInput: unknown,
    currentInput: unknown,
    state: unknown,
    context: PlanContext,
  ): Promise<ResultOf<"modifyPlan">> {
    const schema = this.#propsSchema;

    // The next props are `null` in a plan that deletes the object.
    if (nextInput !== null) {
      // The request lacks the write-only props, so they count as unknown.
      const unknownPaths = [...context.unknownPaths];
      this.#readsWriteOnly ??= mayReadWriteOnly(schema);
      if (this.#readsWriteOnly) unknownPaths.push(["writeOnly"]);

      const { issues } = await validateKnown(schema, nextInput, unknownPaths);
      await this.#rejectNewIssues(issues, nextInput, currentInput);

      if (this.#options.refusesLoss) {
        await rejectDroppedKeys(
          schema,
          nextInput,
          currentInput,
          context.unknownPaths,
        );
      }
      await warnAboutDroppedKeys(schema, nextInput, context);
    }
    if (!this.#methods.modifyPlan) return;

    const nextProps = await this.#parseStoredProps(nextInput);
    const currentProps = await this.#parseStoredProps(currentInput);

    // Record the props before and after parsing, so that `toInput` can undo it.
    const counterpart = { input: nextInput, output: copyTree(nextProps) };
    const currentState = await this.#parseStoredState(state);

    const changes = await this.#methods.modifyPlan(
      id,
      planType,
      nextProps,
      currentProps,
      currentState,
      context,
    );
    if (changes?.plannedState) {
      const { plannedState } = changes;
      warnOnce(
        findUndeclaredOutputs(this.#outputSchema, plannedState),
        context,
      );
    }
    if (!changes?.modifiedProps) return changes;

    // A script plans no change by returning the current props.
    const { modifiedProps } = changes;
    if (isSameJson(modifiedProps, currentProps)) {
      return { ...changes, modifiedProps: currentInput };
    }

    const modifiedInput = await toInput(schema, modifiedProps, counterpart);
    return { ...changes, modifiedProps: modifiedInput };
  }

  /** The JSON Schema of the state, with its fixes. Computed on first use. */
  get #outputSchema(): SchemaCursor {
    if (this.#cachedOutputSchema === undefined) {
      const fixes = this.#options.getFixes();
      const exported = exportWithFixes(this.#stateSchema, "output", fixes);
      this.#cachedOutputSchema = SchemaCursor.of(exported);
    }
    return this.#cachedOutputSchema;
  }

  /** Throws a `DiagnosticsError` with the `issues` that the next props introduce. */
  async #rejectNewIssues(
    issues: Violation[],
    nextProps: unknown,
    currentProps: unknown,
  ): Promise<void> {
    const staysUnset = ({ path: [name] }: Violation): boolean => {
      const value = getChild(nextProps, name) ?? getChild(currentProps, name);
      if (!currentProps || value != null || name === "writeOnly") return false;

      return this.#options.mayStayUnset?.(String(name)) ?? false;
    };

    const relevant = issues.filter((issue) => !staysUnset(issue));
    const added = await selectNewIssues(
      this.#propsSchema,
      relevant,
      nextProps,
      currentProps,
    );
    if (added.length === 0) return;

    throw new DiagnosticsError(
      added.map((issue) => toDiagnostic(issue, "props")),
    );
  }

  /** Parses stored props, if there are any. Never fails. */
  async #parseStoredProps(props: unknown): Promise<unknown> {
    if (!props) return props;
    return await parseLeniently(this.#propsSchema, props);
  }

  /** Parses a stored state without applying its transforms again. */
  async #parseStoredState(state: unknown): Promise<unknown> {
    if (!this.#stateSchema || !state) return state;
    return await parseOutput(this.#stateSchema, state);
  }

  /** Parses invalid props leniently, and keeps their write-only props. */
  async #parseInvalidProps(
    input: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const group = getDefinition(this.#propsSchema)?.shape?.writeOnly;
    const emptyGroup = group && !isOptionalField(group) ? {} : undefined;
    const completed = joinProps(input, context.writeOnly ?? emptyGroup);
    const props = await this.#parseStoredProps(completed);

    // Lenient parsing drops the write-only props unless the schema has them.
    const schemaHasWriteOnly = declaresWriteOnly(this.#propsSchema);
    const droppedProps = schemaHasWriteOnly ? undefined : context.writeOnly;
    return joinProps(props, droppedProps);
  }

  /** Parses a state that a method returned, and drops the accepted issues. */
  async #parseNewState(
    state: unknown,
    context: CallContext,
    lacksId = false,
  ): Promise<Parsed> {
    const stateSchema = this.#stateSchema;
    const parsed = await parseState(stateSchema, state);
    if (stateSchema) {
      checkStrippedOutputs(stateSchema, state, parsed.value, context, lacksId);
    }
    if (!this.#options.acceptsNewEnumValues) return parsed;

    const issues = parsed.issues.filter((issue) => {
      const path = getRelativePath(issue);
      const schema = path.reduce(
        (parent, key) => parent.child(key),
        this.#outputSchema,
      );
      return !hasUnlistedValue(schema, getAtPath(state, path));
    });
    return { ...parsed, issues };
  }

  /** Parses the state of an existing object, and reports issues as warnings. */
  async #parseReturnedState(
    state: unknown,
    context: CallContext,
  ): Promise<unknown> {
    const { value, issues } = await this.#parseNewState(state, context);

    for (const issue of issues) {
      // An output that the server never returns is expected to be missing.
      const path = getRelativePath(issue);
      if (isUnreadable(this.#outputSchema, state, path)) continue;

      const { summary, detail, propPath } = this.#toOutputWarning(issue);
      context.warn(summary, detail, propPath);
    }

    return value;
  }

  /** Converts the issue of an output to a warning. The host matches its summary. */
  #toOutputWarning(issue: Diagnostic): Diagnostic {
    const { outputAdvice } = this.#options;
    const detail = outputAdvice
      ? `${issue.detail}\n\n${outputAdvice}`
      : issue.detail;

    return { ...issue, severity: "warning", detail };
  }

  /** Returns the state in the result of `update`, without the object's ID. */
  async #extractState(result: unknown): Promise<unknown> {
    const state = await unwrapState(this.#stateSchema, result);
    if (!this.#stateSchema || !isRecord(state)) return state;

    const { id, ...outputs } = state;
    const isOutput = this.#outputSchema.fields.includes("id");
    if (id === undefined || isOutput) return state;

    // A transform may read the ID, so remove it only for a strict schema.
    const withId = await parseState(this.#stateSchema, state);
    if (withId.issues.length === 0) return state;

    const withoutId = await parseState(this.#stateSchema, outputs);
    return withoutId.issues.length < withId.issues.length ? outputs : state;
  }

  /** Whether `id` is one of the resource's outputs. */
  async #hasIdOutput(state: unknown): Promise<boolean> {
    if (this.#outputSchema.fields.includes("id")) return true;
    if (!this.#stateSchema) return false;

    // The JSON Schema may not list every field, so check if parsing keeps `id`.
    const { value } = await parseState(this.#stateSchema, state);
    return getChild(value, "id") !== undefined;
  }

  /**
   * Reports a new `id` from `update`, because an ID cannot change. Throws if
   * the old ID no longer exists, and warns otherwise.
   */
  async #checkReturnedId(
    id: string,
    state: unknown,
    props: unknown,
    context: CallContext,
  ): Promise<void> {
    const returnedId = normalizeId(getChild(state, "id")) ?? id;
    if (returnedId === id) return;

    // An output named `id` is ordinary state, and may differ from the ID.
    if (await this.#hasIdOutput(state)) return;

    const problem =
      `"update" returned the ID "${returnedId}", but the ID "${id}" cannot change.`;

    const readContext = { ...context, state };
    const readResult = await this.#methods.read?.(id, props, readContext);
    const isLost = getChild(readResult, "exists") === false;
    if (isLost) throw createChangedIdError(problem, returnedId);

    const hint = "hint: do not return `id`, or declare it in the state schema";
    context.warn("The returned ID was not stored", `${problem}\n\n${hint}`);
  }
}

/** Creates the error for an update that has moved the object to `newId`. */
function createChangedIdError(
  problem: string,
  newId: string,
): DiagnosticsError {
  return new DiagnosticsError([{
    severity: "error",
    summary: "The object's ID has changed",
    detail:
      `${problem} The state now refers to an object that does not exist.\n\n` +
      `hint: remove the resource from the state and import it with the ID "${newId}". ` +
      "To rename objects in place, use an ID that never changes, or find them by the stored name. " +
      'To delete and recreate them instead, mark the props that form the ID "x-replaces"',
  }]);
}

/**
 * Parses a state that a method returned. If it is invalid or the schema throws,
 * returns the leniently parsed state together with the issues.
 */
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
    parsed = { value, issues: [createParseDiagnostic(error)] };
  }
  if (parsed.issues.length === 0) return parsed;

  // Lenient parsing drops the secrets unless the schema declares them.
  const lenientState = await parseLeniently(schema, value);
  const parsedSecrets = getChild(lenientState, "sensitive");
  const secrets = parsedSecrets ?? getChild(value, "sensitive");

  return { value: joinSensitive(lenientState, secrets), issues: parsed.issues };
}

/** Creates the diagnostic for an error that the state schema has thrown. */
function createParseDiagnostic(error: unknown): Diagnostic {
  return {
    severity: "error",
    summary: "Failed to parse the state",
    detail: `${error}`,
  };
}

/**
 * Whether `value` holds, at any depth, a value that has the type of its enum but
 * is not listed in it.
 */
function hasUnlistedValue(schema: SchemaCursor, value: unknown): boolean {
  if (isContainer(value)) {
    return Object.entries(value).some(([key, child]) =>
      hasUnlistedValue(schema.child(key), child)
    );
  }

  const { choices = [] } = schema;
  const hasType = choices.some((choice) => typeof choice === typeof value);
  return hasType && !choices.includes(value);
}

/**
 * Whether `read` cannot return the value at `path`, because it or one of its
 * parents is marked `x-unreadable`.
 */
function isUnreadable(
  cursor: SchemaCursor,
  value: unknown,
  path: Step[],
): boolean {
  if (cursor.is("x-unreadable")) return true;

  // Walk down to the value, checking each parent on the way.
  const [key, ...rest] = path;
  if (key !== undefined) {
    return isUnreadable(cursor.child(key), getChild(value, key), rest);
  }
  if (value != null) return false;

  // A missing object is unreadable if all of its required fields are.
  const requiredFields = cursor.fields.filter((field) =>
    cursor.requires(field)
  );
  if (requiredFields.length === 0) return false;

  return requiredFields.every((field) =>
    isUnreadable(cursor.child(field), undefined, [])
  );
}

/** Returns the path of an issue without its root, `props` or `state`. */
function getRelativePath(issue: Diagnostic): Step[] {
  const path = issue.propPath ?? [];
  return path.slice(1);
}

/** Whether a Zod object schema has a `writeOnly` field. */
function declaresWriteOnly(schema: Schema): boolean {
  const shape = getDefinition(schema)?.shape;
  return shape?.writeOnly !== undefined;
}

/** Whether a schema of any library has a `writeOnly` field, or may have one. */
function mayReadWriteOnly(schema: Schema): boolean {
  if (getDefinition(schema)?.shape) return declaresWriteOnly(schema);

  const { fields } = SchemaCursor.of(toJsonSchema(schema, "input"));
  return fields.length === 0 || fields.includes("writeOnly");
}

/** Returns the props without their `writeOnly` group. */
function withoutWriteOnly(props: unknown): unknown {
  if (!isRecord(props)) return props;

  const { writeOnly: _, ...rest } = props;
  return rest;
}
