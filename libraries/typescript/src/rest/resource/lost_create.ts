/**
 * Handles a create that may have succeeded although its response was lost.
 *
 * @module
 */

import { getMessage } from "../../errors/thrown.ts";
import { getUnreadableOutputs } from "./conversion.ts";
import { REPLACE_ADVICE } from "../client/error.ts";
import type { Created } from "./identity.ts";
import { getUncertainWrite, markUncertain } from "../client/outcome.ts";
import type { Remote, StepResult } from "./remote.ts";

/**
 * The start of a JSON object, which may be in an array. A bracket alone can also
 * start plain text, such as `[OK] created`.
 */
const OBJECT_START = /^\s*(\[\s*)?\{\s*("|$)/;

/**
 * Returns the result of a create that failed with `error` after a successful
 * status. Otherwise throws, and adds a note if the object may exist. A read
 * cannot settle that, because another client may have created an equal object.
 */
export function recoverCreate(remote: Remote, error: unknown): Created {
  const write = getUncertainWrite(error);
  if (!write) throw error;

  const { create, exists } = remote.layout.definition;
  const loss = getReason(error);

  // A function may send several writes, and only it knows which one creates.
  if (typeof create === "function") throw createUntrackedError(remote, loss);

  // An `exists` function may need the body to recognize an existing object.
  const { response } = write;
  if (response && typeof exists !== "function") {
    return { object: undefined, response, loss };
  }

  throw createUntrackedError(remote, loss);
}

/** Marks the body of a response as lost if it is JSON that breaks off. */
export function detectBrokenJson(result: StepResult): Created {
  const body = result.response?.body;
  if (typeof body !== "string" || !isBrokenJson(body)) return result;

  const loss = "The response to the create is not valid JSON";
  return { ...result, object: undefined, loss };
}

/** Whether a body starts like a JSON object, but is not valid JSON. */
function isBrokenJson(body: string): boolean {
  if (!OBJECT_START.test(body)) return false;

  // A response that is a JSON string can have JSON as its content.
  try {
    JSON.parse(body);
    return false;
  } catch {
    return true;
  }
}

/** Throws if the lost response of a create had outputs that no read returns. */
export function ensureNoOutputLost({ layout }: Remote, loss: string): void {
  const [name] = getUnreadableOutputs(layout);
  if (name === undefined) return;

  const note =
    `The object was created and is in the state, but only the lost response had its \`${name}\`.`;
  throw new Error(annotate(loss, note, REPLACE_ADVICE));
}

/** Creates the error for a create that may have left an object without an ID. */
export function createUntrackedError(remote: Remote, reason: string): Error {
  const note = "The object may have been created, but it is not in the state.";
  const idClause = remote.hasId ? ` with the ID "${remote.id}"` : "";
  const hint =
    `look for the object on the server before you retry. If this create added it, import it${idClause} or delete it`;

  const error = new Error(annotate(reason, note, hint));
  markUncertain(error, {});
  return error;
}

/** Returns the message of an error, without the name of its class. */
export function getReason(error: unknown): string {
  return error instanceof Error ? error.message : getMessage(error);
}

/** Adds a note and a hint to a message, before any hints of its own. */
function annotate(message: string, note: string, hint: string): string {
  const [summary, ...ownHints] = message.split("\nhint: ");
  return [`${summary}\n${note}`, hint, ...ownHints].join("\nhint: ");
}
