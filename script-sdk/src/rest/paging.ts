/**
 * Iterates over the pages of a collection.
 *
 * @module
 */

import { getChild, getField, toCanonicalJson } from "../values.ts";
import { type Extent, IncompleteListing, readExtent } from "./completeness.ts";
import { describeRequest, RestError } from "./error.ts";
import type {
  Json,
  Paging,
  Query,
  QueryValue,
  RestResponse,
} from "./options.ts";

/** The target and the parameters of one link in a `Link` header. */
const LINK = /<([^>]*)>([^<]*)/g;
const REL_NEXT = /;\s*rel\s*=\s*"?([^";,]*\s)?next\b/i;

/** A collection to iterate over. */
export interface Listing {
  method: string;
  paging: Paging;
  /** Requests a page by its URL, or the collection with more parameters. */
  request(page: URL | Query): Promise<RestResponse>;
  /** The field in which the API wraps its responses. */
  unwrap?: string;
  /**
   * Whether the caller concludes that an object is missing if it is not listed.
   */
  provesAbsence?: boolean;
}

/** What has been received so far. */
interface Progress {
  pages: number;
  count: number;
  /** The extent of the first page. Later ones reflect concurrent changes. */
  extent: Extent;
  /** The first request, for messages. */
  name: string;
}

/** Yields every item. Fails instead of returning a list that is incomplete. */
export function iterateItems(listing: Listing): AsyncGenerator<Json> {
  const { style = "link" } = listing.paging;

  switch (style) {
    case "page":
    case "offset":
      return iterateNumberedPages(listing);
    case "link":
    case "cursor":
      return iterateLinkedPages(listing);
    default:
      throw new Error(
        `Invalid \`paging.style\` "${style}": expected link, cursor, page or offset`,
      );
  }
}

/**
 * Yields the items of pages that are requested by number or offset. A short
 * page is not always the last, so this continues until a page is empty.
 */
async function* iterateNumberedPages(listing: Listing): AsyncGenerator<Json> {
  const { paging } = listing;
  const { style, first = 1 } = paging;
  const visited = new Set<string | undefined>();

  const firstPosition = style === "page" ? first : 0;
  const firstPage = await requestPage(listing, firstPosition);
  const progress = startProgress(listing, firstPage);

  let response: RestResponse | undefined = firstPage;
  while (response) {
    const pageItems = extractItems(response, listing);
    if (pageItems.length === 0) break;

    // A server that ignores the parameter returns the first page again.
    const content = toCanonicalJson(pageItems);
    if (visited.has(content)) {
      ensureAllReceived(progress);
      ensureLastPage(progress, readExtent(response, paging));
      return;
    }
    visited.add(content);

    yield* pageItems;
    progress.pages++;
    progress.count += pageItems.length;

    if (hasReachedDeclaredEnd(progress, response, paging)) break;
    response = await requestNextNumberedPage(listing, progress);
  }

  // Some servers count items that they hide, which only matters for absence.
  if (listing.provesAbsence || paging.total || paging.pageCount) {
    ensureAllReceived(progress);
  }
}

/** Whether the fields that `paging` names show that no page follows. */
function hasReachedDeclaredEnd(
  progress: Progress,
  response: RestResponse,
  paging: Paging,
): boolean {
  if (!paging.total && !paging.pageCount) return false;

  const extent = readExtent(response, paging);
  const { total = Infinity, pageCount = Infinity } = extent;

  if (paging.total && progress.count >= total) return true;
  if (paging.pageCount && progress.pages >= pageCount) return true;
  return false;
}

/**
 * Requests the next page. Returns `undefined` if its number is past the end.
 */
async function requestNextNumberedPage(
  listing: Listing,
  progress: Progress,
): Promise<RestResponse | undefined> {
  const { style, first = 1 } = listing.paging;
  const position = style === "page" ? first + progress.pages : progress.count;

  try {
    return await requestPage(listing, position);
  } catch (error) {
    const isNotFound = error instanceof RestError && error.status === 404;
    if (style === "page" && isNotFound) return undefined;

    rethrowWithoutStatus(error);
  }
}

/** Yields the items of pages that each name the next one. */
async function* iterateLinkedPages(listing: Listing): AsyncGenerator<Json> {
  const { paging } = listing;
  const visited = new Set<string>();

  let response = await requestPage(listing, undefined);
  const progress = startProgress(listing, response);

  while (true) {
    const pageItems = extractItems(response, listing);
    yield* pageItems;
    progress.pages++;
    progress.count += pageItems.length;

    const next = findNextPage(response, paging);
    if (next === undefined) break;
    if (visited.has(String(next))) {
      throw new Error(`${progress.name} links back to an earlier page`);
    }
    visited.add(String(next));

    response = await requestPage(listing, next).catch(rethrowWithoutStatus);
  }

  ensureAllReceived(progress);

  // The declared field overrules any guess from other fields.
  if (paging.next && getField(response.body, paging.next) !== undefined) return;

  ensureLastPage(progress, readExtent(response, paging));

  // Without any sign of paging, a full page may hide further items.
  const hasNextSource = paging.next || response.headers.has("link");
  if (listing.provesAbsence && !hasNextSource) ensureNotFull(progress);
}

