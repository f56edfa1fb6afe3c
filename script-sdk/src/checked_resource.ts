/**
 * Applies a resource's schemas to its methods. Props that the user wrote are
 * validated. Stored values and server responses are parsed leniently.
 *
 * @module
 */

import type { CallContext, PlanContext } from "./context.ts";
import {
  type Diagnostic,
  DiagnosticsError,
  hasError,
  isRecord,
} from "./diagnostics.ts";
import { addKeywordsWithSensitive, type Fixes } from "./fixes.ts";
import { jsonSchema } from "./json_schema.ts";
import { OPTIONAL_METHODS, wrapping } from "./lifecycle.ts";
import { storedId } from "./object_id.ts";
import { SchemaCursor } from "./schema_cursor.ts";
import { parseLeniently, parseOutput, toInput } from "./lenient.ts";
import type { ResourceMethods } from "./resource.ts";
import {
  parse,
  parseAll,
  type Parsed,
  propsCheck,
  type Schema,
} from "./schema.ts";
import { keepingId } from "./storable.ts";
import { childOf, isContainer, sameJson } from "./values.ts";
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

/** Returns the schema of the outputs, with the keywords from `fixes`. */
function outputCursor(
  stateSchema: Schema | undefined,
  fixes: Fixes | undefined,
): SchemaCursor {
  const exported = stateSchema && jsonSchema(stateSchema, "output");
  addKeywordsWithSensitive(exported, fixes);

  return SchemaCursor.of(exported);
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
  const storedProps = (props: unknown) =>
    props && parseLeniently(propsSchema, props);
  const storedState = (state: unknown) =>
    stateSchema && state ? parseOutput(stateSchema, state) : state;
  let cursor: SchemaCursor | undefined;
  const outputs = (): SchemaCursor =>
    cursor ??= outputCursor(stateSchema, fixes());
  const observedState = async (state: unknown, context: CallContext) => {
    const { value, issues } = await parseState(stateSchema, state);
    for (const { summary, detail, propPath } of issues) {
      if (isUnreadable(outputs(), state, propPath?.slice(1) ?? [])) continue;
      context.warn(summary, detail, propPath);
    }
    return value;
  };
  /** Handles an `id` from `update` that is not an output. */
  const checkId = async (
    id: string,
    state: unknown,
    props: unknown,
    context: CallContext,
  ): Promise<void> => {
    const returned = storedId(childOf(state, "id")) ?? id;
    if (returned === id || outputs().fields.includes("id")) return;
    const isOutput = childOf(
      (await parseState(stateSchema, state)).value,
      "id",
    );
    if (stateSchema && isOutput !== undefined) return;
    const found = await methods.read?.(id, props, { ...context, state });
    const problem =
      `"update" returned the ID "${returned}", but the ID "${id}" cannot change.`;
    if (childOf(found, "exists") !== false) {
      const hint =
        "hint: do not return `id`, or declare it in the state schema";
      return context.warn(
        "The returned ID was not stored",
        `${problem}\n\n${hint}`,
      );
    }
    throw new DiagnosticsError([{
      severity: "error",
      summary: "The object's ID has changed",
      detail:
        `${problem} The state now refers to an object that does not exist.\n\n` +
        `hint: remove the resource from the state and import it with the ID "${returned}". ` +
        `Mark the props that form the ID "x-replaces"`,
    }]);
  };
  const checked: AnyResource = {
    async create(props, context) {
      const [next] = await parseAll([propsCheck(propsSchema, props)]);
      const returned = await methods.create(next, context);
      const { rest, diagnostics } = takeDiagnostics(returned);
      if (!isRecord(rest)) return returned;
      // The object exists, so its ID is returned whatever its state.
      const { value, issues } = await keepingId(
        rest,
        context,
        () => parseState(stateSchema, rest.state),
      );
      const all = hasError(diagnostics)
        ? diagnostics
        : [...diagnostics, ...issues];
      return { ...rest, state: value, diagnostics: all };
    },
    async read(id, input, context) {
      const output = await storedProps(input);
      const known = { input: input ?? undefined, output: snapshot(output) };
      const returned = await methods.read!(id, output, context);
      const { rest } = takeDiagnostics(returned);
      if (!isRecord(rest) || rest.exists === false) return returned;
      const props = await toInput(propsSchema, rest.props, known);
      return {
        ...returned,
        props: withoutWriteOnly(props) ?? input,
        state: await observedState(rest.state, context),
      };
    },
    async update(id, next, current, state, context) {
      const parsed = await parse(propsCheck(propsSchema, next));
      await rejectNewIssues(propsSchema, parsed.issues, next, current);
      const returned = await methods.update!(
        id,
        parsed.issues.length === 0 ? parsed.value : joinProps(
          await storedProps(next),
          declaresWriteOnly(propsSchema) ? undefined : context.writeOnly,
        ),
        await storedProps(current),
        await storedState(state),
        context,
      );
      const { value, diagnostics } = takeValue(returned, "state");
      if (!hasError(diagnostics)) {
        await checkId(id, value, parsed.value, context);
      }
      if (diagnostics.length === 0) return observedState(value, context);
      if (value === undefined) return returned;
      return { state: await observedState(value, context), diagnostics };
    },
    delete: async (id, props, state, context) =>
      methods.delete!(
        id,
        await storedProps(props),
        await storedState(state),
        context,
      ),
    // Always present: a replacement must fail before it deletes the object.
    async modifyPlan(id, planType, next, current, state, context) {
      if (next !== null) {
        const issues = await planIssues(propsSchema, next, context);
        await rejectNewIssues(propsSchema, issues, next, current);
      }
      if (!methods.modifyPlan) return;
      const nextProps = await storedProps(next);
      const currentProps = await storedProps(current);
      const known = { input: next, output: snapshot(nextProps) };
      const changes = await methods.modifyPlan(
        id,
        planType,
        nextProps,
        currentProps,
        await storedState(state),
        context,
      );
      if (!changes?.modifiedProps) return changes;
      const modifiedProps = sameJson(changes.modifiedProps, currentProps)
        ? current
        : await toInput(propsSchema, changes.modifiedProps, known);
      return { ...changes, modifiedProps };
    },
    migrateState: methods.migrateState?.bind(methods),
    list: methods.list?.bind(methods),
  };

  // The wrapper must lack the same methods as the script.
  for (const name of OPTIONAL_METHODS) {
    if (!methods[name]) delete checked[name];
  }
  return wrapping(methods, checked);
}

