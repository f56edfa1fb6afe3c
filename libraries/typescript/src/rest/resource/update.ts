/**
 * Updates an object, and confirms the change.
 *
 * @module
 */

import type { SchemaCursor } from "../../schema/schema_cursor.ts";
import { rawRequest } from "../../protocol/context.ts";
import { getMessage } from "../../errors/thrown.ts";
import {
  collectKeys,
  getChild,
  isRecord,
  type PlainObject,
  toRecord,
  withoutPaths,
} from "../../values/values.ts";
import { ensureUnwrapped } from "./absent_props.ts";
import { ensureIdUnchanged } from "./changed_id.ts";
import { reportChosenProps } from "./chosen_props.ts";
import { addSecrets } from "../client/client.ts";
import {
  type JobStatus,
  needsFinalRead,
  pollBriefly,
  rejectWrite,
  waitUntilReady,
} from "./confirmation.ts";
import {
  createRequestBody,
  extractOutputs,
  hasOutputs,
  isSent,
} from "./conversion.ts";
import { findDriftedProps } from "./drift.ts";
import { warnAboutErasedFields } from "./erasures.ts";
import { isUnreadable } from "../client/error.ts";
import { getUpdateFacts, requireFact } from "./facts.ts";
import { ensureUpdatable } from "./immutable.ts";
import { findIssuedSecrets, withSecrets } from "./issued_secrets.ts";
import { awaitJob, hasUnobservedJob, isDeferred } from "./jobs.ts";
import {
  ensureNoMaskedValueLost,
  mayEraseMaskedValue,
} from "./masked_writes.ts";
import { findOmissions, findSparedProps } from "./omissions.ts";
import type { Remote, StepResult } from "./remote.ts";
import { needsMergePatch, warnAboutKeptValues } from "./removals.ts";
import {
  findIgnoredChanges,
  type IgnoredChange,
  reportRespellings,
  warnAboutReplacedSecrets,
} from "./respellings.ts";
import { collectSecrets } from "../../schema/secrets.ts";
import { ensureNoSecretLost, ensureNoValueLost } from "./unreadable.ts";
import {
  type Found,
  readExisting,
  repeatsServerValues,
  sendUpdate,
} from "./update_request.ts";

/**
 * How long to wait for a removed value to disappear, in milliseconds. Many
 * servers keep one, which only causes a warning.
 */
const REMOVAL_LAG = 3000;

const UNCONFIRMED_SUMMARY = "Could not confirm the update";

/**
 * Updates the object from `currentProps` to `remote.props`, waits for the
 * change to take effect, and returns the outputs.
 */
export async function updateObject(
  remote: Remote,
  currentProps: PlainObject,
  currentState: unknown,
): Promise<unknown> {
  const { definition, props: propsSchema } = remote.layout;
  addSecrets(remote.api, collectSecrets(currentProps, propsSchema));
  await ensureUpdatable(remote, currentProps);

  if (definition.update === false) {
    return await keepOutputs(remote, currentState);
  }

  for (const fact of getUpdateFacts(remote.layout, remote.props)) {
    requireFact(remote, fact, "Nothing was updated.");
  }

  warnAboutPatchedNulls(remote, currentProps);
  await remote.lock();

  const before = await readBeforeUpdate(remote, currentProps);
  if (before) ensureUnwrapped(remote, before.object);

  const updated = await sendPlannedUpdate(remote, currentProps, before);
  const jobStatus = await awaitUpdateJob(remote, updated);

  // The ID in the response of a job may be that of the job.
  if (!jobStatus.hasJob) {
    await ensureIdUnchanged(remote, updated.object, currentProps);
  }

  if (definition.ready) await waitUntilReady(remote, jobStatus);

  // An interrupted create has written these props, so no value is a previous one.
  const { resumed, unfinished } = toRecord(remote.context[rawRequest]);
  const confirmedObject = await confirmUpdate(
    remote,
    resumed ? {} : currentProps,
    updated,
    jobStatus,
  );
  warnAboutKeptValues(remote, currentProps);
  if (confirmedObject && unfinished) {
    // A create that failed has recorded nothing, so all of its values are new.
    await reportRespellings(remote, {}, confirmedObject);
  } else if (confirmedObject) {
    const previous = before?.object;
    await reportRespellings(remote, currentProps, confirmedObject, previous);
  }
  if (confirmedObject && isRecord(updated.object) && !jobStatus.hasJob) {
    warnAboutReplacedSecrets(remote, updated.object, confirmedObject);
  }
  if (before && confirmedObject) {
    warnAboutErasedFields(remote, currentProps, before.object, confirmedObject);
  }

  const responses = [updated.object];
  reportChosenProps(remote, responses);
  if (!needsFinalRead(remote, updated.object, jobStatus)) {
    return extractOutputs(remote, responses, responses, currentState);
  }

  // A read takes precedence over the response, so it comes first.
  const readyObject = await ensureReady(remote, confirmedObject, jobStatus);
  const sources = [readyObject, ...responses];
  return extractOutputs(remote, sources, responses, currentState);
}

