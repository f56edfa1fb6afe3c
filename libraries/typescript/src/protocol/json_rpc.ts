/**
 * Bidirectional, newline-delimited JSON-RPC 2.0 over a pair of streams.
 *
 * @module
 */

import {
  findCommandOutput,
  splitChildProcessMessage,
} from "../errors/command_error.ts";
import {
  describeUngrantedPrograms,
  findHiddenDenial,
} from "../errors/denials.ts";
import { getScriptFrames } from "../errors/frames.ts";
import { lines } from "./lines.ts";
import { formatTrace, getCauses, getMessage } from "../errors/thrown.ts";
import { isUnanswered, uncertainWrites } from "../errors/unanswered.ts";
import { jsonReplacer, reviveExactInteger } from "../values/values.ts";

/** A request ID, chosen by the sender. */
export type RequestId = string | number;

/** JSON-RPC error codes. `cancelled` is from the Language Server Protocol. */
export const code = {
  parseError: -32700,
  invalidRequest: -32600,
  methodNotFound: -32601,
  invalidParams: -32602,
  internalError: -32603,
  cancelled: -32800,
} as const;

/** A JSON-RPC error. Throw it from a method to send it as the response. */
export class RpcError extends Error {
  /** A standard or custom JSON-RPC error code. */
  readonly code: number;
  /** Additional data to show to the user. */
  readonly data: unknown;

  /** Creates an error with a code, a message and optional data. */
  constructor(code: number, message: string, data?: unknown) {
    super(message);
    this.name = "RpcError";
    this.code = code;
    this.data = data;
  }

  /** Creates the error for a method that is not implemented. */
  static methodNotFound(method: string): RpcError {
    return new RpcError(code.methodNotFound, `Method not found: ${method}`);
  }
}

/** An error whose message is worth showing even if the call was cancelled. */
export class InterruptedError extends Error {}

/** The metadata of an incoming request. */
export interface Incoming {
  /** Absent for a notification. */
  readonly id: RequestId | undefined;
  /** Aborted when the caller cancels the request. */
  readonly signal: AbortSignal;
  /** The JSON text that contained the request. */
  readonly line?: string;
}

/** Handles a request. The return value or thrown error is the response. */
export type Handler = (
  method: string,
  params: unknown,
  incoming: Incoming,
) => unknown;

/** Writes the bytes of each call whole, and in the order of the calls. */
export interface Writer {
  write(bytes: Uint8Array): void | Promise<void>;
}

/** Parsing, timeout and logging options for a connection. */
export interface ConnectionOptions {
  /** Integers that a `number` cannot hold are read as `bigint`. */
  exactIntegers?: boolean;
  /**
   * The timeout for outgoing requests in seconds, or `Infinity`. Defaults to
   * 30.
   */
  responseTimeoutSec?: number;
  /** Logs each message without its payload, which may contain secrets. */
  log?: (line: string) => void;
  /** Receives each line before it is parsed. */
  onLine?: (line: string) => Promise<void>;
  /**
   * Sends the `data` of every error that has a code, not only of RPC errors.
   */
  sendsErrorData?: boolean;
  /** Adds the script's own stack frames to the `data` of its errors. */
  sendsFrames?: boolean;
  /** The cancellation method. Defaults to {@linkcode CANCEL}. */
  cancelMethod?: string;
  /** Writes a line break before each message, to end any stray output. */
  startsNewLine?: boolean;
}

/** The notification that cancels a request by its `id`. */
export const CANCEL = "$/cancelRequest";

const DEFAULT_TIMEOUT_SECONDS = 30;

const encoder = new TextEncoder();

/** An outgoing request that has no response yet. */
interface PendingRequest {
  resolve(result: unknown): void;
  reject(error: unknown): void;
  timer?: ReturnType<typeof setTimeout>;
}

/** A connection that both handles and sends requests. */
export class Connection {
  readonly #writer: Writer;
  readonly #handler: Handler;
  readonly #options: ConnectionOptions;
  readonly #pendingRequests = new Map<RequestId, PendingRequest>();
  readonly #abortControllers = new Map<RequestId, AbortController>();
  readonly #activeTasks = new Set<Promise<void>>();
  #lastId = 0;

  /** Reads nothing until {@linkcode run} or {@linkcode receive} is called. */
  constructor(
    writer: Writer,
    handler: Handler,
    options: ConnectionOptions = {},
  ) {
    this.#writer = writer;
    this.#handler = handler;
    this.#options = options;
  }

  /** Handles requests until the stream ends and all responses are sent. */
  async run(readable: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const line of lines(readable)) {
      // Keep reading, because a handler may wait for a later message.
      const task = this.receive(line);
      this.#activeTasks.add(task);
      task.finally(() => this.#activeTasks.delete(task));
    }

    await this.settled();
  }

