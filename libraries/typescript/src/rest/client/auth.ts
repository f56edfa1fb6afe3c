/**
 * Adds credentials to requests.
 *
 * @module
 */

import {
  type Connection,
  getSession,
  isConnection,
  reopen,
} from "../../connection/connection.ts";
import { type CallContext, reportSecret } from "../../protocol/context.ts";
import { NetworkError, RestError } from "./error.ts";
import { setHeader } from "./headers.ts";
import type { Json, RequestOptions } from "./options.ts";
import { LimitError } from "./transport.ts";

/** A bearer token or an API key. */
export interface TokenAuth {
  /** The token. */
  token: string | undefined;
  /**
   * The word before the token. Defaults to `Bearer`, or to none with `header`.
   */
  scheme?: string;
  /** The header. Defaults to `Authorization`. */
  header?: string;
  /** A query parameter to use instead of a header. */
  query?: string;
  /** A cookie to use instead of a header. */
  cookie?: string;
}

/**
 * A token from a login. It is renewed when the server rejects it.
 *
 * The connection closes and opens once for all waiting calls, and each request
 * is repeated once. If the login fails with a network error, 429 or 5xx during
 * a renewal, the next call tries again. The token is redacted from errors and
 * logs.
 */
export interface ConnectionAuth extends Omit<TokenAuth, "token"> {
  /** A connection whose `open` returns the token. */
  token: Connection<string>;
  /** The statuses that renew the token. Defaults to `[401]`. */
  renewOn?: readonly number[];
}

/** HTTP basic authentication. */
export interface BasicAuth {
  /** The user name. */
  username: string | undefined;
  /** The password, which may be empty. */
  password: string | undefined;
}

/**
 * The OAuth2 client credentials grant.
 *
 * The token is renewed when it expires or is rejected.
 */
export interface OAuth2Auth {
  /** The token endpoint. A path is appended to the API's base URL. */
  tokenUrl: string;
  /** The client ID. */
  clientId: string | undefined;
  /** The client secret. */
  clientSecret: string | undefined;
  /** More parameters of the token request, such as `scope` or `audience`. */
  parameters?: Record<string, string>;
  /**
   * Sends the client's credentials in the body instead of as basic
   * authentication.
   */
  credentialsInBody?: boolean;
}

/** The credentials for an API. */
export type Auth = TokenAuth | ConnectionAuth | BasicAuth | OAuth2Auth;

/** Sends a request to the token endpoint, and returns the body. */
export type TokenRequest = (
  url: string,
  auth: BasicAuth | undefined,
  options: RequestOptions,
) => Promise<Json>;

/** A token that was sent with a request, and that can be renewed. */
export interface RenewableToken {
  /** The statuses with which the server rejects the token. */
  renewOn: readonly number[];
  /** Makes the next request get a new token. */
  discard(): void;
}

const DEFAULT_RENEW_ON = [401];

/** The fraction of its lifetime after which an access token is renewed. */
const RENEWAL_POINT = 0.9;

interface AccessToken {
  value: string;
  renewAt: number;
}

/** The credentials of one API, shared by all calls in a process. */
export class Credentials {
  /** The values to redact from errors. */
  readonly secrets: string[] = [];
  /** The latest call that uses the API, which can open a connection. */
  caller: Pick<CallContext, "config" | "signal"> | undefined;
  readonly #auths: Auth[];
  readonly #request: TokenRequest;
  #token: Promise<AccessToken> | undefined;

