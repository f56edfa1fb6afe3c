/**
 * Clients that open on first use, and close when the process stops.
 *
 * @module
 */

import {
  opened,
  type RetryRule,
  Session,
  type SessionScope,
} from "./connection_session.ts";
import { logForErrors } from "../runtime/console.ts";
import type { CallContext } from "../protocol/context.ts";
import type { Call } from "../call/call.ts";
import { rejectUnknownNames } from "../errors/known_options.ts";
import { ConnectionCycleError, getScope } from "../runtime/wait_scope.ts";
import { getScriptFrames } from "../errors/frames.ts";
import { unlessAborted } from "../runtime/waiting.ts";
import { getStrayException } from "../runtime/uncaught.ts";

/**
 * The argument of `open`. Its `signal` is aborted after the connection has
 * closed, which stops the commands that `run` has started for it.
 */
export type ConnectionCall = Pick<
  Call,
  "config" | "run" | "signal" | "waitFor"
>;

/** The functions that open and close a client. */
export interface ConnectionDefinition<TClient> {
  /**
   * Returns the client. If the first `open` throws, every use fails with that
   * error, until a `waitFor` retries it.
   */
  open(call: ConnectionCall): TClient | Promise<TClient>;
  /**
   * Checks the client before each later use. If it returns `false`, throws or
   * takes 10 seconds, the connection opens again. Any other result means alive.
   */
  isAlive?(client: TClient): unknown;
  /** Releases the client. An error is only logged. */
  close?(client: TClient, call: ConnectionCall): unknown;
}

/** Returns the client, given the argument of a method or of another `open`. */
export type Connection<TClient> = (
  call: Pick<CallContext, "config" | "signal">,
) => Promise<TClient>;

/** One use of a connection. */
export interface Lease<TClient> {
  /** The result of `open`. */
  client: Promise<TClient>;
  /** The session of `client`, once it is chosen. */
  session?: Session<TClient>;
}

/** How long a shutdown waits for an aborted `open`, or a dead client's `close`. */
const BRIEF_WAIT_MS = 1000;

/** The current session of each connection. */
const sessions = new Map<unknown, Session<unknown>>();

let closing: Promise<void> | undefined;

/** The definition of each connection. */
const definitions = new WeakMap<object, ConnectionDefinition<unknown>>();

/** The stack trace of each definition, because connections have no names. */
const origins = new WeakMap<object, Error>();

/**
 * Declares a client that all calls of a process share. It opens on first use,
 * and closes when denobridge stops the process.
 *
 * ```ts ignore
 * export const database = connection({
 *   open: ({ config }) => connect(config.url),
 *   close: (client) => client.end(),
 * });
 *
 * // In any method:
 * const client = await database(call);
 * ```
 */
export function connection<TClient>(
  definition: ConnectionDefinition<TClient>,
): Connection<TClient> {
  rejectUnknownNames("option", definition, ["open", "isAlive", "close"]);
  if (typeof definition.open !== "function") {
    throw new TypeError("A connection needs the function `open`");
  }

  const connect: Connection<TClient> = async (call) => {
    const { client } = getSession(connect, call);
    return await unlessAborted(client, call.signal);
  };

  definitions.set(connect, definition);
  origins.set(definition, new Error());
  return connect;
}

/** Returns `true` if {@linkcode connection} has returned `value`. */
export function isConnection(value: unknown): value is Connection<unknown> {
  return typeof value === "function" && definitions.has(value);
}

/** Uses a connection, and opens it if necessary. */
export function getSession<TClient>(
  connect: Connection<TClient>,
  call: Pick<CallContext, "config" | "signal">,
): Lease<TClient> {
  if (call?.signal === undefined) {
    throw new TypeError(
      "A connection needs the argument of the method that uses it\nhint: write `create(call)`, and pass `call`",
    );
  }

  const selected = selectSession(connect, call as CallContext);
  const lease: Lease<TClient> = {
    client: selected.then((session) => {
      lease.session = session as Session<TClient>;
      return lease.session.client;
    }),
  };
  return lease;
}

