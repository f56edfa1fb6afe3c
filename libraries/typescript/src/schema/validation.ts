/**
 * Validates planned values, of which some may be unknown. Also implements the
 * `validate` method, through which a schema library overrules its own export.
 *
 * @module
 */

import { runObjectRules } from "./object_rules.ts";
import {
  createPropsCheck,
  findViolations,
  formatViolation,
  type Schema,
  type Violation,
} from "./schema.ts";
import {
  getAtPath,
  getChild,
  groupByFirstStep,
  isSameJson,
  type Path,
  type PlainObject,
} from "../values/values.ts";
import { joinProps } from "../protocol/wire.ts";
import {
  type Definition,
  describesContainer,
  getChildSchema,
  getDeclaredFields,
  getDefinition,
  getDelegate,
  isOptionalField,
} from "./zod_structure.ts";

/** The result of validating a planned value. */
export interface Verdict {
  /** The issues that no unknown value can resolve. */
  issues: Violation[];
  unchecked: Unchecked[];
}

/** A value that the schema could not decide on. */
interface Unchecked {
  path: Path;
  /** The error that the schema threw. */
  error?: unknown;
  /** Whether the value's fields and elements were validated. */
  isShallow?: boolean;
}

/**
 * Stands for an unknown value. Unlike `null`, it matches no JSON type, so the
 * libraries skip the refinements of the objects that contain it.
 */
const UNKNOWN = Symbol("unknown");

/** Responds to a `validate` request for props or search criteria. */
export async function validateProps(
  schema: Schema,
  params: PlainObject,
): Promise<PlainObject> {
  const props = joinProps(params.props ?? {}, params.writeOnlyProps);
  const unknownPaths = (params.unknownPaths ?? []) as Path[];

  const verdict = await validateKnown(schema, props, unknownPaths);
  const issues = await selectNewIssues(
    schema,
    verdict.issues,
    props,
    params.currentProps,
  );
  return toValidateResponse({ ...verdict, issues });
}

/** Converts a verdict to the response to `validate`. */
export function toValidateResponse(verdict: Verdict): PlainObject {
  // The host reports a missing permission, or retries once it has the grants.
  for (const { error } of verdict.unchecked) {
    if (error instanceof Deno.errors.NotCapable) throw error;
  }

  return {
    issues: verdict.issues.map((issue) => ({
      path: issue.path,
      message: formatViolation(issue),
    })),
    unchecked: verdict.unchecked.map(({ path, isShallow = false }) => ({
      path,
      shallow: isShallow,
    })),
  };
}

/**
 * Validates the known parts of the value at `path`. `unknownPaths` are relative
 * to the value.
 *
 * Never throws, because a transform may need something that only exists during
 * the apply, such as a file.
 */
export async function validateKnown(
  schema: Schema,
  value: unknown,
  unknownPaths: readonly Path[],
  path: string[] = [],
): Promise<Verdict> {
  const isUnknown = unknownPaths.some((steps) => steps.length === 0);
  if (isUnknown) return { issues: [], unchecked: [] };

  // The rules of a container may depend on its unknown values.
  const container = findContainer(schema, value);
  if (container && unknownPaths.length > 0) {
    const verdict = await validateChildren(
      container,
      value,
      unknownPaths,
      path,
    );
    if (verdict.issues.length > 0) return verdict;

    const hint = explainEarlyRule(unknownPaths, path);
    for (const issue of await runObjectRules(schema, value, unknownPaths)) {
      verdict.issues.push({ ...issue, path: [...path, ...issue.path], hint });
    }
    return verdict;
  }

  try {
    return await validateWhole(schema, value, unknownPaths, path);
  } catch (error) {
    if (!container) return { issues: [], unchecked: [{ path, error }] };

    // One field that throws must not hide the issues of the others.
    const verdict = await validateChildren(container, value, [], path);
    verdict.unchecked.push({ path, error, isShallow: true });
    return verdict;
  }
}

/**
 * Returns the `issues` that the next props introduce. An unchanged value that
 * was already invalid is accepted, because it may come from the server, for
 * example through `ignore_changes`.
 */
