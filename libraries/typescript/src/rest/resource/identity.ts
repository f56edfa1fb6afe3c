/**
 * Determines the ID of a new object. A wrong ID would make later changes hit
 * someone else's object, so only sources that identify the object count.
 *
 * @module
 */

import { normalizeId } from "../../values/object_id.ts";
import { getChild, isContainer, isSameJson } from "../../values/values.ts";
import { isAlike, pollUntilVisible } from "./confirmation.ts";
import { mayMeanMissing } from "../client/error.ts";
import { getHeaderUrl, getJobUrl, parseIdFromUrl, startsJob } from "./jobs.ts";
import { getReason } from "./lost_create.ts";
import { mayHaveMask } from "./masks.ts";
import type { RestResponse } from "../client/options.ts";
import type { Remote, StepResult } from "./remote.ts";
import { collectStrings } from "../../schema/secrets.ts";

/** The start of a URL or an absolute path: `http://`, `https://` or `/`. */
const LINK_START = /^(https?:\/)?\//;

/** The characters between the values in a URL such as `/jobs/1?of=2&x=3`. */
const URL_SEPARATOR = /[/?=&]/;

/** The result of a create. */
export interface Created extends StepResult {
  /** The error that explains why the response or its body is missing. */
  loss?: string;
}

/**
 * Returns the ID of a new object, if the props or the response determine it.
 * The body takes precedence over the `Location` header.
 */
export async function resolveCreatedId(
  remote: Remote,
  { object, response, loss }: Created,
): Promise<string | undefined> {
  const hasJob = startsJob(remote, response);
  const location = getHeaderUrl(response);
  const locationId = parseIdFromUrl(remote, location);

  // The body may describe the job instead of the object.
  if (hasJob) return remote.hasId ? remote.id : locationId;

  const bodyId = remote.extractId(object);
  if (!remote.hasId) {
    const returnedId = bodyId ?? locationId;
    if (returnedId !== undefined) return returnedId;

    return await resolveAliasId(remote, location);
  }

  // Without the body, only `Location` can reveal a normalized name.
  const linkedId = loss ? parseOwnId(remote, location) : undefined;
  const returnedId = linkedId ?? bodyId;
  if (returnedId === remote.id) return returnedId;

  // The response and the props disagree: the server has normalized the name, or
  // the response describes something else. Prefer the object at the configured ID.
  let serverObject: unknown;
  try {
    serverObject = remote.layout.canRead ? await remote.find() : null;
  } catch (error) {
    // A failed read proves no absence, so the returned ID needs other evidence.
    if (!await isNewObject(remote, returnedId!, error)) {
      throw new Error(
        `The response names the ID "${returnedId}", which a read could not confirm: ${
          getReason(error)
        }`,
      );
    }
  }

  return serverObject ? remote.extractId(serverObject) : returnedId;
}

/** Whether `id` names the new object, after a read of the configured ID has failed. */
async function isNewObject(
  remote: Remote,
  id: string,
  error: unknown,
): Promise<boolean> {
  if (isAlike(id, remote.id)) return true;

  // A server that normalizes a name may reject the original one.
  if (!mayMeanMissing(error)) return false;

  return await pollUntilVisible(remote.withId(id)) !== null;
}

/** Returns the ID in a URL, with only the parents taken from the props. */
function parseOwnId(remote: Remote, url: URL | undefined): string | undefined {
  const { layout, parameters } = remote;
  const parents = layout.parents.map((name) => [name, parameters[name]]);

  return parseIdFromUrl(remote, url, Object.fromEntries(parents));
}

/**
 * Takes the ID from the last segment of a `location` that does not match the
 * object's path, such as `/v2/things/7` for `/items/{id}`. Only trusts that ID
 * if both URLs return the same body.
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

  // A failed read proves nothing, so it only leaves the ID unconfirmed.
  const aliasBody = await remote.api.get(location).catch(() => undefined);
  const directBody = await tryReadBody(remote.withId(id));
  if (aliasBody === undefined) return undefined;

  return isSameJson(aliasBody, directBody) ? id : undefined;
}

/** Returns the whole body of a read, or `undefined` if the read fails. */
async function tryReadBody(remote: Remote): Promise<unknown> {
  try {
    const { object, response } = await remote.read();

    // A function or a search of the collection has no response.
    const body = response?.body;
    return body ?? object;
  } catch {
    return undefined;
  }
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

  // With links to several objects, the new one cannot be identified.
  const linkedIds = collectLinkedIds(remote, job);
  if (linkedIds.length === 1) return linkedIds[0];

  return extractEmbeddedId(remote, job.body);
}

/** Returns the ID of the object inside a job, if it matches the props. */
function extractEmbeddedId(remote: Remote, job: unknown): string | undefined {
  const embedded = getChild(job, "result") ?? getChild(job, "response");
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
    const isLink = LINK_START.test(text) && URL.canParse(text, job.url);

    // A link that the props contain names another object, such as the source of a copy.
    if (!isLink || propStrings.includes(text)) continue;

    const id = parseIdFromUrl(remote, new URL(text, job.url));
    if (id !== undefined) ids.add(id);
  }

  return [...ids];
}

/**
 * Returns the ID in the response to a create that started a job, if the body
 * describes the new object and not the job.
 */
export async function resolveAcceptedId(
  remote: Remote,
  { object, response }: StepResult,
): Promise<string | undefined> {
  const id = remote.extractId(object);
  if (id === undefined) return undefined;

  const candidate = remote.withId(id);
  const jobUrl = getJobUrl(remote, response);
  const echoesProps = compareWithProps(remote, object) === "equal";

  // If there is a job, the body describes it unless it repeats the props. An ID
  // that appears in the job's URL is the job's own.
  const isJobBody = jobUrl !== undefined &&
    (!echoesProps || containsId(jobUrl, candidate));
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
  const lastName = layout.id.names.at(-1)!;
  const urlValues = String(url).split(URL_SEPARATOR);

  return urlValues.includes(parameters[lastName]);
}

/**
 * Compares the API's object with the scalar props that both it and the
 * configuration set. Returns `"unknown"` if there are none.
 */
export function compareWithProps(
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
    return isScalar && read(name) != null && !mayHaveMask(read(name));
  });
  if (comparableNames.length === 0) return "unknown";

  // Servers may override optional props, so prefer the required ones.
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
