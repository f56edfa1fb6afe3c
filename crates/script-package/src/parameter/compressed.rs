//! Serializes a value as compressed JSON in Base64.
//!
//! A parameter is stored in every program's dependencies and in every provider's state, so its size matters.

use std::io::{Read as _, Write as _};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::ZlibDecoder;
use flate2::write::ZlibEncoder;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The maximum decompressed size in bytes, enough for thousands of components.
const MAX_BYTES: u64 = 32 << 20;

/// A value that is stored compressed.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Compressed<T>(pub T);

impl<T: Serialize> Serialize for Compressed<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::to_vec(&self.0).map_err(serde::ser::Error::custom)?;

        let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(&json).map_err(serde::ser::Error::custom)?;
        let compressed = encoder.finish().map_err(serde::ser::Error::custom)?;

        STANDARD.encode(compressed).serialize(serializer)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Compressed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let compressed = STANDARD.decode(text).map_err(serde::de::Error::custom)?;

        let reader = ZlibDecoder::new(compressed.as_slice()).take(MAX_BYTES);
        serde_json::from_reader(reader).map(Self).map_err(serde::de::Error::custom)
    }
}
