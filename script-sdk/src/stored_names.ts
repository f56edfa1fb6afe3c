/**
 * Lets `migrateState` read a stored field under the name of either tool.
 *
 * @module
 */

import { isRecord } from "./diagnostics.ts";

/** The position between two words, as in `user|Id` or `HTTP|Server`. */
const WORD_BOUNDARY = /_|(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/;

/** A nested name that Pulumi's SDKs reserve, and store with a suffix. */
const RESERVED_NAME =
  /^(clear|copy|fromkeys|get|items|keys|pop|popitem|pulumi|setdefault|str|update|values|warnings)(Value)?$/;

/**
 * Runs `migrate` while each key in `attributes` has its other spellings as
 * aliases. Only the old schema could tell an object from a map, so the aliases
 * are not enumerable, and no map gains or loses a key.
 */
export async function withNameAliases<T>(
  attributes: unknown,
  migrate: () => T,
): Promise<Awaited<T>> {
  const cleanups: (() => void)[] = [];
  addAliases(attributes, cleanups);

  try {
    return await migrate();
  } finally {
    for (const cleanup of cleanups) cleanup();
  }
}

function addAliases(value: unknown, cleanups: (() => void)[]): void {
  if (Array.isArray(value)) {
    for (const item of value) addAliases(item, cleanups);
    return;
  }
  if (!isRecord(value)) return;

  for (const key of Object.keys(value)) {
    addAliases(value[key], cleanups);

    for (const alias of getSpellings(key)) {
      if (!(alias in value)) cleanups.push(addAlias(value, key, alias));
    }
  }
}

/** Defines one alias, and returns the function that removes it. */
function addAlias(
  object: Record<string, unknown>,
  key: string,
  alias: string,
): () => void {
  let lastRead: unknown;

  function get(): unknown {
    if (key in object) lastRead = object[key];
    return lastRead;
  }

  // An assignment adds the last key, as it would without the alias.
  function set(value: unknown): void {
    delete object[alias];
    object[alias] = value;
  }

  Reflect.defineProperty(object, alias, { get, set, configurable: true });

  return () => {
    if (Object.getOwnPropertyDescriptor(object, alias)?.get !== get) return;
    Reflect.deleteProperty(object, alias);

    // In `a.newKey ??= a.new_key; delete a.new_key`, the alias prevents the
    // assignment.
    if (lastRead !== undefined && !(key in object)) {
      Reflect.set(object, alias, lastRead);
    }
  };
}

/** Returns the names that a field stored as `key` can have in either tool. */
function getSpellings(key: string): string[] {
  const reserved = RESERVED_NAME.exec(key);
  if (reserved) return [reserved[1], `${reserved[1]}Value`];

  const words = key.split(WORD_BOUNDARY).map((word) => word.toLowerCase());
  if (words.length < 2 || words.includes("")) return [];

  const capitalized = words.map((word, index) =>
    index === 0 ? word : word[0].toUpperCase() + word.slice(1)
  );

  // Snake case hides an acronym, as in `baseURL`.
  const withAcronym = words.map((word, index) =>
    capitalized.with(index, word.toUpperCase()).join("")
  );

  return [words.join("_"), capitalized.join(""), ...withAcronym];
}
