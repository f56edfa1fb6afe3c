/**
 * Handles an update that has given the object another ID.
 *
 * @module
 */

import type { PlainObject } from "../../values/values.ts";
import { getReason } from "./lost_create.ts";
import type { Remote } from "./remote.ts";
import { sendUpdate } from "./update_request.ts";

const PREVENTION =
  "hint: use an ID that never changes, or mark the prop with `x-replaces`";

/**
 * Throws if an update has changed the object's ID, after trying to undo the
 * update. An ID cannot change in the state, so the object would be lost.
 */
export async function ensureIdUnchanged(
  remote: Remote,
  updatedObject: unknown,
  currentProps: PlainObject,
): Promise<void> {
  const newId = await findChangedId(remote, updatedObject);
  if (newId === undefined) return;

  const problem = `The update changed the ID to "${newId}"`;
  let liveId = newId;
  let outcome = "did not restore the ID";

  // Restore the previous props at the new ID. That can change the ID again.
  try {
    const moved = remote.withId(newId, currentProps);
    const { object } = await sendUpdate(moved, remote.props);

    // If a read below fails, the response is the best evidence.
    liveId = moved.extractId(object) ?? newId;
    const isRestored = await remote.find() !== null;
    liveId = isRestored
      ? remote.id
      : await findChangedId(moved, object) ?? newId;
  } catch (error) {
    outcome = `failed: ${getReason(error)}`;
  }

  if (liveId === remote.id) {
    throw new Error(`${problem}, so it was undone\n${PREVENTION}`);
  }
  throw new Error(
    `${problem}, and undoing it ${outcome}\n` +
      `The object now has the ID "${liveId}", which is not in the state.\n` +
      `hint: before you run again, remove the resource from the state, and import it with the ID "${liveId}"\n` +
      PREVENTION,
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
