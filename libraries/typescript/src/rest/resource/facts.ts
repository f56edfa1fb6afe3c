/**
 * The facts about a server that a script must declare, because no default is
 * safe for every server.
 *
 * @module
 */

import {
  createFactError,
  explainFact,
  isUneditable,
  type MissingFact,
  warnAboutAssumption,
  warnAboutRefusal,
} from "../../define/missing_fact.ts";
import type { CallContext } from "../../protocol/context.ts";
import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import type { PlainObject } from "../../values/values.ts";
import { hasUpdateRequest, type Layout } from "./layout.ts";
import type { RestOptions } from "../client/options.ts";
import type { Remote } from "./remote.ts";
import {
  getWholeOnlyProps,
  hasPartialBody,
  readsBody,
} from "./update_function.ts";

/** A fact, by the name of the option that declares it. */
export type Fact =
  | "merge"
  | "omitUnchanged"
  | "overwrite"
  | "paging"
  | "updateBody"
  | "verifyPath";

/** How deep to search schemas, which can be recursive. */
const MAX_DEPTH = 4;

/**
 * Throws unless the script declares `fact`. `outcome` states what the call has
 * left undone. `denobridge check` runs its steps anyway, and fails afterwards.
 */
export function requireFact(
  { api, context, layout }: Remote,
  fact: Fact,
  outcome: string,
): void {
  if (isDeclared(layout, api.options, fact)) return;
  if (layout.check) return void layout.check.assumedFacts.add(fact);

  const missing = describeFact(layout, fact);
  if (!isAssumed(layout, context, fact)) {
    throw createFactError(missing, outcome);
  }

  warnAboutAssumption(context, missing);
}

/** Returns the facts that each update to `props` depends on. */
export function getUpdateFacts(
  layout: Layout,
  props: PlainObject | null,
): Fact[] {
  const needsBody = readsBody(layout.definition) &&
    hasPartialBody(layout, props);
  return needsBody ? ["updateBody"] : ["merge"];
}

/** Warns about those of `facts` that a planned update lacks. */
export function warnAboutMissingFacts(
  layout: Layout,
  context: CallContext,
  facts: Fact[],
): void {
  for (const fact of facts) {
    if (isDeclared(layout, undefined, fact)) continue;

    const warn = isAssumed(layout, context, fact)
      ? warnAboutAssumption
      : warnAboutRefusal;
    warn(context, describeFact(layout, fact));
  }
}

/** Whether a PATCH or a function counts as partial, because the user cannot declare that. */
function isAssumed(layout: Layout, context: CallContext, fact: Fact): boolean {
  const hasDefault = fact === "updateBody" || isPatchFact(layout, fact);
  return hasDefault && isUneditable(context);
}

/** Whether a fact says what a PATCH does with omitted fields. */
export function isPatchFact(layout: Layout, fact: Fact): boolean {
  return fact === "merge" && layout.getStep("update").method === "PATCH";
}

/**
 * Returns the undeclared facts that a call of the resource can need. Without
 * `options`, those that the API can declare are skipped.
 */
export function findMissingFacts(
  layout: Layout,
  options: RestOptions | undefined,
): MissingFact[] {
  const { definition, canRead, check } = layout;
  const { list, read, unique = [], overwrite } = definition;

  const isRequest = (step: unknown): boolean =>
    step !== false && typeof step !== "function";
  const searches = read === "collection" || (unique.length > 0 && !overwrite);
  const updatable = getUpdatableSchemas(layout);
  const hasUnreadable = !canRead || layout.writeOnlyNames.length > 0 ||
    updatable.some((schema) => contains(schema, (it) => it.is("x-unreadable")));
  const mayBePartial = layout.isPartial ||
    (layout.getStep("update").method !== "PUT" &&
      !isDeclared(layout, options, "merge"));

  const isNeeded: Record<Fact, boolean> = {
    verifyPath: Boolean(options) && [read, definition.delete].some(isRequest),
    paging: Boolean(options) && searches && typeof list !== "function",
    merge: updatable.length > 0,
    // With a single value to change, no update has an unchanged one.
    omitUnchanged: mayBePartial && hasUnreadable && updatable.length > 1,
    updateBody: readsBody(definition) && updatable.length > 0 &&
      (getWholeOnlyProps(layout).length > 0 ||
        contains(layout.props, (schema) => schema.isComputed)),
    overwrite: layout.mayDeleteForeignSingleton,
  };

  const facts = (Object.keys(isNeeded) as Fact[]).filter((fact) =>
    (isNeeded[fact] || check?.assumedFacts.has(fact)) &&
    !isDeclared(layout, options, fact)
  );
  return facts.map((fact) => describeFact(layout, fact));
}

