/**
 * Write integrations: policy hooks that observe, warn about or deny provider
 * operations in Terraform and Pulumi.
 *
 * ```ts
 * import { fail, integration } from "@denobridge/script-sdk/integration";
 *
 * export default integration({
 *   name: "no-public-buckets",
 *   filter: { types: ["aws_s3_bucket"] },
 *   hooks: {
 *     prePlan({ proposed_state }) {
 *       if (proposed_state?.acl === "public-read") {
 *         return fail("public buckets are not allowed");
 *       }
 *     },
 *   },
 * });
 * ```
 *
 * Declare the script and its permissions in the integrations file:
 *
 * ```toml
 * [[integration]]
 * name = "no-public-buckets"
 * script = "no_public_buckets.ts"
 * ```
 *
 * Importing this module wraps `Object.keys`, `structuredClone` and six similar
 * built-ins, to detect reads of the values that an event hides.
 *
 * @module
 */

// Imported first, so that later imports cannot write to stdout.
import "./src/runtime/console.ts";

export type { Hook, HookEvents } from "./src/integration/hooks.ts";
export { inspect, type Inspection } from "./src/integration/inspect.ts";
export {
  fail,
  type Further,
  type HookContext,
  type Hooks,
  Integration,
  integration,
  type IntegrationOptions,
  type LogLevel,
  pass,
  PROTOCOL_VERSION,
  warn,
} from "./src/integration/integration.ts";
export type * from "./src/integration/messages.ts";
