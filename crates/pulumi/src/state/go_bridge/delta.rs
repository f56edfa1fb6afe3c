//! The raw state delta: a JSON tree that mirrors the outputs and describes how to rebuild Terraform state from them.
//!
//! | JSON | Raw state of the property |
//! |---|---|
//! | absent | the value itself; invalid for an object, which could be a Terraform map or object |
//! | `{"obj": {"ps": {PROPERTY: DELTA}, "renamed": {PROPERTY: NAME}, "ignored": [PROPERTY]}}` | an object with inferred Terraform names, unless renamed or ignored; a delta for a missing property adds it |
//! | `{"map": {"el": {KEY: DELTA}}}` | a map with unchanged keys |
//! | `{"arr": {"el": {"INDEX": DELTA}}}` | an array |
//! | `{"plu": {"i": DELTA}}` | a one-element array, or an empty one if the property is null |
//! | `{"num": {}}` | the string parsed as a number |
//! | `{"replace": {"raw": JSON}}` | this JSON, regardless of the property |
//!
//! Any object with a `replace` key is secret, because it can duplicate a secret output.

use std::collections::BTreeMap;

use denobridge_core::hinted::HintLine;
use serde_json::Value as Json;
use thiserror::Error;

use crate::property_value::wire::path_suffix;
use crate::property_value::{ErrorPath, PropertyMap, PropertyValue};
use crate::state::raw;
use crate::translate::inputs;

/// An exact copy of `raw` as a JSON string, written when doubles would lose precision. The Go bridge ignores it.
pub(super) const RAW_TEXT_KEY: &str = "text";

/// Describes how to rebuild the raw state of one property.
pub(super) enum Delta {
    /// The property needs no conversion.
    Natural,
    Object(ObjectDelta),
    Map(BTreeMap<String, Delta>),
    Array(BTreeMap<usize, Delta>),
    Plural(Box<Delta>),
    Number,
    Asset,
    Replace(Json),
}

/// Describes how to rebuild a Terraform object.
#[derive(Default)]
pub(super) struct ObjectDelta {
    /// Properties that have no corresponding attribute.
    pub(super) ignored: Vec<String>,
    /// Terraform names that cannot be inferred, by property.
    pub(super) renamed: BTreeMap<String, String>,
    pub(super) parts: BTreeMap<String, Delta>,
}

/// An error rebuilding raw state from a delta.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error(
    "output `{key}` in the stored state does not match the other outputs{}: {problem}\n{hint}",
    path_suffix(&.path.to_path()),
    key = super::DELTA,
    hint = HintLine(format_args!(
        "if you edited the state manually, also remove `{}` from this resource's outputs (`pulumi stack export`, \
         edit, `pulumi stack import`) to rebuild the state from the remaining outputs",
        super::DELTA
    ))
)]
pub struct DeltaError {
    path: ErrorPath,
    /// The cause. It never includes a value.
    pub problem: DeltaErrorKind,
}

