/**
 * Finds an object by the props that the option `unique` lists.
 *
 * @module
 */

import { persists } from "../../define/guards.ts";
import { isRecord } from "../../values/values.ts";
import { pollBriefly } from "./confirmation.ts";
import { mayMeanMissing } from "../client/error.ts";
import { requireFact } from "./facts.ts";
import type { Json } from "../client/options.ts";
import type { Remote } from "./remote.ts";
import { searchCollection } from "./search.ts";
import { expand } from "./template.ts";

/** The last create that waits for each key of {@linkcode getUniqueKey}. */
const queues = new Map<string, Promise<unknown>>();

/** Whether the props set a value that `unique` lists. */
export function hasUniqueValue({ layout, props }: Remote): boolean {
  const { unique = [] } = layout.definition;
  return unique.some((name) => props?.[name] != null);
}

/** Returns a key that is equal for all creates which could match one object. */
export function getUniqueKey(remote: Remote): string {
  const { layout, parameters, props } = remote;
  const values = layout.definition.unique?.map((name) => props?.[name]);

  // Folding the case only makes a few more creates wait for each other.
  const collection = expand(layout.collection, parameters);
  return JSON.stringify([collection, values]).toLowerCase();
}

/**
 * Runs `create` after this process's earlier creates with the same values. Use
 * it if the call's only host lock is taken.
 */
export async function runInTurn<T>(
  remote: Remote,
  create: () => Promise<T>,
): Promise<T> {
  const key = `${remote.api.options.baseUrl} ${getUniqueKey(remote)}`;
  const result = (queues.get(key) ?? Promise.resolve()).then(create, create);
  queues.set(key, result);

  try {
    return await result;
  } finally {
    if (queues.get(key) === result) queues.delete(key);
  }
}

/** Throws if a search that finds nothing would prove nothing. */
export function requirePaging(remote: Remote, outcome: string): void {
  if (typeof remote.layout.definition.list === "function") return;
  requireFact(remote, "paging", outcome);
}

/** Returns the ID of an existing object with the same `unique` props. */
export async function findByUniqueProps(
  remote: Remote,
): Promise<string | undefined> {
  if (!hasUniqueValue(remote)) return undefined;

  // A list may still have a deleted object, and a read may lack a new one.
  const unreadIds = new Set<string>();
  const existingId = await searchCollection(remote, async (items) => {
    for await (const id of filterMatches(remote, items)) {
      if (await mayExist(remote, id)) return id;
      unreadIds.add(id);
    }
  });
  if (existingId !== undefined) return existingId;

  let ids: string[] = [];
  const areMissing = async (): Promise<boolean> => {
    ids = await filterExisting(remote, [...unreadIds]);
    return ids.length === 0;
  };
  if (unreadIds.size > 0) await persists(remote.context, areMissing);
  return ids[0];
}

/**
 * Returns the ID of a new object whose create has not revealed it. Throws
 * unless exactly one object matches.
 */
export async function findCreatedId(
  remote: Remote,
  options: { isPending: boolean },
): Promise<string> {
  const search = async (): Promise<string[]> => {
    const listed = await searchCollection(
      remote,
      (items) => Array.fromAsync(filterMatches(remote, items)),
    );
    return await filterExisting(remote, [...new Set(listed)]);
  };

  const isFound = (ids: string[]): boolean => ids.length > 0;
  const ids = await pollBriefly(remote, search, isFound, options);
  if (ids.length === 1) return ids[0];

  const matches = ids.length === 0
    ? "no object matches"
    : `the objects "${ids.join('", "')}" all match`;
  throw new Error(
    `The response to the create has no ID, and ${matches} the \`unique\` props`,
  );
}

/** Yields the ID of each listed object with the same `unique` props. */
async function* filterMatches(
  remote: Remote,
  items: AsyncIterable<Json>,
): AsyncGenerator<string> {
  const { layout, fields, props } = remote;
  const { unique = [] } = layout.definition;

  for await (const item of items) {
    const id = remote.getItemId(item);

    // A collection may list only names, so read the object for such an item.
    const object = isRecord(item) ? item : await remote.withId(id).find();
    if (!object || remote.isDeleted(object)) continue;

    const isMatch = unique.every((name) => {
      const value = fields.read(object, name, layout.props.child(name));
      return layout.isSameValue(name, value, props?.[name]);
    });
    if (isMatch) yield id;
  }
}

async function filterExisting(
  remote: Remote,
  ids: string[],
): Promise<string[]> {
  const results = await Promise.all(ids.map((id) => mayExist(remote, id)));
  return ids.filter((_, index) => results[index]);
}

/** Whether a listed object counts, because no read reports it as missing. */
async function mayExist(remote: Remote, id: string): Promise<boolean> {
  const { canRead, definition } = remote.layout;
  if (!canRead || definition.read === "collection") return true;

  try {
    return await remote.withId(id).find() !== null;
  } catch (error) {
    if (mayMeanMissing(error)) return true;
    throw error;
  }
}
