/**
 * Updates an object, and confirms the change.
 *
 * @module
 */

import { rawRequest, type UpdateContext } from "../components/context.ts";
import { isRecord } from "../errors/diagnostics.ts";
import type { PlainObject } from "../components/provider.ts";
import type { SchemaCursor } from "../schema/schema_cursor.ts";
import { getMessage } from "../errors/thrown.ts";
import {
  collectKeys,
  getAtPath,
  getChild,
  isSameJson,
} from "../values/values.ts";
import { addSecrets } from "./client.ts";
import {
  findIgnoredProps,
  type JobStatus,
  needsFinalRead,
  pollBriefly,
  waitUntilReady,
} from "./confirmation.ts";
import {
  createRequestBody,
  extractOutputs,
  hasOutputs,
  isSent,
} from "./conversion.ts";
import { findDriftedProps } from "./drift.ts";
import { RestError } from "./error.ts";
import { omitsServerValue } from "./fields.ts";
import { ensureUpdatable } from "./immutable.ts";
import { awaitJob, hasUnobservedJob, isDeferred } from "./jobs.ts";
import type { Layout } from "./layout.ts";
import {
  canOmit,
  ensureNoCopiedMask,
  findPropsToOmit,
  mayEraseMaskedValue,
} from "./masked_writes.ts";
import { createMergedBody } from "./merge.ts";
import type { RestResponse } from "./options.ts";
import type { ReadResult, Remote, StepResult } from "./remote.ts";
import { needsMergePatch, warnAboutKeptValues } from "./removals.ts";
import { collectSecrets } from "./secrets.ts";

/**
 * How often a merge is tried if the object changes between its read and its
 * write.
 */
const MERGE_ATTEMPTS = 4;

/**
 * Updates the object from `currentProps` to `remote.props`, waits for the
 * change to take effect, and returns the outputs.
 */
export async function updateObject(
  remote: Remote,
  currentProps: PlainObject,
  currentState: unknown,
  isTrial = false,
): Promise<unknown> {
  const { definition, props: propsSchema } = remote.layout;
  addSecrets(remote.api, collectSecrets(currentProps, propsSchema));
  await ensureUpdatable(remote, currentProps);

  if (definition.update === false) {
    return await keepOutputs(remote, currentState);
  }

  warnAboutPatchedNulls(remote, currentProps);
  await remote.lock();
  const unchangedNames = [
    ...findUnchangedProps(remote, currentProps, isTrial),
    ...findUnchangedWriteOnlyProps(remote, currentProps),
  ];
  const updated = await sendPlannedUpdate(remote, currentProps, unchangedNames);
  const job = await awaitJob(remote, updated.response);
  const jobStatus: JobStatus = {
    hasJob: job !== undefined || isDeferred(updated.response),
    isPending: hasUnobservedJob(updated.response, job),
  };

  // The ID in the response of a job may be that of the job.
  if (!jobStatus.hasJob) {
    await ensureIdUnchanged(remote, updated.object, currentProps);
  }

  if (definition.ready) await waitUntilReady(remote, jobStatus);
  const confirmedObject = await confirmUpdate(
    remote,
    currentProps,
    updated,
    jobStatus,
  );
  warnAboutKeptValues(remote, currentProps);

  const responses = [updated.object];
  if (!needsFinalRead(remote, updated.object, jobStatus)) {
    return extractOutputs(remote, responses, responses, currentState);
  }

  // A read takes precedence over the response, so it comes first.
  const readyObject = await ensureReady(remote, confirmedObject, jobStatus);
  const sources = [readyObject, ...responses];
  return extractOutputs(remote, sources, responses, currentState);
}

/**
 * Returns the outputs for an update without a request. Reads them if a failed
 * create has stored none, because Pulumi retries such a create as an update.
 */
async function keepOutputs(remote: Remote, state: unknown): Promise<unknown> {
  const { canRead, definition } = remote.layout;

  // A `null` state means that there are no outputs.
  if (hasOutputs(state) || !definition.state || !canRead) {
    return state ?? undefined;
  }

  const object = await waitUntilReady(remote, {
    hasJob: false,
    isPending: false,
  });
  return extractOutputs(remote, [object], [], state);
}

/** Warns about new nulls in maps, which a merge patch removes instead of storing. */
function warnAboutPatchedNulls(
  { context, layout, props }: Remote,
  currentProps: PlainObject,
): void {
  if (!layout.getStep("update").mergePatch) return;

  for (const name of layout.propNames) {
    const schema = layout.props.child(name);
    if (!addsNullEntry(schema, currentProps[name], props?.[name])) continue;

    context.warn(
      "The update cannot store a null",
      `The API takes a null inside \`${name}\` as the removal of its key.\n\nhint: remove that key from the configuration`,
      ["props", name],
    );
  }
}

