//! Provider source addresses: `[hostname/][namespace/]type`.
//!
//! As in OpenTofu, each part is normalized with IDNA, and parts that are unsafe in URLs or paths are rejected.

use std::fmt;

use denobridge_core::url::redact_url;
use thiserror::Error;

/// The registry for addresses without a hostname, as in the Go bridge.
pub const DEFAULT_HOST: &str = "registry.opentofu.org";

/// The namespace for addresses without one.
pub const DEFAULT_NAMESPACE: &str = "hashicorp";

/// The placeholder namespace in Terraform 0.12 states.
const LEGACY_NAMESPACE: &str = "-";

/// Repository name prefixes, which users often copy into addresses.
const REPOSITORY_PREFIXES: [&str; 2] = ["terraform-provider-", "opentofu-provider-"];

/// Prefixes reserved for other kinds of packages.
const RESERVED_PREFIXES: [&str; 2] = ["terraform-", "opentofu-"];

/// A normalized provider source address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProviderAddress {
    /// The registry host, with an optional port.
    pub hostname: String,
    /// The publisher's namespace.
    pub namespace: String,
    /// The provider's name.
    pub provider_type: String,
}

/// An invalid provider address.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("invalid provider address {address:?}: {reason}")]
pub struct AddressError {
    address: String,
    reason: String,
}

impl ProviderAddress {
    /// Parses an address.
    ///
    /// # Errors
    /// Fails if the number of parts or any part is invalid.
    pub fn parse(text: &str) -> Result<Self, AddressError> {
        let error = |reason: String| AddressError { address: text.to_owned(), reason };
        if text.rsplit_once('@').is_some_and(|(_, rest)| rest.contains('/')) {
            let reason =
                "an address must not contain credentials\nhint: use a `credentials` block or a TF_TOKEN_ variable"
                    .to_owned();
            return Err(AddressError { address: redact_url(text), reason });
        }
        if let Some((_, version)) = text.split_once('@') {
            return Err(error(format!(
                "an address must not contain a version\nhint: pass {version:?} as a separate argument"
            )));
        }
        let parts: Vec<&str> = text.split('/').collect();
        let (hostname, namespace, provider_type) = match parts.as_slice() {
            [provider_type] | [LEGACY_NAMESPACE, provider_type] => (DEFAULT_HOST, DEFAULT_NAMESPACE, *provider_type),
            [namespace, provider_type] => (DEFAULT_HOST, *namespace, *provider_type),
            [hostname, namespace, provider_type] => (*hostname, *namespace, *provider_type),
            _ => return Err(error("expected [HOSTNAME/][NAMESPACE/]TYPE".to_owned())),
        };
        Ok(Self {
            hostname: normalize_hostname(hostname).map_err(error)?,
            namespace: normalize_part(namespace, "namespace").map_err(error)?,
            provider_type: normalize_type(provider_type).map_err(error)?,
        })
    }

    /// The short address for messages, without default parts.
    #[must_use]
    pub fn for_display(&self) -> String {
        let Self { hostname, namespace, provider_type } = self;
        if hostname == DEFAULT_HOST { format!("{namespace}/{provider_type}") } else { self.to_string() }
    }
}

/// The full address, as stored in parameters, caches and mirrors.
impl fmt::Display for ProviderAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.hostname, self.namespace, self.provider_type)
    }
}

fn normalize_type(given: &str) -> Result<String, String> {
    let name = normalize_part(given, "type")?;
    for prefix in REPOSITORY_PREFIXES {
        if let Some(rest) = name.strip_prefix(prefix).filter(|rest| !rest.is_empty()) {
            return Err(format!("{given:?} is a repository name, not a provider type\nhint: use the type {rest:?}"));
        }
    }
    match RESERVED_PREFIXES.iter().find(|prefix| name.starts_with(**prefix)) {
        Some(prefix) => Err(format!("the type must not start with {prefix:?}")),
        None => Ok(name),
    }
}

/// A namespace or type: a single label of letters, digits and dashes.
pub(crate) fn normalize_part(given: &str, what: &str) -> Result<String, String> {
    let reason = |reason: &str| format!("the {what} {given:?} {reason}");
    if given.is_empty() {
        return Err(format!("the {what} is empty"));
    }
    if given.contains('.') {
        return Err(reason("must not contain dots"));
    }
    // IDNA reserves consecutive dashes for its encoding.
    if given.contains("--") {
        return Err(reason("must not contain consecutive dashes"));
    }
    let normal = idna::domain_to_ascii_cow(given.as_bytes(), idna::AsciiDenyList::URL)
        .map_err(|_| reason("must contain only letters, digits and dashes"))?;
    let letters = |text: &str| text.chars().all(|letter| letter.is_alphanumeric() || letter == '-');
    let (normal, _) = idna::domain_to_unicode(&normal);
    if !letters(&normal) || normal.starts_with('-') || normal.ends_with('-') {
        return Err(reason("must contain only letters, digits and dashes, and must not start or end with a dash"));
    }
    Ok(normal)
}

