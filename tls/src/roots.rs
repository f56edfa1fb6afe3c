//! Verifies server certificates with webpki, and accepts two kinds that Go accepts but webpki rejects:
//!
//! - A certificate that is itself trusted, regardless of its issuer.
//! - A certificate that is marked as a certificate authority, which is the default of `openssl req -x509`.
//!
//! The hostname, the validity period and the extended key usage are checked in every case.

use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, ServerName, SignatureVerificationAlgorithm, UnixTime,
};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error, RootCertStore};

/// A set of trusted certificates.
#[derive(Debug)]
pub struct Roots {
    certificates: Vec<CertificateDer<'static>>,
    anchors: RootCertStore,
}

impl Roots {
    /// Trusts `certificates`. Malformed ones have no effect.
    #[must_use]
    pub fn new(mut certificates: Vec<CertificateDer<'static>>) -> Self {
        certificates.sort_unstable_by(|one, other| one[..].cmp(&other[..]));
        certificates.dedup();
        let mut anchors = RootCertStore::empty();
        anchors.add_parsable_certificates(certificates.iter().cloned());
        Self { certificates, anchors }
    }

    /// Verifies the certificate that the server `name` presented.
    ///
    /// # Errors
    /// The certificate is not trusted, or is not valid for this server at this time.
    pub fn verify(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        if self.certificates.iter().any(|trusted| trusted[..] == certificate[..]) {
            // webpki looks for an issuer only after the certificate has passed its other checks.
            match verify_chain(certificate, &[], &RootCertStore::empty(), now) {
                Err(Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {}
                result => result?,
            }
        } else {
            verify_chain(certificate, intermediates, &self.anchors, now)?;
        }
        verify_server_name(&ParsedCertificate::try_from(certificate)?, name)
    }
}

/// Runs webpki's path validation, except for its rule that a server cannot be a certificate authority.
///
/// webpki has no option for that rule. It therefore validates a copy without the flag, while the issuer's signature is
/// verified against the original bytes.
fn verify_chain(
    certificate: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    anchors: &RootCertStore,
    now: UnixTime,
) -> Result<(), Error> {
    let verify = |certificate: &CertificateDer<'_>, algorithms: &[&dyn SignatureVerificationAlgorithm]| {
        let parsed = ParsedCertificate::try_from(certificate)?;
        verify_server_cert_signed_by_trust_anchor(&parsed, anchors, intermediates, now, algorithms)
    };
    let algorithms = crate::provider().signature_verification_algorithms.all;
    let result = verify(certificate, algorithms);
    if !result.as_ref().is_err_and(is_authority_error) {
        return result;
    }
    let Some(copy) = without_authority_flag(certificate) else { return result };
    let restoring = algorithms.iter().map(|&inner| Restoring { inner, copy: &copy, original: certificate });
    let restoring: Vec<_> = restoring.collect();
    verify(&copy.as_slice().into(), &restoring.iter().map(|algorithm| algorithm as _).collect::<Vec<_>>())
}

fn is_authority_error(error: &Error) -> bool {
    let Error::InvalidCertificate(CertificateError::Other(other)) = error else { return false };
    matches!(other.0.downcast_ref(), Some(webpki::Error::CaUsedAsEndEntity))
}

/// Returns a copy with `cA` set to false in the basic constraints. Exactly one byte differs, so if the pattern matches
/// any other part of the certificate, the flag stays set and webpki rejects the copy too.
fn without_authority_flag(certificate: &[u8]) -> Option<Vec<u8>> {
    const BASIC_CONSTRAINTS: &[u8] = &[0x06, 0x03, 0x55, 0x1d, 0x13];
    const CRITICAL: &[u8] = &[0x01, 0x01, 0xff];
    let flag = (0..certificate.len()).find_map(|start| {
        let extension = certificate[start..].strip_prefix(BASIC_CONSTRAINTS)?;
        // An octet string that contains a sequence that starts with the boolean `true`.
        match extension.strip_prefix(CRITICAL).unwrap_or(extension) {
            [0x04, _, 0x30, _, 0x01, 0x01, 0xff, rest @ ..] => Some(certificate.len() - rest.len() - 1),
            _ => None,
        }
    })?;
    let mut copy = certificate.to_vec();
    copy[flag] = 0;
    Some(copy)
}

/// Verifies the signature of `copy` against `original`, and all other signatures unchanged.
#[derive(Debug)]
struct Restoring<'c> {
    inner: &'static dyn SignatureVerificationAlgorithm,
    copy: &'c [u8],
    original: &'c [u8],
}

