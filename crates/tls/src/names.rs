//! Matches subject alternative names against the server's hostname and against name constraints.

use std::mem::discriminant;
use std::net::IpAddr;

use rustls::pki_types::ServerName;
use x509_parser::extensions::{GeneralName, GeneralSubtree};

use crate::certificate::{Certificate, extension};
use crate::rejection::{Rejection, RejectionReason};

/// Checks that the certificate lists `host`. The common name does not count.
pub(crate) fn check_host(certificate: &Certificate<'_>, host: &ServerName<'_>) -> Result<(), Rejection> {
    let names = certificate.alternative_names();
    let is_match = |name: &GeneralName<'_>| match (name, host) {
        (GeneralName::DNSName(pattern), ServerName::DnsName(host)) => matches_host(pattern, host.as_ref()),
        (GeneralName::IPAddress(bytes), ServerName::IpAddress(host)) => {
            parse_ip_address(bytes).map(|address| address.to_canonical()) == Some(IpAddr::from(*host).to_canonical())
        }
        _ => false,
    };
    if names.iter().any(is_match) {
        return Ok(());
    }

    let names = names.iter().filter_map(format_name).collect();
    Err(certificate.reject(RejectionReason::NotValidForName { host: host.to_str().into_owned(), names }))
}

fn matches_host(pattern: &str, host: &str) -> bool {
    let relative = host.strip_suffix('.').unwrap_or(host);
    match pattern.strip_prefix("*.") {
        Some(domain) => parent_domain(relative).is_some_and(|parent| parent.eq_ignore_ascii_case(domain)),
        None => pattern.eq_ignore_ascii_case(relative) || pattern.eq_ignore_ascii_case(host),
    }
}