  /** Waits for the requests received so far to complete. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#activeTasks]);
  }

  /** Returns `true` if a request is running that the peer has not cancelled. */
  isAwaited(): boolean {
    const controllers = [...this.#abortControllers.values()];
    return controllers.some(({ signal }) => !signal.aborted);
  }

  /** Processes one line, and resolves once any response is sent. */
  async receive(line: string): Promise<void> {
    await this.#options.onLine?.(line);
    if (line.trim() === "") return;

    const reviver = this.#options.exactIntegers
      ? reviveExactInteger
      : undefined;
    let message: unknown;
    try {
      message = JSON.parse(line, reviver);
    } catch (error) {
      await this.#sendError(null, code.parseError, "Parse error", `${error}`);
      return;
    }

    // An array is a batch. An empty one is rejected as an invalid request.
    if (Array.isArray(message) && message.length > 0) {
      await Promise.all(message.map((item) => this.#handleMessage(item, line)));
    } else {
      await this.#handleMessage(message, line);
    }
  }

  /**
   * Calls a method on the peer and waits for the response. Rejects if the peer
   * returns an error or the timeout expires.
   */
  async request(method: string, params?: unknown): Promise<unknown> {
    const id = ++this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const pending: PendingRequest = { resolve, reject };

    this.#pendingRequests.set(id, pending);
    pending.timer = this.#startTimeout(id, method, reject);

    await this.send({ jsonrpc: "2.0", id, method, params });
    return await promise;
  }

  /** Starts the timer that rejects a request, unless there is no timeout. */
  #startTimeout(
    id: RequestId,
    method: string,
    reject: PendingRequest["reject"],
  ): PendingRequest["timer"] {
    const seconds = this.#options.responseTimeoutSec ?? DEFAULT_TIMEOUT_SECONDS;
    if (seconds === Infinity) return undefined;

    return setTimeout(() => {
      this.#pendingRequests.delete(id);
      reject(new Error(`"${method}" timed out after ${seconds}s`));
    }, seconds * 1000);
  }

  /** Sends a notification, which has no response. */
  async notify(method: string, params?: unknown): Promise<void> {
    await this.send({ jsonrpc: "2.0", method, params });
  }

  /** Writes a message. Messages are never interleaved or reordered. */
  async send(message: Record<string, unknown>): Promise<void> {
    const line = JSON.stringify(message, jsonReplacer);
    await this.sendLine(line);
    this.#log("sent", message);
  }

  /** Writes a raw line. */
  async sendLine(line: string): Promise<void> {
    const start = this.#options.startsNewLine ? "\n" : "";
    await this.#writer.write(encoder.encode(`${start}${line}\n`));
  }

  /** Handles one request, notification or response. */
  async #handleMessage(message: unknown, line: string): Promise<void> {
    if (typeof message !== "object" || message === null) {
      await this.#sendError(null, code.invalidRequest, "Invalid request");
      return;
    }

    const fields = message as Record<string, unknown>;
    this.#log("received", fields);

    // A `null` ID counts as absent.
    const id = (fields.id ?? undefined) as RequestId | undefined;
    const isResponse = "result" in fields || "error" in fields;

    if (typeof fields.method === "string") {
      await this.#handleRequest(fields.method, fields.params, id, line);
    } else if (id !== undefined && isResponse) {
      this.#handleResponse(id, fields);
    } else {
      await this.#sendError(id ?? null, code.invalidRequest, "Invalid request");
    }
  }

  /**
   * Runs the handler and sends its response. A notification has no `id`, so it
   * gets no response and cannot be cancelled.
   */
  async #handleRequest(
    method: string,
    params: unknown,
    id: RequestId | undefined,
    line: string,
  ): Promise<void> {
    const cancelMethod = this.#options.cancelMethod ?? CANCEL;
    if (method === cancelMethod) {
      this.#cancel(params as { id?: RequestId } | undefined);
      return;
    }

    const controller = new AbortController();
    const { signal } = controller;
    if (id !== undefined) this.#abortControllers.set(id, controller);

    try {
      const incoming = { id, signal, line };
      const result = await this.#handler(method, params ?? {}, incoming);
      if (id !== undefined) {
        await this.send({ jsonrpc: "2.0", id, result: result ?? null });
      }
    } catch (error) {
      await this.#reportError(method, id, error, signal);
    } finally {
      if (id !== undefined) this.#abortControllers.delete(id);
    }
  }

