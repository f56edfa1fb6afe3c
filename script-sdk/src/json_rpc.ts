/**
 * Bidirectional, newline-delimited JSON-RPC 2.0 over a pair of streams.
 *
 * @module
 */

import { scriptFrames } from "./frames.ts";
import { lines } from "./lines.ts";
import { causesOf, messageOf, traceOf } from "./thrown.ts";

/** A request ID, chosen by the sender. */
export type RequestId = string | number;

/** JSON-RPC error codes. `cancelled` is from the Language Server Protocol. */
export const code = {
  parseError: -32700,
  invalidRequest: -32600,
  methodNotFound: -32601,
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

/** The metadata of an incoming request. */
export interface Incoming {
  /** Absent for a notification. */
  readonly id: RequestId | undefined;
  /** Aborted when the caller cancels the request. */
  readonly signal: AbortSignal;
}

/** Handles a request. The return value or thrown error is the response. */
export type Handler = (
  method: string,
  params: unknown,
  incoming: Incoming,
) => unknown;

/** Parsing, timeout and logging options for a connection. */
export interface ConnectionOptions {
  /** Integers that a `number` cannot hold are read as `bigint`. */
  exactIntegers?: boolean;
  /** The timeout for outgoing requests in seconds, or `Infinity`. Defaults to 30. */
  responseTimeoutSec?: number;
  /** Logs each message without its payload, which may contain secrets. */
  log?: (line: string) => void;
  /** Receives each line before it is parsed. */
  onLine?: (line: string) => Promise<void>;
  /** Sends the `data` of every error that has a code, not only of RPC errors. */
  sendsErrorData?: boolean;
  /** Adds the script's own stack frames to the `data` of its errors. */
  sendsFrames?: boolean;
  /** The cancellation method. Defaults to {@linkcode CANCEL}. */
  cancelMethod?: string;
}

/** The notification that cancels a request by its `id`. */
export const CANCEL = "$/cancelRequest";

interface Waiting {
  resolve(result: unknown): void;
  reject(error: unknown): void;
  timer: ReturnType<typeof setTimeout> | undefined;
}

/** A connection that both handles and sends requests. */
export class Connection {
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  readonly #handler: Handler;
  readonly #options: ConnectionOptions;
  readonly #waiting = new Map<RequestId, Waiting>();
  readonly #running = new Map<RequestId, AbortController>();
  readonly #jobs = new Set<Promise<void>>();
  #lastId = 0;

  /** Reads nothing until {@linkcode run} or {@linkcode receive} is called. */
  constructor(
    writable: WritableStream<Uint8Array>,
    handler: Handler,
    options: ConnectionOptions = {},
  ) {
    this.#writer = writable.getWriter();
    this.#handler = handler;
    this.#options = options;
  }

  /** Handles requests until the stream ends and all responses are sent. */
  async run(readable: ReadableStream<Uint8Array>): Promise<void> {
    for await (const line of lines(readable)) {
      const job = this.receive(line);
      this.#jobs.add(job);
      job.finally(() => this.#jobs.delete(job));
    }
    await this.settled();
  }

  /** Waits for the requests received so far to complete. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#jobs]);
  }

  /** Processes one line, and resolves once any response is sent. */
  async receive(line: string): Promise<void> {
    await this.#options.onLine?.(line);
    if (line.trim() === "") return;
    let message: unknown;
    try {
      message = this.#options.exactIntegers
        ? JSON.parse(line, exactInteger)
        : JSON.parse(line);
    } catch (error) {
      return await this.#fail(null, code.parseError, "Parse error", `${error}`);
    }
    if (Array.isArray(message) && message.length > 0) {
      await Promise.all(message.map((item) => this.#take(item)));
    } else {
      await this.#take(message);
    }
  }

  /** Calls a method on the peer and waits for the response. */
  async request(method: string, params?: unknown): Promise<unknown> {
    const id = ++this.#lastId;
    const seconds = this.#options.responseTimeoutSec ?? 30;
    const answer = new Promise<unknown>((resolve, reject) => {
      const timer = seconds === Infinity ? undefined : setTimeout(() => {
        this.#waiting.delete(id);
        reject(new Error(`"${method}" timed out after ${seconds}s`));
      }, seconds * 1000);
      this.#waiting.set(id, { resolve, reject, timer });
    });
    await this.send({ jsonrpc: "2.0", id, method, params });
    return await answer;
  }

  /** Sends a notification, which has no response. */
  async notify(method: string, params?: unknown): Promise<void> {
    await this.send({ jsonrpc: "2.0", method, params });
  }

  /** Writes a message. Messages are never interleaved or reordered. */
  async send(message: Record<string, unknown>): Promise<void> {
    await this.sendLine(JSON.stringify(message, jsonValue));
    this.#log("sent", message);
  }

  /** Writes a raw line. */
  async sendLine(line: string): Promise<void> {
    await this.#writer.write(new TextEncoder().encode(line + "\n"));
  }

  async #take(message: unknown): Promise<void> {
    if (typeof message !== "object" || message === null) {
      return await this.#fail(null, code.invalidRequest, "Invalid request");
    }
    const members = message as Record<string, unknown>;
    this.#log("received", members);
    const id = members.id as RequestId | null | undefined;
    if (typeof members.method === "string") {
      await this.#call(members.method, members.params, id ?? undefined);
    } else if (id != null && ("result" in members || "error" in members)) {
      this.#settle(id, members);
    } else {
      await this.#fail(id ?? null, code.invalidRequest, "Invalid request");
    }
  }

  async #call(
    method: string,
    params: unknown,
    id: RequestId | undefined,
  ): Promise<void> {
    if (method === (this.#options.cancelMethod ?? CANCEL)) {
      const given = (params as { id?: RequestId } | undefined)?.id;
      if (given !== undefined) this.#running.get(given)?.abort();
      return;
    }
    const controller = new AbortController();
    if (id !== undefined) this.#running.set(id, controller);
    try {
      const { signal } = controller;
      const result = await this.#handler(method, params ?? {}, { id, signal });
      if (id !== undefined) {
        await this.send({ jsonrpc: "2.0", id, result: result ?? null });
      }
    } catch (error) {
      await this.#answerError(method, id, error, controller.signal.aborted);
    } finally {
      if (id !== undefined) this.#running.delete(id);
    }
  }

  async #answerError(
    method: string,
    id: RequestId | undefined,
    error: unknown,
    aborted: boolean,
  ): Promise<void> {
    let response = protocolError(error, this.#options.sendsErrorData) ??
      errorObject(error, aborted);
    if (this.#options.sendsFrames) response = withFrames(response, error);

    const { code: number, message, data } = response;
    if (id !== undefined) {
      // The data may not be serializable.
      await this.#fail(id, number, message, data)
        .catch(() => this.#fail(id, number, message));
    } else if (number !== code.methodNotFound) {
      // Notifications have no response, so log the error instead.
      console.error(`"${method}" failed: ${traceOf(error)}`);
    }
  }

  async #fail(
    id: RequestId | null,
    code: number,
    message: string,
    data?: unknown,
  ): Promise<void> {
    await this.send({ jsonrpc: "2.0", id, error: { code, message, data } });
  }

  #settle(id: RequestId, members: Record<string, unknown>): void {
    const waiting = this.#waiting.get(id);
    if (!waiting) return;
    this.#waiting.delete(id);
    clearTimeout(waiting.timer);
    const error = members.error as
      | { code?: number; message?: string; data?: unknown }
      | null
      | undefined;
    if (error) {
      const number = error.code ?? code.internalError;
      waiting.reject(new RpcError(number, error.message ?? "", error.data));
    } else {
      waiting.resolve(members.result);
    }
  }

  #log(what: string, { method, id }: Record<string, unknown>): void {
    this.#options.log?.(
      `${what} ${method ?? "response"}${id === undefined ? "" : ` #${id}`}`,
    );
  }
}

/** The `error` of a response. */
interface ErrorObject {
  code: number;
  message: string;
  data?: unknown;
}

/** Adds the location of `thrown`, unless the script chose the response. */
function withFrames(response: ErrorObject, thrown: unknown): ErrorObject {
  const isException = response.code === code.internalError ||
    response.data === undefined;
  if (!isException || thrown instanceof RpcError) return response;

  const frames = scriptFrames(thrown);
  if (frames.length === 0) return response;

  return { ...response, data: { ...response.data as object, frames } };
}

/** The error object for a thrown value without a code. */
function errorObject(error: unknown, aborted: boolean): ErrorObject {
  if (aborted) return { code: code.cancelled, message: "Cancelled" };
  // The host shows the message, so the stack trace only goes to its debug log.
  if (error instanceof Error) console.debug(traceOf(error));
  const causes = causesOf(error);
  const data = causes.length > 0 ? { causes } : undefined;
  return { code: code.internalError, message: messageOf(error), data };
}

/** Any error with an integer code and a message keeps both. */
function protocolError(
  error: unknown,
  sendsData = false,
): ErrorObject | undefined {
  try {
    const { code, message, data, name } = error as RpcError;
    // An aborted `fetch` throws a DOMException, whose legacy code is unrelated.
    if (error instanceof DOMException || !Number.isInteger(code)) return;
    if (typeof message !== "string") return;
    // With an HTTP or gRPC status as its code, the data belongs to a client.
    const isRpc = sendsData || code < 0 || name === "RpcError";
    return { code, message, data: isRpc ? data : undefined };
  } catch {
    return undefined;
  }
}

// Since ES2025, but not yet among TypeScript's declarations everywhere.
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

/** Writes a `bigint` as a number, a `Set` as an array and a `Map` as an object. */
export function jsonValue(_: string, value: unknown): unknown {
  if (value instanceof Set) return [...value];
  if (value instanceof Map) return Object.fromEntries(value);
  return typeof value === "bigint" ? rawJSON(value.toString()) : value;
}

/** Reads an integer that a `number` cannot hold as a `bigint`. */
export function exactInteger(
  this: unknown,
  _: string,
  value: unknown,
  context?: { source?: string },
): unknown {
  const source = context?.source;
  if (typeof value !== "number" || Number.isSafeInteger(value)) return value;
  return source !== undefined && /^-?\d+$/.test(source)
    ? BigInt(source)
    : value;
}
