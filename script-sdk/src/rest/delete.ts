/**
 * Deletes an object, and confirms that it is gone.
 *
 * @module
 */

import type { PlainObject } from "../components/provider.ts";
import { getMessage } from "../errors/thrown.ts";
import { IncompleteListing } from "./completeness.ts";
import { pollBriefly } from "./confirmation.ts";
import { createRequestBody } from "./conversion.ts";
import { RestError } from "./error.ts";
import { awaitJob, hasUnobservedJob } from "./jobs.ts";
import type { Remote } from "./remote.ts";
import { verifyAbsence } from "./verification.ts";

/**
 * Deletes the object. A missing one counts as deleted. If the object remains,
 * throws if the server reported a failure, and warns otherwise.
 */
export async function deleteObject(remote: Remote): Promise<void> {
  const { canRead, definition, isSingleton } = remote.layout;

  await remote.lock();
  const body = createDeleteBody(remote);
  const deleted = await remote.runUnlessMissing("delete", { body });

  // Only a successful response shows that the request has reached the API.
  if (!deleted.response) await verifyAbsence(remote);

  const job = await awaitJob(remote, deleted.response);
  const failure = remote.findFailure(deleted);

  if (!canRead) {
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
  if (!await stillExists(remote)) return;

  if (failure) throw createFailureError(failure);
  remote.context.warn(
    "The object still exists",
    `The delete succeeded, but the server still returns "${remote.id}". The object is no longer in the state.\n\n` +
      "hint: check the object on the server. If the API deletes slowly or keeps deleted objects, set `lag` or `isDeleted` in the script",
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

/** Creates the error for a failure that a successful response reports. */
function createFailureError(failure: string): Error {
  return new Error(`The delete failed: ${failure}`);
}

/**
 * Whether the server still returns the object after the usual lag. A failed
 * read counts as `false`, with a warning if the error is unexpected.
 */
async function stillExists(remote: Remote): Promise<boolean> {
  try {
    const object = await pollBriefly(remote, (object) => object === null);
    return object !== null;
  } catch (error) {
    if (!isExpectedAfterDelete(error)) {
      remote.context.warn("Could not confirm the delete", getMessage(error));
    }
    return false;
  }
}

/** Whether a read can fail with this error merely because of a delete. */
function isExpectedAfterDelete(error: unknown): boolean {
  // Parallel deletes shift the pages of a collection.
  if (error instanceof IncompleteListing) return true;

  // APIs reject reads of a deleted object with various statuses.
  return error instanceof RestError && error.status < 500;
}
