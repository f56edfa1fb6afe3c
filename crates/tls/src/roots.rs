//! Verifies server certificates by the rules of Go's `crypto/x509`, which Terraform and OpenTofu use.
//!
//! webpki cannot be configured to follow those rules. It reduces a root to a name and a key, so any trusted certificate
//! could issue others, and it rejects chains that are common in private networks.

use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, Error};

use crate::certificate::Certificate;
use crate::rejection::{Rejection, RejectionReason};
use crate::{names, policies, signatures};

/// Bounds the work that a server can cause with certificates that sign each other.
const MAX_SIGNATURE_CHECKS: usize = 100;

/// Bounds the comparisons of names with name constraints, across all chains.
const MAX_NAME_COMPARISONS: usize = 250_000;

/// A set of trusted certificates.
#[derive(Debug)]
pub struct Roots {
    certificates: Vec<TrustedRoot>,
}

#[derive(Debug)]
struct TrustedRoot {
    subject: Vec<u8>,
    der: CertificateDer<'static>,
}

impl Roots {
    /// Trusts `certificates`. Malformed ones have no effect.
    #[must_use]
    pub fn new(mut certificates: Vec<CertificateDer<'static>>) -> Self {
        certificates.sort_unstable_by(|left, right| left[..].cmp(&right[..]));
        certificates.dedup();

        let certificates = certificates
            .into_iter()
            .filter_map(|der| {
                let subject = Certificate::parse(&der).ok()?.subject().to_vec();
                Some(TrustedRoot { subject, der })
            })
            .collect();
        Self { certificates }
    }

    /// Verifies the certificate that the server `name` presented.
    ///
    /// # Errors
    /// The certificate is not trusted, or is not valid for this server at this time. [`describe_error`](crate::describe_error)
    /// formats the error.
    pub fn verify(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        let server = Certificate::parse(certificate)?;
        let intermediates = intermediates.iter().map(|der| Certificate::parse(der)).collect::<Result<Vec<_>, _>>()?;

        let is_trusted_itself = self.certificates.iter().any(|root| root.der[..] == certificate[..]);
        if !is_trusted_itself {
            let mut search = ChainBuilder {
                roots: self,
                intermediates: &intermediates,
                now,
                signature_checks: 0,
                remaining_comparisons: MAX_NAME_COMPARISONS,
                rejection: None,
            };
            if !search.try_complete(&[&server]) {
                return Err(search.rejection.map_or(CertificateError::UnknownIssuer.into(), Error::from));
            }
        }

        server.check_usable(now)?;
        Ok(names::check_host(&server, name)?)
    }
}

/// A depth-first search for a valid chain. A chain starts with the server's certificate.
struct ChainBuilder<'a> {
    roots: &'a Roots,
    intermediates: &'a [Certificate<'a>],
    now: UnixTime,
    signature_checks: usize,
    remaining_comparisons: usize,
    /// The first reason why a chain was rejected.
    rejection: Option<Rejection>,
}

