//! Pulumi's value model for inputs, outputs and state.
//!
//! A [`PropertyValue`] is decoded from a protobuf `Struct` according to Pulumi's conventions; see [`wire`].

pub mod json;
pub mod wire;

use std::collections::BTreeMap;

use denobridge_core::mask::Secrets;
use denobridge_sdk_gen::{PropertyPath, PropertyStep};

/// An object's properties by name. Names can be empty or contain dots and quotes.
pub type PropertyMap = BTreeMap<String, PropertyValue>;

/// A Pulumi value.
#[derive(Clone, Default, PartialEq)]
pub enum PropertyValue {
    /// Null.
    #[default]
    Null,
    /// A bool.
    Bool(bool),
    /// A double, Pulumi's only kind of number.
    Number(f64),
    /// A string.
    String(String),
    /// A string that is not valid UTF-8.
    Bytes(Vec<u8>),
    /// An array.
    Array(Vec<PropertyValue>),
    /// An object or map.
    Object(PropertyMap),
    /// A value that must not be shown and is stored encrypted.
    Secret(Box<PropertyValue>),
    /// An unknown value.
    Unknown,
    /// A value with its dependencies.
    Output(Output),
    /// A string, file or remote asset.
    Asset(Asset),
    /// A collection of assets.
    Archive(Archive),
    /// A reference to another resource.
    Resource(ResourceReference),
}

/// A value with its dependencies.
#[derive(Clone, Default, PartialEq)]
pub struct Output {
    /// The value, or `None` if it is unknown.
    pub value: Option<Box<PropertyValue>>,
    /// Whether the value is a secret.
    pub secret: bool,
    /// The URNs of the resources that the value depends on.
    pub dependencies: Vec<String>,
}

/// A string, file or remote asset. If only the hash is set, the engine holds the content.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Asset {
    /// SHA-256 of the content in hexadecimal digits.
    pub hash: Option<String>,
    /// The source of the content.
    pub content: Option<AssetContent>,
}

/// The source of an asset's content.
#[derive(Clone, PartialEq)]
pub enum AssetContent {
    /// An inline string.
    Text(String),
    /// A file path.
    Path(String),
    /// A URL.
    Uri(String),
}

/// A collection of assets. If only the hash is set, the engine holds the content.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Archive {
    /// SHA-256 of the content in hexadecimal digits.
    pub hash: Option<String>,
    /// The source of the content.
    pub content: Option<ArchiveContent>,
}

/// The source of an archive's content.
#[derive(Clone, Debug, PartialEq)]
pub enum ArchiveContent {
    /// Assets and archives by name.
    Assets(PropertyMap),
    /// The path of an archive file or a directory.
    Path(String),
    /// A URL.
    Uri(String),
}

/// A reference to another resource.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ResourceReference {
    /// The URN of the referenced resource.
    pub urn: String,
    /// The resource's ID, or `None` for a component.
    pub id: Option<ResourceReferenceId>,
    /// The version of the resource's package.
    pub package_version: String,
}

/// The id of a referenced resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResourceReferenceId {
    /// The resource does not exist yet.
    Unknown,
    /// The ID of an existing resource.
    Known(String),
}

impl PropertyValue {
    /// Wraps the value as a secret, unless it already is one.
    #[must_use]
    pub fn into_secret(self) -> Self {
        match self {
            Self::Secret(_) => self,
            other => Self::Secret(Box::new(other)),
        }
    }

    /// Returns the value inside secret and output wrappers; [`PropertyValue::Unknown`] for an output without a value.
    #[must_use]
    pub fn plain(&self) -> &Self {
        match self {
            Self::Secret(inner) => inner.plain(),
            Self::Output(Output { value: Some(inner), .. }) => inner.plain(),
            Self::Output(Output { value: None, .. }) => &Self::Unknown,
            other => other,
        }
    }

    /// Returns `true` if the value itself, not only a part of it, is a secret.
    #[must_use]
    pub fn is_secret(&self) -> bool {
        match self {
            Self::Secret(_) => true,
            Self::Output(output) => output.secret || output.value.as_deref().is_some_and(Self::is_secret),
            _ => false,
        }
    }

    /// Returns `true` if the value or any part of it is a secret.
    #[must_use]
    pub fn contains_secret(&self) -> bool {
        self.is_secret() || self.children().any(Self::contains_secret)
    }

    /// Returns `true` if the value is or contains an unknown.
    #[must_use]
    pub fn contains_unknown(&self) -> bool {
        match self {
            Self::Unknown => true,
            Self::Output(output) => output.value.as_deref().is_none_or(Self::contains_unknown),
            other => other.children().any(Self::contains_unknown),
        }
    }

