//! Filters a plan document down to the data that an integration may see.
//!
//! The result keeps the host's structure. Only known fields are copied, because a future field could hold a secret.

use std::collections::HashMap;

use denobridge_core::cty::Type;
use denobridge_core::schema::Block;
use denobridge_core::url::redact_urls;
use denobridge_hosts::pulumi_preview::is_provider;
use serde_json::{Map, Value as Json, json};

use super::schemas::dynamic_block;
use super::values::EncodedValue;
use super::{InstanceChange, SavedPlan};
use crate::configuration::{DynamicMode, Integration, ValueMode};
use crate::redaction::{self, KnownSecrets, View};

const PLAN_FIELDS: &[&str] =
    &["format_version", "terraform_version", "timestamp", "applyable", "complete", "errored", "changeSummary"];

const RESOURCE_FIELDS: &[&str] = &[
    "address",
    "previous_address",
    "module_address",
    "mode",
    "type",
    "name",
    "index",
    "provider_name",
    "deposed",
    "action_reason",
    "schema_version",
    "depends_on",
    "tainted",
];

/// The fields that mirror the structure of a value, and therefore reveal its map keys.
const FLAG_FIELDS: &[&str] =
    &["after_unknown", "before_sensitive", "after_sensitive", "replace_paths", "sensitive_values", "detailedDiff"];

const STEP_FIELDS: &[&str] = &["op", "urn", "provider", "diffReasons", "replaceReasons"];
const STEP_STATE_FIELDS: &[&str] = &["urn", "type", "custom", "parent", "provider", "protect", "retainOnDelete"];

impl SavedPlan {
    pub(crate) fn visible_document(
        &self,
        integration: &Integration,
        includes_settings: bool,
        known: &KnownSecrets,
    ) -> Json {
        let view = View::from(integration);
        let changes = self.changes.iter().map(|change| (change.key(), &**change)).collect();
        let filter = DocumentFilter { integration, includes_settings, view, known, changes };

        // Only a Pulumi preview has `steps`.
        if self.document.get("steps").is_some() {
            return filter.preview(&self.document);
        }

        // An integration that may see every value of every provider receives the plan unfiltered.
        if view.values == ValueMode::Full && filter.shows_structure() && integration.providers.is_empty() {
            return self.document.clone();
        }
        filter.plan(&self.document)
    }
}

#[derive(Clone, Copy)]
enum StateKind {
    Prior,
    Planned,
}

struct DocumentFilter<'a> {
    integration: &'a Integration,
    includes_settings: bool,
    view: View<'a>,
    known: &'a KnownSecrets,
    /// The plan's changes, keyed by address or URN.
    changes: HashMap<&'a str, &'a InstanceChange>,
}