/** Waits for the job that an update has started, if any. */
export async function awaitUpdateJob(
  remote: Remote,
  { response }: StepResult,
): Promise<JobStatus> {
  const job = await awaitJob(remote, response);

  return {
    hasJob: job !== undefined || isDeferred(response),
    isPending: hasUnobservedJob(response, job),
  };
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
 * Reads the object, and throws if it is gone. Returns nothing if it cannot be
 * read, and the update does not depend on its values.
 */
async function readBeforeUpdate(
  remote: Remote,
  currentProps: PlainObject,
): Promise<Found | undefined> {
  const { layout } = remote;
  if (!layout.canRead) return undefined;

  try {
    const found = await readExisting(remote);
    return layout.readsFields ? found : undefined;
  } catch (error) {
    const sendsFixedProp = layout.replaceOnChangeProps.some((name) =>
      isSent(layout, "update", name)
    );
    const needsValues = layout.readsFields &&
      (sendsFixedProp || repeatsServerValues(remote) ||
        mayEraseMaskedValue(remote, currentProps));

    if (needsValues || !isUnreadable(error)) throw error;
  }
}

/**
 * Sends an update without the changes that its plan did not show: those to
 * unreadable and masked values, and to drifted props that only a replacement can
 * change.
 */
async function sendPlannedUpdate(
  configured: Remote,
  storedProps: PlainObject,
  before: Found | undefined,
): Promise<StepResult> {
  const { filled, unknownPaths } = findIssuedSecrets(
    configured,
    before?.object,
  );
  const [remote, currentProps] = withSecrets(configured, storedProps, filled);
  const { context, id, layout } = remote;

  const omissions = [
    ...findOmissions(remote, currentProps, before?.object),
    ...findSparedProps(remote, [
      ...Object.keys(filled).map((name) => [name]),
      ...unknownPaths,
    ]),
  ];
  ensureNoValueLost(layout, context, omissions);

  let props = remote.props ?? {};
  if (before) {
    const names = omissions.filter((path) => path.length === 1).flat();
    ensureNoMaskedValueLost(remote, currentProps, before.object, names);
    ensureNoSecretLost(layout, context, unknownPaths, omissions);
    props = { ...props, ...await findDriftedProps(remote, before.object) };
  }

  const planned = remote.withId(id, props);
  if (omissions.length === 0) {
    return await sendUpdate(planned, currentProps, before);
  }

  // A value that the stored props lack too is neither sent nor cleared.
  const body = createRequestBody(
    remote.withId(id, withoutPaths(props, omissions)),
    "update",
    withoutPaths(currentProps, omissions),
  );
  return await planned.run("update", { body, currentProps });
}

/**
 * Throws unless a read shows the changes from `currentProps`. Returns the object
 * if it could be read.
 *
 * If the read fails, `replaceRead` supplies the object instead, if it can.
 */
export async function confirmUpdate(
  remote: Remote,
  currentProps: PlainObject,
  updated: StepResult,
  jobStatus: JobStatus,
  replaceRead = (error: unknown): PlainObject | null =>
    reportFailedRead(remote, error),
): Promise<PlainObject | null> {
  const { context, layout } = remote;
  const failure = remote.findFailure(updated);
  if (!layout.readsFields) {
    if (failure) throw new Error(`The update failed: ${failure}`);
    return null;
  }

  const object = await readUpdated(
    remote,
    currentProps,
    jobStatus,
    replaceRead,
  );
  const ignored = object
    ? await findIgnoredChanges(remote, currentProps, object)
    : [];

  // An error in a successful response is only fatal if a change is missing too.
  if (failure && ignored.length > 0) {
    throw new Error(`The update failed: ${failure}`);
  }
  if (failure) {
    context.warn("The server reported an error for the update", failure);
  }

  const errors = [];
  for (const change of ignored) {
    const summary = "The server ignored a change";
    const detail = describeIgnored(remote, currentProps, object!, change);
    const propPath = ["props", change.name];

    if (change.isRemoval) context.warn(summary, detail, propPath);
    else errors.push({ summary, detail, propPath });
  }
  rejectWrite(remote, errors);
  return object;
}

function describeIgnored(
  remote: Remote,
  currentProps: PlainObject,
  object: PlainObject,
  { name, isRemoval }: IgnoredChange,
): string {
  const problem =
    `The server accepted the update, but \`${name}\` still has its previous value.`;

  if (needsMergePatch(remote, currentProps, object, name)) {
    return `${problem}\n\nhint: the server kept a removed map key. If it merges maps, set \`update: { mergePatch: true }\` in the script`;
  }
  if (isRemoval) {
    return `${problem} A refresh will show the difference.\n\nhint: configure the value that the server should have`;
  }

  return `${problem}\n\n` +
    "hint: if the server normalizes or overrides this value, configure the value that it returns\n" +
    "hint: in the script, give the prop `x-equality` if both values mean the same, list it in " +
    "`replaceOnChange` if no update can change it, mark it " +
    "`x-unreadable` if no read returns it, or raise `lag` if the change appears later";
}

/** Polls until the object shows every change, and returns the last read. */
async function readUpdated(
  remote: Remote,
  currentProps: PlainObject,
  jobStatus: JobStatus,
  replaceRead: (error: unknown) => PlainObject | null,
): Promise<PlainObject | null> {
  const removalDeadline = Date.now() + (remote.lag ?? REMOVAL_LAG);
  const isApplied = async (object: PlainObject | null): Promise<boolean> => {
    if (!object) return false;

    const ignored = await findIgnoredChanges(remote, currentProps, object);
    return ignored.every(({ isRemoval }) =>
      isRemoval && Date.now() >= removalDeadline
    );
  };

  try {
    const find = (): Promise<PlainObject | null> => remote.find();
    const object = await pollBriefly(remote, find, isApplied, jobStatus);
    if (object) return object;
  } catch (error) {
    return replaceRead(error);
  }

  const detail =
    "The server no longer returns the object.\n\nhint: if the update gave it another ID, import it with that ID";
  rejectWrite(remote, [{ summary: UNCONFIRMED_SUMMARY, detail }]);
  return null;
}

/** Fails an update whose read has failed, unless the credentials may not read. */
function reportFailedRead(remote: Remote, error: unknown): null {
  const summary = UNCONFIRMED_SUMMARY;
  const detail = getMessage(error);

  if (isUnreadable(error)) remote.context.warn(summary, detail);
  else rejectWrite(remote, [{ summary, detail }]);
  return null;
}
