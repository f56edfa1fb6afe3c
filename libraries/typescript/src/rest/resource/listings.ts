/**
 * The listings that refreshes share.
 *
 * @module
 */

import type { PlainObject } from "../../values/values.ts";

/**
 * How long a listing is shared, in milliseconds. Other clients write to the API
 * too.
 */
const MAX_AGE = 60_000;

/** The objects of a collection, by ID. */
export type Index = Map<string, PlainObject>;

interface CachedListing {
  index: Promise<Index>;
  startedAt: number;
}

/**
 * The listings of one resource type that were requested since the provider's
 * last write.
 */
export class SharedListings {
  #revision: unknown;
  readonly #listings = new Map<string, CachedListing>();

  /**
   * Discards the listings if `revision` shows that any script has written since
   * they were requested.
   */
  setRevision(revision: unknown): void {
    if (revision !== this.#revision) this.#listings.clear();
    this.#revision = revision;
  }

  /**
   * Returns the listing of `collection`. Calls `load` if there is none, or if
   * it has expired.
   */
  get(collection: string, load: () => Promise<Index>): Promise<Index> {
    const cached = this.#listings.get(collection);
    if (cached && Date.now() - cached.startedAt < MAX_AGE) return cached.index;

    const index = load();
    this.#listings.set(collection, { index, startedAt: Date.now() });
    return index;
  }
}
