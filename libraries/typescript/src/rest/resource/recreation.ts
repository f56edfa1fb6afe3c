/**
 * Notices that another object has taken the ID of one with `replaceOnChange`.
 * Their props may be equal, so only the outputs can show that.
 *
 * @module
 */

import { getChild, isEmpty } from "../../values/values.ts";
import { isAlike, TIMESTAMP } from "./confirmation.ts";
import type { Remote } from "./remote.ts";

/** How far two formats of one timestamp can be apart, in milliseconds. */
const TIMESTAMP_PRECISION = 1000;

/** The common names of an object's creation time. */
const CREATION_TIME = /^(created|creation)_?(at|on|date|time|timestamp)?$/i;

/** Warns if a read has changed an `x-stable` output or the creation time. */
export function warnIfRecreated(
  { context, layout }: Remote,
  storedState: unknown,
  state: unknown,
): void {
  if (!layout.replacesOnChange) return;

  const stableNames = layout.state.fields.filter((name) =>
    layout.state.child(name).is("x-stable") || CREATION_TIME.test(name)
  );
  const changedName = stableNames.find((name) =>
    differs(getChild(storedState, name), getChild(state, name))
  );
  if (changedName === undefined) return;

  context.warn(
    "The object may have been recreated",
    `The output \`${changedName}\` should never change, but the server has another value. ` +
      "If another object now has this ID, the values that the API never returns are outdated.\n\n" +
      "hint: check the object on the server. If it is not yours, remove the resource from the state, so that a destroy does not delete it",
  );
}

/** Whether two outputs are both set, and differ in more than their format. */
function differs(stored: unknown, actual: unknown): boolean {
  if (isEmpty(stored) || isEmpty(actual)) return false;
  if (isAlike(stored, actual)) return false;

  // Some APIs use `created` for whether a write has added the object.
  if (typeof actual === "boolean") return false;

  // The response to a create is often more precise than the database.
  const distance = Math.abs(toTime(stored) - toTime(actual));
  return Number.isNaN(distance) || distance >= TIMESTAMP_PRECISION;
}

/** Returns a timestamp in milliseconds, or `NaN` for any other value. */
function toTime(value: unknown): number {
  if (value instanceof Date) return value.getTime();

  const isTimestamp = typeof value === "string" && TIMESTAMP.test(value);
  return isTimestamp ? Date.parse(value) : NaN;
}
