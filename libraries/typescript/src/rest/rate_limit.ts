/**
 * Pauses all requests to an API after status 429.
 *
 * @module
 */

import { sleep } from "./waiting.ts";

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
