//! The reasons for rejecting a certificate.

use std::sync::Arc;

use rustls::{CertificateError, Error, OtherError};
use x509_parser::time::ASN1Time;

/// The description of a chain that does not lead to a trusted certificate.
pub const UNKNOWN_ISSUER: &str = "the issuer is not trusted";

/// Explains why a certificate was rejected. Returns `None` for other TLS errors.
#[must_use]
pub fn describe_error(error: &Error) -> Option<String> {
    let Error::InvalidCertificate(error) = error else { return None };
    Some(match error {
        CertificateError::UnknownIssuer => UNKNOWN_ISSUER.to_owned(),
        CertificateError::Other(other) => other.0.to_string(),
        other => other.to_string(),
    })
}

#[derive(Debug, thiserror::Error)]
#[error("the certificate {subject:?} {reason}")]
pub(crate) struct Rejection {
    pub subject: String,
    pub reason: RejectionReason,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum RejectionReason {
    #[error("is malformed: {0}")]
    Malformed(String),
    #[error("expired on {0}")]
    Expired(ASN1Time),
    #[error("is not valid before {0}")]
    NotValidYet(ASN1Time),
    #[error("is not valid for {host}; its subject alternative names are {names:?}")]
    NotValidForName { host: String, names: Vec<String> },
    #[error("has an extended key usage that excludes server authentication")]
    InvalidPurpose,
    #[error("has the unsupported critical extension {0}")]
    CriticalExtension(String),
    #[error("issued another certificate, but is not a certificate authority")]
    NotAuthority,
    #[error("issued another certificate, but its key usage lacks keyCertSign")]
    CannotSign,
    #[error("has a path length of {0}, but more intermediate certificates follow it")]
    PathLength(u32),
    #[error("has name constraints that do not allow {0:?}")]
    NameConstraint(String),
    #[error("has too many name constraints for the number of names below it")]
    TooManyConstraints,
    #[error("lacks a certificate policy that its issuers require")]
    Policy,
    #[error("has the insecure or unsupported signature algorithm {0}")]
    SignatureAlgorithm(String),
    #[error("has an unsupported type of key")]
    KeyAlgorithm,
    #[error("does not match the key that signed the TLS handshake")]
    HandshakeSignature,
    #[error("has too many possible issuers")]
    TooManyIssuers,
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        CertificateError::Other(OtherError(Arc::new(rejection))).into()
    }
}
