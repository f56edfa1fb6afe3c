//! Parses a certificate, and checks the rules that involve no other certificate.

use std::collections::HashSet;

use rustls::pki_types::UnixTime;
use x509_parser::asn1_rs::{Any, FromDer as _, Oid, oid};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{GeneralName, NameConstraints, ParsedExtension, X509Extension};
use x509_parser::x509::X509Version;

use crate::names;
use crate::rejection::{Rejection, RejectionReason};

/// The extensions that verification reads. Ignoring a malformed one could lift a restriction.
const ENFORCED_EXTENSIONS: [Oid<'static>; 9] = [
    oid!(2.5.29.15), // keyUsage
    oid!(2.5.29.17), // subjectAltName
    oid!(2.5.29.19), // basicConstraints
    oid!(2.5.29.30), // nameConstraints
    oid!(2.5.29.32), // certificatePolicies
    oid!(2.5.29.33), // policyMappings
    oid!(2.5.29.36), // policyConstraints
    oid!(2.5.29.37), // extKeyUsage
    oid!(2.5.29.54), // inhibitAnyPolicy
];

/// Like Go, denobridge accepts this extension as critical although it does not check revocation.
const CRL_DISTRIBUTION_POINTS: Oid<'static> = oid!(2.5.29.31);

/// Returns the content of a certificate's extension, given its variant of [`ParsedExtension`].
macro_rules! extension {
    ($certificate:expr, $variant:ident) => {
        $certificate.x509.extensions().iter().find_map(|extension| match extension.parsed_extension() {
            x509_parser::extensions::ParsedExtension::$variant(content) => Some(content),
            _ => None,
        })
    };
}
pub(crate) use extension;

/// A well-formed certificate.
pub(crate) struct Certificate<'a> {
    pub x509: X509Certificate<'a>,
}

impl<'a> Certificate<'a> {
    pub(crate) fn parse(der: &'a [u8]) -> Result<Self, Rejection> {
        let Ok(([], x509)) = X509Certificate::from_der(der) else {
            let reason = RejectionReason::Malformed("invalid X.509 encoding".to_owned());
            return Err(Rejection { subject: "unknown".to_owned(), reason });
        };

        let certificate = Self { x509 };
        match certificate.validation_error() {
            Some(defect) => Err(certificate.reject(RejectionReason::Malformed(defect))),
            None => Ok(certificate),
        }
    }

    fn validation_error(&self) -> Option<String> {
        const SIGN_BIT: u8 = 0x80;

        let x509 = &self.x509;
        // Extensions were introduced in version 3.
        let is_valid_version = match x509.version {
            X509Version::V1 | X509Version::V2 => x509.extensions().is_empty(),
            X509Version::V3 => true,
            _ => false,
        };
        if !is_valid_version {
            return Some("invalid version".to_owned());
        }

        if x509.raw_serial().first().is_some_and(|byte| byte & SIGN_BIT != 0) {
            return Some("negative serial number".to_owned());
        }

        // The outer algorithm must match its signed copy, and the signature must consist of whole bytes.
        if x509.signature_algorithm != x509.tbs_certificate.signature || x509.signature_value.unused_bits != 0 {
            return Some("invalid signature encoding".to_owned());
        }

        let mut seen = HashSet::new();
        for extension in x509.extensions() {
            if !seen.insert(extension.oid.as_bytes()) || is_malformed(extension) {
                return Some(format!("invalid or repeated extension {}", extension.oid));
            }
        }

        None
    }

    pub(crate) fn subject(&self) -> &[u8] {
        self.x509.subject().as_raw()
    }

    pub(crate) fn issuer(&self) -> &[u8] {
        self.x509.issuer().as_raw()
    }

    pub(crate) fn alternative_names(&self) -> &[GeneralName<'a>] {
        extension!(self, SubjectAlternativeName).map_or(&[], |names| &names.general_names)
    }

    /// Returns whether a chain with both certificates would contain a cycle.
    pub(crate) fn has_same_identity(&self, other: &Self) -> bool {
        self.subject() == other.subject()
            && self.x509.public_key().raw == other.x509.public_key().raw
            && self.alternative_names() == other.alternative_names()
    }

    pub(crate) fn reject(&self, reason: RejectionReason) -> Rejection {
        Rejection { subject: self.x509.subject().to_string(), reason }
    }

