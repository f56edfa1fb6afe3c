/**
 * Reports HTTP requests to the host's debug log. The host redacts its own
 * secrets, and then drops the query's values and shortens the bodies.
 *
 * @module
 */

import { getScope } from "./wait_scope.ts";
import {
  collectResultSecrets,
  describeMessages,
  redactUrl,
} from "./http_redaction.ts";
import { importNodeModule } from "./node_module.ts";

/** The headers and the body of a request or a response. */
export interface HttpMessage {
  headers?: Headers;
  /** Only a string is shown. */
  body?: unknown;
}

/** A request that has ended. */
export interface Exchange {
  method: string;
  url: URL;
  request: HttpMessage;
  /** Absent if the request has failed. */
  response?: HttpMessage & { status: number };
  /** The result of `performance.now()` before the request. */
  startedAt: number;
  attempt: number;
  /** The values to redact. */
  secrets: readonly string[];
  /** The headers whose values are redacted, whatever their names. */
  secretHeaders?: readonly string[];
}

/** The call of the host that has caused a request. */
interface Call {
  requestId?: string | number;
  method: string;
  /** The provider's response to `schema`, if the log shows bodies. */
  schemas?: unknown;
  /** The response bodies that wait for the call's result, while the call runs. */
  bodies?: { exchange: Exchange; text: string }[];
}

interface Log {
  showsBodies: boolean;
  /** Sends the notification `httpRequest`. */
  notify(params: Record<string, unknown>): void;
  /** Node's `AsyncLocalStorage`, which follows a call into its callbacks. */
  calls: {
    run<T>(call: Call, work: () => T): T;
    getStore(): Call | undefined;
  };
}

/** The methods whose results are secret as a whole. */
const EPHEMERAL_METHODS = ["open", "renew"];

let log: Log | undefined;

/** Starts the log. */
export async function enableHttpLog(
  showsBodies: boolean,
  notify: Log["notify"],
): Promise<void> {
  const hooks = await importNodeModule<
    { AsyncLocalStorage: new () => Log["calls"] }
  >("async_hooks");

  log ??= { showsBodies, notify, calls: new hooks.AsyncLocalStorage() };
}

/** Whether the log is on. */
export function logsRequests(): boolean {
  return log !== undefined;
}

/** Whether the log shows whole URLs, headers and bodies. */
export function logsBodies(): boolean {
  return log?.showsBodies === true;
}

/**
 * Runs `work`, and attributes its requests to a call. Their response bodies are
 * logged afterwards, because only the result shows which values are sensitive.
 */
export function attributeRequests(
  call: Call,
  work: () => Promise<unknown>,
): Promise<unknown> {
  if (!log) return work();

  return log.calls.run(call, async () => {
    const bodies: Call["bodies"] = call.bodies = [];
    let result: unknown;

    try {
      return result = await work();
    } finally {
      call.bodies = undefined;

      const secrets = collectResultSecrets(result, call.schemas);
      for (const { exchange, text } of bodies) {
        const allSecrets = [...exchange.secrets, ...secrets];
        logResponseBody({ ...exchange, secrets: allSecrets }, text);
      }
    }
  });
}

/** Logs a request. The log must be on. */
export function logExchange(exchange: Exchange): void {
  const { method, request, response, startedAt, attempt } = exchange;
  const messages = { request, response: { headers: response?.headers } };

  send({
    method,
    url: redactUrl(exchange),
    status: response?.status,
    milliseconds: Math.round(performance.now() - startedAt),
    attempt,
    details: showsMessages() ? describeMessages(exchange, messages) : undefined,
  });
  if (response?.body) logResponseBody(exchange, String(response.body));
}

/** Logs the body of a response whose request is already in the log. */
export function logResponseBody(exchange: Exchange, text: string): void {
  if (!showsMessages()) return;

  const bodies = log?.calls.getStore()?.bodies;
  if (bodies) return void bodies.push({ exchange, text });

  const details = describeMessages(exchange, { response: { body: text } });
  send({ method: exchange.method, url: redactUrl(exchange), details });
}

/** Whether headers and bodies can be shown. Those of a login hold new credentials. */
function showsMessages(): boolean {
  const method = log?.calls.getStore()?.method ?? "";
  return logsBodies() && !EPHEMERAL_METHODS.includes(method) &&
    getScope()?.isOpening?.() !== true;
}

function send(params: Record<string, unknown>): void {
  log?.notify({ ...params, requestId: log.calls.getStore()?.requestId });
}
