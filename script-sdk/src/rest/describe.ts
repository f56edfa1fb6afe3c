/**
 * Completes the schema of a REST resource with what its definition implies.
 *
 * @module
 */

import { addFacts } from "../describe.ts";
import type { PlainObject } from "../provider.ts";
import { getChild, toRecord } from "../values.ts";
import { type Api, tryGetDefaultOptions } from "./client.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";
import {
  getApiWarnings,
  getDefinitionWarnings,
  validateDefinition,
} from "./validation.ts";

/**
 * Validates the definition, and completes the response to `schema` in place.
 * Marks the props that force a replacement and the outputs in the ID, and adds
 * metadata such as warnings and the import ID format.
 */
export function describeResource(
  api: Api,
  layout: Layout,
  response: PlainObject,
): PlainObject {
  const { definition, id } = layout;
  validateDefinition(layout);

  markProperties(
    response.props,
    "x-replaces",
    (name) => layout.requiresReplacement(name),
  );
  markProperties(response.state, "x-stable", (name) => id.names.includes(name));

  const options = tryGetDefaultOptions(api);
  const warnings = getDefinitionWarnings(layout);
  if (options) warnings.push(...getApiWarnings(options));

  addFacts(response, {
    warnings,
    importId: id.template,
    sharesReads: definition.read === "collection",
    rest: getRestFacts(layout),
  });
  return response;
}

/** Returns the metadata that `denobridge check` needs about a REST resource. */
function getRestFacts(layout: Layout): PlainObject {
  const { definition } = layout;
  const update = hasUpdateRequest(definition)
    ? layout.getStep("update")
    : undefined;
  const updateMethod = update?.method;

  // A PUT replaces the whole object, unless it first merges with a read.
  const updateDropsFields = update?.method === "PUT" && !update.merge;

  return {
    idParts: layout.id.names,
    parents: layout.parents,
    isSingleton: layout.isSingleton,
    overwrites: definition.overwrite === true,
    createOnly: layout.createOnly,
    updateMethod,
    updateDropsFields,
  };
}

/** Sets a keyword on the properties of `schema` that `predicate` accepts. */
function markProperties(
  schema: unknown,
  keyword: string,
  predicate: (name: string) => boolean,
): void {
  const properties = toRecord(getChild(schema, "properties"));

  for (const [name, property] of Object.entries(properties)) {
    if (!predicate(name)) continue;
    properties[name] = { ...toRecord(property), [keyword]: true };
  }
}
