/**
 * Finds errors in the definition of a resource.
 *
 * @module
 */

import {
  COMPONENT_OPTIONS,
  describeUnknownOption,
  findUnknownOptions,
  type Problem,
  type UnknownOption,
} from "../../errors/known_options.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { PAGING_OPTIONS } from "../client/api_warnings.ts";
import { validateEncoding } from "../client/encoding.ts";
import type { AnyDefinition, Layout } from "./layout.ts";
import { getPlaceholders } from "./template.ts";

const RESOURCE_OPTIONS: (keyof AnyDefinition & string)[] = [
  ...COMPONENT_OPTIONS,
  "alwaysPlan",
  "collection",
  "create",
  "createOnly",
  "delete",
  "deleteResets",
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
  "omitsEmpty",
  "omitUnchanged",
  "overwrite",
  "paging",
  "path",
  "props",
  "read",
  "ready",
  "renamedFrom",
  "replaceOnChange",
  "state",
  "stateVersion",
  "unique",
  "unwrap",
  "update",
  "updateAfterCreate",
  "updateBody",
  "updateOnly",
  "verifyPath",
];
const STEP_OPTIONS = [
  "body",
  "encoding",
  "headers",
  "method",
  "path",
  "unwrap",
];
const UPDATE_OPTIONS = [
  ...STEP_OPTIONS,
  "ifMatch",
  "merge",
  "mergePatch",
  "partial",
];
const FIELD_OPTIONS = ["decode", "encode", "name", "read", "write"];
const JOB_OPTIONS = ["interval", "isDone", "result", "timeout", "url"];
const PROP_LISTS = [
  "createOnly",
  "replaceOnChange",
  "unique",
  "updateOnly",
] as const;

/** How deep to search schemas, which can be recursive. */
const MAX_DEPTH = 4;

/** Returns warnings about the parts of a definition that have no effect. */
export function getDefinitionWarnings(layout: Layout): Problem[] {
  const { definition, props } = layout;
  const optionPaths = findUnknownDefinitionOptions(definition);
  const warnings = optionPaths.map((option) => describeUnknownOption(option));

  const hasCreateFunction = typeof definition.create === "function";
  if (definition.exists !== undefined && hasCreateFunction) {
    warnings.push("`exists` applies only to the errors of a `create` function");
  }

  if (definition.updateBody && typeof definition.update !== "function") {
    warnings.push(
      "`updateBody` applies only to an `update` function\nhint: set `merge` or `partial` in `update`",
    );
  }

  const { replaceOnChange } = definition;
  if (
    replaceOnChange && !Array.isArray(replaceOnChange) &&
    !layout.replacesOnChange
  ) {
    warnings.push(
      "`replaceOnChange` has no effect without `update: false`\nhint: list the props that an update does not accept",
    );
  }

  for (const step of ["create", "update"] as const) {
    for (const name of findUnsentProps(layout, step)) {
      warnings.push(
        `the ${step} never sends \`${name}\`, because it has \`body: false\`\n` +
          `hint: add {${name}} to its path, or set \`fields.${name}.write\` to false`,
      );
    }
  }

  for (const path of findLooseObjects(props, ["props"])) {
    warnings.push(
      `\`${path}\` is a loose object, but a typed attribute holds only its declared fields\n` +
        "hint: declare every field, or use `z.record()`",
    );
  }

  return warnings;
}

/** Returns the props that a step should send, but cannot without a body. */
function findUnsentProps(layout: Layout, step: "create" | "update"): string[] {
  const { definition, propNames, props } = layout;
  const { body, path } = layout.getStep(step);
  if (body !== false) return [];

  const isLeftToOtherStep = (name: string): boolean => {
    if (step === "create") {
      return Boolean(
        definition.updateAfterCreate || definition.updateOnly?.includes(name),
      );
    }
    return layout.requiresReplacement(name) || layout.isFixedAtCreation(name);
  };

  const pathNames = getPlaceholders(path);
  const names = [...propNames, ...props.child("writeOnly").fields];
  return names.filter((name) =>
    layout.isWritten(name) && !pathNames.includes(name) &&
    !isLeftToOtherStep(name)
  );
}

/** Returns the paths of the unknown options in a definition, at any depth. */
function findUnknownDefinitionOptions(
  definition: AnyDefinition,
): UnknownOption[] {
  const optionPaths = [
    ...findUnknownOptions(definition, RESOURCE_OPTIONS),
    ...findUnknownOptions(definition.paging, PAGING_OPTIONS, "paging."),
    ...findUnknownOptions(definition.job, JOB_OPTIONS, "job."),
    ...findUnknownOptions(definition.update, UPDATE_OPTIONS, "update."),
  ];

  for (const step of ["create", "read", "delete", "list"] as const) {
    optionPaths.push(
      ...findUnknownOptions(definition[step], STEP_OPTIONS, `${step}.`),
    );
  }
  for (const [name, mapping] of Object.entries(definition.fields ?? {})) {
    optionPaths.push(
      ...findUnknownOptions(mapping, FIELD_OPTIONS, `fields.${name}.`),
    );
  }

  return optionPaths;
}

