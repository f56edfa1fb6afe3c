/**
 * Delays that stop on cancellation.
 *
 * @module
 */

/** A `Retry-After` value such as `120` or `1.5`, or `5, 5` from a repeated header. */
const SECONDS = /^\d+(\.\d+)?($|,)/;

/** The start of a date in one of HTTP's formats, or in that of ISO 8601. */
const DATE = /^([a-z]{3,9},? |\d{4}-\d\d-)/i;

/** The end of HTTP's oldest date format, which omits the time zone. */
const TIME_AND_YEAR = /:\d\d \d{4}$/;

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
