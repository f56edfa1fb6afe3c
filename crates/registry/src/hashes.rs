//! Hashes of packages, in the two schemes of Terraform's lock files.
//!
//! `zh:` is the hexadecimal SHA-256 of the archive. `h1:` is Go's `dirhash` of the archive's contents: the base64
//! SHA-256 of a listing with one `SHA-256  NAME` line per file, sorted by name.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// A SHA-256 checksum.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Checksum(pub [u8; 32]);

impl Checksum {
    /// Hashes `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self(Sha256::digest(bytes).into())
    }

    /// Reads 64 hexadecimal digits.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut sum = [0; 32];
        hex::decode_to_slice(text, &mut sum).ok()?;
        Some(Self(sum))
    }
}

impl fmt::Display for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl From<Checksum> for String {
    fn from(checksum: Checksum) -> Self {
        checksum.to_string()
    }
}

impl TryFrom<String> for Checksum {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text).ok_or("expected a hexadecimal SHA-256 checksum")
    }
}

/// The hash of a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum PackageHash {
    /// The `zh:` hash of the archive.
    Archive(Checksum),
    /// The `h1:` hash of the files in the package.
    Files(Checksum),
}

impl PackageHash {
    /// Computes the `h1:` hash. Paths use `/` separators on every platform.
    #[must_use]
    pub fn of_files<'a>(files: impl IntoIterator<Item = (&'a str, Checksum)>) -> Self {
        let sorted: BTreeMap<&str, Checksum> = files.into_iter().collect();
        Self::from_entries(sorted.into_iter().map(|(name, checksum)| (name.as_bytes(), checksum)))
    }

    /// Computes the `h1:` hash of `(name, checksum)` entries. Names may repeat and need not be UTF-8.
    pub(crate) fn from_entries<'a>(entries: impl IntoIterator<Item = (&'a [u8], Checksum)>) -> Self {
        let mut sorted: Vec<_> = entries.into_iter().collect();
        sorted.sort();

        let mut listing = Vec::new();
        for (name, checksum) in sorted {
            listing.extend_from_slice(format!("{checksum}  ").as_bytes());
            listing.extend_from_slice(name);
            listing.push(b'\n');
        }

        Self::Files(Checksum::of(&listing))
    }
}

impl fmt::Display for PackageHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Archive(checksum) => write!(f, "zh:{checksum}"),
            Self::Files(checksum) => write!(f, "h1:{}", STANDARD.encode(checksum.0)),
        }
    }
}

/// A hash in an unknown scheme. Registries add schemes over time, so callers usually ignore it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid hash {0:?}: expected a zh: or h1: checksum")]
pub struct UnknownHash(pub String);

impl FromStr for PackageHash {
    type Err = UnknownHash;

    fn from_str(text: &str) -> Result<Self, UnknownHash> {
        let hash = match text.split_once(':') {
            Some(("zh", digits)) => Checksum::parse(digits).map(Self::Archive),
            Some(("h1", encoded)) => decode_base64_checksum(encoded).map(Self::Files),
            _ => None,
        };
        hash.ok_or_else(|| UnknownHash(text.to_owned()))
    }
}

fn decode_base64_checksum(encoded: &str) -> Option<Checksum> {
    let bytes = STANDARD.decode(encoded).ok()?;
    bytes.try_into().ok().map(Checksum)
}

impl From<PackageHash> for String {
    fn from(hash: PackageHash) -> Self {
        hash.to_string()
    }
}

impl TryFrom<String> for PackageHash {
    type Error = UnknownHash;

    fn try_from(text: String) -> Result<Self, UnknownHash> {
        text.parse()
    }
}

/// Parses the hashes that use a known scheme.
pub(crate) fn parse_known_hashes<'a>(texts: impl IntoIterator<Item = &'a String>) -> Vec<PackageHash> {
    texts.into_iter().filter_map(|text| text.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Of no files: what OpenTofu knows as the hash of an empty package.
    const EMPTY_PACKAGE_HASH: &str = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";

    #[test]
    fn content_hash_matches_go() {
        assert_eq!(PackageHash::of_files([]).to_string(), EMPTY_PACKAGE_HASH);
        // printf '%s  a\n%s  b/c\n' $(printf 1 | sha256sum | cut -c-64) $(printf 2 | sha256sum | cut -c-64) | openssl sha256 -binary | base64
        let hash = PackageHash::of_files([("b/c", Checksum::of(b"2")), ("a", Checksum::of(b"1"))]);
        assert_eq!(hash.to_string(), "h1:SBOaa+c1SMmbah9k7hUK+zqB3aurXTM6UdWgrHYogMA=");
    }

    #[test]
    fn parse_and_display_round_trip() {
        let zip = format!("zh:{}", "0a".repeat(32));
        for text in [EMPTY_PACKAGE_HASH, &zip] {
            assert_eq!(text.parse::<PackageHash>().unwrap().to_string(), text);
        }
        for text in ["", "zh:", "zh:zz", "h1:AAAA", "h2:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="] {
            assert!(text.parse::<PackageHash>().is_err(), "{text}");
        }
    }
}
