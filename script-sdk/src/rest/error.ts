/**
 * Errors that describe a failed request without its credentials.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { explanation } from "../thrown.ts";
import type { Json, RestResponse } from "./options.ts";

const MAX_EXPLANATION = 300;

/** A response with a status other than 2xx. */
export class RestError extends Error {
  /** The HTTP status. */
  readonly status: number;
  readonly #response: RestResponse;

  /** The message omits the query and the `secrets`. */
  constructor(method: string, response: RestResponse, secrets: string[] = []) {
    const reason = redacted(reasonIn(response.body), secrets).slice(
      0,
      MAX_EXPLANATION,
    );
    super(
      `${requestName(method, response.url)} returned status ${response.status}${
        reason && `: ${reason}`
      }`,
    );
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

/** Identifies a request. The query may hold credentials. */
export function requestName(method: string, url: URL): string {
  return `${method} ${url.origin}${url.pathname}`;
}

/** Removes secrets, and the queries of URLs. */
export function redacted(text: string, secrets: string[]): string {
  return secrets.flatMap((secret) => [
    secret,
    encodeURIComponent(secret),
    new URLSearchParams({ "": secret }).toString().slice(1),
  ])
    .sort((left, right) => right.length - left.length)
    .reduce((text, secret) => text.replaceAll(secret, "(sensitive)"), text)
    .replace(/(https?:\/\/[^\s?]*)\?[^\s)]*/g, "$1");
}

/** Only the explanatory fields of a body, because others may repeat the request. */
function reasonIn(body: unknown): string {
  if (isRecord(body)) {
    return typeof body.message === "string" && body.message ||
      explanation(body);
  }
  const [line] = typeof body === "string" ? body.trim().split("\n") : [""];
  return /^[<{[]/.test(line) ? "" : line;
}
