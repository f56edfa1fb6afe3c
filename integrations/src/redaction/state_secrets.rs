//! Secrets in Terraform's state.
//!
//! Terraform does not always visit the source of a secret before the resources that hold a copy: resources that were
//! removed from the configuration are refreshed in any order. The state records which attributes are sensitive.

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::mask::is_long;
use denobridge_hosts::terraform_state::State;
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

/// The sensitive values that are too short to redact from other resources.
///
/// Maps each object's ID to pairs of an attribute name and a secret within that attribute.
#[derive(Default)]
pub(crate) struct ShortSecrets(HashMap<String, Vec<(String, Arc<str>)>>);

impl ShortSecrets {
    fn insert(&mut self, id: &str, attribute: &str, secret: Arc<str>) {
        self.0.entry(id.to_owned()).or_default().push((attribute.to_owned(), secret));
    }

    /// Adds the short secrets that the `prior` state contains to `known`, the scoped set of its request.
    pub(crate) fn add_to(&self, known: &KnownSecrets, prior: &Value) {
        let id = prior.attribute("id").and_then(Value::as_str).unwrap_or_default();
        let Some(secrets) = self.0.get(id) else { return };

        for (name, secret) in secrets {
            let Some(attribute) = prior.attribute(name) else { continue };
            for_each_leaf(attribute, &mut |leaf| {
                if leaf_text(leaf) == *secret {
                    known.insert(Arc::clone(secret), SecrecyLevel::Full, SecretOrigin::Declared);
                }
            });
        }
    }
}

impl KnownSecrets {
    /// Stores the long values that a state file marks as sensitive, and returns the short ones. Returns `None` if the
    /// state is encrypted or invalid.
    pub(crate) fn register_state(&self, state: &[u8]) -> Option<ShortSecrets> {
        let mut short_secrets = ShortSecrets::default();
        let state = State::<Json>::from_slice(state).ok()?;

        for instance in state.resources.iter().flat_map(|resource| &resource.instances) {
            let Some(attributes) = &instance.attributes else { continue };
            let id = attributes["id"].as_str().unwrap_or_default();

            for path in instance.sensitive_attributes.iter().filter_map(Json::as_array) {
                let name = path.first().and_then(|step| step["value"].as_str()).unwrap_or_default();
                let Some(value) = resolve_path(path, attributes) else { continue };

                // A short value could match unrelated text, so it is redacted only from the object that contains it.
                for text in collect_scalars(value) {
                    if is_long(&text) {
                        self.insert(text, SecrecyLevel::Full, SecretOrigin::Declared);
                    } else {
                        short_secrets.insert(id, name, text);
                    }
                }
            }
        }

        Some(short_secrets)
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
