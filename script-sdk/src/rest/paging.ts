/**
 * Iterates over the pages of a collection.
 *
 * @module
 */

import { isRecord } from "../diagnostics.ts";
import { canonicalJson, childOf } from "../values.ts";
import { requestName, RestError } from "./error.ts";
import type { Json, Paging, Query, RestResponse } from "./options.ts";

const MORE_PAGES =
  /^(@odata\.)?(next[_-]?(page)?[_-]?(cursor|link|token|url)?|has[_-]?(more|next[_-]?(page)?))$/i;

/** Requests a page by its URL, or the collection with more parameters. */
export type PageRequest = (page: URL | Query) => Promise<RestResponse>;

/** The part of a value at a path such as `meta.next`. */
export function fieldAt(value: unknown, path: string | undefined): Json {
  return path ? path.split(".").reduce(childOf, value) : value;
}

/** Yields every item. Fails instead of returning a list that is incomplete. */
export async function* items(
  request: PageRequest,
  paging: Paging,
): AsyncGenerator<Json> {
  const { style, parameter = style, first = 1 } = paging;
  const start =
    { page: first, offset: 0, cursor: undefined, link: undefined }[style];
  const isCounted = start !== undefined;
  const visited = new Set<string | undefined>();
  let [position, count, total]: [unknown, number, number] = [start, 0, 0];
  for (let index = 0;; index++) {
    const page = position instanceof URL
      ? position
      : { ...paging.query, [parameter]: position as string | undefined };
    const response = await request(page).catch((error) => {
      if (index === 0 || !(error instanceof RestError)) throw error;
      // A later page must not make the whole collection look missing.
      if (style !== "page" || error.status !== 404) {
        throw new Error(error.message);
      }
    });
    if (!response) return;
    const found = itemsIn(response, paging);
    total = Number(response.headers.get("x-total-count") ?? total);
    // A short page is not always the last, and some servers ignore the parameter.
    const key = isCounted ? canonicalJson(found) : String(position);
    const isRepeated = visited.has(key);
    visited.add(key);
    if (!isRepeated) {
      yield* found;
      count += found.length;
    }
    position = isCounted
      ? style === "page" ? first + index + 1 : count
      : nextIn(response, paging);
    const name = requestName("GET", response.url);
    if (isRepeated && !isCounted) {
      throw new Error(`${name} links back to an earlier page`);
    }
    if (isCounted ? found.length > 0 && !isRepeated : position !== undefined) {
      continue;
    }
    if (count < total && (isRepeated || !isCounted)) {
      throw new Error(
        `${name} returned ${count} of ${total} items\nhint: set \`paging\` to the API's style`,
      );
    }
    return;
  }
}

function itemsIn({ body, url }: RestResponse, { items }: Paging): unknown[] {
  const found = typeof items === "function"
    ? items(body)
    : Array.isArray(body)
    ? body
    : fieldAt(body, items);
  if (found === null || Array.isArray(found)) return found ?? [];
  throw new Error(
    `${
      requestName("GET", url)
    } did not return a list\nhint: set \`paging.items\` to the field with the items`,
  );
}

function nextIn(
  { body, headers, url }: RestResponse,
  { style, next }: Paging,
): unknown {
  if (style === "cursor") {
    if (!next) throw new Error("Paging by cursor requires `paging.next`");
    return fieldAt(body, next) || undefined;
  }
  const links = [...(headers.get("link") ?? "").matchAll(/<([^>]*)>([^<]*)/g)];
  const link = next
    ? fieldAt(body, next)
    : links.find(([, , rest]) =>
      /;\s*rel\s*=\s*"?([^";,]*\s)?next\b/i.test(rest)
    )?.[1] ?? linkInBody(body, url);
  return link ? new URL(link, url) : undefined;
}

/** The URL in the field `next`. Fails at any other sign of a further page. */
function linkInBody(body: Json, url: URL): string | undefined {
  if (!isRecord(body)) return undefined;
  if (typeof body.next === "string" && /^(https?:\/)?[/?]/.test(body.next)) {
    return body.next;
  }
  const signs = (it: unknown): string[] =>
    Object.entries(isRecord(it) ? it : {})
      .filter(([name, value]) => value && MORE_PAGES.test(name))
      .map(([name]) => name);
  const [field] = signs(body).concat(
    Object.keys(body).flatMap((key) =>
      signs(body[key]).map((name) => `${key}.${name}`)
    ),
  );
  if (field === undefined) return undefined;
  throw new Error(
    `${
      requestName("GET", url)
    } has more pages, according to its field "${field}"\nhint: set \`paging\` to the API's style`,
  );
}
