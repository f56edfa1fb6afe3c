/**
 * Validates values with Zod or any Standard Schema library. The types are
 * structural, so this library depends on none of them.
 *
 * @module
 */

import { type Diagnostic, DiagnosticsError, isRecord } from "./diagnostics.ts";

/** A validation error reported by a schema. */
export interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
}

/** A schema with a Zod-style `safeParse` method. */
export interface SafeParseSchema<Output = unknown> {
  safeParse(value: unknown):
    | { success: true; data: Output }
    | { success: false; error: { issues: readonly Issue[] } };
}

/** A schema that follows https://standardschema.dev (Valibot, ArkType, …). */
export interface StandardSchema<Output = unknown> {
  readonly "~standard": {
    readonly validate: (value: unknown) =>
      | StandardResult<Output>
      | Promise<StandardResult<Output>>;
    readonly types?: { readonly output: Output } | undefined;
  };
}

/** The result of validating a value with a Standard Schema. */
export type StandardResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

/** A schema that values can be checked against. */
export type Schema = SafeParseSchema | StandardSchema;

/** The output type of a schema. */
export type Infer<TSchema> = TSchema extends
  { readonly "~standard": { readonly types?: infer Types } }
  ? NonNullable<Types> extends { readonly output: infer Output } ? Output
  : never
  : TSchema extends { safeParse(value: unknown): infer Result }
    ? Result extends { success: true; data: infer Output } ? Output : never
  : never;

/** The input type of a schema, in which fields with defaults are optional. */
export type InferInput<TSchema> = TSchema extends
  { readonly "~standard": { readonly types?: infer Types } }
  ? NonNullable<Types> extends { readonly input: infer Input } ? Input
  : never
  : never;

/** A step of the path to an unknown value. */
export type Step = string | number;

/** A value to validate, and its path in diagnostics. */
export interface Check {
  schema: Schema;
  value: unknown;
  /** The first path segment. If omitted, diagnostics have no path. */
  root?: "props" | "state" | "result";
  /** A protocol field that the schema need not declare. */
  reserved?: "sensitive" | "writeOnly";
  /** The paths of unknown values, whose issues are ignored. */
  unknown?: readonly (readonly Step[])[];
}

/** The check of a component's props. */
export function propsCheck(schema: Schema, value: unknown): Check {
  return { schema, value, root: "props", reserved: "writeOnly" };
}

/** denobridge matches this summary to drop issues about unknown values. */
const SUMMARY = "Zod Validation Issue";

/**
 * Parses values.
 *
 * @throws {DiagnosticsError} with the issues of all invalid values.
 */
export async function parseAll(checks: readonly Check[]): Promise<unknown[]> {
  const parsed = await Promise.all(checks.map(parse));
  const issues = parsed.flatMap((result) => result.issues);
  if (issues.length > 0) throw new DiagnosticsError(issues);
  return parsed.map((result) => result.value);
}

/** A parsed value. With issues, it is the original one. */
export interface Parsed {
  value: unknown;
  issues: Diagnostic[];
}

/** Parses a value and returns its issues. A transform may still throw. */
export async function parse(check: Check): Promise<Parsed> {
  const { schema, value, root, reserved, unknown = [] } = check;
  let result = await run(schema, value);
  if (reserved && isRecord(value) && Object.hasOwn(value, reserved)) {
    result = await withReserved(schema, value, reserved, result);
  }
  if (!("issues" in result)) return { value: result.value, issues: [] };
  const told = result.issues.filter((issue) => !isAbout(unknown, issue));
  if (told.length === 0) return { value, issues: [] };
  return { value, issues: told.map((issue) => diagnostic(issue, root)) };
}

type Result = { value: unknown } | { issues: readonly Issue[] };

/** Preserves a protocol field that the schema does not declare. */
async function withReserved(
  schema: Schema,
  value: Record<string, unknown>,
  name: string,
  result: Result,
): Promise<Result> {
  const { [name]: kept, ...others } = value;
  if ("issues" in result) {
    // An issue inside the field shows that the schema declares it.
    if (result.issues.some((issue) => steps(issue)[0] === name)) return result;
    result = await run(schema, others);
    if ("issues" in result) return result;
  }
  const parsed = result.value;
  if (!isRecord(parsed) || Object.hasOwn(parsed, name)) return result;
  return { value: { ...parsed, [name]: kept } };
}

async function run(schema: Schema, value: unknown): Promise<Result> {
  if ("safeParse" in schema) {
    // Zod's `safeParse` throws at an asynchronous refinement or transform.
    const { safeParseAsync = schema.safeParse } = schema as {
      safeParseAsync?: SafeParseSchema["safeParse"];
    };
    const result = await safeParseAsync.call(schema, value);
    return result.success
      ? { value: result.data }
      : { issues: result.error.issues };
  }
  const result = await schema["~standard"].validate(value);
  return result.issues ? { issues: result.issues } : { value: result.value };
}

function steps(issue: Issue): Step[] {
  return (issue.path ?? []).map((step) => {
    const key = typeof step === "object" ? step.key : step;
    return typeof key === "symbol" ? String(key) : key;
  });
}

/** Whether an issue concerns an unknown value, its children or its parents. */
function isAbout(
  unknown: readonly (readonly Step[])[],
  issue: Issue,
): boolean {
  const path = steps(issue).map(String);
  return unknown.some((place) =>
    place.every((step, index) =>
      index >= path.length || String(step) === path[index]
    )
  );
}

function diagnostic(issue: Issue, root: Check["root"]): Diagnostic {
  const path = steps(issue).map(String);
  return {
    severity: "error",
    summary: SUMMARY,
    detail: issue.message,
    propPath: root && path.length > 0 ? [root, ...path] : undefined,
  };
}
