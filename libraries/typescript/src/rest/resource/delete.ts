/**
 * Deletes an object, and confirms that it is gone.
 *
 * @module
 */

import type { PlainObject } from "../../values/values.ts";
import { getMessage } from "../../errors/thrown.ts";
import { withoutVerifyPath } from "../client/client.ts";
import { IncompleteListing } from "../client/completeness.ts";
import { pollBriefly, rejectWrite } from "./confirmation.ts";
import { createRequestBody } from "./conversion.ts";
import { isUnreadable, RestError } from "../client/error.ts";
import { requireFact } from "./facts.ts";
import { awaitJob, hasUnobservedJob } from "./jobs.ts";
import type { RestResponse } from "../client/options.ts";
import { isWebPage } from "../client/reason.ts";
import { Remote } from "./remote.ts";
import { verifyAbsence } from "./verification.ts";

/**
 * Deletes the object. A missing one counts as deleted. Throws if the object
 * remains, unless the delete only resets it.
 */
export async function deleteObject(remote: Remote): Promise<void> {
  const { canRead, definition, isSingleton } = remote.layout;

  await remote.lock();
  const body = createDeleteBody(remote);
  const deleted = await remote.runUnlessMissing("delete", { body });

  // Only a successful response shows that the request has reached the API.
  if (!deleted.response) {
    if (typeof definition.delete !== "function") {
      const outcome =
        `The server did not find "${remote.id}", which stays in the state.`;
      requireFact(remote, "verifyPath", outcome);
    }
    await verifyAbsence(remote, "delete");
  }

  if (deleted.response) await ensureReachedObject(remote, deleted.response);

  const job = await awaitJob(remote, deleted.response);
  const failure = remote.findFailure(deleted);

  if (!canRead || definition.deleteResets) {
    if (failure) throw createFailureError(failure);
    return;
  }

  // With `ready` or a job that may still be running, the delete is
  // asynchronous. It has only finished once the object is gone.
  const isAsync = definition.ready || hasUnobservedJob(deleted.response, job);
  if (isAsync && !failure) {
    await remote.api.poll(
      () => remote.find(),
      (object) => !object,
      definition.job,
    );
    return;
  }

  // Deleting a singleton usually resets it, so it is expected to remain.
  if (isSingleton && !failure) return;

  // A reported failure does not matter if the object is gone.
  const isVerified = deleted.response && !failure;
  const reader = isVerified ? withoutVerification(remote) : remote;
  if (!await stillExists(reader)) return;

  if (failure) throw createFailureError(failure);
  rejectWrite(remote, [{
    summary: "The object still exists",
    detail:
      `The server accepted the delete, but still returns "${remote.id}".\n\n` +
      "hint: check whether the server protects the object, and run again. To leave it in place, remove the resource from the state\n" +
      "hint: in the script, raise `lag` if the API deletes slowly, set `isDeleted` if it keeps a record of deleted objects, " +
      "or set `deleteResets: true` if the delete only resets the object",
  }]);
}

/**
 * Throws if a delete has ended at a web page or another path, as it does with a
 * wrong base URL, and no read shows that it has reached the API.
 */
async function ensureReachedObject(
  remote: Remote,
  { body, redirected, url }: RestResponse,
): Promise<void> {
  if (!redirected && !isWebPage(body)) return;

  try {
    const object = remote.layout.canRead ? await remote.find() : undefined;
    if (object === null || !redirected) return;
  } catch (error) {
    if (isUnreadable(error) && !redirected) return;
  }

  const problem = redirected ? "was redirected to" : "returned a web page from";
  throw new Error(
    `The delete ${problem} ${url.origin}${url.pathname}, so the object stays in the state\nhint: check the provider's URL and credentials`,
  );
}

/**
 * Returns the stored props as the create sent them, for the `body` function of
 * an object without a read. Such an object may have no path to identify it.
 */
function createDeleteBody(remote: Remote): PlainObject | undefined {
  const { layout } = remote;
  if (layout.canRead || !layout.getStep("delete").body) return undefined;

  return createRequestBody(remote, "create");
}

/** Returns a `Remote` for the reads after a delete, whose success has verified the credentials. */
function withoutVerification(remote: Remote): Remote {
  const { api, context, id, layout, props } = remote;
  const client = withoutVerifyPath(api, context.signal);
  return new Remote(layout, client, context, props, id);
}

/** Creates the error for a failure that a successful response reports. */
function createFailureError(failure: string): Error {
  return new Error(`The delete failed: ${failure}`);
}

/**
 * Whether the server still returns the object after the usual lag. A failed
 * read counts as `false`, because servers reject a deleted object in many ways.
 */
async function stillExists(remote: Remote): Promise<boolean> {
  const exists = async (): Promise<boolean> => {
    try {
      return await remote.find() !== null;
    } catch (error) {
      remote.context.signal.throwIfAborted();
      if (!isExpectedAfterDelete(error)) {
        remote.context.warn("Could not confirm the delete", getMessage(error));
      }
      return false;
    }
  };

  return await pollBriefly(remote, exists, (isFound) => !isFound);
}

/** Whether a read can fail with this error merely because of a delete. */
function isExpectedAfterDelete(error: unknown): boolean {
  // Parallel deletes shift the pages of a collection.
  if (error instanceof IncompleteListing) return true;

  // APIs reject reads of a deleted object with various statuses.
  return error instanceof RestError && error.status < 500;
}
