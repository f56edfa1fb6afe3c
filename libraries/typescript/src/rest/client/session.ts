/**
 * Sends requests with credentials, redirects and retries.
 *
 * @module
 */

import type { CallContext } from "../../protocol/context.ts";
import { getScope } from "../../runtime/wait_scope.ts";
import { logsRequests } from "../../runtime/http_log.ts";
import { ensureArray, reviveExactInteger } from "../../values/values.ts";
import { type BasicAuth, Credentials, type RenewableToken } from "./auth.ts";
import { encodeBody, encodeUrl } from "./encoding.ts";
import {
  CharsetError,
  describeRequest,
  NetworkError,
  RestError,
} from "./error.ts";
import { createHeaders, HeaderError } from "./headers.ts";
import type {
  Json,
  Query,
  RequestOptions,
  RestOptions,
  RestResponse,
  RetryOptions,
} from "./options.ts";
import {
  getUncertainWrite,
  markUncertain,
  mayFollowChange,
  type UncertainWrite,
} from "./outcome.ts";
import { parseRetryAfter, RateLimit } from "./rate_limit.ts";
import { isWebPage } from "./reason.ts";
import { logRequest } from "./request_log.ts";
import { collectSecrets, redact } from "../../schema/secrets.ts";
import {
  getNetworkReason,
  type Head,
  LimitError,
  type Message,
  type Reply,
  Transport,
} from "./transport.ts";
import {
  getBackoffDelay,
  sleep,
  unlessAborted,
} from "../../runtime/waiting.ts";

const IDEMPOTENT_METHODS = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"];
const RETRIED_STATUSES = [408, 429, 502, 503, 504];
const READ_METHODS = ["GET", "HEAD"];
const REDIRECT_STATUSES = [301, 302, 303, 307, 308];
const PERMISSION_ERRORS = ["NotCapable", "PermissionDenied"];

/** The start of a full URL, such as `https://`. */
const HTTP_URL = /^https?:\/\//i;

/** The start of a message from `fetch`, which repeats the URL. */
const FETCH_ERROR_PREFIX = /^error sending request.*?\): /;

/** The end of `/api/` or `/api//`. */
const TRAILING_SLASHES = /\/+$/;

/**
 * The optional slash at the start of `/users` or `users`. Does not match an
 * empty path or a bare query such as `?page=2`.
 */
const PATH_START = /^\/?(?=[^?])/;

/** The start of `//users`. */
const REPEATED_LEADING_SLASHES = /^\/{2,}/;

const DEFAULT_ATTEMPTS = 5;
const MAX_REDIRECTS = 5;
const DEFAULT_MAX_BYTES = 64 * 2 ** 20;

// Times are in milliseconds.
const DEFAULT_DELAY = 500;
const MAX_DELAY = 30_000;
const DEFAULT_MAX_RETRY_AFTER = 300_000;
const DEFAULT_TIMEOUT = 300_000;
const TOKEN_TIMEOUT = 120_000;

/** A request with its credentials. */
interface AuthenticatedMessage {
  message: Message;
  tokens: RenewableToken[];
}

/** The state that all calls to one API share. */
export class Session {
  readonly #options: RestOptions;
  readonly #base: URL;
  readonly #transport: Transport;
  readonly #credentials: Credentials;
  readonly #rateLimit = new RateLimit();
  /** Whether this session requests the access tokens of another one. */
  #isForTokens = false;

  /** Throws if the base URL, the certificate or a credential is invalid. */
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

  /** Sets the call with which a token's connection opens. */
  setCaller(caller: Pick<CallContext, "config" | "signal">): void {
    this.#credentials.caller = caller;
  }

  /**
   * Appends a path to the base URL, and sets the parameters of the base URL and
   * of `query`. A full URL ignores the base URL, and only receives `query`.
   */
  resolveUrl(path: string | URL, query: Query = {}): URL {
    if (HTTP_URL.test(String(path))) return applyQuery(new URL(path), query);

    const { origin, pathname, searchParams } = this.#base;
    const url = new URL(origin + joinPaths(pathname, String(path)));
    const baseQuery = Object.fromEntries(searchParams);
    return applyQuery(url, { ...baseQuery, ...query });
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

    const location = new URL(response.headers.get("location")!, response.url);
    const { abortable } = options;
    const pendingResult = this.request(
      "GET",
      location,
      { abortable },
      signal,
      secrets,
    );

    const write = describeRequest(method, url);
    return await checkSeeOtherResult(pendingResult, write);
  }

