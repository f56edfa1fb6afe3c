/**
 * The REST client.
 *
 * @module
 */

import type { ProviderConfig } from "../../config.ts";
import type { CallContext } from "../../protocol/context.ts";
import { getChild } from "../../values/values.ts";
import { acceptInvalidText, describeRequest, RestError } from "./error.ts";
import type {
  Json,
  ListingOptions,
  Paging,
  PollOptions,
  Query,
  RequestOptions,
  RestOptions,
  RestResponse,
} from "./options.ts";
import { iterateItems, type Listing } from "./paging.ts";
import { isWebPage } from "./reason.ts";
import { collectStrings } from "../../schema/secrets.ts";
import { Session } from "./session.ts";
import { splitProblems } from "../../errors/known_options.ts";
import { getApiWarnings } from "./api_warnings.ts";
import {
  getBackoffDelay,
  sleep,
  unlessAborted,
} from "../../runtime/waiting.ts";

const MAX_POLL_INTERVAL = 10_000;

/** The statuses with which a server or a proxy rejects credentials. */
const AUTH_STATUSES = [401, 403, 407];

const sessionsByOptions = new WeakMap<RestOptions, Session>();
const secretsByClient = new WeakMap<RestClient, string[]>();
const pendingVerifications = new WeakMap<Session, Promise<void>>();
const signalsByClient = new WeakMap<RestClient, AbortSignal | undefined>();
const verifiedClients = new WeakSet<RestClient>();
const configureByApi = new WeakMap<
  Api,
  (config: ProviderConfig) => RestOptions
>();

/** Returns the client for one call of a script. */
export type Api<TBody = Json> = (
  context: Pick<CallContext, "config" | "signal">,
) => RestClient<TBody>;

/**
 * The body of a response from an API that sets `unwrap`, such as `{ data: Json }`.
 * To read another field of the body, pass a type to the client's method.
 */
export type Envelope<TPath extends string> = string extends TPath ? Json
  : TPath extends `${infer TField}.${infer TRest}`
    ? Record<TField, Envelope<TRest>>
  : Record<TPath, Json>;

/**
 * Defines an API from the provider's settings. Its clients share connections
 * and tokens.
 *
 * ```ts ignore
 * import { defineApi } from "@denobridge/script-sdk/rest";
 *
 * // `denobridge.json` declares `url`, and `token` with `x-sensitive` and `x-env`.
 * export const api = defineApi(({ url, sensitive }) => ({
 *   baseUrl: url,
 *   auth: { token: sensitive.token },
 *   verifyPath: "/user",
 * }));
 * ```
 */
export function defineApi<const TUnwrap extends string = string>(
  configure: (config: ProviderConfig) => RestOptions & { unwrap?: TUnwrap },
): Api<Envelope<TUnwrap>> {
  let cached: { config: ProviderConfig; options: RestOptions } | undefined;

  function api(context: Parameters<Api>[0] & Partial<CallContext>): RestClient {
    const { config, signal, writeOnly, warn } = context;
    if (!cached || cached.config !== config) {
      cached = { config, options: configure(config) };
      warnAboutOptions(api, cached.options, warn);
    }

    const client = new RestClient(cached.options, signal);
    getSession(client).setCaller(context);

    const sensitiveConfig = getChild(config, "sensitive");
    addSecrets(client, collectStrings([sensitiveConfig, writeOnly]));
    return client;
  }

  configureByApi.set(api, configure);
  return api;
}

/**
 * Warns about unknown options. Skips an API that has default options, because
 * the response to `schema` has already reported them.
 */
function warnAboutOptions(
  api: Api,
  options: RestOptions,
  warn: CallContext["warn"] | undefined,
): void {
  const warnings = Object.values(splitProblems(getApiWarnings(options))).flat();
  if (warnings.length === 0) return;

  const isAlreadyReported = Boolean(tryGetDefaultOptions(api));
  if (!isAlreadyReported) warn?.("Unknown option", warnings.join("\n"));
}

/**
 * Returns an API's options for an empty provider configuration, or `undefined`
 * if the function passed to `defineApi` throws for it.
 */
export function tryGetDefaultOptions(api: Api): RestOptions | undefined {
  return tryConfigure(api, { sensitive: {} });
}

