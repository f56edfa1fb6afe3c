//! Recognises the outputs that an update changed, although its plan showed them with another value.
//!
//! Terraform tolerates such a result from SDKv2 providers, and leaves the dependents for its next plan. Pulumi passes
//! the new values to the dependents at once, so it can replace one that the preview showed as unchanged. No request
//! says which outputs a dependent uses. Equal text only suggests that, so it is used for nothing but a warning.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::deployment::digest::Digest;
use crate::deployment::forecast::interpolated_text;
use crate::property_value::{PropertyMap, PropertyValue};

/// The text that an update added to outputs which were known in its plan.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct UnplannedOutputs {
    /// The name of the updated resource.
    pub(crate) name: String,
    salt: u64,
    /// Salted hashes, because other processes read them from a file.
    words: BTreeSet<Digest>,
}

impl UnplannedOutputs {
    /// Returns `None` if the `actual` outputs add nothing to the `planned` ones.
    pub(crate) fn find(name: &str, planned: &PropertyMap, actual: &PropertyMap) -> Option<Self> {
        let mut words = BTreeSet::new();

        // Dependents never receive a new ID, or the state's metadata.
        let is_passed_on = |property: &str| property != "id" && !property.starts_with("__");
        for (property, value) in actual.iter().filter(|(property, _)| is_passed_on(property)) {
            let expected = planned.get(property);
            if !expected.is_some_and(PropertyValue::contains_unknown) {
                words.extend(added_words(expected, value));
            }
        }

        if words.is_empty() {
            return None;
        }

        let salt = rand::random();
        let words = words.iter().map(|word| salted_hash(salt, word)).collect();
        Some(Self { name: name.to_owned(), salt, words })
    }

    /// Returns `true` if the change of an input from `old` to `new` adds text that the outputs gained.
    pub(crate) fn may_explain(&self, old: Option<&PropertyValue>, new: &PropertyValue) -> bool {
        added_words(old, new).iter().any(|word| self.words.contains(&salted_hash(self.salt, word)))
    }
}

/// Compares words instead of whole values, because a program can interpolate an output.
fn added_words(old: Option<&PropertyValue>, new: &PropertyValue) -> BTreeSet<String> {
    if old == Some(new) {
        return BTreeSet::new();
    }

    &words(new) - &old.map(words).unwrap_or_default()
}

/// Returns the runs of letters and digits in the strings and numbers of `value`.
fn words(value: &PropertyValue) -> BTreeSet<String> {
    let Some(text) = interpolated_text(value.plain()) else {
        return value.plain().children().flat_map(words).collect();
    };

    let runs = text.split(|character: char| !character.is_alphanumeric());
    runs.filter(|run| !run.is_empty()).map(str::to_owned).collect()
}

fn salted_hash(salt: u64, word: &str) -> Digest {
    Digest::from_parts([&salt.to_le_bytes(), word.as_bytes()])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outputs(encoding: PropertyValue) -> PropertyMap {
        let data = PropertyValue::Object([("encoding".to_owned(), encoding)].into());
        [("data".to_owned(), data.into_secret())].into()
    }

    #[test]
    fn planned_and_unknown_outputs_are_expected() {
        let actual = outputs("UTF8".into());
        for planned in [actual.clone(), outputs(PropertyValue::Unknown)] {
            assert!(UnplannedOutputs::find("settings", &planned, &actual).is_none());
        }
    }

    #[test]
    fn new_id_explains_nothing() {
        let role = |id: &str| PropertyMap::from([("id".to_owned(), id.into()), ("name".to_owned(), "writer".into())]);

        assert!(UnplannedOutputs::find("role", &role("reader"), &role("writer")).is_none());
    }

    #[test]
    fn explains_only_inputs_that_gain_the_value() {
        let unplanned = UnplannedOutputs::find("settings", &outputs("LATIN1".into()), &outputs("UTF8".into())).unwrap();

        assert!(unplanned.may_explain(Some(&"en.LATIN1".into()), &"en.UTF8".into()));
        assert!(!unplanned.may_explain(Some(&"en.UTF8".into()), &"de.UTF8".into()));
        assert!(!serde_json::to_string(&unplanned).unwrap().contains("UTF8"));
    }
}
