/**
 * Test helpers for integrations.
 *
 * @module
 */

import { type Hook, type HookEvents, methods } from "../integration/hooks.ts";
import type { Integration } from "../integration/integration.ts";
import type {
  Initialize,
  InstanceEvent,
  Resource,
  Result,
  Run,
  ShutdownReason,
} from "../integration/messages.ts";
import { DENOBRIDGE_VERSION } from "../version.ts";
import { roundTrip } from "./call.ts";
import { matchesFilter } from "./filter.ts";

/** A partial event. Omitted fields get default values. */
export type PartOf<T> = {
  [K in keyof T]?: K extends "run" | "resource" ? Partial<T[K]> : T[K];
};

/** The entries of the configuration file that affect a verdict. */
export interface IntegrationTestOptions {
  /**
   * The `blind_spots` setting of a hard integration. Defaults to
   * `"undecided-unless-unset"`, for which the event's `unknown_causes` name the
   * unset arguments.
   */
  blind_spots?: "warn" | "undecided" | "undecided-unless-unset";
}

/** The result of a hook, which a blind spot can leave undecided. */
export interface Verdict extends Omit<Result, "status"> {
  /** The status that the hook returned, or `undecided`. */
  status: Result["status"] | "undecided";
}

/** The hooks that run after a change, when a blind spot is only a warning. */
const AFTER_CHANGE: Hook[] = [
  "postApply",
  "postInvokeAction",
  "applyStageComplete",
];

/** A running integration under test. */
export class IntegrationUnderTest implements AsyncDisposable {
  /** The response to `initialize`. */
  readonly initialized: {
    name: string;
    version: string;
    subscribed_hooks: string[];
    filter?: { types?: string[]; actions?: string[] };
  };
  /** The logged messages, formatted as `level: message`. */
  readonly log: string[];
  readonly #integration: Integration;
  readonly #options: IntegrationTestOptions;
  #seq = 0;
  #isShutDown = false;

  /** See {@linkcode startIntegration}. */
  constructor(
    integration: Integration,
    initialized: IntegrationUnderTest["initialized"],
    log: string[],
    options: IntegrationTestOptions = {},
  ) {
    this.#options = options;
    this.#integration = integration;
    this.initialized = initialized;
    this.log = log;
  }

  /**
   * Sends an event to a hook and returns the verdict of a real run.
   *
   * An event that the integration's filter excludes passes without a call. The
   * filter ignores a type or an action that the test omits.
   *
   * @throws if the hook throws, is not defined or returns an invalid status.
   */
  async ask<H extends Hook>(
    hook: H,
    event: PartOf<HookEvents[H]> = {},
    signal: AbortSignal = new AbortController().signal,
  ): Promise<Verdict> {
    const { subscribed_hooks, filter } = this.initialized;
    const isSubscribed = subscribed_hooks.includes(methods[hook]);
    if (isSubscribed && !matchesFilter(filter, hook, event)) {
      return { status: "pass" };
    }

    const params = completeEvent(hook, ++this.#seq, event);
    const response = await this.#callHook(
      hook,
      params as InstanceEvent,
      signal,
    );

    const { status } = response as Partial<Result>;
    if (status !== "pass" && status !== "warn" && status !== "fail") {
      throw new TypeError(`"${hook}" returned an invalid status: ${status}`);
    }
    return this.#decide(hook, params as InstanceEvent, response as Result);
  }

  /** Calls a hook, which ends at a value that would leave it undecided. */
  async #callHook(
    hook: Hook,
    event: InstanceEvent,
    signal: AbortSignal,
  ): Promise<unknown> {
    const canBlock = "resource" in event && !AFTER_CHANGE.includes(hook);
    if (!canBlock || this.#options.blind_spots === "warn") {
      return await this.#call(methods[hook], event, signal);
    }

    const params = { can_wait: true, ...event };
    if (this.#options.blind_spots === "undecided") {
      const causes = Object.entries(event.unknown_causes ?? {});
      const derived = causes.filter(([, cause]) => cause === "derived");
      params.unknown_causes = Object.fromEntries(derived);
    }

    try {
      const result = await this.#call(methods[hook], params, signal) as Result;
      if (!("can_wait" in event)) delete result.used_unknown;
      return result;
    } catch (error) {
      const paths = (error as { data?: Partial<Result> })?.data?.blind_spots;
      if (!paths?.some((path) => !this.#isExempt(event, path))) throw error;
      return { status: "pass", blind_spots: paths };
    }
  }

  /** Whether a read of `path` only causes a warning. */
  #isExempt(event: InstanceEvent, path: string): boolean {
    const { blind_spots: mode = "undecided-unless-unset" } = this.#options;
    const isUnset = event.unknown_causes?.[path] === "unset";
    return mode === "warn" || (mode !== "undecided" && isUnset);
  }

  /** Applies the `blind_spots` setting to a result. */
  #decide(hook: Hook, event: InstanceEvent, result: Result): Verdict {
    if (!result.blind_spots?.length) return result;

    // A warning leaves the verdict equal to the result that the hook returned.
    if (result.blind_spots.every((path) => this.#isExempt(event, path))) {
      const descriptor = { enumerable: false };
      return Object.defineProperty(result, "blind_spots", descriptor);
    }

    const isDenied = result.status === "fail" || result.action === "halt";
    if (isDenied || AFTER_CHANGE.includes(hook)) return result;
    return { ...result, status: "undecided" };
  }

  /** Shuts the integration down. Repeated calls have no effect. */
  async shutdown(reason: ShutdownReason = "complete"): Promise<void> {
    if (this.#isShutDown) return;

    this.#isShutDown = true;
    await this.#call("shutdown", { reason });
  }

  /** Calls a protocol method, and records the messages that it logs. */
  async #call(
    method: string,
    params: unknown,
    signal?: AbortSignal,
  ): Promise<unknown> {
    return await callIntegration(this.#integration, method, params, {
      signal,
      log: this.log,
    });
  }

  /** Shuts the integration down. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.shutdown();
  }
}

/**
 * Starts an integration as the host does.
 *
 * ```ts
 * import { startIntegration } from "@denobridge/script-sdk/testing";
 * import naming from "./naming.ts";
 *
 * await using policy = await startIntegration(naming);
 * const result = await policy.ask("prePlan", { proposed_state: { name: "Web" } });
 * ```
 *
 * @param integration The integration to start.
 * @param settings The integration's settings, as in the configuration file.
 * @param host The fields of the host that differ from those of Terraform.
 * @param options The entries of the configuration file that affect a verdict.
 * @returns The integration, after its `initialize` hook has run.
 */
