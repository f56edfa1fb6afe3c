//! Verifies OpenPGP signatures (RFC 9580).
//!
//! The `pgp` crate checks the cryptography. This module checks key usage and expiry:
//!
//! - The signer must be the primary key, or a cross-certified signing subkey.
//! - The latest self-signature determines a key's usage, expiry and revocation.
//! - Document signatures that use SHA-1 or an older hash are rejected, unless the user allows SHA-1. Self-signatures
//!   may use these hashes, because many keys are old and self-signatures are not exposed to collision attacks.

use std::time::{Duration, SystemTime};

use pgp::composed::{Deserializable as _, DetachedSignature, SignedPublicKey, SignedPublicSubKey};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{Signature, SignatureType};
use pgp::types::{EcdsaPublicParams, KeyDetails as _, PublicParams, Tag, Timestamp, VerifyingKey};

const UNSUPPORTED_ALGORITHM: &str = "uses an algorithm or curve that denobridge does not support";

/// The result of checking a signature against a key.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The signature is valid.
    Valid,
    /// The signature matches, but it or the key has expired. The string describes which.
    Expired(String),
    /// Another key signed the document. Contains the IDs of the keys that were tried.
    OtherSigner(Vec<String>),
}

/// Why a key or a signature cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The registry's key is malformed.
    #[error("failed to parse the registry's signing key: {0}")]
    UnreadableKey(String),
    /// The signature is malformed.
    #[error("failed to parse the signature of the checksum file: {0}")]
    UnreadableSignature(String),
    /// The signature does not match the document.
    #[error("the signature from key {key} does not match the checksum file")]
    Mismatch {
        /// The key ID.
        key: String,
    },
    /// The key may not sign documents.
    #[error("the signing key {key} {why}")]
    UnfitKey {
        /// The key ID.
        key: String,
        /// The cause.
        why: &'static str,
    },
    /// The signature uses an algorithm that is broken.
    #[error("the signature uses the insecure hash algorithm {0}")]
    WeakHash(String),
}

impl KeyError {
    /// Returns `true` if the signature could not be checked, because the key's algorithm is unsupported.
    pub(crate) fn is_unsupported(&self) -> bool {
        matches!(self, Self::UnfitKey { why: UNSUPPORTED_ALGORITHM, .. })
    }

    /// Returns `true` if the signature was rejected for using SHA-1.
    pub(crate) fn is_sha1(&self) -> bool {
        matches!(self, Self::WeakHash(hash) if *hash == HashAlgorithm::Sha1.to_string())
    }
}

/// Checks a signature against one armored block of keys.
///
/// # Errors
/// Fails if the input is malformed, or a matching key produced an unacceptable signature.
pub(crate) fn check(
    document: &[u8],
    signature: &[u8],
    key: &str,
    now: SystemTime,
    allows_sha1: bool,
) -> Result<Outcome, KeyError> {
    let (keys, _) = SignedPublicKey::from_string_many(key).map_err(unreadable_key)?;
    let keys: Vec<SignedPublicKey> = keys.collect::<Result<_, _>>().map_err(unreadable_key)?;
    let signatures = parse_signatures(signature)?;

    // One valid signature is enough. An expired signature is only reported if no valid one is found.
    let mut expired = None;
    for key in &keys {
        for signature in &signatures {
            let Some(signer) = Signer::find(key, signature) else { continue };
            match signer.check(document, signature, now, allows_sha1)? {
                Outcome::Valid => return Ok(Outcome::Valid),
                outcome => expired = expired.or(Some(outcome)),
            }
        }
    }
    if let Some(outcome) = expired {
        return Ok(outcome);
    }

    let key_ids = keys.iter().map(|key| format_key_id(&key.primary_key)).collect();
    Ok(Outcome::OtherSigner(key_ids))
}

fn unreadable_key(error: impl ToString) -> KeyError {
    KeyError::UnreadableKey(error.to_string())
}