/**
 * Finds the objects that have both declared and arbitrary fields. Returns paths
 * such as `props.rules.*`, where `*` stands for the items of an array.
 */
function findLooseObjects(schema: SchemaCursor, path: string[]): string[] {
  // An attribute without a single type is dynamic, so it loses no fields.
  const types = schema.getAll("type").filter((type) => type !== "null");
  if (types.length !== 1 || path.length > MAX_DEPTH) return [];

  if (types[0] === "array") {
    return findLooseObjects(schema.child(0), [...path, "*"]);
  }

  const nestedPaths = schema.fields.flatMap((name) =>
    findLooseObjects(schema.child(name), [...path, name])
  );

  // Without declared fields, the object is a map and keeps every key.
  const isLooseObject = schema.isLoose && schema.fields.length > 0;
  return isLooseObject ? [path.join("."), ...nestedPaths] : nestedPaths;
}

/**
 * Throws if a definition has an invalid step, refers to an undeclared field, or
 * has write-only props without an update to send them.
 */
export function validateDefinition(layout: Layout): void {
  const { definition, props, propNames } = layout;

  // Resolving a step throws if its method or path is invalid.
  for (const name of ["create", "read", "update", "delete"] as const) {
    validateEncoding(layout.getStep(name).encoding);
  }
  validateEncoding(layout.listStep.encoding);
  validateVerifyPath(layout);
  validateReadOptions(layout);

  const undeclaredParent = layout.parents.find((name) =>
    !propNames.includes(name)
  );
  if (undeclaredParent) {
    throw new Error(
      `The collection's placeholder {${undeclaredParent}} must be a prop`,
    );
  }

  if (![undefined, "whole", "partial"].includes(definition.updateBody)) {
    throw new Error('Invalid `updateBody`: expected "whole" or "partial"');
  }

  validatePlaceholders(layout);
  validateFieldNames(layout);
  validatePropLists(layout);

  if (definition.update === false && props.fields.includes("writeOnly")) {
    throw new Error(
      'A write-only prop needs an update\nhint: mark it "x-sensitive" and "x-unreadable" instead',
    );
  }
}

/** Throws if the path of a step has a placeholder that can never have a value. */
function validatePlaceholders(layout: Layout): void {
  const { definition, id, outputNames, propNames } = layout;

  for (const step of ["create", "read", "update", "delete"] as const) {
    if (typeof definition[step] === "function") continue;

    const usesOutputs = step === "update" || step === "delete";
    const names = [
      ...id.names,
      ...propNames,
      ...usesOutputs ? outputNames : [],
    ];
    const unknown = getPlaceholders(layout.getStep(step).path).find((name) =>
      !names.includes(name)
    );
    if (unknown === undefined) continue;

    const kinds = usesOutputs ? "a prop, an output" : "a prop";
    throw new Error(
      `The placeholder {${unknown}} in \`${step}\` has no value\nhint: name ${kinds} or a placeholder of \`path\``,
    );
  }
}

/** Throws if `verifyPath` has a placeholder, and so depends on an object. */
export function validateVerifyPath({ definition }: Layout): void {
  if (getPlaceholders(definition.verifyPath || "").length === 0) return;

  throw new Error(
    "`verifyPath` cannot have a placeholder\nhint: use a top-level collection",
  );
}

/** Throws if an option needs the object's fields, but no read returns them. */
function validateReadOptions(layout: Layout): void {
  if (layout.readsFields) return;

  const { read, ready, isDeleted } = layout.definition;
  const { merge } = layout.getStep("update");

  const options = { "update.merge": merge, ready, isDeleted };
  for (const [name, value] of Object.entries(options)) {
    if (!value) continue;

    throw new Error(
      `\`${name}\` needs the object's fields, which \`read: ${
        JSON.stringify(read)
      }\` does not return`,
    );
  }
}

/** Throws if `fields` maps a name that the resource does not have. */
function validateFieldNames({ definition, props, state, id }: Layout): void {
  // Write-only props and sensitive outputs are nested in a field of their own.
  const declaredNames = [
    ...props.fields,
    ...props.child("writeOnly").fields,
    ...state.fields,
    ...state.child("sensitive").fields,
    ...id.names,
  ];

  const unknownName = findUnknownOptions(definition.fields, declaredNames)[0]
    ?.path;
  if (unknownName) {
    throw new Error(
      `\`fields.${unknownName}\` is not a prop, an output or a placeholder`,
    );
  }
}

/** Throws if an option such as `createOnly` lists an unknown prop. */
function validatePropLists({ definition, propNames }: Layout): void {
  for (const option of PROP_LISTS) {
    const names = definition[option];
    if (!Array.isArray(names)) continue;

    const unknownName = names.find((name) => !propNames.includes(name));
    if (unknownName) {
      throw new Error(
        `\`${option}\` lists "${unknownName}", which is not a prop`,
      );
    }
  }
}
