/**
 * Sends a PATCH without its unchanged masked props, unless the API needs them.
 * The server may have newer values for them, such as a rotated password.
 *
 * @module
 */

import type { PlainObject } from "../provider.ts";
import { getField, isEmpty } from "../values.ts";
import { createRequestBody, readMaskedProp } from "./conversion.ts";
import { RestError } from "./error.ts";
import type { Omissions } from "./masked_writes.ts";
import { mayHaveMask } from "./masks.ts";
import type { Remote, StepResult } from "./remote.ts";

/** The statuses with which APIs reject a request that lacks a field. */
const MISSING_FIELD_STATUSES = [400, 403, 422, 500];

/** Sends the PATCH, and repeats it with the `known` props that the API needs. */
export async function sendMaskedPatch(
  remote: Remote,
  currentProps: PlainObject,
  { known, unknown }: Omissions,
): Promise<StepResult> {
  const send = (): Promise<StepResult> => {
    const body = createRequestBody(remote, "update", currentProps, {
      omittedNames: [...known, ...unknown],
    });
    return remote.run("update", { body, currentProps });
  };
  if (known.length === 0) return await send();

  const result = await send().catch(ignoreRejection);

  let neededNames: string[];
  if (result && !remote.findFailure(result)) {
    neededNames = await findClearedProps(remote, known, result);
    if (neededNames.length === 0) return result;
  } else {
    const required = known.filter((name) => remote.layout.props.requires(name));
    neededNames = required.length > 0 ? required : known;
  }

  return await sendMaskedPatch(remote, currentProps, {
    known: known.filter((name) => !neededNames.includes(name)),
    unknown,
  });
}

/** Rethrows an error unless a missing field can have caused it. */
function ignoreRejection(error: unknown): undefined {
  // The script's `update.body` function may use the field.
  if (error instanceof TypeError) return;

  const isRejection = error instanceof RestError &&
    MISSING_FIELD_STATUSES.includes(error.status);
  if (!isRejection) throw error;
}

/** Returns the omitted props that are gone, because the API treats a PATCH as a PUT. */
async function findClearedProps(
  remote: Remote,
  names: string[],
  result: StepResult,
): Promise<string[]> {
  const { fields } = remote;
  const isShown = (name: string): boolean =>
    mayHaveMask(getField(result.object, fields.getMapping(name).read));
  if (names.every(isShown)) return [];

  // The confirmation of the update reports a read that fails.
  const object = await remote.find().catch(() => null);
  if (!object) return [];

  return names.filter((name) => isEmpty(readMaskedProp(remote, object, name)));
}