/// Normalizes a hostname with IDNA and removes the default port.
pub(crate) fn normalize_hostname(given: &str) -> Result<String, String> {
    let reason = |reason: &str| format!("the hostname {:?} {reason}", redact_url(given));
    if given.is_empty() {
        return Err("the hostname is empty".to_owned());
    }
    let (name, port) = match given.split_once(':') {
        Some((name, port)) => (name, Some(port)),
        None => (given, None),
    };
    let port = port.map(|port| port.parse::<u16>().map_err(|_| reason("has an invalid port"))).transpose()?;
    let name = idna::domain_to_ascii_cow(name.as_bytes(), idna::AsciiDenyList::URL)
        .map_err(|_| reason("is not a valid DNS name"))?;
    if name.is_empty() || name.split('.').any(str::is_empty) {
        return Err(reason("is not a valid DNS name"));
    }
    let (name, _) = idna::domain_to_unicode(&name);
    Ok(match port {
        None | Some(443) => name,
        Some(port) => format!("{name}:{port}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// What is an address once is one for ever: it is kept in this form, and is part of paths and of URLs.
        #[test]
        fn normalization_is_idempotent(text in r"[A-Za-z0-9äßλ.:/_?\-]{0,30}") {
            if let Ok(address) = ProviderAddress::parse(&text) {
                prop_assert_eq!(&ProviderAddress::parse(&address.to_string()).unwrap(), &address);
                let parts = [&address.namespace, &address.provider_type];
                prop_assert!(parts.iter().all(|part| !part.contains(['/', '.', '\\', '?', '%'])));
                prop_assert!(!address.hostname.contains(['/', '\\', '?', '%', '@']) && !address.hostname.starts_with('.'));
            }
        }
    }

    #[test]
    fn normalizes_equivalent_spellings() {
        for (given, normal) in [
            ("random", "registry.opentofu.org/hashicorp/random"),
            ("hashicorp/random", "registry.opentofu.org/hashicorp/random"),
            ("HashiCorp/Random", "registry.opentofu.org/hashicorp/random"),
            ("registry.terraform.io/hashicorp/aws", "registry.terraform.io/hashicorp/aws"),
            ("Registry.Terraform.IO:443/a/b", "registry.terraform.io/a/b"),
            ("localhost:8443/a/b-c", "localhost:8443/a/b-c"),
            ("ÄPFEL/birne", "registry.opentofu.org/äpfel/birne"),
            ("-/random", "registry.opentofu.org/hashicorp/random"),
            ("1and1/x2", "registry.opentofu.org/1and1/x2"),
        ] {
            assert_eq!(ProviderAddress::parse(given).unwrap().to_string(), normal, "{given}");
        }
        assert_eq!(ProviderAddress::parse("a/b").unwrap().for_display(), "a/b");
        assert_eq!(ProviderAddress::parse("example.com/a/b").unwrap().for_display(), "example.com/a/b");
    }

    #[test]
    fn rejects_invalid_addresses() {
        for (given, reason) in [
            ("", "the type is empty"),
            ("a/", "the type is empty"),
            ("a/b/c/d", "expected [HOSTNAME/][NAMESPACE/]TYPE"),
            ("/a/b", "the hostname is empty"),
            ("a/b@1.2", "an address must not contain a version\nhint: pass \"1.2\" as a separate argument"),
            ("a.b/c", "the namespace \"a.b\" must not contain dots"),
            ("a/b--c", "the type \"b--c\" must not contain consecutive dashes"),
            (
                "a/b_c",
                "the type \"b_c\" must contain only letters, digits and dashes, and must not start or end with a dash",
            ),
            (
                "a/-b",
                "the type \"-b\" must contain only letters, digits and dashes, and must not start or end with a dash",
            ),
            ("a/b c", "the type \"b c\" must contain only letters, digits and dashes"),
            (
                "a/terraform-provider-b",
                "\"terraform-provider-b\" is a repository name, not a provider type\nhint: use the type \"b\"",
            ),
            ("a/terraform-b", "the type must not start with \"terraform-\""),
            ("example.com:x/a/b", "the hostname \"example.com:x\" has an invalid port"),
            ("example..com/a/b", "the hostname \"example..com\" is not a valid DNS name"),
        ] {
            let error = ProviderAddress::parse(given).unwrap_err().to_string();
            assert_eq!(error, format!("invalid provider address {given:?}: {reason}"));
        }
    }
}
