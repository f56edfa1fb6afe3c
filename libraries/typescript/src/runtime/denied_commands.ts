/**
 * Stops a process after Deno has refused to start a command, even if the script
 * catches the error. A cloud SDK does so, and continues with other credentials.
 *
 * @module
 */

import { getStackFrames } from "../errors/frames.ts";
import { getNodeModule, importNodeModule } from "./node_module.ts";

/** Receives Deno's error message, and the request that started the command. */
type Reporter = (message: string, requestId?: string | number) => void;

/** A request, or the time outside of all requests. */
interface Scope {
  requestId?: string | number;
  /** Deno's messages for the commands that it has refused. */
  messages: Set<string>;
}

/** Node's `AsyncLocalStorage`, which follows a request into its callbacks. */
interface ScopeStorage {
  run<T>(scope: Scope, work: () => T): T;
  getStore(): Scope | undefined;
}

/** The part of `node:diagnostics_channel` that observes requests. */
interface Channels {
  subscribe(
    name: string,
    listener: (message: { request: { destroy(error: Error): void } }) => void,
  ): void;
}

/** Set by the host's preloaded module, which only a script with network access gets. */
export const HOSTED: symbol = Symbol.for("denobridge.hosted");

/** The second form is caused by a variable such as `LD_LIBRARY_PATH`. */
const RUN_REFUSAL = /^Requires (run access|--allow-\w+ permissions to spawn)/;

/** `node:child_process` needs these permissions before it names the program. */
const SETUP_REFUSAL = /^Requires (env access,|read access to <exec_path>)/;

/** A frame of the function in which Deno prepares a command for Node.js. */
const SETUP_FRAME = /normalizeSpawnArguments .*child_process/;

const background: Scope = { messages: new Set() };
let storage: ScopeStorage | undefined;
let report: Reporter | undefined;
let isDisconnected = false;

/**
 * Starts to record refusals. `node:child_process` does not use `Deno.Command`,
 * and `spawnSync` discards the error. But every refusal constructs a
 * `NotCapable`, so this function gives that class a base class that observes it.
 */
export function observeDeniedCommands(): void {
  const { NotCapable } = Deno.errors;
  const Base: ErrorConstructor = Object.getPrototypeOf(NotCapable);

  class ObservedError extends Base {
    constructor(message?: string, options?: ErrorOptions) {
      super(message, options);
      if (isCommandRefusal(this.message)) record(this.message);
    }
  }
  Reflect.setPrototypeOf(NotCapable, ObservedError);
}

/** Passes all refusals to `reporter`, including those while the script loaded. */
export function reportDeniedCommands(reporter: Reporter): void {
  report = reporter;
  for (const message of background.messages) reporter(message);
  if (![...background.messages].every(isOptional)) disconnect();
}

/** Runs `work`, and attributes its refusals to a request. */
export async function attributeDeniedCommands<T>(
  requestId: string | number | undefined,
  work: () => Promise<T>,
): Promise<T> {
  if (storage === undefined) {
    const hooks = await importNodeModule<
      { AsyncLocalStorage: new () => ScopeStorage }
    >("async_hooks");
    storage ??= new hooks.AsyncLocalStorage();
  }

  return await storage.run({ requestId, messages: new Set() }, work);
}

/** Whether a command has lacked a grant, so that a client may have fallen back to another account. */
export function hasUngrantedCommand(): boolean {
  return isDisconnected;
}

/** Whether the user's `deny` list has caused a refusal. */
function isOptional(message: string): boolean {
  const [, name = "run", command] =
    message.match(/^Requires (run|env|read) access(?: to "(.+)")?/) ?? [];

  // Only some refusals name the program, but `run` covers every one.
  return [{ name, command }, { name: "run" }].some((descriptor) =>
    Deno.permissions.querySync(descriptor as Deno.PermissionDescriptor)
      .state === "denied"
  );
}

/** Returns the programs that the current request lacked a grant for. */
export function getUngrantedPrograms(): string[] {
  const programs: string[] = [];

  for (const message of storage?.getStore()?.messages ?? []) {
    const command = message.match(/^Requires run access to "(.+)"/)?.[1];
    if (command !== undefined && !isOptional(message)) programs.push(command);
  }

  return programs;
}

function isCommandRefusal(message: string): boolean {
  if (RUN_REFUSAL.test(message)) return true;
  if (!SETUP_REFUSAL.test(message)) return false;

  return getStackFrames(new Error()).some((frame) => SETUP_FRAME.test(frame));
}

function record(message: string): void {
  const { requestId, messages } = storage?.getStore() ?? background;
  if (messages.has(message)) return;

  messages.add(message);
  report?.(message, requestId);

  // A test imports the script into its own process, which must keep its network.
  const isServed = report !== undefined || Object.hasOwn(globalThis, HOSTED);
  if (isServed && !isOptional(message)) disconnect();
}

/** Keeps the process from opening connections, and `node:http` from reusing any. */
function disconnect(): void {
  if (isDisconnected) return;
  isDisconnected = true;

  Deno.permissions.revokeSync({ name: "net" });

  const channels = getNodeModule<Channels>("diagnostics_channel");
  channels?.subscribe(
    "http.client.request.created",
    ({ request }) =>
      request.destroy(
        new Error("The request was not sent, because a command was denied"),
      ),
  );
}
