//! Predicts which inputs of a dependent change when its dependencies are replaced.
//!
//! The engine records that a property depends on a resource, but not on which output. A forecast lists the old outputs of
//! the replaced resources and whether their plans keep each one. An input is traced to an output by searching the input
//! for the output's value. Values are stored as salted hashes, because other processes read them from a file.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::property_value::{PropertyMap, PropertyValue, ResourceReference, ResourceReferenceId};

/// Longer outputs only match a whole input. The limit bounds the cost of a search.
const MAX_EMBEDDED_LENGTH: usize = 256;

/// Shorter outputs occur inside unrelated strings too often to justify a deletion.
const MIN_EMBEDDED_LENGTH: usize = 3;

/// The old outputs of the resources that one replacement deletes.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct Forecast {
    salt: u64,
    /// Outputs by length, then by hash.
    outputs: BTreeMap<usize, BTreeMap<u64, Fate>>,
    /// The resources themselves, as hashes of a kind and an ID.
    objects: BTreeSet<u64>,
}

/// What the plans do with one value. Several attributes can hold it, so it can both stay and change.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
struct Fate {
    stays: bool,
    changes: bool,
    /// The value is or contains the ID of its resource, as an ARN does.
    identifies: bool,
}

/// The predicted value of an input.
#[derive(Debug, PartialEq)]
pub(crate) enum Prediction {
    /// The input only uses outputs that stay.
    Unchanged,
    /// The input, with unknowns where it uses outputs that change.
    Changed(PropertyValue),
    /// The input cannot be traced, or the evidence conflicts.
    Uncertain,
}

impl Forecast {
    pub(crate) fn new() -> Self {
        Self { salt: RandomState::new().hash_one(()), outputs: BTreeMap::new(), objects: BTreeSet::new() }
    }

    /// Adds a resource, given its old outputs and the planned outputs of its replacement.
    pub(crate) fn add(&mut self, id: Option<&str>, old: &PropertyMap, planned: &PropertyMap) {
        for (name, value) in old.iter().filter(|(name, _)| !name.starts_with("__")) {
            let kept = planned.get(name).map(strings).unwrap_or_default();
            for string in strings(value) {
                let hash = self.hash(string.as_bytes());
                let fate = self.outputs.entry(string.len()).or_default().entry(hash).or_default();
                fate.stays |= kept.contains(&string);
                fate.changes |= !kept.contains(&string);
                fate.identifies |= id.is_some_and(|id| {
                    string.match_indices(id).any(|(start, _)| is_word(string.as_bytes(), &(start..start + id.len())))
                });
            }
        }
    }

    /// Records the deletion of an object of a kind such as `aws:role`.
    pub(crate) fn add_object(&mut self, kind: &str, id: &str) {
        self.objects.insert(self.hash(format!("{kind} {id}").as_bytes()));
    }

    pub(crate) fn has_object(&self, kind: &str, id: &str) -> bool {
        self.objects.contains(&self.hash(format!("{kind} {id}").as_bytes()))
    }

    /// Predicts an input that is known to depend on one of the resources.
    pub(crate) fn predict(&self, input: &PropertyValue) -> Prediction {
        let found: Vec<_> = strings(input).into_iter().map(|string| (self.search(&string), string)).collect();
        let fates = || found.iter().flat_map(|(fates, _)| fates);
        // An output that stays already explains the dependency. Any other match may then be a coincidence, unless it is an ID.
        let explained = fates().any(|fate| fate.stays);
        let is_proof = |fate: &Fate| !fate.stays && (fate.identifies || !explained);
        let changed: BTreeSet<&str> =
            found.iter().filter(|(fates, _)| fates.iter().any(is_proof)).map(|(_, string)| string.as_str()).collect();
        if !changed.is_empty() {
            Prediction::Changed(with_unknowns(input, &changed))
        } else if explained && !fates().any(|fate| fate.changes) {
            Prediction::Unchanged
        } else {
            Prediction::Uncertain
        }
    }

    /// Finds the outputs in a string. A match inside a longer one does not count: an ARN is not a use of the name in it.
    fn search(&self, string: &str) -> Vec<Fate> {
        let bytes = string.as_bytes();
        let mut covered = vec![false; bytes.len()];
        let mut found = Vec::new();
        for (&length, outputs) in self.outputs.range(..=bytes.len()).rev() {
            let whole = length == bytes.len();
            if !whole && length > MAX_EMBEDDED_LENGTH {
                continue;
            }
            for span in (0..=bytes.len() - length).map(|start| start..start + length) {
                let at_boundary = is_boundary(bytes, span.start) || is_boundary(bytes, span.end);
                if !at_boundary || covered[span.clone()].iter().all(|covered| *covered) {
                    continue;
                }
                let Some(fate) = outputs.get(&self.hash(&bytes[span.clone()])) else { continue };
                if whole || fate.stays || (length >= MIN_EMBEDDED_LENGTH && is_word(bytes, &span)) {
                    covered[span].fill(true);
                    found.push(*fate);
                }
            }
        }
        found
    }