    /// Checks the rules for every member of a server's chain, including the root.
    pub(crate) fn check_usable(&self, now: UnixTime) -> Result<(), Rejection> {
        for extension in self.x509.extensions() {
            if extension.critical && !is_supported(extension) {
                return Err(self.reject(RejectionReason::CriticalExtension(extension.oid.to_string())));
            }
        }

        let validity = self.x509.validity();
        let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        if now < validity.not_before.timestamp() {
            return Err(self.reject(RejectionReason::NotValidYet(validity.not_before)));
        }
        if now > validity.not_after.timestamp() {
            return Err(self.reject(RejectionReason::Expired(validity.not_after)));
        }

        if extension!(self, ExtendedKeyUsage).is_some_and(|usage| !usage.any && !usage.server_auth) {
            return Err(self.reject(RejectionReason::InvalidPurpose));
        }
        Ok(())
    }

    /// Checks that this certificate may issue a chain with this many `intermediates`.
    pub(crate) fn check_issuer(&self, is_root: bool, intermediates: usize) -> Result<(), Rejection> {
        let constraints = extension!(self, BasicConstraints);
        let is_authority = match constraints {
            Some(constraints) => constraints.ca,
            // Before version 3, a certificate had no way to declare itself an authority.
            None => is_root && self.x509.version != X509Version::V3,
        };
        if !is_authority {
            return Err(self.reject(RejectionReason::NotAuthority));
        }

        // A key usage extension without any flags imposes no restriction.
        if extension!(self, KeyUsage).is_some_and(|usage| usage.flags != 0 && !usage.key_cert_sign()) {
            return Err(self.reject(RejectionReason::CannotSign));
        }

        match constraints.and_then(|constraints| constraints.path_len_constraint) {
            Some(limit) if intermediates > limit as usize => Err(self.reject(RejectionReason::PathLength(limit))),
            _ => Ok(()),
        }
    }
}

fn is_malformed(extension: &X509Extension<'_>) -> bool {
    match extension.parsed_extension() {
        ParsedExtension::SubjectAlternativeName(names) => names.general_names.iter().any(|name| match name {
            // An IPv4 address has 4 bytes, and an IPv6 address has 16.
            GeneralName::IPAddress(address) => !matches!(address.len(), 4 | 16),
            GeneralName::DNSName(text) | GeneralName::RFC822Name(text) | GeneralName::URI(text) => !text.is_ascii(),
            other => matches!(other, GeneralName::Invalid(..)),
        }),
        ParsedExtension::NameConstraints(constraints) => {
            // x509-parser silently drops a subtree list that it cannot parse, so compare with the encoded list count.
            let parsed_lists = constraints.permitted_subtrees.iter().chain(&constraints.excluded_subtrees).count();
            parsed_lists == 0
                || count_nonempty_fields(extension.value) != Some(parsed_lists)
                || !constraint_subtrees(constraints).all(names::is_valid_constraint)
        }
        ParsedExtension::CertificatePolicies(policies) => {
            let mut seen = HashSet::new();
            !policies.iter().all(|policy| seen.insert(policy.policy_id.as_bytes()))
        }
        ParsedExtension::ParseError { .. } | ParsedExtension::UnsupportedExtension { .. } => {
            ENFORCED_EXTENSIONS.contains(&extension.oid)
        }
        _ => false,
    }
}

fn count_nonempty_fields(sequence: &[u8]) -> Option<usize> {
    let (_, sequence) = Any::from_der(sequence).ok()?;
    let mut rest = sequence.data;
    let mut count = 0;

    while !rest.is_empty() {
        let (next, field) = Any::from_der(rest).ok()?;
        count += usize::from(!field.data.is_empty());
        rest = next;
    }
    Some(count)
}

fn is_supported(extension: &X509Extension<'_>) -> bool {
    match extension.parsed_extension() {
        ParsedExtension::SubjectAlternativeName(names) => names.general_names.iter().any(names::is_supported),
        ParsedExtension::NameConstraints(constraints) => constraint_subtrees(constraints).all(names::is_supported),
        _ => ENFORCED_EXTENSIONS.contains(&extension.oid) || extension.oid == CRL_DISTRIBUTION_POINTS,
    }
}

fn constraint_subtrees<'c, 'a>(constraints: &'c NameConstraints<'a>) -> impl Iterator<Item = &'c GeneralName<'a>> {
    constraints.permitted_subtrees.iter().chain(&constraints.excluded_subtrees).flatten().map(|subtree| &subtree.base)
}
