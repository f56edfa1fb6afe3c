//! Filters a plan document down to the data that an integration may see.
//!
//! The result keeps the host's structure. Only known fields are copied, because a future field could hold a secret.

use std::cell::RefCell;
use std::collections::HashMap;

use denobridge_core::cty::{Path, Type};
use denobridge_core::schema::Block;
use denobridge_core::url::redact_urls;
use denobridge_hosts::pulumi_preview::is_provider;
use denobridge_hosts::pulumi_state::MASKED_SECRET;
use serde_json::{Map, Value as Json, json};

use super::schemas::dynamic_block;
use super::values::EncodedValue;
use super::{InstanceChange, SavedPlan};
use crate::configuration::{DynamicMode, Integration, ValueMode};
use crate::protocol::State;
use crate::redaction::{self, KnownSecrets, View, path_text};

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

/// A plan document as one integration receives it.
pub(crate) struct VisibleDocument {
    pub(crate) value: Json,
    /// The paths of the redacted values.
    pub(crate) redacted: Vec<String>,
}

impl SavedPlan {
    /// Returns the document without the data that `integration` may not see.
    pub(crate) fn visible_document(
        &self,
        integration: &Integration,
        includes_settings: bool,
        known: &KnownSecrets,
    ) -> VisibleDocument {
        let view = View::from(integration);
        let changes = self.changes.iter().map(|change| (change.key(), &**change)).collect();
        let filter =
            DocumentFilter { integration, includes_settings, view, known, changes, redacted: RefCell::default() };

        // Only a Pulumi preview has `steps`.
        let value = if self.document.get("steps").is_some() {
            filter.preview(&self.document)
        } else if view.values == ValueMode::Full && filter.shows_structure() && integration.providers.is_empty() {
            // An integration that may see every value of every provider receives the plan unfiltered.
            self.document.clone()
        } else {
            filter.plan(&self.document)
        };

        VisibleDocument { value, redacted: filter.redacted.into_inner() }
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
    /// The paths of the redacted values in the filtered document.
    redacted: RefCell<Vec<String>>,
}

impl DocumentFilter<'_> {
    fn plan(&self, document: &Json) -> Json {
        let declarations = &document["configuration"]["root_module"]["variables"];

        filter_fields(document, |name, field| match name {
            "resource_changes" | "resource_drift" => {
                Some(self.resources(field, name, |resource, path| self.change(resource, path)))
            }
            "planned_values" => Some(self.values(field, name, StateKind::Planned)),
            "prior_state" => {
                Some(json!({"values": self.values(&field["values"], "prior_state.values", StateKind::Prior)}))
            }
            "configuration" => Some(filter_fields(field, |key, part| {
                let path = field_path(name, key);
                Some(if key == "root_module" {
                    self.declarations(part, &path)
                } else {
                    self.without_literals(part, &path)
                })
            })),
            "output_changes" => Some(filter_fields(field, |output, change| {
                let path = field_path(name, output);
                self.record(&path, &["before", "after"]);
                Some(copy_fields(change, &["actions"]))
            })),
            "variables" => Some(filter_fields(field, |name, variable| {
                // Any variable can reach a secret argument, and the plan does not show which ones do.
                let is_listed = self.integration.variables.iter().any(|listed| listed == name);
                let is_hidden = !is_listed || declarations[name]["sensitive"] == true;
                Some(self.named_value("variables", name, variable, is_hidden))
            })),
            _ if PLAN_FIELDS.contains(&name) => Some(field.clone()),
            _ => self.withhold(name.to_owned()),
        })
    }

    /// Filters a module of the configuration, where Terraform marks no secrets.
    fn declarations(&self, module: &Json, path: &str) -> Json {
        filter_children(module, path, |name, field, path| match name {
            "variables" => {
                Some(filter_children(field, &path, |_, variable, path| Some(self.variable(variable, &path))))
            }
            "module_calls" => Some(filter_children(field, &path, |_, call, path| Some(self.module_call(call, &path)))),
            _ => Some(self.without_literals(field, &path)),
        })
    }

    fn variable(&self, variable: &Json, path: &str) -> Json {
        filter_children(
            variable,
            path,
            |name, field, path| {
                if name == "sensitive" { Some(field.clone()) } else { self.withhold(path) }
            },
        )
    }

    fn module_call(&self, call: &Json, path: &str) -> Json {
        filter_children(call, path, |name, field, path| match (name, field) {
            ("module", _) => Some(self.declarations(field, &path)),
            ("source", Json::String(source)) => Some(redact_urls(source).into()),
            _ => Some(self.without_literals(field, &path)),
        })
    }

