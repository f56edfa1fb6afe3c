//! Reads the changes of a Pulumi preview, with Pulumi's names and values.

mod digest;
mod event_log;

use std::collections::{HashMap, HashSet};

use denobridge_hosts::pulumi_preview::{Step, is_internal, is_provider};
use denobridge_hosts::pulumi_state::{Resource, urn_token};

use crate::protocol::Action;

pub use crate::engine::unset_arguments::UnsetArguments;
pub use crate::saved_plan::{PreviewState, PreviewStep};
pub use denobridge_hosts::pulumi_state::{MASKED_SECRET, Properties};
pub(crate) use event_log::read_event_log;

/// The state of a resource in a step.
pub type ResourceState = Resource<Option<Properties>>;

/// A finished preview.
#[derive(Debug)]
pub(crate) struct Preview {
    /// `urn:pulumi:STACK::PROJECT::`, or an empty string if there are no steps.
    pub(crate) urn_prefix: String,
    pub(crate) changes: Vec<ResourceChange>,
    /// All steps, including those of components and providers.
    pub(crate) steps: Vec<Step>,
}

/// The engine's planned change to a component, or to a resource that a provider manages.
#[derive(Clone, Debug)]
pub struct ResourceChange {
    pub urn: String,
    pub action: Action,
    pub old: Option<ResourceState>,
    pub new: Option<ResourceState>,
    /// The properties that cause a replacement.
    pub keys: Vec<String>,
    pub is_import: bool,
    /// Whether the object leaves the state without being destroyed.
    pub is_removal: bool,
    pub is_component: bool,
    /// The inputs of the provider instance, if the preview has them.
    pub provider_inputs: Option<Properties>,
}

impl ResourceChange {
    /// Creates a change without any state or inputs.
    #[must_use]
    pub fn new(urn: String, action: Action) -> Self {
        Self {
            urn,
            action,
            old: None,
            new: None,
            keys: Vec::new(),
            is_import: false,
            is_removal: false,
            is_component: false,
            provider_inputs: None,
        }
    }

    /// Returns the resource's type token.
    #[must_use]
    pub fn token(&self) -> &str {
        urn_token(&self.urn)
    }

    /// Returns the name of the resource's package.
    #[must_use]
    pub fn package(&self) -> &str {
        self.token().split(':').next().unwrap_or_default()
    }
}

impl Preview {
    /// Builds a preview from the engine's steps.
    ///
    /// `outputs` maps URNs to previewed outputs. `providers` maps URNs to the inputs of providers that have no step.
    fn new(
        steps: Vec<Step>,
        mut outputs: HashMap<String, Properties>,
        mut providers: HashMap<String, Properties>,
    ) -> Result<Self, String> {
        // For a replaced provider, prefer the new settings over the old settings in its deletion step.
        for step in steps.iter().filter(|step| is_provider(&step.urn)) {
            if step.new_state.is_some() || !providers.contains_key(&step.urn) {
                let inputs = step.state().and_then(|state| state.inputs.clone());
                providers.insert(step.urn.clone(), inputs.unwrap_or_default());
            }
        }

        let mut changes = Vec::new();
        for (step, action) in decide_actions(&steps)? {
            let mut change = ResourceChange::new(step.urn.clone(), action);
            change.keys = step.replace_reasons.clone().unwrap_or_default();
            change.is_import = step.op == "import";
            change.is_removal = step.op.starts_with("delete") && action == Action::NoOp;
            change.is_component = step.is_component();
            change.provider_inputs = step.provider_urn().and_then(|urn| providers.get(urn)).cloned();

            if action != Action::Create {
                change.old.clone_from(&step.old_state);
            }
            if change.is_removal {
                // The object only leaves the state, so its values do not change.
                change.new.clone_from(&step.old_state);
            } else if action != Action::Delete {
                let outputs = outputs.remove(&step.urn);
                change.new = step.new_state.clone().map(|new| ResourceState { outputs, ..new });
            }
            changes.push(change);
        }

        // Keep the stack and project segments: `urn:pulumi:STACK::PROJECT::`.
        let urn_prefix = match steps.first() {
            Some(step) => step.urn.split_inclusive("::").take(2).collect(),
            None => String::new(),
        };
        Ok(Self { urn_prefix, changes, steps })
    }
}

/// Returns one step and its action for each resource change. A replacement has several steps but is a single change.
///
/// An unknown step is an error, because a policy could miss a change.
fn decide_actions(steps: &[Step]) -> Result<Vec<(&Step, Action)>, String> {
    let replacements = || steps.iter().filter(|step| step.op == "replace");
    let replaced_urns: HashSet<_> = replacements().map(|step| &step.urn).collect();
    // Deleting an object outside this set is a separate change: the deletion was pending, or the resource was renamed.
    let replaced_objects: HashSet<_> = replacements().map(Step::object_key).collect();

    let mut actions = Vec::new();
    for step in steps.iter().filter(|step| !is_internal(&step.urn)) {
        let is_retained = step.old_state.as_ref().is_some_and(|old| old.retain_on_delete);
        let action = match step.op.as_str() {
            "same" | "import" => Action::NoOp,
            "create" => Action::Create,
            "update" => Action::Update,
            "create-replacement" if replaced_urns.contains(&step.urn) => continue,
            // Even if the old object is retained, the new one may overwrite it.
            "replace" | "create-replacement" => Action::Replace,
            "delete-replaced" if replaced_objects.contains(&step.object_key()) => continue,
            "delete" | "delete-replaced" if is_retained => Action::NoOp,
            "delete" | "delete-replaced" => Action::Delete,
            // These steps only update Pulumi's state, and leave the real object untouched.
            "discard"
            | "discard-replaced"
            | "import-replacement"
            | "read"
            | "read-replacement"
            | "refresh"
            | "remove-pending-replace"
            | "diff" => continue,
            op => return Err(format!("the step {op:?} for {} is not supported", step.urn)),
        };
        actions.push((step, action));
    }

    Ok(actions)
}
