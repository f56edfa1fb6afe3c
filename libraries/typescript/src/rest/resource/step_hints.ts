/**
 * Suggests another definition for a step whose request the server rejects.
 *
 * @module
 */

import { RestError } from "../client/error.ts";
import { isRecord } from "../../values/values.ts";
import type { Layout, StepName } from "./layout.ts";

/** Method Not Allowed, and Unsupported Media Type for a PATCH. */
const REJECTIONS = [405, 415];

const HINTS: Partial<Record<StepName | "list", string>> = {
  create:
    'if the API creates the object at its own path, set `create: "PUT"`. For another endpoint, set `create: "METHOD /PATH"`',
  update:
    'if the API has no PATCH, set `update: { method: "PUT", merge: true }`, or `partial: true` instead of `merge` if it keeps omitted fields',
  list:
    'set `list: "METHOD /PATH"`, or `list: false` if the API cannot list these objects',
};

const FORBIDDEN_HINT =
  "hint: check the credentials. If the API returns 403 for a missing object, set `verifyPath` and " +
  "`read: ({ api, path }) => api.get(path).catch((error) => /403.*not found/i.test(error.message) ? null : Promise.reject(error))`";

/** Adds a hint to the error of a refresh if its status may mean a missing object. */
export function withRefreshHint(error: unknown, layout: Layout): unknown {
  const mayBeMissing = error instanceof RestError && error.status === 403 &&
    /not found/i.test(error.message);
  const isRequest = typeof layout.definition.read !== "function";

  if (mayBeMissing && isRequest && !error.message.includes("\nhint: ")) {
    error.message += `\n${FORBIDDEN_HINT}`;
  }
  return error;
}

/** Adds a hint to `error` if it rejects a step that the script does not declare. */
export function withStepHint(
  error: unknown,
  { definition, id }: Layout,
  step: StepName | "list",
): unknown {
  if (!(error instanceof RestError)) return error;

  // The parent of a singleton's path is rarely a collection.
  const lacksCollection = step === "create" && id.names.length === 0 &&
    error.status === 404;
  const isRejected = lacksCollection || REJECTIONS.includes(error.status);

  // A fact such as `partial` does not choose the request.
  const declared = definition[step];
  const isDefault = declared === undefined ||
    (isRecord(declared) && declared.partial && !declared.method);

  if (isRejected && isDefault && HINTS[step]) {
    error.message += `\nhint: ${HINTS[step]}`;
  }
  return error;
}
