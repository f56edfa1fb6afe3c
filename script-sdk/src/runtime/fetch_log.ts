/**
 * Adds a script's own `fetch` requests to the HTTP log.
 *
 * @module
 */

import {
  type Exchange,
  logExchange,
  logResponseBody,
  logsBodies,
} from "./http_log.ts";

/** An option of `fetch` for a request that its sender logs. */
export const isLogged: unique symbol = Symbol("isLogged");

type Init = RequestInit & { [isLogged]?: boolean };

/** Replaces `fetch` with a function that logs each request. */
export function observeFetch(): void {
  const { fetch } = globalThis;

  globalThis.fetch = async (input: Request | URL | string, init?: Init) => {
    const exchange = init?.[isLogged] ? undefined : describe(input, init);
    if (!exchange) return await fetch(input, init);

    try {
      const response = await fetch(input, init);
      exchange.response = {
        status: response.status,
        headers: response.headers,
      };
      return logsBodies() ? observeText(response, exchange) : response;
    } finally {
      logExchange(exchange);
    }
  };
}

/** Returns nothing for a request that is invalid, or does not use HTTP. */
function describe(
  input: Request | URL | string,
  init: Init | undefined,
): Exchange | undefined {
  const request = input instanceof Request ? input : undefined;

  try {
    const url = new URL(request?.url ?? String(input));
    if (!url.protocol.startsWith("http")) return undefined;

    return {
      method: (init?.method ?? request?.method ?? "GET").toUpperCase(),
      // The path of a webhook is a secret.
      url: logsBodies() ? url : new URL(url.origin),
      request: logsBodies() ? describeRequest(init, request) : {},
      startedAt: performance.now(),
      attempt: 1,
      secrets: [],
    };
  } catch {
    return undefined;
  }
}

function describeRequest(
  init: Init | undefined,
  request: Request | undefined,
): Exchange["request"] {
  const headers = new Headers(init?.headers ?? request?.headers);
  const body = init?.body;
  if (!(body instanceof URLSearchParams)) return { headers, body };

  headers.set("content-type", "application/x-www-form-urlencoded");
  return { headers, body: String(body) };
}

/** Logs the body once the script reads it as text. The log never reads a stream itself. */
function observeText(response: Response, exchange: Exchange): Response {
  const readText = response.text.bind(response);

  response.text = async () => {
    const text = await readText();
    logResponseBody(exchange, text);
    return text;
  };
  response.json = async () => JSON.parse(await response.text());
  return response;
}
