/**
 * Serves the provider of a script to the host.
 *
 * @module
 */

import { connectToHost } from "../protocol/channel.ts";
import { closeConnections } from "../connection/connection.ts";
import { enableLevelPrefixes } from "../runtime/console.ts";
import type { Caller, CommandHost } from "../protocol/context.ts";
import { withCreateGrace } from "../runtime/create_grace.ts";
import type { Diagnostic } from "../errors/diagnostics.ts";
import { noteUngrantedPrograms } from "../errors/denials.ts";
import {
  attributeDeniedCommands,
  getUngrantedPrograms,
  hasUngrantedCommand,
  HOSTED,
  observeDeniedCommands,
  reportDeniedCommands,
} from "../runtime/denied_commands.ts";
import {
  code,
  Connection,
  type Handler,
  type Incoming,
  RpcError,
} from "../protocol/json_rpc.ts";
import {
  dispatch,
  lifecycle,
  type Provider,
  type ProviderOptions,
  REFUSES_LOSS,
  withWarnings,
} from "./provider.ts";
import {
  roundingErrors,
  roundingWarnings,
} from "../protocol/rounded_integers.ts";
import { observeFetch } from "../runtime/observed_fetch.ts";
import {
  attributeRequests,
  enableHttpLog,
  logsBodies,
} from "../runtime/http_log.ts";
import { learnSecretFields } from "../runtime/http_redaction.ts";
import { UncaughtErrors } from "../runtime/uncaught.ts";
import { getChild, type PlainObject } from "../values/values.ts";

/** Set by the testing helpers to disable the stdio server. */
const TESTING = Symbol.for("denobridge.testing");

/**
 * Set during schema collection to a callback that receives the provider's
 * dispatch function. It disables the stdio server.
 */
const COLLECTING = Symbol.for("denobridge.collecting");

/** The methods whose responses cannot have diagnostics. */
const METHODS_WITHOUT_DIAGNOSTICS = [
  "configure",
  "evaluate",
  "hashContents",
  "migrateState",
  "schema",
  "validate",
];

/** The error of each call after an ungranted command. The host names the command. */
const DENIED_COMMAND: Diagnostic = {
  severity: "error",
  code: "command-denied",
  summary: "A command was denied",
  detail: "The script did not run, because its process lacked a permission.",
};

/** Client libraries often fill the default of ten frames with their own. */
const STACK_TRACE_LIMIT = 50;

/** How long a shutdown waits for cancelled calls before it closes connections. */
const CLEANUP_MS = 500;

/** How long a loop of progress messages may block the event loop. */
const YIELD_INTERVAL_MS = 10;

/** A provider with the options that it was constructed with. */
export interface Served {
  provider: Provider;
  options: ProviderOptions;
}

/** Calls a provider's method on behalf of the current request. */
export type Invoke = (
  served: Served,
  method: string,
  params: unknown,
) => Promise<unknown>;

/** Handles every request except `shutdown`. */
export type Router = (
  method: string,
  params: unknown,
  invoke: Invoke,
  incoming: Incoming,
) => unknown;

const schemasByProvider = new WeakMap<Provider, Promise<unknown>>();
let concurrentByDefault = true;
let isServing = false;
let lastYield = 0;
let takeProvider: ((served: Served) => void) | undefined;

// A script can start a command, or store `fetch`, while it loads.
observeDeniedCommands();
if (Object.hasOwn(globalThis, HOSTED)) observeFetch();

/** Stops providers from reading stdin, because tests call them directly. */
export function disableServer(): void {
  Reflect.set(globalThis, TESTING, true);
}

/** Passes each new provider to `callback`, instead of serving it. */
export function interceptProviders(callback: (served: Served) => void): void {
  takeProvider = callback;
}

/** Makes providers non-concurrent by default. */
export function disableConcurrencyByDefault(): void {
  concurrentByDefault = false;
}

/**
 * Serves a provider once the script's modules have all been evaluated. During
 * schema collection, passes the provider to the collector instead.
 */
