/**
 * Finds misspelt options of an API.
 *
 * @module
 */

import {
  describeUnknownOption,
  findUnknownOptions,
  type Problem,
} from "../../errors/known_options.ts";
import { ensureArray } from "../../values/values.ts";
import type { Paging, RestOptions } from "./options.ts";

const API_OPTIONS: (keyof RestOptions)[] = [
  "auth",
  "baseUrl",
  "caCertificate",
  "concurrentWrites",
  "headers",
  "isNotFound",
  "lag",
  "maxResponseBytes",
  "naming",
  "paging",
  "retry",
  "timeout",
  "unwrap",
  "verifyPath",
];
const AUTH_OPTIONS = [
  "clientId",
  "clientSecret",
  "cookie",
  "credentialsInBody",
  "header",
  "parameters",
  "password",
  "query",
  "renewOn",
  "scheme",
  "token",
  "tokenUrl",
  "username",
];
const RETRY_OPTIONS = ["attempts", "delay", "maxRetryAfter", "statuses"];

/** The options of `paging`, which a resource can also set. */
export const PAGING_OPTIONS: (keyof Paging)[] = [
  "first",
  "in",
  "items",
  "next",
  "pageCount",
  "parameter",
  "query",
  "style",
  "total",
];

/** Returns warnings about the options of an API. */
export function getApiWarnings(options: RestOptions): Problem[] {
  const optionPaths = [
    ...findUnknownOptions(options, API_OPTIONS),
    ...ensureArray(options.auth).flatMap((auth) =>
      findUnknownOptions(auth, AUTH_OPTIONS, "auth.")
    ),
    ...findUnknownOptions(options.retry, RETRY_OPTIONS, "retry."),
    ...findUnknownOptions(options.paging, PAGING_OPTIONS, "paging."),
  ];

  return optionPaths.map((option) =>
    describeUnknownOption(option, "in `defineApi`, ")
  );
}
