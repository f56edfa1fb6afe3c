//! Provider source addresses: `[hostname/][namespace/]type`.
//!
//! As in OpenTofu, each part is normalized with IDNA, and parts that are unsafe in URLs or paths are rejected.

use std::fmt;

use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_url;
use thiserror::Error;

/// The registry for addresses without a hostname, as in the Go bridge.
pub(crate) const DEFAULT_HOST: &str = "registry.opentofu.org";

/// The namespace for addresses without one.
pub(crate) const DEFAULT_NAMESPACE: &str = "hashicorp";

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
    reason: Hinted,
}

impl AddressError {
    /// Formats the message and its hint on one line, for use as the cause of an error that has its own hint.
    pub(crate) fn into_cause(mut self) -> String {
        match self.reason.hint.take() {
            Some(hint) => format!("{self}; {hint}"),
            None => self.to_string(),
        }
    }

    /// Returns `true` if the message ends with its own hint.
    pub(crate) fn has_hint(&self) -> bool {
        self.reason.hint.is_some()
    }
}

impl ProviderAddress {
    /// Parses an address.
    ///
    /// # Errors
    /// Fails if the number of parts or any part is invalid.
    pub fn parse(text: &str) -> Result<Self, AddressError> {
        let error = |reason: Hinted| AddressError { address: text.to_owned(), reason };

        // An `@` before a slash indicates `user:password@host/...`. Any other `@` introduces a version.
        if text.rsplit_once('@').is_some_and(|(_, rest)| rest.contains('/')) {
            let reason = Hinted::new("an address must not contain credentials")
                .or_hint("use a `credentials` block or a TF_TOKEN_ variable");
            return Err(AddressError { address: redact_url(text), reason });
        }
        if let Some((_, version)) = text.split_once('@') {
            let reason = Hinted::new("an address must not contain a version")
                .or_hint(format!("pass {version:?} as a separate argument"));
            return Err(error(reason));
        }

        let parts: Vec<&str> = text.split('/').collect();
        let (hostname, namespace, provider_type) = match parts.as_slice() {
            [provider_type] | [LEGACY_NAMESPACE, provider_type] => (DEFAULT_HOST, DEFAULT_NAMESPACE, *provider_type),
            [namespace, provider_type] => (DEFAULT_HOST, *namespace, *provider_type),
            [hostname, namespace, provider_type] => (*hostname, *namespace, *provider_type),
            _ => return Err(error(Hinted::new("expected [HOSTNAME/][NAMESPACE/]TYPE"))),
        };

        Ok(Self {
            hostname: normalize_hostname(hostname).map_err(|reason| error(reason.into()))?,
            namespace: normalize_part(namespace, "namespace").map_err(|reason| error(reason.into()))?,
            provider_type: normalize_type(provider_type).map_err(error)?,
        })
    }

    /// Returns the address for use in messages, omitting the hostname if it is the default registry.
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

fn normalize_type(text: &str) -> Result<String, Hinted> {
    let name = normalize_part(text, "type")?;

    for prefix in REPOSITORY_PREFIXES {
        if let Some(rest) = name.strip_prefix(prefix)
            && !rest.is_empty()
        {
            let reason = Hinted::new(format!("{text:?} is a repository name, not a provider type"));
            return Err(reason.or_hint(format!("use the type {rest:?}")));
        }
    }

    match RESERVED_PREFIXES.iter().find(|prefix| name.starts_with(**prefix)) {
        Some(prefix) => Err(Hinted::new(format!("the type must not start with {prefix:?}"))),
        None => Ok(name),
    }
}

/// Normalizes a namespace or type, which must be a single label of letters, digits and dashes.
///
/// A namespace may also contain underscores, as the names of HCP Terraform organizations do.
pub(crate) fn normalize_part(text: &str, part: &str) -> Result<String, String> {
    let invalid = |reason: &str| format!("the {part} {text:?} {reason}");

    if text.is_empty() {
        return Err(format!("the {part} is empty"));
    }
    if text.contains('.') {
        return Err(invalid("must not contain dots"));
    }
    // IDNA reserves consecutive dashes for its encoding.
    if text.contains("--") {
        return Err(invalid("must not contain consecutive dashes"));
    }

    // A round trip through ASCII applies IDNA's case folding and Unicode normalization.
    let ascii = idna::domain_to_ascii_cow(text.as_bytes(), idna::AsciiDenyList::URL)
        .map_err(|_| invalid("must contain only letters, digits and dashes"))?;
    let (normalized, _) = idna::domain_to_unicode(&ascii);

    let allows_underscores = part == "namespace";
    if allows_underscores && normalized.trim_matches('_') != normalized {
        return Err(invalid("must not start or end with an underscore"));
    }

    let separators: &[char] = if allows_underscores { &['-', '_'] } else { &['-'] };
    let has_valid_chars = normalized.chars().all(|c| c.is_alphanumeric() || separators.contains(&c));
    if !has_valid_chars || normalized.starts_with('-') || normalized.ends_with('-') {
        return Err(invalid("must contain only letters, digits and dashes, and must not start or end with a dash"));
    }
    Ok(normalized)
}

/// Normalizes a hostname with IDNA and removes the default port.
pub(crate) fn normalize_hostname(text: &str) -> Result<String, String> {
    if text.is_empty() {
        return Err("the hostname is empty".to_owned());
    }

    let invalid = |reason: &str| format!("the hostname {:?} {reason}", redact_url(text));
    let (name, port) = match text.split_once(':') {
        Some((name, port)) => {
            let port: u16 = port.parse().map_err(|_| invalid("has an invalid port"))?;
            (name, Some(port))
        }
        None => (text, None),
    };

    // The round trip through ASCII validates the name and gives equivalent spellings the same result.
    let ascii = idna::domain_to_ascii_cow(name.as_bytes(), idna::AsciiDenyList::URL)
        .map_err(|_| invalid("is not a valid DNS name"))?;
    if ascii.is_empty() || ascii.split('.').any(str::is_empty) {
        return Err(invalid("is not a valid DNS name"));
    }

    let (name, _) = idna::domain_to_unicode(&ascii);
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
            ("app.terraform.io/My_Org/null", "app.terraform.io/my_org/null"),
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
            ("_a/b", "the namespace \"_a\" must not start or end with an underscore"),
            ("a_/b", "the namespace \"a_\" must not start or end with an underscore"),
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
