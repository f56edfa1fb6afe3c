/**
 * Waits for the jobs that servers start with status 202 or 303.
 *
 * @module
 */

import { getChild, getField, isEmpty } from "../../values/values.ts";
import { describeRequest, RestError } from "../client/error.ts";
import type { Json, RestResponse } from "../client/options.ts";
import { isWebPage } from "../client/reason.ts";
import type { Remote } from "./remote.ts";
import { matchPath, type Parameters, trimPath } from "./template.ts";

/** The headers that can hold a job's URL, in order of precedence. */
const JOB_HEADERS = ["operation-location", "azure-asyncoperation", "location"];

// These match a status in lower case and without punctuation.
const PENDING =
  /^(accepted|creating|deleting|inprogress|new|notstarted|pending|processing|provisioning|queued|running|scheduled|started|updating|waiting)$/;
const SUCCEEDED = /^(completed?|done|finished|ok|succeeded|success(ful)?)$/;
const FAILED =
  /^(aborted|cancell?ed|error(ed)?|failed|failure|rejected|timedout)$/;

/** Whether a response refers to the result of a write instead of holding it. */
export function isDeferred(response: RestResponse | undefined): boolean {
  return response?.status === 202 || response?.status === 303;
}

/**
 * Whether a write may still be running: the server has accepted it with status
 * 202, but {@linkcode awaitJob} has not seen its job finish.
 */
export function hasUnobservedJob(
  response: RestResponse | undefined,
  finishedJob: RestResponse | undefined,
): boolean {
  return response?.status === 202 && finishedJob === undefined;
}

/** Whether a write finishes only after its response. */
export function startsJob(
  remote: Remote,
  response: RestResponse | undefined,
): boolean {
  return isDeferred(response) || getJobUrl(remote, response) !== undefined;
}

/** Returns the URL in a header of a response, if it has a valid one. */
export function getHeaderUrl(
  response: RestResponse | undefined,
  header = "location",
): URL | undefined {
  if (!response) return undefined;

  const link = response.headers.get(header);
  if (!link || !URL.canParse(link, response.url)) return undefined;

  return new URL(link, response.url);
}

/**
 * Returns the ID in a URL that matches the object's path, or else the path of
 * an item in its collection. `knownParts` take precedence over the URL's.
 */
export function parseIdFromUrl(
  remote: Remote,
  url: URL | undefined,
  knownParts: Parameters = remote.parameters,
): string | undefined {
  if (!url) return undefined;

  const { definition, collection, id } = remote.layout;
  const itemPath = `${trimPath(collection)}/{${id.names.at(-1)}}`;
  const urlParameters = matchPath(definition.path, url) ??
    matchPath(itemPath, url);
  if (!urlParameters) return undefined;

  return id.formatIfComplete({
    ...remote.parameters,
    ...urlParameters,
    ...knownParts,
  });
}

/**
 * Returns the URL of the job that a write has started, if any. Uses `job.url`
 * if it is set, and otherwise the headers of a deferred response.
 */
export function getJobUrl(
  remote: Remote,
  response: RestResponse | undefined,
): string | URL | undefined {
  if (!response) return undefined;

  const { job } = remote.layout.definition;
  if (job?.url) return job.url(response);
  if (!isDeferred(response)) return undefined;

  // A link to the object itself is not a job.
  for (const header of JOB_HEADERS) {
    const url = getHeaderUrl(response, header);
    if (url && parseIdFromUrl(remote, url) === undefined) return url;
  }
  return undefined;
}

/**
 * Polls the job that a write has started, and returns the finished job's
 * response. Throws if the job fails. Returns `undefined` if there is no job, or
 * if it is unavailable or has an unfamiliar format.
 */
export async function awaitJob(
  remote: Remote,
  response: RestResponse | undefined,
): Promise<RestResponse | undefined> {
  const url = getJobUrl(remote, response);
  if (url === undefined) return undefined;

  let finishedJob: RestResponse | undefined;
  const shouldStop = (job: RestResponse | null): boolean => {
    if (!job) return true;

    const isDone = isJobDone(remote, job);
    if (isDone) finishedJob = job;

    // Polling a job of an unfamiliar format would never end.
    return isDone !== false;
  };

  const options = remote.layout.definition.job;
  await remote.api.poll(() => readJob(remote, url), shouldStop, options);
  return finishedJob;
}

/**
 * Reads a job. Returns `null` if it is unavailable, unless the definition has a
 * `job` option and so expects it to be readable.
 */
async function readJob(
  remote: Remote,
  url: string | URL,
): Promise<RestResponse | null> {
  try {
    return await remote.api.request("GET", url);
  } catch (error) {
    // A job may expire or need other permissions. The caller can still poll the
    // object itself.
    if (isUnavailable(error) && !remote.layout.definition.job) return null;
    throw error;
  }
}

/** Whether an error is a status below 500, or Deno denying network access. */
function isUnavailable(error: unknown): boolean {
  if (error instanceof RestError) return error.status < 500;
  return error instanceof Deno.errors.NotCapable;
}

/**
 * Whether a job has finished. Returns `undefined` for an unfamiliar format.
 * Throws if the job has failed or is a web page.
 */
function isJobDone(
  remote: Remote,
  { body, status, url }: RestResponse,
): boolean | undefined {
  if (isWebPage(body)) {
    throw new Error(
      `The write led to ${describeRequest("GET", url)}, which is a web page`,
    );
  }

  // A finished job may redirect to the object.
  if (parseIdFromUrl(remote, url) !== undefined) return true;

  const isDone = remote.layout.definition.job?.isDone;
  if (isDone) return Boolean(isDone(body));

  const job: Json = getField(body, remote.wrapper) ?? body;
  switch (guessJobState(job)) {
    case "failed":
      throw new Error(
        `The job at ${url.pathname} failed: ${remote.explain(job)}`,
      );
    case "succeeded":
      return true;
    case "pending":
      return false;
    case "unknown":
      // Status 202 means that the job is still running, whatever its format.
      return status === 202 ? false : undefined;
  }
}

/**
 * Guesses the state of a job from its `status`, `state`, `done` and `error`
 * fields, as in `{ "status": "IN_PROGRESS" }` or `{ "done": true }`.
 */
function guessJobState(
  job: Json,
): "pending" | "succeeded" | "failed" | "unknown" {
  const status = getChild(job, "status") ?? getChild(job, "state");
  const normalizedStatus = String(status).toLowerCase().replace(/[^a-z]/g, "");
  if (FAILED.test(normalizedStatus)) return "failed";

  const done = getChild(job, "done");
  if (done === true || SUCCEEDED.test(normalizedStatus)) {
    const hasError = job.error && !isEmpty(job.error);
    return hasError ? "failed" : "succeeded";
  }

  if (done === false || PENDING.test(normalizedStatus)) return "pending";
  return "unknown";
}