fn parse_signatures(bytes: &[u8]) -> Result<Vec<Signature>, KeyError> {
    let parse_error = |error: pgp::errors::Error| KeyError::UnreadableSignature(error.to_string());
    let (packets, _) = DetachedSignature::from_reader_many(bytes).map_err(parse_error)?;

    let mut signatures = Vec::new();
    for packet in packets {
        signatures.push(packet.map_err(parse_error)?.signature);
    }

    if signatures.is_empty() {
        return Err(KeyError::UnreadableSignature("no key was found".to_owned()));
    }
    Ok(signatures)
}

fn format_key_id(key: &impl pgp::types::KeyDetails) -> String {
    key.legacy_key_id().to_string().to_uppercase()
}

/// The issuer of a signature and its primary key.
enum Signer<'k> {
    Primary(&'k SignedPublicKey),
    Subkey(&'k SignedPublicKey, &'k SignedPublicSubKey),
}

impl<'k> Signer<'k> {
    fn find(key: &'k SignedPublicKey, signature: &Signature) -> Option<Self> {
        if is_issuer(signature, &key.primary_key) {
            return Some(Self::Primary(key));
        }

        let subkey = key.public_subkeys.iter().find(|subkey| is_issuer(signature, &subkey.key))?;
        Some(Self::Subkey(key, subkey))
    }

    fn check(
        &self,
        document: &[u8],
        signature: &Signature,
        now: SystemTime,
        allows_sha1: bool,
    ) -> Result<Outcome, KeyError> {
        // Weak hashes could allow a forged signature. SHA-1 is the only one that the user can opt in to.
        if let Some(hash @ (HashAlgorithm::Md5 | HashAlgorithm::Sha1 | HashAlgorithm::Ripemd160)) = signature.hash_alg()
            && !(allows_sha1 && hash == HashAlgorithm::Sha1)
        {
            return Err(KeyError::WeakHash(hash.to_string()));
        }
        if !matches!(signature.typ(), Some(SignatureType::Binary | SignatureType::Text)) {
            return Err(KeyError::UnreadableSignature("expected a document signature".to_owned()));
        }

        match self {
            Self::Primary(key) => {
                verify_with_key(&key.primary_key, document, signature)?;

                // The primary key signed the document itself, so it must be authorized for signing.
                let expiry = primary_key_expiry(key, true)?;
                Ok(check_expiry(&key.primary_key, expiry, signature, now))
            }
            Self::Subkey(key, subkey) => {
                verify_with_key(&subkey.key, document, signature)?;

                // The primary key must be valid, but need not be a signing key. The subkey expires no later than it.
                let primary_expiry = primary_key_expiry(key, false)?;
                let subkey_expiry = subkey_expiry(key, subkey)?;
                let earliest = primary_expiry.into_iter().chain(subkey_expiry).min();
                Ok(check_expiry(&subkey.key, earliest, signature, now))
            }
        }
    }
}

/// Returns `true` if the key is the signature's issuer. A signature without an issuer matches any key.
fn is_issuer(signature: &Signature, key: &impl pgp::types::KeyDetails) -> bool {
    let ids = signature.issuer_key_id();
    let fingerprints = signature.issuer_fingerprint();
    if ids.is_empty() && fingerprints.is_empty() {
        return true;
    }

    ids.iter().any(|id| **id == key.legacy_key_id())
        || fingerprints.iter().any(|fingerprint| **fingerprint == key.fingerprint())
}

fn verify_with_key(key: &impl VerifyingKey, document: &[u8], signature: &Signature) -> Result<(), KeyError> {
    signature.verify(key, document).map_err(|error| match error {
        pgp::errors::Error::Unsupported { .. } => unsupported_key(key),
        _ => KeyError::Mismatch { key: format_key_id(key) },
    })
}

fn unsupported_key(key: &impl pgp::types::KeyDetails) -> KeyError {
    KeyError::UnfitKey { key: format_key_id(key), why: UNSUPPORTED_ALGORITHM }
}

