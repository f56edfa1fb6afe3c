/**
 * Suggests another endpoint if the server rejects a step's default method.
 *
 * @module
 */

import { RestError } from "./error.ts";
import type { Layout, StepName } from "./layout.ts";

/** Method Not Allowed, and Unsupported Media Type for a PATCH. */
const REJECTIONS = [405, 415];

const HINTS: Partial<Record<StepName | "list", string>> = {
  create:
    'if the API creates the object at its own path, set `create: "PUT"`. For another endpoint, set `create: "METHOD /PATH"`',
  update:
    'if the API has no PATCH, set `update: "PUT"`, or `update: false` to replace the object',
  list:
    'set `list: "METHOD /PATH"`, or `list: false` if the API cannot list these objects',
};

/** Adds a hint to `error` if it rejects a step that the script does not declare. */
export function withStepHint(
  error: unknown,
  { definition }: Layout,
  step: StepName | "list",
): unknown {
  const isRejected = error instanceof RestError &&
    REJECTIONS.includes(error.status);

  if (isRejected && definition[step] === undefined && HINTS[step]) {
    error.message += `\nhint: ${HINTS[step]}`;
  }
  return error;
}
