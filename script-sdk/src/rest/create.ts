/**
 * Creates an object, without taking over one that exists.
 *
 * @module
 */

import type { CreateContext } from "../context.ts";
import { isRecord } from "../diagnostics.ts";
import { pollBriefly, waitUntilReady } from "./confirmation.ts";
import { bodyOf, lacksOutputs, outputsOf } from "./conversion.ts";
import { RestError } from "./error.ts";
import { idFromAcceptedBody, idFromJob, idFromResponse } from "./identity.ts";
import { awaitJob, isDeferred, startsJob } from "./jobs.ts";
import type { RestResponse } from "./options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { sendUpdate } from "./update.ts";

/**
 * Creates the object that `planned` describes, and returns its ID and outputs.
 */
export async function createObject(
  planned: Remote,
  context: CreateContext,
): Promise<{ id: string; state: unknown }> {
  const { definition } = planned.layout;

  await planned.lock();
  if (!definition.overwrite) {
    await ensureIdIsFree(planned);
    await ensureUnique(planned);
  }

  const created = await sendCreate(planned);
  const hasJob = startsJob(planned, created.response);
  const { id, job } = await awaitCreate(planned, created, hasJob, context);

  const remote = planned.at(id);
  warnAboutLargeId(remote);

  const isPending = created.response?.status === 202 && !job;
  const responses = [created.object];
  if (needsUpdate(remote)) {
    await waitUntilReady(remote, isPending);
    responses.unshift(await updateNewObject(remote));
  }

  const objects = [...responses];
  if (hasJob || definition.ready || lacksOutputs(remote, responses[0])) {
    objects.unshift(await waitUntilReady(remote, isPending));
  } else if (definition.read === "collection") {
    await warnUnlessListed(remote);
  }

  return { id, state: outputsOf(remote, objects, responses) };
}

/**
 * Waits for the job of a create, if any, and reports the ID as soon as it is
 * known.
 */
async function awaitCreate(
  remote: Remote,
  created: StepResult,
  hasJob: boolean,
  context: CreateContext,
): Promise<{ id: string; job: RestResponse | undefined }> {
  // Report the ID before the wait, which can fail.
  let id = await idFromResponse(remote, created);
  if (hasJob) id ??= await idFromAcceptedBody(remote, created);
  if (id !== undefined) await context.reportId(id);

  const job = await awaitJob(remote, created.response);
  if (id !== undefined) return { id, job };

  if (job) id = idFromJob(remote, job);
  if (id === undefined) throw missingIdError(remote, hasJob);

  await context.reportId(id);
  return { id, job };
}

/**
 * Sends the update that follows a create. Returns the object in its response.
 */
async function updateNewObject(remote: Remote): Promise<unknown> {
  const { object, response } = await sendUpdate(remote, remote.props);
  await awaitJob(remote, response);

  return isDeferred(response) ? undefined : object;
}

function warnAboutLargeId({ layout, parameters, context }: Remote): void {
  for (const name of layout.id.names) {
    const isInteger = layout.state.child(name).all("type").includes("integer");
    const isTooLarge = Number(parameters[name]) > Number.MAX_SAFE_INTEGER;

    if (isInteger && isTooLarge) {
      context.warn(
        "The ID is too large for a number",
        `hint: declare \`${name}\`, and the props that refer to it, as strings`,
      );
    }
  }
}

function needsUpdate({ layout, props }: Remote): boolean {
  const { updateAfterCreate, updateOnly = [] } = layout.definition;
  if (updateAfterCreate) return true;

  return updateOnly.some((name) => props?.[name] != null);
}

/** Throws if the props determine the ID, and an object already has it. */
async function ensureIdIsFree(remote: Remote): Promise<void> {
  const { layout, context } = remote;
  if (!remote.hasId || layout.id.names.length === 0) return;

  let existing: unknown;
  try {
    existing = await remote.find();
  } catch (error) {
    // Some APIs use these statuses for a missing object.
    const mayBeMissing = error instanceof RestError &&
      [400, 403].includes(error.status);
    if (!addsToCollection(remote) || !mayBeMissing) throw error;

    context.warn(
      "Could not check whether the object already exists",
      error.message,
    );
  }

  if (existing) throw existsError(remote.id);
}

/**
 * Whether the create is a POST to a collection, which cannot overwrite an
 * object.
 */
function addsToCollection({ layout }: Remote): boolean {
  const { method, path } = layout.step("create");
  return method === "POST" && path !== layout.definition.path;
}

/** Throws if the collection has an object with the same `unique` props. */
async function ensureUnique(remote: Remote): Promise<void> {
  const { layout, fields, props } = remote;
  const { unique = [] } = layout.definition;
  if (unique.every((name) => props?.[name] == null)) return;

  for await (const item of remote.items(true)) {
    const id = layout.id.format(remote.parametersOfItem(item));
    const object = isRecord(item) ? item : await remote.at(id).find();

    const isTaken = unique.every((name) => {
      const value = fields.read(object, name, layout.props.child(name));
      return layout.isSameValue(name, value, props?.[name]);
    });
    if (isTaken) throw existsError(id);
  }
}

/**
 * Sends the create, and throws if the server reports a conflict or a failure.
 */
async function sendCreate(remote: Remote): Promise<StepResult> {
  const body = bodyOf(remote, "create");

  let created: StepResult;
  try {
    created = await remote.run("create", { body });
  } catch (error) {
    if (error instanceof RestError && meansExists(remote, error)) {
      throw existsError(remote.hasId ? remote.id : undefined, error);
    }
    throw error;
  }

  const isConflict = created.response && meansExists(remote, created.response);
  if (isConflict && !remote.layout.definition.overwrite) {
    throw existsError(await idFromResponse(remote, created));
  }

  // The object may exist although the response reports an error.
  const failure = remote.failureIn(created);
  if (!failure) return created;
  if (remote.hasId && await pollBriefly(remote, false, Boolean)) return created;

  throw new Error(`The create failed: ${failure}`);
}

function meansExists(
  remote: Remote,
  response: Pick<RestResponse, "status" | "headers" | "body">,
): boolean {
  const { exists } = remote.layout.definition;
  if (typeof exists === "function") return exists(response);

  return exists === response.status;
}

async function warnUnlessListed(remote: Remote): Promise<void> {
  let detail =
    "The next refresh may treat it as deleted.\nhint: check `paging` and `list`";

  try {
    const object = await pollBriefly(remote, false, Boolean);
    if (object) return;
  } catch (error) {
    detail = String((error as Error).message);
  }

  if (detail === "") return;
  remote.context.warn("The new object was not found in its collection", detail);
}

function existsError(id: string | undefined, cause?: Error): Error {
  const hint = id === undefined ? "import it" : `import it with the ID "${id}"`;
  const options = cause ? { cause } : undefined;

  return new Error(`The object already exists\nhint: ${hint}`, options);
}

function missingIdError(remote: Remote, hasJob: boolean): Error {
  const consequence = "If an object was created, it is not in the state.";
  if (hasJob) {
    return new Error(
      `The server accepted the create, but did not identify the object. ${consequence}\nhint: set \`job.url\`, \`job.isDone\` or \`job.result\``,
    );
  }

  const { layout, fields, parameters } = remote;
  const name = layout.id.names.find((part) => !(part in parameters))!;
  const apiName = fields.mapping(name).read;
  return new Error(
    `The response has no field "${apiName}" for the ID. ${consequence}\nhint: set \`unwrap\` or \`fields.${name}\``,
  );
}