/// Validates a primary key against its latest self-signature, and returns its expiry.
fn primary_key_expiry(key: &SignedPublicKey, must_sign: bool) -> Result<Option<SystemTime>, KeyError> {
    let primary = &key.primary_key;
    if matches!(primary.public_params(), PublicParams::ECDSA(EcdsaPublicParams::Unsupported { .. })) {
        return Err(unsupported_key(primary));
    }

    let key_error = |why| KeyError::UnfitKey { key: format_key_id(primary), why };
    if key.details.revocation_signatures.iter().any(|revocation| revocation.verify_key(primary).is_ok()) {
        return Err(key_error("was revoked"));
    }

    // A self-signature is either made directly on the key, or certifies one of the key's user IDs.
    let direct = key.details.direct_signatures.iter().filter(|signature| signature.verify_key(primary).is_ok());
    let certifications = key.details.users.iter().flat_map(|user| {
        user.signatures
            .iter()
            .filter(|signature| signature.is_certification())
            .filter(|signature| signature.verify_certification(primary, Tag::UserId, &user.id).is_ok())
    });
    let Some(latest) = direct.chain(certifications).max_by_key(|signature| signature.created()) else {
        return Err(key_error("has no valid self-signature"));
    };

    if must_sign && !can_sign(latest) {
        return Err(key_error("is not authorized for signing"));
    }
    Ok(expiry_time(primary.created_at(), latest.key_expiration_time()))
}

/// Validates a subkey against its latest binding signature, and returns its expiry.
fn subkey_expiry(key: &SignedPublicKey, subkey: &SignedPublicSubKey) -> Result<Option<SystemTime>, KeyError> {
    let key_error = |why| KeyError::UnfitKey { key: format_key_id(&subkey.key), why };

    let bindings: Vec<_> = subkey
        .signatures
        .iter()
        .filter(|signature| signature.verify_subkey_binding(&key.primary_key, &subkey.key).is_ok())
        .collect();
    if bindings.iter().any(|signature| signature.typ() == Some(SignatureType::SubkeyRevocation)) {
        return Err(key_error("was revoked"));
    }

    let Some(latest) = bindings.into_iter().max_by_key(|signature| signature.created()) else {
        return Err(key_error("is not bound to the published primary key"));
    };

    // A signing subkey must sign its primary key in return, so that nobody can claim another person's subkey.
    let is_cross_certified = latest
        .embedded_signature()
        .is_some_and(|signature| signature.verify_primary_key_binding(&subkey.key, &key.primary_key).is_ok());
    if !latest.key_flags().sign() || !is_cross_certified {
        return Err(key_error("is not authorized for signing"));
    }
    Ok(expiry_time(subkey.key.created_at(), latest.key_expiration_time()))
}

/// Returns `true` if a self-signature allows signing. Old primary keys have no key flags, and allow any use.
fn can_sign(signature: &Signature) -> bool {
    let flags = signature.key_flags();
    flags == pgp::packet::KeyFlags::default() || flags.sign()
}

fn expiry_time(start: Timestamp, lifetime: Option<pgp::types::ExpirationDuration>) -> Option<SystemTime> {
    let seconds = u64::from(lifetime?.as_secs()?);
    SystemTime::from(start).checked_add(Duration::from_secs(seconds))
}

fn check_expiry(
    key: &impl pgp::types::KeyDetails,
    key_expiry: Option<SystemTime>,
    signature: &Signature,
    now: SystemTime,
) -> Outcome {
    let key_id = format_key_id(key);
    if key_expiry.is_some_and(|expiry| expiry <= now) {
        return Outcome::Expired(format!("the key {key_id} has expired"));
    }

    let Some(created) = signature.created() else { return Outcome::Valid };

    let signature_expiry = expiry_time(created, signature.signature_expiration_time());
    if signature_expiry.is_some_and(|expiry| expiry <= now) {
        return Outcome::Expired(format!("the signature from key {key_id} has expired"));
    }
    if SystemTime::from(created) > now + MAX_CLOCK_SKEW {
        return Outcome::Expired(format!("the signature from key {key_id} is dated in the future"));
    }

    Outcome::Valid
}

