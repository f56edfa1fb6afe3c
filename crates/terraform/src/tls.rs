//! AutoMTLS code shared by both sides: generates a temporary certificate and pins the peer's.
//!
//! Standard verifiers reject go-plugin's certificates, which are both leaf and CA. They use ECDSA P-521,
//! and Go sends no certificate if the peer does not offer that scheme.

use std::sync::Arc;

use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair, PKCS_ECDSA_P256_SHA256};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName as RustlsName, SignatureScheme};

/// The host name in both the client's and the server's certificate.
pub(crate) const SERVER_NAME: &str = "localhost";

/// Generates a self-signed certificate and its key, calling `configure` to set the certificate's usages.
///
/// The key uses P-256, which is fast to generate. Go accepts any algorithm.
pub(crate) fn generate_certificate(
    configure: impl FnOnce(&mut CertificateParams),
) -> Result<(rcgen::Certificate, KeyPair), rcgen::Error> {
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;

    let mut name = DistinguishedName::new();
    name.push(DnType::CommonName, SERVER_NAME);

    let mut params = CertificateParams::new([SERVER_NAME.to_owned()])?;
    params.distinguished_name = name;
    configure(&mut params);

    let certificate = params.self_signed(&key)?;
    Ok((certificate, key))
}

/// A certificate verifier that accepts only the expected certificate, from a peer that holds the matching private key.
#[derive(Debug)]
pub(crate) struct PinnedVerifier {
    expected: CertificateDer<'static>,
    crypto: Arc<CryptoProvider>,
}

impl PinnedVerifier {
    pub(crate) fn new(expected: CertificateDer<'static>, crypto: Arc<CryptoProvider>) -> Arc<Self> {
        Arc::new(Self { expected, crypto })
    }

    fn verify_pinned(&self, certificate: &CertificateDer<'_>) -> Result<(), rustls::Error> {
        if certificate.as_ref() == self.expected.as_ref() {
            Ok(())
        } else {
            Err(rustls::Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure))
        }
    }
}

/// Implements the signature verification methods that the client and server verifiers share.
macro_rules! signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            verify_tls12_signature(message, certificate, signature, &self.crypto.signature_verification_algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            verify_tls13_signature(message, certificate, signature, &self.crypto.signature_verification_algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.crypto.signature_verification_algorithms.supported_schemes()
        }
    };
}

impl ClientCertVerifier for PinnedVerifier {
    fn root_hint_subjects(&self) -> &[RustlsName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.verify_pinned(end_entity).map(|()| ClientCertVerified::assertion())
    }

    signatures!();
}

impl ServerCertVerifier for PinnedVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.verify_pinned(end_entity).map(|()| ServerCertVerified::assertion())
    }

    signatures!();
}
