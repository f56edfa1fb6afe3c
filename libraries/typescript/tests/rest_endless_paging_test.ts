// A listing fails once its links or cursors stop leading to new pages.
import { equal, match, ok } from "node:assert/strict";
import { IncompleteListing } from "../src/rest/client/completeness.ts";
import type { Paging, RestResponse } from "../src/rest/client/options.ts";
import { iterateItems } from "../src/rest/client/paging.ts";

const LIMIT = 10_000;
const LINKS: Paging = { style: "link", items: "items" };
const CURSORS: Paging = { style: "cursor", items: "items", next: "next" };

/** Lists `pageCount` pages, whose numbers start at 1. */
async function list(
  paging: Paging,
  pageCount: number,
  getItems: (page: number) => unknown[],
): Promise<{ requests: number; error?: Error }> {
  let requests = 0;
  const request = (): Promise<RestResponse> => {
    const next = ++requests < pageCount ? `?after=${requests}` : null;
    const body = { items: getItems(requests), next };
    const url = new URL("http://127.0.0.1/labels");
    const head = { status: 200, headers: new Headers(), redirected: false };
    return Promise.resolve({ ...head, url, body });
  };

  try {
    for await (const item of iterateItems({ method: "GET", paging, request })) {
      // A caller's changes must not make a repeated page look new.
      item.seenAt = requests;
    }
    return { requests };
  } catch (error) {
    return { requests, error: error as Error };
  }
}

Deno.test("endless empty pages fail", async () => {
  for (const paging of [LINKS, CURSORS]) {
    const { requests, error } = await list(paging, 2 * LIMIT, () => []);

    equal(requests, LIMIT);
    match(String(error), /GET .*\/labels returned 10,000 pages.*`paging/s);

    // Callers retry or ignore an incomplete listing.
    ok(!(error instanceof IncompleteListing));
  }
});

Deno.test("a cycle of repeated and empty pages fails", async () => {
  const getItems = (page: number) => page % 4 ? [{ id: page % 4 }] : [];
  const { requests, error } = await list(LINKS, 2 * LIMIT, getItems);

  equal(requests, 3 + LIMIT);
  ok(error);
});

Deno.test("a new page restarts the count", async () => {
  const getItems = (page: number) => page === LIMIT ? [{ id: 1 }] : [];
  const { requests, error } = await list(CURSORS, 2 * LIMIT, getItems);

  equal(error, undefined);
  equal(requests, 2 * LIMIT);
});

Deno.test("a long listing of new pages succeeds", async () => {
  const { error } = await list(LINKS, LIMIT + 2, (id) => [{ id }]);

  equal(error, undefined);
});

Deno.test("`paging.items` may return items that are not JSON", async () => {
  const item: Record<string, unknown> = {};
  item.parent = item;

  const { error } = await list({ ...LINKS, items: () => [item] }, 3, () => []);
  equal(error, undefined);
});
