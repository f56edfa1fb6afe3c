/**
 * Delays that stop on cancellation.
 *
 * @module
 */

/** Settles like `promise`, or rejects as soon as `signal` is aborted. */
export function unlessAborted<T>(
  promise: Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);

    promise
      .then(resolve, reject)
      .finally(() => signal?.removeEventListener("abort", abort));
  });
}

/** Resolves after a delay, or rejects as soon as `signal` is aborted. */
export async function sleep(
  milliseconds: number,
  signal?: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, milliseconds);

  try {
    await unlessAborted(promise, signal);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Returns the delay after an attempt, counted from 1. The delay doubles with
 * each attempt up to `maxDelay`. It is then shortened at random by up to a
 * quarter, so that parallel calls spread out.
 */
export function getBackoffDelay(
  initialDelay: number,
  attempt: number,
  maxDelay: number,
): number {
  const delay = Math.min(initialDelay * 2 ** (attempt - 1), maxDelay);
  const jitter = 0.75 + Math.random() / 4;
  return delay * jitter;
}
