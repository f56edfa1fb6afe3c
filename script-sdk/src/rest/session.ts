/**
 * Sends requests with credentials, redirects and retries.
 *
 * @module
 */

import { jsonReplacer, reviveExactInteger } from "../json_rpc.ts";
import { ensureArray } from "../values.ts";
import { type BasicAuth, Credentials } from "./auth.ts";
import { describeRequest, RestError } from "./error.ts";
import type {
  Json,
  Query,
  RequestOptions,
  RestOptions,
  RestResponse,
} from "./options.ts";
import { isWebPage } from "./reason.ts";
import { collectSecrets, redact } from "./secrets.ts";
import {
  getNetworkReason,
  LimitError,
  type Message,
  type Reply,
  Transport,
} from "./transport.ts";
import {
  getBackoffDelay,
  parseRetryAfter,
  sleep,
  unlessAborted,
} from "./waiting.ts";

const IDEMPOTENT_METHODS = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"];
const RETRIED_STATUSES = [408, 429, 502, 503, 504];
const READ_METHODS = ["GET", "HEAD"];
const REDIRECT_STATUSES = [301, 302, 303, 307, 308];
const PERMISSION_ERRORS = ["NotCapable", "PermissionDenied"];
const HTTP_URL = /^https?:\/\//i;

/** The start of a message from `fetch`, which repeats the URL. */
const FETCH_ERROR_PREFIX = /^error sending request.*?\): /;

const MAX_REDIRECTS = 5;
const MAX_DELAY = 30_000;
const DEFAULT_TIMEOUT = 300_000;
const DEFAULT_MAX_BYTES = 64 * 2 ** 20;
const TOKEN_TIMEOUT = 120_000;

/** A request that received no complete response. */
class NetworkError extends Error {
  override name = "NetworkError";
}

/** The state that all calls to one API share. */
export class Session {
  readonly #options: RestOptions;
  readonly #base: URL;
  readonly #transport: Transport;
  readonly #credentials: Credentials;

