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
  logsRequests,
} from "./http_log.ts";

/** An option of `fetch` for a request that its sender logs. */
export const isLogged: unique symbol = Symbol("isLogged");

type Init = RequestInit & { [isLogged]?: boolean };

let isObserved = false;

/** Replaces `fetch`, unless an earlier call has. */
export function observeFetch(): void {
  if (isObserved) return;
  isObserved = true;

  globalThis.fetch = new Proxy(globalThis.fetch, {
    apply(fetch, _receiver, parameters: Parameters<typeof globalThis.fetch>) {
      const send = (): Promise<Response> => fetch(...parameters);

      const exchange = logsRequests() ? describe(...parameters) : undefined;
      return exchange ? sendLogged(send, exchange) : send();
    },
  });
}

async function sendLogged(
  send: () => Promise<Response>,
  exchange: Exchange,
): Promise<Response> {
  try {
    const response = await send();
    exchange.response = { status: response.status, headers: response.headers };
    return logsBodies() ? observeText(response, exchange) : response;
  } finally {
    logExchange(exchange);
  }
}

/** Returns nothing for a request that is invalid, does not use HTTP or is logged already. */
function describe(
  input: Request | URL | string,
  init?: Init,
): Exchange | undefined {
  if (init?.[isLogged]) return undefined;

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
  return {
    headers,
    body: body instanceof URLSearchParams ? String(body) : body,
  };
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
