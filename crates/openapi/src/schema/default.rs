//! Validates the defaults that a document declares. Documents often have defaults of the wrong type.

use serde_json::Value as Json;

use super::{Kind, Schema};
use crate::document::elements;

/// The largest integer that JavaScript represents exactly.
const MAX_SAFE_INTEGER: u64 = (1 << 53) - 1;

/// Returns an integer that JavaScript represents exactly. As in JSON Schema, `1.0` is an integer.
fn safe_integer(value: &Json) -> Option<i64> {
    let number = value.as_f64().filter(|number| number.fract() == 0.0)?;
    Some(number as i64).filter(|integer| integer.unsigned_abs() <= MAX_SAFE_INTEGER)
}

impl<'d> Schema<'d> {
    /// The value of a keyword, if it is an integer.
    pub(crate) fn integer(&self, keyword: &str) -> Option<i64> {
        safe_integer(self.keyword(keyword))
    }

    /// Whether a value has this type, regardless of its limits. `null` has every type.
    pub(crate) fn has_type(&self, value: &Json) -> bool {
        match (&self.kind, value) {
            (Kind::Integer, Json::Number(_)) => safe_integer(value).is_some(),
            (Kind::Array(item), Json::Array(items)) => items.iter().all(|value| item.has_type(value)),
            (Kind::Map(item), Json::Object(fields)) => fields.values().all(|value| item.has_type(value)),
            (_, Json::Null)
            | (Kind::Any | Kind::Truncated, _)
            | (Kind::Boolean, Json::Bool(_))
            | (Kind::Number, Json::Number(_))
            | (Kind::String | Kind::Enum(_), Json::String(_))
            | (Kind::Object(_), Json::Object(_)) => true,
            _ => false,
        }
    }

    /// Returns the default, if it is valid and all variants of a union agree on it.
    pub(crate) fn valid_default(&self) -> Option<&'d Json> {
        let mut defaults = self.sources.iter().filter_map(|source| source.get("default"));
        let default = defaults.next()?;

        let is_ambiguous = self.is_union && defaults.any(|other| other != default);
        (!is_ambiguous && self.accepts(default)).then_some(default)
    }

    /// Whether a value has this type and is within its limits.
    ///
    /// Objects with declared fields are never accepted, because a script spells their names differently.
    pub(crate) fn accepts(&self, value: &Json) -> bool {
        let members = elements(self.keyword("enum"));

        match (&self.kind, value) {
            (Kind::Boolean, Json::Bool(_)) => true,
            (Kind::Enum(members), Json::String(text)) => members.iter().any(|member| member == text),
            (Kind::String, Json::String(text)) => {
                // A generated value, such as the current time, is no constant even if the document shows one.
                let is_generated = ["date", "date-time", "uuid"].contains(&self.text("format"));
                let lacks_format =
                    text.is_empty() && !(self.text("format").is_empty() && self.text("pattern").is_empty());
                !is_generated && !lacks_format && self.is_within("minLength", "maxLength", text.chars().count() as f64)
            }
            (Kind::Integer | Kind::Number, Json::Number(number)) => {
                let is_member = members.is_empty() || members.iter().any(|member| member.as_f64() == number.as_f64());
                self.has_type(value) && is_member && number.as_f64().is_some_and(|number| self.is_in_range(number))
            }
            (Kind::Array(item), Json::Array(items)) => {
                items.iter().all(|value| item.accepts(value))
                    && self.is_within("minItems", "maxItems", items.len() as f64)
            }
            (Kind::Map(item), Json::Object(fields)) => {
                fields.iter().all(|(key, value)| key != "__proto__" && item.accepts(value))
            }
            _ => false,
        }
    }

    fn is_in_range(&self, number: f64) -> bool {
        // An exclusive limit is a number in OpenAPI 3.1, and a flag beside the inclusive keyword before.
        let exclusive_limit = |exclusive: &str, inclusive: &str| {
            self.keyword(if self.is(exclusive) { inclusive } else { exclusive }).as_f64()
        };

        self.is_within("minimum", "maximum", number)
            && exclusive_limit("exclusiveMinimum", "minimum").is_none_or(|limit| number > limit)
            && exclusive_limit("exclusiveMaximum", "maximum").is_none_or(|limit| number < limit)
    }

    fn is_within(&self, minimum: &str, maximum: &str, number: f64) -> bool {
        self.keyword(minimum).as_f64().is_none_or(|limit| number >= limit)
            && self.keyword(maximum).as_f64().is_none_or(|limit| number <= limit)
    }
}
