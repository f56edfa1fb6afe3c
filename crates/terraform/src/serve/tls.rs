//! The plugin's side of AutoMTLS. The host passes its PEM certificate in the environment, and a client must present
//! exactly that certificate.

use std::sync::Arc;

use rcgen::ExtendedKeyUsagePurpose;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use super::ServeError;
use crate::tls::{PinnedVerifier, generate_certificate};

/// The server's AutoMTLS configuration.
pub(super) struct ServerTls {
    /// The configuration for the TLS acceptor.
    pub config: Arc<ServerConfig>,
    /// The server certificate in DER, for the handshake line.
    pub certificate: CertificateDer<'static>,
}

/// Generates a certificate and pins the client certificate in `client_pem`.
///
/// # Errors
/// The PEM contains no certificate, or key generation fails.
pub(super) fn configure_auto_mtls(client_pem: &str) -> Result<ServerTls, ServeError> {
    let expected = CertificateDer::from_pem_slice(client_pem.as_bytes()).map_err(|error| ServeError::Environment {
        message: format!("PLUGIN_CLIENT_CERT is not a valid PEM certificate: {error}"),
    })?;
    let (certificate, key) = server_certificate().map_err(|error| ServeError::Tls { message: error.to_string() })?;

    let crypto = denobridge_tls::provider();
    let verifier = PinnedVerifier::new(expected, Arc::clone(&crypto));
    let mut config = ServerConfig::builder_with_provider(crypto)
        .with_safe_default_protocol_versions()
        .map(|builder| builder.with_client_cert_verifier(verifier))
        .and_then(|builder| builder.with_single_cert(vec![certificate.clone()], key.into()))
        .map_err(|error| ServeError::Tls { message: error.to_string() })?;

    // grpc-go closes connections that did not negotiate HTTP/2.
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(ServerTls { config: Arc::new(config), certificate })
}

fn server_certificate() -> Result<(CertificateDer<'static>, PrivatePkcs8KeyDer<'static>), rcgen::Error> {
    let (certificate, key) = generate_certificate(|params| {
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    })?;
    Ok((certificate.der().clone(), PrivatePkcs8KeyDer::from(key.serialize_der())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_certificate_error_names_variable() {
        let error = configure_auto_mtls("not a certificate").err().unwrap();
        assert!(error.to_string().starts_with("PLUGIN_CLIENT_CERT is not a valid PEM certificate"), "{error}");
    }
}
