//! The steps of a preview, from `pulumi preview --json` or from the engine's event log.
//!
//! `P` holds a resource's inputs and outputs. It is optional by default, because the event log can have null there.

use std::collections::HashMap;

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use serde::Deserialize;
use serde_json::Value as Json;

use crate::pulumi_state::{Properties, Resource, parse_urn, urn_token};

const YAML_ERROR_PREFIX: &str = "\x1b[31mError\x1b[0m: ";

/// The variable that names the file in which plugins record the preview of `denobridge run`.
pub const RUN_PREVIEW_ENV_VAR: &str = "DENOBRIDGE_RUN_PREVIEW";

/// The variable with the prefix of the URNs that `denobridge run` has previewed. Only the update receives it.
pub const RUN_STACK_ENV_VAR: &str = "DENOBRIDGE_RUN_STACK";

/// A step in the format of `pulumi preview --json`. The aliases are the names in the event log.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", bound(deserialize = "P: Default + Deserialize<'de>"))]
pub struct Step<P = Option<Properties>> {
    /// The operation, such as `create` or `same`.
    pub op: String,
    pub urn: String,
    pub provider: Option<String>,
    #[serde(alias = "old")]
    pub old_state: Option<Resource<P>>,
    #[serde(alias = "new")]
    pub new_state: Option<Resource<P>>,
    #[serde(alias = "diffs")]
    pub diff_reasons: Option<Vec<String>>,
    #[serde(alias = "keys")]
    pub replace_reasons: Option<Vec<String>>,
}

impl<P> Step<P> {
    /// Returns the state that describes the step's resource.
    pub fn state(&self) -> Option<&Resource<P>> {
        self.new_state.as_ref().or(self.old_state.as_ref())
    }

    /// Returns the URN of the resource's provider.
    pub fn provider_urn(&self) -> Option<&str> {
        self.state().map(Resource::provider_urn).filter(|urn| !urn.is_empty())
    }

    /// Returns `true` if no provider manages the step's resource.
    pub fn is_component(&self) -> bool {
        !self.new_state.iter().chain(&self.old_state).any(|state| state.custom)
    }

    /// Returns the URN and ID that identify the existing object.
    pub fn object_key(&self) -> (&str, Option<&str>) {
        (&self.urn, self.old_state.as_ref().map(|old| old.id.as_str()))
    }
}

/// An extension of a Diff call whose inputs differ from those that the new object of a replacement would get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiffInputs {
    /// The properties in `ignoreChanges` have their old values. A replacement's second Check has the program's values.
    PartlyIgnored,
    /// The engine probes a dependent. If the result is a replacement, the engine deletes it without another Diff.
    Probe,
}

/// An extension of a Create or Delete call for a resource that `--replace` names. The engine sends no Diff for such a resource.
#[derive(Clone, Copy, Debug)]
pub struct RequestedReplacement;

/// The output of `pulumi preview --json`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", bound(deserialize = "P: Default + Deserialize<'de>"))]
pub struct Digest<P = Option<Properties>> {
    pub config: Properties,
    pub steps: Vec<Step<P>>,
    /// The messages of the engine, the program and the providers.
    pub diagnostics: Vec<Json>,
    pub change_summary: HashMap<String, usize>,
    /// The duration of the preview, or `None` if it did not finish.
    pub duration: Option<Json>,
}

impl<P> Digest<P> {
    /// Returns `true` if the document has the format of a preview.
    pub fn is_preview(&self) -> bool {
        self.duration.is_some() || !self.steps.is_empty() || self.has_errors()
    }

    /// Returns `true` if the preview has unchanged resources, but was made without `--show-sames`.
    pub fn omits_unchanged(&self) -> bool {
        self.step_count("same") < self.summary_count("same")
    }

    /// Returns `true` if the preview has a delete-before-replace step but ran without `--show-replacement-steps`.
    ///
    /// The engine also deletes the dependents of such a resource. A dependent that was removed from the program
    /// appears in no other step or count.
    pub fn may_omit_deletions(&self) -> bool {
        let deletes_before_replacing = self
            .steps
            .iter()
            .filter(|step| step.op == "replace")
            .filter_map(|step| step.old_state.as_ref())
            .any(|state| state.pending_replacement);

        deletes_before_replacing && self.step_count("create-replacement") == 0
    }

    /// Returns the stack's settings for the default provider of a package.
    pub fn package_config(&self, package: &str) -> Properties {
        let prefix = format!("{package}:");
        self.config
            .iter()
            .filter_map(|(key, value)| {
                let name = key.strip_prefix(&prefix)?;
                Some((name.to_owned(), value.clone()))
            })
            .collect()
    }

    /// Returns `true` if the preview reported an error.
    pub fn has_errors(&self) -> bool {
        self.diagnostics.iter().any(|diagnostic| {
            // The YAML runtime prints its errors itself, and the engine then records no failure.
            let mut lines = diagnostic["message"].as_str().unwrap_or_default().lines();
            diagnostic["severity"] == "error" || lines.any(|line| line.starts_with(YAML_ERROR_PREFIX))
        })
    }

    /// Counts the steps with the operation `op`.
    pub fn step_count(&self, op: &str) -> usize {
        self.steps.iter().filter(|step| step.op == op).count()
    }

    /// Returns the summary's count for the operation `op`.
    pub fn summary_count(&self, op: &str) -> usize {
        self.change_summary.get(op).copied().unwrap_or_default()
    }
}

/// A line of the event log.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct EngineEvent {
    pub resource_pre_event: Option<StepEvent>,
    pub res_outputs_event: Option<StepEvent>,
    pub res_op_failed_event: Option<Json>,
    pub summary_event: Option<Json>,
    pub diagnostic_event: Json,
    pub policy_event: Json,
}

/// An engine event about one step.
#[derive(Deserialize)]
pub struct StepEvent {
    pub metadata: Step,
}

/// Returns `true` if `urn` names a provider resource.
pub fn is_provider(urn: &str) -> bool {
    urn_token(urn).starts_with(PROVIDER_TOKEN_PREFIX)
}

/// Returns `true` if `urn` names a provider resource or the stack itself.
pub fn is_internal(urn: &str) -> bool {
    is_provider(urn) || urn_token(urn) == "pulumi:pulumi:Stack"
}

/// Returns the package if a preview omits `urn` as a default provider.
///
/// Unlike [`crate::pulumi_state::is_default_provider`], this also matches an explicit provider such as `defaultRegion`.
pub fn default_provider_package(urn: &str) -> Option<&str> {
    let (token, name) = parse_urn(urn)?;
    if name.starts_with("default") { token.strip_prefix(PROVIDER_TOKEN_PREFIX) } else { None }
}
