//! The `provider_installation` block of the CLI configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use denobridge_core::url::redact_url;
use reqwest::Url;

use super::ast::{Body, Item, Value};
use super::oci::RepositoryTemplate;
use crate::address::{DEFAULT_HOST, ProviderAddress, normalize_hostname, normalize_part};
use crate::environment::Environment;

/// A parsed `provider_installation` block.
#[derive(Clone, Debug)]
pub(crate) struct InstallationConfig {
    /// The installation methods in file order. The first method that has the requested version is used.
    pub(crate) methods: Vec<InstallationMethod>,
    /// The file that contains the block, for use in error messages.
    pub(crate) file: String,
}

/// An installation method and the providers that it applies to.
#[derive(Clone, Debug)]
pub(crate) struct InstallationMethod {
    pub(crate) kind: MethodKind,
    include: Vec<ProviderPattern>,
    exclude: Vec<ProviderPattern>,
}

/// A source of providers.
#[derive(Clone, Debug)]
pub(crate) enum MethodKind {
    /// The registry in the provider's address.
    Direct { download_retries: Option<u32> },
    /// A network mirror.
    NetworkMirror { url: Url, download_retries: Option<u32>, trusts_all_hashes: bool },
    /// A filesystem mirror.
    FilesystemMirror { dir: PathBuf },
    /// A mirror in an OCI registry.
    OciMirror { template: RepositoryTemplate },
}

impl InstallationMethod {
    /// Returns `true` if the method applies to a provider. `exclude` takes precedence over `include`.
    pub(crate) fn applies_to(&self, address: &ProviderAddress) -> bool {
        self.applies_to_aliases(&[address])
    }

    /// Like [`Self::applies_to`], for a provider that patterns can match under any of `aliases`.
    pub(crate) fn applies_to_aliases(&self, aliases: &[&ProviderAddress]) -> bool {
        let matches = |pattern: &ProviderPattern| aliases.iter().any(|address| pattern.matches(address));
        if self.exclude.iter().any(matches) {
            return false;
        }

        self.include.is_empty() || self.include.iter().any(matches)
    }
}

/// A provider pattern of the form `[HOSTNAME/]NAMESPACE/TYPE`. A segment of `*` matches any value.
#[derive(Clone, Debug)]
struct ProviderPattern {
    /// The hostname to match. In each field, `None` represents the `*` wildcard.
    hostname: Option<String>,
    namespace: Option<String>,
    provider_type: Option<String>,
}

impl ProviderPattern {
    fn parse(text: &str) -> Result<Self, String> {
        let invalid = |reason: String| format!("invalid provider pattern {text:?}: {reason}");

        let parts: Vec<&str> = text.split('/').collect();
        let (hostname, namespace, provider_type) = match parts.as_slice() {
            [namespace, provider_type] => (DEFAULT_HOST, *namespace, *provider_type),
            [hostname, namespace, provider_type] => (*hostname, *namespace, *provider_type),
            _ => return Err(invalid("expected [HOSTNAME/]NAMESPACE/TYPE".to_owned())),
        };

        let parse_part = |segment: &str, part| match segment {
            "*" => Ok(None),
            _ => normalize_part(segment, part).map(Some).map_err(invalid),
        };
        let hostname = match hostname {
            "*" => None,
            _ => Some(normalize_hostname(hostname).map_err(invalid)?),
        };
        let namespace = parse_part(namespace, "namespace")?;
        let provider_type = parse_part(provider_type, "type")?;

        if (hostname.is_none() && namespace.is_some()) || (namespace.is_none() && provider_type.is_some()) {
            return Err(invalid("if the hostname or namespace is `*`, all later segments must also be `*`".to_owned()));
        }
        Ok(Self { hostname, namespace, provider_type })
    }

    fn matches(&self, address: &ProviderAddress) -> bool {
        let matches = |pattern: &Option<String>, part: &str| pattern.as_deref().is_none_or(|pattern| pattern == part);
        matches(&self.hostname, &address.hostname)
            && matches(&self.namespace, &address.namespace)
            && matches(&self.provider_type, &address.provider_type)
    }
}

/// The `dev_overrides` folders by provider address.
pub(crate) type DevOverrides = BTreeMap<ProviderAddress, PathBuf>;

