/**
 * Detects whether a hook's result can change when the host calls it again.
 *
 * @module
 */

import { toRecord } from "../values/values.ts";

/** The fields that differ among the planned changes that match an event. */
const ADDRESS_FIELDS = [
  "address",
  "address_source",
  "module_path",
  "name",
  "previous_address",
  "previous_name",
];

/** The fields from which a hook or `inspect` learns that a value is unknown. */
const UNKNOWN_FIELDS = ["unknown", "unknown_arguments", "unknown_causes"];

/** The fields of a result that tell the host which further calls it can skip. */
export interface Usage {
  used_address?: boolean;
  used_unknown?: boolean;
}

/**
 * Starts watching an event, which is modified in place. Returns the fields that
 * the host expects in the hook's result, which later reads update.
 */
export function watchUsage(event: unknown): Usage {
  const fields = toRecord(event);
  const usage: Usage = {};

  if (fields.ambiguous_address === true) {
    usage.used_address = false;
    const resource = toRecord(fields.resource);
    watchFields(resource, ADDRESS_FIELDS, () => usage.used_address = true);
  }
  if ("can_wait" in fields) {
    usage.used_unknown = false;
    watchFields(fields, UNKNOWN_FIELDS, () => usage.used_unknown = true);
  }
  return usage;
}

function watchFields(
  fields: Record<string, unknown>,
  names: string[],
  onRead: () => void,
): void {
  for (const name of names) {
    let value = fields[name];
    Object.defineProperty(fields, name, {
      configurable: true,
      enumerable: name in fields,
      get: () => {
        onRead();
        return value;
      },
      set: (assigned) => value = assigned,
    });
  }
}
