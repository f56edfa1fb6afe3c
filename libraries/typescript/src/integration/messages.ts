/**
 * The wire types of integration events and results.
 *
 * @module
 */

/** The tool that runs the provider. */
export interface Host {
  /** `terraform`, `tofu` or `pulumi`, detected on a best-effort basis. */
  name: string;
  /** The host's version, if reported. */
  version: string | null;
  /** The plugin protocol that the host uses. */
  kind: "terraform" | "pulumi";
}

/** One run of the user's command. */
export interface Run {
  /** An ID shared by all provider processes of the run. */
  id: string;
  /**
   * An event counter: per provider process, or per run with `denobridge run`.
   */
  seq: number;
  /** The kind of host. */
  host: "terraform" | "pulumi";
  /** The operation that the user started, if it can be detected. */
  operation: Operation;
  /** The stage that the provider is in. */
  stage: "init" | "plan" | "apply";
  /** The iteration of the stage, starting at 1. A destroy plans twice. */
  pass: number;
  /** Whether this is part of a plan, or of an apply (which may plan again). */
  phase: "plan" | "apply";
  /** The Terraform workspace or Pulumi stack, if known. */
  workspace: string | null;
  /** Pulumi's project, or the name of the root module's folder. */
  project: string | null;
  /** The path of the root module or Pulumi project in its repository. */
  root_module?: string | null;
  /** The file that `denobridge integrations review` read. */
  plan_file?: string;
  /** The provider being called, or `null` in run-level stage events. */
  provider: {
    /** The provider's source address. */
    address: string;
    /** The alias or explicit provider name, if known. */
    alias_hint: string | null;
  } | null;
}

/** The operation that the user started. */
export type Operation = "plan" | "apply" | "refresh" | "destroy" | "unknown";

/** One instance of a component. */
export interface Resource {
  /** The provider's type name. */
  type: string;
  /** The name in the configuration, if known. */
  name: string | null;
  /** The resource address, if known. */
  address: string | null;
  /** The address before a `moved` block or an alias changed it. */
  previous_address?: string;
  /** The name in `previous_address`. */
  previous_name?: string;
  /** The source of the address. `state` is a heuristic. */
  address_source: "urn" | "stream" | "state" | "none";
  /** The Terraform module path, if known. */
  module_path: string | null;
  /** Terraform's key of a deposed object; known only for saved plans. */
  deposed_key: string | null;
  /** Pulumi's URN. */
  urn: string | null;
  /** The `id` attribute, unless it is missing or sensitive. */
  id: string | null;
  /** The resource identity, unless it is missing or redacted. */
  identity: unknown;
  /** The provider's source address. */
  provider: string;
}

/** The kind of change to a resource instance. */
export type Action = "create" | "update" | "replace" | "delete" | "no-op";

/** A state without sensitive or unknown values. `null` means no object. */
export type State = Record<string, unknown> | null;

/** A diagnostic that the provider returned. */
export interface DiagnosticMessage {
  /** The severity. An error means that the operation failed. */
  severity: "error" | "warning";
  /** A one-line summary. */
  summary: string;
  /** A detailed explanation. */
  detail: string;
  /** The dotted path of the affected attribute. Empty for the whole object. */
  attribute: string;
}

/** The fields common to all resource events. */
export interface InstanceEvent {
  /** The current run. */
  run: Run;
  /** The affected resource instance. */
  resource: Resource;
  /** The dotted paths of redacted values, keyed by state field name. */
  redacted: Record<string, string[]>;
  /** The dotted paths of unknown values, keyed by state field name. */
  unknown: Record<string, string[]>;
  /** The proven causes of unknown values, by full path. Read with `inspect`. */
  unknown_causes?: Record<string, "unset" | "configured" | "derived">;
  /** The full paths of the unknown values that the configuration sets. */
  unknown_arguments?: string[];
  /**
   * Whether reading an unknown value by name ends this call. The host then
   * calls the hook again once the value is known, or reports it as undecided.
   */
  can_wait?: boolean;
  /**
   * Whether the event matches several planned changes, and so has no address. If
   * the hook reads the address, it is called again for each of those changes.
   */
  ambiguous_address?: boolean;
}

/** The fields that a checked plan adds to the events of a change. */
export interface PlanDetails {
  /** Whether the plan imports the object. */
  import?: boolean;
  /** With `include = ["removals"]`: the object only leaves the state. */
  removed_from_state?: boolean;
  /** With `include = ["provider-settings"]`: the provider's settings. */
  provider_config?: State;
}

/** The fields common to all events that follow a provider call. */
export interface AfterCall {
  /** The diagnostics that the provider returned. */
  diagnostics: DiagnosticMessage[];
  /** The duration of the call in milliseconds. */
  duration_ms: number;
}

/** A change is about to be planned. */
export interface PrePlan extends InstanceEvent, PlanDetails {
  /** The stored state. */
  prior_state: State;
  /** The state that the configuration proposes, or `null` for a delete. */
  proposed_state: State;
}

