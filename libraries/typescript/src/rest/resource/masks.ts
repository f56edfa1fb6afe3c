/**
 * Replaces the masks in a response, such as `***`, with the values that they hide.
 *
 * @module
 */

import { ElementIndex, type Traits } from "../../values/element_index.ts";
import { areEqualByRule } from "../../schema/equality.ts";
import { SchemaCursor } from "../../schema/schema_cursor.ts";
import {
  collectKeys,
  getChild,
  getOrCreate,
  isContainer,
  isEmpty,
  isSameJson,
  jsonReplacer,
  reviveExactInteger,
  toArray,
  toCanonicalJson,
} from "../../values/values.ts";
import { omitUndefined } from "../../protocol/wire.ts";
import { isCredentialName } from "../../schema/secrets.ts";
import {
  ListMatcher,
  type Search,
  searchByTraits,
} from "../../values/list_matcher.ts";

/** A placeholder for a whole secret, such as `****` or `[redacted]`. */
const MASK =
  /^([*•]{3,}|[^\w\s./]+ ?(redacted|masked|hidden) ?[^\w\s./]+|_+redacted_+)$/i;

/** The hidden part of a value such as `sk-****1234`. */
const GAP = /[*•]{3,}/;

/** A token of which only the ends are shown. */
const TOKEN_PREVIEW = /^[\w-]{0,12}[*•]{4,}[\w-]{0,12}$/;

/** A placeholder that is a mask only in place of a secret. */
const LETTER_MASK = /^(x{3,}|X{3,})$/;

/** The password in a URL, after a capture of the text before it. */
const URL_PASSWORD = /^([\w+:.-]+\/\/[^\s/:]*:)([^\s/?]+)(?=@)/;

/** The fields that identify an element of a list, the best first. */
const IDENTIFIERS = ["id", "name", "key"];

/** A position in a response. */
interface Position {
  schema: SchemaCursor;
  path: string[];
  isSensitive?: boolean;
  /** Whether it is in JSON text that has `x-keep-when-removed`. */
  isKept?: boolean;
  isRequired?: boolean;
  /** Whether it is in a list or in JSON text, which no API merges. */
  isEmbedded?: boolean;
  /** Whether it is in a list element that the known value lacks. */
  isInNewElement?: boolean;
}

/** A mask for which no value is known. */
export interface Mask extends Position {
  text: string;
  /** Whether it is sensitive, is named like a credential, or is a URL's password. */
  isSecret: boolean;
}

/** Returns the value to use in place of a mask, or `undefined` to omit it. */
type Fallback = (mask: Mask) => unknown;

/** Whether a value is a placeholder for a whole secret. */
export function isMask(value: unknown): boolean {
  return typeof value === "string" &&
    (MASK.test(value) || value === "REDACTED");
}

/**
 * Replaces each mask in `returned` with the value that `known` has in its place,
 * even if that looks like a mask too. By default, the other masks are omitted.
 */
export function unmask(
  schema: SchemaCursor,
  returned: unknown,
  known: unknown,
  fallback: Fallback = () => undefined,
): unknown {
  return restore(returned, known, { schema, path: [] }, fallback);
}

/** Returns the masks in `returned` for which `known` has no value. */
export function findMasks(
  returned: unknown,
  known?: unknown,
  schema: SchemaCursor = SchemaCursor.of(),
): Mask[] {
  const masks: Mask[] = [];
  unmask(schema, returned, known, (mask) => void masks.push(mask));
  return masks;
}

/** Whether a read lacks a secret that the server can issue, so that the state keeps it. */
export function isWithheld(schema: SchemaCursor, returned: unknown): boolean {
  const isBlank = returned === undefined || returned === "";
  return isBlank && schema.isSensitive && schema.isComputed;
}

/** Whether a value is absent, or is the empty one that an import stores instead. */
export function isAbsent(schema: SchemaCursor, value: unknown): boolean {
  if (value == null) return true;
  if (!isEmpty(value)) return false;

  const rules = schema.getAll("x-equality");
  return rules.includes("empty-is-absent") || isSameJson(value, schema.default);
}

