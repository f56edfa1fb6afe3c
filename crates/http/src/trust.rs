//! Loads the trusted certificates when the first TLS connection needs them.
//!
//! As in Go, `SSL_CERT_FILE` replaces the system's bundle, `SSL_CERT_DIR` replaces the system's directories, and
//! unusable files are skipped. On macOS and Windows, the variables add to the operating system's trust store.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{fmt, fs, io};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use denobridge_tls::{Roots, provider, verify_tls12_signature, verify_tls13_signature};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use rustls_platform_verifier::Verifier;

use crate::client::EnvLookup;

/// The start of the reason in every [`FetchErrorKind::Certificate`](crate::FetchErrorKind::Certificate).
pub const INVALID_CERTIFICATE: &str = "invalid peer certificate";

const CERT_FILE_ENV_VAR: &str = "SSL_CERT_FILE";
const CERT_DIR_ENV_VAR: &str = "SSL_CERT_DIR";

/// Whether the operating system verifies certificates itself, instead of providing them as files.
const HAS_PLATFORM_VERIFIER: bool = cfg!(any(target_os = "macos", windows));

/// The CA bundle locations on Linux distributions and the BSDs. The first readable bundle is used.
const SYSTEM_BUNDLES: [&str; 8] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
    "/usr/local/etc/ssl/cert.pem",
    "/opt/etc/ssl/certs/ca-certificates.crt",
];
const SYSTEM_CERT_DIRS: [&str; 2] = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

const PEM_BEGIN: &str = "-----BEGIN CERTIFICATE-----";
const PEM_END: &str = "-----END CERTIFICATE-----";

type Certificates = Vec<CertificateDer<'static>>;

/// Verifies server certificates against the trust store of an environment.
pub(crate) struct TrustVerifier {
    file: Option<PathBuf>,
    dirs: Option<Vec<PathBuf>>,
    store: OnceLock<TrustStore>,
}

struct TrustStore {
    roots: Roots,
    platform: Option<Verifier>,
    problems: Vec<String>,
}

impl TrustVerifier {
    pub(crate) fn new(variables: EnvLookup<'_>, base: &Path) -> Self {
        let file = variables(CERT_FILE_ENV_VAR).map(|path| base.join(path));
        let dirs = variables(CERT_DIR_ENV_VAR).map(|list| {
            std::env::split_paths(&list)
                .filter(|path| !path.as_os_str().is_empty())
                .map(|path| base.join(path))
                .collect()
        });

        Self { file, dirs, store: OnceLock::new() }
    }

    /// Describes the configured paths that were skipped, which may explain a rejected certificate.
    pub(crate) fn load_errors(&self) -> &[String] {
        self.store.get().map_or(&[], |store| &store.problems)
    }

    fn load_store(&self) -> TrustStore {
        let (certificates, mut problems) = self.read_certificates();

        let mut platform = None;
        if HAS_PLATFORM_VERIFIER {
            match Verifier::new(provider()) {
                Ok(verifier) => platform = Some(verifier),
                Err(error) => problems.push(format!("failed to open the system's trust store: {error}")),
            }
        }

        if certificates.is_empty() && platform.is_none() {
            problems.push("no trusted certificates are installed".to_owned());
        }
        TrustStore { roots: Roots::new(certificates), platform, problems }
    }

    /// Returns the trusted certificates that are stored in files, and a description of each unusable path.
    fn read_certificates(&self) -> (Certificates, Vec<String>) {
        let mut certificates = Vec::new();
        let mut problems = Vec::new();

        // Load the configured paths. Failures are not fatal, but are kept to explain a rejected certificate later.
        let mut add = |variable, path: &Path, result: io::Result<Certificates>| match result {
            Ok(loaded) if loaded.is_empty() => {
                problems.push(format!("{variable}: {} contains no PEM certificates", path.display()));
            }
            Ok(loaded) => certificates.extend(loaded),
            Err(error) => problems.push(format!("{variable}: failed to read {}: {error}", path.display())),
        };
        if let Some(file) = &self.file {
            add(CERT_FILE_ENV_VAR, file, read_pem_file(file));
        }
        for dir in self.dirs.iter().flatten() {
            add(CERT_DIR_ENV_VAR, dir, read_pem_dir(dir));
        }

        // Add the system's default paths that were not overridden.
        if !HAS_PLATFORM_VERIFIER {
            if self.file.is_none() {
                let bundle = SYSTEM_BUNDLES.iter().find_map(|path| read_pem_file(path).ok());
                certificates.extend(bundle.unwrap_or_default());
            }
            if self.dirs.is_none() {
                certificates.extend(SYSTEM_CERT_DIRS.iter().flat_map(read_pem_dir).flatten());
            }
        }

        (certificates, problems)
    }
}

