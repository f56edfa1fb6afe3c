//! A test certificate authority and server certificates.

use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use rustls::ServerConfig;
use rustls_pki_types::{CertificateDer, PrivatePkcs8KeyDer};

/// Signs the certificates of test servers.
pub struct CertificateAuthority {
    issuer: Issuer<'static, KeyPair>,
    pem: String,
    /// Set if servers present the authority's own certificate.
    own: Option<CertificateDer<'static>>,
}

/// The server names: the real ones, and one that only a proxy resolves.
const SERVER_NAMES: [&str; 3] = ["localhost", "127.0.0.1", "registry.example"];

impl Default for CertificateAuthority {
    fn default() -> Self {
        Self::new()
    }
}

impl CertificateAuthority {
    /// Generates a new, untrusted authority.
    #[must_use]
    pub fn new() -> Self {
        let mut params = CertificateParams::new([]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.distinguished_name.push(DnType::CommonName, "denobridge tests");
        let key = KeyPair::generate().unwrap();
        let pem = params.self_signed(&key).unwrap().pem();
        Self { issuer: Issuer::new(params, key), pem, own: None }
    }

    /// Generates a self-signed server certificate that is also marked as an authority, as `openssl req -x509` does.
    #[must_use]
    pub fn self_signed() -> Self {
        let mut params = CertificateParams::new(SERVER_NAMES.map(str::to_owned)).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        Self { issuer: Issuer::new(params, key), pem: certificate.pem(), own: Some(certificate.into()) }
    }

    /// The authority's certificate in PEM form, for `SSL_CERT_FILE`.
    #[must_use]
    pub fn certificate_pem(&self) -> &str {
        &self.pem
    }

    pub(crate) fn server_config(&self) -> Arc<ServerConfig> {
        let (certificate, key) = match &self.own {
            Some(certificate) => (certificate.clone(), self.issuer.key().serialize_der()),
            None => {
                let key = KeyPair::generate().unwrap();
                let mut params = CertificateParams::new(SERVER_NAMES.map(str::to_owned)).unwrap();
                // Python requires this extension.
                params.use_authority_key_identifier_extension = true;
                (params.signed_by(&key, &self.issuer).unwrap().into(), key.serialize_der())
            }
        };
        #[expect(deprecated, reason = "the tests use the same library as the product")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
        let key = PrivatePkcs8KeyDer::from(key);
        let config = config.with_no_client_auth().with_single_cert(vec![certificate], key.into());
        Arc::new(config.unwrap())
    }
}
