/**
 * Adds the requests of the REST client to the HTTP log.
 *
 * @module
 */

import { logExchange } from "../../runtime/http_log.ts";
import type { RestOptions } from "./options.ts";
import type { Head, Message } from "./transport.ts";

/** The configured headers that hold no credential. */
const PUBLIC_HEADER = /^(accept|content-|user-agent$)|version$/;

/** A request that has been sent once. */
interface SentRequest {
  message: Message;
  /** Absent if the request has failed before the response began. */
  reply: Head & { text?: string } | undefined;
  startedAt: number;
}

/** Logs a request. `credentials` are those of its API. */
export function logRequest(
  { message, reply, startedAt }: SentRequest,
  { headers = {} }: RestOptions,
  credentials: readonly string[],
): void {
  const { method, url, attempt, isLogin } = message;
  const names = Object.keys(headers).map((name) => name.toLowerCase());

  const request = { headers: message.headers, body: message.body };
  const response = { headers: reply?.headers, body: reply?.text };
  logExchange({
    method,
    url,
    request: isLogin ? {} : request,
    response: reply && { ...isLogin ? {} : response, status: reply.status },
    startedAt,
    attempt,
    secrets: [...credentials, ...message.secrets],
    secretHeaders: names.filter((name) => !PUBLIC_HEADER.test(name)),
  });
}
