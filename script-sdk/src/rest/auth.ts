/**
 * Adds credentials to requests.
 *
 * @module
 */

import type { Json, RequestOptions } from "./options.ts";

/** A bearer token or an API key. */
export interface TokenAuth {
  /** The token. */
  token: string | undefined;
  /** The word before the token. Defaults to `Bearer`, or to none with `header`. */
  scheme?: string;
  /** The header. Defaults to `Authorization`. */
  header?: string;
  /** A query parameter to use instead of a header. */
  query?: string;
}

/** HTTP basic authentication. */
export interface BasicAuth {
  /** The user name. */
  username: string | undefined;
  /** The password, which may be empty. */
  password: string | undefined;
}

/** The OAuth2 client credentials grant. */
export interface OAuth2Auth {
  /** The token endpoint. A path is appended to the API's base URL. */
  tokenUrl: string;
  /** The client ID. */
  clientId: string | undefined;
  /** The client secret. */
  clientSecret: string | undefined;
  /** More parameters of the token request, such as `scope` or `audience`. */
  parameters?: Record<string, string>;
  /** Sends the client's credentials in the body instead of as basic authentication. */
  credentialsInBody?: boolean;
}

/** The credentials for an API. */
export type Auth = TokenAuth | BasicAuth | OAuth2Auth;

/** Sends a request to the token endpoint, and returns the body. */
export type TokenRequest = (
  url: string,
  auth: BasicAuth | undefined,
  options: RequestOptions,
) => Promise<Json>;

interface AccessToken {
  value: string;
  renewAt: number;
}

/** The credentials of one API, shared by all calls in a process. */
export class Credentials {
  /** The values to redact from errors. */
  readonly secrets: string[] = [];
  readonly #auth: Auth | undefined;
  readonly #request: TokenRequest;
  #token: Promise<AccessToken> | undefined;

  /** Fails if a credential is missing: many APIs hide objects from anonymous users. */
  constructor(auth: Auth | undefined, request: TokenRequest) {
    this.#auth = auth;
    this.#request = request;
    const required: Record<string, string | undefined> = !auth
      ? {}
      : "tokenUrl" in auth
      ? { clientId: auth.clientId, clientSecret: auth.clientSecret }
      : "username" in auth
      ? { username: auth.username }
      : { token: auth.token };
    for (const [name, value] of Object.entries(required)) {
      if (!value?.trim()) {
        throw new Error(
          `The API's ${name} is not set\nhint: set it in the provider configuration`,
        );
      }
    }
    const { token, clientSecret, password } = { ...auth } as Record<
      string,
      string | undefined
    >;
    this.secrets.push(
      ...[token?.trim(), clientSecret, password].filter((it): it is string =>
        Boolean(it)
      ),
    );
  }

  /**
   * Authenticates a request. For an access token, returns a function that
   * discards it, so that the next request gets a new one.
   */
  async apply(url: URL, headers: Headers): Promise<(() => void) | undefined> {
    const auth = this.#auth;
    if (!auth) return;
    if ("tokenUrl" in auth) {
      let used = this.#accessToken(auth);
      const discard = (): void => {
        if (this.#token === used) this.#token = undefined;
      };
      if ((await used).renewAt < Date.now()) {
        discard();
        used = this.#accessToken(auth);
      }
      headers.set("authorization", `Bearer ${(await used).value}`);
      return discard;
    }
    if ("username" in auth) {
      const bytes = new TextEncoder().encode(
        `${auth.username}:${auth.password ?? ""}`,
      );
      const encoded = btoa(String.fromCharCode(...bytes));
      if (!this.secrets.includes(encoded)) this.secrets.push(encoded);
      headers.set("authorization", `Basic ${encoded}`);
    } else if (auth.query) {
      url.searchParams.set(auth.query, auth.token!.trim());
    } else {
      const scheme = auth.scheme ?? (auth.header ? "" : "Bearer");
      headers.set(
        auth.header ?? "authorization",
        `${scheme} ${auth.token!.trim()}`,
      );
    }
  }

  #accessToken(auth: OAuth2Auth): Promise<AccessToken> {
    return this.#token ??= this.#requestToken(auth).catch((cause) => {
      this.#token = undefined;
      // The status of the token endpoint must not pass for that of an object.
      throw new Error(`Failed to get an OAuth2 token: ${cause.message}`);
    });
  }

  async #requestToken(auth: OAuth2Auth): Promise<AccessToken> {
    const body = new URLSearchParams({
      grant_type: "client_credentials",
      ...auth.parameters,
    });
    const [username, password] = [auth.clientId!, auth.clientSecret!].map(
      encodeURIComponent,
    );
    if (auth.credentialsInBody) {
      body.set("client_id", auth.clientId!);
      body.set("client_secret", auth.clientSecret!);
    }
    const basic = auth.credentialsInBody ? undefined : { username, password };
    const response = await this.#request(auth.tokenUrl, basic, {
      body,
      idempotent: true,
    });
    const value = response?.access_token;
    if (typeof value !== "string" || !value) {
      throw new Error("the response has no access_token");
    }
    this.secrets.push(value);
    const lifetime = 1000 * Number(response.expires_in ?? Infinity);
    return { value, renewAt: Date.now() + 0.9 * lifetime };
  }
}
