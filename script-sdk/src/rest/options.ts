/**
 * The options and results of the REST client.
 *
 * @module
 */

import type { Auth } from "./auth.ts";
import type { RestError } from "./error.ts";

/** A JSON value whose type the API defines. */
// deno-lint-ignore no-explicit-any
export type Json = any;

/** Query parameters. An array repeats its name, and `undefined` is omitted. */
export type Query = Record<string, QueryValue | QueryValue[] | undefined>;

/** The value of a query parameter. */
export type QueryValue = string | number | bigint | boolean;

/** How to reach an API, and its conventions. */
export interface RestOptions {
  /**
   * The URL that paths are appended to. Only its origin receives credentials.
   */
  baseUrl: string;
  /** The credentials, which are all sent. An empty one is an error. */
  auth?: Auth | Auth[];
  /** Headers for every request to the API's origin. */
  headers?: Record<string, string>;
  /** A private authority's or a self-signed certificate, in PEM format. */
  caCertificate?: string;
  /** When and how often to repeat a request. */
  retry?: RetryOptions;
  /**
   * How long one request may take, in milliseconds. Defaults to five minutes.
   */
  timeout?: number;
  /** The size limit of a response. Defaults to 64 MiB. */
  maxResponseBytes?: number;
  /**
   * How long reads may lag behind a write, in milliseconds. Defaults to 3
   * seconds, or 10 for a new object. If it is set above 0, every create of a
   * readable resource waits for its object.
   */
  lag?: number;
  /**
   * With `false`, the changes of all resources of this API run one at a time.
   */
  concurrentWrites?: boolean;
  /** How collections are split into pages. Defaults to `Link` headers. */
  paging?: Paging;
  /**
   * Whether an error means that the object is missing. Defaults to 404 and 410.
   * Status 401, 403 or 407 never does, because it may reject the credentials.
   */
  isNotFound?: (error: RestError) => boolean;
  /**
   * A path that only succeeds with valid credentials, such as `/user`. It is
   * requested before an object counts as missing.
   */
  verifyPath?: string;
  /**
   * How a `RestResource` spells field names. By default, they are unchanged.
   */
  naming?: "snake_case" | "kebab-case" | "PascalCase";
  /** The field in which responses wrap an object, such as `data`. */
  unwrap?: string;
}

/** Limits for retries. Times are in milliseconds. */
export interface RetryOptions {
  /** The maximum number of attempts. Defaults to 5. */
  attempts?: number;
  /** The first delay, which doubles up to 30 seconds. Defaults to 500. */
  delay?: number;
  /** A longer `Retry-After` fails the request. Defaults to five minutes. */
  maxRetryAfter?: number;
  /** The statuses to retry. Defaults to 408, 429, 502, 503 and 504. */
  statuses?: number[];
}

/** How to request the pages of a collection. */
export interface Paging {
  /** `link` follows a URL. The other styles set a query parameter. */
  style: "link" | "page" | "offset" | "cursor";
  /** The query parameter. Defaults to the name of the style. */
  parameter?: string;
  /** The number of the first page. Defaults to 1. */
  first?: number;
  /** The field with the next cursor or URL, such as `meta.next`. */
  next?: string;
  /** The field with the items, or a function that returns them. */
  items?: string | ((body: Json) => unknown[]);
  /**
   * The field with the number of items in the collection. With `false`, totals
   * are ignored.
   */
  total?: string | false;
  /**
   * The field with the number of pages. With `false`, page counts are ignored.
   */
  pageCount?: string | false;
  /**
   * Where the parameters go. Defaults to the body for POST, and otherwise to
   * the query.
   */
  in?: "query" | "body";
  /** More parameters, such as the page size. */
  query?: Query;
}

/**
 * The format of a form. With `form` and `multipart`, an array repeats its name
 * and an object is JSON. `form-brackets` nests names, as in `a[b][0]=1`.
 * `query` puts the fields of `form` in the URL, and sends no body.
 */
export type Encoding = "form" | "form-brackets" | "multipart" | "query";

/** Options for one request. */
export interface RequestOptions {
  /** Parameters to add to the URL. */
  query?: Query;
  /** Headers to add or override. */
  headers?: Record<string, string>;
  /**
   * Sent as JSON, except for `URLSearchParams`, `FormData`, a `Blob`, bytes, a
   * `ReadableStream`, or a string whose request names another content type. A
   * request with a stream is never repeated.
   */
  body?: unknown;
  /** Sends an object as a form instead of JSON. */
  encoding?: Encoding;
  /**
   * Whether repeating the request is harmless. Defaults to `false` for POST and
   * PATCH. Unless it is set to `false`, a POST in a connection's `open` is
   * repeated after status 503.
   */
  idempotent?: boolean;
  /**
   * With `false`, cancellation waits for the response to a request in progress.
   */
  abortable?: boolean;
  /** Overrides the API's `timeout`. */
  timeout?: number;
  /**
   * With `false`, a write returns a response with status 303 instead of
   * following it.
   */
  followSeeOther?: boolean;
}

/** Options for listing a collection. */
export interface ListingOptions extends RequestOptions {
  /** The HTTP method. Defaults to GET. */
  method?: string;
  /** Overrides the API's `paging`. */
  paging?: Paging;
}

/** Options for `poll`. Times are in milliseconds. */
export interface PollOptions {
  /** The first pause, which doubles up to 10 seconds. Defaults to 250. */
  interval?: number;
  /** How long to poll. Defaults to 20 minutes. */
  timeout?: number;
}

/** A response with a 2xx status. */
export interface RestResponse<T = Json> {
  /** The HTTP status. */
  status: number;
  /** The response headers. */
  headers: Headers;
  /** The JSON or text, if any. Integers above 2^53 are `bigint` values. */
  body: T;
  /** The URL after redirects. */
  url: URL;
  /**
   * Whether a redirect changed the path's last segment, as one to a sign-in
   * page does.
   */
  redirected: boolean;
}
