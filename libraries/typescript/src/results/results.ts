/**
 * Lists the fields and types of each method's result, and checks results at run
 * time, because Deno runs scripts without a type check.
 *
 * @module
 */

import type { CallContext } from "../protocol/context.ts";
import { hasError } from "../errors/diagnostics.ts";
import { isRecord } from "../values/values.ts";
import { normalizeId } from "../values/object_id.ts";
import { takeDiagnostics } from "../protocol/wire.ts";

/** The test for each type of field. A schema or the host checks `any`. */
const TYPES = {
  any: () => true,
  boolean: (value) => typeof value === "boolean",
  // A condition such as `props.zone && hasMoved` can yield any falsy value.
  "boolean or null": (value) => !value || value === true,
  "string or number": (value) =>
    value == null || normalizeId(value) !== undefined,
  "Date or Unix time in seconds": (value) => !Number.isNaN(Number(value ?? 0)),
} satisfies Record<string, (value: unknown) => boolean>;

/** The valid results of one method. */
export interface ResultRule {
  /** The type of each field. If absent, a result may have any format. */
  fields?: Record<string, keyof typeof TYPES>;
  /** The further fields that a class may return, which the host reads. */
  protocolFields?: string[];
  /** The HTTP error statuses that mean success in a returned `Response`. */
  successStatuses?: number[];
}

const LEASE = {
  renewAt: "Date or Unix time in seconds",
  privateData: "any",
} as const;

/** The rule for each result. A key starts with the name of its method. */
export const RESULTS = {
  create: {
    fields: { id: "any", state: "any" },
    protocolFields: ["sensitiveState"],
  },
  // A script may return the API's whole object, of which only `id` is used.
  find: {},
  read: {
    fields: {
      id: "string or number",
      props: "any",
      state: "any",
      exists: "boolean",
    },
    protocolFields: ["sensitiveState"],
  },
  update: { fields: { id: "string or number", state: "any" } },
  "update without a state field": {},
  delete: { successStatuses: [404, 410] },
  modifyPlan: {
    fields: {
      requiresReplacement: "boolean or null",
      requiresUpdate: "boolean or null",
      modifiedProps: "any",
      plannedState: "any",
    },
    protocolFields: ["noChanges"],
  },
  migrateState: { fields: { attributes: "any" } },
  list: { fields: { objects: "any", cursor: "any" } },
  "list item": {
    fields: { id: "any", displayName: "any", props: "any", state: "any" },
    protocolFields: ["sensitiveState"],
  },
  "read of a data source": { fields: { result: "any" } },
  "read without a result field": {},
  open: {
    fields: { result: "any", ...LEASE },
    protocolFields: ["sensitiveResult"],
  },
  renew: { fields: LEASE },
  close: { successStatuses: [404, 410] },
  invoke: {},
} satisfies Record<string, ResultRule>;

/** The name of a row of {@linkcode RESULTS}. */
export type ResultName = keyof typeof RESULTS;

/** Throws unless `result` is an object with only valid field names. */
export function rejectInvalidResult(name: ResultName, result: unknown): void {
  const [problem] = findFormatProblems(name, result, []);
  if (problem !== undefined) throw new TypeError(problem);
}

/** Warns about each part of a builder method's result that has no effect. */
export function checkResult(
  name: ResultName,
  result: unknown,
  context: CallContext,
): void {
  warnOnce(findProblems(name, result, []), context);
}

/** Like `checkResult`, for results that may have diagnostics, as in a class. */
export function checkClassResults(
  name: ResultName,
  results: unknown[],
  context: CallContext,
): void {
  const { protocolFields = [] }: ResultRule = RESULTS[name];

  const problems = results.flatMap((result) => {
    const { rest, diagnostics } = takeDiagnostics(result);
    if (hasError(diagnostics)) return [];
    return findProblems(name, rest, protocolFields);
  });
  warnOnce(problems, context);
}

/** Reports each distinct problem as a warning. */
export function warnOnce(problems: string[], context: CallContext): void {
  for (const problem of new Set(problems)) {
    context.warn("A returned value was ignored", problem);
  }
}

/** Describes the problems of a result, without its possibly secret values. */
function findProblems(
  name: ResultName,
  result: unknown,
  extraFields: string[],
): string[] {
  const { fields, successStatuses = [] }: ResultRule = RESULTS[name];
  const [method] = name.split(" ");

  const hint = "which does not fail the call.\n\nhint: throw an error instead";
  if (result instanceof Error) {
    return [`\`${method}\` returned an \`Error\`, ${hint}`];
  }
  if (result instanceof Response) {
    const { status } = result;
    if (status < 400 || successStatuses.includes(status)) return [];
    return [
      `\`${method}\` returned a \`Response\` with status ${status}, ${hint}`,
    ];
  }
  if (!fields || result == null || result === false) return [];

  const problems = findFormatProblems(name, result, extraFields);
  if (!isRecord(result)) return problems;

  // Without an object beside it, `exists: undefined` may mean "not found".
  const hasObject = (result.props ?? result.state) != null;

  for (const [field, type] of Object.entries(fields)) {
    const isUnset = hasObject && result[field] === undefined;
    if (!(field in result) || isUnset || TYPES[type](result[field])) continue;

    problems.push(
      `\`${field}\` in the result of \`${method}\` must be a ${type}`,
    );
  }
  return problems;
}

/** Describes a result that is not an object, or else its unknown fields. */
function findFormatProblems(
  name: ResultName,
  result: unknown,
  extraFields: string[],
): string[] {
  const { fields = {} }: ResultRule = RESULTS[name];
  const [method] = name.split(" ");
  const names = Object.keys(fields);

  const expected = `\`${method}\` must return \`{ ${names.join(", ")} }\``;
  if (!isRecord(result)) return [`${expected}, but it returned no object`];

  const unknown = Object.keys(result)
    .filter((field) => !names.includes(field) && !extraFields.includes(field));
  if (unknown.length === 0) return [];

  const noun = unknown.length === 1 ? "field" : "fields";
  return [
    `${expected}, but it returned the ${noun} \`${unknown.join("`, `")}\``,
  ];
}