  /** Encodes a request, and collects the secrets that its errors must omit. */
  #createMessage(
    method: string,
    url: URL,
    options: RequestOptions,
    clientSecrets: string[],
  ): Message {
    // An API may have its own type for JSON, such as `application/vnd.api+json`.
    const configuredHeaders = this.#getConfiguredHeaders(url);
    const jsonContentType = findContentType(configuredHeaders);
    const content = encodeBody(options, jsonContentType);

    const defaultTimeout = this.#options.timeout ?? DEFAULT_TIMEOUT;
    const timeout = options.timeout ?? defaultTimeout;

    const secrets = [
      ...clientSecrets,
      ...collectSecrets(options.body),
      ...collectSecrets(options.headers),
    ];
    return {
      ...content,
      method,
      url: encodeUrl(url, options),
      timeout,
      secrets,
      isIdempotent: options.idempotent ??
        isIdempotentByDefault(method, content.headers),
      isLogin: this.#isForTokens,
      attempt: 0,
    };
  }

  /**
   * Returns the configured headers, which only the API's own origin receives.
   */
  #getConfiguredHeaders(url: URL): Record<string, string> | undefined {
    return this.isOwnOrigin(url.origin) ? this.#options.headers : undefined;
  }

  /**
   * Posts to the OAuth2 token endpoint, and returns the response's body. Uses a
   * separate session, because this one would wait for the token to authenticate.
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
    session.#isForTokens = true;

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
    const retry = this.#options.retry ?? {};
    const {
      attempts = DEFAULT_ATTEMPTS,
      maxRetryAfter = DEFAULT_MAX_RETRY_AFTER,
    } = retry;
    const { isIdempotent } = message;

    // A failed login would fail every call that shares its connection.
    const isLogin = message.method === "POST" &&
      options.idempotent !== false && getScope()?.isOpening?.() === true;

    // Cancellation always prevents the next attempt. With `message.signal`, it
    // also interrupts the one in progress.
    if (options.abortable !== false) message.signal = signal;

    // Another origin has its own limit.
    const isOwn = this.isOwnOrigin(message.url.origin);
    const limit = isOwn ? this.#rateLimit : new RateLimit();
    const turn = limit.join(maxRetryAfter);

    let uncertainWrite: UncertainWrite | undefined;
    try {
      for (let attempt = 1;;) {
        signal?.throwIfAborted();
        await turn.wait(signal);
        message.attempt++;

        try {
          const response = await this.#sendWithRedirects(message, signal);
          limit.recordSuccess();
          return response;
        } catch (error) {
          uncertainWrite ??= getUncertainWrite(error);

          // A missing object also shows that the server accepts requests.
          const status = error instanceof RestError ? error.status : undefined;
          if (status === 404) limit.recordSuccess();
          if (!isRepeatable(message)) throw error;
          if (!this.#mayRetry(error, { isIdempotent, isLogin })) throw error;

          if (attempts <= 1) throw error;

          const delay = getRetryDelay(error, attempt, retry);

          const isLimited = status === 429;
          if (isLimited) limit.pause(delay);

          const wasOvertaken = isLimited && turn.wasOvertaken();
          if (attempt >= attempts && !wasOvertaken) throw error;

          await sleep(delay, signal);

          // The success of a concurrent request can arrive after the refusal.
          const isOvertaken = isLimited && turn.wasOvertaken();
          if (!wasOvertaken && !isOvertaken) attempt++;
        }
      }
    } catch (error) {
      // An earlier attempt may have succeeded, however the last one ended.
      if (uncertainWrite) markUncertain(error, uncertainWrite);
      throw error;
    }
  }

  /**
   * Whether to retry after an error. A request that is not idempotent is
   * repeated only if it cannot have had an effect, or is a login that got 503.
   */
  #mayRetry(
    error: unknown,
    { isIdempotent, isLogin }: { isIdempotent: boolean; isLogin: boolean },
  ): boolean {
    if (error instanceof RestError) {
      const { retry } = this.#options;
      const statuses = retry?.statuses ?? RETRIED_STATUSES;
      if (!statuses.includes(error.status)) return false;

      if (isLogin && error.status === 503) return true;

      const wasRefused = error.status < 500 && !mayFollowChange(error.status);
      return isIdempotent || wasRefused;
    }

    if (!(error instanceof NetworkError)) return false;

    // The server would present the same certificate again.
    if (error.isCertificateError) return false;

    return isIdempotent || error.neverConnected;
  }

  /** Sends a request and follows its redirects. Throws for an error status. */
  async #sendWithRedirects(
    original: Message,
    signal?: AbortSignal,
  ): Promise<RestResponse> {
    let message = original;

    for (let redirects = 0;; redirects++) {
      const reply = await this.#sendRenewingToken(message, signal);

      // A new last segment suggests another object, such as a sign-in page.
      const redirected =
        getLastSegment(message.url) !== getLastSegment(original.url);
      const response = {
        status: reply.status,
        headers: reply.headers,
        body: parseBody(reply.text),
        url: message.url,
        redirected,
      };
      if (isSuccessful(message, reply)) {
        ensureValidText(message, reply, response);
        return response;
      }

      const next = redirects < MAX_REDIRECTS && isRepeatable(message)
        ? createRedirectMessage(message, reply)
        : undefined;
      if (!next) {
        const secrets = [...this.secrets, ...message.secrets];
        const error = new RestError(message.method, response, secrets);
        recordLoss(error, message, reply);
        throw error;
      }
      message = next;
    }
  }

  /**
   * Sends a request. If the server rejects a token that can be renewed, sends it
   * once more with a new token.
   */
  async #sendRenewingToken(
    message: Message,
    signal?: AbortSignal,
  ): Promise<Reply> {
    const { reply, tokens } = await this.#sendAuthenticated(message, signal);

    const rejected = tokens.filter((token) =>
      token.renewOn.includes(reply.status)
    );
    if (rejected.length === 0) return reply;

    for (const token of rejected) token.discard();
    if (!isRepeatable(message)) return reply;

    const retried = await this.#sendAuthenticated(message, signal);
    return retried.reply;
  }

  /** Sends a request once, with the configured headers and the credentials. */
  async #sendAuthenticated(
    message: Message,
    signal?: AbortSignal,
  ): Promise<{ reply: Reply; tokens: RenewableToken[] }> {
    let authenticated: AuthenticatedMessage;
    try {
      authenticated = await this.#authenticate(message, signal);
    } catch (error) {
      if (signal?.aborted) throw signal.reason;
      if (error instanceof HeaderError) throw error;
      if (!(error instanceof TypeError)) throw error;

      // `Headers` quotes an invalid value, which may be a secret.
      throw new TypeError("A header or credential has invalid characters");
    }

    const reply = await this.#send(authenticated.message);
    return { reply, tokens: authenticated.tokens };
  }

  /**
   * Returns a copy of a request with all its headers. Only the API's own origin
   * receives the configured headers and the credentials.
   */
  async #authenticate(
    message: Message,
    signal?: AbortSignal,
  ): Promise<AuthenticatedMessage> {
    const url = new URL(message.url);
    const headers = new Headers({ accept: "application/json" });

    // Credentials override the API's headers, and the request's override both.
    const configuredHeaders = createHeaders(this.#getConfiguredHeaders(url));
    setHeaders(headers, configuredHeaders);

    let tokens: RenewableToken[] = [];
    if (this.isOwnOrigin(url.origin)) {
      tokens = await unlessAborted(
        this.#credentials.apply(url, headers),
        signal,
      );
    }
    setHeaders(headers, message.headers);

    return { message: { ...message, url, headers }, tokens };
  }

  /** Sends a request once. Records a failure that may follow a change. */
  async #send(message: Message): Promise<Reply> {
    const startedAt = performance.now();
    let head: Head | undefined;

    try {
      const reply = await this.#transport.send(message, (it) => head = it);
      head = reply;
      return reply;
    } catch (cause) {
      // A missing Deno permission is not a network error.
      if (PERMISSION_ERRORS.includes((cause as Error).name)) throw cause;

      const error = this.#explainFailure(message, cause);
      const wasSent = !(error instanceof NetworkError && error.neverConnected);
      if (wasSent) recordLoss(error, message, head);
      throw error;
    } finally {
      if (logsRequests()) {
        const sent = { message, reply: head, startedAt };
        logRequest(sent, this.#options, this.secrets);
      }
    }
  }

  /** Adds a request's method and URL to an error of the transport. */
  #explainFailure(message: Message, error: unknown): unknown {
    // The transport's own error may repeat the URL, which can hold a token.
    if (message.signal?.aborted) return message.signal.reason;

    const request = describeRequest(message.method, message.url);
    if (error instanceof LimitError) {
      return new LimitError(`${request} ${error.message}`);
    }

    const reason = getNetworkReason(error).replace(FETCH_ERROR_PREFIX, "");
    return new NetworkError(request, redact(reason, this.secrets));
  }
}