  constructor(options: RestOptions) {
    const { baseUrl, caCertificate, maxResponseBytes = DEFAULT_MAX_BYTES } =
      options;
    if (!HTTP_URL.test(baseUrl) || !URL.canParse(baseUrl)) {
      throw new Error("The API's base URL must start with http:// or https://");
    }

    this.#options = options;
    this.#base = new URL(baseUrl);
    this.#transport = new Transport(caCertificate, maxResponseBytes);

    this.#credentials = new Credentials(
      options.auth,
      this.#requestToken.bind(this),
    );
    this.#credentials.addSecrets(collectSecrets(options.headers));
  }

  /** The credentials, for redaction. */
  get secrets(): readonly string[] {
    return this.#credentials.secrets;
  }

  /** Resolves a path below the base URL. A full URL is used as it is. */
  resolveUrl(path: string | URL, query: Query = {}): URL {
    if (HTTP_URL.test(String(path))) return applyQuery(new URL(path), query);

    const { origin, pathname, searchParams } = this.#base;
    const url = new URL(origin + joinPaths(pathname, String(path)));
    return applyQuery(url, { ...Object.fromEntries(searchParams), ...query });
  }

  /** Whether a URL's origin receives the credentials. */
  isOwnOrigin(origin: string): boolean {
    return origin === this.#base.origin;
  }

  /**
   * Sends a request, and fetches the result that a write refers to with status
   * 303. `secrets` are redacted from errors, like the credentials.
   */
  async request(
    method: string,
    url: URL,
    options: RequestOptions,
    signal?: AbortSignal,
    secrets: string[] = [],
  ): Promise<RestResponse> {
    const message = this.#createMessage(method, url, options, secrets);
    const response = await this.#sendWithRetries(message, options, signal);

    const followsSeeOther = response.status === 303 &&
      options.followSeeOther !== false;
    if (!followsSeeOther) return response;

    // The write is done, so a later error must neither repeat it nor be mistaken
    // for its status.
    const location = new URL(response.headers.get("location")!, response.url);
    const errorPrefix = `${
      describeRequest(method, url)
    } returned status 303, but`;
    const { abortable } = options;

    let target: RestResponse;
    try {
      target = await this.request(
        "GET",
        location,
        { abortable },
        signal,
        secrets,
      );
    } catch (error) {
      if (error instanceof RestError) {
        throw new Error(`${errorPrefix} ${error.message}`);
      }
      throw error;
    }

    if (isWebPage(target.body)) {
      throw new Error(`${errorPrefix} its target is a web page`);
    }
    return target;
  }

  #createMessage(
    method: string,
    url: URL,
    options: RequestOptions,
    clientSecrets: string[],
  ): Message {
    const configuredHeaders = this.#getConfiguredHeaders(url);
    const jsonType = findContentType(configuredHeaders);
    const content = encodeBody(options, jsonType);

    const defaultTimeout = this.#options.timeout ?? DEFAULT_TIMEOUT;
    const timeout = options.timeout ?? defaultTimeout;

    const secrets = [
      ...clientSecrets,
      ...collectSecrets(options.body),
      ...collectSecrets(options.headers),
    ];
    return { ...content, method, url, timeout, secrets };
  }

  /**
   * Returns the configured headers, which only the API's own origin receives.
   */
  #getConfiguredHeaders(url: URL): Record<string, string> | undefined {
    return this.isOwnOrigin(url.origin) ? this.#options.headers : undefined;
  }

  /**
   * Requests an access token in a session of its own, with other credentials.
   */
  async #requestToken(
    path: string,
    auth: BasicAuth | undefined,
    options: RequestOptions,
  ): Promise<Json> {
    const url = this.resolveUrl(path);
    const { caCertificate, retry, timeout, maxResponseBytes } = this.#options;
    const session = new Session({
      baseUrl: url.origin,
      auth,
      caCertificate,
      retry,
      timeout,
      maxResponseBytes,
    });
    session.#credentials.addSecrets(this.secrets);

    // Other calls may wait for this token, so no call's signal applies.
    const signal = AbortSignal.timeout(TOKEN_TIMEOUT);
    const response = await session.request("POST", url, options, signal);
    return response.body;
  }

  /** Sends a request until it succeeds or may not be repeated. */
  async #sendWithRetries(
    message: Message,
    options: RequestOptions,
    signal?: AbortSignal,
  ): Promise<RestResponse> {
    const { attempts = 5, delay = 500, maxRetryAfter = 300_000 } =
      this.#options.retry ?? {};
    const isIdempotent = options.idempotent ?? isIdempotentByDefault(message);
    if (options.abortable !== false) message.signal = signal;

    for (let attempt = 1;; attempt++) {
      signal?.throwIfAborted();

      try {
        return await this.#sendWithRedirects(message, signal);
      } catch (error) {
        if (attempt >= attempts) throw error;
        if (!this.#mayRetry(error, isIdempotent)) throw error;

        // The server's `Retry-After` takes precedence over the backoff.
        const serverDelay = error instanceof RestError
          ? parseRetryAfter(error.headers)
          : undefined;
        if ((serverDelay ?? 0) > maxRetryAfter) throw error;

        const pause = serverDelay ?? getBackoffDelay(delay, attempt, MAX_DELAY);
        await sleep(pause, signal);
      }
    }
  }

  /**
   * Whether to retry after an error. A request that is not idempotent is
   * repeated only if it cannot have had an effect.
   */
  #mayRetry(error: unknown, isIdempotent: boolean): boolean {
    if (error instanceof RestError) {
      const statuses = this.#options.retry?.statuses ?? RETRIED_STATUSES;
      if (!statuses.includes(error.status)) return false;
      return isIdempotent || error.status < 500;
    }

    if (!(error instanceof NetworkError)) return false;
    if (/certificate/i.test(error.message)) return false;

    const neverConnected = /\(Connect\)|ECONNREFUSED/.test(error.message);
    return isIdempotent || neverConnected;
  }

  /** Sends a request and follows its redirects. Throws for an error status. */
  async #sendWithRedirects(
    first: Message,
    signal?: AbortSignal,
  ): Promise<RestResponse> {
    let message = first;

    for (let redirects = 0;; redirects++) {
      const reply = await this.#sendRenewingToken(message, signal);
      const response = {
        status: reply.status,
        headers: reply.headers,
        body: parseBody(reply.text),
        url: message.url,
        redirected: getLastSegment(message.url) !== getLastSegment(first.url),
      };
      if (isSuccessful(message, reply)) return response;

      const next = redirects < MAX_REDIRECTS
        ? createRedirectMessage(message, reply)
        : undefined;
      if (!next) {
        const secrets = [...this.secrets, ...message.secrets];
        throw new RestError(message.method, response, secrets);
      }
      message = next;
    }
  }

  /**
   * Sends a request, and again with a new access token if the server rejects
   * one.
   */
  async #sendRenewingToken(
    message: Message,
    signal?: AbortSignal,
  ): Promise<Reply> {
    const { reply, discardToken } = await this.#sendAuthenticated(
      message,
      signal,
    );
    if (reply.status !== 401 || !discardToken) return reply;

    discardToken();
    const retried = await this.#sendAuthenticated(message, signal);
    return retried.reply;
  }

  /** Sends a request once, with the configured headers and the credentials. */
  async #sendAuthenticated(
    message: Message,
    signal?: AbortSignal,
  ): Promise<{ reply: Reply; discardToken?: () => void }> {
    const url = new URL(message.url);
    const headers = new Headers({ accept: "application/json" });

    try {
      // Credentials override the API's headers, and the request's override both.
      const configuredHeaders = new Headers(this.#getConfiguredHeaders(url));
      setHeaders(headers, configuredHeaders);

      let discardToken: (() => void) | undefined;
      if (this.isOwnOrigin(url.origin)) {
        const applied = this.#credentials.apply(url, headers);
        discardToken = await unlessAborted(applied, signal);
      }
      setHeaders(headers, message.headers);

      const reply = await this.#send({ ...message, url, headers }, signal);
      return { reply, discardToken };
    } catch (error) {
      // `Headers` quotes an invalid value.
      if (error instanceof TypeError) {
        throw new TypeError("A header or credential has invalid characters");
      }
      throw error;
    }
  }

  /** Sends a request as it is, and names it in any error of the transport. */
  async #send(message: Message, signal?: AbortSignal): Promise<Reply> {
    try {
      return await this.#transport.send(message);
    } catch (error) {
      if (signal?.aborted) throw error;
      if (PERMISSION_ERRORS.includes((error as Error).name)) throw error;

      const name = describeRequest(message.method, message.url);
      if (error instanceof LimitError) {
        throw new LimitError(`${name} ${error.message}`);
      }

      const reason = getNetworkReason(error).replace(FETCH_ERROR_PREFIX, "");
      throw new NetworkError(
        `${name} failed: ${redact(reason, this.secrets)}`,
      );
    }
  }
}

