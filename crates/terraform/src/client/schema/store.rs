//! The format of a schema cache entry.
//!
//! An entry consists of [`MAGIC`], the protocol (32 bits), the length of the GetProviderSchema response (64 bits), that
//! response, the GetResourceIdentitySchemas response, and a CRC-32 of the store's key and all preceding bytes.
//! Integers are big-endian.
//!
//! An entry is read and verified as a whole, so later changes to the file cannot affect a run.

use std::fs::File;
use std::io::Read as _;

use bytes::{Buf as _, Bytes};
use denobridge_core::schema::SchemaCatalog;
use flate2::Crc;

use super::{SchemaResponses, index};

/// Identifies the format and its version.
const MAGIC: &[u8] = b"denobridge-schema-1";

/// Stores the schema of one provider executable between runs.
///
/// The store must guarantee that the entry belongs to that executable. The client defines the content, verifies it and
/// replaces a corrupt entry. The methods may block, and they ignore errors, because a run does not need the entry.
pub trait SchemaStore: Send + Sync {
    /// Identifies the executable. An entry that was saved with another key is rejected.
    fn key(&self) -> &str;

    /// Opens the entry, if it exists.
    fn open(&self) -> Option<File>;

    /// Atomically replaces the entry with the concatenation of `parts`.
    fn save(&self, parts: &[&[u8]]);

    /// Removes the entry, which is corrupt.
    fn discard(&self);
}

pub(super) fn save(store: &dyn SchemaStore, responses: &SchemaResponses) {
    let SchemaResponses { protocol, schema, identities } = responses;

    let schema_len = schema.len() as u64;
    let header = [MAGIC, &protocol.to_be_bytes(), &schema_len.to_be_bytes()].concat();
    let checksum = checksum(&[store.key().as_bytes(), &header, schema, identities]);

    store.save(&[&header, schema, identities, &checksum]);
}

/// Returns the stored schema, unless the entry is missing, corrupt or for another protocol.
pub(super) fn load(store: &dyn SchemaStore, protocol: u32) -> Option<SchemaCatalog> {
    let mut entry = Vec::new();
    store.open()?.read_to_end(&mut entry).ok()?;

    if let Some(responses) = parse(store.key(), &entry.into())
        && responses.protocol == protocol
        && let Ok(catalog) = index::build_catalog(&responses)
    {
        return Some(catalog);
    }

    store.discard();
    None
}

fn parse(key: &str, entry: &Bytes) -> Option<SchemaResponses> {
    let (content, stored_checksum) = entry.split_last_chunk()?;
    if checksum(&[key.as_bytes(), content]) != *stored_checksum {
        return None;
    }

    let mut rest = content.strip_prefix(MAGIC)?;
    let protocol = rest.try_get_u32().ok()?;
    let length = usize::try_from(rest.try_get_u64().ok()?).ok()?;

    let (schema, identities) = rest.split_at_checked(length)?;
    Some(SchemaResponses { protocol, schema: entry.slice_ref(schema), identities: entry.slice_ref(identities) })
}

fn checksum(parts: &[&[u8]]) -> [u8; 4] {
    let mut crc = Crc::new();
    for part in parts {
        crc.update(part);
    }
    crc.sum().to_be_bytes()
}