/** Requests a page by its URL, or by its number, offset or cursor. */
function requestPage(
  { request, paging }: Listing,
  position: URL | QueryValue | undefined,
): Promise<RestResponse> {
  if (position instanceof URL) return request(position);

  const parameter = paging.parameter ?? paging.style;
  return request({ ...paging.query, [parameter]: position });
}

function startProgress(
  { method, paging }: Listing,
  response: RestResponse,
): Progress {
  return {
    pages: 0,
    count: 0,
    extent: readExtent(response, paging),
    name: describeRequest(method, response.url),
  };
}

/**
 * Rethrows a `RestError` as a plain error. The status of a later page must not
 * make the whole collection look missing.
 */
function rethrowWithoutStatus(error: unknown): never {
  if (error instanceof RestError) throw new Error(error.message);
  throw error;
}

/** Throws if fewer items or pages arrived than the first page announced. */
function ensureAllReceived({ name, count, pages, extent }: Progress): void {
  const { total = 0, pageCount = 0 } = extent;
  if (count < total) {
    throw new IncompleteListing(`${name} returned ${count} of ${total} items`);
  }

  // An empty collection may count as one page.
  if (Math.max(pages, 1) < pageCount) {
    throw new IncompleteListing(
      `${name} returned ${pages} of ${pageCount} pages`,
    );
  }
}

/** Throws if a page states that another one follows. */
function ensureLastPage({ name }: Progress, { more }: Extent): void {
  if (more) {
    throw new IncompleteListing(
      `${name} has more pages, according to its field "${more}"`,
    );
  }
}

/** Throws if the only page is full, and nothing states that it is the last. */
function ensureNotFull({ name, count, pages, extent }: Progress): void {
  const hasSize = extent.total !== undefined || extent.pageCount !== undefined;
  if (extent.isLast || hasSize) return;

  const isFull = count > 0 && count === extent.pageSize;
  if (pages === 1 && isFull) {
    throw new IncompleteListing(
      `${name} returned a full page of ${count} items, so more may follow`,
    );
  }
}

/** Returns the items of a page. Throws if the page holds no list. */
function extractItems(response: RestResponse, listing: Listing): unknown[] {
  const list = findList(response.body, listing);
  if (Array.isArray(list)) return list;

  // Some servers write an empty list as `null`.
  if (list === null) return [];

  const name = describeRequest(listing.method, response.url);
  throw new Error(
    `${name} did not return a list\nhint: set \`paging.items\` to the field with the items`,
  );
}

/**
 * Calls `paging.items` if it is a function. Otherwise, looks for a list in the
 * body itself, then in that field, then in that field of the wrapped object.
 */
function findList(body: unknown, { paging, unwrap }: Listing): unknown {
  const { items: selector } = paging;
  if (typeof selector === "function") return selector(body);

  const wrapped = getField(body, unwrap);
  const candidates = [
    body,
    getField(body, selector),
    getField(wrapped, selector),
  ];
  return candidates.find((value) => Array.isArray(value) || value === null);
}

/** Returns the cursor or the URL of the next page, if there is one. */
function findNextPage(
  { body, headers, url }: RestResponse,
  { style, next }: Paging,
): URL | QueryValue | undefined {
  if (style === "cursor") {
    if (!next) throw new Error("Paging by cursor requires `paging.next`");

    // APIs mark the last page with an empty or null cursor.
    return getField(body, next) || undefined;
  }

  const link = next ? getField(body, next) : guessLink(headers, body);
  return link ? new URL(link, url) : undefined;
}

/** Finds the next page in the `Link` header, or else in the field `next`. */
function guessLink(headers: Headers, body: unknown): string | undefined {
  return findHeaderLink(headers) ?? findBodyLink(body);
}

function findHeaderLink(headers: Headers): string | undefined {
  const header = headers.get("link") ?? "";

  for (const [, target, parameters] of header.matchAll(LINK)) {
    if (REL_NEXT.test(parameters)) return target;
  }
  return undefined;
}

function findBodyLink(body: unknown): string | undefined {
  const next = getChild(body, "next");
  if (typeof next !== "string") return undefined;

  // A field of this name can also hold a cursor.
  const isLink = /^(https?:\/)?[/?]/.test(next);
  return isLink ? next : undefined;
}
