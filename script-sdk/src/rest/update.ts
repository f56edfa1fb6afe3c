/**
 * Updates an object, and confirms the change.
 *
 * @module
 */

import type { Members } from "../provider.ts";
import { messageOf } from "../thrown.ts";
import { secretsOf } from "./client.ts";
import { ignoredProps, pollBriefly, waitUntilReady } from "./confirmation.ts";
import { bodyOf, lacksOutputs, outputsOf } from "./conversion.ts";
import { RestError } from "./error.ts";
import { applyMergePatch, findMask, omitsChosen } from "./fields.ts";
import { ensureUpdatable } from "./immutable.ts";
import { awaitJob, isDeferred } from "./jobs.ts";
import type { Layout } from "./layout.ts";
import type { RestResponse } from "./options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { secretsIn } from "./secrets.ts";

/**
 * How often a merge is tried if the object changes between its read and its
 * write.
 */
const MERGE_ATTEMPTS = 4;

/** Applies the props of `remote`, and returns the outputs. */
export async function updateObject(
  remote: Remote,
  current: Members,
  stored: unknown,
): Promise<unknown> {
  const { definition, props } = remote.layout;
  secretsOf(remote.api).push(...secretsIn(current, props));

  await ensureUpdatable(remote, current);
  if (definition.update === false) return stored ?? undefined;

  await remote.lock();
  const updated = await sendUpdate(remote, current);
  const job = await awaitJob(remote, updated.response);

  const hasJob = job !== undefined || isDeferred(updated.response);
  const isPending = updated.response?.status === 202 && !job;
  if (!hasJob) await undoChangedId(remote, updated.object, current);

  if (definition.ready) await waitUntilReady(remote, isPending);
  const confirmed = await confirmUpdate(remote, current, updated, isPending);

  const objects = [updated.object];
  if (hasJob || definition.ready || lacksOutputs(remote, updated.object)) {
    const isCurrent = confirmed !== null && isReady(remote, confirmed);
    const object = isCurrent
      ? confirmed
      : await waitUntilReady(remote, isPending);
    objects.unshift(object);
  }

  return outputsOf(remote, objects, [updated.object], stored);
}

function isReady({ layout }: Remote, object: Members): boolean {
  return layout.definition.ready?.(object) ?? true;
}

/**
 * Sends the update. A request that repeats the server's values reads them
 * first.
 */
export async function sendUpdate(
  remote: Remote,
  currentProps: Members | null,
  attempt = 1,
): Promise<StepResult> {
  const { layout } = remote;
  const { merge } = layout.step("update");

  if (!merge && !resetsChosenValues(remote)) {
    const body = bodyOf(remote, "update", currentProps);
    return await remote.run("update", { body, currentProps });
  }

  const { object, response } = await remote.read();
  if (!object) {
    throw new Error("The object no longer exists\nhint: refresh the state");
  }

  const changes = bodyOf(remote, "update", currentProps, object);
  const body = merge ? mergedBody(remote, object, changes) : changes;
  const headers = preconditionHeaders(layout, response);

  try {
    return await remote.run("update", { body, currentProps, headers });
  } catch (error) {
    const isStale = error instanceof RestError && error.status === 412;
    if (!headers || !isStale) throw error;

    if (attempt < MERGE_ATTEMPTS) {
      return await sendUpdate(remote, currentProps, attempt + 1);
    }

    throw new Error(
      `${error.message}\nhint: if nobody else is changing the object, set \`update.ifMatch\` to false`,
    );
  }
}

/**
 * Whether the update is a PUT that omits a value which the server has chosen.
 */
function resetsChosenValues({ layout, props }: Remote): boolean {
  if (typeof layout.definition.update === "function") return false;

  const { method } = layout.step("update");
  return method === "PUT" && omitsChosen(layout.props, props);
}

/**
 * Returns the headers that make an update fail if the object has changed since
 * `read`.
 */
function preconditionHeaders(
  layout: Layout,
  read: RestResponse | undefined,
): Record<string, string> | undefined {
  const { path, ifMatch = true } = layout.step("update");

  // An ETag belongs to one URL.
  const [updatePath] = path.split("?");
  const [readPath] = layout.step("read").path.split("?");
  if (!ifMatch || updatePath !== readPath) return undefined;

  // A weak ETag never matches.
  const etag = read?.headers.get("etag");
  if (!etag || etag.startsWith("W/")) return undefined;

  return { "if-match": etag };
}

