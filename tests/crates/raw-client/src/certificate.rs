//! Client certificates of the kind that go-plugin hosts generate: P-521, self-signed, and both a certificate authority and a
//! leaf. ring cannot generate or sign with such keys, so the certificates are files and the `p521` crate signs.

use std::sync::Arc;

use p521::ecdsa::signature::Signer as _;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::sign::{CertifiedKey, Signer, SigningKey, SingleCertAndKey};
use rustls::{ClientConfig, SignatureAlgorithm, SignatureScheme};

/// A certificate and its private key.
#[derive(Clone, Copy, Debug)]
pub struct ClientCertificate {
    /// The certificate as passed to the plugin.
    pub pem: &'static str,
    /// The private key is this byte, repeated 64 times.
    key_byte: u8,
}

impl ClientCertificate {
    /// The certificate of the host that starts the plugin.
    pub const HOST: Self = Self { pem: include_str!("../certificates/host.pem"), key_byte: 1 };
    /// A certificate that the plugin does not know.
    pub const UNTRUSTED: Self = Self { pem: include_str!("../certificates/stranger.pem"), key_byte: 2 };
    /// The host's certificate with the wrong private key.
    pub const WRONG_KEY: Self = Self { key_byte: 2, ..Self::HOST };

    /// A client that trusts `server` and presents this certificate.
    pub(crate) fn client_config(self, server: CertificateDer<'static>) -> ClientConfig {
        let certificate = CertificateDer::from_pem_slice(self.pem.as_bytes()).unwrap();
        let key = CertifiedKey::new(vec![certificate], Arc::new(self));
        crate::client_config_builder(server).with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key)))
    }
}

impl SigningKey for ClientCertificate {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&self.scheme()).then(|| Box::new(*self) as Box<dyn Signer>)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for ClientCertificate {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rustls::Error> {
        let key = p521::ecdsa::SigningKey::from_slice(&[self.key_byte; 64]).unwrap();
        let signature: p521::ecdsa::Signature = key.sign(message);
        Ok(signature.to_der().as_bytes().to_vec())
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ECDSA_NISTP521_SHA512
    }
}
