//! Decides whether two states describe the same object.

use std::collections::{BTreeMap, HashMap};

use denobridge_core::cty::{Value, json};
use denobridge_pulumi::conversion::{Converter, ImportKey, TerraformObject};
use serde_json::{Map, Value as Json};

use super::nested_strings;
use crate::hcl_writer::MIN_DISTINCTIVE_LENGTH;

/// ARNs and resource paths have at least this many separators.
const MIN_LOCATOR_SEPARATORS: usize = 5;

/// The facts that identify an object.
#[derive(Clone, Default)]
pub(super) struct Fingerprint {
    /// Each key identifies the object within its scope.
    keys: Vec<String>,
    /// The optional attributes of the identity, such as the account and the region.
    scope: BTreeMap<String, Json>,
}

impl Fingerprint {
    pub(super) fn from_key(converter: &Converter, type_name: &str, key: &ImportKey) -> Self {
        match key {
            ImportKey::Id(id) => Self::default().with_key(type_name, "id", id),
            ImportKey::Identity(fields) => Self::from_identity(converter, type_name, Some(fields)),
        }
    }

    pub(super) fn from_object(converter: &Converter, type_name: &str, object: &TerraformObject) -> Self {
        let identity = object.kept.identity.as_ref().map(|identity| &identity.raw);
        Self::from_state(converter, type_name, &object.value, identity)
    }

    /// Builds a fingerprint from both the identity and the attributes, since older states have no identity and some
    /// types have no `id`.
    pub(super) fn from_state(converter: &Converter, type_name: &str, value: &Value, identity: Option<&Json>) -> Self {
        let fingerprint = Self::from_identity(converter, type_name, identity.and_then(Json::as_object));
        let Ok(resource) = converter.resource_type(type_name) else { return fingerprint };

        let scalar = |name: &str| {
            let value = value.attribute(name)?;
            if value.as_number().is_some() {
                return Some(json::to_json(value, &value.ty()).unwrap_or_default().to_string());
            }
            value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
        };

        if let Some(id) = scalar("id") {
            let inputs: Vec<_> = resource
                .names()
                .fields()
                .filter(|field| field.is_input() && &*field.terraform != "id")
                .filter_map(|field| value.attribute(&field.terraform))
                .flat_map(nested_strings)
                .collect();

            // A globally unique ID also matches under another type name, as for `aws_alb` and `aws_lb`. An ID that
            // repeats an input does not qualify, because it can belong to a parent.
            let fingerprint = fingerprint.with_key(type_name, "id", &id);
            return if is_global_id(&id, &inputs) { fingerprint.with_key("any type", "id", &id) } else { fingerprint };
        }

        // Without an `id`, the required arguments identify the object.
        let required = resource.names().fields().filter(|field| field.required && !field.sensitive);
        let arguments: Vec<_> = required.map(|field| scalar(&field.terraform)).collect();
        fingerprint.with_key(type_name, "arguments", &format!("{arguments:?}"))
    }

    fn from_identity(converter: &Converter, type_name: &str, identity: Option<&Map<String, Json>>) -> Self {
        let mut scope: BTreeMap<_, _> = identity
            .into_iter()
            .flatten()
            .filter(|(_, value)| !value.is_null() && *value != "")
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        if scope.is_empty() {
            return Self::default();
        }

        // The key covers the whole identity, while the scope only keeps the optional attributes.
        let text = format!("{scope:?}");
        if let Some(schema) = converter.identity_schema(type_name) {
            for attribute in &schema.attributes {
                if attribute.required_for_import {
                    scope.remove(&*attribute.name);
                }
            }
        }

        Self { keys: Vec::new(), scope }.with_key(type_name, "identity", &text)
    }

    fn with_key(mut self, type_name: &str, kind: &str, text: &str) -> Self {
        self.keys.push(format!("{} {kind} {text}", base_type(type_name)));
        self
    }

