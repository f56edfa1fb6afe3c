/**
 * Detects whether a hook depends on the address of its resource.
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

/**
 * Starts watching an event with an ambiguous address, which is modified in
 * place. Returns the field for the hook's result, which later reads update.
 */
export function watchAddress(event: unknown): { used_address?: boolean } {
  const { ambiguous_address, resource } = toRecord(event);
  if (ambiguous_address !== true) return {};

  const usage = { used_address: false };
  const fields = toRecord(resource);

  for (const name of ADDRESS_FIELDS) {
    let value = fields[name];
    Object.defineProperty(fields, name, {
      configurable: true,
      enumerable: name in fields,
      get: () => {
        usage.used_address = true;
        return value;
      },
      set: (assigned) => value = assigned,
    });
  }
  return usage;
}
