//! Messages from denobridge to an integration.

use std::sync::Arc;

use denobridge_hosts::tool::Tool;
use schemars::JsonSchema;
use serde::ser::SerializeMap;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value as Json};

use crate::Hook;

/// Parameters of `initialize`, the first request to every integration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Initialize {
    /// The denobridge version.
    pub core_version: String,
    /// The version of the integration protocol.
    pub protocol_version: u32,
    /// The hooks that the integration can subscribe to.
    pub available_hooks: Vec<Hook>,
    /// The tool that runs the provider.
    pub host: Host,
    /// The initial state of the run.
    pub run: Run,
    /// The integration's `settings` from the configuration file.
    pub settings: Map<String, Json>,
}

/// The tool that runs the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Host {
    /// The executable's name, such as `terraform`, `tofu` or `pulumi`.
    pub name: String,
    /// The tool's version, if reported.
    pub version: Option<String>,
    /// The plugin protocol that the tool uses.
    pub kind: HostKind,
}

/// The plugin protocol that a host uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum HostKind {
    /// Terraform or a compatible tool, such as OpenTofu.
    Terraform,
    /// The Pulumi engine.
    Pulumi,
}

impl HostKind {
    /// The tool that defines the protocol.
    pub fn tool(self) -> Tool {
        match self {
            Self::Terraform => Tool::Terraform,
            Self::Pulumi => Tool::Pulumi,
        }
    }
}

/// The context of one Terraform or Pulumi command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Run {
    /// The run ID, shared by all provider processes in the run.
    pub id: Arc<str>,
    /// The event's sequence number within the provider process, or within the whole run under `denobridge run`.
    pub seq: u64,
    /// The kind of tool that runs the provider.
    pub host: HostKind,
    /// The operation that the user requested, if it can be determined.
    pub operation: Operation,
    /// The provider's current stage.
    pub stage: Stage,
    /// The pass through the stage, starting at 1. For example, `terraform destroy` plans twice.
    pub pass: u32,
    /// Whether the event belongs to a plan or an apply. An apply may plan resources again.
    pub phase: Phase,
    /// The Terraform workspace or Pulumi stack, if known.
    pub workspace: Option<Arc<str>>,
    /// The Pulumi project, or the name of the Terraform root module's directory.
    pub project: Option<Arc<str>>,
    /// The provider that handles the request. Null for stage events that cover the whole run.
    pub provider: Option<Provider>,
}

/// Identifies a provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Provider {
    /// The source address, such as `registry.terraform.io/hashicorp/random`.
    pub address: Arc<str>,
    /// The Terraform alias or the name of the explicit Pulumi provider, if known.
    pub alias_hint: Option<Arc<str>>,
}

/// The operation that the user requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// A plan or a preview.
    Plan,
    /// An apply or an update.
    Apply,
    /// A refresh-only operation.
    Refresh,
    /// A destroy operation.
    Destroy,
    /// The operation has not been determined.
    Unknown,
}

/// A stage of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The provider is being configured.
    Init,
    /// Changes are being planned.
    Plan,
    /// Changes are being applied.
    Apply,
}

/// The phase of the run that a request belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Changes are being planned.
    Plan,
    /// Changes are being applied. Plans in this phase repeat earlier ones.
    Apply,
}

/// An instance of a resource, data source, ephemeral resource or action.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Resource {
    /// The type name in the provider's schema.
    #[serde(rename = "type")]
    pub type_name: Arc<str>,
    /// The name in the user's configuration, if known.
    pub name: Option<Arc<str>>,
    /// The Terraform address, or the Pulumi type and name, if known.
    pub address: Option<Arc<str>>,
    /// The source of `address`.
    pub address_source: AddressSource,
    /// The path of the containing Terraform module, if known.
    pub module_path: Option<Arc<str>>,
    /// The key of a deposed Terraform object. Only available for saved plans.
    pub deposed_key: Option<Arc<str>>,
    /// The Pulumi URN.
    pub urn: Option<Arc<str>>,
    /// The `id` attribute, unless it is missing or sensitive.
    pub id: Option<String>,
    /// The resource identity, unless it is missing or redacted.
    pub identity: Option<Json>,
    /// The provider's source address.
    pub provider: Arc<str>,
}

