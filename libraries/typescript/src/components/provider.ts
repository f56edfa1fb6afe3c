/**
 * The base class of all providers, which dispatches requests from stdin to a
 * table of methods.
 *
 * @module
 */

import type { ProviderConfig } from "../config.ts";
import {
  type Caller,
  type CreateContext,
  createContext,
  warnAboutPendingCommands,
} from "../protocol/context.ts";
import { addFacts } from "./describe.ts";
import {
  type Diagnostic,
  type Diagnostics,
  DiagnosticsError,
  hasError,
  isDiagnostics,
} from "../errors/diagnostics.ts";
import { isRecord, type PlainObject } from "../values/values.ts";
import { RpcError } from "../protocol/json_rpc.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { serveSoon } from "./server.ts";
import { type Awaitable, joinSensitive } from "../protocol/wire.ts";

// The host loads this module, but a release only contains the imported ones.
import "../shared_process.ts";

/**
 * The option of a component that fails if the script would not receive a new
 * value as it is configured.
 *
 * @ignore
 */
export const REFUSES_LOSS: unique symbol = Symbol("refuses loss");

/** Options common to all providers. */
export interface ProviderOptions {
  /**
   * Whether calls may overlap. Defaults to `true`. With `false`, the script
   * receives one call at a time, across all its processes.
   */
  concurrent?: boolean;
  /**
   * Gives the script its own process in a package with `"process": "shared"`.
   * Set it if the script changes global settings, such as a default client.
   *
   * Only scripts with equal permissions and the same Deno project share a
   * process. Each loads on its first call, and one that fails to load fails
   * only its own calls. Functions share another process, without permissions. A
   * script also keeps its own process if:
   *
   * - It sets `concurrent: false`, imports `/compat`, or uses
   *   `import.meta.main` or `Deno.mainModule`.
   * - It does not use the library, or uses a copy from before 0.6.0.
   * - Deno is older than 2.4, or you use `fresh_processes`, a debugger or
   *   `--list-permissions`.
   */
  isolated?: boolean;
  /**
   * Whether integers above 2^53 arrive as `bigint`. A `bigint` in a response is
   * always serialized as a JSON number.
   */
  exactIntegers?: boolean;
  /** @ignore */
  [REFUSES_LOSS]?: boolean;
  /**
   * Called once per process, before any other method, with the value of
   * {@linkcode CallContext.config}. If it throws, all calls fail with that
   * error.
   */
  configure?: (config: ProviderConfig) => Awaitable<void>;
}

/** A protocol method that takes and returns raw fields. */
export type Method = (
  params: PlainObject,
  context: CreateContext,
) => Promise<PlainObject>;

/** A provider's methods, by protocol name. */
export type Methods = Record<string, Method>;

/** The methods of an ephemeral resource, whose commands may outlive them. */
const EPHEMERAL_METHODS = ["open", "renew", "close"];

/** The key of the internal dispatch method, for the testing helpers. */
export const dispatch: unique symbol = Symbol("dispatch");

/** The key of the internal description of a resource's lifecycle. */
export const lifecycle: unique symbol = Symbol("lifecycle");

/** The key of the internal fields to add to the schema's `x-component`. */
export const facts: unique symbol = Symbol("facts");

/**
 * The base class of all providers. A script only needs to construct one of its
 * subclasses.
 */
export abstract class Provider {
  /**
   * The fields to add to the response to `health`.
   *
   * @internal
   */
  [lifecycle]: Lifecycle = {};
  /**
   * The fields to add to the response to `schema`.
   *
   * @internal
   */
  readonly [facts]: PlainObject = {};

  readonly #methods: Methods;
  readonly #configure: ProviderOptions["configure"];
  #config: unknown = null;

  /** Starts handling requests once the script has finished loading. */
  constructor(methods: Methods, options: ProviderOptions = {}) {
    this.#methods = methods;
    this.#configure = options.configure;

    if (!options.isolated && options.concurrent !== false) {
      this[facts].canShareProcess = true;
    }

    serveSoon(this, options);
  }

  /**
   * Handles a protocol request. `configure` stores the provider's configuration
   * for later calls; any other request goes to the method of the same name.
   *
   * @internal
   */
  async [dispatch](
    method: string,
    params: unknown,
    caller: Caller,
  ): Promise<unknown> {
    const fields = isRecord(params) ? params : {};

    if (method === "configure") {
      // The host has no configuration yet, and only calls `validate`.
      if (fields.validateOnly === true) return {};

      this.#config = joinSensitive(fields.config, fields.sensitiveConfig);
      await this.#configure?.(this.#config as ProviderConfig);
      return {};
    }

    if (!Object.hasOwn(this.#methods, method)) {
      throw RpcError.methodNotFound(method);
    }

    const response = await this.#call(method, fields, caller);
    if (method === "schema" && Object.keys(this[facts]).length > 0) {
      addFacts(response, this[facts]);
    }
    return response;
  }

  /**
   * Calls a method with a new context, and adds its warnings to the response.
   * A thrown `DiagnosticsError` becomes a response with diagnostics.
   */
  async #call(
    method: string,
    params: PlainObject,
    caller: Caller,
  ): Promise<PlainObject> {
    // A request with `nextProps` names this field `nextWriteOnlyProps`.
    const writeOnly = params.writeOnlyProps ?? params.nextWriteOnlyProps;
    const { context, warnings } = createContext({ params, ...caller }, {
      // The protocol sends `null` for no props, but scripts expect `undefined`.
      writeOnly: writeOnly ?? undefined,
      config: this.#config,
    });

    try {
      const response = await this.#methods[method](params, context);

      // After an error, `Promise.all` leaves even awaited commands running.
      const hasFailed = isDiagnostics(response) &&
        hasError(response.diagnostics);
      if (!hasFailed && !EPHEMERAL_METHODS.includes(method)) {
        warnAboutPendingCommands(context);
      }

      return withWarnings(response, warnings);
    } catch (error) {
      if (error instanceof DiagnosticsError) {
        return withWarnings({ diagnostics: error.diagnostics }, warnings);
      }

      // A JSON-RPC error cannot carry diagnostics, so log the warnings instead.
      for (const { summary, detail } of warnings) {
        console.error(`warning: ${summary}: ${detail}`);
      }
      throw error;
    }
  }
}

/** Adds warnings to a response, before its own diagnostics. */
export function withWarnings(
  response: PlainObject,
  warnings: Diagnostic[],
): PlainObject {
  if (warnings.length === 0) return response;

  const diagnostics = (response as Partial<Diagnostics>).diagnostics ?? [];
  return { ...response, diagnostics: [...warnings, ...diagnostics] };
}
