//! The target of a request.

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_hosts::pulumi_state::{is_default_provider, parse_urn};

/// The resource that a request targets.
#[derive(Clone, Debug, Default)]
pub(crate) struct Subject {
    pub(crate) urn: String,
    /// The logical name. Derived from the URN if the engine leaves it empty.
    pub(crate) name: String,
    /// The type token. Derived from the URN if the engine leaves it empty.
    pub(crate) token: String,
}

impl Subject {
    pub(crate) fn new(urn: String, name: String, token: String) -> Self {
        let (urn_token, urn_name) = parse_urn(&urn).unwrap_or_default();

        let name = if name.is_empty() { urn_name.to_owned() } else { name };
        let token = if token.is_empty() { urn_token.to_owned() } else { token };
        Self { urn, name, token }
    }

    /// Returns `true` if the target is a provider. An unspecified target is assumed to be one.
    pub(crate) fn is_provider(&self) -> bool {
        self.token.is_empty() || self.token.starts_with(PROVIDER_TOKEN_PREFIX)
    }

    /// Returns `true` if the target is the default provider, which uses the stack configuration.
    pub(crate) fn is_default_provider(&self) -> bool {
        is_default_provider(&self.name)
    }

    /// Returns the token's package, such as `acme` for `acme:index:Server` or `pulumi:providers:acme`.
    pub(crate) fn package(&self) -> &str {
        match self.token.strip_prefix(PROVIDER_TOKEN_PREFIX) {
            Some(package) => package,
            None => self.token.split(':').next().unwrap_or_default(),
        }
    }
}
