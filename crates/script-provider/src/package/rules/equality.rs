//! The built-in rules of `x-equality`.

use std::collections::HashMap;

use denobridge_core::cty::Value;
use serde_json::Value as Json;
use time::OffsetDateTime;
use time::format_description::well_known::{Iso8601, Rfc2822, Rfc3339};

use super::tree::elements;
use crate::client::values;

/// A built-in rule that treats certain different values as equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EqualityRule {
    CaseInsensitive,
    EmptyIsAbsent,
    Json,
    Timestamp,
    Unordered,
}

impl EqualityRule {
    pub(super) const ALL: [(&str, Self); 5] = [
        ("case-insensitive", Self::CaseInsensitive),
        ("empty-is-absent", Self::EmptyIsAbsent),
        ("json", Self::Json),
        ("timestamp", Self::Timestamp),
        ("unordered", Self::Unordered),
    ];

    pub(super) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(rule_name, _)| *rule_name == name).map(|(_, rule)| *rule)
    }

    /// Returns `true` if this rule compares strings. On an array or object, it then applies to all nested strings.
    pub(super) fn compares_strings(self) -> bool {
        matches!(self, Self::CaseInsensitive | Self::Json | Self::Timestamp)
    }

    /// Returns `true` if this rule alone makes two values equal.
    pub(super) fn is_equal(self, left: &Value, right: &Value) -> bool {
        let strings = left.as_str().zip(right.as_str());
        match self {
            Self::CaseInsensitive => strings.is_some_and(|(left, right)| left.to_lowercase() == right.to_lowercase()),
            Self::EmptyIsAbsent => is_empty(left) && is_empty(right),
            Self::Json => strings.is_some_and(|(left, right)| eq_parsed(left, right, parse_json)),
            Self::Timestamp => strings.is_some_and(|(left, right)| eq_parsed(left, right, parse_timestamp)),
            Self::Unordered => {
                let left = elements(left);
                let right = elements(right);
                !left.is_empty() && left.len() == right.len() && count_values(left) == count_values(right)
            }
        }
    }

    /// Returns the canonical form of `text` under this rule, or `None` if the rule does not apply to `text`.
    pub(super) fn normalize(self, text: &str) -> Option<Value> {
        match self {
            Self::CaseInsensitive => Some(Value::string(text.to_lowercase())),
            Self::Json => parse_json(text),
            Self::Timestamp => {
                parse_timestamp(text).map(|instant| Value::string(instant.unix_timestamp_nanos().to_string()))
            }
            Self::EmptyIsAbsent | Self::Unordered => None,
        }
    }
}

/// Returns `true` if the `x-equality` rule with this name makes two values equal.
pub fn is_equal_by_rule(rule: &str, left: &Value, right: &Value) -> bool {
    EqualityRule::from_name(rule).is_some_and(|rule| rule.is_equal(left, right))
}

fn count_values(values: &[Value]) -> HashMap<&Value, usize> {
    let mut counts = HashMap::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    counts
}

pub(super) fn is_empty(value: &Value) -> bool {
    value.is_null()
        || value.as_str() == Some("")
        || value.as_elements().is_some_and(<[Value]>::is_empty)
        || value.as_entries().is_some_and(|fields| fields.values().all(Value::is_null))
}

fn eq_parsed<T: PartialEq>(left: &str, right: &str, parse: fn(&str) -> Option<T>) -> bool {
    parse(left).is_some_and(|left| Some(left) == parse(right))
}

fn parse_json(text: &str) -> Option<Value> {
    let json: Json = serde_json::from_str(text).ok()?;
    values::from_json(&json).ok()
}

fn parse_timestamp(text: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(text, &Rfc3339)
        .or_else(|_| OffsetDateTime::parse(text, &Iso8601::DEFAULT))
        .or_else(|_| OffsetDateTime::parse(text, &Rfc2822))
        .ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::{Comparator, FunctionCache, LifecycleRules};
    use super::*;

    /// The script library's comparisons must pass these too.
    const VECTORS: &str = include_str!("../../../../../libraries/typescript/tests/equality_vectors.json");

    #[test]
    fn comparator_passes_shared_vectors() {
        let functions = FunctionCache::default();
        let comparator = Comparator::new(&functions);
        let mut failures = Vec::new();

        for group in serde_json::from_str::<Vec<Json>>(VECTORS).unwrap() {
            let props = json!({ "properties": { "value": group["schema"] } });
            let rules = LifecycleRules::new(Some(&props), &[], Vec::new());
            let node = rules.root().nested_attribute("value");

            for (list, expected) in [("equal", true), ("different", false)] {
                for pair in group[list].as_array().unwrap() {
                    let [left, right] = [0, 1].map(|side| values::from_json(&pair[side]).unwrap());
                    let results = [comparator.equal(&node, &left, &right), comparator.equal(&node, &right, &left)];
                    if results != [expected; 2] {
                        failures.push(format!("{pair} must be {list} under {}", group["schema"]));
                    }
                }
            }
        }

        assert!(failures.is_empty(), "{}", failures.join("\n"));
    }
}