/// Checks all names in `chain` against the name constraints of `issuer`.
pub(crate) fn check_constraints(
    issuer: &Certificate<'_>,
    chain: &[&Certificate<'_>],
    remaining_comparisons: &mut usize,
) -> Result<(), Rejection> {
    let Some(constraints) = extension!(issuer, NameConstraints) else { return Ok(()) };
    let permitted = constraints.permitted_subtrees.as_deref().unwrap_or_default();
    let excluded = constraints.excluded_subtrees.as_deref().unwrap_or_default();

    for name in chain.iter().flat_map(|certificate| certificate.alternative_names()).filter(|name| is_supported(name)) {
        let remaining = remaining_comparisons.checked_sub(permitted.len() + excluded.len());
        *remaining_comparisons = remaining.ok_or_else(|| issuer.reject(RejectionReason::TooManyConstraints))?;

        if !is_allowed(name, permitted, excluded) {
            return Err(issuer.reject(RejectionReason::NameConstraint(format_name(name).unwrap_or_default())));
        }
    }
    Ok(())
}

fn is_allowed(name: &GeneralName<'_>, permitted: &[GeneralSubtree<'_>], excluded: &[GeneralSubtree<'_>]) -> bool {
    let is_well_formed = matches!(name, GeneralName::IPAddress(_)) || domain(name).is_some_and(is_valid_domain);
    if !is_well_formed {
        return false;
    }

    // A type of name is unrestricted unless a permitted subtree has that type.
    let mut permitted = permitted.iter().filter(|subtree| discriminant(&subtree.base) == discriminant(name)).peekable();
    let is_restricted = permitted.peek().is_some();
    if is_restricted && !permitted.any(|subtree| matches_constraint(&subtree.base, name)) {
        return false;
    }

    !excluded.iter().any(|subtree| matches_constraint(&subtree.base, name) || overlaps_wildcard(&subtree.base, name))
}

fn matches_constraint(constraint: &GeneralName<'_>, name: &GeneralName<'_>) -> bool {
    use GeneralName::{DNSName, IPAddress, RFC822Name, URI};

    match (constraint, name) {
        (IPAddress(range), IPAddress(address)) => {
            // The constraint is a network address followed by a mask of the same length.
            let (network, mask) = range.split_at(range.len() / 2);
            network.len() == address.len()
                && network
                    .iter()
                    .zip(*address)
                    .zip(mask)
                    .all(|((network, address), mask)| (network ^ address) & mask == 0)
        }
        // A constraint with `@` names one mailbox, whose local part is case-sensitive.
        (RFC822Name(mailbox), RFC822Name(address)) if mailbox.contains('@') => {
            let Some((expected_user, expected_domain)) = mailbox.rsplit_once('@') else { return false };
            let Some((user, domain)) = address.rsplit_once('@') else { return false };
            user == expected_user && domain.eq_ignore_ascii_case(expected_domain)
        }
        (DNSName(base), DNSName(_)) | (RFC822Name(base), RFC822Name(_)) | (URI(base), URI(_)) => {
            domain(name).is_some_and(|domain| is_within_domain(domain, base))
        }
        _ => false,
    }
}

/// Returns `true` if `domain` is `base` or a subdomain. A `base` with a leading dot matches only subdomains, and an
/// empty `base` matches every domain.
fn is_within_domain(domain: &str, base: &str) -> bool {
    let Some(start) = domain.len().checked_sub(base.len()) else { return false };
    let (prefix, suffix) = domain.as_bytes().split_at(start);

    let is_at_label = base.is_empty() || base.starts_with('.') || prefix.is_empty() || prefix.ends_with(b".");
    is_at_label && suffix.eq_ignore_ascii_case(base.as_bytes())
}

/// Returns `true` if `name` is a wildcard that covers the constraint, as `*.example.com` covers `a.example.com`.
fn overlaps_wildcard(constraint: &GeneralName<'_>, name: &GeneralName<'_>) -> bool {
    let (GeneralName::DNSName(base), GeneralName::DNSName(name)) = (constraint, name) else { return false };
    let Some(base_parent) = parent_domain(base) else { return false };
    let Some(name_parent) = parent_domain(name) else { return false };

    name.starts_with('*') && base_parent.eq_ignore_ascii_case(name_parent)
}

/// Returns whether verification understands this type of name.
pub(crate) fn is_supported(name: &GeneralName<'_>) -> bool {
    use GeneralName::{DNSName, IPAddress, RFC822Name, URI};
    matches!(name, DNSName(_) | IPAddress(_) | RFC822Name(_) | URI(_))
}

pub(crate) fn is_valid_constraint(constraint: &GeneralName<'_>) -> bool {
    match constraint {
        GeneralName::IPAddress(range) => {
            // A range is an IPv4 or IPv6 address followed by its mask, whose ones must precede its zeros.
            let mask = &range[range.len() / 2..];
            let bits = mask.iter().flat_map(|byte| (0..u8::BITS).rev().map(move |bit| byte >> bit & 1));
            matches!(range.len(), 8 | 32) && bits.is_sorted_by(|earlier, later| earlier >= later)
        }
        GeneralName::RFC822Name(base) if base.contains('@') => domain(constraint).is_some_and(is_valid_domain),
        GeneralName::URI(base) if base.parse::<IpAddr>().is_ok() => false,
        GeneralName::DNSName(base) | GeneralName::RFC822Name(base) | GeneralName::URI(base) => {
            base.is_empty() || is_valid_domain(base.strip_prefix('.').unwrap_or(base))
        }
        other => !matches!(other, GeneralName::Invalid(..)),
    }
}

/// Returns the part of a name that domain constraints apply to.
fn domain<'a>(name: &GeneralName<'a>) -> Option<&'a str> {
    match *name {
        GeneralName::DNSName(name) => Some(name),
        GeneralName::RFC822Name(address) => address.rsplit_once('@').map(|(_, domain)| domain),
        GeneralName::URI(uri) => {
            let (_scheme, rest) = uri.split_once(':')?;
            let authority = rest.strip_prefix("//")?.split(['/', '?', '#']).next()?;
            let host = authority.rsplit('@').next()?.split(':').next()?;

            let is_ip_address = host.starts_with('[') || host.parse::<IpAddr>().is_ok();
            if is_ip_address { None } else { Some(host) }
        }
        _ => None,
    }
}

fn is_valid_domain(domain: &str) -> bool {
    domain.split('.').all(|label| !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_graphic()))
}

fn parent_domain(domain: &str) -> Option<&str> {
    let (_, parent) = domain.split_once('.')?;
    Some(parent)
}

fn parse_ip_address(bytes: &[u8]) -> Option<IpAddr> {
    if let Ok(ipv4) = <[u8; 4]>::try_from(bytes) {
        return Some(IpAddr::from(ipv4));
    }

    let ipv6 = <[u8; 16]>::try_from(bytes).ok()?;
    Some(IpAddr::from(ipv6))
}

fn format_name(name: &GeneralName<'_>) -> Option<String> {
    match *name {
        GeneralName::DNSName(text) | GeneralName::RFC822Name(text) | GeneralName::URI(text) => Some(text.to_owned()),
        GeneralName::IPAddress(bytes) => parse_ip_address(bytes).map(|address| address.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_matches_exactly_one_label() {
        for (pattern, host, expected) in [
            ("*.example.com", "A.Example.com.", true),
            ("*.example.com", "example.com", false),
            ("*.example.com", "a.b.example.com", false),
            ("a*.example.com", "ab.example.com", false),
            ("a.*.com", "a.example.com", false),
            ("*.", "example.", false),
        ] {
            assert_eq!(matches_host(pattern, host), expected, "{pattern} {host}");
        }
    }
}
