/**
 * One opening of a connection, from its `open` to its `close`.
 *
 * @module
 */

import type { ConnectionDefinition } from "./connection.ts";
import {
  type CallContext,
  type CommandHost,
  commandHost,
  interruption,
  pendingCommands,
  reportSecret,
  watchCommand,
} from "../protocol/context.ts";
import { createCall } from "../call/call.ts";
import { getScope, runInScope, type WaitScope } from "../runtime/wait_scope.ts";
import { getMessage } from "../errors/thrown.ts";

/** The sessions that must be closed, in the order in which they opened. */
export const opened: Session<unknown>[] = [];

/** How long `isAlive` may take. A half-open socket never responds. */
const CHECK_TIMEOUT_MS = 10_000;

/** Whether the next use repeats an `open` that has thrown `error`. */
export type RetryRule = (error: unknown) => boolean;

/** The scope in which a connection's functions run. */
export interface SessionScope extends WaitScope {
  /** The session whose `open` has started this code. It may have returned. */
  opener?: Session<unknown>;
  /** The session whose `close` or `isAlive` is running. */
  holder?: Session<unknown>;
}

/** How a session follows an earlier one. */
interface Succession {
  after?: Promise<void>;
  replacesDead?: boolean;
  retryIf?: RetryRule;
}

/** One opening of a connection. */
export class Session<TClient> {
  /** The functions that open and close the client. */
  readonly definition: ConnectionDefinition<TClient>;
  /** The result of `open`. */
  readonly client: Promise<TClient>;
  /** Whether `open` is still running. */
  isPending = true;
  /** Whether `open` has thrown. */
  hasFailed = false;
  /** Selects the temporary failures of a renewal. */
  readonly retryIf: RetryRule | undefined;
  /** Whether `open` has thrown an error that `retryIf` accepts. */
  isRetryDue = false;
  /** The latest session of each connection that `open` has used. */
  readonly dependencies = new Map<unknown, Session<unknown>>();

  #hasDied = false;
  readonly #context: CallContext;
  readonly #controller = new AbortController();
  readonly #scope: WaitScope = {
    signal: this.#controller.signal,
    commands: new Set(),
    isOpening: () => this.isPending,
  };

  /** Calls `open` with the first caller's context, once `after` resolves. */
  constructor(
    definition: ConnectionDefinition<TClient>,
    context: CallContext,
    { after, replacesDead, retryIf }: Succession,
  ) {
    this.definition = definition;
    this.retryIf = retryIf;
    this.#context = {
      ...context,
      // The session outlives its first caller, whose signals must not stop it.
      signal: this.#controller.signal,
      [interruption]: undefined,
      [pendingCommands]: undefined,
      [commandHost]: withoutStop(context[commandHost]),
      [watchCommand]: (command, signal) => this.#watch(command, signal),
    };

    // Every caller may have stopped waiting by the time that `open` throws.
    this.client = this.#open(after, replacesDead);
    this.client.catch(() => {});
  }

  /** Whether this session, or one that it depends on, is known to be dead. */
  get isDead(): boolean {
    return this.#withDependencies().some((session) => session.#hasDied);
  }

  /** Updates `isDead`. Starts with the dependencies, which a check may need. */
  async check(): Promise<void> {
    for (const session of this.#withDependencies().reverse()) {
      if (!this.isDead) await session.#callIsAlive();
    }
  }

  /** Returns the chain of pending sessions from this one to `target`, if any. */
  findChain(target: Session<unknown>): Session<unknown>[] | undefined {
    if (!this.isPending) return undefined;
    if (this === target) return [this];

    for (const dependency of this.dependencies.values()) {
      const chain = dependency.findChain(target);
      if (chain) return [this, ...chain];
    }
  }

  /** Aborts the signal of `open`. */
  abort(): void {
    this.#controller.abort();
  }

  /** Closes this session, which the server rejects, and returns another. */
  renew(retryIf?: RetryRule): Session<TClient> {
    const closed = this.close({ isRejected: true });
    return new Session(this.definition, this.#context, {
      after: closed,
      retryIf,
    });
  }

  /** Calls `close`, and stops the commands of `open`. */
  async close({ isRejected = false } = {}): Promise<void> {
    const index = opened.indexOf(this);
    if (index === -1) return;
    opened.splice(index, 1);

    // A host that is stopping the process no longer responds to requests.
    const context = isRejected
      ? this.#context
      : { ...this.#context, [reportSecret]: undefined };

    try {
      const client = await this.client;
      await runInScope(
        this.#holderScope,
        () => this.definition.close?.(client, createCall(context, {})),
      );
    } catch (error) {
      // A logout with a rejected token or a dead client is expected to fail.
      const log = isRejected || this.isDead ? console.debug : console.warn;
      log(`Failed to close a connection: ${getMessage(error)}`);
    }

    this.abort();
    await Promise.allSettled(this.#scope.commands);
  }

  /** The scope of `close` and `isAlive`. */
  get #holderScope(): SessionScope {
    return { ...this.#scope, holder: this };
  }

  /** Calls `open`, which no `waitFor` of the first caller can stop. */
  async #open(after?: Promise<void>, replacesDead = false): Promise<TClient> {
    const scope: SessionScope = {
      ...this.#scope,
      opener: this,
      tried: getScope()?.tried,
    };
    await after;

    try {
      const call = createCall(this.#context, {});
      const client = await runInScope(
        scope,
        () => this.definition.open(call),
      );

      // `open` has caught these errors, so the client does not depend on them.
      for (const [connection, session] of this.dependencies) {
        if (session.hasFailed) this.dependencies.delete(connection);
      }

      opened.push(this);
      return client;
    } catch (error) {
      // The connection stays dead, so its next use tries again.
      this.#hasDied = replacesDead;
      this.hasFailed = true;
      this.isRetryDue = this.retryIf?.(error) ?? false;
      this.abort();
      throw error;
    } finally {
      this.isPending = false;
    }
  }

  /** Marks the session as dead if `isAlive` returns `false`, throws or hangs. */
  async #callIsAlive(): Promise<void> {
    if (!this.definition.isAlive || !opened.includes(this)) return;

    const expired = Promise.withResolvers<false>();
    const timer = setTimeout(expired.resolve, CHECK_TIMEOUT_MS, false);

    const check = runInScope(
      this.#holderScope,
      async () => this.definition.isAlive?.(await this.client),
    ).catch((error) => {
      console.debug(`A connection's \`isAlive\` failed: ${getMessage(error)}`);
      return false;
    });

    const result = await Promise.race([check, expired.promise]);
    clearTimeout(timer);
    if (result === false) this.#hasDied = true;
  }

  /** Marks the session as dead if a command that `open` left running fails. */
  #watch(command: Promise<unknown>, signal?: AbortSignal): void {
    if (!this.isPending) return;

    command.catch(() => {
      if (!this.isPending && !signal?.aborted) this.#hasDied = true;
    });
  }

  /** Returns this session, followed by all sessions that it depends on. */
  #withDependencies(): Session<unknown>[] {
    const found = new Set<Session<unknown>>([this]);
    for (const session of found) {
      session.dependencies.forEach((dependency) => found.add(dependency));
    }
    return [...found];
  }
}

/** Makes the library stop commands itself, which it can during a shutdown. */
function withoutStop(host: CommandHost | undefined): CommandHost | undefined {
  return host && {
    ...host,
    stop: () => Promise.reject(new Error("The host cannot stop this command")),
    idReported: new Promise(() => {}),
  };
}
