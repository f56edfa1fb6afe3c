//! Secrets in Terraform's state.
//!
//! Terraform does not always visit the source of a secret before the resources that hold a copy: resources that were
//! removed from the configuration are refreshed in any order. The state records which attributes are sensitive.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::{Marks, Value, ValueKind};
use denobridge_core::mask::is_long;
use denobridge_core::planning::with_elements;
use denobridge_hosts::terraform_state::{Instance, Summary};
use serde::Deserialize;
use serde_json::Value as Json;

use super::KnownSecrets;
use super::known_secrets::leaf_text;
use super::secrets::{SecrecyLevel, SecretOrigin, for_each_leaf};

/// Returns the value at `path`, looking through the wrappers of dynamic values.
fn resolve_path<'j>(path: &[Json], attributes: &'j Json) -> Option<&'j Json> {
    let mut value = attributes;
    for step in path {
        value = resolve_step(step, unwrap_dynamic(value)).or_else(|| resolve_step(step, value))?;
    }
    Some(value)
}

fn resolve_step<'j>(step: &Json, parent: &'j Json) -> Option<&'j Json> {
    match unwrap_dynamic(&step["value"]) {
        Json::String(name) => parent.get(name),
        Json::Number(number) => {
            let index = usize::try_from(number.as_u64()?).ok()?;
            parent.get(index)
        }
        _ => None,
    }
}

/// The values that the state marks as sensitive, keyed by the ID of their object.
#[derive(Default)]
pub(crate) struct StateMarks(HashMap<String, Vec<MarkedValue>>);

/// The sensitive values of an instance. Its other attributes are discarded as soon as it is read.
#[derive(Default, Deserialize)]
#[serde(from = "Instance<Json>")]
struct MarkedInstance {
    id: String,
    values: Box<[MarkedValue]>,
}

impl From<Instance<Json>> for MarkedInstance {
    fn from(instance: Instance<Json>) -> Self {
        let Some(attributes) = &instance.attributes else { return Self::default() };
        let paths = instance.sensitive_attributes.iter().filter_map(Json::as_array);

        Self {
            id: attributes["id"].as_str().unwrap_or_default().to_owned(),
            values: paths.filter_map(|path| MarkedValue::at(path, attributes)).collect(),
        }
    }
}

#[derive(Clone)]
struct MarkedValue {
    /// The top-level attribute that contains the value.
    attribute: String,
    scalars: Vec<Arc<str>>,
    origin: SecretOrigin,
    booleans: Option<MarkedBooleans>,
}

/// The location of sensitive booleans, which cannot be recognized by their value.
#[derive(Clone)]
struct MarkedBooleans {
    /// The names and indices that lead to the marked value.
    path: Vec<Json>,
    /// The strings and numbers of the whole object, which identify it if a request has no ID.
    object_scalars: HashSet<Arc<str>>,
}

impl StateMarks {
    /// Marks the sensitive booleans in the `values` of a request. The first value identifies the object.
    pub(crate) fn mark_booleans(&self, values: &mut [Value]) {
        let Some(prior) = values.first().filter(|prior| !prior.is_null()).cloned() else { return };
        let id = prior.attribute("id").and_then(Value::as_str).unwrap_or_default();

        for booleans in self.0.get(id).into_iter().flatten().filter_map(|marked| marked.booleans.as_ref()) {
            if id.is_empty() && !booleans.belongs_to(&prior) {
                continue;
            }

            for value in values.iter_mut() {
                *value = mark_booleans_at(&booleans.path, value);
            }
        }
    }

    /// Adds the secrets that the `prior` state contains to `known`, the scoped set of its request.
    pub(crate) fn add_to(&self, known: &KnownSecrets, prior: &Value) {
        let id = prior.attribute("id").and_then(Value::as_str).unwrap_or_default();

        for marked in self.0.get(id).into_iter().flatten() {
            let Some(attribute) = prior.attribute(&marked.attribute) else { continue };
            let mut present = HashSet::new();
            for_each_leaf(attribute, &mut |leaf| {
                present.insert(leaf_text(leaf));
            });

            // Without an ID, only the complete value shows that this is the marked object.
            if id.is_empty() && !marked.scalars.iter().all(|text| present.contains(text)) {
                continue;
            }

            for text in marked.scalars.iter().filter(|text| present.contains(*text)) {
                known.insert(Arc::clone(text), SecrecyLevel::Full, marked.origin);
            }
        }
    }
}

