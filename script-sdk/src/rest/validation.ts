/**
 * Finds mistakes in the options of an API and in the definition of a resource.
 *
 * @module
 */

import {
  COMPONENT_OPTIONS,
  unknownOptions,
  unknownOptionWarning,
} from "../known_options.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import type { AnyDefinition, Layout } from "./layout.ts";
import type { Paging, RestOptions } from "./options.ts";

const API_OPTIONS: (keyof RestOptions)[] = [
  "auth",
  "baseUrl",
  "caCertificate",
  "concurrentWrites",
  "headers",
  "isNotFound",
  "lag",
  "maxResponseBytes",
  "naming",
  "paging",
  "retry",
  "timeout",
  "unwrap",
  "verifyPath",
];
const AUTH_OPTIONS = [
  "clientId",
  "clientSecret",
  "credentialsInBody",
  "header",
  "parameters",
  "password",
  "query",
  "scheme",
  "token",
  "tokenUrl",
  "username",
];
const RETRY_OPTIONS = ["attempts", "delay", "maxRetryAfter", "statuses"];
const PAGING_OPTIONS: (keyof Paging)[] = [
  "first",
  "in",
  "items",
  "next",
  "pageCount",
  "parameter",
  "query",
  "style",
  "total",
];
const RESOURCE_OPTIONS: (keyof AnyDefinition)[] = [
  ...COMPONENT_OPTIONS,
  "alwaysPlan",
  "collection",
  "create",
  "createOnly",
  "delete",
  "emptyListStatus",
  "exists",
  "fields",
  "fixes",
  "id",
  "isDeleted",
  "job",
  "lag",
  "list",
  "lock",
  "migrateState",
  "modifyPlan",
  "overwrite",
  "paging",
  "path",
  "props",
  "read",
  "ready",
  "state",
  "stateVersion",
  "unique",
  "unwrap",
  "update",
  "updateAfterCreate",
  "updateOnly",
];
const STEP_OPTIONS = ["body", "headers", "method", "path"];
const UPDATE_OPTIONS = [...STEP_OPTIONS, "ifMatch", "merge", "mergePatch"];
const FIELD_OPTIONS = ["decode", "encode", "name", "read", "write"];
const JOB_OPTIONS = ["interval", "isDone", "result", "timeout", "url"];

/** How deep to search schemas, which can be recursive. */
const MAX_DEPTH = 4;

/** Warnings about the options of an API. */
export function apiWarnings(options: RestOptions): string[] {
  return [
    ...unknownOptions(options, API_OPTIONS),
    ...unknownOptions(options.auth, AUTH_OPTIONS, "auth."),
    ...unknownOptions(options.retry, RETRY_OPTIONS, "retry."),
    ...unknownOptions(options.paging, PAGING_OPTIONS, "paging."),
  ].map((path) => `in \`defineApi\`, ${unknownOptionWarning(path)}`);
}

/** Warnings about the parts of a definition that have no effect. */
export function definitionWarnings({ definition, props }: Layout): string[] {
  const unknown = [
    ...unknownOptions(definition, RESOURCE_OPTIONS),
    ...unknownOptions(definition.paging, PAGING_OPTIONS, "paging."),
    ...unknownOptions(definition.job, JOB_OPTIONS, "job."),
    ...unknownOptions(definition.update, UPDATE_OPTIONS, "update."),
  ];
  for (const step of ["create", "read", "delete", "list"] as const) {
    unknown.push(...unknownOptions(definition[step], STEP_OPTIONS, `${step}.`));
  }
  for (const [name, mapping] of Object.entries(definition.fields ?? {})) {
    unknown.push(...unknownOptions(mapping, FIELD_OPTIONS, `fields.${name}.`));
  }

  const warnings = unknown.map(unknownOptionWarning);
  if (
    definition.exists !== undefined && typeof definition.create === "function"
  ) {
    warnings.push("`exists` applies only to the errors of a `create` function");
  }
  for (const path of looseObjects(props, ["props"])) {
    warnings.push(
      `\`${path}\` is a loose object, but a typed attribute holds only its declared fields\n` +
        "hint: declare every field, or use `z.record()`",
    );
  }
  return warnings;
}

/** The paths of objects that have both declared and arbitrary fields. A union holds any field. */
function looseObjects(schema: SchemaCursor, path: string[]): string[] {
  const types = schema.all("type").filter((type) => type !== "null");
  if (types.length !== 1 || path.length > MAX_DEPTH) return [];
  if (types[0] === "array") {
    return looseObjects(schema.child(0), [...path, "*"]);
  }

  const nested = schema.fields.flatMap((name) =>
    looseObjects(schema.child(name), [...path, name])
  );
  return schema.isLoose && schema.fields.length > 0
    ? [path.join("."), ...nested]
    : nested;
}

/** Throws if a definition cannot work. */
export function validateDefinition(layout: Layout): void {
  const { definition, props, state, propNames } = layout;
  for (const name of ["create", "read", "update", "delete"] as const) {
    layout.step(name);
  }

  const parent = layout.parents.find((name) => !propNames.includes(name));
  if (parent) {
    throw new Error(`The collection's placeholder {${parent}} must be a prop`);
  }

  const schemas = [
    props,
    props.child("writeOnly"),
    state,
    state.child("sensitive"),
  ];
  const declared = schemas.flatMap((schema) => schema.fields).concat(
    layout.id.names,
  );
  const [field] = unknownOptions(definition.fields, declared);
  if (field) {
    throw new Error(
      `\`fields.${field}\` is not a prop, an output or a placeholder`,
    );
  }

  for (const option of ["createOnly", "updateOnly", "unique"] as const) {
    const unknown = definition[option]?.find((name) =>
      !propNames.includes(name)
    );
    if (unknown) {
      throw new Error(`\`${option}\` lists "${unknown}", which is not a prop`);
    }
  }

  if (definition.update === false && props.fields.includes("writeOnly")) {
    throw new Error(
      'A write-only prop needs an update\nhint: mark it "x-sensitive" and "x-unreadable" instead',
    );
  }
}
