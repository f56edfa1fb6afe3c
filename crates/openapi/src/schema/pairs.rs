//! Recognizes the values of name and value pairs that can hold secrets, such as environment variables.
//!
//! The name `value` reveals nothing, so the evidence is a sibling, the description or the name of the collection.

use super::{Field, Kind, Schema};
use crate::names::{fold, is_environment, is_metadata, last_word, singular, words};

/// The names of the fields that hold the value of a pair.
const VALUE_NAMES: [&str; 5] = ["content", "text", "val", "value", "values"];

/// The words with which a flag or a type declares a value secret.
const SECRECY_WORDS: [&str; 7] = ["encrypted", "masked", "password", "secret", "secure", "secured", "sensitive"];

/// The prefixes of `headers` in the names of headers that a server sends with its own requests, as for a webhook.
const REQUEST_HEADER_PREFIXES: [&str; 6] = ["", "additional", "custom", "extra", "http", "request"];

impl Schema<'_> {
    /// Marks the fields of an object that can hold the secret value of a pair.
    pub(super) fn mark_secret_values(&mut self) {
        let Kind::Object(fields) = &mut self.kind else { return };

        let is_declared_secret = fields.iter().any(Field::is_value) && fields.iter().any(Field::declares_secrecy);
        for field in fields.iter_mut() {
            if field.is_value() {
                field.schema.is_secret_value |= is_declared_secret || field.is_described_as_secret();
            } else if !field.schema.is_scalar() {
                field.mark_variables();
            }
        }

        if fields.iter().any(|field| field.is_value() && (field.schema.is_secret || field.schema.is_secret_value)) {
            for copy in fields.iter_mut().filter(|field| field.may_hold_value()) {
                copy.schema.is_secret_value = true;
            }
        }
    }
}

impl Field<'_> {
    /// Whether the field is named like the value of a pair.
    pub(crate) fn is_value(&self) -> bool {
        VALUE_NAMES.iter().any(|name| self.name.eq_ignore_ascii_case(name))
    }

    /// Whether the field is named like the value of a pair, or like a copy such as `real_value`.
    pub(crate) fn may_hold_value(&self) -> bool {
        let is_flag = matches!(self.schema.kind, Kind::Boolean | Kind::Enum(_));
        let is_copy = words(self.name).iter().any(|word| word == "value") && !is_flag && !is_metadata(self.name);

        self.is_value() || is_copy
    }

    /// Whether the field is a flag such as `is_secret`, or a type with a member such as `SECRET`.
    fn declares_secrecy(&self) -> bool {
        match &self.schema.kind {
            Kind::Boolean => {
                let name = fold(self.name);
                SECRECY_WORDS.contains(&name.strip_prefix("is").unwrap_or(&name))
            }
            Kind::Enum(members) if matches!(last_word(self.name).as_str(), "kind" | "type" | "visibility") => members
                .iter()
                .filter_map(|member| words(member).into_iter().next())
                .any(|word| SECRECY_WORDS.contains(&word.as_str())),
            _ => false,
        }
    }

    fn is_described_as_secret(&self) -> bool {
        let description = words(self.schema.text("description"));
        description.iter().any(|word| matches!(singular(word).as_str(), "encrypted" | "secret"))
    }

    /// Marks the values of a collection of environment variables or request headers.
    fn mark_variables(&mut self) {
        let name = fold(self.name);
        let is_environment = is_environment(self.name);
        let is_headers = name.strip_suffix("headers").is_some_and(|prefix| REQUEST_HEADER_PREFIXES.contains(&prefix));
        if !is_environment && !is_headers && name != "environment" {
            return;
        }

        let is_map = matches!(self.schema.kind, Kind::Map(_));
        let is_secret_as_a_whole = match &mut self.schema.kind {
            Kind::Array(item) | Kind::Map(item) => match &mut item.kind {
                Kind::Object(fields) => {
                    for value in fields.iter_mut().filter(|field| field.may_hold_value()) {
                        value.schema.is_secret_value = true;
                    }
                    false
                }
                // A list of strings has entries such as `NAME=value`, or only the names of headers or environments.
                Kind::String => is_map || (is_environment && name != "envs"),
                Kind::Any | Kind::Map(_) | Kind::Truncated => is_map || is_environment || is_headers,
                _ => false,
            },
            Kind::Any | Kind::Truncated => is_environment,
            _ => false,
        };
        self.schema.is_secret_value |= is_secret_as_a_whole;
    }
}