  /**
   * Throws if a credential is missing. Many APIs hide objects from anonymous
   * users, so the objects would look deleted.
   */
  constructor(auth: Auth | Auth[] | undefined, request: TokenRequest) {
    this.#auths = auth ? [auth].flat() : [];
    this.#request = request;

    for (const credential of this.#auths) {
      ensureComplete(credential);
      if (!usesConnection(credential)) {
        this.addSecrets(getSecretValues(credential));
      }
    }
    ensureDistinctTargets(this.#auths);
  }

  /** Adds values to redact from errors. */
  addSecrets(secrets: readonly string[]): void {
    this.secrets.push(...secrets);
  }

  /** Authenticates a request, and returns the tokens that can be renewed. */
  async apply(url: URL, headers: Headers): Promise<RenewableToken[]> {
    const tokens: RenewableToken[] = [];

    for (const auth of this.#auths) {
      if ("tokenUrl" in auth) {
        const discard = await this.#applyOAuth2(auth, headers);
        tokens.push({ renewOn: DEFAULT_RENEW_ON, discard });
      } else if ("username" in auth) {
        this.#applyBasic(auth, headers);
      } else if (usesConnection(auth)) {
        const discard = await this.#applyConnection(auth, url, headers);
        tokens.push({ renewOn: auth.renewOn ?? DEFAULT_RENEW_ON, discard });
      } else {
        applyToken(auth, url, headers);
      }
    }

    return tokens;
  }

  /** Adds a connection's token, and returns a function that reopens it. */
  async #applyConnection(
    auth: ConnectionAuth,
    url: URL,
    headers: Headers,
  ): Promise<() => void> {
    const caller = this.caller as CallContext | undefined;
    if (caller === undefined) {
      throw new Error(
        "A connection can only be the token of an API from `defineApi`\nhint: await the connection, and pass the token",
      );
    }

    const session = getSession(auth.token, caller);
    const token = await session.client.catch(rethrowLoginError);
    if (typeof token !== "string" || token.trim() === "") {
      throw new Error("The API's connection did not return a token");
    }

    const secret = token.trim();
    if (!this.secrets.includes(secret)) {
      this.secrets.push(secret);
      await caller[reportSecret]?.(secret);
    }

    applyToken({ ...auth, token }, url, headers);
    return () => reopen(auth.token, session, isTemporary);
  }

  /**
   * Adds the access token to `headers`, and renews it first if it is about to
   * expire. Returns a function that discards the token.
   */
  async #applyOAuth2(auth: OAuth2Auth, headers: Headers): Promise<() => void> {
    let tokenPromise = this.#getAccessToken(auth);

    const { renewAt } = await tokenPromise;
    if (renewAt < Date.now()) {
      this.#discard(tokenPromise);
      tokenPromise = this.#getAccessToken(auth);
    }

    const { value } = await tokenPromise;
    setHeader(headers, "authorization", `Bearer ${value}`);
    return () => this.#discard(tokenPromise);
  }

  /** Adds basic authentication to `headers`, and redacts it from errors. */
  #applyBasic(auth: BasicAuth, headers: Headers): void {
    // `btoa` only accepts Latin-1, so convert the string to UTF-8 bytes first.
    const credentials = `${auth.username}:${auth.password ?? ""}`;
    const bytes = new TextEncoder().encode(credentials);
    const encoded = btoa(String.fromCharCode(...bytes));

    if (!this.secrets.includes(encoded)) this.secrets.push(encoded);
    headers.set("authorization", `Basic ${encoded}`);
  }

  /** Discards an access token, unless another call has replaced it already. */
  #discard(token: Promise<AccessToken>): void {
    if (this.#token === token) this.#token = undefined;
  }

  /** Returns the cached access token. Concurrent calls share one request. */
  #getAccessToken(auth: OAuth2Auth): Promise<AccessToken> {
    this.#token ??= this.#requestToken(auth).catch((cause) => {
      this.#token = undefined;

      // Throw a plain error. A `RestError` with status 404 from the token
      // endpoint would make the requested object look deleted.
      throw new Error(`Failed to get an OAuth2 token: ${cause.message}`);
    });

    return this.#token;
  }

  /** Requests a new access token. One without `expires_in` never expires. */
  async #requestToken(auth: OAuth2Auth): Promise<AccessToken> {
    const { body, basicAuth } = buildTokenRequest(auth);
    const options = { body, idempotent: true };
    const response = await this.#request(auth.tokenUrl, basicAuth, options);

    const value = response?.access_token;
    if (typeof value !== "string" || value === "") {
      throw new Error("the response has no access_token");
    }
    this.secrets.push(value);

    const lifetimeSeconds = Number(response.expires_in ?? Infinity);
    const lifetimeMs = lifetimeSeconds * 1000;
    const renewAt = Date.now() + RENEWAL_POINT * lifetimeMs;
    return { value, renewAt };
  }
}

/** Returns `true` if a connection supplies the token. */
function usesConnection(auth: Auth): auth is ConnectionAuth {
  return "token" in auth && isConnection(auth.token);
}