/// The cause of a [`DeltaError`].
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum DeltaErrorKind {
    /// The delta is malformed.
    #[error("invalid {0}")]
    Form(&'static str),
    /// The property's type does not match the delta.
    #[error("expected {expected}, found {found}")]
    Kind {
        /// The expected type.
        expected: &'static str,
        /// The actual type.
        found: &'static str,
    },
    /// The delta refers to a missing element.
    #[error("index {0} is out of range")]
    Index(usize),
    /// An object has no delta.
    #[error("the delta does not specify whether the value is a Terraform map or object")]
    Object,
    /// A property that cannot be in raw state.
    #[error("{0} cannot be stored in Terraform state")]
    Unsupported(&'static str),
    /// A string is not a valid number.
    #[error("expected a number, found a non-numeric string")]
    NotANumber,
}

impl DeltaError {
    pub(super) fn new(problem: DeltaErrorKind) -> Self {
        Self { path: ErrorPath::default(), problem }
    }

    pub(super) fn prepend_key(self, key: &str) -> Self {
        Self { path: self.path.prepend_key(key), ..self }
    }

    pub(super) fn prepend_index(self, index: usize) -> Self {
        Self { path: self.path.prepend_index(index), ..self }
    }
}

impl Delta {
    /// Encodes the delta as an output property.
    pub(super) fn to_property(&self) -> PropertyValue {
        mark_replacements_secret(self.encode())
    }

    fn is_natural(&self) -> bool {
        matches!(self, Self::Natural)
    }

    fn encode(&self) -> PropertyValue {
        let (kind, content) = match self {
            Self::Natural => return PropertyValue::Object(PropertyMap::new()),
            Self::Object(object) => ("obj", object.encode()),
            Self::Map(parts) => ("map", encode_children("el", parts.iter().map(|(key, part)| (key.clone(), part)))),
            Self::Array(parts) => {
                ("arr", encode_children("el", parts.iter().map(|(index, part)| (index.to_string(), part))))
            }
            Self::Plural(inner) => ("plu", PropertyMap::from([("i".to_owned(), inner.encode())])),
            Self::Number => ("num", PropertyMap::new()),
            Self::Asset => ("asset", PropertyMap::new()),
            Self::Replace(raw) => ("replace", encode_replacement(raw)),
        };

        PropertyValue::Object(PropertyMap::from([(kind.to_owned(), PropertyValue::Object(content))]))
    }

    /// Reads a delta from an output.
    pub(super) fn from_property(property: &PropertyValue) -> Result<Self, DeltaError> {
        let PropertyValue::Object(entries) = property.plain() else { return malformed_delta("content") };

        // The keys are the Go bridge's abbreviations: `ps` holds the deltas of properties, `el` those of elements, and
        // `i` the inner delta of a flattened list. At most one kind is present.
        for (kind, content) in entries {
            let parts =
                |name| decode_children(content, name, |key, part| Ok((key.to_owned(), Self::from_property(part)?)));

            return Ok(match kind.as_str() {
                "obj" => Self::Object(ObjectDelta {
                    ignored: decode_strings(content, "ignored")?,
                    renamed: decode_renames(content)?,
                    parts: parts("ps")?,
                }),
                "map" => Self::Map(parts("el")?),
                "arr" => Self::Array(self::decode_children(content, "el", |key, part| {
                    let index = key.parse().map_err(|_| DeltaError::new(DeltaErrorKind::Form("element index")))?;
                    Ok((index, Self::from_property(part)?))
                })?),
                "plu" => Self::Plural(Box::new(match get_field(content, "i")? {
                    Some(inner) => Self::from_property(inner)?,
                    None => Self::Natural,
                })),
                "num" => Self::Number,
                "asset" => Self::Asset,
                "replace" => Self::Replace(decode_replacement(content)?),
                _ => continue,
            });
        }

        Ok(Self::Natural)
    }
}

impl ObjectDelta {
    fn encode(&self) -> PropertyMap {
        let mut content = encode_children("ps", self.parts.iter().map(|(key, part)| (key.clone(), part)));

        if !self.renamed.is_empty() {
            let renamed = self.renamed.iter().map(|(key, name)| (key.clone(), name.as_str().into())).collect();
            content.insert("renamed".to_owned(), PropertyValue::Object(renamed));
        }

        if !self.ignored.is_empty() {
            let ignored = self.ignored.iter().cloned().map(PropertyValue::String).collect();
            content.insert("ignored".to_owned(), PropertyValue::Array(ignored));
        }

        content
    }
}

/// Encodes the child deltas, if there are any.
fn encode_children<'d>(name: &str, parts: impl Iterator<Item = (String, &'d Delta)>) -> PropertyMap {
    let parts: PropertyMap =
        parts.filter(|(_, part)| !part.is_natural()).map(|(key, part)| (key, part.encode())).collect();
    if parts.is_empty() {
        PropertyMap::new()
    } else {
        PropertyMap::from([(name.to_owned(), PropertyValue::Object(parts))])
    }
}

fn encode_replacement(raw: &Json) -> PropertyMap {
    let mut exact = true;
    let property = json_to_property(raw, &mut exact);

    let mut content = PropertyMap::from([("raw".to_owned(), property)]);
    if !exact {
        content.insert(RAW_TEXT_KEY.to_owned(), PropertyValue::String(raw.to_string()));
    }
    content
}

