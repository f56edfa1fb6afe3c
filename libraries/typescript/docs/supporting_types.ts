/**
 * Types that appear in the library's signatures, but that no entry point
 * exports. TypeScript infers them, so a script does not import them.
 *
 * This module exists only for the API reference, and is not part of the library.
 *
 * @module
 */

export type { Returned } from "../src/define/builder.ts";
export type {
  Exact,
  ListCall,
  MigrateCall,
  PlanResult,
  ReceivedUpdateCall,
  RefreshResult,
  SelectedUpdateCall,
  Stored,
  UnchangedUpdateCall,
  WriteResult,
} from "../src/define/resource_types.ts";
export type { WriteOnlyOptions } from "../src/define/resource.ts";
export type { Condition } from "../src/call/wait.ts";
export type { PlainObject } from "../src/values/values.ts";
export type {
  InferInput,
  Issue,
  SafeParseSchema,
  StandardResult,
  StandardSchema,
} from "../src/schema/schema.ts";
export type { Awaitable } from "../src/protocol/wire.ts";
