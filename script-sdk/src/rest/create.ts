/**
 * Creates an object, without taking over one that exists.
 *
 * @module
 */

import type { CreateContext } from "../components/context.ts";
import { isRecord } from "../errors/diagnostics.ts";
import {
  type JobStatus,
  needsFinalRead,
  pollUntilVisible,
  waitUntilReady,
} from "./confirmation.ts";
import { createRequestBody, extractOutputs } from "./conversion.ts";
import { mayMeanMissing, RestError } from "./error.ts";
import {
  type Created,
  extractJobResultId,
  resolveAcceptedId,
  resolveCreatedId,
} from "./identity.ts";
import { awaitJob, hasUnobservedJob, isDeferred, startsJob } from "./jobs.ts";
import {
  createUntrackedError,
  detectBrokenJson,
  ensureNoOutputLost,
  getReason,
  recoverCreate,
} from "./lost_create.ts";
import type { RestResponse } from "./options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { sendUpdate } from "./update.ts";

/**
 * Creates the object that `planned` describes, and returns its ID and outputs.
 * `object` is the latest that the server has returned.
 */
export async function createObject(
  planned: Remote,
  context: CreateContext,
): Promise<{ id: string; object: unknown; state: unknown }> {
  await planned.lock(getDefaultLock(planned));

  // Many APIs would silently take over an existing object.
  const existingId = await findExisting(planned);
  if (existingId !== undefined) {
    const { message } = createExistsError(existingId);
    throw new Error(
      `${message}, or list its type in DENOBRIDGE_ADOPT\nhint: if you renamed the resource, add a \`moved\` block or an alias instead`,
    );
  }

  const created = await sendCreate(planned);
  const { id, jobStatus } = await awaitCreate(planned, created, context);

  const remote = planned.withId(id);
  warnAboutLargeId(remote);
  if (created.loss) ensureNoOutputLost(remote, created.loss);

  return { id, ...await finishCreate(remote, created, jobStatus) };
}

/**
 * Returns the object's path if the props determine it, so that the second of
 * two parallel creates sees the first one's object.
 */
function getDefaultLock({ hasId, layout }: Remote): string | undefined {
  const { create, read, update, list, path } = layout.definition;

  // A call can hold one key, and a custom step may need it.
  const steps = [create, read, update, list];
  const hasCustomStep = steps.some((step) => typeof step === "function");

  return hasId && !hasCustomStep ? path : undefined;
}

/**
 * Returns the ID of the object that a create would take over or duplicate. A
 * resource that overwrites by design has none.
 */
export async function findExisting(
  planned: Remote,
): Promise<string | undefined> {
  if (planned.layout.definition.overwrite) return undefined;

  return await findById(planned) ?? await findByUniqueProps(planned);
}

/**
 * Sends the update that a new object may need, and returns its outputs. They
 * come from a final read if one is needed, then from the update's response,
 * then from the create's.
 */
async function finishCreate(
  remote: Remote,
  created: Created,
  jobStatus: JobStatus,
): Promise<{ object: unknown; state: unknown }> {
  const { canRead, definition } = remote.layout;

  let responses = [created.object];
  if (needsUpdate(remote)) {
    if (canRead) await waitUntilReady(remote, jobStatus);
    const updatedObject = await updateNewObject(remote);
    responses = [updatedObject, created.object];
  }

  // A lost body may have reported a failure.
  const [latestResponse] = responses;
  const isUnconfirmed = canRead && created.loss !== undefined;

  let objects = responses;
  if (isUnconfirmed || needsFinalRead(remote, latestResponse, jobStatus)) {
    objects = [await waitUntilReady(remote, jobStatus), ...responses];
  } else if (definition.read === "collection") {
    // A refresh will search the collection, so check that it lists the object.
    await warnUnlessVisible(
      remote,
      "The new object was not found in its collection",
      "check `paging` and `list`",
    );
  } else if (canRead && remote.lag && !needsUpdate(remote)) {
    // The next request may be the create of a child, or a refresh.
    await warnUnlessVisible(
      remote,
      "The new object cannot be read yet",
      "raise `lag`, or check `path`",
    );
  }

  const state = extractOutputs(remote, objects, responses);
  return { object: objects[0], state };
}

/**
 * Waits for the job of a create, if any, and reports the ID as soon as it is
 * known. Until then, every error states that the object may exist.
 */
async function awaitCreate(
  remote: Remote,
  created: Created,
  context: CreateContext,
): Promise<{ id: string; jobStatus: JobStatus }> {
  const { response } = created;
  let id: string | undefined;

  try {
    const hasJob = startsJob(remote, response);

    // Report the ID first, so that the state tracks the object if the job fails.
    id = await resolveCreatedId(remote, created);
    if (hasJob) id ??= await resolveAcceptedId(remote, created);
    if (id !== undefined) await context.reportId(id);

    const job = await awaitJob(remote, response);
    const jobStatus = { hasJob, isPending: hasUnobservedJob(response, job) };
    if (id !== undefined) return { id, jobStatus };

    if (job) id = extractJobResultId(remote, job);
    if (id === undefined) {
      throw createMissingIdError(remote, created, jobStatus);
    }

    await context.reportId(id);
    return { id, jobStatus };
  } catch (error) {
    if (id !== undefined) throw error;
    throw createUntrackedError(remote, created.loss ?? getReason(error));
  }
}

/**
 * Sends the update that follows a create. Returns the object in its response,
 * unless the response describes a job.
 */
async function updateNewObject(remote: Remote): Promise<unknown> {
  const updated = await sendUpdate(remote, remote.props);
  const { object, response } = updated;
  await awaitJob(remote, response);

  const failure = remote.findFailure(updated);
  if (failure) {
    remote.context.warn("The server reported an error for the update", failure);
  }

  return isDeferred(response) ? undefined : object;
}

