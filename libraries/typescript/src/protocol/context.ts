/**
 * The context objects that provider methods receive.
 *
 * @module
 */

import type { ProviderConfig } from "../config.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { normalizeId, type ObjectId } from "../values/object_id.ts";

/** The key of the internal function that makes the host redact a value. */
export const reportSecret: unique symbol = Symbol("reportSecret");

/** The key of the internal record of how an object entered the state. */
export const objectOrigin: unique symbol = Symbol("objectOrigin");

/** The key of the internal copy of a request's params, before any parsing. */
export const rawRequest: unique symbol = Symbol("rawRequest");

/** The key of the internal fields that a method adds to its result. */
export const extraResult: unique symbol = Symbol("extraResult");

/** The key of the internal mark on a create by `denobridge try` or `check`. */
export const isTrial: unique symbol = Symbol("isTrial");

/** The key of the internal signal that no grace period delays. */
export const interruption: unique symbol = Symbol("interruption");

/** The key of the internal function that a create awaits before its first write. */
export const reportWrite: unique symbol = Symbol("reportWrite");

/** The key of a call's internal {@linkcode CallLock}. */
export const callLock: unique symbol = Symbol("callLock");

/** The key of the host's internal services for commands. */
export const commandHost: unique symbol = Symbol("commandHost");

/** The key of the internal replacement for `run` in a test. */
export const fakeRun: unique symbol = Symbol("fakeRun");

/** The key of the internal set of commands that a method should await. */
export const pendingCommands: unique symbol = Symbol("pendingCommands");

/** The key of the internal function that shows a command to its connection. */
export const watchCommand: unique symbol = Symbol("watchCommand");

/**
 * How an object entered the state. After a complete import, the user has
 * declared that the object has no unreadable values besides the configured ones.
 */
type Origin = "create" | "import" | "complete-import";

/** Options for `run`. */
export interface RunOptions {
  /** The working directory. Defaults to that of Terraform or Pulumi. */
  cwd?: string;
  /** Variables to add to the inherited ones. Skips `undefined` values. */
  env?: Readonly<Record<string, string | undefined>>;
  /** The standard input, which is empty by default. */
  input?: string | Uint8Array;
  /** Keeps the output out of logs and errors, and redacts stdout from later ones. */
  secret?: boolean;
  /**
   * Shows both streams as they arrive, unless `secret` is set. Terraform shows
   * them for an action, and otherwise logs them at the `info` level.
   */
  stream?: boolean;
  /**
   * Set to `false` to keep the final line break and a byte order mark, as for
   * a file's text. `run` then warns about U+FFFD, which replaces invalid UTF-8.
   */
  trim?: boolean;
  /**
   * Stops the command. Defaults to the call's signal, so pass another one to
   * clean up after Ctrl-C.
   */
  signal?: AbortSignal;
}

/**
 * Replaces `run` in a test. Returns the command's stdout, or throws a
 * `CommandError`.
 */
export type FakeRun = (
  program: string,
  args: readonly string[],
  options: RunOptions,
) => string | Promise<string>;

/** What the host does for the commands of one call. */
export interface CommandHost {
  /** Logs whole lines of output, and shows them to the user if `show` is set. */
  log(text: string, show: boolean): void;
  /** Stops all processes of a command. Rejects if the host cannot do that. */
  stop(pid: number, marker: string): Promise<unknown>;
  /** Resolves once the call has reported an ID. */
  readonly idReported: Promise<void>;
}

/** The last argument of every method of a script. */
export interface CallContext {
  /**
   * Aborted when the user interrupts the run or a timeout expires. Pass it to
   * `fetch` and other cancellable APIs, except for the request that creates an
   * object. In a `create` without a reported ID, it is aborted four seconds late.
   *
   * After Ctrl-C, denobridge waits for `create`, `update`, `delete`, `open`,
   * `renew`, `close` and `invoke`, and cancels other calls. Canceling a call
   * kills the process, unless the script supports concurrent calls.
   */
  readonly signal: AbortSignal;
  /** The write-only props. Also in `props.writeOnly` if props are an object. */
  readonly writeOnly?: unknown;
  /**
   * The provider's `config`, with secrets under `sensitive`. It is `null` if
   * the user has not set any.
   *
   * In a package, a setting can be undefined unless it is required or has a
   * default. If the package declares secrets, `sensitive` exists even if the
   * user omits them all. Without `config` in `denobridge.json`, the type is
   * `unknown`.
   */
  readonly config: ProviderConfig;
  /**
   * Reports a progress message, which Pulumi displays and Terraform logs.
   */
  progress(message: string): Promise<void>;
  /**
   * Waits until no other call holds `key`, and holds it until the method ends.
   * Keys apply across scripts and processes. A call can hold one key. Waiting
   * does not count towards `call_timeout`.
   */
  lock(key: string): Promise<void>;
  /** Reports a warning, even if the method later throws. */
  warn(summary: string, detail?: string, propPath?: (string | number)[]): void;
  /**
   * Redacts a value from the later logs and errors of this process.
   *
   * @internal
   */
  [reportSecret]?(value: string): Promise<void>;
  /**
   * How the object entered the state, if the host has recorded that.
   *
   * @internal
   */
  readonly [objectOrigin]?: Origin;
  /**
   * The params of the request.
   *
   * @internal
   */
  readonly [rawRequest]?: unknown;
  /**
   * Collects further fields for the result of the request.
   *
   * @internal
   */
  readonly [extraResult]?: object;
  /**
   * Whether a create only tests the script.
   *
   * @internal
   */
  readonly [isTrial]?: boolean;
  /** @internal */
  readonly [callLock]?: CallLock;
  /** @internal */
  readonly [reportWrite]?: () => Promise<unknown>;
  /**
   * Like `signal`, but aborted at once even in a `create`.
   *
   * @internal
   */
  readonly [interruption]?: AbortSignal;
  /**
   * Absent if no host has made the call, as in a test.
   *
   * @internal
   */
  readonly [commandHost]?: CommandHost;
  /**
   * Replaces every command of the call, if a test has set it.
   *
   * @internal
   */
  readonly [fakeRun]?: FakeRun;
  /**
   * Absent in a connection, whose commands outlive the call.
   *
   * @internal
   */
  readonly [pendingCommands]?: Set<{ program: string; signal?: AbortSignal }>;
  /**
   * Receives each command as it starts. Only a connection has it.
   *
   * @internal
   */
  [watchCommand]?(command: Promise<unknown>, signal?: AbortSignal): void;
}

