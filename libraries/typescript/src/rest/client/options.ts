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
   *
   * A query in it, such as `?api-version=2`, is added to each path.
   */
  baseUrl: string;
  /**
   * The credentials. All those in an array are sent, so they cannot share a
   * header. An empty one is an error.
   */
  auth?: Auth | Auth[];
  /**
   * Headers for every request to the API's origin. `Content-Type` applies to
   * JSON bodies.
   *
   * Values are sent as Latin-1, and any other character fails the request.
   * Encode such values as the API expects, for example with
   * `encodeURIComponent`.
   */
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
   * How long reads may lag behind a write, in milliseconds. Defaults to 30
   * seconds.
   *
   * A write fails unless a read shows it within this time. It only warns if the
   * credentials may not read the object, or the server keeps a removed prop.
   */
  lag?: number;
  /**
   * With `false`, the changes of all resources of this API run one at a time.
   */
  concurrentWrites?: boolean;
  /**
   * How collections are split into pages. Without a style, a listing follows
   * links, and a resource's search fails if it finds nothing.
   */
  paging?: Paging;
  /**
   * Whether an error means that the object is missing. Defaults to 404 and 410.
   * Status 401, 403 or 407 never does, because it may reject the credentials.
   * Nor does an error from the token endpoint or another origin, or an error
   * after a redirect to another name, such as `/signin`.
   */
  isNotFound?: (error: RestError) => boolean;
  /**
   * A path that only succeeds with valid credentials, such as `/user`. It is
   * requested before an object counts as missing.
   *
   * If that request fails, returns a web page or redirects to a sign-in, the
   * read fails, so the object stays in the state.
   *
   * Set `false` if a wrong URL or wrong credentials never give status 404.
   * Without the option, a refresh or a delete fails for a missing object.
   */
  verifyPath?: string | false;
  /**
   * How a `RestResource` spells field names. By default, they are unchanged.
   *
   * The keys of maps are never converted.
   */
  naming?: "snake_case" | "kebab-case" | "PascalCase";
  /**
   * The field in which responses wrap an object, such as `data`. Resources and
   * `list` unwrap it. The client's other methods return the whole body.
   */
  unwrap?: string;
}

/**
 * Limits for retries. Times are in milliseconds.
 *
 * GET, PUT and DELETE are retried after a network error or a listed status.
 * POST and PATCH are retried only if they never connected, or if the listed
 * status is below 500 and not 408. `idempotent: true` or an `Idempotency-Key` header lifts
 * that restriction. The client honors `Retry-After`.
 *
 * Status 429 pauses all of the process's requests to the API. While other
 * requests get through, a refused one keeps retrying beyond `attempts`, for up
 * to `maxRetryAfter`.
 */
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

/**
 * How to request the pages of a collection.
 *
 * A listing fails if `X-Total-Count` or a field such as `total`, `total_pages`,
 * `nextPageToken` or `has_more` shows that items are missing.
 *
 * Link and cursor paging fail after 10,000 pages in a row that are empty or
 * repeat an earlier page. If the API also accepts page numbers or offsets, use
 * that style instead.
 */
export interface Paging {
  /**
   * `link` follows a URL, and `none` expects the whole list in one response. The
   * other styles set a query parameter.
   */
  style?: "link" | "page" | "offset" | "cursor" | "none";
  /** The query parameter. Defaults to the name of the style. */
  parameter?: string;
  /** The number of the first page. Defaults to 1. */
  first?: number;
  /** The field with the next cursor or URL, such as `meta.next`. */
  next?: string;
  /** The field with the items, or a function that returns them. */
  items?: string | ((body: Json) => unknown[]);
  /**
   * The field with the number of items in the collection, which saves
   * requesting an empty page. With `false`, totals are ignored.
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
 * The format of a form. `{ tags: ["a", "b"], spec: { size: 1 } }` becomes:
 *
 * - `form`: `tags=a&tags=b&spec={"size":1}`
 * - `form-brackets`: `tags[0]=a&tags[1]=b&spec[size]=1`
 * - `multipart`: the fields of `form`, as `multipart/form-data`. A field can
 *   also be a `File` or bytes.
 * - `query`: the fields of `form` in the URL, and no body
 *
 * A resource omits `null` and empty collections from a form, or sends an empty
 * field such as `tags=` to clear a stored value.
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
   * web or Node stream, or a string whose request names another content type.
   *
   * A request with a stream is never retried or redirected. With a
   * `Content-Length` header or `caCertificate`, the stream is first read into
   * memory. An open file, a promise, or an object under an XML or binary content
   * type is an error.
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
   *
   * Use `false` for a request that creates an object, so that Ctrl-C does not
   * lose the ID.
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
  /**
   * The JSON or text, if any. Integers above 2^53 are `bigint` values.
   *
   * Props that hold such integers need the option `exactIntegers`.
   */
  body: T;
  /** The URL after redirects. */
  url: URL;
  /**
   * Whether a redirect changed the path's last segment, as one to a sign-in
   * page does.
   */
  redirected: boolean;
}
