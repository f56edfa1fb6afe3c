/**
 * Defines integrations and dispatches requests to their hooks.
 *
 * @module
 */

import { openStdout, readStdin } from "../protocol/channel.ts";
import {
  code,
  Connection,
  type Handler,
  RpcError,
} from "../protocol/json_rpc.ts";
import { serveWhenLoaded, shutDown } from "../components/server.ts";
import { getMessage } from "../errors/thrown.ts";
import { toRecord } from "../values/values.ts";
import { DENOBRIDGE_VERSION } from "../version.ts";
import type { Awaitable } from "../protocol/wire.ts";
import { copyUnwatched, WatchedEvent } from "./blind_spots.ts";
import { type Hook, type HookEvents, methods } from "./hooks.ts";
import type { Action, Initialize, Result, ShutdownReason } from "./messages.ts";
import type { Hidden } from "./paths.ts";
import { watchUsage } from "./usage.ts";

/** The protocol version that this library implements. */
export const PROTOCOL_VERSION = 1;

/** The severity of a log message. */
export type LogLevel = "trace" | "debug" | "info" | "warn" | "error";

/** The second argument of every hook. */
export interface HookContext {
  /** Aborted when the request is cancelled or times out. */
  readonly signal: AbortSignal;
  /** The integration's `settings` table from the configuration file. */
  readonly settings: Record<string, unknown>;
  /** The parameters of the `initialize` request. */
  readonly initialize: Initialize;
  /** Writes a line to the host's log. */
  log(level: LogLevel, message: string): void;
}

/**
 * An integration's hook handlers. Only defined hooks are called.
 *
 * An event hides unknown and redacted values. The library reports these reads
 * of a hidden value as blind spots:
 *
 * - Reading the value or its child by name, index or destructuring.
 * - `in` or `Object.hasOwn` on an omitted value.
 * - Searching, iterating or spreading a list with hidden elements.
 * - `Object.values` or `Object.entries` on a map or nested object with hidden
 *   entries.
 * - `Object.keys`, `Reflect.ownKeys` or `for…in` on one with omitted keys. Use
 *   `in` to test one key.
 * - Reading a literal that is withheld from a plan document, also through
 *   `JSON.stringify` of `configuration` or a part of it. Serializing the whole
 *   plan only warns.
 *
 * Spreading, cloning, listing or serializing a state or a value also reads the
 * unknown arguments in it, but not its redacted or computed values. If a policy stores
 * an event and reads a hidden value in a later hook, the blind spot counts for
 * the later hook.
 */
export type Hooks = {
  [H in Hook]?: (
    event: HookEvents[H],
    context: HookContext,
  ) => Awaitable<Result | void>;
};

/** The definition of an integration. */
export interface IntegrationOptions {
  /** The integration's name. */
  name: string;
  /** The integration's version. Defaults to the library's version. */
  version?: string;
  /** The hook handlers. A hook that returns nothing passes. */
  hooks: Hooks;
  /** Limits events to these resource types and actions. Defaults to all. */
  filter?: { types?: string[]; actions?: Action[] };
  /** Called before any hook. If it throws, the integration fails to start. */
  initialize?: (
    context: Omit<HookContext, "signal">,
  ) => Awaitable<void>;
  /** Called before the process exits. */
  shutdown?: (reason: ShutdownReason) => Awaitable<void>;
}

/** The key of the internal dispatch method, for the testing helpers. */
export const ask: unique symbol = Symbol("ask");

/** Writes a line to the host's log. */
type Log = HookContext["log"];

/** The handler of any hook. The host sends the event that matches its type. */
type AnyHook = (
  event: unknown,
  context: HookContext,
) => Awaitable<Result | void>;

/** An integration that is served over the process's standard streams. */
export class Integration {
  readonly #options: IntegrationOptions;
  readonly #hooks: ReadonlyMap<string, Hook>;
  #initializeParams: Initialize | undefined;
  /** Blind spots in events that the script has stored. The next result has them. */
  readonly #lateBlindSpots = new Set<string>();

