//! Verifies the signatures of certificates and of TLS handshakes.
//!
//! rustls's functions for the handshake would parse the certificate with webpki, which rejects some that Go accepts.

use std::ops::Range;

use p256::ecdsa::signature::hazmat::PrehashVerifier as _;
use rsa::{BoxedUint, Pkcs1v15Sign};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{AlgorithmIdentifier, CertificateDer, alg_id};
use rustls::{DigitallySignedStruct, Error, PeerMisbehaved};
use sha2::{Digest as _, Sha256, Sha384, Sha512};
use x509_parser::asn1_rs::Tag;
use x509_parser::oid_registry as oids;
use x509_parser::public_key::PublicKey;
use x509_parser::signature_algorithm::RsaSsaPssParams;
use x509_parser::x509::{AlgorithmIdentifier as ParsedAlgorithm, SubjectPublicKeyInfo};

use crate::certificate::Certificate;
use crate::provider;
use crate::rejection::{Rejection, RejectionReason};

/// The sizes of RSA keys, in bits, that Go accepts and ring does not.
const SHORT_RSA_KEY_BITS: Range<u32> = 1024..2048;

/// Verifies that the owner of `certificate` signed a TLS 1.2 handshake.
///
/// # Errors
/// The signature is invalid, or its scheme was not offered.
pub fn verify_tls12_signature(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let is_tls13 = false;
    verify_handshake(message, certificate, signed, is_tls13)
}

/// Verifies that the owner of `certificate` signed a TLS 1.3 handshake.
///
/// # Errors
/// The signature is invalid, or its scheme was not offered.
pub fn verify_tls13_signature(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let is_tls13 = true;
    verify_handshake(message, certificate, signed, is_tls13)
}

fn verify_handshake(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    is_tls13: bool,
) -> Result<HandshakeSignatureValid, Error> {
    const PKCS1_ALGORITHMS: [AlgorithmIdentifier; 3] =
        [alg_id::RSA_PKCS1_SHA256, alg_id::RSA_PKCS1_SHA384, alg_id::RSA_PKCS1_SHA512];

    let certificate = Certificate::parse(certificate)?;
    let key = CertificateKey::from_certificate(&certificate)?;

    // A scheme can map to several algorithms. rustls lists the one that TLS 1.3 uses first.
    let scheme = provider()
        .signature_verification_algorithms
        .mapping
        .iter()
        .find(|(scheme, _)| *scheme == signed.scheme)
        .and_then(|(_, algorithms)| algorithms.first())
        .ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;

    // TLS 1.3 binds each ECDSA scheme to one curve, and forbids PKCS #1 v1.5.
    let is_valid_for_tls13 =
        scheme.public_key_alg_id() == key.algorithm && !PKCS1_ALGORITHMS.contains(&scheme.signature_alg_id());
    if is_tls13 && !is_valid_for_tls13 {
        return Err(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme.into());
    }

    if key.verify(scheme.signature_alg_id(), message, signed.signature()) {
        Ok(HandshakeSignatureValid::assertion())
    } else {
        Err(certificate.reject(RejectionReason::HandshakeSignature).into())
    }
}

/// Returns whether the key of `issuer` signed `certificate`. Fails if that cannot be verified.
pub(crate) fn is_signed_by(certificate: &Certificate<'_>, issuer: &Certificate<'_>) -> Result<bool, Rejection> {
    let x509 = &certificate.x509;
    let Some(algorithm) = signature_algorithm(&x509.signature_algorithm) else {
        let oid = &x509.signature_algorithm.algorithm;
        let name = match x509_parser::objects::oid2sn(oid, x509_parser::objects::oid_registry()) {
            Ok(name) => name.to_owned(),
            Err(_) => oid.to_string(),
        };
        return Err(certificate.reject(RejectionReason::SignatureAlgorithm(name)));
    };

    let key = CertificateKey::from_certificate(issuer)?;
    Ok(key.verify(algorithm, x509.tbs_certificate.as_ref(), &x509.signature_value.data))
}

fn signature_algorithm(parsed: &ParsedAlgorithm<'_>) -> Option<AlgorithmIdentifier> {
    if parsed.algorithm == oids::OID_PKCS1_RSASSAPSS {
        let parameters = RsaSsaPssParams::try_from(parsed.parameters.as_ref()?).ok()?;
        return pss_algorithm(&parameters);
    }

    let supported = [
        (oids::OID_PKCS1_SHA256WITHRSA, alg_id::RSA_PKCS1_SHA256),
        (oids::OID_PKCS1_SHA384WITHRSA, alg_id::RSA_PKCS1_SHA384),
        (oids::OID_PKCS1_SHA512WITHRSA, alg_id::RSA_PKCS1_SHA512),
        (oids::OID_SIG_ECDSA_WITH_SHA256, alg_id::ECDSA_SHA256),
        (oids::OID_SIG_ECDSA_WITH_SHA384, alg_id::ECDSA_SHA384),
        (oids::OID_SIG_ECDSA_WITH_SHA512, alg_id::ECDSA_SHA512),
        (oids::OID_SIG_ED25519, alg_id::ED25519),
    ];
    supported.into_iter().find(|(oid, _)| *oid == parsed.algorithm).map(|(_, algorithm)| algorithm)
}

