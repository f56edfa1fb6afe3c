/**
 * Pauses all requests to an API after status 429.
 *
 * @module
 */

import { sleep } from "../../runtime/waiting.ts";

/** A `Retry-After` value such as `120` or `1.5`, or `5, 5` from a repeated header. */
const SECONDS = /^\d+(\.\d+)?($|,)/;

/** The start of a date in one of HTTP's formats, or in that of ISO 8601. */
const DATE = /^([a-z]{3,9},? |\d{4}-\d\d-)/i;

/** The end of HTTP's oldest date format, which omits the time zone. */
const TIME_AND_YEAR = /:\d\d \d{4}$/;

/** One request's view of the limit, across its attempts. */
export interface Turn {
  /** Waits until the pause has ended, or the request has waited too long. */
  wait(signal?: AbortSignal): Promise<void>;
  /**
   * Returns `true` if another request has succeeded since the last call, and
   * this one has not waited too long.
   */
  wasOvertaken(): boolean;
}

/** The rate limit of one API, shared by all calls in a process. */
export class RateLimit {
  #resumeAt = 0;
  #successes = 0;

  /** Holds back all requests for `delay` milliseconds. */
  pause(delay: number): void {
    this.#resumeAt = Math.max(this.#resumeAt, performance.now() + delay);
  }

  /** Records that the server has accepted a request. */
  recordSuccess(): void {
    this.#successes++;
  }

  /** Starts a request, which others may delay by `maxWait` milliseconds. */
  join(maxWait: number): Turn {
    const deadline = performance.now() + maxWait;
    let seenSuccesses = this.#successes;

    const remainingPause = (): number =>
      Math.min(this.#resumeAt, deadline) - performance.now();

    return {
      async wait(signal) {
        // Another refusal can extend the pause.
        while (remainingPause() > 0) await sleep(remainingPause(), signal);
      },
      wasOvertaken: () => {
        const hasProgress = this.#successes > seenSuccesses;
        seenSuccesses = this.#successes;
        return hasProgress && performance.now() < deadline;
      },
    };
  }
}

/**
 * Converts the seconds or the date in `Retry-After` to a delay in milliseconds.
 * Returns `undefined` if the header is missing or invalid.
 */
export function parseRetryAfter(headers: Headers): number | undefined {
  const value = headers.get("retry-after") ?? "";
  if (SECONDS.test(value)) return parseFloat(value) * 1000;
  if (!DATE.test(value)) return undefined;

  const retryTime = Date.parse(value.replace(TIME_AND_YEAR, "$& GMT"));
  if (Number.isNaN(retryTime)) return undefined;

  // The server's clock may differ from the local one.
  const serverTime = Date.parse(headers.get("date") ?? "");
  const now = serverTime || Date.now();
  return Math.max(retryTime - now, 0);
}