  /** Aborts the signal of the request with `params.id`, if it is running. */
  #cancel(params: { id?: RequestId } | undefined): void {
    if (params?.id === undefined) return;
    this.#abortControllers.get(params.id)?.abort();
  }

  /** Sends a handler's error as the response, or logs it for a notification. */
  async #reportError(
    method: string,
    id: RequestId | undefined,
    error: unknown,
    signal: AbortSignal,
  ): Promise<void> {
    const errorObject = toErrorObject(error, signal, this.#options);
    if (id !== undefined) {
      await this.#sendErrorObject(id, errorObject);
      return;
    }

    // A peer may send notifications that this side does not implement.
    if (errorObject.code === code.methodNotFound) return;

    console.error(`"${method}" failed: ${formatTrace(error)}`);
  }

  /** Sends an error response, without its data if that is not serializable. */
  async #sendErrorObject(id: RequestId, error: ErrorObject): Promise<void> {
    try {
      await this.#sendError(id, error.code, error.message, error.data);
    } catch {
      await this.#sendError(id, error.code, error.message);
    }
  }

  /** Sends an error response. `id` is `null` if the request has no ID. */
  async #sendError(
    id: RequestId | null,
    code: number,
    message: string,
    data?: unknown,
  ): Promise<void> {
    await this.send({ jsonrpc: "2.0", id, error: { code, message, data } });
  }

  /** Settles the outgoing request that a response belongs to. */
  #handleResponse(id: RequestId, response: Record<string, unknown>): void {
    const pending = this.#pendingRequests.get(id);

    // The request may have timed out already.
    if (!pending) return;

    this.#pendingRequests.delete(id);
    clearTimeout(pending.timer);

    if (!response.error) {
      pending.resolve(response.result);
      return;
    }

    const error: Partial<ErrorObject> = response.error;
    const errorCode = error.code ?? code.internalError;
    pending.reject(new RpcError(errorCode, error.message ?? "", error.data));
  }

  /** Logs a line such as `sent lock #3`. Payloads may hold secrets. */
  #log(event: "sent" | "received", message: Record<string, unknown>): void {
    if (!this.#options.log) return;

    let line = `${event} ${message.method ?? "response"}`;
    if (message.id !== undefined) line += ` #${message.id}`;
    this.#options.log(line);
  }
}

/** The `error` of a response. */
interface ErrorObject {
  code: number;
  message: string;
  data?: unknown;
}

/** Converts a value that a handler has thrown to the `error` of a response. */
function toErrorObject(
  thrown: unknown,
  signal: AbortSignal,
  options: ConnectionOptions,
): ErrorObject {
  // A gRPC client wraps a denial in an error with its own code.
  const isDenial = findHiddenDenial(thrown) !== undefined;
  const codedError = isDenial ? undefined : toCodedError(thrown, options);
  const error = codedError ?? toInternalError(thrown, signal);

  if (!options.sendsFrames) return error;
  return withSeparateStderr(withFrames(error, thrown));
}

/** Moves a command's stderr out of the message, which integrations receive. */
function withSeparateStderr(error: ErrorObject): ErrorObject {
  const parts = splitChildProcessMessage(error.message);
  if (parts === undefined) return error;

  const { message, commandOutput } = parts;
  const data = error.data as object | undefined;
  return { ...error, message, data: { ...data, commandOutput } };
}

/**
 * Adds the script's stack frames from `thrown` to the error's `data`. An
 * `RpcError`, or an error with its own code and data, is left unchanged.
 */
function withFrames(error: ErrorObject, thrown: unknown): ErrorObject {
  const hasOwnCodeAndData = error.code !== code.internalError &&
    error.data !== undefined;
  if (hasOwnCodeAndData || thrown instanceof RpcError) return error;

  const frames = getScriptFrames(thrown);
  if (frames.length === 0) return error;

  const data = error.data as object | undefined;
  return { ...error, data: { ...data, frames } };
}

/**
 * Creates the error object for a thrown value without a code. Any error of an
 * aborted request counts as its cancellation, except an `InterruptedError`.
 */
function toInternalError(error: unknown, signal: AbortSignal): ErrorObject {
  const commandOutput = findCommandOutput(error);
  const commandData = commandOutput && { commandOutput };

  if (signal.aborted && !(error instanceof InterruptedError)) {
    return { code: code.cancelled, message: "Cancelled", data: commandData };
  }

  // The host shows the message, so the stack trace only goes to its debug log.
  if (error instanceof Error) console.debug(formatTrace(error));

  // The host suggests a grant if one of the causes is a permission error.
  const causes = getCauses(error);
  const denial = findHiddenDenial(error);
  if (denial !== undefined) causes.push(denial);
  causes.push(...describeUngrantedPrograms(error));

  let data: object | undefined = commandData;
  if (causes.length > 0) data = { causes, ...data };
  if (signal.aborted || isUnanswered(error)) {
    data = { ...data, unanswered: true };
  }
  if (uncertainWrites.has(error as object)) data = { ...data, uncertain: true };

  return { code: code.internalError, message: getMessage(error), data };
}

/**
 * Creates the error object for an error with an integer `code` and a `message`,
 * or returns `undefined` for any other value. Includes the `data` of an RPC
 * error, and that of other errors only if `sendsErrorData` is set.
 */
function toCodedError(
  error: unknown,
  { sendsErrorData }: ConnectionOptions,
): ErrorObject | undefined {
  try {
    const { code, message, data, name } = error as RpcError;
    if (!Number.isInteger(code) || typeof message !== "string") {
      return undefined;
    }

    // An aborted `fetch` throws a DOMException, whose legacy code is unrelated.
    if (error instanceof DOMException) return undefined;

    // JSON-RPC codes are negative. Other codes are usually HTTP or gRPC
    // statuses from a client library, whose `data` is not meant for the user.
    const isRpcError = code < 0 || name === "RpcError";
    const includesData = sendsErrorData || isRpcError;
    return { code, message, data: includesData ? data : undefined };
  } catch {
    // The thrown value is nullish, or one of its getters failed.
    return undefined;
  }
}
