//! Secrets in Terraform's local state file.
//!
//! Terraform does not always visit the source of a secret before the resources that hold a copy: resources that were
//! removed from the configuration are refreshed in any order. The state records which attributes are sensitive.

use serde::Deserialize;
use serde_json::Value as Json;

use super::Known;
use super::secrets::{Evidence, Reach};

#[derive(Deserialize)]
struct State {
    resources: Vec<Resource>,
}

#[derive(Deserialize)]
struct Resource {
    #[serde(default)]
    instances: Vec<Instance>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Instance {
    attributes: Json,
    sensitive_attributes: Vec<Vec<Step>>,
}

/// An attribute name, or a key or index with its type.
#[derive(Deserialize)]
struct Step {
    value: Json,
}

impl Step {
    fn follow<'j>(&self, parent: &'j Json) -> Option<&'j Json> {
        match untyped(&self.value) {
            Json::String(name) => parent.get(name),
            index => parent.get(usize::try_from(index.as_u64()?).ok()?),
        }
    }
}

impl Known {
    /// Stores the values that a state file marks as sensitive. Encrypted or invalid state has none.
    pub(crate) fn learn_state(&self, state: &[u8]) {
        let Ok(state) = serde_json::from_slice::<State>(state) else { return };
        for instance in state.resources.iter().flat_map(|resource| &resource.instances) {
            for path in &instance.sensitive_attributes {
                let value = path.iter().try_fold(&instance.attributes, |parent, step| {
                    step.follow(untyped(parent)).or_else(|| step.follow(parent))
                });
                if let Some(value) = value {
                    self.learn_stored(value);
                }
            }
        }
    }

    fn learn_stored(&self, value: &Json) {
        match untyped(value) {
            Json::String(text) => self.insert(text.as_str().into(), Reach::Full, Evidence::Declared),
            Json::Number(number) => self.insert(number.to_string().into(), Reach::Full, Evidence::Declared),
            Json::Array(items) => items.iter().for_each(|item| self.learn_stored(item)),
            Json::Object(fields) => fields.values().for_each(|field| self.learn_stored(field)),
            Json::Null | Json::Bool(_) => {}
        }
    }
}

/// Unwraps a dynamic value, which is stored as `{"value": …, "type": …}`.
fn untyped(json: &Json) -> &Json {
    let wrapper = json.as_object().filter(|fields| fields.len() == 2 && fields.contains_key("type"));
    wrapper.and_then(|fields| fields.get("value")).unwrap_or(json)
}