/** Appends a path or a query to the path of the base URL. */
function joinPaths(base: string, path: string): string {
  // Join with exactly one slash, unless `path` is empty or only a query.
  const prefix = base.replace(/\/+$/, "");
  const suffix = path.replace(/^\/?(?=[^?])/, "/");

  return `${prefix}${suffix}`.replace(/^\/{2,}/, "/");
}

/** Replaces the given query parameters in `url`, and returns it. */
function applyQuery(url: URL, query: Query | null): URL {
  for (const [name, values] of Object.entries(query ?? {})) {
    if (values === undefined) continue;

    url.searchParams.delete(name);
    for (const value of ensureArray(values)) {
      url.searchParams.append(name, String(value));
    }
  }

  return url;
}

function setHeaders(target: Headers, source: Headers): void {
  for (const [name, value] of source) target.set(name, value);
}

/** Returns the `Content-Type` in `headers`, whatever the case of its name. */
function findContentType(
  headers: Record<string, string> | undefined,
): string | undefined {
  for (const [name, value] of Object.entries(headers ?? {})) {
    if (name.toLowerCase() === "content-type") return value;
  }
  return undefined;
}

function isIdempotentByDefault({ method, headers }: Message): boolean {
  return IDEMPOTENT_METHODS.includes(method) || headers.has("idempotency-key");
}

/**
 * Whether a request has succeeded. A write may refer to its result with status
 * 303.
 */
function isSuccessful(
  { method }: Message,
  { status, headers }: Reply,
): boolean {
  if (status >= 200 && status < 300) return true;

  const isWrite = !READ_METHODS.includes(method);
  return isWrite && status === 303 && headers.has("location");
}

/** Returns the request that follows a redirect, if it is safe to send. */
function createRedirectMessage(
  message: Message,
  reply: Reply,
): Message | undefined {
  const location = reply.headers.get("location");
  if (!location || !REDIRECT_STATUSES.includes(reply.status)) return undefined;

  const url = new URL(location, message.url);
  const isSameOrigin = url.origin === message.url.origin;

  if (READ_METHODS.includes(message.method)) {
    const headers = isSameOrigin ? message.headers : new Headers();
    return { ...message, url, headers };
  }

  // A write follows a redirect only if it stays the same request to the same origin.
  const keepsMethod = reply.status === 307 || reply.status === 308;
  return isSameOrigin && keepsMethod ? { ...message, url } : undefined;
}

function getLastSegment({ pathname }: URL): string | undefined {
  const segments = pathname.toLowerCase().split("/");
  return segments.findLast((segment) => segment !== "");
}

/**
 * Serializes the body of a request, and sets its content type unless it has
 * one.
 */
function encodeBody(
  options: RequestOptions,
  jsonType = "application/json",
): Pick<Message, "headers" | "body"> {
  const headers = new Headers(options.headers);
  if (options.body === undefined) return { headers };

  let type = jsonType;
  let body: Message["body"];
  if (options.body instanceof Uint8Array) {
    type = "application/octet-stream";
    body = new Uint8Array(options.body);
  } else if (options.body instanceof URLSearchParams) {
    type = "application/x-www-form-urlencoded";
    body = options.body.toString();
  } else {
    body = JSON.stringify(options.body, jsonReplacer);
  }

  if (!headers.has("content-type")) headers.set("content-type", type);
  return { headers, body };
}

/**
 * Parses a body as JSON if possible. Many servers mislabel its content type.
 */
function parseBody(text: string): unknown {
  if (text.trim() === "") return undefined;

  try {
    return JSON.parse(text, reviveExactInteger);
  } catch {
    return text;
  }
}
