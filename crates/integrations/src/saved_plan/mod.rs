//! Saved plans of Terraform and OpenTofu: finding the file on a command line, and reading it with `show -json`.
//!
//! A provider never learns a resource's address, a forced replacement, or that a value came from a sensitive variable. A
//! saved plan has all three.

mod arguments;
mod command;
mod document;
mod masked_inputs;
mod matching;
mod moves;
mod preview;
mod provider_settings;
mod schema_cache;
mod schemas;
#[cfg(test)]
mod tests;
mod unset;
mod values;
mod visible_document;
mod wrapping;

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::schema::Block;
use serde_json::Value as Json;

use crate::configuration::{Integration, sample_types};
use crate::engine::ScopedProvider;
use crate::engine::unset_arguments::UnsetArguments;
use crate::protocol::{Action, Resource};
use crate::redaction::{ConfiguredNames, KnownSecrets, UnmarkedInputs};
use crate::unit::Unit;

pub(crate) use arguments::PlanUsage;
pub(crate) use command::{Invocation, PlanCommand, mute_step_outputs, query_command};
pub(crate) use document::without_instance_keys;
pub(crate) use masked_inputs::restore_inputs;
pub use preview::{PreviewState, PreviewStep};
pub(crate) use provider_settings::ProviderSettings;
pub use schema_cache::{OpenSchemaEntry, SchemaEntry, SchemaQuery, SchemaSections};
pub(crate) use wrapping::CLI_CONFIG_VARIABLE;
pub use wrapping::WrapRequest;

/// The contents of a plan file, or of a Pulumi preview.
#[derive(Default)]
pub(crate) struct SavedPlan {
    pub(crate) unit: Unit,
    /// The plan as JSON from Terraform or Pulumi, or null if no integration sets `include = ["plan"]`.
    pub(crate) document: Json,
    /// Whether the plan changes anything, in which case Terraform would ask for approval before applying it.
    pub(crate) has_changes: bool,
    /// Whether a refresh-only apply would change the state.
    pub(crate) has_drift: bool,
    /// The version of Terraform or OpenTofu that wrote the plan.
    pub(crate) version: Option<String>,
    /// The source addresses of the providers that the plan uses.
    pub(crate) providers: BTreeSet<Arc<str>>,
    pub(crate) changes: Vec<Arc<InstanceChange>>,
    /// The actions that the apply invokes, each with its configuration as the planned state.
    pub(crate) invocations: Vec<InstanceChange>,
    /// The changes of Pulumi's components. They are in no total, and reach only the integrations that name their type.
    pub(crate) components: Vec<InstanceChange>,
    /// Input variables, outputs and data sources, with their sensitivity marks.
    pub(crate) other_values: Vec<Value>,
    /// The outputs and managed resources of the prior state, with their sensitivity marks.
    pub(crate) prior_values: Vec<Value>,
    /// The names of all types that the plan's providers declare, if known.
    pub(crate) types: Vec<Arc<str>>,
    /// Whether the apply needs the variable flags again.
    pub(crate) needs_variables: bool,
}

impl SavedPlan {
    /// Registers the plan's secrets for redaction.
    pub(crate) fn register_secrets(&self, known: &KnownSecrets) {
        for value in &self.other_values {
            known.learn_schemaless(value);
        }
        for value in &self.prior_values {
            known.prior().learn_schemaless(value);
        }
        for change in &self.changes {
            change.register_secrets(known);
        }
    }

    pub(crate) fn is_in_scope(&self, integration: &Integration) -> bool {
        integration.providers.is_empty() || self.providers_in_scope(integration).next().is_some()
    }

    /// Like [`Self::is_in_scope`], but ignores the packages that have only components.
    pub(crate) fn has_resources_in_scope(&self, integration: &Integration) -> bool {
        let has_only_components = |provider: &str| {
            self.used_types(provider).next().is_none()
                && self.components.iter().any(|component| *component.resource.provider == *provider)
        };
        integration.providers.is_empty() || !self.providers_in_scope(integration).all(|name| has_only_components(name))
    }

    pub(crate) fn providers_in_scope(&self, integration: &Integration) -> impl Iterator<Item = &Arc<str>> {
        self.providers
            .iter()
            .filter(|provider| integration.is_for(provider, self.used_types(provider).map(|name| &**name)))
    }

    /// Returns enough types of `provider` to match it against any scope.
    pub(crate) fn sample_types(&self, provider: &str) -> Vec<Arc<str>> {
        sample_types(self.used_types(provider))
    }

    fn used_types(&self, provider: &str) -> impl Iterator<Item = &Arc<str>> {
        let resources = self.changes.iter().map(Arc::as_ref).chain(&self.invocations).map(|change| &change.resource);
        resources.filter(move |resource| *resource.provider == *provider).map(|resource| &resource.type_name)
    }
}

/// The identity of a resource before a `moved` block or an alias changed it.
#[derive(Clone)]
pub(crate) struct PreviousAddress {
    pub(crate) address: Arc<str>,
    pub(crate) name: Arc<str>,
}

impl PreviousAddress {
    /// Parses a Terraform address.
    fn parse(address: &str) -> Self {
        let name = without_instance_keys(address).rsplit('.').next().unwrap_or_default().into();
        Self { address: address.into(), name }
    }