/// Returns the RSA-PSS algorithm for `parameters`. The mask must use the message's hash function, and the salt must be
/// as long as the hash.
fn pss_algorithm(parameters: &RsaSsaPssParams<'_>) -> Option<AlgorithmIdentifier> {
    let supported = [
        (oids::OID_NIST_HASH_SHA256, 32, alg_id::RSA_PSS_SHA256),
        (oids::OID_NIST_HASH_SHA384, 48, alg_id::RSA_PSS_SHA384),
        (oids::OID_NIST_HASH_SHA512, 64, alg_id::RSA_PSS_SHA512),
    ];
    let (hash, hash_length, algorithm) =
        supported.into_iter().find(|(hash, ..)| hash == parameters.hash_algorithm_oid())?;

    let mask = parameters.mask_gen_algorithm().ok()?;
    if mask.hash != hash || parameters.salt_length() != hash_length {
        return None;
    }

    Some(algorithm)
}

struct CertificateKey<'a> {
    algorithm: AlgorithmIdentifier,
    info: &'a SubjectPublicKeyInfo<'a>,
}

impl<'a> CertificateKey<'a> {
    fn from_certificate(certificate: &'a Certificate<'_>) -> Result<Self, Rejection> {
        let info = certificate.x509.public_key();
        let curve = match &info.algorithm.parameters {
            Some(parameters) if parameters.tag() == Tag::Oid => parameters.as_oid().ok(),
            _ => None,
        };

        let supported = [
            (oids::OID_PKCS1_RSAENCRYPTION, None, alg_id::RSA_ENCRYPTION),
            (oids::OID_KEY_TYPE_EC_PUBLIC_KEY, Some(oids::OID_EC_P256), alg_id::ECDSA_P256),
            (oids::OID_KEY_TYPE_EC_PUBLIC_KEY, Some(oids::OID_NIST_EC_P384), alg_id::ECDSA_P384),
            (oids::OID_KEY_TYPE_EC_PUBLIC_KEY, Some(oids::OID_NIST_EC_P521), alg_id::ECDSA_P521),
            (oids::OID_SIG_ED25519, None, alg_id::ED25519),
        ];
        for (key_type, key_curve, algorithm) in supported {
            if key_type == info.algorithm.algorithm && key_curve == curve {
                return Ok(Self { algorithm, info });
            }
        }

        Err(certificate.reject(RejectionReason::KeyAlgorithm))
    }

    fn verify(&self, algorithm: AlgorithmIdentifier, message: &[u8], signature: &[u8]) -> bool {
        let key = &self.info.subject_public_key.data[..];

        // ring rejects RSA keys shorter than 2048 bits, which Go accepts.
        if let Some(key) = self.short_rsa_key() {
            return verify_rsa(&key, algorithm, message, signature);
        }

        // ring does not support SHA-512 with P-256 or P-384, so verify those with the `p256` and `p384` crates.
        if algorithm == alg_id::ECDSA_SHA512 && self.algorithm == alg_id::ECDSA_P256 {
            let Ok(key) = p256::ecdsa::VerifyingKey::from_sec1_bytes(key) else { return false };
            let Ok(signature) = p256::ecdsa::Signature::from_der(signature) else { return false };
            return key.verify_prehash(&Sha512::digest(message), &signature).is_ok();
        }
        if algorithm == alg_id::ECDSA_SHA512 && self.algorithm == alg_id::ECDSA_P384 {
            let Ok(key) = p384::ecdsa::VerifyingKey::from_sec1_bytes(key) else { return false };
            let Ok(signature) = p384::ecdsa::Signature::from_der(signature) else { return false };
            return key.verify_prehash(&Sha512::digest(message), &signature).is_ok();
        }

        provider()
            .signature_verification_algorithms
            .all
            .iter()
            .find(|verifier| verifier.public_key_alg_id() == self.algorithm && verifier.signature_alg_id() == algorithm)
            .is_some_and(|verifier| verifier.verify_signature(key, message, signature).is_ok())
    }

    fn short_rsa_key(&self) -> Option<rsa::PublicKey> {
        let Ok(PublicKey::RSA(key)) = self.info.parsed() else { return None };

        let modulus = parse_integer(key.modulus);
        if !SHORT_RSA_KEY_BITS.contains(&modulus.bit_width()) {
            return None;
        }

        rsa::PublicKey::new(modulus, parse_integer(key.exponent)).ok()
    }
}

/// Parses a positive DER integer. The zero byte that marks its sign must not count toward the size of a key.
fn parse_integer(bytes: &[u8]) -> BoxedUint {
    BoxedUint::from_be_slice_vartime(bytes.strip_prefix(&[0]).unwrap_or(bytes))
}

fn verify_rsa(key: &rsa::PublicKey, algorithm: AlgorithmIdentifier, message: &[u8], signature: &[u8]) -> bool {
    let pkcs1 = |scheme: Pkcs1v15Sign, hash: &[u8]| key.verify(scheme, hash, signature).is_ok();

    match algorithm {
        alg_id::RSA_PKCS1_SHA256 => pkcs1(Pkcs1v15Sign::new::<Sha256>(), &Sha256::digest(message)),
        alg_id::RSA_PKCS1_SHA384 => pkcs1(Pkcs1v15Sign::new::<Sha384>(), &Sha384::digest(message)),
        alg_id::RSA_PKCS1_SHA512 => pkcs1(Pkcs1v15Sign::new::<Sha512>(), &Sha512::digest(message)),
        alg_id::RSA_PSS_SHA256 => key.pss_verify::<Sha256>(message, signature).is_ok(),
        alg_id::RSA_PSS_SHA384 => key.pss_verify::<Sha384>(message, signature).is_ok(),
        alg_id::RSA_PSS_SHA512 => key.pss_verify::<Sha512>(message, signature).is_ok(),
        _ => false,
    }
}