export function serveSoon(provider: Provider, options: ProviderOptions): void {
  const collect = Reflect.get(globalThis, COLLECTING);
  if (typeof collect === "function") {
    // Call synchronously: the collector identifies the module from the stack.
    collect((method: string, params: unknown) =>
      provider[dispatch](method, params, createSilentCaller())
    );
    return;
  }

  const served = { provider, options };
  if (takeProvider) {
    takeProvider(served);
    return;
  }

  const route: Router = (method, params, invoke) =>
    method === "health"
      ? describeHealth(served)
      : invoke(served, method, params);
  serveWhenLoaded(() => serve(route, options.exactIntegers));
}

/**
 * Calls `serve` once the script has finished loading, except in tests. Exits if
 * the script already serves something else.
 */
export function serveWhenLoaded(serve: () => Promise<void>): void {
  setTimeout(() => {
    if (Object.hasOwn(globalThis, TESTING)) return;

    if (isServing) {
      console.error(
        "A script can define only one provider or integration, because each reads stdin.\nhint: put each in its own file, and import shared code from a module that defines none",
      );
      Deno.exit(1);
    }

    isServing = true;
    serve();
  });
}

/** Handles requests from the host until it disconnects. */
export async function serve(
  route: Router,
  exactIntegers?: boolean,
): Promise<void> {
  if (Deno.stdin.isTerminal()) {
    console.error(
      "This is a denobridge script that expects JSON-RPC requests on stdin.\nhint: run it with `denobridge try SCRIPT`",
    );
  }

  observeFetch();
  const uncaught = new UncaughtErrors();

  // Errors must show the script's frames below those of client libraries.
  Error.stackTraceLimit = Math.max(Error.stackTraceLimit, STACK_TRACE_LIMIT);

  const { readable, writer } = await connectToHost();
  const handler = createHandler(route, uncaught, () => connection);
  const connection: Connection = new Connection(writer, handler, {
    exactIntegers,
    sendsFrames: true,
    // The host limits its own waits, and that for a lock can take any time.
    responseTimeoutSec: Infinity,
  });
  reportDeniedCommands((message, requestId) =>
    void connection.notify("commandDenied", { message, requestId })
  );

  await connection.run(readable);
  await closeConnections();
}

/**
 * Creates the handler that passes the host's requests to `route`. A connection
 * needs its handler first, so the handler looks it up later.
 */
function createHandler(
  route: Router,
  uncaught: UncaughtErrors,
  getConnection: () => Connection,
): Handler {
  let logStart: Promise<void> | undefined;

  const callProvider = async (
    { provider, options }: Served,
    method: string,
    params: unknown,
    incoming: Incoming,
  ): Promise<unknown> => {
    // A function has no permissions, so it cannot reach any account.
    const isExempt = method === "call" ||
      METHODS_WITHOUT_DIAGNOSTICS.includes(method);
    if (hasUngrantedCommand() && !isExempt) {
      return { diagnostics: [DENIED_COMMAND] };
    }

    if (options[REFUSES_LOSS] && !options.exactIntegers) {
      const diagnostics = roundingErrors(method, incoming.line);
      if (diagnostics.length > 0) return { diagnostics };
    }

    const response = await uncaught.guard(method, incoming.signal, (signal) => {
      const caller = createHostCaller(getConnection(), { ...incoming, signal });
      if (method !== "create") {
        return provider[dispatch](method, params, caller);
      }

      return withCreateGrace(
        signal,
        caller.commands.idReported,
        (delayed) =>
          provider[dispatch](method, params, { ...caller, signal: delayed }),
      );
    });
    if (METHODS_WITHOUT_DIAGNOSTICS.includes(method)) return response;

    const warnings = uncaught.takeWarnings();
    if (!options.exactIntegers) {
      warnings.push(...roundingWarnings(method, params, incoming.line));
    }

    return withWarnings(response as PlainObject, warnings);
  };

  return (method, params, incoming) => {
    if (method === "shutdown") {
      // Not awaited, because `shutDown` waits for this response.
      shutDown(getConnection());
      return {};
    }

    if (method === "health" && getChild(params, "logLevels") === true) {
      enableLevelPrefixes();
    }
    const httpLog = method === "health" && getChild(params, "httpLog");
    if (httpLog) {
      logStart ??= enableHttpLog(
        httpLog === "bodies",
        (entry) => void getConnection().notify("httpRequest", entry),
      );
    }

    const invoke: Invoke = (served, name, fields) =>
      attributeDeniedCommands(incoming.id, async () => {
        const schemas = logStart && await prepareHttpLog(logStart, served);

        try {
          return await attributeRequests(
            { requestId: incoming.id, method: name, schemas },
            () => callProvider(served, name, fields, incoming),
          );
        } catch (error) {
          // No later call could report the refusals of a failed `configure`.
          if (name === "configure") {
            noteUngrantedPrograms(error, getUngrantedPrograms());
          }
          throw error;
        }
      });
    return route(method, params, invoke, incoming);
  };
}

