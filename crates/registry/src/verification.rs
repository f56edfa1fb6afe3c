//! Verifies a registry archive before it is unpacked.
//!
//! 1. The checksum file lists the archive with the checksum in the registry's metadata.
//! 2. One of the provider's published keys signed the checksum file.
//! 3. The downloaded archive has that checksum.
//!
//! As in OpenTofu, the second rule has two exceptions:
//!
//! - OpenTofu's own registry may publish no key, because some of its authors have none, unless
//!   `OPENTOFU_ENFORCE_GPG_VALIDATION` is `true`.
//! - An expired key or signature is only a warning, unless `OPENTOFU_ENFORCE_GPG_EXPIRATION` is `true`. A revoked key
//!   is always an error.

use std::time::SystemTime;

use denobridge_core::hinted::Hinted;

use crate::address::{DEFAULT_HOST, ProviderAddress};
use crate::environment::Environment;
use crate::hashes::{Checksum, PackageHash};
use crate::signature::{self, KeyError, Outcome};

/// The environment variable that, if set to `true`, makes an unsigned provider an error.
pub(crate) const ENFORCE_VALIDATION: &str = "OPENTOFU_ENFORCE_GPG_VALIDATION";
/// The environment variable that, if set to `true`, makes an expired key or signature an error.
pub(crate) const ENFORCE_EXPIRATION: &str = "OPENTOFU_ENFORCE_GPG_EXPIRATION";

/// The environment variable that, if set to `true` or `1`, allows SHA-1 signatures.
pub(crate) const ALLOW_SHA1: &str = "DENOBRIDGE_PROVIDER_ALLOW_SHA1";

/// The exceptions to signature verification that the environment allows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SignaturePolicy {
    pub(crate) unsigned_from_default_registry: bool,
    pub(crate) expired: bool,
    pub(crate) sha1: bool,
}

impl SignaturePolicy {
    pub(crate) fn from_environment(environment: &Environment) -> Self {
        let enforced = |name| environment.variable(name) == Some("true");
        Self {
            unsigned_from_default_registry: !enforced(ENFORCE_VALIDATION),
            expired: !enforced(ENFORCE_EXPIRATION),
            sha1: matches!(environment.variable(ALLOW_SHA1), Some("1" | "true")),
        }
    }

    /// Returns `true` if the provider may be installed without a signature when its registry publishes no key.
    pub(crate) fn allows_unsigned(self, address: &ProviderAddress) -> bool {
        self.unsigned_from_default_registry && address.hostname == DEFAULT_HOST
    }
}

/// A registry's metadata for an archive.
pub(crate) struct ArchiveMetadata<'a> {
    pub(crate) address: &'a ProviderAddress,
    /// The archive's name in the checksum file.
    pub(crate) filename: &'a str,
    /// The published checksum.
    pub(crate) checksum: Checksum,
    /// The contents of the checksum file.
    pub(crate) list: &'a [u8],
    /// The signature of the checksum file. It is not fetched if there are no keys.
    pub(crate) signature: &'a [u8],
    /// The ASCII-armored signing keys.
    pub(crate) keys: &'a [String],
}

/// The result of a successful verification.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct VerifiedChecksums {
    /// The archive hashes for all platforms, from the checksum file.
    pub(crate) hashes: Vec<PackageHash>,
    /// Warnings for the user.
    pub(crate) warnings: Vec<String>,
}

