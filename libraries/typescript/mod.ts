/**
 * Write Terraform and Pulumi providers as Deno scripts. Each script defines one
 * provider, which denobridge runs.
 *
 * Start with {@linkcode resource}, {@linkcode dataSource},
 * {@linkcode ephemeralResource}, {@linkcode action} or
 * {@linkcode FunctionProvider}. {@linkcode ResourceDefinition} lists a
 * resource's methods, and {@linkcode JsonSchemaKeywords} the `x-` keywords.
 * Keep a client in a {@linkcode connection}.
 *
 * ```ts
 * import { resource } from "@denobridge/script-sdk";
 * import { z } from "npm:zod@4";
 *
 * const Props = z.object({
 *   path: z.string().meta({ "x-replaces": true }),
 *   text: z.string(),
 * });
 *
 * function ignoreNotFound(error: unknown): undefined {
 *   if (!(error instanceof Deno.errors.NotFound)) throw error;
 * }
 *
 * export default resource(Props).methods({
 *   async create({ props }) {
 *     // With `createNew`, an existing file is an error.
 *     await Deno.writeTextFile(props.path, props.text, { createNew: true });
 *     return { id: props.path };
 *   },
 *   async read({ id }) {
 *     const text = await Deno.readTextFile(id).catch(ignoreNotFound);
 *     if (text === undefined) return { exists: false };
 *
 *     return { props: { path: id, text } };
 *   },
 *   update: ({ id, props }) => Deno.writeTextFile(id, props.text),
 *   delete: ({ id }) => Deno.remove(id).catch(ignoreNotFound),
 * });
 * ```
 *
 * `console` methods are safe to use. They write to stderr, because stdout
 * carries the protocol. Use `@denobridge/script-sdk/testing` for unit tests.
 *
 * @module
 */

// Imported first, so that later imports cannot write to stdout.
import "./src/runtime/console.ts";

export * from "./src/components/action.ts";
export { CommandError } from "./src/errors/command_error.ts";
export type { ProviderConfig } from "./src/config.ts";
export {
  type Connection,
  connection,
  type ConnectionCall,
  type ConnectionDefinition,
} from "./src/connection/connection.ts";
export type {
  CallContext,
  CreateContext,
  PlanContext,
  ReadContext,
  RunOptions,
  UpdateContext,
} from "./src/protocol/context.ts";
export * from "./src/components/datasource.ts";
export * from "./src/define/action.ts";
export type { Builder, ComponentOptions } from "./src/define/builder.ts";
export type { Call, PropsCall } from "./src/call/call.ts";
export * from "./src/define/data_source.ts";
export * from "./src/define/ephemeral_resource.ts";
export type * from "./src/define/keyed_types.ts";
export * from "./src/define/resource.ts";
export type {
  CreateCall,
  ObjectCall,
  PlanCall,
  ResourceDefinition,
  UpdateCall,
} from "./src/define/resource_types.ts";
export type { WaitOptions } from "./src/call/wait.ts";
export type {
  DescriptionOptions,
  FunctionDescription,
  ParameterDescription,
} from "./src/components/describe.ts";
export {
  type Diagnostic,
  type Diagnostics,
  DiagnosticsError,
} from "./src/errors/diagnostics.ts";
export * from "./src/components/ephemeral_resource.ts";
export * from "./src/components/function.ts";
export { RpcError } from "./src/protocol/json_rpc.ts";
export type {
  DescribingSchema,
  Equality,
  JsonSchema,
  JsonSchemaKeywords,
  JsonType,
} from "./src/json_schema.ts";
export type { ObjectId } from "./src/values/object_id.ts";
export { Provider, type ProviderOptions } from "./src/components/provider.ts";
export * from "./src/components/resource.ts";
export type { Infer, Schema } from "./src/schema/schema.ts";
export * from "./src/version.ts";
export * from "./src/components/zod.ts";
export type { Fixes } from "./src/components/fixes.ts";
