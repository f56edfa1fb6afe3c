/**
 * Searches a collection that other calls may change at the same time.
 *
 * @module
 */

import { getBackoffDelay, sleep } from "../../runtime/waiting.ts";
import { isSameJson } from "../../values/values.ts";
import { IncompleteListing } from "../client/completeness.ts";
import type { Json } from "../client/options.ts";
import type { Remote } from "./remote.ts";

/** How many incomplete listings with equal totals show that `paging` is wrong. */
const STEADY_ATTEMPTS = 3;

// Times are in milliseconds.
const FIRST_DELAY = 100;
const MAX_DELAY = 5000;
/** How long a collection may keep changing. */
const SEARCH_TIMEOUT = 600_000;

/**
 * Returns the result of `search` for a new listing of the collection, in which
 * an unlisted object is missing.
 *
 * A delete can move an item to a page that has already been read, so `search`
 * starts again while the total keeps changing.
 */
export async function searchCollection<T>(
  remote: Remote,
  search: (items: AsyncIterable<Json>) => Promise<T>,
): Promise<T> {
  const deadline = Date.now() + SEARCH_TIMEOUT;
  let previousTotals: number[] = [];
  let steadyAttempts = 0;

  for (let attempt = 1;; attempt++) {
    const totals: number[] = [];
    try {
      return await search(listItems(remote, totals, previousTotals));
    } catch (error) {
      if (!(error instanceof IncompleteListing)) throw error;

      if (!isSameJson(totals, previousTotals)) steadyAttempts = 0;
      if (++steadyAttempts >= STEADY_ATTEMPTS) throw error;
    }

    if (Date.now() >= deadline) {
      throw new Error(
        `The collection changed during each of ${attempt} searches\nhint: retry when fewer objects are being deleted`,
      );
    }

    previousTotals = totals;
    const delay = getBackoffDelay(FIRST_DELAY, attempt, MAX_DELAY);
    await sleep(delay, remote.context.signal);
  }
}

/** Yields the items, and adds the total that each page reports to `totals`. */
async function* listItems(
  remote: Remote,
  totals: number[],
  previousTotals: number[],
): AsyncGenerator<Json> {
  yield* remote.items({
    provesAbsence: true,
    onTotal: (total) => totals.push(total),
  });

  // A later create can make up the number of items. Totals that fall in the
  // same way twice count the remaining items instead.
  const hasShrunk = totals.some((total, page) => total < totals[page - 1]);
  if (hasShrunk && !isSameJson(totals, previousTotals)) {
    throw new IncompleteListing("The collection shrank during its listing");
  }
}