impl<'a> ChainBuilder<'a> {
    /// Returns whether `chain` can be extended to a trusted certificate.
    fn try_complete(&mut self, chain: &[&Certificate<'a>]) -> bool {
        let Some(last) = chain.last() else { return false };

        let roots: Vec<_> = self
            .roots
            .certificates
            .iter()
            .filter(|root| root.subject == last.issuer())
            .flat_map(|root| Certificate::parse(&root.der))
            .collect();
        let intermediates = self.intermediates.iter().filter(|candidate| candidate.subject() == last.issuer());

        // Try trusted roots before intermediates, and skip any issuer that would create a cycle.
        for (index, issuer) in roots.iter().chain(intermediates).enumerate() {
            if chain.iter().any(|earlier| earlier.has_same_identity(issuer)) {
                continue;
            }

            let is_root = index < roots.len();
            match self.try_issuer(chain, last, issuer, is_root) {
                Ok(true) => return true,
                Ok(false) => {}
                Err(rejection) => {
                    // Another issuer may still succeed. Store the first rejection to report if none does.
                    self.rejection.get_or_insert(rejection);
                }
            }
        }

        false
    }

    fn try_issuer(
        &mut self,
        chain: &[&Certificate<'a>],
        last: &Certificate<'a>,
        issuer: &Certificate<'a>,
        is_root: bool,
    ) -> Result<bool, Rejection> {
        self.signature_checks += 1;
        if self.signature_checks > MAX_SIGNATURE_CHECKS {
            return Err(last.reject(RejectionReason::TooManyIssuers));
        }
        if !signatures::is_signed_by(last, issuer)? {
            return Ok(false);
        }

        // Every certificate in the chain except the server's is an intermediate.
        issuer.check_issuer(is_root, chain.len() - 1)?;
        issuer.check_usable(self.now)?;

        let extended = [chain, &[issuer]].concat();
        if !is_root {
            return Ok(self.try_complete(&extended));
        }

        // Checking name constraints takes quadratic time, so only do it for a chain that ends in a trusted root.
        for (index, authority) in extended.iter().enumerate().skip(1) {
            names::check_constraints(authority, &extended[..index], &mut self.remaining_comparisons)?;
        }

        if !policies::is_chain_valid(chain) {
            return Err(chain[0].reject(RejectionReason::Policy));
        }
        Ok(true)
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
    const CA_VARIANTS: [IsCa; 4] =
        [IsCa::NoCa, IsCa::ExplicitNoCa, AUTHORITY, IsCa::Ca(BasicConstraints::Constrained(0))];

    struct TestCertificate {
        der: CertificateDer<'static>,
        issuer: Issuer<'static, KeyPair>,
    }

    fn certificate_params(subject: &str, is_ca: IsCa) -> CertificateParams {
        let mut params = CertificateParams::new([HOST.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, subject);
        params.is_ca = is_ca;
        params
    }

    fn issue_certificate(params: CertificateParams, parent: Option<&TestCertificate>) -> TestCertificate {
        let key = KeyPair::generate().unwrap();
        let certificate = parent.map_or_else(|| params.self_signed(&key), |it| params.signed_by(&key, &it.issuer));
        TestCertificate { der: certificate.unwrap().der().clone(), issuer: Issuer::new(params, key) }
    }

    fn verify(
        trusted: &TestCertificate,
        server: &TestCertificate,
        intermediates: &[&TestCertificate],
    ) -> Result<(), String> {
        let intermediates: Vec<_> = intermediates.iter().map(|issued| issued.der.clone()).collect();
        let roots = Roots::new(vec![vec![1, 2, 3].into(), trusted.der.clone()]);
        let verified = roots.verify(&server.der, &intermediates, &HOST.try_into().unwrap(), UnixTime::now());
        verified.map_err(|error| format!("{error:?}"))
    }

    /// Verifies a certificate that is self-signed, trusted itself, issued by a root, and issued by an intermediate.
    fn verify_all_chains(server: &CertificateParams) -> [Result<(), String>; 4] {
        let root = issue_certificate(certificate_params("root", AUTHORITY), None);
        let intermediate = issue_certificate(certificate_params("intermediate", AUTHORITY), Some(&root));
        let [own, direct, chained] =
            [None, Some(&root), Some(&intermediate)].map(|by| issue_certificate(server.clone(), by));
        [
            verify(&own, &own, &[]),
            verify(&direct, &direct, &[]),
            verify(&root, &direct, &[]),
            verify(&root, &chained, &[&intermediate]),
        ]
    }

    #[test]
    fn accepts_trusted_ca_and_leaf_certificates() {
        for kind in CA_VARIANTS {
            assert_eq!(verify_all_chains(&certificate_params("server", kind)), [const { Ok(()) }; 4], "{kind:?}");
        }
    }

    #[test]
    fn checks_name_validity_and_purpose() {
        type ParamsMutator = fn(&mut CertificateParams);
        let changes: [(&str, ParamsMutator); 4] = [
            ("NotValidForName", |it| it.subject_alt_names = vec![rcgen::SanType::IpAddress([127, 0, 0, 1].into())]),
            ("Expired", |it| it.not_after = date_time_ymd(2001, 1, 1)),
            ("NotValidYet", |it| it.not_before = date_time_ymd(3000, 1, 1)),
            ("InvalidPurpose", |it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth]),
        ];
        for kind in CA_VARIANTS {
            for (expected, change) in changes {
                let mut server = certificate_params("server", kind);
                change(&mut server);
                for result in verify_all_chains(&server) {
                    assert!(result.as_ref().is_err_and(|error| error.contains(expected)), "{kind:?}: {result:?}");
                }
            }
        }
    }

    #[test]
    fn trusted_leaf_cannot_issue_certificates() {
        for kind in [IsCa::NoCa, IsCa::ExplicitNoCa] {
            let trusted = issue_certificate(certificate_params("trusted", kind), None);
            let error =
                verify(&trusted, &issue_certificate(certificate_params("server", IsCa::NoCa), Some(&trusted)), &[])
                    .unwrap_err();
            assert!(error.contains("NotAuthority"), "{error}");
        }
    }

    #[test]
    fn skips_expired_intermediate() {
        let root = issue_certificate(certificate_params("root", AUTHORITY), None);
        let intermediate = issue_certificate(certificate_params("intermediate", AUTHORITY), Some(&root));
        let mut expired = certificate_params("intermediate", AUTHORITY);
        expired.not_after = date_time_ymd(2001, 1, 1);
        let der = expired.signed_by(intermediate.issuer.key(), &root.issuer).unwrap().der().clone();
        let expired = TestCertificate { der, ..issue_certificate(expired, None) };
        let server = issue_certificate(certificate_params("server", IsCa::NoCa), Some(&intermediate));
        assert_eq!(verify(&root, &server, &[&expired, &root, &intermediate]), Ok(()));
        assert!(verify(&root, &server, &[&expired, &root]).unwrap_err().contains("Expired"));
        assert!(verify(&root, &server, &[&[&expired; 100][..], &[&intermediate]].concat()).is_err());
    }

    #[test]
    fn bounds_name_constraints_and_checks_them_last() {
        let names = |domain: &'static str| (0..501).map(move |index| format!("host{index}.{domain}"));
        let root = issue_certificate(certificate_params("root", AUTHORITY), None);

        let mut authority = certificate_params("constrained", AUTHORITY);
        let excluded_subtrees = names("denied").map(GeneralSubtree::DnsName).collect();
        authority.name_constraints = Some(NameConstraints { permitted_subtrees: Vec::new(), excluded_subtrees });
        let authority = issue_certificate(authority, Some(&root));

        let server = |domain| {
            let params = CertificateParams::new(Vec::from_iter(names(domain).chain([HOST.to_owned()]))).unwrap();
            issue_certificate(params, Some(&authority))
        };
        assert!(verify(&root, &server("allowed"), &[&authority]).unwrap_err().contains("TooManyConstraints"));

        let unrelated = issue_certificate(certificate_params("unrelated", AUTHORITY), None);
        assert!(verify(&unrelated, &server("denied"), &[&authority]).unwrap_err().contains("UnknownIssuer"));
    }

    #[test]
    fn rejects_tampered_certificates() {
        let root = issue_certificate(certificate_params("root", AUTHORITY), None);
        let mut server = issue_certificate(certificate_params("server", IsCa::ExplicitNoCa), Some(&root));
        let original = server.der.to_vec();
        let signed = Certificate::parse(&original).unwrap().x509.tbs_certificate.as_ref().len();
        // The signed part follows a header of four bytes.
        for index in (4..4 + signed).chain(original.len() - 64..original.len()) {
            let mut changed = original.clone();
            changed[index] ^= 1;
            server.der = changed.into();
            assert!(verify(&root, &server, &[]).is_err(), "{index}");
        }
    }

    #[test]
    fn rejects_invalid_chains() {
        let root = issue_certificate(certificate_params("root", AUTHORITY), None);
        let namesake = issue_certificate(certificate_params("root", AUTHORITY), None);
        let server = issue_certificate(certificate_params("another server", IsCa::ExplicitNoCa), Some(&root));
        let mut constrained = certificate_params("constrained", AUTHORITY);
        let permitted_subtrees = vec![GeneralSubtree::DnsName("other.example".to_owned())];
        constrained.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
        let constrained = issue_certificate(constrained, Some(&root));
        assert!(verify(&root, &namesake, &[]).is_err());
        for kind in CA_VARIANTS {
            let own = issue_certificate(certificate_params("server", kind), None);
            assert!(verify(&root, &own, &[&own]).is_err(), "{kind:?}");
            for parent in [&namesake, &server, &constrained] {
                assert!(
                    verify(&root, &issue_certificate(certificate_params("server", kind), Some(parent)), &[parent])
                        .is_err(),
                    "{kind:?}"
                );
            }
        }
    }
}