/** Whether an undeclared key, at any depth outside of arrays, becomes `null`. */
function addsNullEntry(
  schema: SchemaCursor,
  before: unknown,
  after: unknown,
): boolean {
  if (!isRecord(after)) return false;

  return collectKeys(after).some((key) => {
    const previous = getChild(before, key);
    if (after[key] !== null) {
      return addsNullEntry(schema.child(key), previous, after[key]);
    }
    return previous !== null && !schema.fields.includes(key);
  });
}

/** Returns `lastRead` if it is ready, and otherwise waits for the object. */
async function ensureReady(
  remote: Remote,
  lastRead: PlainObject | null,
  jobStatus: JobStatus,
): Promise<PlainObject> {
  if (lastRead !== null && isReady(remote, lastRead)) return lastRead;
  return await waitUntilReady(remote, jobStatus);
}

/** Whether the `ready` option, if there is one, accepts the object. */
function isReady({ layout }: Remote, object: PlainObject): boolean {
  const verdict = layout.definition.ready?.(object);
  return verdict ?? true;
}

/**
 * Returns the props that the option `omitUnchanged` leaves out. A trial also
 * leaves out optional readable ones, which show whether the server resets them.
 */
function findUnchangedProps(
  remote: Remote,
  currentProps: PlainObject,
  isTrial: boolean,
): string[] {
  const { context, layout } = remote;
  const request = context[rawRequest];
  const finishesCreate = getChild(request, "unfinished") === true;
  if (!layout.definition.omitUnchanged || finishesCreate) return [];

  const isUnreadable = (name: string): boolean =>
    !layout.canRead || layout.props.child(name).is("x-unreadable");
  const isProbed = (name: string): boolean =>
    isTrial && !layout.props.requires(name);

  // The parsed props have their defaults, which would hide a first value.
  const isUnedited = (name: string): boolean =>
    isSameJson(
      getAtPath(request, ["currentProps", name]) ?? null,
      getAtPath(request, ["nextProps", name]) ?? null,
    );

  return layout.propNames.filter((name) =>
    (isUnreadable(name) || isProbed(name)) && isUnedited(name) &&
    !layout.id.names.includes(name) && canOmit(remote, currentProps, name)
  );
}

/** Returns the write-only props that the option `omitUnchanged` leaves out. */
function findUnchangedWriteOnlyProps(
  remote: Remote,
  currentProps: PlainObject,
): string[] {
  const { writeOnlyChanged }: UpdateContext = remote.context;
  if (!remote.layout.definition.omitUnchanged || writeOnlyChanged) return [];

  const names = Object.keys(remote.props?.writeOnly ?? {});
  return names.filter((name) => canOmit(remote, currentProps, name));
}

/**
 * Sends an update without the changes that its plan did not show: those to
 * `unchangedNames`, to masked values, and to drifted props that only a
 * replacement can change.
 */
async function sendPlannedUpdate(
  remote: Remote,
  currentProps: PlainObject,
  unchangedNames: string[],
): Promise<StepResult> {
  const { layout } = remote;
  const sendsFixedProp = layout.replaceOnChangeProps.some((name) =>
    isSent(layout, "update", name)
  );
  const needsRead = sendsFixedProp || mayEraseMaskedValue(remote, currentProps);
  const read = layout.readsFields && needsRead
    ? await remote.read()
    : undefined;

  let planned = remote;
  const omittedNames = [...unchangedNames];
  if (read?.object) {
    const drifted = await findDriftedProps(remote, read.object);
    planned = remote.withId(remote.id, { ...remote.props, ...drifted });
    omittedNames.push(...findPropsToOmit(remote, currentProps, read.object));
  }

  if (omittedNames.length === 0) {
    return await sendUpdate(planned, currentProps, read);
  }

  const body = createRequestBody(planned, "update", currentProps, {
    omittedNames,
  });
  return await planned.run("update", { body, currentProps });
}

/**
 * Sends the update. If the body must include values from the server, reads the
 * object first, unless the caller has a `read`.
 */
export async function sendUpdate(
  remote: Remote,
  currentProps: PlainObject | null,
  read?: ReadResult,
): Promise<StepResult> {
  const { merge } = remote.layout.getStep("update");
  if (merge || wouldResetServerValues(remote)) {
    return await sendUpdateAfterRead(
      remote,
      currentProps,
      read ?? await remote.read(),
    );
  }

  const body = createRequestBody(remote, "update", currentProps);
  return await remote.run("update", { body, currentProps });
}

/**
 * Sends an update that repeats the server's values from a read.
 * Starts over if the object changes between the read and the write.
 */
