/**
 * Tells a missing object from a wrong base URL, through the `verifyPath` of a
 * resource or a data source.
 *
 * @module
 */

import {
  ensureReachable,
  getSession,
  RestClient,
  verifyCredentialsOnce,
} from "../client/client.ts";
import type { Layout, StepName } from "./layout.ts";
import type { Remote } from "./remote.ts";
import type { Session } from "../client/session.ts";
import { getPlaceholders } from "./template.ts";
import { unlessAborted } from "../../runtime/waiting.ts";

/**
 * How long calls share a successful request, in milliseconds. The path is often
 * a large collection, and a deleted parent makes many objects missing at once.
 */
const MAX_AGE = 10_000;

interface SharedRequest {
  outcome: Promise<void>;
  startedAt: number;
}

/** The recent requests of each API, by path. */
const requestsBySession = new WeakMap<Session, Map<string, SharedRequest>>();

/**
 * Throws unless the definition's `verifyPath`, if it has one, succeeds. Call
 * this before reporting that an object is missing. If a function runs `step`,
 * the API's `verifyPath` applies too, because the function may catch any error.
 */
export async function verifyAbsence(
  remote: Remote,
  step?: StepName,
): Promise<void> {
  const { definition } = remote.layout;
  const { signal } = remote.context;

  try {
    if (definition.verifyPath) {
      await unlessAborted(shareRequest(remote, definition.verifyPath), signal);
    }
    if (step && typeof definition[step] === "function") {
      await verifyCredentialsOnce(remote.api);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw new Error(
      `The server did not find the object, but the base URL or the credentials may be wrong: ${
        (error as Error).message
      }\n` +
        "hint: check the provider's URL and credentials. If the object of a resource is really gone, remove the resource from the state",
    );
  }
}

/** Throws unless the definition's `verifyPath` succeeds, and only with the API's credentials. */
export async function testVerifyPath(remote: Remote): Promise<void> {
  await verifyAbsence(remote);

  const { auth, ...options } = remote.api.options;
  const { verifyPath } = remote.layout.definition;
  if (!auth || !verifyPath) return;

  const anonymous = new RestClient(options, remote.context.signal);
  const isPublic = await ensureReachable(anonymous, verifyPath).then(
    () => true,
    () => false,
  );
  if (isPublic) throw new Error(`${verifyPath} succeeds without credentials`);
}

/** Requests a path, unless another call has just done so without failing. */
function shareRequest({ api }: Remote, path: string): Promise<void> {
  const session = getSession(api);
  const requests = requestsBySession.get(session) ?? new Map();
  requestsBySession.set(session, requests);

  const recent = requests.get(path);
  if (recent && Date.now() - recent.startedAt < MAX_AGE) return recent.outcome;

  const outcome = ensureReachable(api, path);
  requests.set(path, { outcome, startedAt: Date.now() });
  outcome.catch(() => requests.delete(path));
  return outcome;
}

/**
 * Returns the paths that `denobridge check` can try as `verifyPath`, best first:
 * the top-level collection of the resource, or that of its first ancestor.
 */
export function getVerifyCandidates(layout: Layout): string[] {
  const { definition, collection, listStep } = layout;
  const ownCollections = [listStep.path, collection];

  // Such a collection fails once its last object is gone.
  const failsIfEmpty = definition.emptyListStatus !== undefined;

  const candidates = new Set<string>();
  for (const template of [...ownCollections, definition.path]) {
    const path = getStaticPrefix(template);
    if (!path.startsWith("/") || path === "/") continue;
    if (path === definition.path) continue;
    if (failsIfEmpty && ownCollections.includes(path)) continue;

    candidates.add(path);
  }

  return [...candidates];
}

/**
 * Returns the segments before the first placeholder, such as `/orgs` for
 * `/orgs/{org}/teams`. Keeps a trailing slash, and a query without placeholders.
 */
function getStaticPrefix(template: string): string {
  const [path, query] = template.split("?");
  const segments = path.split("/");

  const end = segments.findIndex(hasPlaceholder);
  const slash = path.endsWith("/") ? "/" : "";
  const prefix = end === -1 ? path : segments.slice(0, end).join("/") + slash;

  const keepsQuery = query !== undefined && !hasPlaceholder(query);
  return keepsQuery ? `${prefix}?${query}` : prefix;
}

/** Whether a part of a template has a placeholder. */
function hasPlaceholder(text: string): boolean {
  return getPlaceholders(text).length > 0;
}