/** Warns if an integer output would round a part of the ID. */
function warnAboutLargeId({ layout, parameters, context }: Remote): void {
  for (const name of layout.id.names) {
    const types = layout.state.child(name).getAll("type");
    const isInteger = types.includes("integer");
    const isTooLarge = Number(parameters[name]) > Number.MAX_SAFE_INTEGER;

    if (isInteger && isTooLarge) {
      context.warn(
        "The ID is too large for a number",
        `hint: declare \`${name}\`, and the props that refer to it, as strings`,
      );
    }
  }
}

/** Whether an update must follow the create, to set the remaining props. */
function needsUpdate({ layout, props }: Remote): boolean {
  const { updateAfterCreate, updateOnly = [] } = layout.definition;
  if (updateAfterCreate) return true;

  return updateOnly.some((name) => props?.[name] != null);
}

/** Returns the ID if the props determine it, and an object already has it. */
async function findById(remote: Remote): Promise<string | undefined> {
  const { layout, context } = remote;
  if (!remote.hasId || !layout.canRead) return;

  // Most singletons always exist, so a create takes one over by default.
  if (layout.isSingleton && layout.definition.overwrite !== false) return;

  let existing: unknown;
  try {
    existing = await remote.find();
  } catch (error) {
    // Only continue if the create cannot overwrite an existing object.
    if (!addsToCollection(remote) || !mayMeanMissing(error)) throw error;

    context.warn(
      "Could not check whether the object already exists",
      error.message,
    );
  }

  return existing ? remote.id : undefined;
}

/**
 * Whether the create is a POST to a collection, which cannot overwrite an
 * object.
 */
function addsToCollection({ layout }: Remote): boolean {
  if (layout.isSingleton) return false;

  const { method, path } = layout.getStep("create");
  return method === "POST" && path !== layout.definition.path;
}

/** Returns the ID of a listed object with the same `unique` props. */
async function findByUniqueProps(remote: Remote): Promise<string | undefined> {
  const { layout, fields, props } = remote;
  const { unique = [] } = layout.definition;
  const hasUniqueValue = unique.some((name) => props?.[name] != null);
  if (!hasUniqueValue) return;

  for await (const item of remote.items({ provesAbsence: true })) {
    const id = remote.getItemId(item);

    // A collection may list only names, so read the object for such an item.
    const object = isRecord(item) ? item : await remote.withId(id).find();

    const isTaken = unique.every((name) => {
      const value = fields.read(object, name, layout.props.child(name));
      return layout.isSameValue(name, value, props?.[name]);
    });
    if (isTaken) return id;
  }
}

/**
 * Sends the create, and throws if the server reports a conflict or a failure.
 */
async function sendCreate(remote: Remote): Promise<Created> {
  const created = await runCreateStep(remote);

  // Some APIs report an existing object with a successful status.
  const isConflict = created.response &&
    indicatesConflict(remote, created.response);
  if (isConflict && !remote.layout.definition.overwrite) {
    const existingId = await resolveCreatedId(remote, created);
    throw createExistsError(existingId);
  }

  const failure = remote.findFailure(created);
  if (!failure) return created;

  // The object may exist although the response reports an error.
  if (remote.hasId && await pollUntilVisible(remote)) return created;

  throw new Error(`The create failed: ${failure}`);
}

/**
 * Runs the `create` step. An error response that matches the `exists` option
 * becomes an error that suggests an import.
 */
async function runCreateStep(remote: Remote): Promise<Created> {
  const body = createRequestBody(remote, "create");

  try {
    return detectBrokenJson(await remote.run("create", { body }));
  } catch (error) {
    if (error instanceof RestError && indicatesConflict(remote, error)) {
      const existingId = remote.hasId ? remote.id : undefined;
      throw createExistsError(existingId, error);
    }
    return recoverCreate(remote, error);
  }
}

/** Whether a response matches the `exists` option of the definition. */
function indicatesConflict(
  remote: Remote,
  response: Pick<RestResponse, "status" | "headers" | "body">,
): boolean {
  const { exists } = remote.layout.definition;
  if (typeof exists === "function") return exists(response);

  return exists === response.status;
}

/** Waits for a new object, and warns if it does not appear. */
async function warnUnlessVisible(
  remote: Remote,
  summary: string,
  hint: string,
): Promise<void> {
  const { context } = remote;

  try {
    const object = await pollUntilVisible(remote);
    if (object) return;
  } catch (error) {
    context.warn(summary, getReason(error));
    return;
  }

  context.warn(
    summary,
    `The next refresh may treat it as deleted.\nhint: ${hint}`,
  );
}

/** Creates the error for an existing object, which suggests an import. */
function createExistsError(id: string | undefined, cause?: Error): Error {
  const hint = id === undefined ? "import it" : `import it with the ID "${id}"`;
  const options = cause ? { cause } : undefined;

  return new Error(`The object already exists\nhint: ${hint}`, options);
}

/** Creates the error for a response or a job that does not reveal the ID. */
function createMissingIdError(
  { layout, fields, parameters }: Remote,
  { response }: StepResult,
  { hasJob }: JobStatus,
): Error {
  if (hasJob) {
    return new Error(
      "The server accepted the create, but did not identify the object\nhint: set `job.url`, `job.isDone` or `job.result`",
    );
  }
  if (typeof response?.body === "string") {
    return new Error("The response to the create is not a JSON object");
  }

  const name = layout.id.names.find((part) => !(part in parameters))!;
  return new Error(
    `The response has no field "${
      fields.describe(name)
    }" for the ID\nhint: set \`unwrap\` or \`fields.${name}\``,
  );
}
