//! Stores resources in Pulumi state as outputs, plus metadata records for the details that outputs cannot represent.
//! Each of the [`Conventions`] has a format:
//!
//! | Format | Used by | Records |
//! |---|---|---|
//! | [`own`] | scripts and framework providers | `__meta`, `__sensitive_meta` |
//! | `go_bridge` | bridged providers, under denobridge or the Go bridge | `__meta`, `__pulumi_raw_state_delta` |
//!
//! Both are read back as Terraform state JSON, because only the provider can interpret state from an older schema.

pub(crate) mod attempted_secrets;
pub(crate) mod go_bridge;
pub(crate) mod kept_changes;
pub(crate) mod moved_secrets;
mod names;
pub(crate) mod older;
pub(crate) mod outline;
pub mod own;
mod raw;
mod secrets;
mod status;
pub(crate) mod unconfirmed_inputs;

use bytes::Bytes;
use denobridge_core::cty::{Value, json};
use denobridge_core::hinted::HintLine;
use denobridge_core::mask::Secrets;
use denobridge_sdk_gen::ObjectNames;
use serde_json::{Map, Value as Json};
use thiserror::Error;

use self::secrets::StateSecrets;
pub(crate) use self::status::{AttemptedChanges, ResourceStatus};
use crate::Conventions;
use crate::property_value::{PropertyMap, PropertyValue, wire};
use crate::translate::{TranslateError, outputs};

/// The output that holds the schema version, private data and format-specific fields as a JSON string. The engine hides
/// names with two leading underscores.
pub const META: &str = "__meta";

/// Metadata stored with a resource's state.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StateMetadata {
    /// Version of the schema that the state was written with.
    pub schema_version: i64,
    /// The provider's private data.
    pub private: Bytes,
    /// The private data may reveal a secret that is not in the state itself.
    pub private_is_secret: bool,
    /// The resource identity, if any.
    pub identity: Option<StoredIdentity>,
}

/// A stored resource identity.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredIdentity {
    /// The identity schema version at the time of writing.
    pub schema_version: i64,
    /// The identity, keyed by Terraform names.
    pub raw: Json,
}

/// An error reading stored outputs.
#[derive(Clone, Debug, Error, PartialEq)]
pub enum StateError {
    /// The metadata record is malformed.
    #[error(
        "invalid `{META}` output in the stored state: {0}\n{hint}",
        hint = HintLine("check the state for manual edits")
    )]
    Meta(&'static str),
    /// A newer version of denobridge wrote the record.
    #[error(
        "the stored state was written by a newer version of the plugin (format {found}; this version supports up to \
         {known})\n{hint}",
        hint = HintLine("upgrade the plugin to the version that wrote the state, or later")
    )]
    NewerForm {
        /// The stored format version.
        found: u64,
        /// The latest supported format version.
        known: u64,
    },
    /// The raw state delta does not match the outputs.
    #[error(transparent)]
    Delta(#[from] go_bridge::DeltaError),
    /// An output does not match the schema.
    #[error("output `{}` in the stored state does not match the resource schema: {}", .0.path(), .0.problem)]
    Output(TranslateError),
    /// The state does not match the current schema or cannot be represented in JSON.
    #[error("the stored state does not match the resource schema: {0}")]
    Raw(#[from] json::JsonError),
}

/// A decoded stored state.
#[derive(Clone, Debug)]
pub struct DecodedState {
    /// The Terraform state JSON, in the schema version that wrote it.
    pub raw: Bytes,
    /// A best-effort conversion of the outputs using the current schema, including secret marks.
    pub value: Value,
    /// The stored metadata.
    pub kept: StateMetadata,
    /// Outputs that the current schema cannot read, which only matter if the schema has not changed since.
    pub problems: Vec<TranslateError>,
}

/// An encoded state.
#[derive(Clone, Debug)]
pub struct EncodedState {
    /// The outputs, including the metadata records.
    pub outputs: PropertyMap,
    /// Outputs omitted because they exceed [`wire::MAX_NESTING`] levels.
    pub left_out: Vec<String>,
}

/// Encodes a state as Pulumi outputs and metadata records.
///
/// Metadata that contains one of the provider's secret `settings` is encrypted.
pub(crate) fn write(
    conventions: Conventions,
    value: &Value,
    names: &ObjectNames,
    metadata: &StateMetadata,
    settings: &Secrets,
) -> EncodedState {
    let mut outputs = outputs::for_programs(outputs::root(value, names));

    let mut left_out = Vec::new();
    outputs.retain(|name, property| {
        let is_too_deep = property.nesting() > wire::MAX_NESTING;
        if is_too_deep {
            left_out.push(name.clone());
        }
        !is_too_deep
    });

    let secrets = StateSecrets::new(&outputs, settings);
    let records = match conventions {
        Conventions::Own => own::encode_metadata(value, &outputs, names, metadata, &secrets),
        Conventions::GoBridge => go_bridge::encode_metadata(value, &outputs, names, metadata, &secrets),
    };
    outputs.extend(records);

    EncodedState { outputs, left_out }
}

/// Preserves the stored order of sets whose elements are unchanged, so that a refresh shows no spurious diff.
pub(crate) fn keep_order(
    conventions: Conventions,
    outputs: &mut PropertyMap,
    stored: &PropertyMap,
    names: &ObjectNames,
) {
    // The native format always uses canonical order, and its records depend on that.
    if conventions == Conventions::GoBridge {
        go_bridge::set_order::preserve_set_order(outputs, stored, names);
    }
}

/// Decodes a state from stored Pulumi outputs.
///
/// # Errors
/// See [`StateError`].
pub fn read(
    conventions: Conventions,
    properties: &PropertyMap,
    names: &ObjectNames,
) -> Result<DecodedState, StateError> {
    match conventions {
        Conventions::Own => own::read(properties, names),
        Conventions::GoBridge => go_bridge::read(properties, names),
    }
}

/// Returns `true` if the properties contain a metadata record, which shows that [`write()`] produced them rather than
/// a program. State in the Go bridge's format may have no record, and is then not recognized.
#[must_use]
pub(crate) fn is_ours(properties: &PropertyMap) -> bool {
    properties.contains_key(META) || properties.contains_key(go_bridge::DELTA)
}

/// Parses a record's JSON string. Returns `None` if the record is absent.
pub(crate) fn parse_metadata(properties: &PropertyMap, name: &str) -> Result<Option<Map<String, Json>>, StateError> {
    match properties.get(name).map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => Ok(None),
        Some(PropertyValue::String(text)) => match denobridge_core::cty::json::parse(text.as_bytes()) {
            Ok(Json::Object(record)) => Ok(Some(record)),
            _ => Err(StateError::Meta("expected a JSON object")),
        },
        Some(_) => Err(StateError::Meta("expected a string")),
    }
}

/// Returns `true` if the [`META`] record is encrypted.
fn is_meta_secret(properties: &PropertyMap) -> bool {
    properties.get(META).is_some_and(PropertyValue::is_secret)
}

/// Sets a field of the [`META`] record. An encrypted record stays encrypted.
pub(crate) fn set_meta_field(outputs: &mut PropertyMap, field: &str, value: Json) -> Result<(), StateError> {
    let mut meta = parse_metadata(outputs, META)?.unwrap_or_default();
    meta.insert(field.to_owned(), value);

    let record = PropertyValue::String(Json::Object(meta).to_string()).into_secret_if(is_meta_secret(outputs));
    outputs.insert(META.to_owned(), record);
    Ok(())
}
