/**
 * Records the errors of writes that the server may have carried out anyway.
 *
 * @module
 */

import { isRecord } from "../../values/values.ts";
import { uncertainWrites } from "../../errors/unanswered.ts";
import type { RestResponse } from "./options.ts";

/** A write that failed, but may have taken effect. */
export interface UncertainWrite {
  /** A successful response, if only its body was lost. */
  response?: RestResponse;
}

/** Whether the server may have carried out a write that got this status. */
export function mayFollowChange(status: number): boolean {
  // Servers also use status 408 for a slow request that they still complete.
  // Status 501 means that the server does not implement the request.
  return status === 408 || (status >= 500 && status !== 501);
}

/** Records that the write which failed with `error` may have taken effect. */
export function markUncertain(error: unknown, write: UncertainWrite): void {
  if (isRecord(error)) uncertainWrites.set(error, write);
}

/** Returns the write that failed with `error`, if it may have taken effect. */
export function getUncertainWrite(error: unknown): UncertainWrite | undefined {
  return isRecord(error) ? uncertainWrites.get(error) : undefined;
}
