/**
 * Reads what a page reports about the rest of its collection.
 *
 * Fields are recognized by their usual names. Such a guess can fail a listing,
 * but never ends one early.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { getField } from "../values.ts";
import type { Paging, RestResponse } from "./options.ts";

const MAX_DEPTH = 3;

// These match names in lower case and without punctuation.
const TOTAL =
  /^(odata)?(count|numfound|total(count|elements|entries|hits|items|records|results|rows|size)?)$/;
const PAGE_COUNT = /^(totalpages?|numpages|pagecount|lastpage|pages)$/;
const PAGE_SIZE = /^(limit|perpage|pagesize|maxresults)$/;
const MORE =
  /^(odata)?(next(page)?(cursor|link|marker|offset|token|ur[il])?|continu(e|ationtoken)|(has)?more|hasnext(page)?|(is)?truncated)$/;
const LAST = /^(is)?last(page)?$/;

/** A listing that may lack items. */
export class IncompleteListing extends Error {
  constructor(problem: string) {
    super(`${problem}\nhint: set \`paging\` to the API's style`);
  }
}

/** The size of a collection, as far as a page states it. */
export interface Extent {
  total?: number;
  pageCount?: number;
  pageSize?: number;
  /** The path of a field which states that another page follows. */
  more?: string;
  /** Whether a field states that no page follows. */
  isLast: boolean;
}

interface Field {
  path: string;
  name: string;
  value: unknown;
}

/** Reads the totals and markers of a page. */
export function readExtent(
  { body, headers }: RestResponse,
  paging: Paging,
): Extent {
  const fields = collectFields(body, []);

  // Only guess a count if its option is absent. `false` disables the count.
  const totalHeader = headers.get("x-total-count") ?? headers.get("x-total");
  const total = paging.total === undefined
    ? guessCount(fields, TOTAL, totalHeader)
    : readDeclaredCount(body, paging, "total");
  const pageCount = paging.pageCount === undefined
    ? guessCount(fields, PAGE_COUNT, headers.get("x-total-pages"))
    : readDeclaredCount(body, paging, "pageCount");

  const markers = fields.filter(isMarker);
  const moreMarker = markers.find(indicatesMorePages);

  return {
    total,
    pageCount,
    pageSize: guessCount(fields, PAGE_SIZE),
    more: moreMarker?.path,
    isLast: markers.length > 0 && !moreMarker,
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
  const matches = fields.filter((field) => pattern.test(field.name));
  const values = [header, ...matches.map((field) => field.value)];

  const counts = values.map(parseCount).filter((count) => count !== undefined);
  return counts.length > 0 ? Math.max(...counts) : undefined;
}

/** Whether a field states if another page follows. */
function isMarker({ name, value }: Field): boolean {
  if (MORE.test(name)) return true;
  return LAST.test(name) && typeof value === "boolean";
}

/** Whether a marker states that another page follows. */
function indicatesMorePages({ name, value }: Field): boolean {
  return LAST.test(name) ? !value : Boolean(value);
}

/** Collects the fields outside the page's lists. */
function collectFields(object: unknown, parents: string[]): Field[] {
  if (!isRecord(object) || parents.length >= MAX_DEPTH) return [];

  const fields: Field[] = [];
  for (const [key, value] of Object.entries(object)) {
    const steps = [...parents, key];
    const name = key.toLowerCase().replace(/[^a-z]/g, "");

    fields.push({ path: steps.join("."), name, value });
    fields.push(...collectFields(value, steps));
  }

  return fields;
}

function parseCount(value: unknown): number | undefined {
  if (typeof value !== "number" && typeof value !== "string") return undefined;
  return /^\d+$/.test(String(value)) ? Number(value) : undefined;
}
