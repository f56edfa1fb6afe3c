//! The host side of AutoMTLS: generates a temporary certificate and pins the plugin's certificate.

use std::sync::Arc;

use rcgen::{BasicConstraints, ExtendedKeyUsagePurpose, IsCa};
use rustls::ClientConfig;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use crate::tls::{PinnedVerifier, generate_certificate};

/// The certificate presented to a plugin.
pub(super) struct ClientCertificate {
    /// The PEM-encoded certificate, which is passed in the plugin's environment.
    pub pem: String,
    certificate: CertificateDer<'static>,
    key: Vec<u8>,
}

impl ClientCertificate {
    /// Generates a self-signed CA certificate, because Go verifies it against its trusted roots.
    pub(super) fn new() -> Result<Self, rcgen::Error> {
        let (certificate, key) = generate_certificate(|params| {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth, ExtendedKeyUsagePurpose::ServerAuth];
        })?;

        Ok(Self { pem: certificate.pem(), certificate: certificate.der().clone(), key: key.serialize_der() })
    }

    /// Returns a client configuration that presents this certificate and only trusts `server`.
    pub(super) fn client_config(&self, server: CertificateDer<'static>) -> Result<Arc<ClientConfig>, String> {
        let crypto = denobridge_tls::provider();
        let verifier = PinnedVerifier::new(server, Arc::clone(&crypto));
        let key = PrivatePkcs8KeyDer::from(self.key.clone());

        let mut config = ClientConfig::builder_with_provider(crypto)
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?
            .dangerous()
            .with_custom_certificate_verifier(verifier)
            .with_client_auth_cert(vec![self.certificate.clone()], key.into())
            .map_err(|error| error.to_string())?;
        config.alpn_protocols = vec![b"h2".to_vec()];

        Ok(Arc::new(config))
    }
}
