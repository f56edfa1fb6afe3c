/**
 * The library version.
 *
 * @module
 */

/** The version of this library. */
export const DENOBRIDGE_VERSION = "0.11.0";