function isDeclared(
  layout: Layout,
  options: RestOptions | undefined,
  fact: Fact,
): boolean {
  const { definition } = layout;

  switch (fact) {
    case "verifyPath":
      return (definition.verifyPath ?? options?.verifyPath) !== undefined;
    case "paging":
      return layout.getPaging(options).style !== undefined;
    case "merge": {
      const { merge, mergePatch, partial } = layout.getStep("update");
      return !hasUpdateRequest(definition) || merge !== undefined ||
        Boolean(partial || mergePatch);
    }
    default:
      return definition[fact] !== undefined;
  }
}

/** Explains the risk of a missing fact, and shows the lines that declare it. */
function describeFact(layout: Layout, fact: Fact): MissingFact {
  const explain = (risk: string, ...hints: string[]): MissingFact =>
    explainFact(fact, risk, ...hints);

  switch (fact) {
    case "verifyPath":
      return explain(
        "Status 404 can mean a deleted object, but also a wrong URL or wrong credentials.",
        'in `defineApi`, add `verifyPath: "/user"` with a path that succeeds only with valid credentials',
        "if wrong credentials never give a 404, add `verifyPath: false` instead",
      );
    case "paging":
      return explain(
        "An object that a list lacks may be on another page.",
        'in `defineApi`, add `paging: { style: "link" }` with the API\'s style: "link", "page", "offset" or "cursor"',
        'if one response always has the whole list, add `paging: { style: "none" }` instead',
      );
    case "merge": {
      const set = (option: string): string => formatUpdate(layout, option);
      return explain(
        `A ${
          layout.getStep("update").method
        } may erase the fields that it omits.`,
        `if the server erases them, ${set("merge: true")} to send them back`,
        `if the props are the whole object, ${set("merge: false")}`,
        `if the server keeps them, ${set("partial: true")}`,
        "to find out, run `denobridge check --probe --fix` against a test server",
      );
    }
    case "omitUnchanged":
      return explain(
        "A partial update that repeats an unreadable, write-only or masked value undoes a change on the server, such as a new password.",
        "if the server keeps the fields that an update omits, add `omitUnchanged: true` to the resource",
        "if the server erases or requires them, add `omitUnchanged: false`",
      );
    case "updateBody":
      return explain(
        "The `body` of the `update` function can leave out the props that an update does not change, and the server may then reset them.",
        'if the function sends the whole object, as with a PUT, add `updateBody: "whole"` to the resource',
        'if the server keeps omitted fields, add `updateBody: "partial"`',
      );
    case "overwrite":
      return explain(
        "A create would overwrite an existing singleton, and a destroy would then delete it.",
        "if the object always exists and its delete only resets it, add `overwrite: true` to the resource",
        "otherwise, add `overwrite: false`, and import an existing object",
      );
  }
}

/** Returns the instruction to add an option to the update. */
export function formatUpdate(layout: Layout, option: string): string {
  const { definition } = layout;
  if (typeof definition.update === "object") {
    // Without a method, a merge would be a PUT.
    const isPatch = !definition.update.method;
    return `add \`${
      isPatch ? 'method: "PATCH", ' : ""
    }${option}\` to \`update\``;
  }

  const { method, path } = layout.getStep("update");
  const otherPath = path === definition.path ? "" : `path: "${path}", `;
  return `set \`update: { method: "${method}", ${otherPath}${option} }\``;
}

/** Returns the schema of each value that can change in place. */
function getUpdatableSchemas(layout: Layout): SchemaCursor[] {
  const names = layout.propNames.filter((name) => layout.isUpdatable(name));

  // The write-only props change together.
  if (layout.writeOnlyNames.length > 0) names.push("writeOnly");
  return names.map((name) => layout.props.child(name));
}

/** Whether `schema`, or one inside it, passes `test`. */
export function contains(
  schema: SchemaCursor,
  test: (schema: SchemaCursor) => boolean,
  depth = 0,
): boolean {
  if (test(schema)) return true;
  if (depth === MAX_DEPTH) return false;

  return [...schema.fields, 0].some((key) =>
    contains(schema.child(key), test, depth + 1)
  );
}
