/**
 * Iterates over the pages of a collection.
 *
 * @module
 */

import { getChild, getField, toCanonicalJson } from "../../values/values.ts";
import {
  IncompleteListing,
  type PageInfo,
  readPageInfo,
} from "./completeness.ts";
import { describeRequest, RestError } from "./error.ts";
import { findNextLink } from "./links.ts";
import type {
  Json,
  Paging,
  Query,
  QueryValue,
  RestResponse,
} from "./options.ts";

/** The start of a URL, a path or a query: `https://`, `/` or `?`. */
const LINK_START = /^(https?:\/)?[/?]/;

/** The statuses with which servers reject a page that does not exist. */
const OUT_OF_RANGE_STATUSES: readonly unknown[] = [400, 404, 416, 422];

/** How many linked pages in a row may be empty or repeat an earlier page. */
const MAX_STALE_PAGES = 10_000;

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
  /** Receives the size of the collection from each page that reports it. */
  onTotal?(total: number): void;
}

/** What has been received so far. */
interface Progress {
  pagesRead: number;
  itemsRead: number;
  /** The first page's metadata. Later pages reflect concurrent changes. */
  firstPageInfo: PageInfo;
  /** The method and URL of the first request, for error messages. */
  requestLabel: string;
}

/** Yields every item. Fails instead of returning a list that is incomplete. */
export function iterateItems(listing: Listing): AsyncGenerator<Json> {
  const { style = "link" } = listing.paging;

  switch (style) {
    case "page":
    case "offset":
      return iterateNumberedPages(listing);
    // A response that links to another page outweighs the declaration.
    case "none":
    case "link":
    case "cursor":
      return iterateLinkedPages(listing);
    default:
      throw new Error(
        `Invalid \`paging.style\` "${style}": expected link, cursor, page, offset or none`,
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
  const seenPages = new Set<string | undefined>();

  const firstPosition = style === "page" ? first : 0;
  const firstPage = await requestPage(listing, firstPosition);
  const progress = startProgress(listing, firstPage);

  let response: RestResponse | undefined = firstPage;
  while (response) {
    const pageItems = extractItems(response, listing);
    if (pageItems.length === 0) break;

    const content = toCanonicalJson(pageItems);
    if (seenPages.has(content) && isPageZeroAlias(listing, progress)) {
      listing = { ...listing, paging: { ...paging, first: 1 } };
      response = await requestNextNumberedPage(listing, progress, true);
      continue;
    }

    // A server that ignores the parameter returns the first page again.
    if (seenPages.has(content)) {
      ensureAllReceived(progress);
      ensureLastPage(progress, readPageInfo(response, paging));
      return;
    }
    seenPages.add(content);

    yield* pageItems;
    countPage(listing, progress, response, pageItems);

    if (hasReachedDeclaredEnd(progress, response, paging)) break;

    const pageInfo = readPageInfo(response, paging);
    const isLast = reportsEnd(progress, pageInfo);
    if (isLast && pageInfo.certainPageCount === progress.pagesRead) break;

    response = await requestNextNumberedPage(listing, progress, isLast);
  }

  // Some servers count items that they hide. So only enforce a guessed count if
  // an unlisted object would be treated as missing.
  if (listing.provesAbsence || paging.total || paging.pageCount) {
    ensureAllReceived(progress);
  }
}

/** Adds a page to the progress, and reports its total. */
function countPage(
  { onTotal, paging }: Listing,
  progress: Progress,
  response: RestResponse,
  items: unknown[],
): void {
  const previousItems = progress.itemsRead;
  progress.pagesRead++;
  progress.itemsRead += items.length;
  if (!onTotal) return;

  // A field such as `count` may only describe its own page.
  const { total } = readPageInfo(response, paging);
  const isPageSize = previousItems > 0 && total === items.length;
  if (total !== undefined && !isPageSize) onTotal(total);
}

/** Whether a repeated page is page 1, which many servers also return for page 0. */
function isPageZeroAlias(
  { paging }: Listing,
  { pagesRead }: Progress,
): boolean {
  return paging.style === "page" && paging.first === 0 && pagesRead === 1;
}

/**
 * Whether all items or pages have arrived, according to the field that
 * `paging.total` or `paging.pageCount` names. Guessed counts are ignored.
 */
function hasReachedDeclaredEnd(
  progress: Progress,
  response: RestResponse,
  paging: Paging,
): boolean {
  if (!paging.total && !paging.pageCount) return false;

  const pageInfo = readPageInfo(response, paging);
  const { total = Infinity, pageCount = Infinity } = pageInfo;

  const hasAllItems = Boolean(paging.total) && progress.itemsRead >= total;
  const hasAllPages = Boolean(paging.pageCount) &&
    progress.pagesRead >= pageCount;
  return hasAllItems || hasAllPages;
}

/** Whether a page reports that it is the last, and none of its fields disagrees. */
function reportsEnd(
  { itemsRead, pagesRead }: Progress,
  { isLast, nextPageField, pageCount, total }: PageInfo,
): boolean {
  const isReported = isLast || pageCount !== undefined || total !== undefined;
  const isComplete = itemsRead >= (total ?? 0) && pagesRead >= (pageCount ?? 0);
  return isReported && isComplete && !nextPageField;
}

/**
 * Requests the next page by number or offset. Returns `undefined` if the server
 * rejects a page after the last: with status 404 for a page number, or as an
 * invalid request after a page that `isLast`.
 */
async function requestNextNumberedPage(
  listing: Listing,
  progress: Progress,
  isLast: boolean,
): Promise<RestResponse | undefined> {
  const { style, first = 1 } = listing.paging;
  const position = style === "page"
    ? first + progress.pagesRead
    : progress.itemsRead;

  try {
    return await requestPage(listing, position);
  } catch (error) {
    const status = error instanceof RestError ? error.status : undefined;
    if (style === "page" && status === 404) return undefined;
    if (isLast && OUT_OF_RANGE_STATUSES.includes(status)) return undefined;

    rethrowWithoutStatus(error);
  }
}

/** Yields the items of pages that each hold the URL or cursor of the next. */
async function* iterateLinkedPages(listing: Listing): AsyncGenerator<Json> {
  const { paging } = listing;
  const visited = new Set<string>();
  const seenPages = new Set<string>();
  let stalePages = 0;

  let response = await requestPage(listing, undefined);
  const progress = startProgress(listing, response);

  while (true) {
    const pageItems = extractItems(response, listing);
    const isNew = pageItems.length > 0 && await addPage(seenPages, pageItems);
    stalePages = isNew ? 0 : stalePages + 1;

    yield* pageItems;
    countPage(listing, progress, response, pageItems);

    const next = findNextPage(response, paging);
    if (next === undefined) break;

    if (visited.has(String(next))) {
      throw new Error(`${progress.requestLabel} links back to an earlier page`);
    }
    visited.add(String(next));

    // Not an `IncompleteListing`, which callers retry or ignore.
    if (stalePages >= MAX_STALE_PAGES) {
      const count = MAX_STALE_PAGES.toLocaleString("en-US");
      throw new Error(
        `${progress.requestLabel} returned ${count} pages in a row that are empty or repeat an earlier page\n` +
          "hint: check `paging.next` and `paging.parameter`. If the API also accepts page numbers or offsets, set `paging.style` to page or offset",
      );
    }

    response = await requestPage(listing, next).catch(rethrowWithoutStatus);
  }

  ensureAllReceived(progress);
  ensureNoPageFollows(listing, progress, response);
}

/**
 * Adds a page to `seen`, and returns whether it is new. Stores only a checksum,
 * so that a long listing does not stay in memory.
 */
async function addPage(seen: Set<string>, items: unknown[]): Promise<boolean> {
  let json: string | undefined;
  try {
    json = toCanonicalJson(items);
  } catch {
    // A `paging.items` function can return values that JSON cannot hold.
    return true;
  }

  const bytes = new TextEncoder().encode(json);
  const digest = await crypto.subtle.digest("SHA-256", bytes);
  const checksum = String.fromCharCode(...new Uint8Array(digest));
  if (seen.has(checksum)) return false;

  seen.add(checksum);
  return true;
}

/** Throws if a page without a next link or cursor may not be the last one. */
function ensureNoPageFollows(
  { paging, provesAbsence }: Listing,
  progress: Progress,
  response: RestResponse,
): void {
  // An empty `paging.next` field marks the end, whatever other fields suggest.
  if (paging.next && getField(response.body, paging.next) !== undefined) return;

  ensureLastPage(progress, readPageInfo(response, paging));

  // Without any sign of paging, a full page may hide further items.
  const hasPagingLinks = paging.next || response.headers.has("link");
  if (provesAbsence && !hasPagingLinks) ensureNotFull(progress);
}

/** Requests a page by its URL, or by its number, offset or cursor. */
function requestPage(
  { request, paging }: Listing,
  position: URL | QueryValue | undefined,
): Promise<RestResponse> {
  if (position instanceof URL) return request(position);

  const parameter = paging.parameter ?? paging.style ?? "link";
  return request({ ...paging.query, [parameter]: position });
}

/** Creates the progress of a listing from the response for its first page. */
function startProgress(
  { method, paging }: Listing,
  response: RestResponse,
): Progress {
  return {
    pagesRead: 0,
    itemsRead: 0,
    firstPageInfo: readPageInfo(response, paging),
    requestLabel: describeRequest(method, response.url),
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
function ensureAllReceived(
  { requestLabel, itemsRead, pagesRead, firstPageInfo }: Progress,
): void {
  const { total = 0, pageCount = 0 } = firstPageInfo;
  if (itemsRead < total) {
    throw new IncompleteListing(
      `${requestLabel} returned ${itemsRead} of ${total} items`,
    );
  }

  // An empty collection may count as one page.
  if (Math.max(pagesRead, 1) < pageCount) {
    throw new IncompleteListing(
      `${requestLabel} returned ${pagesRead} of ${pageCount} pages`,
    );
  }
}

/** Throws if a page states that another one follows. */
function ensureLastPage(
  { requestLabel }: Progress,
  { nextPageField }: PageInfo,
): void {
  if (nextPageField) {
    throw new IncompleteListing(
      `${requestLabel} has more pages, according to its field "${nextPageField}"`,
    );
  }
}

/** Throws if the only page is full, and nothing states that it is the last. */
function ensureNotFull(
  { requestLabel, itemsRead, pagesRead, firstPageInfo }: Progress,
): void {
  // `ensureAllReceived` checks a collection that states its size.
  const hasSize = firstPageInfo.total !== undefined ||
    firstPageInfo.pageCount !== undefined;
  if (firstPageInfo.isLast || hasSize) return;

  const isFull = itemsRead > 0 && itemsRead === firstPageInfo.pageSize;
  if (pagesRead === 1 && isFull) {
    throw new IncompleteListing(
      `${requestLabel} returned a full page of ${itemsRead} items, so more may follow`,
    );
  }
}

/** Returns the items of a page. Throws if the page holds no list. */
function extractItems(response: RestResponse, listing: Listing): unknown[] {
  const list = findList(response.body, listing);
  if (Array.isArray(list)) return list;

  // Some servers write an empty list as `null`.
  if (list === null) return [];

  const requestLabel = describeRequest(listing.method, response.url);
  throw new Error(
    `${requestLabel} did not return a list\nhint: set \`paging.items\` to the field with the items`,
  );
}

/**
 * Returns the list in a body. Calls `paging.items` if it is a function.
 * Otherwise, returns the first array or `null` among `body`,
 * `body[paging.items]` and `body[unwrap][paging.items]`.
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
  const link = findNextLink(headers);
  return link === null ? undefined : link ?? findBodyLink(body);
}

/** Returns the body's `next` field, if it holds a URL, a path or a query. */
function findBodyLink(body: unknown): string | undefined {
  const next = getChild(body, "next");
  if (typeof next !== "string") return undefined;

  // A field of this name can also hold a cursor.
  return LINK_START.test(next) ? next : undefined;
}
