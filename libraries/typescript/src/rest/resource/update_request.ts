/**
 * Sends the request of an update.
 *
 * @module
 */

import { ensureStillExists } from "../../define/guards.ts";
import type { PlainObject } from "../../values/values.ts";
import { createRequestBody } from "./conversion.ts";
import { RestError } from "../client/error.ts";
import { requireFact } from "./facts.ts";
import { omitsServerValue } from "./fields.ts";
import type { Layout } from "./layout.ts";
import { ensureNoCopiedMask } from "./masked_writes.ts";
import { createMergedBody } from "./merge.ts";
import type { RestResponse } from "../client/options.ts";
import type { ReadResult, Remote, StepResult } from "./remote.ts";
import { hasPartialBody, readsBody } from "./update_function.ts";

/**
 * How often a merge is tried if the object changes between its read and its
 * write.
 */
const MERGE_ATTEMPTS = 4;

/** The read of an object that exists. */
export type Found = ReadResult & { object: PlainObject };

/** Reads the object before an update. Throws if it is gone. */
export async function readExisting(remote: Remote): Promise<Found> {
  let read: ReadResult | undefined;
  await ensureStillExists(remote.context, remote.id, async () => {
    read = await remote.read();
    return read.object !== null;
  });
  return read as Found;
}

/**
 * Sends the update. If the body must include values from the server, reads the
 * object first, unless the caller has a `read`.
 */
export async function sendUpdate(
  remote: Remote,
  currentProps: PlainObject | null,
  read?: Found,
): Promise<StepResult> {
  if (repeatsServerValues(remote)) {
    return await sendUpdateAfterRead(
      remote,
      currentProps,
      read ?? await readExisting(remote),
    );
  }

  const body = createRequestBody(remote, "update", currentProps);
  const checkBody = (): void => {
    // If the source shows the read, the update has begun with this test.
    const { layout, props } = remote;
    if (readsBody(layout.definition) || !hasPartialBody(layout, props)) return;

    requireFact(remote, "updateBody", "The update was stopped.");
  };
  return await remote.run("update", { body, currentProps, checkBody });
}

/**
 * Sends an update that repeats the server's values from a read.
 * Starts over if the object changes between the read and the write.
 */
async function sendUpdateAfterRead(
  remote: Remote,
  currentProps: PlainObject | null,
  { object, response }: Found,
  attempt = 1,
): Promise<StepResult> {
  const { layout } = remote;
  const { merge } = layout.getStep("update");

  const changes = createRequestBody(remote, "update", currentProps, {
    serverObject: object,
  });
  const body = merge ? createMergedBody(remote, object, changes) : changes;
  const headers = createPreconditionHeaders(layout, response);
  const checkBody = (sent: unknown): void =>
    ensureNoCopiedMask(remote, body, sent);

  try {
    return await remote.run("update", {
      body,
      currentProps,
      headers,
      checkBody,
    });
  } catch (error) {
    // Status 412 only proves a concurrent change if `If-Match` was sent.
    const isStale = error instanceof RestError && error.status === 412;
    if (!headers || !isStale) throw error;

    if (attempt < MERGE_ATTEMPTS) {
      return await sendUpdateAfterRead(
        remote,
        currentProps,
        await readExisting(remote),
        attempt + 1,
      );
    }

    throw new Error(
      `${error.message}\nhint: if nobody else is changing the object, set \`update.ifMatch\` to false`,
    );
  }
}

/**
 * Whether the update is a merge, or replaces the whole object while the props
 * omit a value that the server chooses.
 */
export function repeatsServerValues({ layout, props }: Remote): boolean {
  if (layout.getStep("update").merge) return true;

  return layout.readsFields && layout.sendsWholeObject("update") &&
    omitsServerValue(layout.props, props);
}

/**
 * Returns an `If-Match` header that makes an update fail if the object has
 * changed since `readResponse`, or `undefined` if its ETag cannot be used.
 */
function createPreconditionHeaders(
  layout: Layout,
  readResponse: RestResponse | undefined,
): Record<string, string> | undefined {
  const { path, ifMatch = true } = layout.getStep("update");

  // An ETag belongs to one URL.
  const [updatePath] = path.split("?");
  const [readPath] = layout.getStep("read").path.split("?");
  if (!ifMatch || updatePath !== readPath) return undefined;

  // A weak ETag never matches.
  const etag = readResponse?.headers.get("etag");
  if (!etag || etag.startsWith("W/")) return undefined;

  return { "if-match": etag };
}
