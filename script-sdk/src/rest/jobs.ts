/**
 * Waits for the jobs that servers start with status 202 or 303.
 *
 * @module
 */

import { childOf, fieldAt, isEmpty } from "../values.ts";
import { requestName, RestError } from "./error.ts";
import type { Json, RestResponse } from "./options.ts";
import { isWebPage } from "./reason.ts";
import type { Remote } from "./remote.ts";
import { barePath, matchPath } from "./template.ts";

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

/** Whether a write finishes only after its response. */
export function startsJob(
  remote: Remote,
  response: RestResponse | undefined,
): boolean {
  return isDeferred(response) || jobUrl(remote, response) !== undefined;
}

/** Returns the URL in a header of a response, if it has a valid one. */
export function linkIn(
  response: RestResponse | undefined,
  header = "location",
): URL | undefined {
  if (!response) return undefined;

  const link = response.headers.get(header);
  if (!link || !URL.canParse(link, response.url)) return undefined;

  return new URL(link, response.url);
}

/** Returns the ID in a URL, if the URL has the format of the object's path. */
export function idInUrl(
  remote: Remote,
  url: URL | undefined,
): string | undefined {
  if (!url) return undefined;

  const { definition, collection, id } = remote.layout;
  const itemPath = `${barePath(collection)}/{${id.names.at(-1)}}`;
  const found = matchPath(definition.path, url) ?? matchPath(itemPath, url);
  if (!found) return undefined;

  return id.formatIfComplete({ ...found, ...remote.parameters });
}

/**
 * Returns the URL of the job that a write has started, if the response names
 * one.
 */
export function jobUrl(
  remote: Remote,
  response: RestResponse | undefined,
): string | URL | undefined {
  if (!response) return undefined;

  const { job } = remote.layout.definition;
  if (job?.url) return job.url(response);
  if (!isDeferred(response)) return undefined;

  // A link to the object itself is not a job.
  for (const header of JOB_HEADERS) {
    const url = linkIn(response, header);
    if (url && idInUrl(remote, url) === undefined) return url;
  }
  return undefined;
}

/**
 * Polls the job of a write, and throws if it fails. Returns its last response,
 * or `undefined` if there is no job whose end can be determined.
 */
export async function awaitJob(
  remote: Remote,
  response: RestResponse | undefined,
): Promise<RestResponse | undefined> {
  const url = jobUrl(remote, response);
  if (url === undefined) return undefined;

  let finished: RestResponse | undefined;
  const stopsPolling = (job: RestResponse | null): boolean => {
    if (!job) return true;

    const isDone = isJobDone(remote, job);
    if (isDone) finished = job;

    // Polling a job of an unfamiliar format would never end.
    return isDone !== false;
  };

  const options = remote.layout.definition.job;
  await remote.api.poll(() => readJob(remote, url), stopsPolling, options);
  return finished;
}

async function readJob(
  remote: Remote,
  url: string | URL,
): Promise<RestResponse | null> {
  try {
    return await remote.api.request("GET", url);
  } catch (error) {
    // A job may expire or be off limits. The object then shows the result.
    if (isUnavailable(error) && !remote.layout.definition.job) return null;
    throw error;
  }
}

function isUnavailable(error: unknown): boolean {
  if (error instanceof RestError) return error.status < 500;
  return error instanceof Deno.errors.NotCapable;
}

/** Whether a job has finished. Returns `undefined` for an unfamiliar format. */
function isJobDone(
  remote: Remote,
  { body, status, url }: RestResponse,
): boolean | undefined {
  if (isWebPage(body)) {
    throw new Error(
      `The write led to ${requestName("GET", url)}, which is a web page`,
    );
  }
  if (idInUrl(remote, url) !== undefined) return true;

  const isDone = remote.layout.definition.job?.isDone;
  if (isDone) return Boolean(isDone(body));

  const job: Json = fieldAt(body, remote.wrapper) ?? body;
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
      return status === 202 ? false : undefined;
  }
}

/**
 * Reads the state of a job from the fields and words that APIs commonly use.
 */
function guessJobState(
  job: Json,
): "pending" | "succeeded" | "failed" | "unknown" {
  const status = childOf(job, "status") ?? childOf(job, "state");
  const word = String(status).toLowerCase().replace(/[^a-z]/g, "");
  if (FAILED.test(word)) return "failed";

  const done = childOf(job, "done");
  if (done === true || SUCCEEDED.test(word)) {
    const hasError = job.error && !isEmpty(job.error);
    return hasError ? "failed" : "succeeded";
  }

  if (done === false || PENDING.test(word)) return "pending";
  return "unknown";
}
