/**
 * Determines the ID of a new object. A wrong ID would make later changes hit
 * someone else's object, so only sources that identify the object count.
 *
 * @module
 */

import { storedId } from "../object_id.ts";
import { childOf, isContainer, sameJson } from "../values.ts";
import { isAlike, pollBriefly } from "./confirmation.ts";
import { idInUrl, jobUrl, linkIn, startsJob } from "./jobs.ts";
import type { RestResponse } from "./options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { stringsIn } from "./secrets.ts";

/** Returns the ID, if the props or the response to the create determine it. */
export async function idFromResponse(
  remote: Remote,
  { object, response }: StepResult,
): Promise<string | undefined> {
  const hasJob = startsJob(remote, response);
  const located = idInUrl(remote, linkIn(response));
  if (hasJob) return remote.hasId ? remote.id : located;

  const returned = remote.idIn(object);
  if (!remote.hasId) {
    const id = returned ?? located;
    return id ?? await idFromAlias(remote, response);
  }
  if (returned === remote.id) return returned;

  // The server has normalized the name, or the response describes something else.
  const found = await remote.find().catch(() => null);
  return found ? remote.idIn(found) : returned;
}

/**
 * Accepts a `Location` of another format if the object's path returns the same
 * object.
 */
async function idFromAlias(
  remote: Remote,
  response: RestResponse | undefined,
): Promise<string | undefined> {
  const location = linkIn(response);
  if (!location) return undefined;

  const segment = location.pathname.split("/").findLast((part) => part !== "");
  if (!segment) return undefined;

  const id = withLastPart(remote, decodeURIComponent(segment));
  if (!id) return undefined;

  const aliased = await remote.api.get(location).catch(() => undefined);
  const direct = await remote.at(id).read().catch(() => undefined);
  if (aliased === undefined) return undefined;

  const body = direct?.response?.body ?? direct?.object;
  return sameJson(aliased, body) ? id : undefined;
}

/** Returns the ID that a finished job names. */
export function idFromJob(
  remote: Remote,
  job: RestResponse,
): string | undefined {
  const located = idInUrl(remote, job.url) ?? idInUrl(remote, linkIn(job));
  if (located !== undefined) return located;

  const resultOf = remote.layout.definition.job?.result;
  if (resultOf) return idFromJobResult(remote, resultOf(job.body));

  const linked = linkedIds(remote, job);
  if (linked.length === 1) return linked[0];

  const embedded = childOf(job.body, "result") ?? childOf(job.body, "response");
  if (compareWithProps(remote, embedded) !== "equal") return undefined;
  return remote.idIn(embedded);
}

/** Accepts either the object or the last part of its ID from `job.result`. */
function idFromJobResult(remote: Remote, result: unknown): string | undefined {
  const lastPart = storedId(result);
  if (lastPart === undefined) return remote.idIn(result);

  return withLastPart(remote, lastPart);
}

/** Returns the distinct IDs of the objects that the body of a job links to. */
function linkedIds(remote: Remote, job: RestResponse): string[] {
  const configured = stringsIn(remote.props);
  const ids = new Set<string>();

  for (const text of stringsIn(job.body)) {
    const isLink = /^(https?:\/)?\//.test(text) && URL.canParse(text, job.url);

    // A link that the props contain names another object, such as the source of a copy.
    if (!isLink || configured.includes(text)) continue;

    const id = idInUrl(remote, new URL(text, job.url));
    if (id !== undefined) ids.add(id);
  }

  return [...ids];
}

/**
 * Returns the ID in the body of an accepted create, if that body is the object
 * and not a job with an ID of its own.
 */
export async function idFromAcceptedBody(
  remote: Remote,
  { object, response }: StepResult,
): Promise<string | undefined> {
  const id = remote.idIn(object);
  if (id === undefined) return undefined;

  const candidate = remote.at(id);
  const job = jobUrl(remote, response);
  const isEcho = compareWithProps(remote, object) === "equal";
  if (job !== undefined && (!isEcho || containsId(job, candidate))) {
    return undefined;
  }

  if (isEcho) {
    // An object that repeats the props may take long to appear.
    const found = await candidate.find().catch(() => null);
    if (found && compareWithProps(remote, found) === "different") {
      return undefined;
    }
    return id;
  }

  const found = await pollBriefly(candidate, true, Boolean);
  if (!found || compareWithProps(remote, found) === "different") {
    return undefined;
  }
  return id;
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
 * Compares an object with the required scalar props, or else with all of them.
 */
function compareWithProps(
  remote: Remote,
  object: unknown,
): "equal" | "different" | "unknown" {
  const { props: schema, propNames, parents } = remote.layout;
  const read = (name: string): unknown =>
    remote.fields.read(object, name, schema.child(name));

  const comparable = propNames.filter((name) => {
    if (parents.includes(name) || schema.child(name).is("x-unreadable")) {
      return false;
    }

    const value = remote.props?.[name];
    const isScalar = value != null && !isContainer(value);
    return isScalar && read(name) != null;
  });
  if (comparable.length === 0) return "unknown";

  const required = comparable.filter((name) => schema.requires(name));
  const compared = required.length > 0 ? required : comparable;

  for (const name of compared) {
    if (!isAlike(remote.props?.[name], read(name))) return "different";
  }
  return "equal";
}

/** Completes the known parts of an ID with its last part. */
function withLastPart(remote: Remote, lastPart: string): string | undefined {
  const { id } = remote.layout;
  const lastName = id.names.at(-1)!;

  return id.formatIfComplete({ ...remote.parameters, [lastName]: lastPart });
}
