/**
 * Creates an object, without taking over one that exists.
 *
 * @module
 */

import { type CreateContext, reportWrite } from "../../protocol/context.ts";
import { createExistsError } from "../../define/guards.ts";
import { collectKeys, getChild } from "../../values/values.ts";
import { withIssuedValues } from "./chosen_props.ts";
import { type JobStatus, pollUntilVisible } from "./confirmation.ts";
import { createRequestBody } from "./conversion.ts";
import { mayMeanMissing, RestError } from "../client/error.ts";
import { getUpdateFacts, isPatchFact, requireFact } from "./facts.ts";
import {
  finishCreate,
  mayNeedUpdate,
  requestsUpdate,
} from "./finish_create.ts";
import {
  type Created,
  extractJobResultId,
  resolveAcceptedId,
  resolveCreatedId,
} from "./identity.ts";
import { awaitJob, hasUnobservedJob, startsJob } from "./jobs.ts";
import {
  createUntrackedError,
  detectBrokenJson,
  ensureNoOutputLost,
  getReason,
  recoverCreate,
} from "./lost_create.ts";
import type { RestResponse } from "../client/options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { expand } from "./template.ts";
import {
  findByUniqueProps,
  findCreatedId,
  getUniqueKey,
  hasUniqueValue,
  requirePaging,
  runInTurn,
} from "./unique.ts";

/** A new object. `object` is the latest that the server has returned. */
interface NewObject {
  id: string;
  object: unknown;
  state: unknown;
}

/** Creates the object that `planned` describes, and returns its ID and outputs. */
export async function createObject(
  planned: Remote,
  context: CreateContext,
): Promise<NewObject> {
  requireCreateFacts(planned, []);

  const key = planned.declaredLock ?? getDefaultLock(planned);
  await planned.lock(key);

  const create = (): Promise<NewObject> => createIfAbsent(planned, context);
  const lacksLock = hasUniqueValue(planned) && key !== getUniqueKey(planned);
  return await (lacksLock ? runInTurn(planned, create) : create());
}

/** Throws if a create needs a missing fact, whatever the server returns. */
export function requireCreateFacts(
  planned: Remote,
  unknownPaths: readonly (readonly unknown[])[],
): void {
  const { overwrite, unique = [] } = planned.layout.definition;
  const mayHaveValue = hasUniqueValue(planned) ||
    unknownPaths.some(([name]) => unique.includes(String(name)));

  if (mayHaveValue && !overwrite) {
    requirePaging(planned, "Nothing was created.");
  }
  if (!mayNeedUpdate(planned)) return;

  for (const fact of getUpdateFacts(planned.layout, planned.props)) {
    // Few servers ignore a boolean, and a new object has no other value to lose.
    if (isPatchFact(planned.layout, fact) && !requestsUpdate(planned)) {
      continue;
    }

    const outcome = "Nothing was created, because an update may follow.";
    requireFact(planned, fact, outcome);
  }
}

async function createIfAbsent(
  planned: Remote,
  context: CreateContext,
): Promise<NewObject> {
  // Many APIs would silently take over an existing object.
  const existingId = await findExisting(planned);
  if (existingId !== undefined) throw createExistsError(existingId);

  await context[reportWrite]?.();
  const created = await sendCreate(planned);
  const { id, jobStatus } = await awaitCreate(planned, created, context);

  const remote = planned.withId(id);
  warnAboutLargeId(remote);
  if (created.loss) ensureNoOutputLost(remote, created.loss);

  try {
    return { id, ...await finishCreate(remote, created, jobStatus) };
  } catch (error) {
    throw withIssuedValues(remote, created, error);
  }
}

/**
 * Returns the object's path if the props determine it, or else its unique
 * values, so that the second of two parallel creates sees the first one's object.
 */
function getDefaultLock(remote: Remote): string | undefined {
  const { create, read, update, list, path } = remote.layout.definition;

  // A call can hold one key, and a custom step may need it.
  const steps = [create, read, update, list];
  if (steps.some((step) => typeof step === "function")) return undefined;

  if (remote.hasId) return expand(path, remote.parameters);
  return hasUniqueValue(remote) ? getUniqueKey(remote) : undefined;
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
    if (id === undefined && !hasUniqueValue(remote)) {
      throw createMissingIdError(remote, created, jobStatus);
    }
    id ??= await findCreatedId(remote, jobStatus);

    await context.reportId(id);
    return { id, jobStatus };
  } catch (error) {
    if (id !== undefined) throw withIssuedValues(remote, created, error);
    throw createUntrackedError(remote, created.loss ?? getReason(error));
  }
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

/** Returns the ID if the props determine it, and an object already has it. */
async function findById(remote: Remote): Promise<string | undefined> {
  const { layout, context } = remote;
  if (!remote.hasId || !layout.canRead) return;

  const { overwrite } = layout.definition;
  if (layout.isSingleton && overwrite === undefined) {
    await ensureSingletonIsAbsent(remote);
    return undefined;
  }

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
 * Throws if a singleton that a destroy would delete may exist. Any other one is
 * taken over, because most singletons always exist.
 */
async function ensureSingletonIsAbsent(remote: Remote): Promise<void> {
  if (!remote.layout.mayDeleteForeignSingleton) return;

  let outcome =
    `The server already has "${remote.id}", so nothing was created.`;
  try {
    if (!await remote.find()) return;
  } catch (error) {
    if (!mayMeanMissing(error)) throw error;
    outcome = `${error.message}. The object may exist, so nothing was created.`;
  }
  requireFact(remote, "overwrite", outcome);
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
      throw createExistsError(existingId, error.message);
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

/** Creates the error for a response or a job that does not reveal the ID. */
function createMissingIdError(
  { layout, fields, parameters }: Remote,
  { object, response }: StepResult,
  { hasJob }: JobStatus,
): Error {
  if (hasJob) {
    return new Error(
      "The server accepted the create, but did not identify the object\nhint: set `job.url`, `job.isDone` or `job.result`",
    );
  }
  const searchHint =
    "hint: to search the collection for the new object, set `unique`";
  if (typeof response?.body === "string") {
    return new Error(
      `The response to the create is not a JSON object\n${searchHint}`,
    );
  }

  const name = layout.id.names.find((part) => !(part in parameters))!;
  const apiName = fields.describe(name);
  const similar = collectKeys(object).find((key) =>
    key !== apiName && key.toLowerCase() === apiName.toLowerCase()
  );
  const wrapper = collectKeys(object).find((key) =>
    getChild(getChild(object, key), apiName) !== undefined
  );

  let options = `\`unwrap\` or \`fields.${name}\``;
  if (wrapper) options = `\`unwrap: "${wrapper}"\` if that field is the object`;
  if (similar) options = `\`fields: { ${name}: "${similar}" }\``;

  return new Error(
    `The response has no field "${apiName}" for the ID\nhint: set ${options}\n${searchHint}`,
  );
}
