/**
 * Waits for a new object, and sets the props that its create has ignored.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  getAtPath,
  isContainer,
  isEmpty,
  isRecord,
  isSameJson,
  type PlainObject,
} from "../../values/values.ts";
import { ensureUnwrapped } from "./absent_props.ts";
import { reportChosenProps } from "./chosen_props.ts";
import {
  type JobStatus,
  needsFinalRead,
  pollUntilVisible,
  rejectWrite,
  waitUntilReady,
} from "./confirmation.ts";
import { extractOutputs, extractProps } from "./conversion.ts";
import type { Created } from "./identity.ts";
import { getRepeatedProps, withSecrets } from "./issued_secrets.ts";
import { isDeferred } from "./jobs.ts";
import { getReason } from "./lost_create.ts";
import type { Remote, StepResult } from "./remote.ts";
import { reportRespellings } from "./respellings.ts";
import { requirePaging } from "./unique.ts";
import { awaitUpdateJob, confirmUpdate } from "./update.ts";
import {
  type Found,
  readExisting,
  repeatsServerValues,
  sendUpdate,
} from "./update_request.ts";

const UNREADABLE_SUMMARY = "The new object cannot be read";

/** In milliseconds. A cancelled job gives the whole create two seconds. */
const INTERRUPTED_READ_TIMEOUT = 1000;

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

  let read = needsRead(created.object)
    ? await waitUntilReady(remote, jobStatus)
    : await waitUntilVisible(remote);
  if (read) ensureUnwrapped(remote, read);

  // Without a read, the response may still show that a value was ignored.
  const observed = read && remote.layout.readsFields
    ? extractProps(remote, read)
    : extractReturnedProps(remote, created.object);
  const initialProps = getInitialProps(remote, observed);

  const responses = [created.object];
  let latest = read ?? created.object;
  if (requestsUpdate(remote) || !isSameJson(initialProps, remote.props)) {
    const unread = read ? undefined : created.object;
    const issued = getRepeatedProps(remote, created.object);
    const updated = await updateNewObject(remote, initialProps, issued, unread);
    responses.unshift(updated.response);

    const { canRead, definition } = remote.layout;
    if (canRead && (definition.ready || jobStatus.hasJob)) {
      read = await waitUntilReady(remote, jobStatus);
    } else if (isRecord(updated.response) && !needsRead(updated.response)) {
      read = null;
    } else {
      // The first read or the create's response has had every output already.
      read = updated.read ?? (read && await waitUntilVisible(remote)) ?? read;
    }
    latest = read ?? updated.read ?? updated.response;
  } else if (!needsRead(created.object)) {
    read = null;
  }
  if (isRecord(latest)) await reportRespellings(remote, {}, latest);

  reportChosenProps(remote, responses);

  const objects = read ? [read, ...responses] : responses;

  // An issued key may lie beside the wrapped object.
  const issuers = [...responses, created.response?.body];
  const state = extractOutputs(remote, objects, issuers);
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
export function requestsUpdate({ layout, props }: Remote): boolean {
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
    : UNREADABLE_SUMMARY;
  const options = searches ? "`paging` and `list`" : "`path`";

  try {
    const object = await pollUntilVisible(remote, { isNew: true });
    if (object) return object;
  } catch (error) {
    const object = await readAfterInterrupt(remote);

    // A read that failed or was interrupted does not contradict the create.
    if (!object) warnAboutFailedRead(remote, error);
    return object;
  }

  if (searches) {
    requirePaging(
      remote,
      `The collection does not list the new object "${remote.id}".`,
    );
  }
  const detail =
    `The server accepted the create, but does not return "${remote.id}".\n\n` +
    `hint: check ${options}, or raise \`lag\``;
  rejectWrite(remote, [{ summary, detail }]);
  return null;
}

/** Reads once more after Ctrl-C, if that may show an ignored boolean. */
async function readAfterInterrupt(remote: Remote): Promise<PlainObject | null> {
  if (!remote.context.signal.aborted || !mayNeedUpdate(remote)) return null;

  const signal = AbortSignal.timeout(INTERRUPTED_READ_TIMEOUT);
  return await remote.uninterrupted(signal).find().catch(() => null);
}

