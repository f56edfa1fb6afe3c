//! The output of `terraform show -json` for a plan file.

use std::collections::HashMap;
use std::sync::Arc;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value as Json};
use thiserror::Error;

/// A plan, as `show -json` prints it.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Plan {
    pub errored: bool,
    pub resource_drift: Vec<IgnoredAny>,
    /// The changes of the root module's outputs, by name.
    pub output_changes: HashMap<String, Change>,
    pub format_version: String,
    pub terraform_version: Option<String>,
    /// Distinguishes a plan from a state file, which `show` also accepts but which lacks this field.
    pub planned_values: Option<IgnoredAny>,
    pub resource_changes: Vec<ResourceChange>,
    pub action_invocations: Vec<ActionInvocation>,
    pub variables: Map<String, Json>,
    pub configuration: Json,
    pub prior_state: Json,
}

/// The planned change of one resource instance.
#[derive(Deserialize)]
pub struct ResourceChange {
    pub address: Arc<str>,
    pub previous_address: Option<Arc<str>>,
    /// The module's address, or `None` in the root module.
    pub module_address: Option<Arc<str>>,
    /// `managed` or `data`.
    pub mode: String,
    #[serde(rename = "type")]
    pub type_name: Arc<str>,
    pub name: Arc<str>,
    pub provider_name: Arc<str>,
    pub deposed: Option<Arc<str>>,
    /// The reason for the action, such as `replace_because_tainted`.
    pub action_reason: Option<String>,
    pub change: Change,
}

/// A planned invocation of an action.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct ActionInvocation {
    pub address: Arc<str>,
    #[serde(rename = "type")]
    pub type_name: Arc<str>,
    pub name: Arc<str>,
    /// The provider's source address.
    pub provider_name: Arc<str>,
    pub config_values: Json,
    pub config_sensitive: Json,
    pub config_unknown: Json,
}

/// The change of a resource instance or an output.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Change {
    /// The actions, in order. A replacement has two.
    pub actions: Vec<String>,
    pub importing: Option<IgnoredAny>,
    pub before: Json,
    pub after: Json,
    pub after_unknown: Json,
    pub before_sensitive: Json,
    pub after_sensitive: Json,
    pub replace_paths: Vec<Vec<Json>>,
}

/// The combined effect of a change's actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanAction {
    NoOp,
    Read,
    /// OpenTofu opens an ephemeral resource, which changes nothing.
    Open,
    Create,
    Update,
    Delete,
    Forget,
    Replace,
}

/// The reason that a document may not list every change.
#[derive(Debug, Error)]
pub enum PlanError {
    #[error("the file is not a plan")]
    NotPlan,
    #[error("version {0:?} of the JSON plan format is not supported")]
    UnsupportedVersion(String),
    /// Planning failed, so the plan is incomplete.
    #[error("the plan is incomplete, because planning failed")]
    Errored,
}

impl Plan {
    /// Returns `true` if the document has the format of a plan.
    pub fn is_plan(&self) -> bool {
        self.planned_values.is_some()
    }

    /// Fails unless this is a complete plan in a supported format.
    pub fn validate(&self) -> Result<(), PlanError> {
        if !self.is_plan() {
            return Err(PlanError::NotPlan);
        }
        if !matches!(self.format_version.split('.').next(), Some("0" | "1")) {
            return Err(PlanError::UnsupportedVersion(self.format_version.clone()));
        }
        if self.errored { Err(PlanError::Errored) } else { Ok(()) }
    }

    /// Returns the provider configurations with their keys.
    pub fn provider_blocks(&self) -> impl Iterator<Item = (&String, &Json)> {
        self.configuration["provider_config"].as_object().into_iter().flatten()
    }

    /// Returns `true` if the plan has any change.
    pub fn has_changes(&self) -> bool {
        self.resource_changes.iter().any(|resource| resource.previous_address.is_some() || resource.change.has_effect())
            || self.output_changes.values().any(Change::has_effect)
            || !self.action_invocations.is_empty()
    }
}

impl Change {
    /// Returns `None` for an unknown action.
    pub fn action(&self) -> Option<PlanAction> {
        let actions: Vec<&str> = self.actions.iter().map(String::as_str).collect();
        match actions[..] {
            ["no-op"] => Some(PlanAction::NoOp),
            ["read"] => Some(PlanAction::Read),
            ["open"] => Some(PlanAction::Open),
            ["create"] => Some(PlanAction::Create),
            ["update"] => Some(PlanAction::Update),
            ["delete"] => Some(PlanAction::Delete),
            ["forget"] => Some(PlanAction::Forget),
            // Even if the old object is only forgotten, the new one may overwrite it.
            ["delete" | "forget", "create"] | ["create", "delete" | "forget"] => Some(PlanAction::Replace),
            _ => None,
        }
    }

    fn has_effect(&self) -> bool {
        self.importing.is_some() || !matches!(self.action(), Some(PlanAction::NoOp | PlanAction::Open))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opening_ephemeral_resource_has_no_effect() {
        assert!(!Change { actions: vec!["open".into()], ..Change::default() }.has_effect());
    }
}