    fn without_literals(&self, json: &Json, path: &str) -> Json {
        match json {
            Json::Array(items) => {
                let filter = |(index, item)| self.without_literals(item, &format!("{path}[{index}]"));
                items.iter().enumerate().map(filter).collect()
            }
            Json::Object(_) => filter_children(json, path, |name, field, path| match name {
                "constant_value" => self.withhold(path),
                _ => Some(self.without_literals(field, &path)),
            }),
            _ => json.clone(),
        }
    }

    /// Omits the field at `path`, and records it as redacted.
    fn withhold(&self, path: String) -> Option<Json> {
        self.redacted.borrow_mut().push(path);
        None
    }

    fn resources(&self, resources: &Json, path: &str, filter: impl Fn(&Json, &str) -> Json) -> Json {
        items(resources)
            .filter(|resource| self.integration.is_for(text(&resource["provider_name"]), resource["type"].as_str()))
            .enumerate()
            .map(|(index, resource)| filter(resource, &format!("{path}[{index}]")))
            .collect()
    }

    fn change(&self, resource: &Json, path: &str) -> Json {
        let change = &resource["change"];
        let sensitive = [&change["before_sensitive"], &change["after_sensitive"]];
        let known = self.scoped_secrets(text(&resource["address"]));

        let mut visible = copy_fields(resource, RESOURCE_FIELDS);
        visible["change"] = filter_fields(change, |name, field| match name {
            "actions" => Some(field.clone()),
            "before" | "after" => {
                let state = self.attributes(resource, field, sensitive, &known);
                Some(self.record_state(&format!("{path}.change.{name}"), state))
            }
            // An import ID can contain credentials.
            "importing" => {
                Some(filter_children(field, &format!("{path}.change.importing"), |_, _, path| self.withhold(path)))
            }
            _ => self.flags(name, field, &known).or_else(|| self.withhold(format!("{path}.change.{name}"))),
        });
        visible
    }

    fn values(&self, values: &Json, path: &str, kind: StateKind) -> Json {
        filter_fields(values, |name, field| match name {
            "root_module" => Some(self.module(field, &format!("{path}.root_module"), kind)),
            "outputs" => Some(filter_fields(field, |name, output| {
                Some(self.named_value(&format!("{path}.outputs"), name, output, output["sensitive"] == true))
            })),
            _ => None,
        })
    }

    fn module(&self, module: &Json, path: &str, kind: StateKind) -> Json {
        filter_fields(module, |name, field| match name {
            "address" => Some(field.clone()),
            "child_modules" => {
                let child = |(index, child)| self.module(child, &format!("{path}.child_modules[{index}]"), kind);
                Some(items(field).enumerate().map(child).collect())
            }
            "resources" => {
                let instance = |resource: &Json, path: &str| self.instance(resource, path, kind);
                Some(self.resources(field, &format!("{path}.resources"), instance))
            }
            _ => None,
        })
    }

    fn instance(&self, resource: &Json, path: &str, kind: StateKind) -> Json {
        let address = text(&resource["address"]);
        let known = self.scoped_secrets(address);

        // Prefer the values of the change, because `sensitive_values` can lack some of its marks.
        let state = match self.changes.get(address) {
            Some(change) => {
                let (value, known) = match kind {
                    StateKind::Prior => (&change.prior, known.clone()),
                    StateKind::Planned => (&change.planned, known.for_new_state()),
                };
                redaction::project(&change.block, value, &self.view, &known)
            }
            None => self.attributes(resource, &resource["values"], [&resource["sensitive_values"]; 2], &known),
        };

        let mut visible = filter_fields(resource, |name, field| {
            if RESOURCE_FIELDS.contains(&name) { Some(field.clone()) } else { self.flags(name, field, &known) }
        });
        visible["values"] = self.record_state(&format!("{path}.values"), state);
        visible
    }

    /// Returns the secrets that apply to the resource with this address or URN.
    fn scoped_secrets(&self, key: &str) -> KnownSecrets {
        match self.changes.get(key) {
            Some(change) => change.scoped_secrets(self.known),
            None => self.known.scoped(),
        }
    }

    fn attributes(&self, resource: &Json, values: &Json, sensitive: [&Json; 2], known: &KnownSecrets) -> State {
        match self.changes.get(text(&resource["address"])) {
            Some(change) => self.project(&change.block, values, sensitive, known),
            None => self.project(&dynamic_block(&[values]), values, sensitive, known),
        }
    }