function warnAboutFailedRead({ context, id }: Remote, error: unknown): void {
  const reason = context.signal.aborted
    ? "The run was interrupted."
    : getReason(error);
  context.warn(
    UNREADABLE_SUMMARY,
    `The server accepted the create, so "${id}" is stored as configured. ${reason}`,
  );
}

/** Returns the props that the response to a write has. It may have only an ID. */
function extractReturnedProps(
  remote: Remote,
  object: unknown,
): PlainObject | null {
  if (!isRecord(object) || !remote.layout.readsFields) return null;

  const entries = Object.entries(extractProps(remote, object));
  return Object.fromEntries(
    entries.filter(([name]) => remote.fields.read(object, name) != null),
  );
}

/** Returns the props, with the server's values where an update must set them. */
function getInitialProps(
  remote: Remote,
  observed: PlainObject | null,
): PlainObject | null {
  const { layout, props } = remote;
  if (!observed) return props;

  // Any other difference may be a normalization.
  const initialProps = withObservedBooleans(remote, observed);

  for (const name of layout.definition.updateOnly ?? []) {
    if (props?.[name] != null) initialProps[name] = observed[name];
  }
  return initialProps;
}

function withObservedBooleans(
  remote: Remote,
  observed: PlainObject | null,
): PlainObject {
  return mapBooleans(remote, (value, path) => {
    const actual = getAtPath(observed, path);
    return typeof actual === "boolean" ? actual : value;
  });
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
 * Sends and confirms the update that follows a create. `issued` has the props
 * with the server's secrets. `unread` is the object in the create's response, if
 * no read has succeeded.
 *
 * Returns the object in the update's response, unless that describes a job, and
 * the one that a read returned afterwards.
 */
async function updateNewObject(
  remote: Remote,
  initialProps: PlainObject | null,
  issued: PlainObject,
  unread: unknown,
): Promise<{ response: unknown; read: PlainObject | null }> {
  const [sender, currentProps] = withSecrets(remote, initialProps, issued);
  const updated = await sendAfterCreate(sender, currentProps, unread);
  const jobStatus = await awaitUpdateJob(remote, updated);
  const response = isDeferred(updated.response) ? undefined : updated.object;

  const failure = remote.findFailure(updated);
  if (isSameJson(initialProps, remote.props)) {
    const summary = "The server reported an error for the update";
    if (failure) remote.context.warn(summary, failure);
    return { response, read: null };
  }

  if (remote.layout.definition.ready) await waitUntilReady(remote, jobStatus);

  const replaceRead = (error: unknown): PlainObject | null => {
    if (failure) throw new Error(`The update failed: ${failure}`);
    if (isRecord(response) && contradictsBoolean(remote, response)) {
      return response;
    }

    // The first read has failed too, and has warned.
    if (unread === undefined) warnAboutFailedRead(remote, error);
    return null;
  };
  const read = await confirmUpdate(
    remote,
    initialProps ?? {},
    updated,
    jobStatus,
    replaceRead,
  );
  return { response, read };
}

/** Sends the update as part of the create, which the first Ctrl-C lets finish. */
async function sendAfterCreate(
  interruptible: Remote,
  initialProps: PlainObject | null,
  unread: unknown,
): Promise<StepResult> {
  const remote = interruptible.uninterrupted();

  // A merge prefers a read, because the response may lack fields.
  let before: Found | undefined;
  if (repeatsServerValues(remote) && isRecord(unread)) {
    before = await readExisting(remote).catch((error) => {
      if (isEmpty(extractReturnedProps(remote, unread))) throw error;
      return { object: unread };
    });
  }
  return await sendUpdate(remote, initialProps, before);
}

/** Whether the response to a write has another value for a configured boolean. */
function contradictsBoolean(remote: Remote, object: PlainObject): boolean {
  const returned = extractReturnedProps(remote, object);
  return !isSameJson(withObservedBooleans(remote, returned), remote.props);
}