/** A change was planned. */
export interface PostPlan extends InstanceEvent, PlanDetails, AfterCall {
  /** The planned action. Absent if planning failed. */
  action?: Action;
  /** The stored state. */
  prior_state: State;
  /** The planned state. Absent if planning failed. */
  planned_state?: State;
  /** The attribute paths that force a replacement. */
  requires_replace?: string[];
  /** Saved plans only: Terraform's reason, such as `replace_by_request`. */
  action_reason?: string;
}

/** A planned change is about to be applied. */
export interface PreApply extends InstanceEvent, PlanDetails {
  /** The planned action. */
  action: Action;
  /** The stored state. */
  prior_state: State;
  /** The planned state. */
  planned_state: State;
}

/** A planned change was applied or has failed. */
export interface PostApply extends InstanceEvent, PlanDetails, AfterCall {
  /** The planned action. */
  action?: Action;
  /** The state before the change. */
  prior_state: State;
  /** The planned state. */
  planned_state?: State;
  /** The resulting state. Absent if the provider returned none. */
  new_state?: State;
}

/** A resource is about to be refreshed. */
export interface PreRefresh extends InstanceEvent {
  /** The stored state. */
  prior_state: State;
  /** Whether the state comes from an import. */
  import?: boolean;
}

/** A resource was refreshed. */
export interface PostRefresh extends InstanceEvent, AfterCall {
  /** The stored state. */
  prior_state: State;
  /** The current state: `null` if deleted, absent if the read failed. */
  new_state?: State;
  /** Paths that differ from the stored state. */
  drift?: string[];
  /** Whether the state comes from an import. */
  import?: boolean;
}

/** A data source, ephemeral resource or action is about to be called. */
export interface PreConfigured extends InstanceEvent {
  /** The component's configuration. */
  config: State;
}

/** An ephemeral resource was opened, or an action was invoked. */
export interface PostConfigured extends PreConfigured, AfterCall {}

/** A data source was read. */
export interface PostReadDataSource extends PostConfigured {
  /** The result. Absent if the read failed. */
  new_state?: State;
}

/** A stage begins. */
export interface StageStart {
  /** The current run. */
  run: Run;
  /** The operation that the user started. */
  operation: Operation;
  /** The Terraform workspace or Pulumi stack, if known. */
  workspace: string | null;
}

/** The number of resource instances by outcome. */
export interface Counts {
  /** Created objects. */
  create: number;
  /** In-place updates. */
  update: number;
  /** Replacements. These are not counted as creates or deletes. */
  replace: number;
  /** Deleted objects. */
  delete: number;
  /** Instances without a change. */
  no_op: number;
  /** Data sources that were read. */
  read: number;
  /** Failed or denied operations. */
  failed: number;
}

/** A stage has completed. */
export interface StageComplete extends StageStart {
  /** The totals for the stage. */
  counts?: Counts;
  /** How long the stage took, in milliseconds. */
  duration_ms?: number;
  /** A one-line, human-readable summary. */
  summary?: string;
  /** The planned changes at the end of a plan, if Terraform reported them. */
  changes?: PlannedChange[];
  /** The resources that leave the state without being destroyed. */
  removals?: { address: string; root_module: string | null }[];
  /** With `include = ["plan"]`: the host's JSON document for the plan. */
  plan?: Record<string, unknown>;
  /** The paths of the redacted values in `plan`. */
  redacted?: { plan?: string[] };
}

/** A planned change, as reported by Terraform. */
export interface PlannedChange {
  /** The Terraform resource address. */
  address: string;
  /** The root module of the resource, in a checked plan. */
  root_module?: string | null;
  /** The planned action. */
  action: Action;
}

/** The result of a hook. */
export interface Result {
  /** Whether the check passed, raised a warning or failed. */
  status: "pass" | "warn" | "fail";
  /** A one-line message for the user. */
  message?: string;
  /** Additional messages. */
  messages?: string[];
  /** Custom data to include in the report. */
  metadata?: Record<string, unknown>;
  /** Stops the operation. Only takes effect if `fail_mode` is `hard`. */
  action?: "halt";
  /**
   * The unknown or redacted values that the check needed, such as
   * `planned_state.tags`. The library adds those that the hook has read.
   */
  blind_spots?: string[];
  /** Whether the hook has read an ambiguous address. The library sets this. */
  used_address?: boolean;
  /** Whether the hook has met an unknown value. The library sets this. */
  used_unknown?: boolean;
}

/** The parameters of `initialize`, the first request to an integration. */
export interface Initialize {
  /** The version of denobridge. */
  core_version: string;
  /** The version of the protocol. */
  protocol_version: number;
  /** The hook methods that the integration can subscribe to. */
  available_hooks: string[];
  /** The tool that runs the provider. */
  host: Host;
  /** The run at the time of initialization. */
  run: Run;
  /** The integration's `settings` table from the configuration file. */
  settings: Record<string, unknown>;
}

/** Why an integration is shut down. */
export type ShutdownReason = "complete" | "interrupted" | "error";