/** Throws if the body of a successful response has invalid bytes. */
function ensureValidText(
  message: Message,
  reply: Reply,
  response: RestResponse,
): void {
  const { violatedCharset } = reply;
  if (violatedCharset === undefined) return;

  const error = new CharsetError(message.method, response, violatedCharset);
  recordLoss(error, message, reply);
  throw error;
}

/**
 * Records that a write may have taken effect although it failed with `error`,
 * unless the `head` of its response shows that the server refused it.
 */
function recordLoss(error: unknown, message: Message, head?: Head): void {
  if (READ_METHODS.includes(message.method)) return;

  if (head && isSuccessful(message, head)) {
    const { status, headers } = head;
    const { url } = message;
    const response = {
      status,
      headers,
      body: undefined,
      url,
      redirected: false,
    };
    markUncertain(error, { response });
  } else if (!head || mayFollowChange(head.status)) {
    markUncertain(error, {});
  }
}

/**
 * Returns the delay after a failed attempt. Throws `error` if the server
 * requests a longer one than `maxRetryAfter`.
 */
function getRetryDelay(
  error: unknown,
  attempt: number,
  options: RetryOptions,
): number {
  const { delay = DEFAULT_DELAY, maxRetryAfter = DEFAULT_MAX_RETRY_AFTER } =
    options;

  const serverDelay = error instanceof RestError
    ? parseRetryAfter(error.headers)
    : undefined;
  if (serverDelay !== undefined && serverDelay > maxRetryAfter) {
    const seconds = Math.ceil(serverDelay / 1000);
    (error as RestError).message +=
      `\nhint: the server requires a delay of ${seconds}s. Run again later, or raise the API's \`retry.maxRetryAfter\``;
    throw error;
  }

  // The server's `Retry-After` takes precedence over the backoff.
  return serverDelay ?? getBackoffDelay(delay, attempt, MAX_DELAY);
}