    pub(crate) fn annotate(&self, event: &mut Json) {
        event["resource"]["previous_address"] = Json::from(&*self.address);
        event["resource"]["previous_name"] = Json::from(&*self.name);
    }
}

/// When a replacement deletes its old object, relative to the provider's events about the new object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum DeletionOrder {
    /// After the creation. A change that replaces nothing has this order too.
    #[default]
    AfterCreation,
    /// After the plan with the final inputs, but before `pre-apply` for the creation.
    AfterPlan,
    /// Possibly before any event with the final inputs.
    BeforePlan,
}

/// The planned change of one instance. Values carry Terraform's sensitivity marks.
pub(crate) struct InstanceChange {
    /// The resource instance. Its ID is left unset, because not every integration may see the ID.
    pub(crate) resource: Resource,
    /// The planned action, or `None` for a data source that is read during the apply.
    pub(crate) action: Option<Action>,
    /// Terraform's `action_reason`, such as `replace_by_request`.
    pub(crate) reason: Option<String>,
    pub(crate) block: Arc<Block>,
    pub(crate) prior: Value,
    pub(crate) proposed: Value,
    pub(crate) planned: Value,
    /// The planned state without the marks that it inherits from the prior state.
    after: Value,
    /// The arguments that the configuration sets, if the resource is in the configuration.
    configured: Option<ConfiguredNames>,
    /// The unset arguments, if the schema and the configuration were examined.
    pub(crate) unset: Option<UnsetArguments>,
    pub(crate) requires_replace: Vec<Path>,
    pub(crate) deletion_order: DeletionOrder,
    pub(crate) previous: Option<PreviousAddress>,
    /// The addresses that a destroy plan's `moved` blocks name, starting with `previous`. The state may have any of them.
    pub(crate) former: Vec<PreviousAddress>,
    pub(crate) is_import: bool,
    /// Whether the object leaves the state without being destroyed. The action is then `no-op`.
    pub(crate) is_removal: bool,
    pub(crate) is_component: bool,
    pub(crate) provider_settings: Arc<ProviderSettings>,
}

impl InstanceChange {
    /// Registers the change's secrets for redaction.
    pub(crate) fn register_secrets(&self, known: &KnownSecrets) {
        known.learn(&self.block, &self.after);
        known.prior().learn(&self.block, &self.prior);
        known.prior().learn(&self.block, &self.planned);
    }

    /// Returns a scoped copy of `known` that also contains the secrets that apply only to this resource.
    pub(crate) fn scoped_secrets(&self, known: &KnownSecrets) -> KnownSecrets {
        self.scoped_secrets_for(self.action, known)
    }

    /// Like [`Self::scoped_secrets`], for one step of the change. The arguments of a deletion are in the prior state.
    pub(crate) fn scoped_secrets_for(&self, action: Option<Action>, known: &KnownSecrets) -> KnownSecrets {
        let mut scoped = known.scoped();
        self.register_secrets(&scoped);

        let state = if action == Some(Action::Delete) { &self.prior } else { &self.planned };
        let configured = self.configured.as_ref().filter(|_| !self.is_removal);
        scoped.reveal(UnmarkedInputs::new(&self.block, state, configured));
        scoped
    }

    /// Returns `true` if the configuration may set the unknown value at `path`, which has no indices.
    pub(crate) fn may_configure(&self, path: &[&str]) -> bool {
        let [name, rest @ ..] = path else { return false };
        let Some(value) = self.proposed.attribute(name).filter(|value| !value.is_wholly_known()) else { return false };

        match self.configured.as_ref().and_then(|names| names.get(name)) {
            Some(names) => names.may_contain(rest),
            // A plan's configuration omits `dynamic` blocks.
            None => value.is_known() || self.block.blocks.iter().any(|block| *block.name == **name),
        }
    }

    /// Returns the name of the prefix from which the provider may generate the attribute `name`.
    pub(crate) fn find_prefix(&self, name: &str) -> Option<String> {
        let is_omitted = !self.may_configure(&[name]);
        if !is_omitted && !self.block.attribute(name)?.computed {
            return None;
        }

        let is_set = |prefix: &String| match self.proposed.attribute(prefix).and_then(Value::as_str) {
            Some(text) => !text.is_empty(),
            None => is_omitted && self.may_configure(&[prefix]),
        };

        // Other Pulumi plugins have names such as `namePrefix`.
        [format!("{name}_prefix"), format!("{name}Prefix")].into_iter().find(is_set)
    }

    /// Returns `true` if no later plan can resolve `tags_all`: a tag is empty, or all tags are known already.
    pub(crate) fn has_final_tags(&self) -> bool {
        let Some(tags) = self.planned.attribute("tags") else { return false };

        let has_empty_tag = tags.children().any(|tag| tag.as_str() == Some(""));
        has_empty_tag || (tags.is_wholly_known() && self.provider_settings.value.is_wholly_known())
    }

    pub(crate) fn scoped_provider(&self) -> ScopedProvider<'_> {
        ScopedProvider { address: &self.resource.provider, types: std::slice::from_ref(&self.resource.type_name) }
    }

    /// Returns the URN or the Terraform address.
    pub(crate) fn key(&self) -> &str {
        self.resource.urn.as_deref().or(self.resource.address.as_deref()).unwrap_or_default()
    }

    pub(crate) fn address(&self) -> Arc<str> {
        self.resource.address.clone().unwrap_or_default()
    }
}
