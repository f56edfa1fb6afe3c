//! Matches providers against an integration's scope.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Integration;

const TERRAFORM_REGISTRY: &str = "registry.terraform.io";

/// Terraform's and OpenTofu's registries, which publish the same providers.
const PUBLIC_REGISTRIES: [&str; 2] = [TERRAFORM_REGISTRY, "registry.opentofu.org"];

/// The namespace of a script package that was built without an address.
const PLACEHOLDER_NAMESPACE: &str = "local";

/// The embedded provider, which cannot tell under which address it was installed.
const EMBEDDED_PROVIDER: &str = "denobridge";

impl Integration {
    /// Returns `true` if the scope includes a provider, given by its source address or, if that is unknown, by its
    /// name. `type_names` are some of its types, by which `google` includes `google-beta`.
    ///
    /// An empty scope includes every provider.
    #[must_use]
    pub fn is_for<'a>(&self, provider: &str, type_names: impl IntoIterator<Item = &'a str>) -> bool {
        let is_listed = |prefix: &str| self.providers.iter().any(|entry| entry.eq_ignore_ascii_case(prefix));

        self.providers.is_empty()
            || self.providers.iter().any(|entry| matches_provider(entry, provider))
            || type_names.into_iter().filter_map(type_prefix).any(is_listed)
    }
}

/// Returns `google` for `google_sql_user`.
fn type_prefix(type_name: &str) -> Option<&str> {
    type_name.split_once('_').map(|(prefix, _)| prefix)
}

/// Returns one type name for each prefix, which is enough for [`Integration::is_for`].
pub(crate) fn sample_types<'a>(type_names: impl IntoIterator<Item = &'a Arc<str>>) -> Vec<Arc<str>> {
    let by_prefix: BTreeMap<_, _> = type_names.into_iter().map(|name| (type_prefix(name), name)).collect();
    by_prefix.into_values().cloned().collect()
}

/// Compares two providers. If either has no known publisher, only their names count.
pub(crate) fn matches_provider(entry: &str, provider: &str) -> bool {
    let entry = entry.to_lowercase();
    let entry = ProviderAddress::parse(&entry);

    let provider = provider.to_lowercase();
    if !provider.contains('/') {
        // The name may come from an executable, where Terraform allows a suffix: `terraform-provider-random_linux`.
        return provider.strip_prefix(entry.name).is_some_and(|rest| rest.is_empty() || rest.starts_with(['_', '.']));
    }

    let provider = ProviderAddress::parse(&provider);
    let publishers_match = match (entry.publisher, provider.publisher) {
        (Some(expected), Some(actual)) => expected == actual,
        _ => true,
    };
    entry.name == provider.name && publishers_match
}

/// A provider address in a form that does not depend on the host or the installation method.
struct ProviderAddress<'a> {
    name: &'a str,
    /// The registry host and the namespace, if known.
    publisher: Option<(&'a str, &'a str)>,
}

impl<'a> ProviderAddress<'a> {
    fn parse(address: &'a str) -> Self {
        let mut segments = address.rsplitn(3, '/');
        let name = segments.next().unwrap_or_default();
        let namespace = segments.next();
        let host = segments.next().map(|host| host.strip_suffix(":443").unwrap_or(host));

        let private_host = host.filter(|host| !PUBLIC_REGISTRIES.contains(host));
        let publisher = match (private_host, namespace) {
            // The embedded provider cannot tell under which address it was installed.
            _ if name == EMBEDDED_PROVIDER => None,
            // Neither a bare name nor the placeholder address of a script package identifies a publisher.
            (_, None) | (None | Some("denobridge.invalid"), Some(PLACEHOLDER_NAMESPACE)) => None,
            // OpenTofu publishes its builds of HashiCorp's providers under both namespaces.
            (None, Some("opentofu")) => Some((TERRAFORM_REGISTRY, "hashicorp")),
            (host, Some(namespace)) => Some((host.unwrap_or(TERRAFORM_REGISTRY), namespace)),
        };

        Self { name, publisher }
    }
}

/// Returns `true` if a string is a valid provider name or source address.
pub(super) fn is_valid_provider(text: &str) -> bool {
    // The longest form is `host/namespace/name`.
    text.split('/').count() <= 3 && text.split('/').all(is_valid_segment)
}

fn is_valid_segment(segment: &str) -> bool {
    !segment.is_empty() && segment.chars().all(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | ':'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_provider_by_name_or_address() {
        let spellings = [
            "random",
            "HashiCorp/Random",
            "opentofu/random",
            "registry.terraform.io/hashicorp/random",
            "registry.terraform.io:443/hashicorp/random",
            "registry.opentofu.org/hashicorp/random",
            "registry.opentofu.org/local/random",
        ];
        for entry in spellings {
            for provider in spellings {
                assert!(matches_provider(entry, provider), "{entry} must match {provider}");
            }
            assert!(matches_provider(entry, "random_v3") && !matches_provider(entry, "random-beta"), "{entry}");
            assert!(!matches_provider(entry, "rand") && !matches_provider(entry, "hashicorp/time"), "{entry}");
        }
    }

    #[test]
    fn name_covers_providers_with_its_types() {
        let program = crate::configuration::Program::Command(Vec::new());
        let scoped =
            |name: &str| Integration { providers: vec![name.into()], ..Integration::new("a", program.clone(), "") };

        assert!(scoped("Google").is_for("hashicorp/google-beta", ["google_sql_user"]));
        assert!(scoped("google-beta").is_for("hashicorp/google-beta", ["google_sql_user"]));
        assert!(!scoped("google-beta").is_for("hashicorp/google", ["google_sql_user"]));
        assert!(!scoped("aws").is_for("hashicorp/awscc", ["awscc_s3_bucket"]));
    }

    #[test]
    fn compares_publishers_only_when_both_known() {
        for entry in ["other/random", "example.com/hashicorp/random", "example.com/local/random"] {
            assert!(!matches_provider(entry, "registry.terraform.io/hashicorp/random"), "{entry}");
            assert!(matches_provider(entry, entry) && matches_provider(entry, "random"), "{entry}");
        }
        assert!(matches_provider("example.com/team/denobridge", "registry.terraform.io/brad-jones/denobridge"));
    }

    #[test]
    fn rejects_invalid_provider_names() {
        assert!(is_valid_provider("random") && is_valid_provider("localhost:8080/a/b"));
        for text in ["", "a//b", "a/b/c/d", "a b", "/a", "https://a"] {
            assert!(!is_valid_provider(text), "{text:?}");
        }
    }
}