/** Waits until the HTTP log has started. Returns the provider's schemas if the log needs their marks. */
async function prepareHttpLog(
  logStart: Promise<void>,
  { provider }: Served,
): Promise<unknown> {
  await logStart;
  if (!logsBodies()) return undefined;

  // A provider without a schema has no marks.
  const pending = schemasByProvider.get(provider) ??
    provider[dispatch]("schema", {}, createSilentCaller()).catch(() => ({}));
  schemasByProvider.set(provider, pending);

  const schemas = await pending;
  learnSecretFields(schemas);
  return schemas;
}

/** Returns the response to `health`, which lists a provider's capabilities. */
export function describeHealth({ provider, options }: Served): PlainObject {
  return {
    ok: true,
    ...describeConcurrency(options.concurrent),
    configure: true,
    cancel: true,
    ...provider[lifecycle],
  };
}

/** Converts the `concurrent` option to the fields of a `health` response. */
function describeConcurrency(
  concurrent: boolean | undefined,
): { concurrent: boolean; exclusive?: true } {
  // Only an explicit opt-out also forbids parallel calls in other processes.
  if (concurrent === false) return { concurrent: false, exclusive: true };

  return { concurrent: concurrent ?? concurrentByDefault };
}

/** Exits after responding to all pending requests, and closing connections. */
export async function shutDown(connection: Connection): Promise<void> {
  // Yield so that the response to `shutdown` itself is queued first.
  await new Promise((resolve) => setTimeout(resolve));

  // A cancelled call that ignores its signal must not keep connections open.
  const settled = connection.settled();
  do {
    const expired = new Promise((resolve) => setTimeout(resolve, CLEANUP_MS));
    await Promise.race([settled, expired]);
  } while (connection.isAwaited());

  await closeConnections();
  await settled;
  Deno.exit(0);
}

/** Creates a caller that discards progress and never cancels. */
function createSilentCaller(): Caller {
  return {
    signal: new AbortController().signal,
    progress: () => Promise.resolve(),
  };
}

/** Creates a caller that forwards to the host, on behalf of one request. */
function createHostCaller(
  connection: Connection,
  incoming: Incoming,
): Caller & { commands: CommandHost } {
  const { id: requestId, signal } = incoming;
  const idReported = Promise.withResolvers<void>();

  return {
    signal,
    // Logs take another way to the host, so they could overtake a notification.
    async reportSecret(value) {
      await connection.request("reportSecret", { value });
    },
    lock: ([key, ...otherKeys]) =>
      connection.request("lock", {
        key,
        otherKeys: otherKeys.length > 0 ? otherKeys : undefined,
        requestId,
      }),
    reportWrite: () => connection.request("reportWrite", { requestId }),
    unlock: () => connection.request("unlock", { requestId }),
    async reportId(id) {
      await connection.notify("reportId", { id, requestId });
      idReported.resolve();
    },
    interruption: signal,
    commands: {
      log: (text, show) =>
        void connection.notify("commandOutput", { text, show, requestId }),
      stop: (pid, marker) => connection.request("stopCommand", { pid, marker }),
      idReported: idReported.promise,
    },
    progress(message) {
      if (typeof message !== "string") {
        throw new RpcError(
          code.invalidParams,
          "A progress message must be a string",
        );
      }
      const sent = connection.notify("invokeProgress", { message, requestId });
      return sent.then(yieldOccasionally);
    },
  };
}

/**
 * Lets the event loop run, unless it has just done so. A write does not, so a
 * loop that awaits only its progress would never receive its cancellation.
 */
async function yieldOccasionally(): Promise<void> {
  if (performance.now() - lastYield < YIELD_INTERVAL_MS) return;

  await new Promise((resolve) => setTimeout(resolve));
  lastYield = performance.now();
}