/** Applies `changes` to the API's object, to send it back as a whole. */
function mergedBody(
  remote: Remote,
  object: Members,
  changes: Members,
): unknown {
  const step = remote.layout.step("update");
  const readable = applyMergePatch(object, hiddenFieldRemovals(remote));
  const body = applyMergePatch(readable, changes);

  const masked = step.body ? undefined : findMask(body, remote.props);
  if (masked !== undefined) {
    throw new Error(
      `The API returned the field "${masked}" as a mask, which the update would write back\n` +
        "hint: declare it as a prop with `x-unreadable`, or set `update.body`",
    );
  }
  if (step.method !== "PATCH") return body;

  // A PATCH would keep a field that it omits.
  const cleared = Object.entries(changes).filter(([, value]) => value === null);
  return { ...body as Members, ...Object.fromEntries(cleared) };
}

/**
 * Returns a patch that removes the fields for which the API may return
 * placeholders.
 */
function hiddenFieldRemovals({ layout, fields }: Remote): Members {
  const removals: Members = {};

  const writeOnly = layout.props.child("writeOnly");
  for (const name of writeOnly.fields) {
    fields.write(removals, name, writeOnly.child(name), { value: null });
  }

  for (const name of layout.propNames) {
    const schema = layout.props.child(name);
    if (schema.is("x-unreadable")) {
      fields.write(removals, name, schema, { value: null });
    }
  }

  return removals;
}

/**
 * Warns if the server has ignored a change. Returns the object if it could be
 * read.
 */
async function confirmUpdate(
  remote: Remote,
  current: Members,
  updated: StepResult,
  isPending: boolean,
): Promise<Members | null> {
  const { context } = remote;
  const failure = remote.failureIn(updated);
  const object = await readUpdated(remote, current, isPending);
  const ignored = object ? ignoredProps(remote, current, object) : [];

  if (failure && ignored.length > 0) {
    throw new Error(`The update failed: ${failure}`);
  }
  if (failure) {
    context.warn("The server reported an error for the update", failure);
  }

  for (const name of ignored) {
    context.warn(
      "The server ignored a change",
      `The update succeeded, but \`${name}\` still has its previous value. A refresh will show the difference.`,
      ["props", name],
    );
  }
  return object;
}

/**
 * Waits for an update to show. Warns and returns `null` if the object cannot be
 * read.
 */
async function readUpdated(
  remote: Remote,
  current: Members,
  isPending: boolean,
): Promise<Members | null> {
  const summary = "Could not confirm the update";
  const isApplied = (object: Members | null): boolean =>
    object !== null && ignoredProps(remote, current, object).length === 0;

  try {
    const object = await pollBriefly(remote, isPending, isApplied);
    if (!object) {
      remote.context.warn(summary, "The server no longer returns the object.");
    }
    return object;
  } catch (error) {
    remote.context.warn(summary, messageOf(error));
    return null;
  }
}

/**
 * Reverts an update that has changed the object's ID, and throws. An ID cannot
 * change in the state, so the object would be lost.
 */
async function undoChangedId(
  remote: Remote,
  updated: unknown,
  current: Members,
): Promise<void> {
  const { id, propNames } = remote.layout;
  const returnedId = remote.idIn(updated) ?? remote.id;
  const moved = remote.at(returnedId, current);

  const serverParts = id.names.filter((name) => !propNames.includes(name));
  const isChanged = serverParts.some((name) =>
    moved.parameters[name] !== remote.parameters[name]
  );

  // The response may describe a job instead.
  if (!isChanged || await remote.find()) return;

  let outcome = "so it was undone";
  try {
    await sendUpdate(moved, remote.props);
  } catch (error) {
    const { message } = error as Error;
    outcome =
      `and undoing it failed: ${message}. Import the object with that ID`;
  }

  throw new Error(
    `The update changed the ID to "${moved.id}", ${outcome}\n` +
      "hint: use an ID that never changes, or mark the prop with `x-replaces`",
  );
}