/// The source of a resource's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AddressSource {
    /// Derived from the Pulumi URN.
    Urn,
    /// From the JSON output of Terraform: a saved plan, or a command with `-json`.
    Stream,
    /// Inferred from the only object with the same type and ID in the local state file.
    State,
    /// The address is unknown.
    None,
}

/// A redacted state that is safe to send.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct State {
    /// The value, or null if the object does not exist.
    pub value: Json,
    /// The paths of values that are secret or hidden from this integration, in dotted notation with `[index]`.
    pub redacted: Vec<String>,
    /// The paths of unknown values.
    pub unknown: Vec<String>,
}

impl State {
    /// Returns a state of which nothing is known.
    pub(crate) fn unknown() -> Self {
        Self { unknown: vec![String::new()], ..Self::default() }
    }
}

/// The planned or applied change to a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// Create the resource.
    Create,
    /// Update the resource in place.
    Update,
    /// Replace the resource.
    Replace,
    /// Delete the resource.
    Delete,
    /// Leave the resource unchanged.
    NoOp,
}

/// The severity of a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DiagnosticSeverity {
    /// The operation failed.
    Error,
    /// A problem that does not fail the operation.
    Warning,
}

/// An error or warning from the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosticMessage {
    /// The severity of the diagnostic.
    pub severity: DiagnosticSeverity,
    /// A one-line summary.
    pub summary: String,
    /// A detailed description.
    pub detail: String,
    /// The dotted path of the affected attribute. Empty if the diagnostic applies to the whole resource.
    pub attribute: String,
}

/// Parameters of instance hooks. Fields that do not apply to a hook are omitted. A state is null if the object does not
/// exist.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct InstanceEvent {
    /// The planned action (`post_plan_resource`, `pre_apply_resource`, `post_apply_resource`).
    pub action: Option<Action>,
    /// The state before the operation.
    pub prior_state: Option<State>,
    /// The prior state merged with the configuration (`pre_plan_resource`).
    pub proposed_state: Option<State>,
    /// The state that the provider planned.
    pub planned_state: Option<State>,
    /// The state after the operation.
    pub new_state: Option<State>,
    /// Configuration of a data source, ephemeral resource or action.
    pub config: Option<State>,
    /// The changed paths that force replacement (`post_plan_resource`).
    pub requires_replace: Option<Vec<String>>,
    /// Paths that differ from the stored state (`post_refresh_resource`).
    pub drift: Option<Vec<String>>,
    /// Whether the state comes from an import (`pre_` and `post_refresh_resource`).
    pub import: Option<bool>,
    /// The provider's diagnostics (post hooks).
    pub diagnostics: Option<Vec<DiagnosticMessage>>,
    /// How long the provider took, in milliseconds (post hooks).
    pub duration_ms: Option<u64>,
}

/// The number of resources in a stage, by action.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Counts {
    /// The number of creations.
    pub create: u64,
    /// The number of in-place updates.
    pub update: u64,
    /// The number of replacements. These are not included in `create` or `delete`.
    pub replace: u64,
    /// The number of deletions.
    pub delete: u64,
    /// The number of unchanged resources.
    pub no_op: u64,
    /// The number of data sources read.
    pub read: u64,
    /// The number of failed or denied operations.
    pub failed: u64,
}

/// Parameters of stage hooks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct StageEvent {
    /// The run.
    pub run: Run,
    /// The operation that the user requested.
    pub operation: Operation,
    /// The Terraform workspace or Pulumi stack, if known.
    pub workspace: Option<Arc<str>>,
    /// The stage's totals (complete hooks).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<Counts>,
    /// How long the stage took, in milliseconds (complete hooks).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// A one-line summary such as `2 to create, 1 to delete` (complete hooks).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// The planned changes and their addresses, if Terraform reported them (`plan_stage_complete`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<PlannedChange>>,
}