export async function startIntegration(
  integration: Integration,
  settings: Record<string, unknown> = {},
  host: Partial<Initialize["host"]> = {},
  options: IntegrationTestOptions = {},
): Promise<IntegrationUnderTest> {
  const params: Initialize = {
    core_version: DENOBRIDGE_VERSION,
    protocol_version: 1,
    available_hooks: Object.values(methods),
    host: { name: "terraform", version: null, kind: "terraform", ...host },
    run: createDefaultRun(INITIAL_SEQ),
    settings,
  };

  const log: string[] = [];
  const response = await callIntegration(integration, "initialize", params, {
    log,
  });

  const initialized = response as IntegrationUnderTest["initialized"];
  return new IntegrationUnderTest(integration, initialized, log, options);
}

/**
 * Calls a method with values that pass through JSON, as on the wire, and
 * appends the logged messages to `options.log`.
 */
async function callIntegration(
  integration: Integration,
  method: string,
  params: unknown,
  options: { log: string[]; signal?: AbortSignal },
): Promise<unknown> {
  const { log, signal = new AbortController().signal } = options;

  // The module wraps built-ins, so a resource's test must not load it.
  const runtime = await import("../integration/integration.ts");

  const response = await integration[runtime.ask](
    method,
    roundTrip(params),
    signal,
    (level, message) => log.push(`${level}: ${message}`),
  );
  return roundTrip(response);
}

/** The sequence number of `initialize`, which precedes the first event. */
const INITIAL_SEQ = 0;

/** Matches the hooks of the apply stage, such as `preApply`. */
const APPLY_HOOK = /apply|InvokeAction/i;

/** Matches the hooks about a managed resource, such as `postRefresh`. */
const MANAGED_RESOURCE_HOOK = /Plan|Apply|Refresh/;

const PROVIDER = "registry.terraform.io/hashicorp/example";

/** Returns the run of a test event. `seq` is the number of the event. */
function createDefaultRun(seq: number): Run {
  return {
    id: "test",
    seq,
    host: "terraform",
    operation: "apply",
    stage: "plan",
    pass: 1,
    phase: "plan",
    workspace: "default",
    project: "test",
    provider: { address: PROVIDER, alias_hint: null },
  };
}

/** Fills in the fields that a test has omitted from a resource. */
function completeResource(overrides: Partial<Resource> = {}): Resource {
  const type = overrides.type ?? "example_server";
  const name = overrides.name ?? "web";

  return {
    type,
    name,
    address: `${type}.${name}`,
    address_source: "state",
    module_path: null,
    deposed_key: null,
    urn: null,
    id: null,
    identity: null,
    provider: PROVIDER,
    ...overrides,
  };
}

/** Fills in the fields that a test has omitted from its `seq`th event. */
function completeEvent(hook: Hook, seq: number, event: object): unknown {
  const partial: { run?: Partial<Run>; resource?: Partial<Resource> } = event;

  const stage = APPLY_HOOK.test(hook) ? "apply" : "plan";
  const run = { ...createDefaultRun(seq), stage, phase: stage, ...partial.run };

  // The events of a stage are not about a resource.
  if (hook.includes("Stage")) {
    const { operation, workspace } = run;
    return { operation, workspace, ...event, run };
  }

  const resource = completeResource(partial.resource);
  return { ...createDefaultFields(hook), ...event, run, resource };
}

/** Returns the default fields of an event about one resource. */
function createDefaultFields(hook: Hook): Record<string, unknown> {
  const fields: Record<string, unknown> = {};

  if (MANAGED_RESOURCE_HOOK.test(hook)) {
    fields.prior_state = null;
  } else {
    fields.config = {};
  }

  if (hook === "prePlan") {
    fields.proposed_state = null;
  } else if (hook === "preApply") {
    fields.planned_state = null;
    fields.action = "create";
  }

  fields.redacted = {};
  fields.unknown = {};

  if (hook.startsWith("post")) {
    fields.diagnostics = [];
    fields.duration_ms = 1;
  }

  return fields;
}
