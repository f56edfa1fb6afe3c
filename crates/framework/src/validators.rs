//! Common validators for `#[tf(validate = …)]`, `validate_each` and `validate_keys`.
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct Listener {
//!     #[tf(required, validate = validators::length(1..=63), validate = validators::regex("^[a-z-]+$"))]
//!     name: String,
//!     #[tf(validate = validators::unique, validate_each = validators::range(1024..))]
//!     ports: Option<Vec<u16>>,
//! }
//! ```
//!
//! A validator is any `fn(&T) -> Result<(), impl Display>`. Its message follows the attribute name, and never includes
//! the value, which may be a secret.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::Display;
use std::ops::{Bound, RangeBounds};

use crate::model::ToValue;

/// A value whose length [`length`] can check.
#[diagnostic::on_unimplemented(message = "`length` requires a String, list, set or map, but found `{Self}`")]
pub trait Length {
    /// The singular name of the unit in error messages, such as `character`.
    const UNIT: &'static str = "element";

    /// Returns the number of characters or elements.
    fn length(&self) -> usize;
}

impl Length for String {
    const UNIT: &'static str = "character";

    fn length(&self) -> usize {
        self.chars().count()
    }
}

macro_rules! collections {
    ($($collection:ident<$($parameter:ident),+>),*) => {$(
        impl<$($parameter),+> Length for $collection<$($parameter),+> {
            fn length(&self) -> usize {
                self.len()
            }
        }
    )*};
}

collections!(Vec<T>, BTreeSet<T>, BTreeMap<K, V>, HashSet<T, S>, HashMap<K, V, S>);

/// Requires the number of characters in a string, or elements in a collection, to be within `limits`.
pub fn length<T: Length>(limits: impl RangeBounds<usize>) -> impl Fn(&T) -> Result<(), String> {
    move |value| {
        if limits.contains(&value.length()) {
            return Ok(());
        }

        // The unit agrees with the last number in the message, as in "at most 1 character".
        let is_singular = matches!(
            (limits.start_bound(), limits.end_bound()),
            (_, Bound::Included(1)) | (Bound::Included(1), Bound::Unbounded)
        );
        let plural = if is_singular { "" } else { "s" };
        Err(format!("must have {} {}{plural}", describe_range(&limits), T::UNIT))
    }
}

/// Requires a number to be within `limits`.
pub fn range<T: PartialOrd + Display>(limits: impl RangeBounds<T>) -> impl Fn(&T) -> Result<(), String> {
    move |value| require(limits.contains(value), || format!("must be {}", describe_range(&limits)))
}

/// Requires a match anywhere in a string. Use `^` and `$` to match the whole string.
pub fn regex(pattern: &str) -> impl Fn(&str) -> Result<(), String> {
    let compiled = regex::Regex::new(pattern);
    move |text| match &compiled {
        Ok(regex) => require(regex.is_match(text), || format!("must match the pattern `{regex}`")),
        Err(error) => Err(format!("cannot be validated, because the provider has an invalid pattern: {error}")),
    }
}

/// Rejects the listed values.
pub fn none_of<T: ToValue, V: ToValue>(values: impl IntoIterator<Item = V>) -> impl Fn(&T) -> Result<(), String> {
    let values: Vec<_> = values.into_iter().map(|value| value.to_value()).collect();

    move |value| {
        if !values.contains(&value.to_value().without_marks_deep()) {
            return Ok(());
        }

        let names: Vec<String> = values.iter().map(|value| format!("{value:?}")).collect();
        Err(format!("must not be any of {}", names.join(", ")))
    }
}

/// Requires one of the listed strings, in any letter case.
pub fn one_of_ignoring_case<const N: usize>(values: [&str; N]) -> impl Fn(&str) -> Result<(), String> {
    move |text| {
        let is_allowed = values.iter().any(|value| value.to_lowercase() == text.to_lowercase());
        require(is_allowed, || format!("must be one of {values:?}, in any letter case"))
    }
}

/// Rejects a list with repeated elements.
///
/// # Errors
/// Fails if two elements are equal.
pub fn unique<T: ToValue>(elements: &[T]) -> Result<(), String> {
    let mut seen = HashSet::new();
    for element in elements {
        if !seen.insert(element.to_value()) {
            return Err("must not repeat an element".to_owned());
        }
    }
    Ok(())
}

/// Requires a JSON document. [`JsonString`](crate::model::JsonString) includes this validator.
///
/// # Errors
/// Fails with the position of the syntax error.
pub fn json(text: &str) -> Result<(), String> {
    serde_json::from_str::<serde::de::IgnoredAny>(text)
        .map(drop)
        .map_err(|error| format!("must be valid JSON (error at line {}, column {})", error.line(), error.column()))
}

/// Requires a duration. [`DurationString`](crate::model::DurationString) includes this validator.
///
/// # Errors
/// Fails if the text is not a duration.
pub fn duration(text: &str) -> Result<(), String> {
    require(crate::model::parse_duration(text).is_some(), || "must be a duration such as 30s or 2h45m".to_owned())
}

fn require(is_valid: bool, reason: impl FnOnce() -> String) -> Result<(), String> {
    if is_valid { Ok(()) } else { Err(reason()) }
}

fn describe_range<T: Display>(limits: &impl RangeBounds<T>) -> String {
    let mut phrases = Vec::new();

    match limits.start_bound() {
        Bound::Included(limit) => phrases.push(format!("at least {limit}")),
        Bound::Excluded(limit) => phrases.push(format!("more than {limit}")),
        Bound::Unbounded => {}
    }
    match limits.end_bound() {
        Bound::Included(limit) => phrases.push(format!("at most {limit}")),
        Bound::Excluded(limit) => phrases.push(format!("less than {limit}")),
        Bound::Unbounded => {}
    }

    phrases.join(" and ")
}