/** The last argument of a resource's `create`. */
export interface CreateContext extends CallContext {
  /**
   * Reports the object's ID as soon as the object exists. If `create` then
   * throws, times out, crashes or is interrupted, the object stays in the
   * state, marked as failed.
   */
  reportId(id: ObjectId): Promise<void>;
}

/** The last argument of a resource's `read`. */
export interface ReadContext<TState> extends CallContext {
  /** The stored state, or `null` after an import. */
  readonly state: TState | null;
  /**
   * If present, reads with the same value had no write between them, and may
   * share a response.
   */
  readonly revision?: string;
}

/** The last argument of a resource's `update`. */
export interface UpdateContext extends CallContext {
  /**
   * Whether to apply the write-only props: the plan changes their version, or
   * the update finishes a create or an adoption. The library always sets it.
   */
  readonly writeOnlyChanged?: boolean;
  /** Whether the update finishes a create that has failed or was interrupted, or an adoption. */
  readonly unfinished?: boolean;
}

/** The last argument of a resource's `modifyPlan`. */
export interface PlanContext extends CallContext {
  /**
   * The paths of values that are unknown until apply, and therefore `null` in
   * `nextProps`. Each path lists field names and indexes relative to
   * `nextProps`. An empty path means that all props are unknown.
   */
  readonly unknownPaths: readonly (readonly (string | number)[])[];
}

/** The one lock that a call can hold. */
export interface CallLock {
  /** Waits until the call holds all of `keys`. */
  acquire(keys: string[]): Promise<void>;
  /** Releases the lock, if the call holds it, until `work` has succeeded. */
  without(work: () => Promise<void>): Promise<void>;
}

/** The part of a context that the caller of a method provides. */
export interface Caller {
  signal: AbortSignal;
  progress(message: string): Promise<void>;
  reportId?(id: string): void | Promise<void>;
  lock?(keys: string[]): Promise<unknown>;
  unlock?(): Promise<unknown>;
  reportWrite?(): Promise<unknown>;
  reportSecret?(value: string): Promise<void>;
  origin?: Origin;
  params?: unknown;
  extraResult?: object;
  interruption?: AbortSignal;
  commands?: CommandHost;
  fakeRun?: FakeRun;
}

/**
 * Creates the context for one call of a script's method. `context.warn` appends
 * to the returned `warnings`; the other functions forward to `caller`.
 */
export function createContext(
  caller: Caller,
  values: { config: unknown; writeOnly: unknown },
): { context: CreateContext; warnings: Diagnostic[] } {
  const warnings: Diagnostic[] = [];
  const lock = createLock(caller);

  const context: CreateContext = {
    ...values,
    config: values.config as ProviderConfig,
    signal: caller.signal,
    progress: (message) => caller.progress(message),
    [reportSecret]: caller.reportSecret,
    [objectOrigin]: caller.origin,
    [rawRequest]: caller.params,
    [extraResult]: caller.extraResult,
    [interruption]: caller.interruption,
    [commandHost]: caller.commands,
    [fakeRun]: caller.fakeRun,
    [pendingCommands]: new Set(),
    async reportId(id) {
      const normalizedId = normalizeId(id);
      if (normalizedId === undefined) {
        throw new TypeError("reportId requires a non-empty string or a number");
      }
      await caller.reportId?.(normalizedId);
    },
    [callLock]: lock,
    [reportWrite]: caller.reportWrite,
    lock: (key) => lock.acquire([String(key)]),
    warn(summary, detail = "", propPath) {
      warnings.push({ severity: "warning", summary, detail, propPath });
    },
  };

  return { context, warnings };
}

/** Warns about each program that still runs, unless it was told to stop. */
export function warnAboutPendingCommands(context: CallContext): void {
  const commands = [...context[pendingCommands] ?? []];
  const running = commands.filter(({ signal }) => !signal?.aborted);

  for (const program of new Set(running.map(({ program }) => program))) {
    context.warn(
      "Command is still running",
      `The method returned before \`${program}\` exited, so the command may not finish.\n\n` +
        "hint: write `await run(…)`, stop the command with a `signal`, or start a tunnel in a `connection`",
    );
  }
}

function createLock(caller: Caller): CallLock {
  let heldKeys: string[] | undefined;

  return {
    async acquire(keys) {
      await caller.lock?.(keys);
      heldKeys = keys;
    },
    async without(work) {
      if (heldKeys) await caller.unlock?.();
      await work();
      if (heldKeys) await caller.lock?.(heldKeys);
    },
  };
}