  /** Starts handling requests once the script has finished loading. */
  constructor(options: IntegrationOptions) {
    this.#options = options;
    this.#hooks = indexHooksByMethod(options.hooks);
    serveWhenLoaded(() => this.#serve());
  }

  /**
   * Dispatches a protocol request.
   *
   * @internal
   */
  async [ask](
    method: string,
    params: unknown,
    signal: AbortSignal,
    log: Log,
  ): Promise<unknown> {
    switch (method) {
      case "initialize":
        return await this.#handleInitialize(params as Initialize, log);
      case "shutdown":
        return await this.#handleShutdown(params);
      default:
        return await this.#handleEvent(method, params, signal, log);
    }
  }

  /** Runs the script's `shutdown`, if it has one. */
  async #handleShutdown(params: unknown): Promise<null> {
    const reason = toRecord(params).reason ?? "complete";
    await this.#options.shutdown?.(reason as ShutdownReason);
    return null;
  }

  /**
   * Calls the hook for a protocol method. A hook that returns nothing passes.
   */
  async #handleEvent(
    method: string,
    event: unknown,
    signal: AbortSignal,
    log: Log,
  ): Promise<Result> {
    const hook = this.#hooks.get(method);
    if (hook === undefined) throw RpcError.methodNotFound(method);
    if (this.#initializeParams === undefined) {
      throw new Error(`Received "${method}" before "initialize"`);
    }

    const handler = this.#options.hooks[hook] as AnyHook;
    const context = {
      ...this.#createContext(this.#initializeParams, log),
      signal,
    };

    const [result, blindSpots] = await this.#watchHook(handler, event, context);
    blindSpots.push(...this.#lateBlindSpots);
    this.#lateBlindSpots.clear();

    return addBlindSpots(result, blindSpots);
  }

  /** Calls a hook. Returns its result and the hidden paths that it has read. */
  async #watchHook(
    handler: AnyHook,
    event: unknown,
    context: HookContext,
  ): Promise<[Result, string[]]> {
    const { address, type } = toRecord(toRecord(event).resource);
    const reads = new Set<Hidden>();
    const canWait = toRecord(event).can_wait;
    let hasReturned = false;
    let interruption: Error | undefined;

    const watched = new WatchedEvent(event, (hidden, read) => {
      if ("used_unknown" in usage) usage.used_unknown = true;
      if (read === "omitted") return;

      // Each read of a plan's variable must block its own operation.
      const isVariable = hidden.path.startsWith("plan.variables");
      if (hasReturned && (isVariable || !reads.has(hidden))) {
        const hasOwner = type !== undefined && !hidden.path.startsWith("run.");
        const owner = hasOwner ? `${address ?? type}: ` : "";
        this.#lateBlindSpots.add(owner + hidden.path);
      }
      reads.add(hidden);

      // The hook would mistake the value for a missing one, and could deny it or
      // add it to a total.
      if (canWait && hidden.isAwaited && read === "direct" && !hasReturned) {
        interruption ??= new Error("Waiting for a value");
        throw interruption;
      }
    });
    const usage = watchUsage(event);

    try {
      const result = { ...await handler(watched.event, context) ?? pass() };
      if (interruption) throw interruption;
      watched.flush();

      Object.assign(result, usage);
      if (result.metadata) result.metadata = copyUnwatched(result.metadata);
      return [result, Array.from(reads, ({ path }) => path)];
    } catch (error) {
      watched.flush();
      throw explainError(error, reads);
    } finally {
      hasReturned = true;
    }
  }

  /** Runs the script's `initialize`, and responds with the subscribed hooks. */
  async #handleInitialize(params: Initialize, log: Log): Promise<unknown> {
    if (params.protocol_version !== PROTOCOL_VERSION) {
      throw new Error(
        `unsupported protocol version: expected ${PROTOCOL_VERSION}, found ${params.protocol_version}`,
      );
    }

    this.#lateBlindSpots.clear();
    this.#initializeParams = { ...params, settings: params.settings ?? {} };
    const context = this.#createContext(this.#initializeParams, log);
    await this.#options.initialize?.(context);

    const { name, version, filter } = this.#options;
    const response: Record<string, unknown> = {
      name,
      version: version ?? DENOBRIDGE_VERSION,
      subscribed_hooks: [...this.#hooks.keys()],
    };
    if (filter) response.filter = filter;

    return response;
  }

  /** Creates the part of a hook's context that all requests share. */
  #createContext(
    initialize: Initialize,
    log: Log,
  ): Omit<HookContext, "signal"> {
    return { initialize, settings: initialize.settings, log };
  }

  /** Handles requests on stdin and stdout, and exits when the host is done. */
  async #serve(): Promise<void> {
    const log: Log = (level, message) => {
      // Logging is best effort: a failed write must not crash the integration.
      connection.notify("log", { level, message }).catch(() => {});
    };
    const handler: Handler = async (method, params, { signal }) => {
      const response = await this[ask](method, params, signal, log);

      // Not awaited, because `shutDown` waits for this response.
      if (method === "shutdown") shutDown(connection);
      return response;
    };

    const connection = new Connection(openStdout(), handler, {
      cancelMethod: "cancel",
      startsNewLine: true,
    });
    await connection.run(readStdin());

    // The host has disconnected, so exit despite open timers or sockets.
    Deno.exit(0);
  }
}