impl StageEvent {
    /// Creates an event without totals.
    pub(crate) fn new(run: Run) -> Self {
        Self {
            operation: run.operation,
            workspace: run.workspace.clone(),
            run,
            counts: None,
            duration_ms: None,
            summary: None,
            changes: None,
        }
    }
}

/// A planned change that Terraform reported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlannedChange {
    /// The resource's Terraform address.
    pub address: Arc<str>,
    /// The planned action.
    pub action: Action,
}

/// The payload of a hook call.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// An instance event.
    Instance {
        /// The run that the event belongs to.
        run: Run,
        /// The resource, data source, ephemeral resource or action that the event describes.
        resource: Resource,
        /// The hook-specific fields.
        event: Box<InstanceEvent>,
    },
    /// A stage event.
    Stage(StageEvent),
}

/// Parameters of `shutdown`, the last request to an integration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Shutdown {
    /// The reason for the shutdown.
    pub reason: ShutdownReason,
}

/// The reason for shutting down an integration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ShutdownReason {
    /// The operation completed.
    Complete,
    /// The user or the host interrupted the operation.
    Interrupted,
    /// denobridge encountered an error.
    Error,
}

impl Event {
    /// Returns the JSON-RPC params.
    #[must_use]
    pub fn params(&self) -> Json {
        // Cannot fail: all map keys are strings.
        serde_json::to_value(self).unwrap_or_default()
    }
}

impl Serialize for Event {
    /// Serializes the event as JSON-RPC params. `redacted` and `unknown` list the paths for each state in the event.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (run, resource, event) = match self {
            Self::Stage(stage) => return stage.serialize(serializer),
            Self::Instance { run, resource, event } => (run, resource, event),
        };

        let mut params = serializer.serialize_map(None)?;
        params.serialize_entry("run", run)?;
        params.serialize_entry("resource", resource)?;
        serialize_optional(&mut params, "action", event.action.as_ref())?;

        let states = event.states();
        for (name, state) in states {
            serialize_optional(&mut params, name, state.map(|state| &state.value))?;
        }

        let redacted = states.map(|(name, state)| (name, state.map(|state| &*state.redacted)));
        let unknown = states.map(|(name, state)| (name, state.map(|state| &*state.unknown)));
        params.serialize_entry("redacted", &PathsByState(redacted))?;
        params.serialize_entry("unknown", &PathsByState(unknown))?;

        serialize_optional(&mut params, "requires_replace", event.requires_replace.as_ref())?;
        serialize_optional(&mut params, "drift", event.drift.as_ref())?;
        serialize_optional(&mut params, "import", event.import.as_ref())?;
        serialize_optional(&mut params, "diagnostics", event.diagnostics.as_ref())?;
        serialize_optional(&mut params, "duration_ms", event.duration_ms.as_ref())?;
        params.end()
    }
}

impl InstanceEvent {
    /// Returns the event's states, by field name.
    fn states(&self) -> [(&'static str, Option<&State>); STATE_COUNT] {
        [
            ("prior_state", self.prior_state.as_ref()),
            ("proposed_state", self.proposed_state.as_ref()),
            ("planned_state", self.planned_state.as_ref()),
            ("new_state", self.new_state.as_ref()),
            ("config", self.config.as_ref()),
        ]
    }
}

const STATE_COUNT: usize = 5;

/// A list of paths for each state that is present.
struct PathsByState<'p>([(&'static str, Option<&'p [String]>); STATE_COUNT]);

impl Serialize for PathsByState<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (name, paths) in self.0 {
            serialize_optional(&mut map, name, paths)?;
        }
        map.end()
    }
}

/// Serializes a field if it is present.
fn serialize_optional<M: SerializeMap, T: Serialize>(
    map: &mut M,
    name: &str,
    value: Option<T>,
) -> Result<(), M::Error> {
    match value {
        Some(value) => map.serialize_entry(name, &value),
        None => Ok(()),
    }
}
