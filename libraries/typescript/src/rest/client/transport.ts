/**
 * Sends one HTTP request, trusting an additional certificate.
 *
 * @module
 */

import { isLogged } from "../../runtime/observed_fetch.ts";
import { type DecodedText, decodeText } from "./charset.ts";

/** A longer delay would make a timer fire at once. */
const MAX_TIMER_DELAY = 2 ** 31 - 1;

/** A request. Unless its body is a stream, it can be sent several times. */
export interface Message {
  method: string;
  url: URL;
  headers: Headers;
  body?: Blob | ReadableStream | Uint8Array<ArrayBuffer> | string;
  signal?: AbortSignal;
  /** The timeout in milliseconds, including the response's body. */
  timeout: number;
  /** The values to redact from errors, besides the credentials. */
  secrets: string[];
  /** Whether a repetition is harmless. */
  isIdempotent: boolean;
  /** Whether the request or its response holds credentials that are not known yet. */
  isLogin?: boolean;
  /** The number of this attempt, from 1. */
  attempt: number;
}

/** The part of a response that precedes its body. */
export interface Head {
  status: number;
  headers: Headers;
}

/** A complete response. */
export interface Reply extends Head, DecodedText {}

/** Receives the head of a response, whose body may still fail to arrive. */
type HeadListener = (head: Head) => void;

/** A request that exceeded a limit. Repeating it would not help. */
export class LimitError extends Error {}

/** The connections of one API. */
export class Transport {
  readonly #certificate: string | undefined;
  readonly #client: Deno.HttpClient | undefined;
  /** The origins whose certificate `fetch` rejects for being an authority. */
  readonly #selfSignedOrigins = new Set<string>();
  readonly #maxBytes: number;

  /**
   * Trusts `certificate` in addition to the default authorities, and limits
   * response bodies to `maxBytes`. Throws if the certificate is not PEM.
   */
  constructor(certificate: string | undefined, maxBytes: number) {
    this.#maxBytes = maxBytes;
    if (!certificate) return;

    if (!certificate.includes("-----BEGIN CERTIFICATE-----")) {
      throw new Error(
        "The CA certificate is not in PEM format\nhint: pass the file's content, not its path",
      );
    }

    this.#certificate = certificate;
    this.#client = Deno.createHttpClient({ caCerts: [certificate] });
  }

