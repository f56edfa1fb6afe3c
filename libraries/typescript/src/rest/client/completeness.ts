/**
 * Reads what a page reports about the rest of its collection.
 *
 * Fields are recognized by their usual names. Such a guess can make a listing
 * throw. Only a name with one meaning, such as `total_pages`, ends one early.
 *
 * @module
 */

import { getField, isRecord } from "../../values/values.ts";
import type { Paging, RestResponse } from "./options.ts";

/** How many levels of nested objects are searched for paging fields. */
const MAX_DEPTH = 3;

// These match field names in lower case and with letters only.
/** The number of items, such as `total_count` or `@odata.count`. */
const TOTAL =
  /^(odata)?(count|numfound|total(count|elements|entries|hits|items|records|results|rows|size)?)$/;
/** The number of pages, such as `total_pages`. */
const PAGE_COUNT = /^(totalpages?|numpages|pagecount|lastpage|pages)$/;
/** The names of that number which have no other meaning. */
const CERTAIN_PAGE_COUNT = /^(totalpages|numpages)$/;
/** The number of items on a full page, such as `per_page`. */
const PAGE_SIZE = /^(limit|perpage|pagesize|maxresults)$/;
/** A field that is set if a page follows, such as `has_more` or `next`. */
const HAS_NEXT_PAGE =
  /^(odata)?(next(page)?(cursor|link|marker|offset|token|ur[il])?|continu(e|ationtoken)|(has)?more|hasnext(page)?|(is)?truncated)$/;
/** A field that is true on the last page, such as `is_last`. */
const IS_LAST_PAGE = /^(is)?last(page)?$/;

/** A listing that may lack items. */
export class IncompleteListing extends Error {
  constructor(problem: string) {
    super(`${problem}\nhint: set \`paging\` to the API's style`);
  }
}

/** The paging metadata in a response. */
export interface PageInfo {
  total?: number;
  pageCount?: number;
  /** The number of pages, if no other meaning is possible. */
  certainPageCount?: number;
  pageSize?: number;
  /** The path of a field which states that another page follows. */
  nextPageField?: string;
  /** Whether a field states that no page follows. */
  isLast: boolean;
}

interface Field {
  /** The dotted path in the body, such as `meta.has_more`. */
  path: string;
  /** The key in lower case and with letters only, such as `hasmore`. */
  normalizedName: string;
  value: unknown;
}

/**
 * Reads the counts in a page, and whether another page follows. A marker is a
 * field that states the latter, such as `has_more` or `is_last`.
 */
export function readPageInfo(
  { body, headers }: RestResponse,
  paging: Paging,
): PageInfo {
  const fields = collectFields(body, []);

  const totalHeader = headers.get("x-total-count") ?? headers.get("x-total");
  const pageCountHeader = headers.get("x-total-pages");

  // Only guess a count if its option is absent. `false` disables the count.
  const total = paging.total === undefined
    ? guessCount(fields, TOTAL, totalHeader)
    : readDeclaredCount(body, paging, "total");
  const pageCount = paging.pageCount === undefined
    ? guessCount(fields, PAGE_COUNT, pageCountHeader)
    : readDeclaredCount(body, paging, "pageCount");

  const markers = fields.filter(isMarker);
  const nextPageMarker = markers.find(indicatesMorePages);

  return {
    total,
    pageCount,
    certainPageCount: paging.pageCount === undefined
      ? guessCount(fields, CERTAIN_PAGE_COUNT, pageCountHeader)
      : undefined,
    pageSize: guessCount(fields, PAGE_SIZE),
    nextPageField: nextPageMarker?.path,
    isLast: markers.length > 0 && !nextPageMarker,
  };
}

/**
 * Reads the field that a paging option names, if it names one. Throws if the
 * field holds no count.
 */
function readDeclaredCount(
  body: unknown,
  paging: Paging,
  option: "total" | "pageCount",
): number | undefined {
  const path = paging[option];
  if (!path) return undefined;

  const count = parseCount(getField(body, path));
  if (count === undefined) {
    throw new Error(
      `The page has no number in its field "${path}"\nhint: check \`paging.${option}\``,
    );
  }
  return count;
}

/**
 * Returns the largest count in `header` and the fields that match `pattern`.
 */
function guessCount(
  fields: Field[],
  pattern: RegExp,
  header?: string | null,
): number | undefined {
  const matches = fields.filter((field) => pattern.test(field.normalizedName));
  const values = [header, ...matches.map((field) => field.value)];

  const counts = values.map(parseCount).filter((count) => count !== undefined);
  return counts.length > 0 ? Math.max(...counts) : undefined;
}

/** Whether a field is a marker, such as `has_more` or `is_last`. */
function isMarker({ normalizedName, value }: Field): boolean {
  if (HAS_NEXT_PAGE.test(normalizedName)) return true;

  // `last` and `last_page` can also hold a link or a page number.
  return IS_LAST_PAGE.test(normalizedName) && typeof value === "boolean";
}

/** Whether a marker states that another page follows. */
function indicatesMorePages({ normalizedName, value }: Field): boolean {
  return IS_LAST_PAGE.test(normalizedName) ? !value : Boolean(value);
}

/**
 * Collects the fields of an object and of its nested objects, down to
 * `MAX_DEPTH`. Skips the contents of arrays, which hold the page's items.
 */
function collectFields(object: unknown, parentKeys: string[]): Field[] {
  if (!isRecord(object) || parentKeys.length >= MAX_DEPTH) return [];

  const fields: Field[] = [];
  for (const [key, value] of Object.entries(object)) {
    const keys = [...parentKeys, key];
    const normalizedName = key.toLowerCase().replace(/[^a-z]/g, "");

    fields.push({ path: keys.join("."), normalizedName, value });
    fields.push(...collectFields(value, keys));
  }

  return fields;
}

/** Parses a non-negative integer, such as `42` or `"42"`. */
function parseCount(value: unknown): number | undefined {
  if (typeof value !== "number" && typeof value !== "string") return undefined;
  return /^\d+$/.test(String(value)) ? Number(value) : undefined;
}
