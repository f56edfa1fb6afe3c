/**
 * Completes the schema of a REST resource with what its definition implies.
 *
 * @module
 */

import { addFacts } from "../describe.ts";
import type { Members } from "../provider.ts";
import { childOf, toRecord } from "../values.ts";
import { type Api, optionsWithoutSettings } from "./client.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";
import {
  apiWarnings,
  definitionWarnings,
  validateDefinition,
} from "./validation.ts";

/**
 * Validates the definition, and adds keywords and facts to the response to
 * `schema`.
 */
export function describeResource(
  api: Api,
  layout: Layout,
  described: Members,
): Members {
  const { definition, id } = layout;
  validateDefinition(layout);

  mark(described.props, "x-replaces", (name) => layout.replaces(name));
  mark(described.state, "x-stable", (name) => id.names.includes(name));

  const options = optionsWithoutSettings(api);
  const warnings = definitionWarnings(layout);
  if (options) warnings.push(...apiWarnings(options));

  addFacts(described, {
    warnings,
    importId: id.template,
    sharesReads: definition.read === "collection",
    rest: restFacts(layout),
  });
  return described;
}

/** Returns the facts that `denobridge check` needs about a REST resource. */
function restFacts(layout: Layout): Members {
  const { definition } = layout;
  const update = hasUpdateRequest(definition)
    ? layout.step("update")
    : undefined;

  return {
    idParts: layout.id.names,
    parents: layout.parents,
    isSingleton: layout.isSingleton,
    overwrites: definition.overwrite === true,
    createOnly: layout.createOnly,
    updateMethod: update?.method,
    updateDropsFields: update?.method === "PUT" && !update.merge,
  };
}

/** Sets a keyword on the properties of `schema` that `applies` accepts. */
function mark(
  schema: unknown,
  keyword: string,
  applies: (name: string) => boolean,
): void {
  const properties = toRecord(childOf(schema, "properties"));

  for (const [name, property] of Object.entries(properties)) {
    if (!applies(name)) continue;
    properties[name] = { ...toRecord(property), [keyword]: true };
  }
}