/**
 * Like {@linkcode tryGetDefaultOptions}, but gives each setting a placeholder if
 * the function needs one, as `url.replace(…)` does.
 */
export function tryGetSampleOptions(api: Api): RestOptions | undefined {
  const settings: object = new Proxy({}, {
    get: (_, name) => name === "sensitive" ? settings : "https://api.invalid",
  });
  return tryGetDefaultOptions(api) ?? tryConfigure(api, settings);
}

function tryConfigure(api: Api, config: unknown): RestOptions | undefined {
  try {
    return configureByApi.get(api)?.(config as ProviderConfig);
  } catch {
    return undefined;
  }
}

/**
 * Returns the values that a client redacts from its errors. They start as a
 * copy of its session's credentials.
 */
export function getSecrets(client: RestClient): string[] {
  const existing = secretsByClient.get(client);
  if (existing) return existing;

  const session = sessionsByOptions.get(client.options);
  const secrets = session ? [...session.secrets] : [];
  secretsByClient.set(client, secrets);
  return secrets;
}

/** Adds values that a client redacts from its errors. */
export function addSecrets(client: RestClient, secrets: string[]): void {
  secretsByClient.set(client, [...getSecrets(client), ...secrets]);
}

/** Describes the requests for the pages of a collection. */
export function createListing(
  client: RestClient,
  path: string,
  options: ListingOptions,
): Listing {
  const defaultPaging: Paging = client.options.paging ?? { style: "link" };
  const { method = "GET", paging = defaultPaging, query, ...requestOptions } =
    options;
  const pageOptions = createPageOptions(method, requestOptions);

  /** Requests a page that an earlier page has linked to. */
  function requestUrl(url: URL): Promise<RestResponse> {
    const session = sessionsByOptions.get(client.options);
    const collectionOrigin = session?.resolveUrl(path).origin;

    // Another origin receives neither the headers nor the body.
    if (url.origin !== collectionOrigin) return client.request("GET", url);

    return client.request(method, url, pageOptions);
  }

  /** Requests a page by its URL, or by its paging parameters. */
  function request(page: URL | Query): Promise<RestResponse> {
    if (page instanceof URL) return requestUrl(page);

    if (sendsPagingInBody(method, paging)) {
      const body = { ...pageOptions.body, ...page };
      return client.request(method, path, { ...pageOptions, query, body });
    }

    const pageQuery = { ...query, ...page };
    return client.request(method, path, { ...pageOptions, query: pageQuery });
  }

  return { method, paging, request, unwrap: client.options.unwrap };
}

/** Returns the options that the requests for all pages share. */
function createPageOptions(
  method: string,
  options: RequestOptions,
): RequestOptions & { body?: object } {
  // A POST always sends an object. Other methods omit a `null` body.
  const defaultBody = isPost(method) ? {} : undefined;
  const body = options.body ?? defaultBody;

  // Listing changes nothing, so even a POST can be retried.
  return { idempotent: true, ...options, body };
}

/** Whether the paging parameters go in the body instead of the query. */
function sendsPagingInBody(method: string, paging: Paging): boolean {
  if (paging.in) return paging.in === "body";
  return isPost(method);
}

/** Whether `method` is POST, in any case. */
function isPost(method: string): boolean {
  return method.toUpperCase() === "POST";
}

/** The default of `isNotFound`: status 404 (Not Found) or 410 (Gone). */
function hasNotFoundStatus({ status }: RestError): boolean {
  return status === 404 || status === 410;
}

/** Requests the API's `verifyPath`, if it is set. Throws unless it succeeds. */
export async function verifyCredentials(api: RestClient): Promise<void> {
  const { verifyPath } = api.options;
  if (!verifyPath) return;

  // Concurrent calls share a request, so no call's signal applies to it. A later
  // call must not rely on its result.
  const session = getSession(api);
  const client = new RestClient(api.options);
  addSecrets(client, getSecrets(api));

  const pending = pendingVerifications.get(session) ??
    ensureReachable(client, verifyPath).finally(() =>
      pendingVerifications.delete(session)
    );
  pendingVerifications.set(session, pending);

  await unlessAborted(pending, signalsByClient.get(api));
  verifiedClients.add(api);
}

