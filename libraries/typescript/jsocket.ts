/**
 * Bidirectional JSON-RPC over a pair of streams, for scripts that communicate
 * with their own subprocesses. Providers do not need this module.
 *
 * @module
 */

import { Connection, type Handler, RpcError } from "./src/protocol/json_rpc.ts";

/** A stream that can be read and closed, such as `Deno.stdin`. */
export interface CloseableReadable {
  /** The bytes received from the peer. */
  readable: ReadableStream<Uint8Array<ArrayBuffer>>;
  /** Closes the stream. */
  close(): void;
}

/** A stream that can be written, such as `Deno.stdout`. */
export interface Writeable {
  /** The bytes sent to the peer. */
  writable: WritableStream<Uint8Array<ArrayBufferLike>>;
}

/** Logging and timeout options for a socket. */
export interface JSocketOptions {
  /** Writes the method and id of each message to standard error. */
  debugLogging: boolean;
  /** The response timeout in seconds. Defaults to 30. */
  responseTimeoutSec?: number;
}

/** @internal */
// deno-lint-ignore no-explicit-any
type AnyFunction = (...args: any[]) => any;

/** Methods by name; each takes the `params` of a call. */
export type SocketMethods = Record<string, AnyFunction>;

/** @internal */
type Parameter<T> = T extends AnyFunction ? Parameters<T>[0] : never;

/** @internal */
type Returned<T> = T extends AnyFunction ? Awaited<ReturnType<T>> : never;

/** A call for {@linkcode SocketClient.batch}. */
export interface BatchCall<Methods> {
  /** The method to call. */
  method: keyof Methods & string;
  /** The method's parameters. */
  params?: unknown;
  /** Whether to send a notification, which has no response. */
  notification?: boolean;
}

/** The result of one call in a batch. */
export type BatchResult =
  | { status: "fulfilled"; value: unknown }
  | { status: "rejected"; reason: unknown };

/** Sends requests to the peer. */
export class SocketClient<Methods> {
  readonly #connection: Connection;

  /** Creates a client for a connection. */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Calls a method and waits for the response. */
  async request<Name extends keyof Methods & string>(
    method: Name,
    params?: Parameter<Methods[Name]>,
  ): Promise<Returned<Methods[Name]>> {
    const result = await this.#connection.request(method, params);
    return result as Returned<Methods[Name]>;
  }

  /** Sends a notification, which has no response. */
  async notify<Name extends keyof Methods & string>(
    method: Name,
    params?: Parameter<Methods[Name]>,
  ): Promise<void> {
    await this.#connection.notify(method, params);
  }

  /** Sends calls concurrently. Returns one result per request, in order. */
  async batch(...calls: BatchCall<Methods>[]): Promise<BatchResult[]> {
    const results: Promise<unknown>[] = [];

    for (const { method, params, notification } of calls) {
      if (notification) {
        await this.#connection.notify(method, params);
      } else {
        results.push(this.#connection.request(method, params));
      }
    }

    return await Promise.allSettled(results);
  }
}

/** Handles requests from the peer. */
export class SocketServer<Methods> {
  readonly #methods: Record<string, AnyFunction>;

  /** Creates a server with the given methods. */
  constructor(methods: Methods) {
    this.#methods = methods as Record<string, AnyFunction>;
  }

  /** Dispatches a request to its method. */
  async call(method: string, params: unknown): Promise<unknown> {
    if (!Object.hasOwn(this.#methods, method)) {
      throw RpcError.methodNotFound(method);
    }
    return await this.#methods[method](params);
  }

  /** Adds or replaces a method. */
  setMethod(name: string, method: AnyFunction): void {
    this.#methods[name] = method;
  }
}

/** A callback that receives each line. It may be asynchronous. */
export type LineListener = (line: string) => Promise<void> | void;

/**
 * Creates a socket and infers the types of its server methods.
 *
 * ```ts
 * import { createJSocket } from "@denobridge/script-sdk/jsocket";
 *
 * type Remote = { add(params: { a: number; b: number }): Promise<number> };
 *
 * const child = new Deno.Command("calculator", { stdin: "piped", stdout: "piped" }).spawn();
 * const reader = { readable: child.stdout, close: () => child.kill() };
 * await using socket = createJSocket<Remote>(reader, { writable: child.stdin })(() => ({}));
 * console.log(await socket.client.request("add", { a: 1, b: 2 }));
 * ```
 */
export function createJSocket<ClientMethods>(
  reader: CloseableReadable,
  writer: Writeable,
  options?: JSocketOptions,
): <ServerMethods>(
  serverMethods: (client: SocketClient<ClientMethods>) => ServerMethods,
) => JSocket<ClientMethods, ServerMethods> {
  return (serverMethods) => new JSocket(reader, writer, serverMethods, options);
}

/** A JSON-RPC client and server that share a pair of streams. */
export class JSocket<ClientMethods, ServerMethods> implements AsyncDisposable {
  /** Sends requests to the peer. */
  readonly client: SocketClient<ClientMethods>;
  /** Handles requests from the peer. */
  readonly server: SocketServer<ServerMethods>;
  /** The options passed to the constructor. */
  readonly options: JSocketOptions | undefined;

  readonly #connection: Connection;
  readonly #reader: CloseableReadable;
  readonly #listeners = new Set<LineListener>();
  readonly #finished: Promise<void>;

  /** Creates a socket and starts reading immediately. */
  constructor(
    reader: CloseableReadable,
    writer: Writeable,
    serverMethods: (client: SocketClient<ClientMethods>) => ServerMethods,
    options?: JSocketOptions,
  ) {
    this.options = options;
    this.#reader = reader;

    const handler: Handler = (method, params) =>
      this.server.call(method, params);
    this.#connection = new Connection(writer.writable.getWriter(), handler, {
      sendsErrorData: true,
      responseTimeoutSec: options?.responseTimeoutSec,
      log: options?.debugLogging ? (line) => console.error(line) : undefined,
      onLine: (line) => this.#notifyListeners(line),
    });

    this.client = new SocketClient(this.#connection);
    this.server = new SocketServer(serverMethods(this.client));

    // Closing the stream during a read is the normal way to stop.
    this.#finished = this.#connection.run(reader.readable);
    this.#finished.catch(() => {});
  }

  /** Adds a listener for incoming lines. Returns a function that removes it. */
  Rx(listener: LineListener, signal?: AbortSignal): () => void {
    const removeListener = (): void => {
      this.#listeners.delete(listener);
    };

    this.#listeners.add(listener);
    signal?.addEventListener("abort", removeListener, { once: true });
    return removeListener;
  }

  /** Writes a raw line. */
  async Tx(line: string): Promise<void> {
    await this.#connection.sendLine(line);
  }

  /** Stops reading and waits for the calls that are still running. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#reader.close();
    await this.#finished.catch(() => {});
    await this.#connection.settled();
  }

  async #notifyListeners(line: string): Promise<void> {
    const listeners = [...this.#listeners];
    await Promise.all(listeners.map((listener) => listener(line)));
  }
}