    /// Returns the nesting depth, counting objects, arrays, secrets and other wrappers.
    #[must_use]
    pub fn nesting(&self) -> usize {
        match self.children().map(Self::nesting).max() {
            Some(deepest) => deepest + 1,
            None if matches!(self, Self::Array(_) | Self::Object(_)) => 1,
            None => 0,
        }
    }

    /// Returns `true` if the value is null, ignoring secret and output wrappers.
    #[must_use]
    pub fn is_null(&self) -> bool {
        matches!(self.plain(), Self::Null)
    }

    /// Removes all secret wrappers, for comparisons.
    #[must_use]
    pub fn without_secrets(&self) -> Self {
        match self {
            Self::Secret(inner) => inner.without_secrets(),
            Self::Output(Output { value: Some(inner), .. }) => inner.without_secrets(),
            Self::Output(Output { value: None, .. }) => Self::Unknown,
            Self::Array(items) => Self::Array(items.iter().map(Self::without_secrets).collect()),
            Self::Object(entries) => {
                Self::Object(entries.iter().map(|(key, value)| (key.clone(), value.without_secrets())).collect())
            }
            other => other.clone(),
        }
    }

    /// Returns the name of this kind of value in messages.
    #[must_use]
    pub(crate) fn kind_name(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "a boolean",
            Self::Number(_) => "a number",
            Self::String(_) => "a string",
            Self::Bytes(_) => "a non-UTF-8 string",
            Self::Array(_) => "an array",
            Self::Object(_) => "an object",
            Self::Secret(inner) => inner.kind_name(),
            Self::Unknown => "an unknown value",
            Self::Output(Output { value: Some(inner), .. }) => inner.kind_name(),
            Self::Output(_) => "an unknown value",
            Self::Asset(_) => "an asset",
            Self::Archive(_) => "an archive",
            Self::Resource(_) => "a resource",
        }
    }

    pub(crate) fn children(&self) -> Box<dyn Iterator<Item = &Self> + '_> {
        match self {
            Self::Array(items) => Box::new(items.iter()),
            Self::Object(entries) => Box::new(entries.values()),
            Self::Secret(inner) => Box::new(std::iter::once(&**inner)),
            Self::Output(Output { value: Some(inner), .. }) => Box::new(std::iter::once(&**inner)),
            Self::Archive(Archive { content: Some(ArchiveContent::Assets(assets)), .. }) => Box::new(assets.values()),
            _ => Box::new(std::iter::empty()),
        }
    }
}

/// Builds a path while an error propagates, so that successful conversions allocate no paths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ErrorPath(Vec<PropertyStep>);

impl ErrorPath {
    pub(crate) fn prepend_key(mut self, name: &str) -> Self {
        self.0.push(PropertyStep::Name(name.into()));
        self
    }

    pub(crate) fn prepend_index(mut self, index: usize) -> Self {
        self.0.push(PropertyStep::Index(index));
        self
    }

    /// Returns the path from the root value.
    pub(crate) fn to_path(&self) -> PropertyPath {
        self.0.iter().rev().cloned().collect()
    }
}

impl From<&str> for PropertyValue {
    fn from(text: &str) -> Self {
        Self::String(text.to_owned())
    }
}

impl std::fmt::Debug for PropertyValue {
    /// Redacts secrets, so the output is safe for logs and test failures.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Number(value) => write!(f, "{value}"),
            Self::String(text) => write!(f, "{text:?}"),
            Self::Bytes(bytes) => write!(f, "({} bytes)", bytes.len()),
            Self::Array(items) => f.debug_list().entries(items).finish(),
            Self::Object(entries) => f.debug_map().entries(entries).finish(),
            Self::Secret(_) => f.write_str("[secret]"),
            Self::Unknown => f.write_str("[unknown]"),
            Self::Output(output) if output.secret => f.write_str("[secret]"),
            Self::Output(Output { value: Some(inner), .. }) => inner.fmt(f),
            Self::Output(_) => f.write_str("[unknown]"),
            Self::Asset(asset) => asset.fmt(f),
            Self::Archive(archive) => archive.fmt(f),
            Self::Resource(reference) => reference.fmt(f),
        }
    }
}

impl std::fmt::Debug for AssetContent {
    /// A text asset may be long and private: only its length is shown.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Text(text) => write!(f, "Text({} bytes)", text.len()),
            Self::Path(path) => write!(f, "Path({path:?})"),
            Self::Uri(uri) => write!(f, "Uri({uri:?})"),
        }
    }
}

/// Collects the strings and numbers in secrets, at any depth.
pub(crate) fn collect_secrets(value: &PropertyValue, inside_secret: bool, secrets: &mut Secrets) {
    let secret = inside_secret || value.is_secret();
    match value.plain() {
        PropertyValue::String(text) if secret => secrets.add_text(text),
        PropertyValue::Number(number) if secret => secrets.add_text(&number.to_string()),
        plain => {
            for child in plain.children() {
                collect_secrets(child, secret, secrets);
            }
        }
    }
}