impl DocumentFilter<'_> {
    fn plan(&self, document: &Json) -> Json {
        let declarations = &document["configuration"]["root_module"]["variables"];

        filter_fields(document, |name, field| match name {
            "resource_changes" | "resource_drift" => Some(self.resources(field, |resource| self.change(resource))),
            "planned_values" => Some(self.values(field, StateKind::Planned)),
            "prior_state" => Some(json!({"values": self.values(&field["values"], StateKind::Prior)})),
            "configuration" => Some(without_literals(field)),
            "output_changes" => Some(filter_fields(field, |_, change| Some(copy_fields(change, &["actions"])))),
            "variables" => Some(filter_fields(field, |name, variable| {
                Some(self.named_value(name, variable, &declarations[name]["sensitive"]))
            })),
            _ if PLAN_FIELDS.contains(&name) => Some(field.clone()),
            _ => None,
        })
    }

    fn resources(&self, resources: &Json, filter: impl Fn(&Json) -> Json) -> Json {
        items(resources)
            .filter(|resource| self.integration.is_for(text(&resource["provider_name"])))
            .map(filter)
            .collect()
    }

    fn change(&self, resource: &Json) -> Json {
        let change = &resource["change"];
        let sensitive = [&change["before_sensitive"], &change["after_sensitive"]];

        let mut visible = copy_fields(resource, RESOURCE_FIELDS);
        visible["change"] = filter_fields(change, |name, field| match name {
            "actions" => Some(field.clone()),
            "before" | "after" => Some(self.attributes(resource, field, sensitive)),
            // An import ID can contain credentials.
            "importing" => Some(json!({})),
            _ => self.flags(name, field),
        });
        visible
    }

    fn values(&self, values: &Json, kind: StateKind) -> Json {
        filter_fields(values, |name, field| match name {
            "root_module" => Some(self.module(field, kind)),
            "outputs" => {
                Some(filter_fields(field, |name, output| Some(self.named_value(name, output, &output["sensitive"]))))
            }
            _ => None,
        })
    }

    fn module(&self, module: &Json, kind: StateKind) -> Json {
        filter_fields(module, |name, field| match name {
            "address" => Some(field.clone()),
            "child_modules" => Some(items(field).map(|child| self.module(child, kind)).collect()),
            "resources" => Some(self.resources(field, |resource| self.instance(resource, kind))),
            _ => None,
        })
    }

    fn instance(&self, resource: &Json, kind: StateKind) -> Json {
        // Prefer the values of the change, because `sensitive_values` can lack some of its marks.
        let values = match self.changes.get(text(&resource["address"])) {
            Some(change) => {
                let value = match kind {
                    StateKind::Prior => &change.prior,
                    StateKind::Planned => &change.planned,
                };
                redaction::project(&change.block, value, &self.view, &change.scoped_secrets(self.known)).value
            }
            None => self.attributes(resource, &resource["values"], [&resource["sensitive_values"]; 2]),
        };

        let mut visible = filter_fields(resource, |name, field| {
            if RESOURCE_FIELDS.contains(&name) { Some(field.clone()) } else { self.flags(name, field) }
        });
        visible["values"] = values;
        visible
    }

    fn attributes(&self, resource: &Json, values: &Json, sensitive: [&Json; 2]) -> Json {
        match self.changes.get(text(&resource["address"])) {
            Some(change) => self.project(&change.block, values, sensitive, &change.scoped_secrets(self.known)),
            None => self.project(&dynamic_block(&[values]), values, sensitive, &self.known.scoped()),
        }
    }

    fn project(&self, block: &Block, values: &Json, sensitive: [&Json; 2], known: &KnownSecrets) -> Json {
        let value = EncodedValue { known: values, unknown: &Json::Null, sensitive }.decode(&Type::Dynamic);
        known.learn(block, &value);

        redaction::project(block, &value, &self.view, known).value
    }

    /// Filters a variable or an output. The value is omitted if it is sensitive or its name suggests a secret.
    fn named_value(&self, name: &str, entry: &Json, sensitive: &Json) -> Json {
        if sensitive == true && self.view.values != ValueMode::Full {
            return copy_fields(entry, &["sensitive"]);
        }

        // Nest the value under its name in a dynamic attribute, so that redaction by field name applies to it.
        let values = json!({"value": {name: entry["value"]}});
        let projected = self.project_unmarked(&values, &self.known.scoped());

        filter_fields(entry, |field_name, field| match field_name {
            "sensitive" => Some(field.clone()),
            "value" => projected["value"].get(name).cloned(),
            _ => None,
        })
    }

    /// Redacts an object that has neither a schema nor sensitivity flags.
    fn project_unmarked(&self, object: &Json, known: &KnownSecrets) -> Json {
        let block = dynamic_block(&[object]);
        self.project(&block, object, [&Json::Null; 2], known)
    }

    fn flags(&self, name: &str, field: &Json) -> Option<Json> {
        if !FLAG_FIELDS.contains(&name) || !self.shows_structure() {
            return None;
        }
        Some(self.known.scrub_json(field.clone()))
    }

    fn shows_structure(&self) -> bool {
        self.view.values != ValueMode::None && self.view.attributes.is_none() && self.view.dynamic == DynamicMode::Walk
    }

    fn preview(&self, document: &Json) -> Json {
        let is_in_scope = |step: &&Json| match self.changes.get(text(&step["urn"])) {
            Some(change) => self.integration.is_for(&change.resource.provider),
            None => self.integration.providers.is_empty(),
        };

        let mut visible = copy_fields(document, PLAN_FIELDS);
        visible["steps"] = items(&document["steps"]).filter(is_in_scope).map(|step| self.step(step)).collect();
        visible
    }

    fn step(&self, step: &Json) -> Json {
        filter_fields(step, |name, field| match name {
            "oldState" | "newState" => Some(self.step_state(text(&step["urn"]), field)),
            _ if STEP_FIELDS.contains(&name) => Some(field.clone()),
            _ => self.flags(name, field),
        })
    }

    fn step_state(&self, urn: &str, state: &Json) -> Json {
        let known = match self.changes.get(urn) {
            Some(change) => change.scoped_secrets(self.known),
            None => self.known.scoped(),
        };

        filter_fields(state, |name, field| match name {
            "inputs" | "outputs" if is_provider(urn) && !self.includes_settings => None,
            "inputs" | "outputs" => {
                // Plugins store their private data under names that start with `__`.
                let mut properties = field.as_object().cloned().unwrap_or_default();
                properties.retain(|name, _| !name.starts_with("__"));
                Some(self.project_unmarked(&Json::Object(properties), &known))
            }
            "id" if self.view.shows_id() => Some(known.scrub_json(field.clone())),
            _ if STEP_STATE_FIELDS.contains(&name) => Some(field.clone()),
            _ => None,
        })
    }
}

/// Removes literals and defaults from the configuration, where Terraform marks no secrets.
fn without_literals(configuration: &Json) -> Json {
    if let Json::Array(items) = configuration {
        return items.iter().map(without_literals).collect();
    }
    if !configuration.is_object() {
        return configuration.clone();
    }

    filter_fields(configuration, |name, field| match (name, field) {
        ("constant_value", _) => None,
        ("source", Json::String(source)) => Some(redact_urls(source).into()),
        // Drop the defaults of variable declarations. A block argument can also be named `variables`, but is identified
        // by its list of `references`.
        ("variables", _) if field.get("references").is_none_or(Json::is_object) => {
            Some(filter_fields(field, |_, variable| Some(copy_fields(variable, &["sensitive"]))))
        }
        _ => Some(without_literals(field)),
    })
}

fn filter_fields(object: &Json, filter: impl Fn(&str, &Json) -> Option<Json>) -> Json {
    let mut fields = Map::new();
    for (name, field) in object.as_object().into_iter().flatten() {
        if let Some(value) = filter(name, field) {
            fields.insert(name.clone(), value);
        }
    }
    Json::Object(fields)
}

fn copy_fields(object: &Json, names: &[&str]) -> Json {
    filter_fields(object, |name, field| names.contains(&name).then(|| field.clone()))
}

fn items(array: &Json) -> impl Iterator<Item = &Json> {
    array.as_array().into_iter().flatten()
}

fn text(json: &Json) -> &str {
    json.as_str().unwrap_or_default()
}
