//! Proves that an input of a dependent changes when its dependencies are replaced.
//!
//! The engine records that a top-level property depends on a resource, but not on which output. Any part of the
//! property can be a constant, so there are only two kinds of proof:
//!
//! - The whole property equals an output that changes, and no output that stays.
//! - The property contains an ID that the server generated.
//!
//! Outputs are stored as salted hashes, because other processes read them from a file. IDs are never secret.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::deployment::digest::Digest;
use crate::property_value::{PropertyValue, ResourceReference, ResourceReferenceId};

/// The old outputs of the resources that one replacement deletes.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct ReplacementForecast {
    /// `None` while the forecast is empty.
    salt: Option<u64>,
    changing: BTreeSet<Digest>,
    staying: BTreeSet<Digest>,
    generated_ids: BTreeSet<String>,
}

/// The values of one replaced resource.
#[derive(Default)]
pub(crate) struct ReplacedOutputs {
    /// Old outputs that the new object does not have, or that are unknown in its plan.
    pub(crate) changing: Vec<String>,
    /// Every known value in the plan of the new object.
    pub(crate) staying: Vec<String>,
    /// The old ID, if no program could contain it by coincidence.
    pub(crate) generated_id: Option<String>,
}

impl ReplacementForecast {
    /// Hashes the outputs of one resource. The result can be merged into `earlier`.
    pub(crate) fn new(outputs: ReplacedOutputs, earlier: Option<&Self>) -> Self {
        let salt = earlier.and_then(|forecast| forecast.salt).unwrap_or_else(rand::random);
        Self {
            salt: Some(salt),
            changing: outputs.changing.iter().map(|output| salted_hash(salt, output)).collect(),
            staying: outputs.staying.iter().map(|output| salted_hash(salt, output)).collect(),
            generated_ids: outputs.generated_id.into_iter().collect(),
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        self.salt = later.salt;
        self.changing.extend(later.changing);
        self.staying.extend(later.staying);
        self.generated_ids.extend(later.generated_ids);
    }

    /// Returns `input` with unknowns in place of the parts that are certain to change. The input must depend on one of
    /// the replaced resources.
    pub(crate) fn predict(&self, input: &PropertyValue) -> PropertyValue {
        if let Some(salt) = self.salt
            && let Some(text) = interpolated_text(input.plain())
        {
            let hash = salted_hash(salt, &text);
            if self.changing.contains(&hash) && !self.staying.contains(&hash) {
                return PropertyValue::Unknown;
            }
        }

        self.mask_generated_ids(input)
    }

    fn mask_generated_ids(&self, value: &PropertyValue) -> PropertyValue {
        let has_id = |string: String| self.generated_ids.iter().any(|id| find_word(&string, id).is_some());
        match value {
            PropertyValue::Secret(inner) => self.mask_generated_ids(inner).into_secret(),
            PropertyValue::Array(items) => {
                PropertyValue::Array(items.iter().map(|item| self.mask_generated_ids(item)).collect())
            }
            PropertyValue::Object(entries) => PropertyValue::Object(
                entries.iter().map(|(key, value)| (key.clone(), self.mask_generated_ids(value))).collect(),
            ),
            leaf if interpolated_text(leaf).is_some_and(has_id) => PropertyValue::Unknown,
            leaf => leaf.clone(),
        }
    }
}

fn salted_hash(salt: u64, output: &str) -> Digest {
    Digest::from_parts([&salt.to_le_bytes(), output.as_bytes()])
}

/// Returns a string or number as it appears when a program interpolates it.
pub(crate) fn interpolated_text(value: &PropertyValue) -> Option<String> {
    match value {
        PropertyValue::String(string) if !string.is_empty() => Some(string.clone()),
        PropertyValue::Number(number) => Some(number.to_string()),
        PropertyValue::Resource(ResourceReference { id: Some(ResourceReferenceId::Known(id)), .. }) => Some(id.clone()),
        _ => None,
    }
}

/// Finds `word` where it is not part of a longer run of letters and digits. Punctuation alone is not a word.
pub(crate) fn find_word(string: &str, word: &str) -> Option<usize> {
    if !word.contains(char::is_alphanumeric) {
        return None;
    }

    string
        .match_indices(word)
        .map(|(start, _)| start)
        .find(|&start| !splits_word(string, start) && !splits_word(string, start + word.len()))
}

/// Returns `true` if `index` lies inside a run of letters and digits.
pub(super) fn splits_word(string: &str, index: usize) -> bool {
    string[..index].ends_with(char::is_alphanumeric) && string[index..].starts_with(char::is_alphanumeric)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn forecast() -> ReplacementForecast {
        let outputs = ReplacedOutputs {
            changing: vec!["orders".into(), "app".into(), "vpc-0a1b2c3d".into()],
            staying: vec!["app".into()],
            generated_id: Some("vpc-0a1b2c3d".into()),
        };
        ReplacementForecast::new(outputs, None)
    }

    #[test]
    fn whole_property_becomes_unknown() {
        assert_eq!(forecast().predict(&PropertyValue::from("orders").into_secret()), PropertyValue::Unknown);
    }

    #[test]
    fn possible_constants_stay_known() {
        let metadata = PropertyValue::Object([("name".to_owned(), "orders".into())].into());
        let list = PropertyValue::Array(vec!["orders".into()]);
        for input in [metadata, list, "orders-db".into(), "Orders".into(), "app".into(), "vpc-0a1b2c3de".into()] {
            assert_eq!(forecast().predict(&input), input);
        }
    }

    #[test]
    fn nested_generated_id_becomes_unknown() {
        let pair = |second| PropertyValue::Array(vec!["orders".into(), second]).into_secret();
        assert_eq!(forecast().predict(&pair("in/vpc-0a1b2c3d".into())), pair(PropertyValue::Unknown));
    }

    #[test]
    fn serialized_forecast_hides_outputs() {
        let json = serde_json::to_string(&forecast()).unwrap();
        assert!(!json.contains("orders"), "{json}");
        assert_eq!(
            serde_json::from_str::<ReplacementForecast>(&json).unwrap().predict(&"orders".into()),
            PropertyValue::Unknown
        );
    }
}
