/**
 * Waits for a new object, and sets the props that its create has ignored.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getAtPath,
  isContainer,
  isRecord,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import { ensureUnwrapped } from "./absent_props.ts";
import {
  type JobStatus,
  needsFinalRead,
  pollUntilVisible,
  rejectWrite,
  waitUntilReady,
} from "./confirmation.ts";
import { extractOutputs, extractProps } from "./conversion.ts";
import { isUnreadable } from "../client/error.ts";
import type { Created } from "./identity.ts";
import { isDeferred } from "./jobs.ts";
import { getReason } from "./lost_create.ts";
import type { Remote } from "./remote.ts";
import { requirePaging } from "./unique.ts";
import { awaitUpdateJob, confirmUpdate } from "./update.ts";
import { sendUpdate } from "./update_request.ts";

/**
 * Returns the outputs of a new object. They come from a final read if one is
 * needed, then from the update's response, then from the create's.
 */
export async function finishCreate(
  remote: Remote,
  created: Created,
  jobStatus: JobStatus,
): Promise<{ object: unknown; state: unknown }> {
  // A lost body may have reported a failure.
  const isUnconfirmed = remote.layout.canRead && created.loss !== undefined;
  const needsRead = (response: unknown): boolean =>
    isUnconfirmed || needsFinalRead(remote, response, jobStatus);

  let responses = [created.object];
  let read = needsRead(created.object)
    ? await waitUntilReady(remote, jobStatus)
    : await waitUntilVisible(remote);
  if (read) ensureUnwrapped(remote, read);

  const initialProps = getInitialProps(remote, read);
  if (requestsUpdate(remote) || !isSameJson(initialProps, remote.props)) {
    responses = [await updateNewObject(remote, initialProps), created.object];
    read = needsRead(responses[0])
      ? await waitUntilReady(remote, jobStatus)
      : null;
  } else if (!needsRead(created.object)) {
    read = null;
  }

  const objects = read ? [read, ...responses] : responses;
  const state = extractOutputs(remote, objects, responses);
  return { object: objects[0], state };
}

/** Whether an update can follow the create of these props. */
export function mayNeedUpdate(remote: Remote): boolean {
  if (requestsUpdate(remote)) return true;

  // Find out whether any read could contradict a boolean.
  const negated = mapBooleans(remote, (value) => !value);
  return !isSameJson(negated, remote.props);
}

/** Whether an option makes an update follow the create. */
function requestsUpdate({ layout, props }: Remote): boolean {
  const { updateAfterCreate, updateOnly = [] } = layout.definition;
  if (updateAfterCreate) return true;

  return updateOnly.some((name) => props?.[name] != null);
}

/**
 * Waits for the object, because the next request may be a refresh or the create
 * of a child. Returns `null` if the object cannot be read.
 */
async function waitUntilVisible(remote: Remote): Promise<PlainObject | null> {
  const { canRead, definition } = remote.layout;
  if (!canRead) return null;

  const searches = definition.read === "collection";
  const summary = searches
    ? "The new object was not found in its collection"
    : "The new object cannot be read";
  const options = searches ? "`paging` and `list`" : "`path`";

  let detail =
    `The server accepted the create, but does not return "${remote.id}". The next refresh may treat it as deleted.\n\n` +
    `hint: check ${options}, or raise \`lag\``;
  try {
    const object = await pollUntilVisible(remote, { isNew: true });
    if (object) return object;
  } catch (error) {
    detail = getReason(error);
    if (isUnreadable(error)) {
      remote.context.warn(summary, detail);
      return null;
    }
  }

  if (searches) {
    requirePaging(
      remote,
      `The collection does not list the new object "${remote.id}".`,
    );
  }
  rejectWrite(remote, [{ summary, detail }]);
  return null;
}

/** Returns the props, with the server's values where an update must set them. */
function getInitialProps(
  remote: Remote,
  object: PlainObject | null,
): PlainObject | null {
  const { layout, props } = remote;
  if (!object || !layout.readsFields) return props;

  // Any other difference may be a normalization.
  const observed = extractProps(remote, object);
  const initialProps = mapBooleans(
    remote,
    (value, path) => {
      const actual = getAtPath(observed, path);
      return typeof actual === "boolean" ? actual : value;
    },
  );

  for (const name of layout.definition.updateOnly ?? []) {
    if (props?.[name] != null) initialProps[name] = observed[name];
  }
  return initialProps;
}

/** Maps each boolean that a read returns and an update can set, outside of lists. */
function mapBooleans(
  { layout, props }: Remote,
  map: (value: boolean, path: string[]) => boolean,
): PlainObject {
  function visit(
    schema: SchemaCursor,
    value: unknown,
    path: string[],
  ): unknown {
    if (schema.is("x-unreadable") || schema.is("x-replaces")) return value;
    if (typeof value === "boolean") return map(value, path);
    if (!isRecord(value) || !isContainer(value)) return value;

    const entries = Object.entries(value).map(([key, child]) => [
      key,
      visit(schema.child(key), child, [...path, key]),
    ]);
    return Object.fromEntries(entries);
  }

  const mapped = { ...props };
  for (const name of layout.readsFields ? layout.propNames : []) {
    if (layout.isUpdatable(name) && name in mapped) {
      mapped[name] = visit(layout.props.child(name), mapped[name], [name]);
    }
  }
  return mapped;
}

/**
 * Sends and confirms the update that follows a create. Returns the object in its
 * response, unless the response describes a job.
 */
async function updateNewObject(
  remote: Remote,
  initialProps: PlainObject | null,
): Promise<unknown> {
  const updated = await sendUpdate(remote, initialProps);
  const { object, response } = updated;
  const jobStatus = await awaitUpdateJob(remote, updated);

  const failure = remote.findFailure(updated);
  if (!isSameJson(initialProps, remote.props)) {
    if (remote.layout.definition.ready) await waitUntilReady(remote, jobStatus);
    await confirmUpdate(remote, initialProps ?? {}, updated, jobStatus);
  } else if (failure) {
    remote.context.warn("The server reported an error for the update", failure);
  }

  return isDeferred(response) ? undefined : object;
}