impl SignatureVerificationAlgorithm for Restoring<'_> {
    fn verify_signature(&self, public_key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        // The signed part follows the certificate's tag and length, which take at most four bytes.
        let signed = (2..=4).map(|start| start..start + message.len());
        let restored = signed.filter(|range| self.copy.get(range.clone()) == Some(message));
        let restored = restored.filter_map(|range| self.original.get(range)).next();
        self.inner.verify_signature(public_key, restored.unwrap_or(message), signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.inner.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.inner.signature_alg_id()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{
        BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer, KeyPair,
        NameConstraints, date_time_ymd,
    };

    use super::*;

    const HOST: &str = "registry.example";
    const AUTHORITY: IsCa = IsCa::Ca(BasicConstraints::Unconstrained);
    const KINDS: [IsCa; 4] = [IsCa::NoCa, IsCa::ExplicitNoCa, AUTHORITY, IsCa::Ca(BasicConstraints::Constrained(0))];

    struct Issued {
        der: CertificateDer<'static>,
        issuer: Issuer<'static, KeyPair>,
    }

    fn params(subject: &str, is_ca: IsCa) -> CertificateParams {
        let mut params = CertificateParams::new([HOST.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, subject);
        params.is_ca = is_ca;
        params
    }

    fn issue(params: CertificateParams, parent: Option<&Issued>) -> Issued {
        let key = KeyPair::generate().unwrap();
        let certificate = parent.map_or_else(|| params.self_signed(&key), |it| params.signed_by(&key, &it.issuer));
        Issued { der: certificate.unwrap().der().clone(), issuer: Issuer::new(params, key) }
    }

    fn verify(trusted: &Issued, server: &Issued, intermediates: &[&Issued]) -> Result<(), String> {
        let intermediates: Vec<_> = intermediates.iter().map(|issued| issued.der.clone()).collect();
        let roots = Roots::new(vec![vec![1, 2, 3].into(), trusted.der.clone()]);
        let verified = roots.verify(&server.der, &intermediates, &HOST.try_into().unwrap(), UnixTime::now());
        verified.map_err(|error| format!("{error:?}"))
    }

    /// Verifies a certificate that is self-signed, trusted itself, issued by a root, and issued by an intermediate.
    fn verify_each_way(server: &CertificateParams) -> [Result<(), String>; 4] {
        let root = issue(params("root", AUTHORITY), None);
        let intermediate = issue(params("intermediate", AUTHORITY), Some(&root));
        let [own, direct, chained] = [None, Some(&root), Some(&intermediate)].map(|by| issue(server.clone(), by));
        [
            verify(&own, &own, &[]),
            verify(&direct, &direct, &[]),
            verify(&root, &direct, &[]),
            verify(&root, &chained, &[&intermediate]),
        ]
    }

    #[test]
    fn accepts_trusted_certificates_whether_or_not_they_are_authorities() {
        for kind in KINDS {
            assert_eq!(verify_each_way(&params("server", kind)), [const { Ok(()) }; 4], "{kind:?}");
        }
    }

    #[test]
    fn always_checks_the_name_validity_and_purpose() {
        type Change = fn(&mut CertificateParams);
        let changes: [(&str, Change); 4] = [
            ("NotValidForName", |it| it.subject_alt_names = vec![rcgen::SanType::IpAddress([127, 0, 0, 1].into())]),
            ("Expired", |it| it.not_after = date_time_ymd(2001, 1, 1)),
            ("NotValidYet", |it| it.not_before = date_time_ymd(3000, 1, 1)),
            ("InvalidPurpose", |it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth]),
        ];
        for kind in KINDS {
            for (expected, change) in changes {
                let mut server = params("server", kind);
                change(&mut server);
                for result in verify_each_way(&server) {
                    assert!(result.as_ref().is_err_and(|error| error.contains(expected)), "{kind:?}: {result:?}");
                }
            }
        }
    }

    #[test]
    fn rejects_certificates_without_a_valid_chain() {
        let root = issue(params("root", AUTHORITY), None);
        let namesake = issue(params("root", AUTHORITY), None);
        let server = issue(params("another server", IsCa::ExplicitNoCa), Some(&root));
        let mut constrained = params("constrained", AUTHORITY);
        let permitted_subtrees = vec![GeneralSubtree::DnsName("other.example".to_owned())];
        constrained.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
        let constrained = issue(constrained, Some(&root));
        assert!(verify(&root, &namesake, &[]).is_err());
        for kind in KINDS {
            let own = issue(params("server", kind), None);
            assert!(verify(&root, &own, &[&own]).is_err(), "{kind:?}");
            for parent in [&namesake, &server, &constrained] {
                assert!(verify(&root, &issue(params("server", kind), Some(parent)), &[parent]).is_err(), "{kind:?}");
            }
        }
    }
}