/// Converts JSON to a property, and clears `exact` if precision is lost.
fn json_to_property(raw: &Json, exact: &mut bool) -> PropertyValue {
    match raw {
        Json::Null => PropertyValue::Null,
        Json::Bool(value) => PropertyValue::Bool(*value),
        Json::String(text) => PropertyValue::String(text.clone()),
        Json::Number(number) => match number.to_string().parse::<f64>() {
            Ok(double) if double.is_finite() => {
                *exact &= raw::number_to_json(double) == *raw;
                PropertyValue::Number(double)
            }
            // A number outside the range of doubles becomes a string, which providers accept as a number.
            _ => {
                *exact = false;
                PropertyValue::String(number.to_string())
            }
        },
        Json::Array(items) => PropertyValue::Array(items.iter().map(|item| json_to_property(item, exact)).collect()),
        Json::Object(entries) => PropertyValue::Object(
            entries.iter().map(|(key, value)| (key.clone(), json_to_property(value, exact))).collect(),
        ),
    }
}

fn decode_replacement(content: &PropertyValue) -> Result<Json, DeltaError> {
    match get_field(content, RAW_TEXT_KEY)?.map(PropertyValue::plain) {
        None => Ok(get_field(content, "raw")?.map_or(Json::Null, raw::to_untyped_json)),
        Some(PropertyValue::String(text)) => denobridge_core::cty::json::parse(text.as_bytes())
            .map_err(|_| DeltaError::new(DeltaErrorKind::Form("`replace`"))),
        Some(_) => malformed_delta("`replace`"),
    }
}

/// Marks every object with a `replace` key as secret.
fn mark_replacements_secret(value: PropertyValue) -> PropertyValue {
    match value {
        PropertyValue::Object(entries) if entries.contains_key("replace") => {
            PropertyValue::Object(entries).into_secret()
        }
        PropertyValue::Object(entries) => PropertyValue::Object(
            entries.into_iter().map(|(key, value)| (key, mark_replacements_secret(value))).collect(),
        ),
        other => other,
    }
}

fn malformed_delta<T>(part: &'static str) -> Result<T, DeltaError> {
    Err(DeltaError::new(DeltaErrorKind::Form(part)))
}

fn get_field<'d>(content: &'d PropertyValue, name: &str) -> Result<Option<&'d PropertyValue>, DeltaError> {
    match content.plain() {
        PropertyValue::Object(content) => Ok(content.get(name)),
        _ => malformed_delta("content"),
    }
}

fn decode_children<K: Ord>(
    content: &PropertyValue,
    name: &'static str,
    read: impl Fn(&str, &PropertyValue) -> Result<(K, Delta), DeltaError>,
) -> Result<BTreeMap<K, Delta>, DeltaError> {
    match get_field(content, name)?.map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => Ok(BTreeMap::new()),
        Some(PropertyValue::Object(parts)) => {
            parts.iter().map(|(key, part)| read(key, part).map_err(|error| error.prepend_key(key))).collect()
        }
        Some(_) => malformed_delta("parts"),
    }
}

fn decode_renames(content: &PropertyValue) -> Result<BTreeMap<String, String>, DeltaError> {
    let names = match get_field(content, "renamed")?.map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => return Ok(BTreeMap::new()),
        Some(PropertyValue::Object(names)) => names,
        Some(_) => return malformed_delta("`renamed`"),
    };

    names
        .iter()
        .map(|(key, name)| match name.plain() {
            PropertyValue::String(name) => Ok((key.clone(), name.clone())),
            _ => malformed_delta("`renamed`"),
        })
        .collect()
}

fn decode_strings(content: &PropertyValue, name: &'static str) -> Result<Vec<String>, DeltaError> {
    let items = match get_field(content, name)?.map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => return Ok(Vec::new()),
        Some(PropertyValue::Array(items)) => items,
        Some(_) => return malformed_delta("`ignored`"),
    };

    items
        .iter()
        .map(|item| match item.plain() {
            PropertyValue::String(text) => Ok(text.clone()),
            _ => malformed_delta("`ignored`"),
        })
        .collect()
}

/// Returns `true` if the double's decimal representation equals the number.
pub(super) fn is_lossless(double: f64, number: &denobridge_core::cty::Number) -> bool {
    inputs::exact(double).as_ref() == Some(number)
}