/** Returns the current session, or replaces one that is dead or due a retry. */
async function selectSession(
  connect: Connection<unknown>,
  call: CallContext,
): Promise<Session<unknown>> {
  const definition = definitions.get(connect)!;
  const { holder, opener, tried }: Partial<SessionScope> = getScope() ?? {};

  // `close` may log out through an API whose token is the closing session.
  if (holder?.definition === definition) return holder;

  const strayException = getStrayException();
  if (strayException !== undefined && !definition.isAlive) {
    logForErrors(
      `A connection may be dead after an earlier uncaught exception: ${strayException}\n` +
        "hint: add `isAlive` to the connection, or an `error` listener to its client",
    );
  }

  const previous = sessions.get(connect);
  let isStale = false;
  if (previous && !previous.isPending && !closing) {
    await unlessAborted(previous.check(), call.signal);

    const isRetry = previous.hasFailed && tried?.has(previous) === false;
    isStale = !closing && (previous.isDead || previous.isRetryDue || isRetry);
  }

  // Another call may have replaced the session during the check.
  let session = sessions.get(connect);
  if (!session || (isStale && session === previous)) {
    session = new Session(definition, call, {
      replacesDead: session?.isDead,
      retryIf: session?.hasFailed ? session.retryIf : undefined,
    });
    sessions.set(connect, session);
  }

  tried?.add(session);
  if (opener?.isPending) {
    rejectCycle(session, opener);
    opener.dependencies.set(connect, session);
  }
  return session;
}

/** Throws if `session` cannot open before `opener`, which needs it. */
function rejectCycle(
  session: Session<unknown>,
  opener: Session<unknown>,
): void {
  const chain = session.findChain(opener);
  if (!chain) return;

  const locations = [...chain, session].map(({ definition }) => {
    const [frame = "unknown"] = getScriptFrames(origins.get(definition));
    return frame.replace(/^.*\/|:\d+\)?$/g, "");
  });
  throw new ConnectionCycleError(
    `A connection needs itself to open, in the cycle ${
      locations.join(" -> ")
    }\n` +
      "hint: in `open`, use a client that does not need this connection, such as a `new RestClient(…)` for a login",
  );
}

/**
 * Closes a session and opens another, unless a call has done so already. After
 * a failure that `retryIf` accepts, the next use tries again.
 */
export function reopen<TClient>(
  connect: Connection<TClient>,
  { session: stale }: Lease<TClient>,
  retryIf?: RetryRule,
): void {
  if (!stale) return;

  const isCurrent = sessions.get(connect) === stale && opened.includes(stale);
  if (isCurrent) sessions.set(connect, stale.renew(retryIf));
}

/**
 * Closes all connections in reverse order. A later use opens them again.
 *
 * denobridge calls this function when it stops a process, and so do the testing
 * helpers after each test.
 */
export function closeConnections(): Promise<void> {
  // The host closes stdin right after `shutdown`, so two callers overlap.
  closing ??= closeAll().finally(() => closing = undefined);
  return closing;
}

/** Aborts the sessions that are opening, and closes the others. */
async function closeAll(): Promise<void> {
  const pending = [...sessions.values()].filter((session) => session.isPending);
  for (const session of pending) session.abort();
  if (pending.length > 0) {
    await waitBriefly(pending.map(({ client }) => client));
  }

  // `close` may use a connection that opened earlier.
  while (opened.length > 0) {
    const live = opened.findLast((session) => !session.isDead);
    await (live ? live.close() : closeDead());
  }
  sessions.clear();
}

/** Closes the remaining sessions together, because a dead client may hang. */
async function closeDead(): Promise<void> {
  const dead = opened.toReversed();
  await waitBriefly(dead.map((session) => session.close()));
  for (const session of dead) session.abort();
}

/** Waits for work that may never end. */
async function waitBriefly(work: Promise<unknown>[]): Promise<void> {
  const expired = Promise.withResolvers<void>();
  const timer = setTimeout(expired.resolve, BRIEF_WAIT_MS);

  await Promise.race([Promise.allSettled(work), expired.promise]);
  clearTimeout(timer);
}
