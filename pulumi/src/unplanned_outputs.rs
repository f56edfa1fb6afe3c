//! Recognises the outputs that an update changed, although its plan showed them with another value.
//!
//! Terraform tolerates such a result from SDKv2 providers, and leaves the dependents for its next plan. Pulumi passes
//! the new values to the dependents at once, so it can replace one that the preview showed as unchanged. No request
//! says which outputs a dependent uses. An input that gains such a value only suggests that, so the result is used for
//! nothing but a warning.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::deployment::digest::Digest;
use crate::deployment::forecast::interpolated_text;
use crate::property_value::{PropertyMap, PropertyValue};

/// The strings and numbers that an update returned in known outputs, and that occur nowhere in its plan.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct UnplannedOutputs {
    /// The name of the updated resource.
    pub(crate) name: String,
    salt: u64,
    /// Salted hashes, because other processes read them from a file.
    values: BTreeSet<Digest>,
    /// The lengths of the values in bytes.
    lengths: BTreeSet<usize>,
}

impl UnplannedOutputs {
    /// Returns `None` if the `actual` outputs add nothing to the `planned` ones.
    pub(crate) fn find(name: &str, planned: &PropertyMap, actual: &PropertyMap) -> Option<Self> {
        let is_planned_as_known = |property: &str| {
            !property.starts_with("__") && !planned.get(property).is_some_and(PropertyValue::contains_unknown)
        };
        let known = actual.iter().filter(|(property, _)| is_planned_as_known(property));

        // A value that the plan shows elsewhere is no surprise, as when a new name also becomes the ID.
        let returned: BTreeSet<_> = known.flat_map(|(_, value)| leaf_texts(value)).collect();
        let shown: BTreeSet<_> = planned.values().flat_map(leaf_texts).collect();
        let unplanned = &returned - &shown;
        if unplanned.is_empty() {
            return None;
        }

        let salt = rand::random();
        let values = unplanned.iter().map(|text| salted_hash(salt, text)).collect();
        let lengths = unplanned.iter().map(String::len).collect();
        Some(Self { name: name.to_owned(), salt, values, lengths })
    }

    /// Returns `true` if the change of an input from `old` to `new` adds one of the values.
    pub(crate) fn may_explain(&self, old: Option<&PropertyValue>, new: &PropertyValue) -> bool {
        let before = old.map(|old| self.values_in(old)).unwrap_or_default();

        !self.values_in(new).is_subset(&before)
    }

    /// Finds the values in `input`, also where a program interpolated them between word boundaries.
    fn values_in(&self, input: &PropertyValue) -> BTreeSet<Digest> {
        let mut found = BTreeSet::new();

        for text in leaf_texts(input) {
            for start in (0..text.len()).filter(|start| is_word_boundary(&text, *start)) {
                let ends = self.lengths.iter().map(|length| start + length).filter(|end| is_word_boundary(&text, *end));
                let hashes = ends.map(|end| salted_hash(self.salt, &text[start..end]));
                found.extend(hashes.filter(|hash| self.values.contains(hash)));
            }
        }

        found
    }
}

/// Returns the strings and numbers in `value`.
fn leaf_texts(value: &PropertyValue) -> Vec<String> {
    match interpolated_text(value.plain()) {
        Some(text) => vec![text],
        None => value.plain().children().flat_map(leaf_texts).collect(),
    }
}

/// Returns `true` if `index` is in `text`, and not inside a run of letters and digits.
fn is_word_boundary(text: &str, index: usize) -> bool {
    let Some((before, after)) = text.split_at_checked(index) else { return false };

    !(before.ends_with(char::is_alphanumeric) && after.starts_with(char::is_alphanumeric))
}

fn salted_hash(salt: u64, text: &str) -> Digest {
    Digest::from_parts([&salt.to_le_bytes(), text.as_bytes()])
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
    fn new_id_does_not_explain_a_planned_name() {
        let role = |id: &str| PropertyMap::from([("roleId".into(), id.into()), ("name".into(), "writer".into())]);
        assert!(UnplannedOutputs::find("role", &role("reader"), &role("writer")).is_none());

        let unplanned = UnplannedOutputs::find("role", &role("db.reader"), &role("db.writer")).unwrap();
        assert!(!unplanned.may_explain(Some(&"reader".into()), &"writer".into()));
    }

    #[test]
    fn explains_only_inputs_that_gain_the_value() {
        let unplanned = UnplannedOutputs::find("settings", &outputs("LATIN1".into()), &outputs("UTF8".into())).unwrap();

        assert!(unplanned.may_explain(Some(&"en.LATIN1".into()), &"é.UTF8".into()));
        assert!(!unplanned.may_explain(Some(&"en.UTF8".into()), &"de.UTF8".into()));
        assert!(!unplanned.may_explain(None, &"UTF8mb4".into()));
        assert!(!serde_json::to_string(&unplanned).unwrap().contains("UTF8"));
    }
}
