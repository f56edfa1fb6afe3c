/**
 * Validates values with Zod or any Standard Schema library. The types are
 * structural, so this library depends on none of them.
 *
 * @module
 */

import { type Diagnostic, DiagnosticsError } from "../errors/diagnostics.ts";
import { isRecord } from "../values/values.ts";

/** A validation error reported by a schema. */
export interface Issue {
  /** Why the value is invalid. */
  readonly message: string;
  /** The path of the invalid value. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
}

/** A schema with a Zod-style `safeParse` method. */
export interface SafeParseSchema<Output = unknown> {
  /** Returns the parsed value, or the reasons why it is invalid. */
  safeParse(value: unknown):
    | { success: true; data: Output }
    | { success: false; error: { issues: readonly Issue[] } };
}

/** A schema that follows https://standardschema.dev (Valibot, ArkType, …). */
export interface StandardSchema<Output = unknown> {
  /** The validation function, and the type of its output. */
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

/** Whether a value is a Zod-style schema or a Standard Schema. */
export function isSchema(value: unknown): value is Schema {
  // ArkType's schemas are functions.
  if (typeof value === "function") return "~standard" in value;
  if (typeof value !== "object" || value === null) return false;

  return "safeParse" in value || "~standard" in value;
}

/** The output type of a schema. */
export type Infer<TSchema> = TSchema extends
  { readonly "~standard": { readonly types?: infer Types } }
  ? NonNullable<Types> extends { readonly output: infer Output } ? Output
  : never
  : TSchema extends { safeParse(value: unknown): infer Outcome }
    ? Outcome extends { success: true; data: infer Output } ? Output : never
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
}

/** An issue in a format that is the same for every library. */
export interface Violation {
  path: string[];
  /** The library's message, without the invalid value. */
  message: string;
  /** Whether the rule also runs on a value of the wrong type. */
  isUnconditional: boolean;
  /** Advice that depends on the plan, so two equal issues may differ in it. */
  hint?: string;
}

/** The fields that Zod, Valibot and ArkType add to an issue. */
interface DetailedIssue extends Issue {
  type?: unknown;
  received?: unknown;
  actual?: unknown;
  data?: unknown;
  code?: unknown;
  /** In Zod, the issues of each branch of a union. */
  errors?: DetailedIssue[][];
}

/** Creates the check of a component's props. */
export function createPropsCheck(schema: Schema, value: unknown): Check {
  return { schema, value, root: "props", reserved: "writeOnly" };
}

/** denobridge matches this summary to drop issues about unknown values. */
const SUMMARY = "Zod Validation Issue";

/**
 * Parses a value.
 *
 * @throws {DiagnosticsError} with the issues of an invalid value.
 */
export async function parseOrThrow(check: Check): Promise<unknown> {
  const { value, issues } = await parse(check);
  if (issues.length > 0) throw new DiagnosticsError(issues);

  return value;
}

/**
 * Parses the props of a component.
 *
 * @throws {DiagnosticsError} with the issues of invalid props.
 */
export function parseProps(schema: Schema, props: unknown): Promise<unknown> {
  const check = createPropsCheck(schema, props);
  return parseOrThrow(check);
}

/** A parsed value. With issues, it is the original one. */
export interface Parsed {
  value: unknown;
  issues: Diagnostic[];
}

/**
 * Parses a value. Returns issues as diagnostics instead of throwing. An error
 * thrown by a transform still propagates.
 */
export async function parse(check: Check): Promise<Parsed> {
  const result = await runCheck(check);
  if (!("issues" in result)) return { value: result.value, issues: [] };

  const violations = toViolations(result.issues);
  const issues = violations.map((issue) => toDiagnostic(issue, check.root));
  return { value: check.value, issues };
}

/** Returns the issues of a value. An error thrown by a transform propagates. */
export async function findViolations(check: Check): Promise<Violation[]> {
  const result = await runCheck(check);
  return "issues" in result ? toViolations(result.issues) : [];
}

type Result = { value: unknown } | { issues: readonly Issue[] };

/** Validates a value, and lets its reserved field pass. */
async function runCheck({ schema, value, reserved }: Check): Promise<Result> {
  const result = await validate(schema, value);
  if (reserved && isRecord(value) && Object.hasOwn(value, reserved)) {
    return await preserveReservedField(schema, value, reserved, result);
  }

  // The host sends no `writeOnly` object if the user omits all of its fields.
  const issues = "issues" in result ? result.issues : [];
  if (reserved === "writeOnly" && isRecord(value) && needsWriteOnly(issues)) {
    return await validate(schema, { ...value, writeOnly: {} });
  }
  return result;
}

/** Whether a schema requires `writeOnly` by its type, and not by a refinement. */
function needsWriteOnly(issues: readonly DetailedIssue[]): boolean {
  return issues.some((issue) => {
    const [name] = getIssuePath(issue);
    if (name === undefined) return issue.errors?.some(needsWriteOnly);

    const kind = String(issue.code ?? issue.type);
    return name === "writeOnly" && !/custom|check|predicate/.test(kind);
  });
}

/**
 * Corrects the `result` of validating `value` for a schema that does not
 * declare the reserved field `name`, such as `writeOnly`. Such a schema either
 * rejects the field or strips it, but the field must pass through unchanged.
 */
async function preserveReservedField(
  schema: Schema,
  value: Record<string, unknown>,
  name: string,
  result: Result,
): Promise<Result> {
  const { [name]: reservedValue, ...otherFields } = value;
  const isInsideField = (issue: Issue): boolean =>
    getIssuePath(issue)[0] === name;

  if ("issues" in result) {
    // An issue inside the field shows that the schema declares it.
    if (result.issues.some(isInsideField)) return result;

    // A strict schema may have rejected only the field itself.
    const retried = await validate(schema, otherFields);
    if ("issues" in retried) {
      // A schema that requires the field now reports it as missing.
      const isRequired = retried.issues.some(isInsideField);
      return isRequired ? result : retried;
    }
    result = retried;
  }

  const parsed = result.value;
  const lacksField = isRecord(parsed) && !Object.hasOwn(parsed, name);
  return lacksField ? { value: { ...parsed, [name]: reservedValue } } : result;
}

/** Validates a value through whichever interface the schema has. */
async function validate(schema: Schema, value: unknown): Promise<Result> {
  if ("safeParse" in schema) return await safeParse(schema, value);

  const result = await schema["~standard"].validate(value);
  if (result.issues) return { issues: result.issues };
  return { value: result.value };
}

/** Validates a value with a Zod-style schema, asynchronously if possible. */
async function safeParse(
  schema: SafeParseSchema & { safeParseAsync?: SafeParseSchema["safeParse"] },
  value: unknown,
): Promise<Result> {
  // Zod's `safeParse` throws at an asynchronous refinement or transform.
  const method = schema.safeParseAsync ?? schema.safeParse;

  const result = await method.call(schema, value);
  if (!result.success) return { issues: result.error.issues };
  return { value: result.data };
}

/** Returns the path of an issue as strings. A step is a key or `{ key }`. */
function getIssuePath(issue: Issue): string[] {
  const steps = issue.path ?? [];

  return Array.from(steps, (step) => {
    const key = typeof step === "object" ? step.key : step;
    return String(key);
  });
}

/** Converts issues. Zod's bare message for a union gives way to its branches'. */
function toViolations(issues: readonly DetailedIssue[]): Violation[] {
  return Array.from(issues).flatMap((issue) => {
    const violation = toViolation(issue);
    const isBare = issue.code === "invalid_union" &&
      issue.message === "Invalid input";
    if (!isBare || !issue.errors?.length) return [violation];

    // The value was not meant for a branch of another type.
    const isTypeMismatch = ({ code, path }: DetailedIssue): boolean =>
      code === "invalid_type" && !path?.length;
    const candidates = issue.errors.filter((branch) =>
      !branch.some(isTypeMismatch)
    );
    if (candidates.length === 1) {
      return toViolations(candidates[0]).map((inner) => ({
        ...inner,
        path: [...violation.path, ...inner.path],
      }));
    }

    const reasons = issue.errors.map((branch) => {
      const [{ path, message }] = toViolations(branch);
      return path.length === 0 ? message : `${path.join(".")}: ${message}`;
    });
    const message = ["No alternative matches:", ...reasons].join("\n  - ");
    return [{ ...violation, message }];
  });
}

/** Converts the issue of any library. */
function toViolation(issue: DetailedIssue): Violation {
  return {
    path: getIssuePath(issue),
    message: getMessageWithoutValue(issue),
    isUnconditional: issue.type === "raw_check",
  };
}

/**
 * Removes the value that Valibot and ArkType quote. It may be a secret that
 * redaction misses, because a transform changed it or only the host marks it.
 */
function getMessageWithoutValue(issue: DetailedIssue): string {
  const { received, actual, data } = issue;

  const quotes: string[] = [];
  if (typeof received === "string" && received !== "undefined") {
    quotes.push(` but received ${received}`, `: Received ${received}`);
  }
  if (typeof actual === "string" && actual !== "missing") {
    quotes.push(` (was ${actual})`, ` (${actual})`);
  }
  if (typeof data === "string") quotes.push(` (${JSON.stringify(data)})`);

  return quotes.reduce(
    (text, quote) => text.replaceAll(quote, ""),
    issue.message,
  );
}

/** Returns the message of an issue, followed by its hint. */
export function formatViolation({ message, hint }: Violation): string {
  return hint ? `${message}\n\nhint: ${hint}` : message;
}

/** Converts an issue to an error. Only an issue below `root` gets a path. */
export function toDiagnostic(
  issue: Violation,
  root: Check["root"],
): Diagnostic {
  const { path } = issue;
  const hasPath = root !== undefined && path.length > 0;

  return {
    severity: "error",
    summary: SUMMARY,
    detail: formatViolation(issue),
    propPath: hasPath ? [root, ...path] : undefined,
  };
}
