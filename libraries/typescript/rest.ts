/**
 * A client for JSON APIs, and resources that are declared by their paths.
 *
 * ```ts ignore
 * import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
 * import { z } from "npm:zod@4";
 *
 * // `denobridge.json` declares `url`, and `token` with `x-sensitive` and `x-env`.
 * const api = defineApi(({ url, sensitive }) => ({
 *   baseUrl: url,
 *   auth: { token: sensitive.token },
 *   verifyPath: "/user",
 * }));
 *
 * export default new RestResource(api, {
 *   path: "/projects/{project}/labels/{id}",
 *   props: z.object({ project: z.string(), name: z.string() }),
 *   unique: ["name"],
 * });
 * ```
 *
 * @module
 */

// Imported first, so that later imports cannot write to stdout.
import "./src/runtime/console.ts";

export type {
  Auth,
  BasicAuth,
  ConnectionAuth,
  OAuth2Auth,
  TokenAuth,
} from "./src/rest/client/auth.ts";
export {
  type Api,
  defineApi,
  type Envelope,
  RestClient,
} from "./src/rest/client/client.ts";
export {
  RestDataSource,
  type RestDataSourceDefinition,
} from "./src/rest/resource/data_source.ts";
export type * from "./src/rest/resource/definition.ts";
export { RestError } from "./src/rest/client/error.ts";
export type * from "./src/rest/client/options.ts";
export { RestResource } from "./src/rest/resource/resource.ts";
export { path } from "./src/rest/resource/template.ts";
