//! Saved plans of Terraform and OpenTofu: finding the file on a command line, and reading it with `show -json`.
//!
//! A provider never learns a resource's address, a forced replacement, or that a value came from a sensitive variable. A
//! saved plan has all three.

mod arguments;
mod command;
mod document;
mod matching;
mod preview;
mod schemas;
mod summary;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::schema::Block;

use crate::protocol::{Action, Resource};
use crate::redaction::KnownSecrets;

pub(crate) use arguments::PlanUsage;
pub use arguments::{CommandLine, Flag};
pub use command::{Invocation, is_terraform};
pub(crate) use command::{PlanCommand, query_command};
pub use preview::{PreviewState, PreviewStep};

/// The contents of a plan file, or of a Pulumi preview.
pub(crate) struct SavedPlan {
    /// The version of Terraform or OpenTofu that wrote it.
    pub(crate) version: Option<String>,
    /// Source addresses of the providers that it uses.
    pub(crate) providers: BTreeSet<Arc<str>>,
    pub(crate) changes: Vec<Arc<InstanceChange>>,
    /// The actions that the apply invokes, each with its configuration as the planned state.
    pub(crate) invocations: Vec<InstanceChange>,
    /// Input variables and the prior state, with their sensitivity marks.
    pub(crate) other_values: Vec<Value>,
    /// All types of its providers, if they are known.
    pub(crate) types: Vec<Arc<str>>,
    /// Whether the apply needs the variable flags again.
    pub(crate) needs_variables: bool,
}

/// The planned change of one instance. Values carry Terraform's sensitivity marks.
pub(crate) struct InstanceChange {
    /// The instance, without its id, which not every integration may see.
    pub(crate) resource: Resource,
    /// `None` for a data source that is read during the apply.
    pub(crate) action: Option<Action>,
    /// Terraform's `action_reason`, such as `replace_by_request`.
    pub(crate) reason: Option<String>,
    pub(crate) block: Arc<Block>,
    pub(crate) prior: Value,
    pub(crate) proposed: Value,
    pub(crate) planned: Value,
    pub(crate) requires_replace: Vec<Path>,
}

impl InstanceChange {
    /// Registers the change's secrets for redaction.
    pub(crate) fn register_secrets(&self, known: &KnownSecrets) {
        known.learn(&self.block, &self.prior);
        known.learn(&self.block, &self.planned);
    }

    pub(crate) fn address(&self) -> Arc<str> {
        self.resource.address.clone().unwrap_or_default()
    }
}