    pub(super) fn matches(&self, other: &Self) -> bool {
        self.keys.iter().any(|key| other.keys.contains(key))
            && self.scope.iter().all(|(name, value)| other.scope.get(name).is_none_or(|actual| actual == value))
    }
}

/// Returns the canonical type for types that manage the same objects: `aws_vpc` for `aws_default_vpc`, and
/// `kubernetes_pod` for `kubernetes_pod_v1`.
pub(super) fn base_type(type_name: &str) -> String {
    let unversioned = if let Some((base, version)) = type_name.rsplit_once("_v")
        && version.starts_with(|c: char| c.is_ascii_digit())
        && !version.contains('_')
    {
        base
    } else {
        type_name
    };

    unversioned.replacen("_default_", "_", 1)
}

/// Returns `true` if `id` identifies the object regardless of its type, as for `aws_alb` and `aws_lb`.
///
/// An ID that repeats an input can belong to a parent, and an ID that joins names can occur under unrelated types.
fn is_global_id(id: &str, inputs: &[&str]) -> bool {
    let is_locator = id.matches([':', '/']).count() >= MIN_LOCATOR_SEPARATORS;
    let is_opaque = id.len() >= MIN_DISTINCTIVE_LENGTH
        && id.contains(char::is_alphabetic)
        && id.contains(|c: char| c.is_ascii_digit())
        && id.chars().all(|c| c.is_alphanumeric() || c == '-');
    (is_locator || is_opaque) && !inputs.iter().any(|input| id.starts_with(input))
}

/// Finds values by the fingerprints of their objects.
pub(super) struct FingerprintIndex<T> {
    entries: Vec<(Fingerprint, T)>,
    by_key: HashMap<String, Vec<usize>>,
}

impl<T> Default for FingerprintIndex<T> {
    fn default() -> Self {
        Self { entries: Vec::new(), by_key: HashMap::new() }
    }
}

impl<T> FingerprintIndex<T> {
    pub(super) fn insert(&mut self, fingerprint: Fingerprint, value: T) {
        for key in &fingerprint.keys {
            self.by_key.entry(key.clone()).or_default().push(self.entries.len());
        }
        self.entries.push((fingerprint, value));
    }

    pub(super) fn get(&self, fingerprint: &Fingerprint) -> Option<&T> {
        fingerprint
            .keys
            .iter()
            .filter_map(|key| self.by_key.get(key))
            .flatten()
            .map(|index| &self.entries[*index])
            .find(|(key, _)| key.matches(fingerprint))
            .map(|(_, value)| value)
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &T> {
        self.entries.iter().map(|(_, value)| value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_generated_ids_are_global() {
        let inputs = ["app1", "policy", "arn:aws:sns:r:1:parent"];
        assert!(["vpc-0a1b2c3d4e", "arn:aws:elb:r:1:app1"].iter().all(|id| is_global_id(id, &inputs)));
        for id in [
            "app1:policy:x1",
            "app1/arn:aws:iam::1:x",
            "arn:aws:sns:r:1:parent",
            "123456789012",
            "default/app1-settings",
            "vpc-1",
        ] {
            assert!(!is_global_id(id, &inputs), "{id}");
        }
    }

    #[test]
    fn equal_ids_differ_between_regions() {
        let object = |type_name, region: Option<&str>| {
            let scope = region.map(|region| ("region".to_owned(), region.into())).into_iter().collect();
            Fingerprint { keys: Vec::new(), scope }.with_key(type_name, "id", "app")
        };
        let mut index = FingerprintIndex::default();
        index.insert(object("a_group", Some("east")), "east");
        index.insert(object("a_default_network", None), "older");
        assert_eq!(index.get(&object("a_group", Some("east"))), Some(&"east"));
        assert_eq!(index.get(&object("a_group", None)), Some(&"east"));
        assert_eq!(index.get(&object("a_network_v2", Some("west"))), Some(&"older"));
        assert_eq!(index.get(&object("a_group", Some("west"))), None);
        assert_eq!(index.get(&object("a_role", Some("east"))), None);
    }
}
