/**
 * Reads an object after a write, to find out whether the server made the change.
 *
 * @module
 */

import { DiagnosticsError } from "../../errors/diagnostics.ts";
import { getMessage } from "../../errors/thrown.ts";
import {
  isEmpty,
  isRecord,
  isSameJson,
  mapValues,
  type PlainObject,
  toCanonicalJson,
} from "../../values/values.ts";
import { getSecrets } from "../client/client.ts";
import { lacksOutputs } from "./conversion.ts";
import { RestError } from "../client/error.ts";
import type { Remote } from "./remote.ts";
import { redact } from "../../schema/secrets.ts";

// Times are in milliseconds.
/** How long reads may lag behind a write. */
const DEFAULT_LAG = 30_000;
/** The same in a trial, whose probes expect many writes to have no effect. */
const TRIAL_LAG = 3000;
/** How long a new object may be missing from reads in a trial. */
const TRIAL_VISIBILITY = 10_000;
/** How long an accepted change may take if its job cannot be observed. */
const UNOBSERVED_JOB_TIMEOUT = 120_000;

/** The start of an ISO 8601 timestamp. */
export const TIMESTAMP = /^\d{4}-\d\d-\d\dT/;

/** The job of a write that has returned. */
export interface JobStatus {
  /** Whether the write has started a job. */
  hasJob: boolean;
  /** Whether that job may still be running. */
  isPending: boolean;
}

/** The options of a wait for a write. */
interface WaitOptions {
  /** Whether a job may still be running. */
  isPending?: boolean;
  /** Whether the write has created the object. */
  isNew?: boolean;
}

/**
 * Repeats `read` until `isDone` accepts its result or the timeout expires, and
 * returns the last result either way. The timeout is the `lag` option, or the
 * job timeout if a job may still be running.
 */
export async function pollBriefly<T>(
  remote: Remote,
  read: () => Promise<T>,
  isDone: (result: T) => boolean | Promise<boolean>,
  { isPending = false, isNew = false }: WaitOptions = {},
): Promise<T> {
  const { job } = remote.layout.definition;
  const jobTimeout = job?.timeout ?? UNOBSERVED_JOB_TIMEOUT;

  const timeout = isPending ? jobTimeout : getLag(remote, isNew);
  const deadline = Date.now() + timeout;

  // A server can also fail until a write has reached all of its parts, and some
  // use status 400 for a missing object.
  const tryRead = async (): Promise<{ value: T } | null> => {
    try {
      return { value: await read() };
    } catch (error) {
      const status = error instanceof RestError ? error.status : 0;
      const mayLag = status >= 500 || (isNew && status === 400);
      if (!mayLag || Date.now() >= deadline) throw error;
      return null;
    }
  };

  // `poll` throws on its own timeout, so check the deadline here instead.
  const result = await remote.api.poll(
    tryRead,
    async (result) =>
      result && (await isDone(result.value) || Date.now() >= deadline),
    { timeout: Infinity },
  );
  return result!.value;
}

function getLag({ lag, layout }: Remote, isNew: boolean): number {
  if (lag !== undefined) return lag;
  if (!layout.check?.isTrial) return DEFAULT_LAG;

  return isNew ? TRIAL_VISIBILITY : TRIAL_LAG;
}

/**
 * Waits briefly for the object to appear. Returns `null` if it does not, or if
 * the resource has no read.
 */
export async function pollUntilVisible(
  remote: Remote,
  options?: WaitOptions,
): Promise<PlainObject | null> {
  if (!remote.layout.canRead) return null;

  const isFound = (object: PlainObject | null): boolean => object !== null;
  return await pollBriefly(remote, () => remote.find(), isFound, options);
}

/**
 * Fails a write that a read contradicts. In a trial, only warns, because the
 * check's next steps find the cause.
 */
export function rejectWrite(
  { context, layout }: Remote,
  problems: { summary: string; detail: string; propPath?: string[] }[],
): void {
  if (problems.length > 0 && !layout.check?.isTrial) {
    throw new DiagnosticsError(
      problems.map((problem) => ({ severity: "error", ...problem })),
    );
  }

  for (const { summary, detail, propPath } of problems) {
    context.warn(summary, detail, propPath);
  }
}

/**
 * Whether the outputs of a write must be read from the server, because the
 * object in its response may be outdated or incomplete.
 */
export function needsFinalRead(
  remote: Remote,
  returnedObject: unknown,
  { hasJob }: JobStatus,
): boolean {
  const { canRead, definition } = remote.layout;
  if (!canRead) return false;

  if (hasJob || definition.ready) return true;
  return lacksOutputs(remote, returnedObject);
}

/**
 * Waits until the object exists and the `ready` option accepts it, and returns
 * it. Throws if it stays missing or the job timeout expires. `isPending` states
 * that a job may still be running.
 */
export async function waitUntilReady(
  remote: Remote,
  { isPending }: JobStatus,
): Promise<PlainObject> {
  const { ready, job } = remote.layout.definition;
  const visibleBy = Date.now() + getLag(remote, true);

  const shouldStop = (object: PlainObject | null): boolean => {
    // While a job is pending, only its own timeout ends the wait.
    if (!object) return !isPending && Date.now() >= visibleBy;

    return ready ? ready(object) : true;
  };

  const object = await remote.api.poll(() => remote.find(), shouldStop, job);
  if (!object) {
    throw new Error(
      "The object was written, but cannot be read\nhint: check `path` and `paging`, or raise `lag`",
    );
  }
  return object;
}

/**
 * Warns if `ready` throws for a refreshed object. A server may store the props
 * of a failed change, and the plan is then empty.
 */
export async function warnIfFailed(
  { api, context, layout }: Remote,
  object: PlainObject,
): Promise<void> {
  try {
    await layout.definition.ready?.(object);
  } catch (error) {
    const reason = redact(getMessage(error), getSecrets(api));
    context.warn(
      "The object is in a failed state",
      `${reason}\n\nhint: the plan may not repeat the failed change. Repair the object on the server, change its configuration, or replace it`,
    );
  }
}

/**
 * Whether two values differ at most in the ways that servers commonly
 * normalize.
 */
export function isAlike(left: unknown, right: unknown): boolean {
  return isSameJson(normalize(left), normalize(right));
}

/**
 * Converts a value to a format for comparison. Empty values, `false` and `0`
 * become `undefined`, arrays are sorted, and timestamps become milliseconds.
 * Other scalars become trimmed strings in lower case.
 */
function normalize(value: unknown): unknown {
  if (isEmpty(value) || value === false || value === 0) return undefined;

  if (Array.isArray(value)) {
    const items = value.map((item) => toCanonicalJson(normalize(item)));
    return items.sort();
  }
  if (value instanceof Date) return value.getTime();
  if (isRecord(value)) return mapValues(value, normalize);

  const text = String(value).trim();
  if (TIMESTAMP.test(text)) {
    const time = Date.parse(text);
    if (!Number.isNaN(time)) return time;
  }
  return text.toLowerCase();
}
