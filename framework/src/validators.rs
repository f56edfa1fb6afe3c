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
pub trait Length {
    /// The name of one part, such as `character`.
    const UNIT: &'static str = "element";

    /// The number of parts.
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

/// Limits the characters of a string, or the elements of a collection.
pub fn length<T: Length>(limits: impl RangeBounds<usize>) -> impl Fn(&T) -> Result<(), String> {
    move |value| {
        let is_one = matches!(
            (limits.start_bound(), limits.end_bound()),
            (_, Bound::Included(1)) | (Bound::Included(1), Bound::Unbounded)
        );
        let plural = if is_one { "" } else { "s" };
        require(limits.contains(&value.length()), || {
            format!("must have {} {}{plural}", describe_range(&limits), T::UNIT)
        })
    }
}

/// Limits a number.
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
        let names = || values.iter().map(|value| format!("{value:?}")).collect::<Vec<_>>().join(", ");
        require(!values.contains(&value.to_value().without_marks_deep()), || format!("must not be any of {}", names()))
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
    require(elements.iter().all(|element| seen.insert(element.to_value())), || "must not repeat an element".to_owned())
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
    let phrase = |bound: Bound<&T>, included: &str, excluded: &str| match bound {
        Bound::Included(limit) => Some(format!("{included} {limit}")),
        Bound::Excluded(limit) => Some(format!("{excluded} {limit}")),
        Bound::Unbounded => None,
    };
    let phrases =
        [phrase(limits.start_bound(), "at least", "more than"), phrase(limits.end_bound(), "at most", "less than")];
    phrases.into_iter().flatten().collect::<Vec<_>>().join(" and ")
}