/// How far the signer's clock may be ahead.
const MAX_CLOCK_SKEW: Duration = Duration::from_secs(24 * 60 * 60);

#[cfg(test)]
mod tests {
    //! Keys and signatures that GnuPG 2.2.40 made; `extended` is `expired` after `--quick-set-expire 0`, with both
    //! statements about its end in it. The secret keys are gone.

    use super::*;

    const DOCUMENT: &[u8] = include_bytes!("signature/testdata/document");

    macro_rules! checked {
        ($signature:literal by $key:literal) => {
            checked!($signature of DOCUMENT by $key)
        };
        ($signature:literal of $document:ident by $key:literal) => {{
            let signature = include_bytes!(concat!("signature/testdata/", $signature, ".sig"));
            let key = include_str!(concat!("signature/testdata/", $key, ".asc"));
            match check($document, signature, key, SystemTime::now(), false) {
                Ok(Outcome::Valid) => "valid".to_owned(),
                Ok(Outcome::Expired(what)) => what,
                Ok(Outcome::OtherSigner(ids)) => format!("none of {}", ids.join(", ")),
                Err(error) => error.to_string(),
            }
        }};
    }

    #[test]
    fn verification_matches_gnupg() {
        const OTHER_DOCUMENT: &[u8] = b"another document";
        let outcomes = [
            ("a primary key", checked!("primary" by "primary")),
            ("armored", checked!("armored" by "primary")),
            ("a subkey", checked!("subkey" by "subkey")),
            ("an expired key", checked!("expired" by "expired")),
            ("the same, extended", checked!("expired" by "extended")),
            ("an expired signature", checked!("expired-signature" by "extended")),
            ("a revoked key", checked!("revoked" by "revoked")),
            ("SHA-1", checked!("sha1" by "primary")),
            ("another key", checked!("primary" by "subkey")),
            ("another document", checked!("primary" of OTHER_DOCUMENT by "primary")),
        ];
        let text: Vec<_> = outcomes.iter().map(|(name, outcome)| format!("{name}: {outcome}")).collect();
        insta::assert_snapshot!(text.join("\n"), @"
        a primary key: valid
        armored: valid
        a subkey: valid
        an expired key: the key 5E0CBCC67091A237 has expired
        the same, extended: valid
        an expired signature: the signature from key 5E0CBCC67091A237 has expired
        a revoked key: the signing key CB6AE4DAA8642227 was revoked
        SHA-1: the signature uses the insecure hash algorithm SHA1
        another key: none of 86A9BC8D97CEA46D
        another document: the signature from key D80D233C07ACBA2F does not match the checksum file
        ");
    }

    #[test]
    fn accepts_brainpool_key() {
        assert_eq!(checked!("brainpool" by "brainpool"), "valid");
    }

    #[test]
    fn rejects_malformed_keys_and_signatures() {
        let key = include_str!("signature/testdata/primary.asc");
        let signature = include_bytes!("signature/testdata/primary.sig");
        let messages = [
            check(DOCUMENT, signature, "", SystemTime::now(), false),
            check(DOCUMENT, signature, &key[..key.len() / 2], SystemTime::now(), false),
            check(DOCUMENT, b"", key, SystemTime::now(), false),
            check(DOCUMENT, &signature[..100], key, SystemTime::now(), false),
        ]
        .map(|outcome| outcome.unwrap_err().to_string());
        insta::assert_snapshot!(messages.join("\n"), @"
        failed to parse the registry's signing key: not enough bytes in buffer: armor header
        failed to parse the registry's signing key: IO error: not enough bytes in buffer: armor footer
        failed to parse the signature of the checksum file: empty input
        failed to parse the signature of the checksum file: IO error: PacketBodyReader errored
        ");
    }
}