impl KnownSecrets {
    /// Stores the long values that a state file marks as sensitive, and returns all marks. Returns `None` if the state is
    /// encrypted or invalid.
    pub(crate) fn register_state(&self, state: &[u8]) -> Option<StateMarks> {
        let mut marks = StateMarks::default();
        let state = Summary::<MarkedInstance>::from_slice(state).ok()?;

        for resource in state.resources {
            for instance in resource.instances {
                // The request to read a data source has only its configuration, which usually lacks the ID.
                let id = instance.id.as_str();
                let ids: &[&str] = if resource.mode == "data" && !id.is_empty() { &[id, ""] } else { &[id] };

                for marked in instance.values {
                    for text in marked.scalars.iter().filter(|text| is_long(text)) {
                        self.insert(Arc::clone(text), SecrecyLevel::Full, marked.origin);
                    }
                    for id in ids {
                        marks.0.entry((*id).to_owned()).or_default().push(marked.clone());
                    }
                }
            }
        }

        Some(marks)
    }
}

impl MarkedValue {
    fn at(path: &[Json], attributes: &Json) -> Option<Self> {
        let attribute = path.first().and_then(|step| step["value"].as_str()).unwrap_or_default();
        let value = resolve_path(path, attributes)?;
        let origin = match unwrap_dynamic(value) {
            Json::Array(_) | Json::Object(_) => SecretOrigin::Part,
            _ => SecretOrigin::Declared,
        };

        let booleans = contains_boolean(value).then(|| MarkedBooleans {
            path: path.iter().map(|step| unwrap_dynamic(&step["value"]).clone()).collect(),
            object_scalars: collect_scalars(attributes).into_iter().collect(),
        });

        Some(Self { attribute: attribute.to_owned(), scalars: collect_scalars(value), origin, booleans })
    }
}

impl MarkedBooleans {
    /// Returns `true` if the stored object has every string and number of `object`.
    fn belongs_to(&self, object: &Value) -> bool {
        let mut is_match = true;
        for_each_leaf(object, &mut |leaf| is_match &= self.object_scalars.contains(&leaf_text(leaf)));
        is_match
    }
}

/// Marks the booleans at and below `path`.
fn mark_booleans_at(path: &[Json], value: &Value) -> Value {
    let Some((step, rest)) = path.split_first() else {
        return match value.kind() {
            ValueKind::Bool(_) => value.clone().with_marks(Marks::SENSITIVE),
            _ => with_elements(value, value.children().map(|child| mark_booleans_at(&[], child)).collect()),
        };
    };

    let position = match value.as_entries() {
        Some(entries) => entries.keys().position(|key| step.as_str() == Some(key)),
        None => step.as_u64().and_then(|index| usize::try_from(index).ok()),
    };

    let mut children: Vec<Value> = value.children().cloned().collect();
    if let Some(child) = position.and_then(|position| children.get_mut(position)) {
        *child = mark_booleans_at(rest, child);
    }
    with_elements(value, children)
}

fn contains_boolean(value: &Json) -> bool {
    match unwrap_dynamic(value) {
        Json::Bool(_) => true,
        Json::Array(items) => items.iter().any(contains_boolean),
        Json::Object(fields) => fields.values().any(contains_boolean),
        Json::Null | Json::Number(_) | Json::String(_) => false,
    }
}

/// Returns the strings and numbers in a stored value.
fn collect_scalars(value: &Json) -> Vec<Arc<str>> {
    match unwrap_dynamic(value) {
        Json::String(text) => vec![text.as_str().into()],
        Json::Number(number) => vec![number.to_string().into()],
        Json::Array(items) => items.iter().flat_map(collect_scalars).collect(),
        Json::Object(fields) => fields.values().flat_map(collect_scalars).collect(),
        Json::Null | Json::Bool(_) => Vec::new(),
    }
}

/// Unwraps a dynamic value, which is stored as `{"value": …, "type": …}`.
fn unwrap_dynamic(json: &Json) -> &Json {
    if let Json::Object(fields) = json
        && fields.len() == 2
        && fields.contains_key("type")
        && let Some(value) = fields.get("value")
    {
        return value;
    }
    json
}