/// Parses a `provider_installation` block into its installation methods and `dev_overrides`.
pub(super) fn parse(
    body: &Body,
    file: &str,
    environment: &Environment,
) -> Result<(InstallationConfig, DevOverrides), String> {
    let mut installation = InstallationConfig { methods: Vec::new(), file: file.to_owned() };
    let mut overrides = DevOverrides::new();

    for item in &body.items {
        // Items from JSON files have no line number.
        let location = if item.line == 0 { String::new() } else { format!("line {}: ", item.line) };
        let invalid = |reason: String| format!("{location}invalid `provider_installation` block: {reason}");

        for (kind, block) in method_blocks(item).map_err(invalid)? {
            if kind != "dev_overrides" {
                installation.methods.push(parse_method(kind, block, environment).map_err(invalid)?);
            } else if installation.methods.is_empty() {
                overrides.extend(parse_dev_overrides(block, environment).map_err(invalid)?);
            } else {
                return Err(invalid("dev_overrides must come before all other methods".to_owned()));
            }
        }
    }

    Ok((installation, overrides))
}

fn method_blocks(item: &Item) -> Result<Vec<(&str, &Body)>, String> {
    let [kind] = item.keys.as_slice() else {
        return Err(format!("the {:?} block must not have labels", item.keys.join(" ")));
    };
    if !matches!(item.value, Value::Body(_) | Value::List(_)) {
        return Err(format!("{kind:?} must be a block"));
    }

    Ok(item.value.bodies().into_iter().map(|body| (kind.as_str(), body)).collect())
}

fn parse_method(kind: &str, block: &Body, environment: &Environment) -> Result<InstallationMethod, String> {
    let patterns =
        |name| block.strings(name)?.into_iter().map(ProviderPattern::parse).collect::<Result<Vec<_>, String>>();
    let required = |name| block.string(name)?.ok_or_else(|| format!("{kind} requires {name:?}"));

    let kind = match kind {
        "direct" => MethodKind::Direct { download_retries: block.number("download_retry_count")? },
        "network_mirror" => MethodKind::NetworkMirror {
            url: parse_mirror_url(required("url")?)?,
            download_retries: block.number("download_retry_count")?,
            trusts_all_hashes: block.boolean("trust_all_hashes")?,
        },
        "filesystem_mirror" => MethodKind::FilesystemMirror { dir: environment.resolve(required("path")?) },
        "oci_mirror" => {
            let text = block.string("repository_template")?.unwrap_or_default().to_owned();
            let is_fixed = fixed_address_parts(&patterns("include")?);
            MethodKind::OciMirror { template: RepositoryTemplate { text, is_fixed } }
        }
        _ => return Err(format!("unknown installation method {kind:?}")),
    };

    Ok(InstallationMethod { kind, include: patterns("include")?, exclude: patterns("exclude")? })
}

/// Returns, for the hostname, namespace and type in that order, whether the patterns specify exactly one distinct
/// value. As in OpenTofu, wildcards are ignored.
fn fixed_address_parts(patterns: &[ProviderPattern]) -> [bool; 3] {
    let hostnames: BTreeSet<_> = patterns.iter().filter_map(|pattern| pattern.hostname.as_ref()).collect();
    let namespaces: BTreeSet<_> = patterns.iter().filter_map(|pattern| pattern.namespace.as_ref()).collect();
    let types: BTreeSet<_> = patterns.iter().filter_map(|pattern| pattern.provider_type.as_ref()).collect();

    [hostnames.len() == 1, namespaces.len() == 1, types.len() == 1]
}

/// Parses a mirror URL and adds the trailing slash that relative URLs need. HTTPS is required, because a mirror may
/// receive tokens.
fn parse_mirror_url(text: &str) -> Result<Url, String> {
    let invalid = |reason: &str| format!("the network_mirror URL {:?} {reason}", redact_url(text));
    let mut url = match Url::parse(text) {
        Ok(url) if url.scheme() == "https" => url,
        Err(error) if text.starts_with("https://") => return Err(invalid(&format!("is invalid: {error}"))),
        _ => return Err(invalid("must start with https://")),
    };

    if !url.path().ends_with('/') {
        let dir = format!("{}/", url.path());
        url.set_path(&dir);
    }
    Ok(url)
}

fn parse_dev_overrides(block: &Body, environment: &Environment) -> Result<DevOverrides, String> {
    let mut overrides = DevOverrides::new();

    for item in &block.items {
        let ([address], Value::String(dir)) = (item.keys.as_slice(), &item.value) else {
            return Err(format!("the override {:?} must map a provider address to a directory", item.keys.join(" ")));
        };

        let address = ProviderAddress::parse(address).map_err(crate::address::AddressError::into_cause)?;
        overrides.insert(address, environment.resolve(dir));
    }

    Ok(overrides)
}

