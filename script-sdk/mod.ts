/**
 * Write Terraform and Pulumi providers as Deno scripts. Each script defines one
 * provider, which denobridge runs.
 *
 * ```ts
 * import { resource } from "@denobridge/script-sdk";
 * import { z } from "@zod/zod";
 *
 * export default resource(z.object({ path: z.string() })).methods({
 *   create: ({ props }) => Deno.mkdir(props.path),
 *   delete: ({ props }) => Deno.remove(props.path),
 * });
 * ```
 *
 * `console` methods are safe to use. They write to stderr, because stdout
 * carries the protocol. Use `@denobridge/script-sdk/testing` for unit tests.
 *
 * @module
 */

// Imported first, so that later imports cannot write to stdout.
import "./src/console.ts";

export * from "./src/action.ts";
export { CommandError } from "./src/command_error.ts";
export type { ProviderConfig } from "./src/config.ts";
export {
  type Connection,
  connection,
  type ConnectionCall,
  type ConnectionDefinition,
} from "./src/connection.ts";
export type {
  CallContext,
  CreateContext,
  PlanContext,
  ReadContext,
  UpdateContext,
} from "./src/context.ts";
export * from "./src/datasource.ts";
export * from "./src/define/action.ts";
export type { Builder, ComponentOptions } from "./src/define/builder.ts";
export type { Call, PropsCall } from "./src/define/call.ts";
export * from "./src/define/data_source.ts";
export * from "./src/define/ephemeral_resource.ts";
export * from "./src/define/resource.ts";
export type {
  CreateCall,
  ObjectCall,
  PlanCall,
  ResourceDefinition,
  UpdateCall,
} from "./src/define/resource_types.ts";
export type { RunOptions } from "./src/define/run.ts";
export type { WaitOptions } from "./src/define/wait.ts";
export type {
  DescriptionOptions,
  FunctionDescription,
  ParameterDescription,
} from "./src/describe.ts";
export {
  type Diagnostic,
  type Diagnostics,
  DiagnosticsError,
} from "./src/diagnostics.ts";
export * from "./src/ephemeral_resource.ts";
export * from "./src/function.ts";
export { RpcError } from "./src/json_rpc.ts";
export type {
  DescribingSchema,
  Equality,
  JsonSchema,
  JsonSchemaKeywords,
  JsonType,
} from "./src/json_schema.ts";
export type { ObjectId } from "./src/object_id.ts";
export { Provider, type ProviderOptions } from "./src/provider.ts";
export * from "./src/resource.ts";
export type { Infer, Schema } from "./src/schema.ts";
export * from "./src/version.ts";
export * from "./src/zod.ts";
export type { Fixes } from "./src/fixes.ts";
