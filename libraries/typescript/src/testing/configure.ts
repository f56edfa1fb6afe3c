/**
 * Test helpers for the provider configuration.
 *
 * @module
 */

import { closeConnections } from "../connection/connection.ts";
import type { Provider } from "../components/provider.ts";
import { splitSensitive } from "../protocol/wire.ts";
import { call } from "./call.ts";

/**
 * Configures a provider, as the host does at startup. Later calls receive the
 * value as `context.config`. Put secrets under `sensitive`.
 */
export async function configure(
  provider: Provider,
  config: unknown,
): Promise<void> {
  // An open connection has the earlier configuration.
  await closeConnections();

  const [plain, sensitive] = splitSensitive(config);
  const params = { config: plain ?? null, sensitiveConfig: sensitive ?? null };
  await call(provider, "configure", params);
}
