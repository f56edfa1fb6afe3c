/**
 * Handles a create that may have succeeded although its response was lost.
 *
 * @module
 */

import { getMessage } from "../thrown.ts";
import { pollUntilVisible } from "./confirmation.ts";
import { getUnreadableOutputs } from "./conversion.ts";
import { REPLACE_ADVICE, RestError } from "./error.ts";
import { compareWithProps, type Created } from "./identity.ts";
import { getUncertainWrite } from "./outcome.ts";
import type { Remote, StepResult } from "./remote.ts";

/** The start of a JSON object or array. */
const JSON_START = /^\s*[{[]/;

/**
 * Returns what is known about a create that failed with `error`, if it certainly
 * succeeded. Otherwise throws, and adds a note if the object may exist.
 * `wasAbsent` states that no object had the configured ID before.
 */
export async function recoverCreate(
  remote: Remote,
  error: unknown,
  { wasAbsent }: { wasAbsent: boolean },
): Promise<Created> {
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

  // Servers also return status 500 if another client has just taken the name.
  const mayBeConflict = error instanceof RestError && error.status === 500;
  if (wasAbsent && !mayBeConflict) {
    const object = await pollUntilVisible(remote).catch(() => null);
    const isOwn = object && compareWithProps(remote, object) !== "different";
    if (isOwn) return { object, loss };
  }

  throw createUntrackedError(remote, loss);
}

/** Marks the body of a response as lost if it is JSON that breaks off. */
export function detectBrokenJson(result: StepResult): Created {
  const body = result.response?.body;
  if (typeof body !== "string" || !JSON_START.test(body)) return result;

  const loss = "The response to the create is not valid JSON";
  return { ...result, object: undefined, loss };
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
    `look for the object on the server before you retry. If it exists, import it${idClause} or delete it`;

  return new Error(annotate(reason, note, hint));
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
