/**
 * A drop-in replacement for `@brad-jones/terraform-provider-denobridge`.
 * Scripts for that library expect exclusive use of their process, so they
 * receive one call at a time unless they set `{ concurrent: true }`.
 *
 * Map the old name to this module in the script's `deno.json`:
 *
 * ```json
 * { "imports": { "@brad-jones/terraform-provider-denobridge": "./denobridge-sdk/compat.ts" } }
 * ```
 *
 * @module
 */

import { disableConcurrencyByDefault } from "./src/components/server.ts";

disableConcurrencyByDefault();

export * from "./mod.ts";