/** Adds paths to the blind spots that a hook has reported itself. */
function addBlindSpots(result: Result, paths: string[]): Result {
  if (paths.length === 0) return result;

  const merged = new Set([...result.blind_spots ?? [], ...paths]);
  return { ...result, blind_spots: [...merged] };
}

/** Names the hidden values that a hook read before it threw `error`. */
function explainError(error: unknown, reads: Set<Hidden>): unknown {
  if (reads.size === 0) return error;

  const paths = Array.from(reads, ({ path, reason }) => `${path} is ${reason}`);
  const note = ` (${paths.join(", ")})`;

  // The host then waits for those values, or reports the check as undecided.
  const data = { blind_spots: Array.from(reads, ({ path }) => path) };
  return new RpcError(code.internalError, getMessage(error) + note, data);
}

/**
 * Maps protocol methods to the hooks that handle them. Rejects unknown hooks.
 */
function indexHooksByMethod(hooks: Hooks): Map<string, Hook> {
  const byMethod = new Map<string, Hook>();

  for (const hook of Object.keys(hooks) as Hook[]) {
    if (!Object.hasOwn(methods, hook)) {
      const expected = Object.keys(methods).join(", ");
      throw new TypeError(
        `Unknown hook "${hook}"; expected one of: ${expected}`,
      );
    }
    byMethod.set(methods[hook], hook);
  }

  return byMethod;
}

/**
 * Defines an integration and starts handling requests.
 *
 * ```ts
 * import { fail, integration } from "@denobridge/script-sdk/integration";
 *
 * export default integration({
 *   name: "naming",
 *   hooks: {
 *     prePlan({ resource, proposed_state }) {
 *       if (/[A-Z]/.test(String(proposed_state?.name))) {
 *         return fail(`${resource.type} must have a lowercase name`);
 *       }
 *     },
 *   },
 * });
 * ```
 */
export function integration(options: IntegrationOptions): Integration {
  return new Integration(options);
}

/** Additional fields for the result of `warn` or `fail`. */
export type Further = Omit<Result, "status" | "message" | "messages">;

/** Returns a result that allows the operation. */
export function pass(extraFields: Omit<Result, "status"> = {}): Result {
  return { status: "pass", ...extraFields };
}

/** Returns a result that shows one or more warnings. */
export function warn(
  message: string | string[],
  extraFields: Further = {},
): Result {
  return { status: "warn", ...toMessageFields(message), ...extraFields };
}

/** Returns a result that reports one or more policy violations. */
export function fail(
  message: string | string[],
  extraFields: Further = {},
): Result {
  return { status: "fail", ...toMessageFields(message), ...extraFields };
}

/** Puts one message in `message`, or a list of them in `messages`. */
function toMessageFields(message: string | string[]): Partial<Result> {
  return typeof message === "string" ? { message } : { messages: message };
}