/// Why an archive is not trusted.
#[derive(Debug, thiserror::Error)]
pub enum VerificationError {
    /// The checksum file does not list the archive.
    #[error("the checksum file does not list {filename}")]
    NotListed {
        /// The archive's file name.
        filename: String,
    },
    /// The checksum file contradicts the registry's metadata.
    #[error("the checksum file lists {listed} for {filename}, but the registry reports {announced}")]
    ListedDifferently {
        /// The archive's file name.
        filename: String,
        /// The entry in the checksum file.
        listed: String,
        /// The published checksum.
        announced: Checksum,
    },
    /// A signature is required, but no key is published.
    #[error("the registry did not provide a signing key")]
    NoKeys,
    /// No published key signed the checksum file.
    #[error("the checksum file is not signed by any of the registry's keys ({})", keys.join(", "))]
    UnknownSigner {
        /// The IDs of the published keys.
        keys: Vec<String>,
    },
    /// The signature or its key has expired, and `OPENTOFU_ENFORCE_GPG_EXPIRATION` makes that an error.
    #[error("{what}, and {ENFORCE_EXPIRATION} is true")]
    Expired {
        /// Describes the expired key or signature.
        what: String,
    },
    /// A key or a signature cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The archive does not match its published checksum.
    #[error("checksum mismatch: expected {expected}, found {found}")]
    WrongArchive {
        /// The computed checksum.
        found: PackageHash,
        /// The published checksum.
        expected: String,
    },
}

impl VerificationError {
    pub(crate) fn hint(&self) -> String {
        match self {
            Self::NoKeys => format!(
                "ask the registry's operator to publish the signing key, or install the provider from a \
                 `filesystem_mirror`. Only {DEFAULT_HOST} may serve unsigned providers, and only if \
                 {ENFORCE_VALIDATION} is not true."
            ),
            Self::Expired { .. } => {
                format!("ask the author for a new key, or unset {ENFORCE_EXPIRATION} to continue with a warning")
            }
            Self::Key(error) if error.is_sha1() => {
                format!("ask the author to sign with SHA-256, or set {ALLOW_SHA1}=true to accept SHA-1 signatures")
            }
            Self::Key(error) if error.is_unsupported() => {
                "download and verify the provider with `terraform providers mirror`, and use that folder as a \
                 `filesystem_mirror`"
                    .into()
            }
            Self::WrongArchive { .. } => {
                "retry the download; if the mismatch persists, the package may have been tampered with".into()
            }
            _ => "the package may have been tampered with; contact the registry's operator, or select another \
                 version"
                .into(),
        }
    }
}

/// Verifies the registry's metadata before the archive is downloaded.
pub(crate) fn verify(
    metadata: &ArchiveMetadata<'_>,
    policy: SignaturePolicy,
    now: SystemTime,
) -> Result<VerifiedChecksums, VerificationError> {
    verify_checksum_entry(metadata)?;
    let warnings = check_signature(metadata, policy, now)?;
    Ok(VerifiedChecksums { hashes: archive_hashes(metadata.list), warnings })
}

fn verify_checksum_entry(metadata: &ArchiveMetadata<'_>) -> Result<(), VerificationError> {
    let filename = metadata.filename.to_owned();
    let Some((listed, _)) = parse_checksum_list(metadata.list).find(|(_, name)| *name == metadata.filename) else {
        return Err(VerificationError::NotListed { filename });
    };

    if Checksum::parse(listed) == Some(metadata.checksum) {
        return Ok(());
    }

    Err(VerificationError::ListedDifferently { filename, listed: listed.to_owned(), announced: metadata.checksum })
}

fn check_signature(
    metadata: &ArchiveMetadata<'_>,
    policy: SignaturePolicy,
    now: SystemTime,
) -> Result<Vec<String>, VerificationError> {
    let name = metadata.address.for_display();
    if metadata.keys.is_empty() {
        if !policy.allows_unsigned(metadata.address) {
            return Err(VerificationError::NoKeys);
        }
        return Ok(vec![format!(
            "{name} is not signed: {DEFAULT_HOST} has no signing key for it, so only its checksum was verified"
        )]);
    }

    let mut expired = None;
    let mut other_signers = Vec::new();
    for key in metadata.keys {
        // Try without SHA-1 first, so that the warning only appears if the signature needs it.
        let check = |allows_sha1| signature::check(metadata.list, metadata.signature, key, now, allows_sha1);
        let mut warnings = Vec::new();
        let outcome = match check(false) {
            Err(error) if error.is_sha1() && policy.sha1 => {
                warnings.push(format!("accepting the insecure SHA-1 signature of {name} because {ALLOW_SHA1} is set"));
                check(true)?
            }
            outcome => outcome?,
        };

        match outcome {
            Outcome::Valid => return Ok(warnings),
            Outcome::Expired(reason) => expired = expired.or(Some((reason, warnings))),
            Outcome::OtherSigner(ids) => other_signers.extend(ids),
        }
    }

    // No key gave a valid signature. Accept an expired one with a warning, unless the policy forbids that.
    let Some((reason, mut warnings)) = expired else {
        return Err(VerificationError::UnknownSigner { keys: other_signers });
    };
    if !policy.expired {
        return Err(VerificationError::Expired { what: reason });
    }

    warnings.push(
        Hinted::new(format!("{name} is signed, but {reason}"))
            .or_hint(format!("set {ENFORCE_EXPIRATION}=true to make this an error"))
            .to_string(),
    );
    Ok(warnings)
}

