//! Decides whether the probes have shown enough to send a server's value as a default.
//!
//! Equal values in a few test objects prove little. A default needs evidence against each way in which the value could
//! differ for a user's object.

use std::fmt;

use serde_json::Value as Json;

use crate::field::Field;
use crate::run::Sample;
use crate::{Target, origin};

/// Examples use integers from this one upwards for IDs that no object has.
const MIN_IMPOSSIBLE_ID: i64 = i32::MAX as i64 - 1;

/// A reason to doubt that a value is a constant, although every test object had it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// No collection had two elements that omit the field.
    Position,
    /// The server has not been seen to accept another value.
    Reference,
    /// The field at this path was not varied.
    Dependency(String),
}

impl fmt::Display for Doubt {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Position => formatter.write_str("may depend on the element's position"),
            Self::Reference => formatter.write_str("may name another object"),
            Self::Dependency(path) => write!(formatter, "may depend on `{path}`, whose values were not all tried"),
        }
    }
}

/// Returns the reason why `samples` do not establish `value` as the default of `field`, if there is one.
pub(crate) fn find_doubt(target: &Target, field: &Field, value: &Json, samples: &[Sample]) -> Option<Doubt> {
    let omitting: Vec<_> = samples.iter().filter(|sample| field.omissions(&sample.props) > 0).collect();
    if field.is_in_collection() && omitting.iter().all(|sample| field.omissions(&sample.props) < 2) {
        return Some(Doubt::Position);
    }

    // A boolean, zero or an empty value names nothing.
    let scalars = origin::scalars(field.name(), value);
    if scalars.iter().all(|(_, scalar)| origin::distinctive_text(scalar).is_none()) {
        return None;
    }

    let is_member = target.keyword(&field.path, "enum").contains(&value);
    if !is_member && !samples.iter().any(|sample| holds_other_value(sample, field, value)) {
        return Some(Doubt::Reference);
    }

    let is_sibling = |other: &&Field| other.path != field.path && other.parent_path() == field.parent_path();
    let mut siblings = target.fields.iter().filter(is_sibling);
    let unvaried = siblings.find(|other| is_setting(target, other) && !is_varied(target, other, &omitting))?;
    Some(Doubt::Dependency(unvaried.path.clone()))
}

/// Whether the server accepted and returned a value of `field` other than `value`.
///
/// An impossible ID does not count. It marks the field as a possible reference, which a server may not validate.
fn holds_other_value(sample: &Sample, field: &Field, value: &Json) -> bool {
    let is_returned = !sample.altered.iter().any(|path| field.is_within(path));
    let is_ordinary = |written: &Json| written.as_i64().is_none_or(|number| number < MIN_IMPOSSIBLE_ID);

    is_returned && field.values(&sample.props).into_iter().any(|written| written != value && is_ordinary(written))
}

/// Whether the field configures the object, rather than naming an object or holding a value that is never returned.
fn is_setting(target: &Target, field: &Field) -> bool {
    let is_hidden = field.is_write_only || target.has_keyword(&field.path, "x-unreadable", true);
    !is_hidden && !field.is_reference && !target.identifies_object(&field.path)
}

/// Whether the objects had every member of the field's enum, or else two different values.
fn is_varied(target: &Target, field: &Field, samples: &[&Sample]) -> bool {
    let mut values_by_object = Vec::new();
    for sample in samples {
        let mut values = field.values(&sample.props);
        values.extend(sample.filled_at(&field.path).map(|filled| &filled.value));
        values_by_object.push(values);
    }

    let mut members = [target.keyword(&field.path, "enum"), target.keyword(&field.path, "const")].concat();
    members.retain(|member| !member.is_null());
    if members.is_empty() {
        return values_by_object.windows(2).any(|pair| pair[0] != pair[1]);
    }

    let seen = values_by_object.concat();
    members.iter().all(|member| seen.contains(member))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn sample(props: &Json) -> Sample {
        let props = props.as_object().unwrap().clone();
        Sample { props, filled: Vec::new(), altered: Vec::new(), sources: Vec::new() }
    }

    fn doubt(path: &str, value: &Json, samples: &[Sample]) -> Option<Doubt> {
        let target = Target::with_props(&json!({
            "algorithm": { "enum": ["ec", "rsa"] },
            "bits": { "type": "integer" },
            "rules": { "items": { "properties": { "isFinal": { "type": "boolean" } } } },
        }));
        find_doubt(&target, target.field(path).unwrap(), value, samples)
    }

    #[test]
    fn number_needs_another_returned_value() {
        let mut ignored = sample(&json!({ "bits": 7 }));
        ignored.altered.push("bits".to_owned());

        assert_eq!(doubt("bits", &json!(256), &[sample(&json!({})), ignored]), Some(Doubt::Reference));
        assert_eq!(doubt("bits", &json!(0), &[sample(&json!({}))]), None);
    }

    #[test]
    fn impossible_id_is_no_evidence() {
        let samples = [sample(&json!({})), sample(&json!({ "bits": i32::MAX }))];

        assert_eq!(doubt("bits", &json!(7), &samples), Some(Doubt::Reference));
    }

    #[test]
    fn number_needs_every_other_setting_varied() {
        let samples = [
            sample(&json!({ "bits": 7 })),
            sample(&json!({ "algorithm": "ec", "rules": [] })),
            sample(&json!({ "algorithm": "ec" })),
            sample(&json!({ "algorithm": "rsa" })),
        ];

        assert_eq!(doubt("bits", &json!(256), &samples[..3]), Some(Doubt::Dependency("algorithm".to_owned())));
        assert_eq!(doubt("bits", &json!(256), &samples), None);
    }

    #[test]
    fn element_field_needs_two_elements() {
        let judge = |rules: Json| doubt("rules.isFinal", &json!(true), &[sample(&json!({ "rules": rules }))]);

        assert_eq!(judge(json!([{}])), Some(Doubt::Position));
        assert_eq!(judge(json!([{}, {}])), None);
    }
}
