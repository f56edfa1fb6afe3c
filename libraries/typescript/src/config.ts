/**
 * The type of the provider's configuration.
 *
 * In a package's copy of the library, `denobridge new sdk` generates this file
 * from `config` in `denobridge.json`.
 */
export type ProviderConfig = unknown;