export async function selectNewIssues(
  schema: Schema,
  issues: Violation[],
  nextProps: unknown,
  currentProps: unknown,
): Promise<Violation[]> {
  if (issues.length === 0 || currentProps == null) return issues;

  // Write-only props are never stored, so use those of the next props.
  const stored = joinProps(currentProps, getChild(nextProps, "writeOnly"));
  const current = await validateKnown(schema, stored, []);

  return issues.filter(({ hint: _, ...issue }) => {
    const currentValue = getAtPath(currentProps, issue.path);
    const nextValue = getAtPath(nextProps, issue.path);
    if (currentValue === undefined) return true;
    if (!isSameJson(currentValue, nextValue)) return true;

    return !current.issues.some((other) => isSameJson(other, issue));
  });
}

/** Explains why the rule of the object at `path` ran before the apply. */
function explainEarlyRule(
  unknownPaths: readonly Path[],
  path: string[],
): string | undefined {
  // A plan lacks the write-only props, although they are known.
  const unknown = unknownPaths
    .map((steps) => [...path, ...steps].join("."))
    .find((name) => name !== "writeOnly");

  return unknown &&
    `\`${unknown}\` is unknown until the apply. A rule of the schema waits for the apply when it reads that prop`;
}

/** Returns the Zod object or array that parses `value` first, if there is one. */
function findContainer(schema: Schema, value: unknown): Definition | undefined {
  const def = getDefinition(schema);
  if (!def) return undefined;

  const inner = getDelegate(def, value) ?? def.in;
  if (inner) return findContainer(inner, value);

  const isSeparable = def.type === "object" || def.type === "array";
  return isSeparable && describesContainer(def, value) ? def : undefined;
}

/** Validates each field or element with its own schema. */
async function validateChildren(
  def: Definition,
  value: unknown,
  unknownPaths: readonly Path[],
  path: string[],
): Promise<Verdict> {
  const verdict: Verdict = { issues: [], unchecked: [] };
  const unknownByKey = groupByFirstStep(unknownPaths);
  const keys = [...getDeclaredFields(def), ...Object.keys(value as object)];

  for (const key of new Set(keys)) {
    const schema = getChildSchema(def, key);
    const child = getChild(value, key);
    if (!schema || (child === undefined && isOptionalField(schema))) continue;

    const unknown = unknownByKey.get(key) ?? [];
    const isWriteOnly = path.length === 0 && key === "writeOnly";
    const input = isWriteOnly ? child ?? {} : child;
    const result = await validateKnown(schema, input, unknown, [...path, key]);
    verdict.issues.push(...result.issues);
    verdict.unchecked.push(...result.unchecked);
  }

  return verdict;
}

/** Validates a value in one call, and drops the issues of its unknown parts. */
async function validateWhole(
  schema: Schema,
  value: unknown,
  unknownPaths: readonly Path[],
  path: string[],
): Promise<Verdict> {
  const input = withPlaceholders(value, unknownPaths);
  const check = path.length === 0
    ? createPropsCheck(schema, input)
    : { schema, value: input };
  const issues = await findViolations(check);

  // A schema such as `any` accepts the placeholder, and refinements then see it.
  const hasAcceptedUnknown = unknownPaths.some((unknown) =>
    !issues.some((issue) => startsWith(issue.path, unknown))
  );

  const verdict: Verdict = { issues: [], unchecked: [] };
  for (const issue of issues) {
    if (unknownPaths.some((steps) => startsWith(issue.path, steps))) continue;

    const located = { ...issue, path: [...path, ...issue.path] };
    const containsUnknown = unknownPaths.some((steps) =>
      startsWith(steps, issue.path)
    );
    const mayReadUnknown = issue.isUnconditional || hasAcceptedUnknown;
    const sharesProp = unknownPaths.some((steps) =>
      startsWith([...path, ...steps], located.path.slice(0, 1))
    );

    if (containsUnknown || (mayReadUnknown && sharesProp)) {
      verdict.unchecked.push({ path: located.path });
    } else {
      verdict.issues.push(located);
    }
  }

  return verdict;
}

/** Returns a copy of `value` with {@linkcode UNKNOWN} at each of the paths. */
function withPlaceholders(value: unknown, paths: readonly Path[]): unknown {
  if (paths.length === 0) return value;
  if (paths.some((path) => path.length === 0)) return UNKNOWN;

  const copy = Array.isArray(value) ? [...value] : { ...value as object };
  for (const [key, childPaths] of groupByFirstStep(paths)) {
    Reflect.set(copy, key, withPlaceholders(getChild(value, key), childPaths));
  }
  return copy;
}

/** Whether `path` equals `prefix` or leads to one of its children. */
function startsWith(path: Path, prefix: Path): boolean {
  if (prefix.length > path.length) return false;
  return prefix.every((step, index) => String(step) === String(path[index]));
}