#[cfg(test)]
mod tests {
    use super::super::ast;
    use super::*;
    use std::path::Path;

    fn parse_installation(text: &str) -> Result<(InstallationConfig, DevOverrides), String> {
        let body = ast::read(Path::new("x"), text).unwrap();
        parse(body.blocks("provider_installation")[0], "x", &Environment::new([], "/work"))
    }

    fn method_applies(method: &str, address: &str) -> bool {
        let (read, _) = parse_installation(&format!("provider_installation {{ direct {{ {method} }} }}")).unwrap();
        read.methods[0].applies_to(&ProviderAddress::parse(address).unwrap())
    }

    #[test]
    fn patterns_select_providers() {
        for (method, address, matches) in [
            ("", "a/b", true),
            (r#"include = ["a/*"]"#, "a/b", true),
            (r#"include = ["a/*"]"#, "other.example/a/b", false),
            (r#"include = ["A/B"]"#, "a/b", true),
            (r#"include = ["other.example/*/*"]"#, "other.example/a/b", true),
            (r#"include = ["*/*/*"] exclude = ["a/b"]"#, "a/b", false),
            (r#"include = ["*/*/*"] exclude = ["a/b"]"#, "a/c", true),
            (r#"include = ["a/b"] exclude = ["a/*"]"#, "a/b", false),
            (r#"exclude = ["a/*"]"#, "c/b", true),
        ] {
            assert_eq!(method_applies(method, address), matches, "{method} {address}");
        }
    }

    #[test]
    fn parses_methods_and_dev_overrides() {
        let (read, overrides) = parse_installation(
            r#"provider_installation {
                 dev_overrides { "a/b" = "../bin" }
                 filesystem_mirror { path = "mirror" }
                 network_mirror { url = "https://m.example/x" trust_all_hashes = true download_retry_count = 5 }
                 oci_mirror { repository_template = "x" }
                 direct {}
               }"#,
        )
        .unwrap();
        let places: Vec<_> = read.methods.iter().map(|method| format!("{:?}", method.kind)).collect();
        assert_eq!(places[0], r#"FilesystemMirror { dir: "/work/mirror" }"#);
        assert!(
            places[1].contains(r#"path: "/x/""#) && places[1].contains("download_retries: Some(5)"),
            "{}",
            places[1]
        );
        assert!(places[2].starts_with("OciMirror"), "{}", places[2]);
        assert_eq!(places[3], "Direct { download_retries: None }");
        assert_eq!(overrides[&ProviderAddress::parse("a/b").unwrap()], Path::new("/work/../bin"));
    }

    #[test]
    fn parses_json_syntax() {
        let json = r#"{"provider_installation": {"dev_overrides": {"a/b": "/bin"},
            "filesystem_mirror": [{"path": "/one"}, {"path": "/two", "include": ["a/*"]}]}}"#;
        let (read, overrides) = parse_installation(json).unwrap();
        assert_eq!(read.methods.len(), 2);
        assert_eq!(overrides.len(), 1);
    }

    #[test]
    fn rejects_invalid_methods() {
        for (methods, message) in [
            ("network_mirror { url = \"http://m/\" }", "the network_mirror URL \"http://m/\" must start with https://"),
            ("filesystem_mirror {}", "filesystem_mirror requires \"path\""),
            ("direct { include = \"a/*\" }", "\"include\" must be a list of strings"),
            (
                "direct { include = [\"*/b\"] }",
                "invalid provider pattern \"*/b\": if the hostname or namespace is `*`, all later segments must also be `*`",
            ),
            (
                "direct { include = [\"*/a/b\"] }",
                "invalid provider pattern \"*/a/b\": if the hostname or namespace is `*`, all later segments must also be `*`",
            ),
            ("direct { include = [\"a\"] }", "invalid provider pattern \"a\": expected [HOSTNAME/]NAMESPACE/TYPE"),
            ("directly {}", "unknown installation method \"directly\""),
            ("direct {}\ndev_overrides {}", "dev_overrides must come before all other methods"),
            ("direct \"a\" {}", "the \"direct a\" block must not have labels"),
            ("direct = 1", "\"direct\" must be a block"),
            ("dev_overrides { \"a/b\" = 1 }", "the override \"a/b\" must map a provider address to a directory"),
        ] {
            let error = parse_installation(&format!("provider_installation {{\n{methods}\n}}")).unwrap_err();
            let line = 1 + 1 + methods.matches('\n').count();
            assert_eq!(error, format!("line {line}: invalid `provider_installation` block: {message}"));
        }
    }
}
