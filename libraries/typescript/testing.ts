/**
 * Unit test a provider without Terraform or Pulumi. Calls pass through JSON as
 * they do in production, and responses that a host would reject fail the test.
 *
 * ```ts
 * import { equal } from "node:assert/strict";
 * import { resource } from "@denobridge/script-sdk/testing";
 * import textFile from "./text_file.ts";
 *
 * Deno.test("writes the file", async () => {
 *   await using object = resource(textFile);
 *   await object.apply({ path: "motd.txt", text: "one" });
 *   equal(await Deno.readTextFile("motd.txt"), "one");
 * });
 * ```
 *
 * Importing this module, before or after the script, stops the provider from
 * reading the test's stdin and from redirecting its console.
 *
 * @module
 */

import { closeConnections } from "./src/connection/connection.ts";
import { restoreConsole } from "./src/runtime/console.ts";
import { disableServer } from "./src/components/server.ts";

disableServer();
restoreConsole();

// Deno has test hooks since version 2.5.
Reflect.get(Deno.test, "afterEach")?.(closeConnections);

export { closeConnections };
export type { FakeRun } from "./src/protocol/context.ts";
export { invoke, type Invoked } from "./src/testing/action.ts";
export { call, type CallOptions, OperationFailed } from "./src/testing/call.ts";
export { configure } from "./src/testing/configure.ts";
export { read } from "./src/testing/datasource.ts";
export { open, type Opened } from "./src/testing/ephemeral_resource.ts";
export { callFunction } from "./src/testing/function.ts";
export {
  type IntegrationTestOptions,
  IntegrationUnderTest,
  type PartOf,
  startIntegration,
  type Verdict,
} from "./src/testing/integration.ts";
export {
  type Plan,
  resource,
  ResourceUnderTest,
} from "./src/testing/resource.ts";