/**
 * Awaits the GET that follows a write with status 303. Throws if it fails or
 * returns a web page. `write` describes the write, such as `POST https://…`.
 */
async function checkSeeOtherResult(
  pendingResult: Promise<RestResponse>,
  write: string,
): Promise<RestResponse> {
  const errorPrefix = `${write} returned status 303, but`;

  let result: RestResponse;
  try {
    result = await pendingResult;
  } catch (error) {
    if (!(error instanceof RestError)) throw error;

    // The write is done. Callers would mistake a `RestError` for its failure.
    throw new Error(`${errorPrefix} ${error.message}`);
  }

  if (isWebPage(result.body)) {
    throw new Error(`${errorPrefix} its target is a web page`);
  }
  return result;
}

/**
 * Appends a path or a query to the path of the base URL. `/v1/` and `users`
 * become `/v1/users`, and `/v1/` and `?page=2` become `/v1?page=2`.
 */
function joinPaths(base: string, path: string): string {
  const prefix = base.replace(TRAILING_SLASHES, "");
  const suffix = path.replace(PATH_START, "/");

  return `${prefix}${suffix}`.replace(REPEATED_LEADING_SLASHES, "/");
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

/** Copies the headers of `source` to `target`, replacing existing values. */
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

/** Whether the body of a request can be read again. */
function isRepeatable({ body }: Message): boolean {
  return !(body instanceof ReadableStream);
}

/** Whether the method or an `Idempotency-Key` makes a repetition harmless. */
function isIdempotentByDefault(method: string, headers: Headers): boolean {
  return IDEMPOTENT_METHODS.includes(method) || headers.has("idempotency-key");
}

/**
 * Whether a request has succeeded. A write may refer to its result with status
 * 303.
 */
function isSuccessful(
  { method }: Message,
  { status, headers }: Head,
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
    // The request's own headers may hold secrets for the original origin.
    const headers = isSameOrigin ? message.headers : new Headers();
    return { ...message, url, headers };
  }

  // A write must stay the same request to the same origin. Only 307 and 308
  // preserve its method and body.
  const keepsMethod = reply.status === 307 || reply.status === 308;
  if (!isSameOrigin || !keepsMethod) return undefined;

  return { ...message, url };
}

/** Returns the last non-empty segment of a path, in lower case. */
function getLastSegment({ pathname }: URL): string | undefined {
  const segments = pathname.toLowerCase().split("/");
  return segments.findLast((segment) => segment !== "");
}

/**
 * Parses a body as JSON, or else returns the text. A blank body is `undefined`.
 * Ignores the content type, because many servers mislabel it.
 */
function parseBody(text: string): unknown {
  if (text.trim() === "") return undefined;

  try {
    return JSON.parse(text, reviveExactInteger);
  } catch {
    return text;
  }
}
