//! Converts the steps of a Pulumi preview to a plan.

use std::sync::Arc;

use denobridge_core::cty::{Path, Type, Value, json};
use denobridge_hosts::pulumi_state::parse_urn;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::schemas::inferred_block;
use super::values::EncodedValue;
use super::{DeletionOrder, InstanceChange, PreviousAddress, ProviderSettings, SavedPlan};
use crate::engine::unset_arguments::UnsetArguments;
use crate::protocol::{Action, AddressSource, Resource};
use crate::redaction::ConfiguredNames;

/// The Pulumi engine's planned step for one resource.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PreviewStep {
    /// The resource's URN.
    pub urn: Arc<str>,
    /// The action that the engine plans.
    pub action: Action,
    /// The provider's source address, or the name of a native package.
    pub provider: Arc<str>,
    /// The Terraform type name, or the token of a native resource.
    pub type_name: Arc<str>,
    /// The stored outputs.
    pub prior: PreviewState,
    /// The program's inputs, and the computed attributes of the prior state.
    pub proposed: PreviewState,
    /// The program's inputs alone, if they can differ from `proposed`.
    pub inputs: Option<PreviewState>,
    /// The inputs and the previewed outputs.
    pub planned: PreviewState,
    /// The unknown planned values that the program leaves to the server.
    #[serde(default)]
    pub unset: UnsetArguments,
    /// The attributes that cause a replacement.
    pub requires_replace: Vec<Arc<str>>,
    /// The attributes whose type a schema declares.
    pub typed_attributes: Vec<Arc<str>>,
    /// The URN before an alias changed it.
    pub previous_urn: Option<String>,
    /// Whether the step imports the object.
    pub is_import: bool,
    /// Whether the object leaves the state without being destroyed.
    pub is_removal: bool,
    /// Whether the resource is a component, whose states hold only its inputs.
    #[serde(default)]
    pub is_component: bool,
    /// The settings of the provider instance.
    pub provider_settings: PreviewState,
    /// Whether the plugin sends events during an update, and refuses the steps that the checked preview lacks.
    pub is_guarded: bool,
}

/// A value in the form of a JSON plan, which keeps its unknown and sensitive parts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PreviewState {
    known: Json,
    unknown: Json,
    sensitive: Json,
}

impl From<&Value> for PreviewState {
    fn from(value: &Value) -> Self {
        Self {
            known: map_leaves(value, &encode_leaf),
            unknown: flag_tree(value, |part| !part.is_known()),
            sensitive: flag_tree(value, |part| !part.marks().is_empty()),
        }
    }
}

/// Encodes `value` as JSON. Returns `None` if it has children.
fn encode_leaf(value: &Value) -> Option<Json> {
    if value.children().next().is_some() {
        return None;
    }

    let unmarked = value.clone().without_marks_deep();
    Some(json::to_json(&unmarked, &value.ty()).unwrap_or_default())
}

/// Mirrors the structure of `value`, with `true` in place of each part that matches `predicate`.
fn flag_tree(value: &Value, predicate: impl Fn(&Value) -> bool) -> Json {
    map_leaves(value, &|part| predicate(part).then_some(Json::Bool(true)))
}

/// Mirrors the structure of `value` as JSON, stopping at each part for which `leaf` returns a replacement.
fn map_leaves(value: &Value, leaf: &dyn Fn(&Value) -> Option<Json>) -> Json {
    if let Some(json) = leaf(value) {
        json
    } else if let Some(items) = value.as_elements() {
        items.iter().map(|item| map_leaves(item, leaf)).collect()
    } else if let Some(entries) = value.as_entries() {
        entries.iter().map(|(name, entry)| (&**name, map_leaves(entry, leaf))).collect()
    } else {
        Json::Null
    }
}

impl PreviewState {
    fn decode(&self, ty: &Type) -> Value {
        EncodedValue { known: &self.known, unknown: &self.unknown, sensitive: [&self.sensitive; 2] }.decode(ty)
    }
}

impl From<Vec<PreviewStep>> for SavedPlan {
    fn from(steps: Vec<PreviewStep>) -> Self {
        let providers = steps.iter().map(|step| Arc::clone(&step.provider)).collect();
        let (components, changes): (Vec<_>, Vec<_>) =
            steps.into_iter().map(InstanceChange::from).partition(|change| change.is_component);

        Self { providers, changes: changes.into_iter().map(Arc::new).collect(), components, ..Self::default() }
    }
}

impl From<PreviewStep> for InstanceChange {
    fn from(step: PreviewStep) -> Self {
        let (token, name) = parse_urn(&step.urn).unwrap_or((&step.type_name, &step.urn));
        let previous = step.previous_urn.as_deref().and_then(parse_urn);

        // A step carries no schema, so infer one from its values. Attributes without a declared type stay dynamic, so
        // that their fields are redacted by name.
        let is_dynamic = |name: &str| !step.typed_attributes.iter().any(|typed| **typed == *name);
        let block = inferred_block(&[&step.prior.known, &step.proposed.known, &step.planned.known], is_dynamic);
        let ty = block.implied_type();
        let proposed = step.proposed.decode(&ty);

        Self {
            former: Vec::new(),
            previous: previous
                .map(|(token, name)| PreviousAddress { address: format!("{token} {name}").into(), name: name.into() }),
            is_import: step.is_import,
            is_removal: step.is_removal,
            is_component: step.is_component,
            provider_settings: Arc::new(ProviderSettings::new(step.provider_settings.decode(&Type::Dynamic))),
            resource: Resource {
                name: Some(name.into()),
                address: Some(format!("{token} {name}").into()),
                address_source: AddressSource::Urn,
                module_path: None,
                deposed_key: None,
                id: None,
                identity: None,
                type_name: step.type_name,
                urn: Some(step.urn),
                provider: step.provider,
            },
            action: Some(step.action),
            reason: None,
            deletion_order: DeletionOrder::default(),
            block: Arc::new(block),
            prior: step.prior.decode(&ty),
            configured: ConfiguredNames::from_config(&step.inputs.as_ref().unwrap_or(&step.proposed).decode(&ty)),
            proposed,
            planned: step.planned.decode(&ty),
            after: step.planned.decode(&ty),
            unset: Some(step.unset),
            requires_replace: step.requires_replace.into_iter().map(|name| Path::root().attribute(name)).collect(),
        }
    }
}