/** Like {@linkcode verifyCredentials}, unless the client's call has already done that. */
export async function verifyCredentialsOnce(api: RestClient): Promise<void> {
  if (!verifiedClients.has(api)) await verifyCredentials(api);
}

/**
 * Requests a path. Throws if the request fails, is redirected or returns a web
 * page.
 */
export async function ensureReachable(
  api: RestClient,
  path: string,
): Promise<void> {
  const response = await api.request("GET", path).catch(acceptInvalidText);
  ensureFromApi(response);
}

/** Throws if the response to a GET is a web page, or about another path. */
export function ensureFromApi({ body, redirected, url }: RestResponse): void {
  const request = describeRequest("GET", url);

  // A server may send an anonymous user to a sign-in page with status 200.
  if (isWebPage(body)) throw new Error(`${request} returned a web page`);
  if (redirected) throw new Error(`${request} is the target of a redirect`);
}

/**
 * Returns a client for the same call that does not request the API's
 * `verifyPath`. Both share their connections and tokens.
 */
export function withoutVerifyPath(
  client: RestClient,
  signal: AbortSignal,
): RestClient {
  if (!client.options.verifyPath) return client;

  const options = { ...client.options, verifyPath: undefined };
  sessionsByOptions.set(options, getSession(client));

  return copyClient(client, options, signal);
}

/** Returns a client for the same call whose requests only `signal` aborts. */
export function withSignal(
  client: RestClient,
  signal?: AbortSignal,
): RestClient {
  return copyClient(client, client.options, signal);
}

function copyClient(
  client: RestClient,
  options: RestOptions,
  signal?: AbortSignal,
): RestClient {
  const copy = new RestClient(options, signal);
  secretsByClient.set(copy, getSecrets(client));
  return copy;
}

/** Returns the state that a client shares with the other calls to its API. */
export function getSession(client: RestClient): Session {
  return sessionsByOptions.get(client.options)!;
}

/**
 * A client for a JSON API. A status other than 2xx throws a {@linkcode RestError}.
 *
 * A path can also be a full URL. GET follows redirects. Other methods follow
 * 303 with a GET, and 307 and 308 within the same origin.
 *
 * Responses are decoded in their declared charset, or else as UTF-8. Invalid
 * bytes are an error, but a resource's refresh only warns and keeps the stored
 * values, and a delete ignores them.
 *
 * ```ts
 * import { RestClient } from "@denobridge/script-sdk/rest";
 *
 * const client = new RestClient({ baseUrl: "https://api.example.org/v1" });
 * await client.post("/labels", { name: "bug" });
 *
 * for await (const label of client.list("/labels")) {
 *   console.log(label.name);
 * }
 * ```
 */
export class RestClient<TBody = Json> {
  /** The API's options. */
  readonly options: RestOptions;
  readonly #session: Session;
  readonly #signal: AbortSignal | undefined;

  /** Creates a client. `signal` cancels all requests and waits. */
  constructor(options: RestOptions, signal?: AbortSignal) {
    this.options = options;
    this.#session = sessionsByOptions.get(options) ?? new Session(options);
    this.#signal = signal;
    sessionsByOptions.set(options, this.#session);
    signalsByClient.set(this, signal);
  }

  /** Sends a request, and returns the status and headers too. */
  async request<T = TBody>(
    method: string,
    path: string | URL,
    options: RequestOptions = {},
  ): Promise<RestResponse<NoInfer<T>>> {
    const url = this.#session.resolveUrl(path, options.query);
    return await this.#session.request(
      method.toUpperCase(),
      url,
      options,
      this.#signal,
      getSecrets(this),
    );
  }

  /** Sends GET and returns the body. */
  async get<T = TBody>(
    path: string | URL,
    options?: RequestOptions,
  ): Promise<NoInfer<T>> {
    const response = await this.request<T>("GET", path, options);
    return response.body;
  }