    fn project(&self, block: &Block, values: &Json, sensitive: [&Json; 2], known: &KnownSecrets) -> State {
        let value = EncodedValue { known: values, unknown: &Json::Null, sensitive }.decode(&Type::Dynamic);
        known.prior().learn(block, &value);

        redaction::project(block, &value, &self.view, known)
    }

    /// Filters a variable or an output. The value is omitted if it is secret or its name suggests a secret.
    fn named_value(&self, parent: &str, name: &str, entry: &Json, is_secret: bool) -> Json {
        let path = field_path(parent, name);
        if is_secret && self.view.values != ValueMode::Full {
            self.record(&path, &["value"]);
            return copy_fields(entry, &["sensitive"]);
        }

        let projected = self.project_named(name, entry);
        let nested_path = field_path("value", name);
        for redacted in &projected.redacted {
            let rest = redacted.strip_prefix(&nested_path).unwrap_or_default();
            self.record(&path, &[format!("value{rest}")]);
        }

        filter_fields(entry, |field_name, field| match field_name {
            "sensitive" => Some(field.clone()),
            "value" => projected.value["value"].get(name).cloned(),
            _ => None,
        })
    }

    /// Nests an entry's value under its name in a dynamic attribute, so that redaction by field name applies to it.
    fn project_named(&self, name: &str, entry: &Json) -> State {
        let values = json!({"value": {name: entry["value"]}});
        self.project_unmarked(&values, &self.known.scoped())
    }

    /// Redacts an object that has neither a schema nor sensitivity flags.
    fn project_unmarked(&self, object: &Json, known: &KnownSecrets) -> State {
        let block = dynamic_block(&[object]);
        self.project(&block, object, [&Json::Null; 2], known)
    }

    /// Records the redacted paths of the state at `path`, and returns its value.
    fn record_state(&self, path: &str, state: State) -> Json {
        self.record(path, &state.redacted);
        state.value
    }

    /// Records the secrets that Pulumi itself has masked in `value`.
    fn record_pulumi_masks(&self, path: &str, value: &Json) {
        match value {
            Json::String(text) if text == MASKED_SECRET => self.redacted.borrow_mut().push(path.to_owned()),
            Json::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.record_pulumi_masks(&format!("{path}[{index}]"), item);
                }
            }
            Json::Object(fields) => {
                for (name, field) in fields {
                    self.record_pulumi_masks(&field_path(path, name), field);
                }
            }
            _ => {}
        }
    }

    /// Records paths that are relative to `parent` as redacted.
    fn record(&self, parent: &str, paths: &[impl AsRef<str>]) {
        self.redacted.borrow_mut().extend(paths.iter().map(|path| join_paths(parent, path.as_ref())));
    }

    fn flags(&self, name: &str, field: &Json, known: &KnownSecrets) -> Option<Json> {
        if !FLAG_FIELDS.contains(&name) || !self.shows_structure() {
            return None;
        }
        Some(known.scrub_hidden(field.clone()))
    }

    fn shows_structure(&self) -> bool {
        self.view.values != ValueMode::None && self.view.attributes.is_none() && self.view.dynamic == DynamicMode::Walk
    }

    fn preview(&self, document: &Json) -> Json {
        let is_in_scope = |step: &&Json| match self.changes.get(text(&step["urn"])) {
            Some(change) => change.scoped_provider().is_in_scope(self.integration),
            None => self.integration.providers.is_empty(),
        };
        let steps = items(&document["steps"]).filter(is_in_scope).enumerate();

        let mut visible = copy_fields(document, PLAN_FIELDS);
        visible["steps"] = steps.map(|(index, step)| self.step(step, &format!("steps[{index}]"))).collect();
        visible
    }

    fn step(&self, step: &Json, path: &str) -> Json {
        let urn = text(&step["urn"]);
        let known = self.scoped_secrets(urn);

        filter_fields(step, |name, field| match name {
            "oldState" | "newState" => Some(self.step_state(urn, field, &format!("{path}.{name}"), &known)),
            _ if STEP_FIELDS.contains(&name) => Some(field.clone()),
            _ => self.flags(name, field, &known),
        })
    }

    fn step_state(&self, urn: &str, state: &Json, path: &str, known: &KnownSecrets) -> Json {
        filter_fields(state, |name, field| match name {
            "inputs" | "outputs" if is_provider(urn) && !self.includes_settings => {
                self.record(path, &[name]);
                None
            }
            "inputs" | "outputs" => {
                // Plugins store their private data under names that start with `__`.
                let mut properties = field.as_object().cloned().unwrap_or_default();
                properties.retain(|name, _| !name.starts_with("__"));

                let path = field_path(path, name);
                let state = self.project_unmarked(&Json::Object(properties), known);
                self.record_pulumi_masks(&path, &state.value);
                Some(self.record_state(&path, state))
            }
            "id" => {
                let id = self.view.shows_id().then(|| known.scrub_hidden(field.clone()));
                if id.as_ref() != Some(field) {
                    self.record(path, &[name]);
                }
                id
            }
            _ if STEP_STATE_FIELDS.contains(&name) => Some(field.clone()),
            _ => None,
        })
    }
}

