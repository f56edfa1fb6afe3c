/**
 * The listings that refreshes share.
 *
 * @module
 */

import type { Members } from "../provider.ts";

/**
 * How long a listing is shared, in milliseconds. Other clients write to the API
 * too.
 */
const MAX_AGE = 60_000;

/** The objects of a collection, by ID. */
export type Index = Map<string, Members>;

/**
 * The listings of one resource type that were requested since the provider's
 * last write.
 */
export class SharedListings {
  #revision: unknown;
  readonly #listings = new Map<
    string,
    { index: Promise<Index>; started: number }
  >();

  /**
   * Discards the listings if denobridge reports that any script has written
   * since.
   */
  at(revision: unknown): this {
    if (revision !== this.#revision) this.#listings.clear();
    this.#revision = revision;
    return this;
  }

  /** Returns the listing of `collection`, and calls `load` if there is none. */
  get(collection: string, load: () => Promise<Index>): Promise<Index> {
    const cached = this.#listings.get(collection);
    if (cached && Date.now() - cached.started < MAX_AGE) return cached.index;

    const index = load();
    this.#listings.set(collection, { index, started: Date.now() });
    return index;
  }
}