/** Whether a login has failed for a reason other than its credentials. */
function isTemporary(error: unknown): boolean {
  if (error instanceof RestError) {
    return error.status === 429 || error.status >= 500;
  }
  return error instanceof NetworkError || error instanceof LimitError;
}

/**
 * Throws a plain error for a failed login. Otherwise, status 404 would make the
 * requested object look deleted, and a network error would repeat the request.
 */
function rethrowLoginError(error: unknown): never {
  if (error instanceof RestError || error instanceof NetworkError) {
    throw new Error(`Failed to log in: ${error.message}`);
  }

  // The session reports a `TypeError` as an invalid header.
  if (error instanceof TypeError) {
    throw new Error(`Failed to log in: ${error.message}`, {
      cause: error.cause,
    });
  }
  throw error;
}

/** Throws if a credential that the scheme requires is missing or blank. */
function ensureComplete(auth: Auth): void {
  if ("tokenUrl" in auth) {
    ensureSet("clientId", auth.clientId);
    ensureSet("clientSecret", auth.clientSecret);
  } else if ("username" in auth) {
    ensureSet("username", auth.username);
  } else if (!usesConnection(auth)) {
    ensureSet("token", auth.token);
  }
}

/** Throws if the credential `name` is missing or blank. */
function ensureSet(name: string, value: string | undefined): void {
  if (typeof value === "function") {
    throw new TypeError(
      `The API's ${name} is a function, but not a connection\nhint: only a token can be a connection. Import \`connection\` and \`defineApi\` from one copy of the library`,
    );
  }
  if (value?.trim()) return;

  throw new Error(
    `The API's ${name} is not set\nhint: set it in the provider configuration`,
  );
}

/** Throws if one credential would overwrite another in a request. */
function ensureDistinctTargets(auths: Auth[]): void {
  const targets = auths.map(describeTarget);
  const shared = targets.find((target, index) =>
    targets.indexOf(target) !== index
  );
  if (shared === undefined) return;

  throw new Error(
    `Several credentials in \`auth\` use the ${shared}\nhint: keep one of them, or set another \`header\``,
  );
}

/** Names the part of a request that holds a credential. */
function describeTarget(auth: Auth): string {
  const { query, cookie, header = "authorization" } = auth as Partial<
    TokenAuth
  >;
  if (query) return `query parameter "${query}"`;
  if (cookie) return `cookie "${cookie}"`;

  return `header "${header.toLowerCase()}"`;
}

/** Returns the token, client secret and password that are set. */
function getSecretValues(
  auth: Partial<TokenAuth & BasicAuth & OAuth2Auth>,
): string[] {
  const values = [auth.token?.trim(), auth.clientSecret, auth.password];
  return values.filter((value): value is string => Boolean(value));
}

/** Adds a token to the query, the cookies or a header. */
function applyToken(auth: TokenAuth, url: URL, headers: Headers): void {
  const token = auth.token!.trim();
  if (auth.query) {
    url.searchParams.set(auth.query, token);
    return;
  }

  if (auth.cookie) {
    const cookie = `${auth.cookie}=${token}`;
    const others = headers.get("cookie");
    setHeader(headers, "cookie", others ? `${others}; ${cookie}` : cookie);
    return;
  }

  const defaultScheme = auth.header ? "" : "Bearer";
  const scheme = auth.scheme ?? defaultScheme;
  const header = auth.header ?? "authorization";
  setHeader(headers, header, `${scheme} ${token}`);
}

/** Builds the body of a token request, and its basic authentication if any. */
function buildTokenRequest(
  auth: OAuth2Auth,
): { body: URLSearchParams; basicAuth?: BasicAuth } {
  const { clientId = "", clientSecret = "" } = auth;
  const body = new URLSearchParams({
    grant_type: "client_credentials",
    ...auth.parameters,
  });

  if (auth.credentialsInBody) {
    body.set("client_id", clientId);
    body.set("client_secret", clientSecret);
    return { body };
  }

  // RFC 6749, section 2.3.1, requires both values to be URL-encoded.
  const username = encodeURIComponent(clientId);
  const password = encodeURIComponent(clientSecret);
  return { body, basicAuth: { username, password } };
}
