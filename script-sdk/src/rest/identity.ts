/**
 * Determines the ID of a new object. A wrong ID would make later changes hit
 * someone else's object, so only sources that identify the object count.
 *
 * @module
 */

import { normalizeId } from "../object_id.ts";
import { getChild, isContainer, isSameJson } from "../values.ts";
import { isAlike, pollUntilVisible } from "./confirmation.ts";
import { getHeaderUrl, getJobUrl, parseIdFromUrl, startsJob } from "./jobs.ts";
import type { RestResponse } from "./options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { collectStrings } from "./secrets.ts";

/**
 * Returns the ID of a new object, if the props or the response determine it.
 * The body takes precedence over the `Location` header.
 */
export async function resolveCreatedId(
  remote: Remote,
  { object, response }: StepResult,
): Promise<string | undefined> {
  const hasJob = startsJob(remote, response);
  const location = getHeaderUrl(response);
  const locationId = parseIdFromUrl(remote, location);

  // The body may describe the job instead of the object.
  if (hasJob) return remote.hasId ? remote.id : locationId;

  const bodyId = remote.extractId(object);
  if (!remote.hasId) {
    return bodyId ?? locationId ?? await resolveAliasId(remote, location);
  }
  if (bodyId === remote.id) return bodyId;

  // The server has normalized the name, or the body describes something else.
  const serverObject = await remote.find().catch(() => null);
  return serverObject ? remote.extractId(serverObject) : bodyId;
}

/**
 * Takes the ID from the last segment of a `location` of another format, if that
 * URL and the object's path return the same body.
 */
async function resolveAliasId(
  remote: Remote,
  location: URL | undefined,
): Promise<string | undefined> {
  if (!location) return undefined;

  const segment = location.pathname.split("/").findLast((part) => part !== "");
  if (!segment) return undefined;

  const id = completeId(remote, decodeURIComponent(segment));
  if (!id) return undefined;

  const aliasBody = await remote.api.get(location).catch(() => undefined);
  const directResult = await remote.withId(id).read().catch(() => undefined);
  if (aliasBody === undefined) return undefined;

  const directBody = directResult?.response?.body ?? directResult?.object;
  return isSameJson(aliasBody, directBody) ? id : undefined;
}

/**
 * Returns the ID that a finished job names. Tries the job's URL and `Location`,
 * then `job.result` if it is set. Otherwise, tries a single link in the body,
 * then an embedded object that matches the props.
 */
export function extractJobResultId(
  remote: Remote,
  job: RestResponse,
): string | undefined {
  const location = getHeaderUrl(job);
  const urlId = parseIdFromUrl(remote, job.url) ??
    parseIdFromUrl(remote, location);
  if (urlId !== undefined) return urlId;

  const getResult = remote.layout.definition.job?.result;
  if (getResult) return parseJobResult(remote, getResult(job.body));

  const ids = collectLinkedIds(remote, job);
  if (ids.length === 1) return ids[0];

  const embedded = getChild(job.body, "result") ??
    getChild(job.body, "response");
  if (compareWithProps(remote, embedded) !== "equal") return undefined;
  return remote.extractId(embedded);
}

/** Accepts either the object or the last part of its ID from `job.result`. */
function parseJobResult(remote: Remote, result: unknown): string | undefined {
  const lastPart = normalizeId(result);
  if (lastPart === undefined) return remote.extractId(result);

  return completeId(remote, lastPart);
}

/** Returns the distinct IDs of the objects that the body of a job links to. */
function collectLinkedIds(remote: Remote, job: RestResponse): string[] {
  const propStrings = collectStrings(remote.props);
  const ids = new Set<string>();

  for (const text of collectStrings(job.body)) {
    const isLink = /^(https?:\/)?\//.test(text) && URL.canParse(text, job.url);

    // A link that the props contain names another object, such as the source of a copy.
    if (!isLink || propStrings.includes(text)) continue;

    const id = parseIdFromUrl(remote, new URL(text, job.url));
    if (id !== undefined) ids.add(id);
  }

  return [...ids];
}

/**
 * Returns the ID in the body of an accepted create, if that body is the object
 * and not a job with an ID of its own.
 */
export async function resolveAcceptedId(
  remote: Remote,
  { object, response }: StepResult,
): Promise<string | undefined> {
  const id = remote.extractId(object);
  if (id === undefined) return undefined;

  const candidate = remote.withId(id);
  const url = getJobUrl(remote, response);
  const echoesProps = compareWithProps(remote, object) === "equal";

  const isJobBody = url !== undefined &&
    (!echoesProps || containsId(url, candidate));
  if (isJobBody) return undefined;

  // A body that repeats the props is trusted before the object appears. Any
  // other body needs the object as proof.
  const serverObject = echoesProps
    ? await candidate.find().catch(() => null)
    : await pollUntilVisible(candidate, { isPending: true });
  if (!serverObject) return echoesProps ? id : undefined;

  const isOtherObject = compareWithProps(remote, serverObject) === "different";
  return isOtherObject ? undefined : id;
}

/** Whether a URL contains the last part of an object's ID. */
function containsId(
  url: string | URL,
  { layout, parameters }: Remote,
): boolean {
  const lastPart = parameters[layout.id.names.at(-1)!];
  return String(url).split(/[/?=&]/).includes(lastPart);
}

/**
 * Compares an object with the required scalar props that it has, or else with
 * the optional ones. Returns `"unknown"` if it has neither.
 */
function compareWithProps(
  remote: Remote,
  object: unknown,
): "equal" | "different" | "unknown" {
  const { props: schema, propNames, parents } = remote.layout;
  const read = (name: string): unknown =>
    remote.fields.read(object, name, schema.child(name));

  const comparableNames = propNames.filter((name) => {
    if (parents.includes(name) || schema.child(name).is("x-unreadable")) {
      return false;
    }

    const value = remote.props?.[name];
    const isScalar = value != null && !isContainer(value);
    return isScalar && read(name) != null;
  });
  if (comparableNames.length === 0) return "unknown";

  const requiredNames = comparableNames.filter((name) => schema.requires(name));
  const names = requiredNames.length > 0 ? requiredNames : comparableNames;

  for (const name of names) {
    if (!isAlike(remote.props?.[name], read(name))) return "different";
  }
  return "equal";
}

/** Completes the known parts of an ID with its last part. */
function completeId(remote: Remote, lastPart: string): string | undefined {
  const { id } = remote.layout;
  const lastName = id.names.at(-1)!;

  return id.formatIfComplete({ ...remote.parameters, [lastName]: lastPart });
}
