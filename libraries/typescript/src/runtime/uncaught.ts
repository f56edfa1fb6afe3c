/**
 * Handles errors that no method catches.
 *
 * Exiting would fail unrelated calls whose objects already exist. Ignoring an
 * exception could leave a call waiting for its callback forever. The call that
 * started the callback therefore fails, unless it ends within a grace period.
 *
 * An exception outside any method, as in a socket's listener, fails no call. It
 * limits the wait after Ctrl-C to the grace period, and appears in the error of
 * a call that times out. An unhandled rejection does not affect running calls.
 *
 * @module
 */

import { isCallbackException, observeCallbacks } from "./callbacks.ts";
import { logForErrors } from "./console.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { getScriptFrames } from "../errors/frames.ts";
import { code, RpcError } from "../protocol/json_rpc.ts";
import { importNodeModule } from "./node_module.ts";
import { formatTrace, getCauses, getMessage } from "../errors/thrown.ts";

const GRACE_SECONDS = 15;

/** What an unfinished method may have left behind. */
const CONSEQUENCES: Record<string, string> = {
  create: " The object may exist.",
  update: " The object may have changed.",
  delete: " The object may still exist.",
};

/** Node's `AsyncLocalStorage`, which follows a call into its callbacks. */
interface CallStorage {
  run<T>(call: RunningCall, work: () => T): T;
  getStore(): RunningCall | undefined;
}

/** The part of `node:async_hooks` that this module uses. */
interface AsyncHooks {
  AsyncLocalStorage: new () => CallStorage;
}

/** A call that has not responded yet. */
interface RunningCall {
  /** Starts the grace period for an exception in one of its own callbacks. */
  failSoon(thrown: unknown): void;
  /** Starts the grace period only if the host cancels the call. */
  failIfCancelled(thrown: unknown): void;
}

let strayException: string | undefined;

/** Returns the message of the last uncaught exception that belonged to no call. */
export function getStrayException(): string | undefined {
  return strayException;
}

/** The uncaught errors of this process, and the calls that they may block. */
export class UncaughtErrors {
  readonly #graceSeconds: number;
  readonly #calls = new Set<RunningCall>();
  /**
   * The values that timers and listeners have thrown, with their calls. An
   * entry stays until Deno reports the value, which can take any time. A value
   * that the script catches keeps its entry until no call is running.
   */
  readonly #exceptions = new Map<unknown, Set<RunningCall | undefined>>();
  /** The messages that no response has reported yet. */
  readonly #unreported = new Set<string>();
  readonly #ready: Promise<CallStorage>;
  #storage: CallStorage | undefined;

  /** Records uncaught errors and unhandled rejections instead of exiting. */
  constructor(graceSeconds: number = GRACE_SECONDS) {
    this.#graceSeconds = graceSeconds;

    addEventListener("error", (event) => this.#record(event, event.error));
    addEventListener(
      "unhandledrejection",
      (event) => this.#record(event, event.reason),
    );
    this.#ready = this.#trackCallbacks();
  }

  /** Runs a call, and fails it if an exception keeps it from finishing. */
  async guard<T>(
    method: string,
    cancelled: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const storage = await this.#ready;
    const failure = Promise.withResolvers<never>();
    const failed = new AbortController();
    const signal = AbortSignal.any([cancelled, failed.signal]);

    let timer: ReturnType<typeof setTimeout> | undefined;
    const startGrace = (thrown: unknown, origin: string): void => {
      timer ??= setTimeout(() => {
        this.#unreported.delete(describe(thrown));
        failure.reject(createFailure(method, thrown, origin));
        failed.abort();
      }, this.#graceSeconds * 1000);
    };

    const call: RunningCall = {
      failSoon: (thrown) => startGrace(thrown, "one of its callbacks"),
      failIfCancelled(thrown) {
        const fail = (): void =>
          startGrace(thrown, "a callback that may belong to it");

        if (cancelled.aborted) fail();
        cancelled.onabort ??= fail;
      },
    };

    this.#calls.add(call);
    try {
      const result = storage.run(call, () => work(signal));
      return await Promise.race([result, failure.promise]);
    } finally {
      this.#calls.delete(call);
      clearTimeout(timer);

      // Without a running call, no exception can block one.
      if (this.#calls.size === 0) this.#exceptions.clear();
    }
  }

  /** Returns a warning for each error since the last call of this method. */
  takeWarnings(): Diagnostic[] {
    const messages = [...this.#unreported];
    this.#unreported.clear();

    return messages.map((message) => ({
      severity: "warning",
      summary: "Unhandled error in the script",
      detail:
        `${message}\n\nThe error may belong to another call of the script.\n\nhint: await every promise, and handle the errors of background tasks`,
    }));
  }

  /** Starts to follow each call into its callbacks. */
  async #trackCallbacks(): Promise<CallStorage> {
    const hooks = await importNodeModule<AsyncHooks>("async_hooks");
    const storage = new hooks.AsyncLocalStorage();
    this.#storage = storage;

    await observeCallbacks((thrown) => {
      // Several calls can throw the same value, such as a string.
      const owners = this.#exceptions.get(thrown) ?? new Set();
      const owner = storage.getStore();
      owners.add(owner);
      this.#exceptions.set(thrown, owners);

      // Deno never reports an exception in a socket's `close` listener.
      const isOwned = owner !== undefined && this.#calls.has(owner);
      if (!isOwned) strayException = describe(thrown);
    });
    return storage;
  }

  /** Stops an uncaught error from ending the process, and reports it. */
  #record(event: Event, thrown: unknown): void {
    const owners = this.#exceptions.get(thrown) ?? new Set();
    const wasObserved = this.#exceptions.delete(thrown);

    // The script has handled the error itself.
    if (event.defaultPrevented) return;

    event.preventDefault();
    console.debug(`Unhandled error: ${formatTrace(thrown)}`);

    const message = describe(thrown);
    const isRepeated = this.#unreported.has(message);
    this.#unreported.add(message);

    const isException = event.type === "error" || isCallbackException(thrown);
    if (!isException && !wasObserved) {
      if (!isRepeated) logForErrors(`Unhandled rejection: ${message}`);
      return;
    }
    if (!isRepeated) console.warn(`Uncaught exception: ${message}`);

    // Deno reports the exceptions of other callbacks in their call's context.
    if (isException) owners.add(this.#storage?.getStore());

    const blocked = [...this.#calls].filter((call) => owners.has(call));
    if (blocked.length === 0) {
      strayException = message;
      for (const call of this.#calls) call.failIfCancelled(thrown);
    } else if (isException === "uncertain" && !wasObserved) {
      for (const call of blocked) call.failIfCancelled(thrown);
    } else {
      for (const call of blocked) call.failSoon(thrown);
    }
  }
}

/** Returns the message of an error, followed by those of its causes. */
function describe(thrown: unknown): string {
  return [getMessage(thrown), ...getCauses(thrown)].join("\ncaused by: ");
}

/** Creates the error of a call that did not end within its grace period. */
function createFailure(
  method: string,
  thrown: unknown,
  origin: string,
): RpcError {
  const consequence = CONSEQUENCES[method] ?? "";
  const message =
    `The method did not finish after an exception in ${origin}.${consequence}\n` +
    `Uncaught exception: ${getMessage(thrown)}`;

  const data = { frames: getScriptFrames(thrown), causes: getCauses(thrown) };
  return new RpcError(code.internalError, message, data);
}
