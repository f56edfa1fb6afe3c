//! The TLS algorithms that plugin connections and downloads use, and the verification of server certificates.
//!
//! This crate is internal: its API can change in any release.
//!
//! The backend is ring, with one addition: go-plugin's certificates use ECDSA P-521, which ring cannot verify.
//!
//! rustls's default backend, aws-lc-rs, supports P-521 but spends 100 ms of CPU in each process collecting entropy.
//! Only an environment variable at build time disables that, and a library cannot set it for the programs that depend
//! on it.

mod certificate;
mod names;
mod policies;
mod rejection;
mod roots;
mod signatures;

use std::sync::{Arc, LazyLock};

use p521::ecdsa::signature::hazmat::PrehashVerifier as _;
use p521::ecdsa::{Signature, VerifyingKey};
use rustls::SignatureScheme;
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, ring};
use rustls::pki_types::{AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id};
use sha2::{Digest as _, Sha256, Sha384, Sha512};

pub use rejection::{UNKNOWN_ISSUER, describe_error};
pub use roots::Roots;
pub use signatures::{verify_tls12_signature, verify_tls13_signature};

/// Returns the algorithms for a rustls client or server.
pub fn provider() -> Arc<CryptoProvider> {
    static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| {
        #[expect(deprecated, reason = "aws-lc-rs, the alternative, delays the start of every process by 100 ms")]
        let mut provider = ring::default_provider();
        provider.signature_verification_algorithms = with_p521(provider.signature_verification_algorithms);
        Arc::new(provider)
    });
    Arc::clone(&PROVIDER)
}

/// Adds the P-521 algorithms to `base`. Leaks the extended tables, because rustls requires static ones. Runs once.
fn with_p521(base: WebPkiSupportedAlgorithms) -> WebPkiSupportedAlgorithms {
    // A certificate authority may sign with any hash. A TLS 1.3 handshake always pairs P-521 with SHA-512.
    const P521_ALGORITHMS: &[&dyn SignatureVerificationAlgorithm] =
        &[&P521Verifier::Sha512, &P521Verifier::Sha384, &P521Verifier::Sha256];

    WebPkiSupportedAlgorithms {
        all: [base.all, P521_ALGORITHMS].concat().leak(),
        mapping: [base.mapping, &[(SignatureScheme::ECDSA_NISTP521_SHA512, &P521_ALGORITHMS[..1])]].concat().leak(),
    }
}

/// Verifies ECDSA P-521 signatures with one hash function.
#[derive(Debug)]
enum P521Verifier {
    Sha256,
    Sha384,
    Sha512,
}

impl SignatureVerificationAlgorithm for P521Verifier {
    fn verify_signature(&self, public_key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let key = VerifyingKey::from_sec1_bytes(public_key).map_err(|_| InvalidSignature)?;
        let signature = Signature::from_der(signature).map_err(|_| InvalidSignature)?;

        let hash = match self {
            Self::Sha256 => Sha256::digest(message).to_vec(),
            Self::Sha384 => Sha384::digest(message).to_vec(),
            Self::Sha512 => Sha512::digest(message).to_vec(),
        };

        key.verify_prehash(&hash, &signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_P521
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        match self {
            Self::Sha256 => alg_id::ECDSA_SHA256,
            Self::Sha384 => alg_id::ECDSA_SHA384,
            Self::Sha512 => alg_id::ECDSA_SHA512,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// OpenSSL generated these signatures of `MESSAGE`.
    const TEST_VECTORS: &str = include_str!("p521-vectors.txt");
    const MESSAGE: &[u8] = b"denobridge";

    #[test]
    fn verifies_openssl_test_vectors() {
        let lines: Vec<Vec<u8>> = TEST_VECTORS.lines().map(|line| hex::decode(line).unwrap()).collect();
        let [key, signatures @ ..] = lines.as_slice() else { panic!("no vectors") };
        assert_eq!(signatures.len(), 3);
        for (index, algorithm) in [P521Verifier::Sha256, P521Verifier::Sha384, P521Verifier::Sha512].iter().enumerate()
        {
            for (other, signature) in signatures.iter().enumerate() {
                assert_eq!(algorithm.verify_signature(key, MESSAGE, signature).is_ok(), index == other);
            }
            assert!(algorithm.verify_signature(key, b"another message", &signatures[index]).is_err());
            assert!(algorithm.verify_signature(&key[1..], MESSAGE, &signatures[index]).is_err());
            assert!(algorithm.verify_signature(key, MESSAGE, &signatures[index][1..]).is_err());
        }
    }

    #[test]
    fn supports_go_plugin_signature_scheme() {
        let schemes = provider().signature_verification_algorithms.supported_schemes();
        assert!(schemes.contains(&SignatureScheme::ECDSA_NISTP521_SHA512));
    }
}
