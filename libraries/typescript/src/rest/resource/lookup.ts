/**
 * Finds the object of a data source by its ID, or by a prop such as its name.
 *
 * @module
 */

import { DiagnosticsError } from "../../errors/diagnostics.ts";
import { isRecord, type PlainObject } from "../../values/values.ts";
import { separateWords } from "./fields.ts";
import type { Layout } from "./layout.ts";
import type { Remote } from "./remote.ts";
import { searchCollection } from "./search.ts";
import { verifyAbsence } from "./verification.ts";

/** How many IDs the error for several matches lists. */
const MAX_LISTED_IDS = 5;

/** Throws unless a definition can search its collection by the prop `name`. */
export function validateLookup(layout: Layout, name: string): void {
  const key = layout.ownIdParts.at(-1);
  if (key === undefined || layout.definition.list === false) {
    throw new Error("`lookup` needs a collection that can be listed");
  }

  if (name === key || !layout.propNames.includes(name)) {
    throw new Error(`\`lookup\` must name a prop other than \`${key}\``);
  }
}

/** Reads the object at its ID. Throws if it is missing. */
export async function findById(remote: Remote): Promise<PlainObject> {
  const object = await remote.find();
  if (object) return object;

  await verifyAbsence(remote);
  throw new Error(`The object "${remote.id}" does not exist`);
}

/**
 * Returns a `Remote` for the object that either the last part of its ID or the
 * prop `name` identifies. Exactly one of them must be set.
 */
export async function resolveLookup(
  remote: Remote,
  name: string,
): Promise<Remote> {
  const { layout, props } = remote;
  const key = layout.ownIdParts.at(-1)!;

  const hasKey = props?.[key] != null;
  if (hasKey === (props?.[name] != null)) {
    throw DiagnosticsError.at(
      ["props", name],
      "Invalid lookup",
      `Set exactly one of the ${toWords(key)} and the ${toWords(name)}.`,
    );
  }

  return hasKey ? remote : remote.withId(await searchId(remote, name));
}

/** Returns the ID of the only object that has the configured value of `name`. */
async function searchId(remote: Remote, name: string): Promise<string> {
  const ids = await findMatchingIds(remote, name);
  if (ids.length === 1) return ids[0];

  if (ids.length === 0) {
    await verifyAbsence(remote);
    throw DiagnosticsError.at(
      ["props", name],
      "No object matches",
      `No object that the credentials can list has this ${toWords(name)}.`,
    );
  }

  const key = toWords(remote.layout.ownIdParts.at(-1)!);
  const prop = toWords(name);
  const examples = ids.slice(0, MAX_LISTED_IDS).join('", "');
  throw DiagnosticsError.at(
    ["props", name],
    "Several objects match",
    `${ids.length} objects have this ${prop}, including "${examples}".\n\nhint: set the ${key} instead`,
  );
}

/** Spells `tokenId` as "token ID", because each tool has its own name for a prop. */
function toWords(name: string): string {
  return separateWords(name, " ").replace(/\bid\b/, "ID");
}

/** Returns the IDs of all objects that have the configured value of `name`. */
function findMatchingIds(remote: Remote, name: string): Promise<string[]> {
  return searchCollection(remote, async (items) => {
    // An object can appear on two pages if the collection changes.
    const ids = new Set<string>();
    for await (const item of items) {
      if (await isMatch(remote, item, name)) ids.add(remote.getItemId(item));
    }
    return [...ids];
  });
}

/** Whether an item of the collection has the configured value of `name`. */
async function isMatch(
  remote: Remote,
  item: unknown,
  name: string,
): Promise<boolean> {
  const { fields, layout, props } = remote;

  // A collection may list only IDs or summaries, so read such an item.
  const hasField = isRecord(item) && fields.read(item, name) !== undefined;
  const object = hasField
    ? item
    : await remote.withId(remote.getItemId(item)).find();
  if (!object || remote.isDeleted(object)) return false;

  const value = fields.read(object, name, layout.props.child(name));
  return layout.isSameValue(name, value, props?.[name]);
}