    /// Ignores case, because programs often change the case of a name.
    fn hash(&self, bytes: &[u8]) -> u64 {
        let digest = Sha256::new_with_prefix(self.salt.to_le_bytes()).chain_update(bytes.to_ascii_lowercase());
        digest.finalize().iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte))
    }
}

fn is_boundary(bytes: &[u8], at: usize) -> bool {
    at == 0 || at == bytes.len() || !bytes[at - 1].is_ascii_alphanumeric() || !bytes[at].is_ascii_alphanumeric()
}

fn is_word(bytes: &[u8], span: &Range<usize>) -> bool {
    is_boundary(bytes, span.start) && is_boundary(bytes, span.end)
}

/// A string or number as it appears when a program interpolates it.
fn interpolated(value: &PropertyValue) -> Option<String> {
    match value {
        PropertyValue::String(string) if !string.is_empty() => Some(string.clone()),
        PropertyValue::Number(number) => Some(number.to_string()),
        PropertyValue::Resource(ResourceReference { id: Some(ResourceReferenceId::Known(id)), .. }) => Some(id.clone()),
        _ => None,
    }
}

fn strings(value: &PropertyValue) -> BTreeSet<String> {
    interpolated(value).into_iter().chain(value.children().flat_map(strings)).collect()
}

fn with_unknowns(value: &PropertyValue, changed: &BTreeSet<&str>) -> PropertyValue {
    match value {
        PropertyValue::Secret(inner) => with_unknowns(inner, changed).into_secret(),
        PropertyValue::Array(items) => {
            PropertyValue::Array(items.iter().map(|item| with_unknowns(item, changed)).collect())
        }
        PropertyValue::Object(entries) => PropertyValue::Object(
            entries.iter().map(|(key, value)| (key.clone(), with_unknowns(value, changed))).collect(),
        ),
        leaf if interpolated(leaf).is_some_and(|string| changed.contains(string.as_str())) => PropertyValue::Unknown,
        leaf => leaf.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A resource that keeps its name and moves to another zone.
    fn forecast(id: &str) -> Forecast {
        let map = |entries: &[(&str, &str)]| -> PropertyMap {
            entries.iter().map(|(name, value)| ((*name).to_owned(), (*value).into())).collect()
        };
        let arn = format!("arn:app/{id}");
        let old = map(&[("id", id), ("name", "app"), ("arn", &arn), ("zone", "west"), ("path", "/")]);
        let mut forecast = Forecast::new();
        forecast.add(Some(id), &old, &map(&[("name", "app"), ("zone", "east")]));
        forecast
    }

    #[test]
    fn inputs_are_traced_to_outputs() {
        let predict = |input: &str| forecast("r-17").predict(&input.into());
        for input in ["app", "app-orders", "APPdata", "/logs/app"] {
            assert_eq!(predict(input), Prediction::Unchanged, "{input}");
        }
        for input in ["r-17", "arn:app/r-17/*", "app-r-17", "west", "in-west", "/"] {
            assert_eq!(predict(input), Prediction::Changed(PropertyValue::Unknown), "{input}");
        }
        for input in ["app-west", "western", "r-170", "YXBw", "a/b", ""] {
            assert_eq!(predict(input), Prediction::Uncertain, "{input}");
        }
    }

    #[test]
    fn an_id_that_equals_the_name_proves_nothing() {
        assert_eq!(forecast("app").predict(&"app".into()), Prediction::Uncertain);
        assert_eq!(forecast("app").predict(&"arn:app/app".into()), Prediction::Changed(PropertyValue::Unknown));
    }

    #[test]
    fn only_the_changing_parts_become_unknown() {
        let pair = |second| PropertyValue::Array(vec!["app".into(), second]).into_secret();
        assert_eq!(forecast("r-17").predict(&pair("r-17".into())), Prediction::Changed(pair(PropertyValue::Unknown)));
    }

    #[test]
    fn the_serialized_forecast_holds_no_values() {
        let json = serde_json::to_string(&forecast("r-17")).unwrap();
        assert!(!json.contains("west") && !json.contains("r-17"), "{json}");
        assert_eq!(serde_json::from_str::<Forecast>(&json).unwrap().predict(&"app".into()), Prediction::Unchanged);
    }
}