/** Returns the object or array in a string, if the string is JSON text. */
export function parseJsonText(value: unknown): object | undefined {
  if (typeof value !== "string" || !/^\s*[[{]/.test(value)) return undefined;

  try {
    return JSON.parse(value, reviveExactInteger);
  } catch {
    return undefined;
  }
}

/** Whether a value needs a closer look. Most responses have no mask. */
export function mayHaveMask(value: unknown): boolean {
  const content = parseJsonText(value) ?? value;
  if (isContainer(content)) return Object.values(content).some(mayHaveMask);

  if (typeof value !== "string") return false;

  return isSecretMask(value) || GAP.test(value) || isMaskedUrl(value);
}

/** Whether a string in place of a secret is a mask. */
function isSecretMask(text: string): boolean {
  return isMask(text) || LETTER_MASK.test(text);
}

/** Whether a string is a URL whose password is masked. */
function isMaskedUrl(text: string): boolean {
  return isSecretMask(URL_PASSWORD.exec(text)?.[2] ?? "");
}

/** Restores a value of any type. */
function restore(
  returned: unknown,
  known: unknown,
  position: Position,
  fallback: Fallback,
): unknown {
  if (!mayHaveMask(returned)) return returned;

  const { schema, path } = position;
  const isSensitive = position.isSensitive || schema.isSensitive;
  if (typeof returned === "string") {
    return restoreString(
      returned,
      known,
      { ...position, isSensitive },
      fallback,
    );
  }

  const getPosition = (key: string): Position => ({
    ...position,
    schema: schema.child(key),
    path: [...path, key],
    isSensitive,
    isRequired: schema.requires(key),
  });

  if (!Array.isArray(returned)) {
    const entries = Object.entries(returned as object).map(([key, field]) => [
      key,
      restore(field, getChild(known, key), getPosition(key), fallback),
    ]);
    return omitUndefined(Object.fromEntries(entries));
  }

  const partners = findPartners(returned, toArray(known));
  const items = returned.map((item, index) => {
    const element = { ...getPosition(String(index)), isEmbedded: true };
    element.isInNewElement ||= !partners.has(index);

    return restore(item, partners.get(index), element, fallback);
  });
  return items.filter((item) => item !== undefined);
}

/** Restores a mask, a partly masked string, or JSON text with masks. */
function restoreString(
  text: string,
  known: unknown,
  position: Position,
  fallback: Fallback,
): unknown {
  const { schema, path, isSensitive } = position;
  if (text === known || schema.choices?.includes(text)) return text;

  const content = parseJsonText(text);
  if (content) {
    const inner = {
      ...position,
      schema: SchemaCursor.of(),
      isEmbedded: true,
      isKept: position.isKept || schema.is("x-keep-when-removed"),
    };
    const restored = restore(
      content,
      parseJsonText(known) ?? known,
      inner,
      fallback,
    );
    if (isSameJson(restored, content)) return text;

    // A server that masks JSON text also reformats it.
    const json = JSON.stringify(restored, jsonReplacer);
    const isKnown = typeof known === "string" &&
      areEqualByRule("json", json, known);
    return isKnown || isSameJson(restored, known) ? known : json;
  }

  // Prose can have asterisks too, so a partial mask needs more evidence.
  const isPreview = isSensitive && TOKEN_PREVIEW.test(text);
  const isUrl = isMaskedUrl(text);
  const isSecret = isSensitive || isUrl || isCredentialName(path.at(-1) ?? "");
  const isWhole = isSecret ? isSecretMask(text) : isMask(text);
  if (!isWhole && !isPreview && !isUrl && !abbreviates(text, known)) {
    return text;
  }

  if (isAbsent(schema, known)) return fallback({ ...position, text, isSecret });
  return isUrl ? restorePassword(text, known) : known;
}

/** Puts the known password into a URL, whose other parts may have drifted. */
function restorePassword(url: string, known: unknown): unknown {
  const password = URL_PASSWORD.exec(String(known))?.[2];
  if (password === undefined) return known;

  return url.replace(URL_PASSWORD, (_, start) => start + password);
}

/** Whether `text` is `known` with one part hidden, as in `sk-****1234`. */
function abbreviates(text: string, known: unknown): boolean {
  const parts = text.split(GAP);
  if (parts.length !== 2 || typeof known !== "string") return false;

  const [start, end] = parts;
  const hidesPart = known.length > start.length + end.length;
  return hidesPart && known.startsWith(start) && known.endsWith(end);
}

/**
 * Returns the known element for each index of `items` that has one. Content
 * comes before position, because a server may reorder a list.
 */
export function findPartners(
  items: unknown[],
  known: unknown[],
): Map<number, unknown> {
  const matcher = new ListMatcher(items, known);
  const passes = [
    [isSameJson, searchByJson],
    [hasSameVisibleValues, searchByVisibleValues],
    [hasSameIdentifier, searchByIdentifier],
  ] as const;

  for (const [matches, createSearch] of passes) {
    matcher.pairFirst(
      (index, partner) => matches(items[index], known[partner]),
      createSearch(items, known),
    );
  }

  // The server may have normalized an element that has no identifier.
  if (items.length === known.length) {
    matcher.pairFirst((index, partner) =>
      findIdentifier(items[index], known[partner]) === undefined
    );
  }

  return new Map(
    [...matcher.partners].map(([index, partner]) => [index, known[partner]]),
  );
}

/** Indexes the known elements for {@linkcode isSameJson}. */
function searchByJson(items: unknown[], known: unknown[]): Search {
  const getTraits = (value: unknown): Traits =>
    new Map([["", String(toCanonicalJson(value))]]);

  return searchByTraits(
    (index) => getTraits(items[index]),
    () => known.map(getTraits),
  );
}

/** Indexes the known elements for {@linkcode hasSameVisibleValues}. */
function searchByVisibleValues(items: unknown[], known: unknown[]): Search {
  return searchByTraits(
    (index) => collectScalars(items[index], mayHaveMask),
    () =>
      known.map((element) => collectScalars(element, (value) => value == null)),
  );
}

/** Returns the JSON of each scalar in a value that is not ignored, by path. */
function collectScalars(
  value: unknown,
  isIgnored: (scalar: unknown) => boolean,
  path = "",
  traits: Traits = new Map(),
): Traits {
  if (isContainer(value)) {
    for (const [key, child] of Object.entries(value)) {
      collectScalars(child, isIgnored, path + JSON.stringify(key), traits);
    }
  } else if (!isIgnored(value)) {
    traits.set(path, String(toCanonicalJson(value)));
  }
  return traits;
}

/** Indexes the known elements for {@linkcode hasSameIdentifier}. */
function searchByIdentifier(items: unknown[], known: unknown[]): Search {
  const getTraits = (value: unknown, names: string[]): Traits =>
    new Map(names.map((name) => [name, String(spell(value, name))]));

  // The identifier of a known element depends on those that the item shows.
  const indexes = new Map<string, ElementIndex>();
  const createIndex = (shown: string[]): ElementIndex => {
    const traits = known.map((element) => {
      const names = shown.filter((name) => getChild(element, name) != null);
      return getTraits(element, names.slice(0, 1));
    });
    const identified = [...known.keys()].filter((at) => traits[at].size > 0);
    return new ElementIndex(traits, identified);
  };

  return (position, taken) => {
    const item = items[position];
    const shown = getShownIdentifiers(item);
    const index = getOrCreate(indexes, shown.join(), () => createIndex(shown));
    return index.find(getTraits(item, shown), taken);
  };
}

/** Whether two values are equal wherever both are set and none is masked. */
function hasSameVisibleValues(returned: unknown, known: unknown): boolean {
  if (!isContainer(returned) || !isContainer(known)) {
    return isSameJson(returned, known) || mayHaveMask(returned);
  }

  return collectKeys(returned).every((key) => {
    const field = getChild(known, key);
    return field == null ||
      hasSameVisibleValues(getChild(returned, key), field);
  });
}

/** Whether two elements have the same identifier, apart from its case. */
function hasSameIdentifier(returned: unknown, known: unknown): boolean {
  const key = findIdentifier(returned, known);
  if (key === undefined) return false;

  return spell(returned, key) === spell(known, key);
}

/** Returns the JSON of an element's field in lowercase. */
function spell(element: unknown, name: string): string | undefined {
  return toCanonicalJson(getChild(element, name))?.toLowerCase();
}

/** Returns the best identifying field that both elements show. */
function findIdentifier(returned: unknown, known: unknown): string | undefined {
  const shown = getShownIdentifiers(returned);
  return shown.find((name) => getChild(known, name) != null);
}

/** Returns the identifying fields that are set and not masked, the best first. */
function getShownIdentifiers(returned: unknown): string[] {
  return IDENTIFIERS.filter((name) => {
    const value = getChild(returned, name);
    return value != null && !mayHaveMask(value);
  });
}