  /**
   * Sends a request without following redirects. Throws a `LimitError` if it
   * times out or its response is too large.
   */
  async send(message: Message, onHead: HeadListener): Promise<Reply> {
    const { signal, timeout } = message;
    const timeoutController = new AbortController();
    const delay = Math.min(timeout, MAX_TIMER_DELAY);
    const timer = setTimeout(() => timeoutController.abort(), delay);

    try {
      const combinedSignal = signal
        ? AbortSignal.any([signal, timeoutController.signal])
        : timeoutController.signal;
      const body = await this.#bufferBody(message, combinedSignal);
      const limited = { ...message, body, signal: combinedSignal };
      return await this.#sendWithFetch(limited, onHead);
    } catch (error) {
      if (!timeoutController.signal.aborted) throw error;

      const seconds = timeout / 1000;
      throw new LimitError(
        `timed out after ${seconds}s. The server may still carry out the request\nhint: raise the API's \`timeout\``,
      );
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Converts a `Blob` to bytes. Also converts a stream with a declared length,
   * which `fetch` would drop. With a certificate, converts any stream, because
   * `fetch` would consume it before the fallback to Node.
   */
  async #bufferBody(
    { body, headers }: Message,
    signal: AbortSignal,
  ): Promise<Message["body"]> {
    if (body instanceof Blob) return new Uint8Array(await body.arrayBuffer());
    if (!(body instanceof ReadableStream)) return body;
    if (!this.#certificate && !headers.has("content-length")) return body;

    const stream = body.pipeThrough(new TransformStream(), { signal });
    return new Uint8Array(await new Response(stream).arrayBuffer());
  }

  /** Reads a body. Throws a {@linkcode LimitError} if it is too large. */
  async #readBody(
    head: Head,
    chunks: AsyncIterable<Uint8Array> | null,
  ): Promise<Reply> {
    const received: Uint8Array[] = [];
    let size = 0;

    for await (const chunk of chunks ?? []) {
      size += chunk.length;
      if (size > this.#maxBytes) {
        throw new LimitError(
          `returned more than ${this.#maxBytes} bytes\nhint: raise the API's \`maxResponseBytes\``,
        );
      }
      received.push(chunk);
    }

    const bytes = concatenate(received, size);
    return { ...head, ...decodeText(bytes, head.headers) };
  }

  /**
   * Sends a request with `fetch`. If `fetch` rejects a self-signed certificate,
   * uses Node for this request and all later ones to the same origin.
   */
  async #sendWithFetch(message: Message, onHead: HeadListener): Promise<Reply> {
    const { url, method, headers, body, signal } = message;
    if (this.#selfSignedOrigins.has(url.origin)) {
      return await this.#sendWithNode(message, onHead);
    }

    // `fetch` repeats any request if a connection breaks that it has used before.
    const caCerts = this.#certificate ? [this.#certificate] : [];
    const ownClient = message.isIdempotent
      ? undefined
      : Deno.createHttpClient({ caCerts });

    try {
      const init = {
        method,
        headers,
        body,
        signal,
        redirect: "manual" as const,
        client: ownClient ?? this.#client,
        [isLogged]: true,
      };
      const response = await fetch(url, init);
      const head = { status: response.status, headers: response.headers };
      onHead(head);
      return await this.#readBody(head, response.body);
    } catch (error) {
      // Node can only accept the server's certificate if it is configured.
      if (!this.#certificate || !isSelfSignedError(error)) throw error;

      this.#selfSignedOrigins.add(url.origin);
      return await this.#sendWithNode(message, onHead);
    } finally {
      ownClient?.close();
    }
  }

  /**
   * Sends a request with Node's TLS client, which accepts a trusted authority
   * as the server's own certificate.
   */
  async #sendWithNode(
    { method, url, headers, body, signal, isIdempotent }: Message,
    onHead: HeadListener,
  ): Promise<Reply> {
    const { request } = await import("node:https");

    // Node sends no length by itself for the body of a DELETE.
    const bytes = typeof body === "string"
      ? new TextEncoder().encode(body)
      : body as Uint8Array | undefined;
    const length = bytes && { "content-length": String(bytes.length) };

    // Without `rejectUnauthorized`, Node reads it from the environment.
    const options = {
      method,
      signal,
      headers: {
        "user-agent": navigator.userAgent,
        ...Object.fromEntries(headers),
        ...length,
      },
      ca: this.#certificate,
      rejectUnauthorized: true,
      // Like `fetch`, Deno's version of this client repeats a request on a reused connection.
      agent: isIdempotent ? undefined : false,
    };

    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    const outgoing = request(url, options, (response) => {
      const status = response.statusCode!;
      const head = { status, headers: toHeaders(response.headers) };
      onHead(head);
      this.#readBody(head, response).then(resolve, reject);
    });
    outgoing.on("error", reject);
    outgoing.end(bytes);

    return await promise;
  }
}

/**
 * Whether `fetch` has rejected a server's certificate for being marked as an
 * authority, as those from `openssl req -x509` are. Only the message shows it.
 */
function isSelfSignedError(error: unknown): boolean {
  return getNetworkReason(error).includes("CaUsedAsEndEntity");
}

/** Joins chunks that have `size` bytes in total. */
function concatenate(chunks: Uint8Array[], size: number): Uint8Array {
  const bytes = new Uint8Array(size);

  let offset = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, offset);
    offset += chunk.length;
  }

  return bytes;
}

/** Converts Node's response headers. Repeated values are joined by commas. */
function toHeaders(nodeHeaders: Record<string, unknown>): Headers {
  const headers = new Headers();
  for (const [name, value] of Object.entries(nodeHeaders)) {
    headers.append(name, String(value));
  }
  return headers;
}

/**
 * Returns the message of a network error. Some Deno versions put it in the
 * error's `cause`.
 */
export function getNetworkReason(error: unknown): string {
  const { message, cause } = error as Error;
  return cause instanceof Error ? cause.message : String(message);
}
