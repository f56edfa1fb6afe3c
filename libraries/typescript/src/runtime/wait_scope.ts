/**
 * Connects a command to the `waitFor` whose condition has started it.
 *
 * @module
 */

import { importNodeModule } from "./node_module.ts";

/** A running `waitFor`. */
export interface WaitScope {
  /** Aborted when the wait ends early. */
  signal: AbortSignal;
  /** The commands that the signal stops. */
  commands: Set<Promise<unknown>>;
  /** The sessions that a repeated attempt has used. It reopens other failures. */
  tried?: Set<object>;
  /** Whether the scope belongs to a connection's `open` that is still running. */
  isOpening?: () => boolean;
}

/** Node's `AsyncLocalStorage`, which follows a condition into its callbacks. */
interface ScopeStorage {
  run<T>(scope: WaitScope, work: () => T): T;
  getStore(): WaitScope | undefined;
}

/** The error of an `open` that needs its own connection. */
export class ConnectionCycleError extends Error {}

let storage: ScopeStorage | undefined;

/** Calls `condition` inside of `scope`. */
export async function runInScope<T>(
  scope: WaitScope,
  condition: () => T,
): Promise<Awaited<T>> {
  const hooks = await importNodeModule<
    { AsyncLocalStorage: new () => ScopeStorage }
  >("async_hooks");

  storage ??= new hooks.AsyncLocalStorage();
  return await storage.run(scope, condition);
}

/** Returns the wait whose condition is running, if any. */
export function getScope(): WaitScope | undefined {
  return storage?.getStore();
}
