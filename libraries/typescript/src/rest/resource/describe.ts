/**
 * Completes the schema of a REST resource with what its definition implies.
 *
 * @module
 */

import { splitProblems } from "../../errors/known_options.ts";
import { formatFact } from "../../define/missing_fact.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { describeSecretInId, isSecretField } from "../../schema/secret_id.ts";
import { addFacts } from "../../components/describe.ts";
import {
  ensureArray,
  getAtPath,
  isRecord,
  type PlainObject,
  toRecord,
} from "../../values/values.ts";
import {
  type Api,
  tryGetDefaultOptions,
  tryGetSampleOptions,
} from "../client/client.ts";
import { findMissingFacts } from "./facts.ts";
import {
  foldName,
  hasUpdateRequest,
  type Layout,
  markProperties,
} from "./layout.ts";
import { getDefinitionWarnings, validateDefinition } from "./validation.ts";
import { getApiWarnings } from "../client/api_warnings.ts";
import { getVerifyCandidates } from "./verification.ts";

/**
 * Validates the definition, and completes the response to `schema` in place.
 * Adds the keywords that the definition implies, and metadata
 * such as warnings and the import ID format.
 */
export function describeResource(
  api: Api,
  layout: Layout,
  response: PlainObject,
): PlainObject {
  const { definition, id } = layout;
  validateDefinition(layout);

  addImpliedKeywords(layout, response);

  const options = tryGetDefaultOptions(api);
  const warnings = getDefinitionWarnings(layout);
  warnings.push(...layout.functions.getDefaultWarnings());
  if (options) warnings.push(...getApiWarnings(options));

  const sampleOptions = tryGetSampleOptions(api);
  addFacts(response, {
    ...splitProblems(warnings),
    importId: id.template,
    sharesReads: definition.read === "collection",
    needsOrigin: layout.canRead,
    missingFacts: findMissingFacts(layout, sampleOptions).map(formatFact),
    errors: findSecretsInId(layout),
    rest: getRestFacts(layout),
  });
  return response;
}

/** Returns an error for each secret placeholder. Users can still manage their objects. */
function findSecretsInId(layout: Layout): string[] {
  const { id, props, state } = layout;
  const names = id.names.filter((name) =>
    isSecretField(props, state, name) || readsSecret(layout, name)
  );

  return names.map((name) =>
    describeSecretInId(
      name,
      'put a public field in `path`. If only the secret finds the object, set `read: "collection"` or `false`, and use the secret in the paths of `update` and `delete`',
    )
  );
}

/** Whether a placeholder's field is a secret under another name, at any depth. */
function readsSecret(layout: Layout, placeholder: string): boolean {
  const { parents, props, state } = layout;
  if (parents.includes(placeholder)) return false;

  const path = layout.getFieldPath(placeholder);
  const groups = [props, state, state.child("sensitive")];

  return groups.some((group) =>
    group.fields.some((name) => {
      const start = layout.getFieldPath(name);
      if (start.some((step, at) => step !== path[at])) return false;

      const steps = path.slice(start.length);
      return group.isSensitive ||
        isSecretAt(group.child(name), steps);
    })
  );
}

function isSecretAt(schema: SchemaCursor, [step, ...rest]: string[]): boolean {
  if (schema.isSensitive) return true;

  const name = schema.fields.find((name) => foldName(name) === step);
  return name !== undefined && isSecretAt(schema.child(name), rest);
}

/** Marks the props and outputs that the definition restricts. */
function addImpliedKeywords(layout: Layout, response: PlainObject): void {
  const { props, state, sensitiveState } = response;
  const { id } = layout;
  const createOnly = getCreateOnlyProps(layout);

  markProperties(
    props,
    "x-replaces",
    (name) => layout.requiresReplacement(name),
  );
  markProperties(props, "x-create-only", (name) => createOnly.includes(name));
  markProperties(state, "x-stable", (name) => id.names.includes(name));

  // `plannedState` cannot keep a secret known in the plan of an update.
  markProperties(sensitiveState, "x-stable", () => layout.replacesOnChange);

  // A reset would be an edit, which replaces such an object.
  if (layout.replacesOnChange) visitSchemas(props, disableReset);

  // An unknown value in the plan of an update would replace its users.
  for (const name of layout.replaceOnChangeProps) {
    visitSchemas(getAtPath(props, ["properties", name]), (schema) => {
      disableReset(schema);
      if (schema["x-computed"] === true) schema["x-stable"] = true;
    });
  }

  layout.markUnreadableProps(props);
  layout.markUnreadableOutputs(state);
  layout.markUnreadableOutputs(sensitiveState);
}

/** Returns the props that no update changes, although they lack `x-replaces`. */
function getCreateOnlyProps(layout: Layout): string[] {
  return layout.propNames.filter((name) =>
    layout.isFixedAtCreation(name) && !layout.requiresReplacement(name)
  );
}

/** Replaces `x-reset` with `x-computed`. */
function disableReset(schema: PlainObject): void {
  if (!("x-reset" in schema)) return;

  delete schema["x-reset"];
  schema["x-computed"] = true;
}

/** Calls `visit` for a JSON Schema and for each schema inside it. */
function visitSchemas(
  schema: unknown,
  visit: (schema: PlainObject) => void,
): void {
  if (!isRecord(schema)) return;

  visit(schema);

  const { items, prefixItems, additionalProperties, allOf, anyOf, oneOf } =
    schema;
  const unnamed = [
    items,
    prefixItems,
    additionalProperties,
    allOf,
    anyOf,
    oneOf,
  ];
  const named = [schema.properties, schema.$defs].map(toRecord);

  const children = [
    ...unnamed.flatMap(ensureArray),
    ...named.flatMap(Object.values),
  ];
  for (const child of children) visitSchemas(child, visit);
}

/** Returns the metadata that `denobridge check` needs about a REST resource. */
function getRestFacts(layout: Layout): PlainObject {
  const { definition } = layout;
  const update = hasUpdateRequest(definition)
    ? layout.getStep("update")
    : undefined;
  const updateMethod = update?.method;

  // A PUT replaces the whole object, unless it first merges with a read.
  const updateDropsFields = update && layout.sendsWholeObject("update") &&
    !update.merge;

  return {
    idParts: layout.id.names,
    parents: layout.parents,
    isSingleton: layout.isSingleton,
    overwrites: definition.overwrite === true,
    createOnly: getCreateOnlyProps(layout),
    updateMethod,
    updateDropsFields: updateDropsFields ?? false,
    omitsUnchanged: definition.omitUnchanged ? layout.isPartial : undefined,
    deleteResets: definition.deleteResets,
    replacesOnChange: layout.replacesOnChange,
    readsStatusOnly: definition.read === "exists",
    verifyCandidates: getVerifyCandidates(layout),
  };
}
