//! String types with semantic equality, such as JSON documents that differ only in whitespace.

use std::ops::Deref;
use std::time::Duration;

use denobridge_core::cty::{Type, Value, json};

use super::rules::FieldKind;
use super::{Checks, FieldRules, ModelError, ModelValue, Shape, ToValue};
use crate::validators;

macro_rules! strings {
    ($($(#[$doc:meta])* $name:ident { kind: $kind:expr, equal: $equal:expr, validate: $validate:expr })*) => {$(
        $(#[$doc])*
        ///
        /// The `==` operator compares the text exactly.
        #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub struct $name(pub String);

        impl Deref for $name {
            type Target = str;

            fn deref(&self) -> &str {
                &self.0
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                self.0.fmt(f)
            }
        }

        impl From<String> for $name {
            fn from(text: String) -> Self {
                Self(text)
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                Self(text.to_owned())
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.0.serialize(serializer)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                String::deserialize(deserializer).map(Self)
            }
        }

        impl ToValue for $name {
            fn to_value(&self) -> Value {
                Value::string(&self.0)
            }
        }

        impl ModelValue for $name {
            type Known = String;

            fn shape() -> Shape {
                Shape::Plain(Type::String)
            }

            fn rules() -> FieldRules {
                let equal = |left: &Value, right: &Value| left.as_str().zip(right.as_str()).is_some_and($equal);
                FieldRules::from_kind($kind).with_equality(equal)
            }

            /// Accepts any string, so that an invalid stored value cannot block a refresh or a destroy.
            fn from_value(value: &Value) -> Result<Self, ModelError> {
                String::from_value(value).map(Self)
            }

            fn known(&self) -> Option<&String> {
                Some(&self.0)
            }

            fn check(value: &Value, checks: &mut Checks) {
                let validate: fn(&str) -> Result<(), String> = $validate;
                if let Some(Err(reason)) = value.as_str().map(validate) {
                    checks.refuse(&reason);
                }
            }
        }
    )*};
}

strings! {
    /// A JSON document. Whitespace, the order of keys and the spelling of numbers do not count as changes.
    JsonString {
        kind: FieldKind::Other,
        equal: |(left, right)| both_some_and_equal(parse_document(left), parse_document(right)),
        validate: validators::json
    }
    /// A string whose letter case does not count as a change.
    CaseInsensitive {
        kind: FieldKind::Other,
        equal: |(left, right)| left.to_lowercase() == right.to_lowercase(),
        validate: |_| Ok(())
    }
    /// A duration such as `90s` or `1h30m`. Equally long durations do not count as a change.
    DurationString {
        kind: FieldKind::Duration,
        equal: |(left, right)| both_some_and_equal(parse_duration(left), parse_duration(right)),
        validate: validators::duration
    }
}

impl DurationString {
    /// Returns the duration, or `None` if the text is invalid. A configuration with invalid text fails validation.
    #[must_use]
    pub fn to_duration(&self) -> Option<Duration> {
        parse_duration(self)
    }
}

impl From<Duration> for DurationString {
    fn from(duration: Duration) -> Self {
        Self(match duration.subsec_nanos() {
            0 => format!("{}s", duration.as_secs()),
            nanoseconds => format!("{}s{nanoseconds}ns", duration.as_secs()),
        })
    }
}

pub(crate) fn parse_duration(text: &str) -> Option<Duration> {
    humantime::parse_duration(text).ok()
}

fn both_some_and_equal<T: PartialEq>(left: Option<T>, right: Option<T>) -> bool {
    left.is_some() && left == right
}

/// Parses a JSON document without rounding its numbers. With `serde_json::Value`, distinct documents can compare equal.
fn parse_document(text: &str) -> Option<Value> {
    let exact = json::parse(text.as_bytes()).ok()?;

    // `exact` may hold a number as a string, so infer the type from an ordinary parse.
    let document = serde_json::from_str(text).ok()?;
    let ty = json::implied_type(&document);
    json::from_json(&exact, &ty).ok()
}
