//! Proves that arguments in a Terraform plan are unset.
//!
//! The schema tells arguments from results. The plan's `configuration` omits `dynamic` blocks, locals and function
//! calls, so the proof uses the source files where it can.

mod configured;
mod expressions;
mod fields;
mod sources;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::schema::Block;
use denobridge_hosts::terraform_plan::Plan;
use hcl_edit::structure::Body;
use serde_json::Value as Json;

use super::SavedPlan;
use super::document::{index_resources, without_instance_keys};
use super::schemas::ProviderSchemas;
use crate::engine::unset_arguments::{DEFAULT_TAGS, Setting, UnsetArguments, is_argument};
use expressions::{Facts, Scope};
pub(super) use sources::Sources;

impl SavedPlan {
    /// Records the unset arguments of each change. `document` is the plan that `self` has just been decoded from.
    pub(super) fn find_unset_arguments(&mut self, document: &Plan, schemas: &ProviderSchemas, sources: &Sources) {
        let mut declarations = HashMap::new();
        index_resources(&document.configuration["root_module"], "", &mut declarations);

        let mut unknown_attributes: HashMap<_, Vec<_>> = HashMap::new();
        for resource in &document.resource_changes {
            let address = without_instance_keys(&resource.address);
            unknown_attributes.entry(address).or_default().push(&resource.change.after_unknown);
        }

        let reads = document.resource_changes.iter().filter(|resource| resource.mode == "data");
        let facts = Facts {
            sources,
            root_variables: &document.variables,
            deferred_reads: reads.map(|resource| without_instance_keys(&resource.address)).collect(),
            unknown_attributes,
            resolved: RefCell::default(),
        };

        let mut blocks = HashMap::new();
        for change in self.changes.iter_mut().filter_map(Arc::get_mut) {
            if change.action.is_none() || change.planned.is_wholly_known() {
                continue;
            }

            let resource = &change.resource;
            let block = blocks
                .entry((Arc::clone(&resource.provider), Arc::clone(&resource.type_name)))
                .or_insert_with(|| schemas.block(&resource.provider, &resource.type_name, false));

            let address = without_instance_keys(change.key());
            if let (Some(block), Some(declaration)) = (block, declarations.get(&address)) {
                change.unset = Some(find(&facts, &address, block, declaration, &change.planned));
            }
        }
    }
}

fn find(facts: &Facts<'_>, address: &str, block: &Block, declaration: &Json, planned: &Value) -> UnsetArguments {
    let names: Vec<_> = address.split('.').collect();
    let (calls, labels) = names.split_at(names.len().saturating_sub(2));
    let module: Vec<_> = calls.iter().copied().skip(1).step_by(2).collect();

    let expressions = &declaration["expressions"];
    let body = facts.sources.find(&module, "resource", labels).filter(|body| matches_plan(body, expressions));
    let source = body.map(|body| (Scope::new(facts, &module).with_iterator("each", body), body));
    let is_unset = |path: &[&str]| match &source {
        Some((scope, body)) => scope.argument(body, path) == Setting::Unset,
        None => is_omitted(block, expressions, path),
    };

    let provider_key = declaration["provider_config_key"].as_str();
    let has_default_tags = facts.sources.may_have_provider_block(&module, provider_key, DEFAULT_TAGS);
    UnsetArguments::find(planned, has_default_tags, |path| is_argument(block, path) && is_unset(path))
        .with_configured(planned, |path| source.as_ref().is_some_and(|(scope, body)| scope.is_configured(body, path)))
}

/// Returns `false` if the source lacks an argument of the plan, because it has been edited since.
fn matches_plan(body: &Body, expressions: &Json) -> bool {
    let mut names = expressions.as_object().into_iter().flat_map(serde_json::Map::keys);
    names.all(|name| body.has_attribute(name) || body.has_blocks(name))
}

/// Returns `true` if the plan alone shows that an argument is unset, because no `dynamic` block could set it.
fn is_omitted(block: &Block, expressions: &Json, path: &[&str]) -> bool {
    let [name] = path else { return false };
    let Some(attribute) = block.attribute(name) else { return false };

    match expressions.get(name) {
        Some(expression) => expression.get("constant_value").is_some_and(Json::is_null),
        // A collection of objects can be written as blocks.
        None => attribute.implied_type().element().is_none_or(|element| element.as_object().is_none()),
    }
}