/// Parses `CHECKSUM NAME` lines. `sha256sum` marks binary files with an asterisk.
fn parse_checksum_list(list: &[u8]) -> impl Iterator<Item = (&str, &str)> {
    let text = std::str::from_utf8(list).unwrap_or_default();
    text.lines().filter_map(|line| {
        let mut words = line.split_ascii_whitespace();
        let checksum = words.next()?;
        let name = words.next()?;
        Some((checksum, name.strip_prefix('*').unwrap_or(name)))
    })
}

/// Returns all hashes in the list. Extra entries, such as a manifest, are harmless because they match no archive.
fn archive_hashes(list: &[u8]) -> Vec<PackageHash> {
    parse_checksum_list(list).filter_map(|(checksum, _)| Checksum::parse(checksum)).map(PackageHash::Archive).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const STRICT: SignaturePolicy =
        SignaturePolicy { unsigned_from_default_registry: false, expired: false, sha1: false };
    const LENIENT: SignaturePolicy =
        SignaturePolicy { unsigned_from_default_registry: true, expired: true, sha1: false };

    fn verify_unsigned(address: &str, policy: SignaturePolicy, list: &str) -> Result<VerifiedChecksums, String> {
        let address = ProviderAddress::parse(address).unwrap();
        let checksum = Checksum::of(b"archive");
        let list = list.replace("SUM", &checksum.to_string()).into_bytes();
        let metadata =
            ArchiveMetadata { address: &address, filename: "a.zip", checksum, list: &list, signature: b"", keys: &[] };
        verify(&metadata, policy, SystemTime::now()).map_err(|error| error.to_string())
    }

    #[test]
    fn allows_unsigned_only_from_default_registry() {
        let list = "SUM  a.zip\n";
        assert!(verify_unsigned("a/b", LENIENT, list).unwrap().warnings[0].starts_with("a/b is not signed"));
        assert!(verify_unsigned("a/b", STRICT, list).is_err());
        assert!(verify_unsigned("other.example/a/b", LENIENT, list).is_err());
        let switch = |value: &str| {
            let set = [(ENFORCE_VALIDATION, value), (ENFORCE_EXPIRATION, value)];
            SignaturePolicy::from_environment(&Environment::new(
                set.map(|(name, value)| (name.to_owned(), value.to_owned())),
                ".",
            ))
        };
        assert!(!switch("true").unsigned_from_default_registry && !switch("true").expired);
        assert!(switch("1").unsigned_from_default_registry && switch("1").expired, "as OpenTofu reads them");
    }

    #[test]
    fn checksum_list_must_include_archive() {
        let other = "0".repeat(64);
        let list = format!("{other} *b.zip\nSUM  a.zip\n");
        assert_eq!(verify_unsigned("a/b", LENIENT, &list).unwrap().hashes.len(), 2);
        let message = |list: &str| verify_unsigned("a/b", LENIENT, list).unwrap_err();
        assert_eq!(message("SUM  b.zip"), "the checksum file does not list a.zip");
        assert_eq!(message(""), "the checksum file does not list a.zip");
        let different = message(&format!("{other}  a.zip"));
        assert!(
            different.starts_with("the checksum file lists 0000")
                && different.ends_with(&Checksum::of(b"archive").to_string())
        );
    }
}
