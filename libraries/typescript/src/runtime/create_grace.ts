/**
 * Delays the cancellation of a `create`, whose response may be on its way.
 *
 * @module
 */

/** A CI job has about seven seconds, and the host needs some to store its state. */
const GRACE_MS = 4000;

/**
 * Runs `work` with a signal that follows `interrupted` after a grace period, or
 * as soon as `idReported` resolves.
 */
export async function withCreateGrace<T>(
  interrupted: AbortSignal,
  idReported: Promise<void>,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const abort = (): void => controller.abort(interrupted.reason);

  let timer: ReturnType<typeof setTimeout> | undefined;
  const startGrace = (): void => {
    timer = setTimeout(abort, GRACE_MS);
    idReported.then(abort);
  };

  if (interrupted.aborted) abort();
  interrupted.addEventListener("abort", startGrace);

  try {
    return await work(controller.signal);
  } finally {
    clearTimeout(timer);
    if (interrupted.aborted) abort();
  }
}
