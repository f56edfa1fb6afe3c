/**
 * Iterates over the pages of a collection.
 *
 * @module
 */

import { canonicalJson, childOf, fieldAt } from "../values.ts";
import { type Extent, extentOf, IncompleteListing } from "./completeness.ts";
import { requestName, RestError } from "./error.ts";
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
export function items(listing: Listing): AsyncGenerator<Json> {
  const { style = "link" } = listing.paging;

  switch (style) {
    case "page":
    case "offset":
      return numberedItems(listing);
    case "link":
    case "cursor":
      return linkedItems(listing);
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
async function* numberedItems(listing: Listing): AsyncGenerator<Json> {
  const { paging } = listing;
  const { style, first = 1 } = paging;
  const visited = new Set<string | undefined>();

  const firstPage = await requestPage(listing, style === "page" ? first : 0);
  const progress = startProgress(listing, firstPage);

  let response: RestResponse | undefined = firstPage;
  while (response) {
    const found = itemsIn(response, listing);
    if (found.length === 0) break;

    // A server that ignores the parameter returns the first page again.
    const content = canonicalJson(found);
    if (visited.has(content)) {
      ensureAllReceived(progress);
      ensureLastPage(progress, extentOf(response, paging));
      return;
    }
    visited.add(content);

    yield* found;
    progress.pages++;
    progress.count += found.length;

    if (reachedDeclaredEnd(progress, response, paging)) break;
    response = await requestNextNumberedPage(listing, progress);
  }

  // Some servers count items that they hide, which only matters for absence.
  if (listing.provesAbsence || paging.total || paging.pageCount) {
    ensureAllReceived(progress);
  }
}

/** Whether the fields that `paging` names show that no page follows. */
function reachedDeclaredEnd(
  progress: Progress,
  response: RestResponse,
  paging: Paging,
): boolean {
  if (!paging.total && !paging.pageCount) return false;

  const { total = Infinity, pageCount = Infinity } = extentOf(response, paging);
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
async function* linkedItems(listing: Listing): AsyncGenerator<Json> {
  const { paging } = listing;
  const visited = new Set<string>();

  let response = await requestPage(listing, undefined);
  const progress = startProgress(listing, response);

  while (true) {
    const found = itemsIn(response, listing);
    yield* found;
    progress.pages++;
    progress.count += found.length;

    const next = nextIn(response, paging);
    if (next === undefined) break;
    if (visited.has(String(next))) {
      throw new Error(`${progress.name} links back to an earlier page`);
    }
    visited.add(String(next));

    response = await requestPage(listing, next).catch(rethrowWithoutStatus);
  }

  ensureAllReceived(progress);

  // The declared field overrules any guess from other fields.
  if (paging.next && fieldAt(response.body, paging.next) !== undefined) return;

  ensureLastPage(progress, extentOf(response, paging));
  if (listing.provesAbsence && !paging.next && !response.headers.has("link")) {
    ensureNotFull(progress);
  }
}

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
    extent: extentOf(response, paging),
    name: requestName(method, response.url),
  };
}

/**
 * The status of a later page must not make the whole collection look missing.
 */
function rethrowWithoutStatus(error: unknown): never {
  if (error instanceof RestError) throw new Error(error.message);
  throw error;
}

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

function itemsIn(
  { body, url }: RestResponse,
  { method, paging, unwrap }: Listing,
): unknown[] {
  const { items } = paging;
  const candidates = typeof items === "function"
    ? [items(body)]
    : [body, fieldAt(body, items), fieldAt(fieldAt(body, unwrap), items)];

  for (const candidate of candidates) {
    if (Array.isArray(candidate)) return candidate;

    // Some servers write an empty list as `null`.
    if (candidate === null) return [];
  }

  const name = requestName(method, url);
  throw new Error(
    `${name} did not return a list\nhint: set \`paging.items\` to the field with the items`,
  );
}

/** Returns the cursor or the URL of the next page, if there is one. */
function nextIn(
  { body, headers, url }: RestResponse,
  { style, next }: Paging,
): URL | QueryValue | undefined {
  if (style === "cursor") {
    if (!next) throw new Error("Paging by cursor requires `paging.next`");
    return fieldAt(body, next) || undefined;
  }

  const link = next ? fieldAt(body, next) : guessLink(headers, body);
  return link ? new URL(link, url) : undefined;
}

function guessLink(headers: Headers, body: unknown): string | undefined {
  return linkInHeader(headers) ?? linkInBody(body);
}

function linkInHeader(headers: Headers): string | undefined {
  const header = headers.get("link") ?? "";

  for (const [, target, parameters] of header.matchAll(LINK)) {
    if (REL_NEXT.test(parameters)) return target;
  }
  return undefined;
}

function linkInBody(body: unknown): string | undefined {
  const next = childOf(body, "next");
  if (typeof next !== "string") return undefined;

  // A field of this name can also hold a cursor.
  const isLink = /^(https?:\/)?[/?]/.test(next);
  return isLink ? next : undefined;
}