  /** Sends POST and returns the body. */
  async post<T = TBody>(
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<NoInfer<T>> {
    const response = await this.request<T>("POST", path, { ...options, body });
    return response.body;
  }

  /** Sends PUT and returns the body. */
  async put<T = TBody>(
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<NoInfer<T>> {
    const response = await this.request<T>("PUT", path, { ...options, body });
    return response.body;
  }

  /** Sends PATCH and returns the body. */
  async patch<T = TBody>(
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<NoInfer<T>> {
    const response = await this.request<T>("PATCH", path, { ...options, body });
    return response.body;
  }

  /** Sends DELETE. A missing object counts as deleted. */
  async delete(path: string, options?: RequestOptions): Promise<void> {
    const request = this.request("DELETE", path, options);
    await this.unlessMissing(request.catch(acceptInvalidText));
  }

  /** Like `get`, but returns `null` if the object is missing. */
  find<T = TBody>(
    path: string | URL,
    options?: RequestOptions,
  ): Promise<NoInfer<T> | null> {
    return this.unlessMissing(this.get<T>(path, options));
  }

  /**
   * Returns `null` if `request` fails because its object is missing. Throws
   * instead if the request for `verifyPath` fails too.
   */
  async unlessMissing<T>(request: Promise<T>): Promise<T | null> {
    try {
      return await request;
    } catch (error) {
      const isMissing = error instanceof RestError &&
        this.#isMissingError(error);
      if (!isMissing) throw this.#explainForbidden(error);

      // Some APIs respond to invalid credentials as if the object were missing.
      await verifyCredentials(this).catch((cause) => {
        throw new Error(
          `${error.message}, but the credentials or the base URL may be wrong: ${cause.message}\n` +
            "hint: if both are right, set `verifyPath` to a path that this API has",
        );
      });
      return null;
    }
  }

  /** Yields the items of all pages of a collection. */
  list<T = Json>(
    path: string,
    options: ListingOptions = {},
  ): AsyncGenerator<T> {
    const listing = createListing(this, path, options);
    return iterateItems(listing);
  }

  /**
   * Repeats `source` until `isDone` accepts its result, and throws on timeout.
   * A path or URL is read with `find`. To stop at a failed state, throw from
   * `isDone`.
   */
  async poll<T = TBody>(
    source: string | URL | (() => Promise<T | null>),
    isDone: (value: T | null) => unknown,
    { interval = 250, timeout = 1_200_000 }: PollOptions = {},
  ): Promise<NoInfer<T> | null> {
    const deadline = Date.now() + timeout;
    const read = typeof source === "function"
      ? source
      : () => this.find<T>(source);

    for (let attempt = 1;; attempt++) {
      const value = await read();
      if (await isDone(value)) return value;

      const remaining = deadline - Date.now();
      if (remaining <= 0) {
        const name = this.#describeSource(source);
        throw new Error(
          `Timed out after ${timeout / 1000}s while polling ${name}`,
        );
      }

      const delay = getBackoffDelay(interval, attempt, MAX_POLL_INTERVAL);
      await sleep(Math.min(delay, remaining), this.#signal);
    }
  }

  /** Names the source of `poll` for its timeout error. */
  #describeSource(source: string | URL | (() => unknown)): string {
    if (typeof source === "function") return "the object";
    return describeRequest("GET", this.#session.resolveUrl(source));
  }

  /** Adds a hint to an error with status 403 that `isNotFound` accepts. */
  #explainForbidden(error: unknown): unknown {
    if (!(error instanceof RestError) || error.status !== 403) return error;

    const hint =
      "\nhint: status 403 never counts as missing, even with `isNotFound`. Check the credentials. If the API returns 403 for a missing object, catch the error in a `read` function and return `null`";
    try {
      const isAccepted = this.options.isNotFound?.(error);
      if (isAccepted && !error.message.endsWith(hint)) error.message += hint;
    } catch {
      // The function may not expect the body of this response.
    }
    return error;
  }

  /** Whether an error shows that the requested object does not exist. */
  #isMissingError(error: RestError): boolean {
    // Rejected credentials and a redirect to another path, such as a sign-in
    // page, reveal nothing about the object.
    if (AUTH_STATUSES.includes(error.status) || error.redirected) return false;

    // Another origin received no credentials, so it may hide the object.
    if (!this.#session.isOwnOrigin(error.origin)) return false;

    const { isNotFound = hasNotFoundStatus } = this.options;
    return isNotFound(error);
  }
}