async function sendUpdateAfterRead(
  remote: Remote,
  currentProps: PlainObject | null,
  { object, response }: ReadResult,
  attempt = 1,
): Promise<StepResult> {
  const { layout } = remote;
  const { merge } = layout.getStep("update");

  if (!object) {
    throw new Error("The object no longer exists\nhint: refresh the state");
  }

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
        await remote.read(),
        attempt + 1,
      );
    }

    throw new Error(
      `${error.message}\nhint: if nobody else is changing the object, set \`update.ifMatch\` to false`,
    );
  }
}

/**
 * Whether the update is a PUT, which replaces the whole object, and the props
 * omit a value that the server chooses.
 */
function wouldResetServerValues({ layout, props }: Remote): boolean {
  if (typeof layout.definition.update === "function") return false;
  if (!layout.readsFields) return false;

  const { method } = layout.getStep("update");
  return method === "PUT" && omitsServerValue(layout.props, props);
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

/**
 * Warns if the server has ignored a change or reported an error, and throws if
 * it did both. Returns the object if it could be read.
 */
async function confirmUpdate(
  remote: Remote,
  currentProps: PlainObject,
  updated: StepResult,
  jobStatus: JobStatus,
): Promise<PlainObject | null> {
  const { context, layout } = remote;
  const failure = remote.findFailure(updated);
  if (!layout.readsFields) {
    if (failure) throw new Error(`The update failed: ${failure}`);
    return null;
  }

  const object = await readUpdated(remote, currentProps, jobStatus);
  const ignoredNames = object
    ? findIgnoredProps(remote, currentProps, object)
    : [];

  // An error in a successful response is only fatal if a change is missing too.
  if (failure && ignoredNames.length > 0) {
    throw new Error(`The update failed: ${failure}`);
  }
  if (failure) {
    context.warn("The server reported an error for the update", failure);
  }

  for (const name of ignoredNames) {
    let detail =
      `The update succeeded, but \`${name}\` still has its previous value. A refresh will show the difference.`;
    if (object && needsMergePatch(remote, currentProps, object, name)) {
      detail +=
        "\n\nhint: the server kept a removed map key. If it merges maps, set `update: { mergePatch: true }` in the script";
    } else if (remote.props?.[name] == null) {
      detail += "\n\nhint: configure the value that the server should have";
    } else {
      detail +=
        "\n\nhint: if the server normalizes this value, configure the value that it returns";
    }

    context.warn("The server ignored a change", detail, ["props", name]);
  }
  return object;
}

/**
 * Polls briefly until the object shows every change, and returns the last read.
 * Warns and returns `null` if the object is missing or the read fails.
 */
async function readUpdated(
  remote: Remote,
  currentProps: PlainObject,
  jobStatus: JobStatus,
): Promise<PlainObject | null> {
  const summary = "Could not confirm the update";
  const isApplied = (object: PlainObject | null): boolean =>
    object !== null &&
    findIgnoredProps(remote, currentProps, object).length === 0;

  try {
    const object = await pollBriefly(remote, isApplied, jobStatus);
    if (!object) {
      remote.context.warn(summary, "The server no longer returns the object.");
    }
    return object;
  } catch (error) {
    remote.context.warn(summary, getMessage(error));
    return null;
  }
}

/**
 * Throws if an update has changed the object's ID, after trying to undo the
 * update. An ID cannot change in the state, so the object would be lost.
 */
async function ensureIdUnchanged(
  remote: Remote,
  updatedObject: unknown,
  currentProps: PlainObject,
): Promise<void> {
  const newId = await findChangedId(remote, updatedObject);
  if (newId === undefined) return;

  // Restore the previous props at the new ID.
  let outcome = "so it was undone";
  try {
    await sendUpdate(remote.withId(newId, currentProps), remote.props);
  } catch (error) {
    const { message } = error as Error;
    outcome =
      `and undoing it failed: ${message}. Import the object with that ID`;
  }

  throw new Error(
    `The update changed the ID to "${newId}", ${outcome}\n` +
      "hint: use an ID that never changes, or mark the prop with `x-replaces`",
  );
}

/** Returns the ID that an update has moved the object to, if any. */
async function findChangedId(
  remote: Remote,
  updatedObject: unknown,
): Promise<string | undefined> {
  const { canRead, id, propNames } = remote.layout;
  const returned = remote.withId(remote.extractId(updatedObject) ?? remote.id);

  // Only compare the parts that the server assigns, not those from the props.
  const serverParts = id.names.filter((name) => !propNames.includes(name));
  const isIdChanged = serverParts.some((name) =>
    returned.parameters[name] !== remote.parameters[name]
  );
  if (!isIdChanged || !canRead) return undefined;

  // If the old ID still works, the response has described a job instead.
  const original = await remote.find();
  return original ? undefined : returned.id;
}