/// Returns the certificates that downloads load from files, in PEM format, so that another program can trust them.
///
/// Returns `None` if `SSL_CERT_FILE` and `SSL_CERT_DIR` are unset or name the system's own paths.
pub fn custom_certificates(variable: &dyn Fn(&str) -> Option<OsString>) -> Option<String> {
    let is_default = |name, defaults: &[&str]| {
        variable(name).is_none_or(|path| defaults.iter().any(|default| path == *default) && Path::new(&path).exists())
    };
    if is_default(CERT_FILE_ENV_VAR, &SYSTEM_BUNDLES) && is_default(CERT_DIR_ENV_VAR, &SYSTEM_CERT_DIRS) {
        return None;
    }

    let lookup = |name: &str| variable(name)?.into_string().ok().filter(|value| !value.is_empty());
    let (certificates, _) = TrustVerifier::new(&lookup, Path::new("")).read_certificates();

    // The system's directories repeat its bundle, in no particular order.
    let distinct: BTreeSet<&[u8]> = certificates.iter().map(AsRef::as_ref).collect();
    Some(distinct.into_iter().map(encode_pem).collect())
}

fn encode_pem(certificate: &[u8]) -> String {
    /// The number of bytes that fill a line of 64 characters.
    const BYTES_PER_LINE: usize = 48;

    let lines: Vec<String> = certificate.chunks(BYTES_PER_LINE).map(|line| BASE64_STANDARD.encode(line)).collect();
    format!("{PEM_BEGIN}\n{}\n{PEM_END}\n", lines.join("\n"))
}

/// Reads the certificates in a PEM file, and skips keys, comments and malformed blocks.
fn read_pem_file(path: impl AsRef<Path>) -> io::Result<Certificates> {
    // Decode leniently, because comments in a PEM file may use any encoding.
    let bytes = fs::read(path)?;
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);

    let certificates = text
        .split(PEM_BEGIN)
        .skip(1)
        .map(|block| format!("{PEM_BEGIN}{block}"))
        .filter_map(|block| CertificateDer::from_pem_slice(block.as_bytes()).ok())
        .collect();
    Ok(certificates)
}

fn read_pem_dir(path: impl AsRef<Path>) -> io::Result<Certificates> {
    let mut certificates = Vec::new();
    for entry in fs::read_dir(path)?.flatten() {
        let path = entry.path();
        if path.is_file() {
            certificates.extend(read_pem_file(path).unwrap_or_default());
        }
    }
    Ok(certificates)
}

/// Returns the reason why the server's certificate was rejected, if that caused `error`.
pub(crate) fn rejection_reason(error: &(dyn std::error::Error + 'static)) -> Option<String> {
    if let Some(error) = error.downcast_ref() {
        return denobridge_tls::describe_error(error);
    }

    // `io::Error::source` skips the wrapped error itself, so unwrap I/O errors with `get_ref` instead.
    match error.downcast_ref().and_then(io::Error::get_ref) {
        Some(inner) => rejection_reason(inner),
        None => rejection_reason(error.source()?),
    }
}

/// Suggests a fix for the reason in a [`FetchErrorKind::Certificate`](crate::FetchErrorKind::Certificate). Returns
/// `None` if the issuer is unknown, which `SSL_CERT_FILE` can fix.
///
/// This inspects the text because the errors that pass the reason on store it as a string.
#[must_use]
pub fn certificate_hint(reason: &str) -> Option<&'static str> {
    if reason.contains(denobridge_tls::UNKNOWN_ISSUER) {
        None
    } else if reason.contains("expired") || reason.contains("not valid") {
        Some("check the hostname and this machine's clock, or ask the server's operator to replace the certificate")
    } else if reason.contains("the certificate ") {
        Some("ask the server's operator to replace the certificate")
    } else {
        None
    }
}

impl fmt::Debug for TrustVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Trust").field("file", &self.file).field("directories", &self.dirs).finish_non_exhaustive()
    }
}

impl ServerCertVerifier for TrustVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let store = self.store.get_or_init(|| self.load_store());
        let Err(error) = store.roots.verify(certificate, intermediates, name, now) else {
            return Ok(ServerCertVerified::assertion());
        };

        // Fall back to the platform's verifier, but keep the first error if the loaded roots knew the issuer.
        let Some(platform) = &store.platform else { return Err(error) };
        let is_unknown_issuer = error == CertificateError::UnknownIssuer.into();
        platform
            .verify_server_cert(certificate, intermediates, name, ocsp_response, now)
            .map_err(|platform_error| if is_unknown_issuer { platform_error } else { error })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider().signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_any_encoding_and_skips_malformed_blocks() {
        let block = |content| format!("-----BEGIN CERTIFICATE-----\r\n{content}\r\n-----END CERTIFICATE-----\r\n");
        let text = format!("{}{}-----BEGIN CERTIFICATE-----\nAA\n{}", block("AQID"), block("!"), block("BAUG"));
        let file = tempfile::NamedTempFile::new().unwrap();
        for bytes in [
            format!("\u{feff}{text}").into_bytes(),
            format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
            [b"# Soci\xe9t\xe9\n", text.as_bytes()].concat(),
        ] {
            fs::write(&file, bytes).unwrap();
            assert_eq!(read_pem_file(&file).unwrap(), [vec![1, 2, 3].into(), CertificateDer::from(vec![4, 5, 6])]);
        }
    }
}