/// Returns the path of a field whose name need not be an identifier.
fn field_path(parent: &str, name: &str) -> String {
    join_paths(parent, &path_text(&Path::root().attribute(name)))
}

fn join_paths(parent: &str, child: &str) -> String {
    let separator = if child.is_empty() || child.starts_with('[') { "" } else { "." };
    format!("{parent}{separator}{child}")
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

/// Like [`filter_fields`], but also passes the path of each field.
fn filter_children(object: &Json, path: &str, filter: impl Fn(&str, &Json, String) -> Option<Json>) -> Json {
    filter_fields(object, |name, field| filter(name, field, field_path(path, name)))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configuration::{Configuration, Program};

    fn filter(document: Json) -> VisibleDocument {
        let text = "[[integration]]\nname = 'policy'\ncommand = ['policy']\nvariables = ['db']";
        let file = Configuration::parse("integrations.toml".as_ref(), text).unwrap();
        let plan = SavedPlan { document, ..SavedPlan::default() };
        plan.visible_document(&file.integrations[0], false, &KnownSecrets::default())
    }

    #[test]
    fn marked_set_hides_only_its_resource() {
        let state = filter(json!({"resource_changes": [
            {"change": {"after": {"rules": ["0.0.0.0/0"]}, "after_sensitive": {"rules": true}}},
            {"change": {"after": {"rules": ["0.0.0.0/0"]}}},
        ]}));

        assert_eq!(state.value["resource_changes"][0]["change"]["after"], json!({}));
        assert_eq!(state.value["resource_changes"][1]["change"]["after"], json!({"rules": ["0.0.0.0/0"]}));
        assert_eq!(state.redacted, ["resource_changes[0].change.after.rules"]);
    }

    #[test]
    fn lists_redacted_variables_and_outputs() {
        let outputs = json!({"key": {"sensitive": true, "value": "canary"}, "name": {"value": "web"}});
        let mut state = filter(json!({
            "planned_values": {"outputs": outputs},
            "variables": {"db": {"value": {"password": "canary", "port": 5432}}},
        }));

        state.redacted.sort();
        assert_eq!(state.redacted, ["planned_values.outputs.key.value", "variables.db.value.password"]);
    }

    #[test]
    fn shows_only_listed_variables() {
        let entry = json!({"value": "canary"});
        let document = json!({
            "variables": {"login": entry, "marked": entry, "region": {"value": "eu"}},
            "configuration": {"root_module": {"variables": {"marked": {"sensitive": true}}}},
        });
        let plan = SavedPlan { document, ..SavedPlan::default() };

        let variables = ["marked", "region"].map(str::to_owned).into();
        let integration = Integration { variables, ..Integration::new("policy", Program::Command(Vec::new()), "") };
        let visible = plan.visible_document(&integration, false, &KnownSecrets::default());

        assert_eq!(visible.value["variables"], json!({"login": {}, "marked": {}, "region": {"value": "eu"}}));
        assert_eq!(visible.redacted, ["variables.login.value", "variables.marked.value"]);
    }

    #[test]
    fn lists_withheld_literals() {
        let expressions = json!({"variables": {"constant_value": "canary"}, "zone": {"references": ["var.a"]}});
        let child = json!({"variables": {"a": {"default": "canary"}, "b": {}}});
        let root = json!({"resources": [{"expressions": expressions}], "module_calls": {"app": {"module": child}}});
        let mut state = filter(json!({"checks": ["canary"], "configuration": {"root_module": root}}));

        state.redacted.sort();
        assert!(!state.value.to_string().contains("canary"));
        assert_eq!(
            state.redacted,
            [
                "checks",
                "configuration.root_module.module_calls.app.module.variables.a.default",
                "configuration.root_module.resources[0].expressions.variables.constant_value",
            ]
        );
    }

    #[test]
    fn lists_secrets_that_pulumi_masked() {
        let inputs = json!({"tags": {"owner": MASKED_SECRET, "team": "web"}});
        let state = filter(json!({"steps": [{"newState": {"inputs": inputs}}]}));

        assert_eq!(state.redacted, ["steps[0].newState.inputs.tags.owner"]);
    }
}
