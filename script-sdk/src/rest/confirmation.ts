/**
 * Reads an object after a write, to find out whether the server made the change.
 *
 * @module
 */

import { isRecord } from "../errors/diagnostics.ts";
import type { PlainObject } from "../components/provider.ts";
import type { SchemaCursor } from "../schema/schema_cursor.ts";
import { getMessage } from "../errors/thrown.ts";
import {
  getChild,
  isEmpty,
  isSameJson,
  mapValues,
  toCanonicalJson,
} from "../values/values.ts";
import { getSecrets } from "./client.ts";
import { extractProps, lacksOutputs } from "./conversion.ts";
import type { Remote } from "./remote.ts";
import { redact } from "./secrets.ts";
import { isVariantField } from "./variants.ts";

// Times are in milliseconds.
/** How long reads may lag behind an update or a delete. */
const DEFAULT_LAG = 3000;
/** How long a new object may be missing from reads. */
const VISIBILITY_TIMEOUT = 10_000;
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

/**
 * Reads the object until `isDone` accepts it or the timeout expires, and
 * returns the last result either way. The timeout is the `lag` option, or the
 * job timeout if `isPending` states that a job may still be running.
 */
export function pollBriefly(
  remote: Remote,
  isDone: (object: PlainObject | null) => boolean,
  { isPending = false } = {},
): Promise<PlainObject | null> {
  const { job } = remote.layout.definition;
  const jobTimeout = job?.timeout ?? UNOBSERVED_JOB_TIMEOUT;
  const lag = remote.lag ?? DEFAULT_LAG;

  const timeout = isPending ? jobTimeout : lag;
  const deadline = Date.now() + timeout;

  // `poll` throws on its own timeout, so check the deadline here instead.
  return remote.api.poll(
    () => remote.find(),
    (object) => isDone(object) || Date.now() >= deadline,
    { timeout: Infinity },
  );
}

/**
 * Waits briefly for the object to appear. Returns `null` if it does not, or if
 * the resource has no read.
 */
export async function pollUntilVisible(
  remote: Remote,
  options?: { isPending: boolean },
): Promise<PlainObject | null> {
  if (!remote.layout.canRead) return null;
  return await pollBriefly(remote, (object) => object !== null, options);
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
  const visibilityTimeout = remote.lag ?? VISIBILITY_TIMEOUT;
  const visibleBy = Date.now() + visibilityTimeout;

  const shouldStop = (object: PlainObject | null): boolean => {
    // While a job is pending, only its own timeout ends the wait.
    if (!object) return !isPending && Date.now() >= visibleBy;

    return ready ? ready(object) : true;
  };

  const object = await remote.api.poll(() => remote.find(), shouldStop, job);
  if (!object) {
    throw new Error(
      "The object was written, but cannot be read\nhint: check `path` and `paging`",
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
 * Returns the props that changed since `storedProps`, but still have their old
 * value in the API's object.
 */
export function findIgnoredProps(
  remote: Remote,
  storedProps: PlainObject,
  object: PlainObject,
): string[] {
  const { layout, props } = remote;
  const observedProps = extractProps(remote, object);

  return layout.propNames.filter((name) => {
    if (!layout.isWritten(name)) return false;

    const schema = layout.props.child(name);
    return isIgnored(
      schema,
      storedProps[name],
      props?.[name],
      observedProps[name],
    );
  });
}

/**
 * Whether the server has ignored the change from `stored` to `planned`, at any
 * depth. If `observed` is neither of them, the server is assumed to have
 * applied the change and normalized the value.
 */
function isIgnored(
  schema: SchemaCursor,
  stored: unknown,
  planned: unknown,
  observed: unknown,
): boolean {
  if (schema.is("x-unreadable")) return false;
  if (isSameJson(stored, planned)) return false;

  // The server may keep its value if the configuration no longer sets one.
  if (planned == null && schema.isComputed) return false;

  // Such a field has no default in the schema, so `false` may not be its reset.
  if (planned == null && isVariantField(schema)) {
    return !isEmpty(observed) && isAlike(stored, observed);
  }

  const areObjects = isRecord(planned) && isRecord(observed);
  if (!areObjects && isAlike(planned, observed)) return false;

  // A server cannot normalize one boolean to the other.
  if (typeof planned === "boolean" && typeof observed === "boolean") {
    return true;
  }

  if (!areObjects) return isAlike(stored, observed);

  // Include the stored keys, because the change may have removed a field.
  const storedKeys = Object.keys(stored ?? {});
  const keys = new Set([...Object.keys(planned), ...storedKeys]);
  return [...keys].some((key) =>
    isIgnored(
      schema.child(key),
      getChild(stored, key),
      getChild(planned, key),
      getChild(observed, key),
    )
  );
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
