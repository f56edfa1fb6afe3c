/**
 * Reads an object after a write, to find out whether the server made the change.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import type { Members } from "../provider.ts";
import type { SchemaCursor } from "../schema_cursor.ts";
import {
  canonicalJson,
  childOf,
  isEmpty,
  mapValues,
  sameJson,
} from "../values.ts";
import { propsOf } from "./conversion.ts";
import { isChosenByServer } from "./fields.ts";
import type { Remote } from "./remote.ts";

// Times are in milliseconds.
/** How long reads may lag behind an update or a delete. */
const DEFAULT_LAG = 3000;
/** How long a new object may be missing from reads. */
const VISIBILITY_TIMEOUT = 10_000;
/** How long an accepted change may take if its job cannot be observed. */
const UNOBSERVED_JOB_TIMEOUT = 120_000;

/** The start of an ISO 8601 timestamp. */
const TIMESTAMP = /^\d{4}-\d\d-\d\dT/;

/**
 * Reads the object until `isDone` accepts it or the time is up, and returns the
 * last result.
 */
export function pollBriefly(
  remote: Remote,
  isPending: boolean,
  isDone: (object: Members | null) => boolean,
): Promise<Members | null> {
  const lag = remote.lag ?? DEFAULT_LAG;
  const jobTimeout = remote.layout.definition.job?.timeout ??
    UNOBSERVED_JOB_TIMEOUT;
  const deadline = Date.now() + (isPending ? jobTimeout : lag);

  return remote.api.poll(
    () => remote.find(),
    (object) => isDone(object) || Date.now() >= deadline,
    { timeout: Infinity },
  );
}

/** Waits until the object is visible and ready, and returns it. */
export async function waitUntilReady(
  remote: Remote,
  isPending: boolean,
): Promise<Members> {
  const { ready, job } = remote.layout.definition;
  const deadline = Date.now() + (remote.lag ?? VISIBILITY_TIMEOUT);

  const isDone = (object: Members | null): boolean => {
    if (object) return ready ? ready(object) : true;

    // While a job is pending, only its own timeout ends the wait.
    return !isPending && Date.now() >= deadline;
  };

  const object = await remote.api.poll(() => remote.find(), isDone, job);
  if (!object) {
    throw new Error(
      "The object was written, but cannot be read\nhint: check `path` and `paging`",
    );
  }
  return object;
}

/**
 * Returns the props that changed since `current`, but still have their old
 * value in the API's object.
 */
export function ignoredProps(
  remote: Remote,
  current: Members,
  object: Members,
): string[] {
  const { layout, fields, props } = remote;
  const observed = propsOf(remote, object);

  return layout.propNames.filter((name) => {
    const isSent = fields.mapping(name).write !== false;
    if (!isSent) return false;

    const schema = layout.props.child(name);
    return isIgnored(schema, current[name], props?.[name], observed[name]);
  });
}

/**
 * Whether the server has ignored a change. A value that is neither the old nor
 * the new one counts as normalized.
 */
function isIgnored(
  schema: SchemaCursor,
  before: unknown,
  wanted: unknown,
  observed: unknown,
): boolean {
  if (schema.is("x-unreadable")) return false;
  if (sameJson(before, wanted) || isAlike(wanted, observed)) return false;
  if (wanted == null && isChosenByServer(schema)) return false;

  // A server cannot normalize one boolean to the other.
  if (typeof wanted === "boolean" && typeof observed === "boolean") return true;

  if (!isRecord(wanted) || !isRecord(observed)) {
    return isAlike(before, observed);
  }

  const keys = new Set([...Object.keys(wanted), ...Object.keys(before ?? {})]);
  return [...keys].some((key) =>
    isIgnored(
      schema.child(key),
      childOf(before, key),
      childOf(wanted, key),
      childOf(observed, key),
    )
  );
}

/**
 * Whether two values differ at most in the ways that servers commonly
 * normalize.
 */
export function isAlike(left: unknown, right: unknown): boolean {
  return sameJson(normalize(left), normalize(right));
}

function normalize(value: unknown): unknown {
  if (isEmpty(value) || value === false || value === 0) return undefined;

  if (Array.isArray(value)) {
    const items = value.map((item) => canonicalJson(normalize(item)));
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