/** Parses a returned state as far as possible, and returns its issues. */
async function parseState(
  schema: Schema | undefined,
  value: unknown,
): Promise<Parsed> {
  if (!schema) return { value, issues: [] };
  const { issues, value: parsed } = await parse(
    { schema, value, root: "state", reserved: "sensitive" },
  ).catch((error): Parsed => {
    const summary = "Failed to parse the state";
    return {
      value,
      issues: [{ severity: "error", summary, detail: `${error}` }],
    };
  });
  if (issues.length === 0) return { value: parsed, issues };
  const lenient = await parseLeniently(schema, value);
  const sensitive = childOf(lenient, "sensitive") ??
    childOf(value, "sensitive");
  return { value: joinSensitive(lenient, sensitive), issues };
}

/** Whether `read` cannot return the value at `path`, or any that it lacks. */
function isUnreadable(
  cursor: SchemaCursor,
  value: unknown,
  [key, ...rest]: (string | number)[],
): boolean {
  if (cursor.is("x-unreadable")) return true;
  if (key !== undefined) {
    return isUnreadable(cursor.child(key), childOf(value, key), rest);
  }
  const required = cursor.fields.filter((field) => cursor.requires(field));
  return value == null && required.length > 0 &&
    required.every((field) => isUnreadable(cursor.child(field), undefined, []));
}

/** The issues that are certain without unknown values and write-only props. */
async function planIssues(
  schema: Schema,
  props: unknown,
  { unknownPaths }: PlanContext,
): Promise<Diagnostic[]> {
  const check = { ...propsCheck(schema, props), unknown: unknownPaths };
  // A transform may need something that only exists during the apply.
  const { issues } = await parse(check).catch(() => ({ issues: [] }));
  const def = definitionOf(schema);
  const isComplete = unknownPaths.length === 0 && !declaresWriteOnly(schema);
  if (def?.shape && isComplete) return issues;
  // A refinement of the whole object may depend on the missing values, whichever
  // field it blames. Keep the issues of complete fields that are invalid alone.
  const certain: Diagnostic[] = [];
  for (const issue of issues) {
    const name = issue.propPath?.[1] ?? "writeOnly";
    if (
      name === "writeOnly" || unknownPaths.some(([first]) => first === name)
    ) continue;
    const field = def?.shape?.[name];
    const alone = field &&
      await parse({ schema: field, value: childOf(props, name) });
    if (alone?.issues.length !== 0) certain.push(issue);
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
  const before = await parse(propsCheck(schema, stored)).catch(() => undefined);
  const fresh = issues.filter((issue) => {
    const path = issue.propPath?.slice(1) ?? [];
    const value = path.reduce(childOf, current);
    const isStored = value !== undefined &&
      sameJson(value, path.reduce(childOf, next));
    return !isStored || !before?.issues.some((old) => sameJson(old, issue));
  });
  if (fresh.length > 0) throw new DiagnosticsError(fresh);
}

function declaresWriteOnly(schema: Schema): boolean {
  return definitionOf(schema)?.shape?.writeOnly !== undefined;
}

function withoutWriteOnly(props: unknown): unknown {
  if (!isRecord(props)) return props;
  const { writeOnly: _, ...rest } = props;
  return rest;
}

/** A copy to compare with later, because a method may modify its arguments. */
function snapshot(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snapshot);
  if (!isContainer(value)) return value;
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, child]) => [key, snapshot(child)]),
  );
}
