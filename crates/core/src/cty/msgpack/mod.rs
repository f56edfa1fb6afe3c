//! The type-directed MessagePack encoding that Terraform uses on the wire.
//!
//! `rmp` handles the primitives. The reader checks every length against the remaining input before allocating. Unknown
//! values use extension types.

use bytes::Bytes;
use thiserror::Error;

use super::{Path, Type, Value, json};

mod decode;
mod encode;
mod reader;
mod refinement;
#[cfg(test)]
mod tests;
mod writer;

pub(crate) use decode::decode_valid_attributes;

/// A decoding error.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{}{message}", path_prefix(path))]
pub struct DecodeError {
    /// The attribute path.
    pub path: Path,
    /// The error message. Never includes a value.
    pub message: String,
}

/// An encoding error.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{}{message}", path_prefix(path))]
pub struct EncodeError {
    /// The attribute path.
    pub path: Path,
    /// The error message. Never includes a value.
    pub message: String,
}

/// Formats a path as a message prefix.
pub(super) fn path_prefix(path: &Path) -> String {
    if path.is_root() { String::new() } else { format!("{path}: ") }
}

impl EncodeError {
    /// Wraps a decoding error that occurred during re-encoding.
    #[must_use]
    pub fn from_decode(error: DecodeError) -> Self {
        Self { path: error.path, message: error.message }
    }
}

impl From<json::JsonError> for DecodeError {
    fn from(error: json::JsonError) -> Self {
        Self { path: error.path, message: error.message }
    }
}

/// Decodes a value of type `ty`.
///
/// # Errors
/// Fails if the input is invalid for `ty` or exceeds [`crate::limits`].
pub fn decode(bytes: &[u8], ty: &Type) -> Result<Value, DecodeError> {
    decode::decode(bytes, ty).map_err(|failure| {
        let (path, message) = failure.into_parts();
        DecodeError { path, message }
    })
}

/// Writes a value as type `ty`. Marks are dropped.
///
/// # Errors
/// The value does not conform to the type.
pub fn encode(value: &Value, ty: &Type) -> Result<Bytes, EncodeError> {
    encode::encode(value, ty).map(Bytes::from).map_err(|failure| {
        let (path, message) = failure.into_parts();
        EncodeError { path, message }
    })
}
