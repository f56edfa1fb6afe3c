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
    promise.then(resolve, reject).finally(() =>
      signal?.removeEventListener("abort", abort)
    );
  });
}

/** Waits for some milliseconds. */
export async function sleep(time: number, signal?: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, time);
  await unlessAborted(promise, signal).finally(() => clearTimeout(timer));
}

/** The delay after an attempt. It varies, so that parallel calls spread out. */
export function backoff(first: number, attempt: number, max: number): number {
  return Math.min(first * 2 ** (attempt - 1), max) * (0.75 + Math.random() / 4);
}

/** The delay that a response requests, in milliseconds. */
export function retryAfter(headers: Headers): number | undefined {
  const value = headers.get("retry-after") ?? "";
  // The server's clock may differ from the local one.
  const now = Date.parse(headers.get("date") ?? "") || Date.now();
  const delay = /^\d+(\.\d+)?$/.test(value)
    ? Number(value) * 1000
    : Date.parse(value) - now;
  return Number.isNaN(delay) ? undefined : Math.max(delay, 0);
}
