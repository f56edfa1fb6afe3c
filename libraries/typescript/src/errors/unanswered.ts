/**
 * Recognizes the error of a request that may have reached its server. The host
 * then warns that a failed `create` may have made an object.
 *
 * @module
 */

import { CommandError } from "./command_error.ts";

/** The codes of Node.js clients, and the names of Deno's own errors. */
const CODES_AND_NAMES: readonly unknown[] = [
  "BrokenPipe",
  "ConnectionAborted",
  "ConnectionReset",
  "ECONNABORTED",
  "ECONNRESET",
  "EPIPE",
  "TimeoutError",
  "UND_ERR_SOCKET",
  "UnexpectedEof",
];

/** The errors of `fetch` have neither. */
const FETCH_MESSAGE = /connection (closed|reset)|error reading a body/i;

/**
 * Whether `thrown`, or one of its causes, is a lost connection, a timeout or a
 * stopped command.
 */
export function isUnanswered(thrown: unknown): boolean {
  // Iterating over a set also visits the entries that the loop adds.
  const chain = new Set([thrown]);

  try {
    for (const error of chain) {
      if (!(error instanceof Error)) continue;
      if (error instanceof CommandError && error.wasStopped) return true;

      const labels = [error.name, Reflect.get(error, "code")];
      if (labels.some((label) => CODES_AND_NAMES.includes(label))) return true;
      if (FETCH_MESSAGE.test(error.message)) return true;

      chain.add(Object.getOwnPropertyDescriptor(error, "cause")?.value);
    }
  } catch {
    // One of the error's getters failed.
  }
  return false;
}

/** The errors of writes that may have taken effect, with the REST client's details. */
export const uncertainWrites: WeakMap<object, object> = new WeakMap();
