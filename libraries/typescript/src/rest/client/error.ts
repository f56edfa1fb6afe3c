/**
 * Errors that describe a failed request without its credentials.
 *
 * @module
 */

import type { Json, RestResponse } from "./options.ts";
import { extractReason } from "./reason.ts";

/**
 * How a package's user replaces a resource, for hints. Pulumi's command creates
 * the new object first, which fails if the old one has the same name.
 */
export const REPLACE_ADVICE =
  "replace the resource with `terraform apply -replace=ADDRESS`, or set `deleteBeforeReplace` and run `pulumi up --replace URN`";

/** Part of a network error such as `invalid peer certificate: Expired`. */
const CERTIFICATE_ERROR = /certificate/i;

/** How `fetch` and Node report that they could not open a connection. */
const CONNECT_ERROR = /\(Connect\)|ECONNREFUSED/;

/**
 * A response with a status other than 2xx.
 *
 * The message quotes up to 1,000 characters of the server's explanation, with
 * secrets redacted.
 */
export class RestError extends Error {
  /** The HTTP status. */
  readonly status: number;
  readonly #response: RestResponse;

  /** Creates an error whose message omits the query and the `secrets`. */
  constructor(method: string, response: RestResponse, secrets: string[] = []) {
    const request = describeRequest(method, response.url);
    const reason = extractReason(response.body, secrets);

    let message = `${request} returned status ${response.status}`;
    if (reason !== "") message += `: ${reason}`;
    super(message);

    this.name = "RestError";
    this.status = response.status;
    this.#response = response;
  }

  /** The parsed body. It is not printed with the error. */
  get body(): Json {
    return this.#response.body;
  }

  /** The response headers. */
  get headers(): Headers {
    return this.#response.headers;
  }

  /** Whether the response is about another object than the requested one. */
  get redirected(): boolean {
    return this.#response.redirected;
  }

  /** The origin that sent the response. */
  get origin(): string {
    return this.#response.url.origin;
  }
}

/** A request that received no complete response. */
export class NetworkError extends Error {
  override name = "NetworkError";
  readonly #reason: string;

  /** `request` describes the request, such as `GET https://…`. */
  constructor(request: string, reason: string) {
    super(`${request} failed: ${reason}`);
    this.#reason = reason;
  }

  /** Whether the server's certificate was rejected. */
  get isCertificateError(): boolean {
    return CERTIFICATE_ERROR.test(this.#reason);
  }

  /** Whether the request failed before the server could receive it. */
  get neverConnected(): boolean {
    return CONNECT_ERROR.test(this.#reason) || this.isCertificateError;
  }
}

/** A successful response whose body has bytes that are not valid text. */
export class CharsetError extends Error {
  readonly #response: RestResponse;

  /** `response` has U+FFFD in place of the bytes that `charset` rejects. */
  constructor(method: string, response: RestResponse, charset: string) {
    const request = describeRequest(method, response.url);
    super(
      `${request} returned a body that is not valid ${charset}\n` +
        "hint: make the server declare the body's charset in its `Content-Type` header",
    );

    this.#response = response;
  }

  /** The damaged response. It is not printed with the error. */
  get response(): RestResponse {
    return this.#response;
  }
}

/**
 * Returns the response of a {@linkcode CharsetError}, and rethrows any other
 * error. Only for callers that store no value from the body.
 */
export function acceptInvalidText(error: unknown): RestResponse {
  if (error instanceof CharsetError) return error.response;
  throw error;
}

/** Identifies a request. The query may hold credentials. */
export function describeRequest(method: string, url: URL): string {
  return `${method} ${url.origin}${url.pathname}`;
}

/** Whether a read has failed although the object may be as a write left it. */
export function isUnreadable(error: unknown): error is Error {
  const isForbidden = error instanceof RestError &&
    [401, 403].includes(error.status);
  return isForbidden || error instanceof CharsetError;
}

/** Whether an error has a status besides 404 that some APIs use for a missing object. */
export function mayMeanMissing(error: unknown): error is RestError {
  return error instanceof RestError && [400, 403].includes(error.status);
}
