//! Permission entries such as `net={url}`, which stand for the host in a provider setting.

use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_deno::permission::PermissionRule;
use reqwest::Url;

use super::schema::Property;
use crate::client::attribute;

fn referenced_setting(rule: &PermissionRule) -> Option<&str> {
    if rule.kind != "net" {
        return None;
    }
    rule.target.as_deref()?.strip_prefix('{')?.strip_suffix('}')
}

/// Returns the names of the settings that `entries` refer to.
pub(super) fn referenced_settings(entries: &[String]) -> Vec<String> {
    PermissionRule::parse(entries).iter().filter_map(referenced_setting).map(str::to_owned).collect()
}

/// Replaces each placeholder, such as `net={url}`, with the host and port in that provider setting.
///
/// An entry is dropped if its setting has no value.
pub(super) fn expand_placeholders(
    entries: &[String],
    properties: &[Property],
    config: &Value,
) -> Result<Vec<String>, Diagnostic> {
    if referenced_settings(entries).is_empty() {
        return Ok(entries.to_vec());
    }

    let mut resolved = Vec::new();
    for rule in PermissionRule::parse(entries) {
        let Some(name) = referenced_setting(&rule) else {
            resolved.push(rule.to_string());
            continue;
        };
        let Some(property) = properties.iter().find(|property| *property.script == *name) else {
            let detail = format!("The permission \"{rule}\" names a setting that the package does not declare.");
            return Err(Diagnostic::error("Invalid permission", detail).at(Path::root().attribute("permissions")));
        };

        let Some(text) = attribute(config, &property.terraform).as_str() else { continue };
        let Some(endpoint) = parse_endpoint(text) else {
            let detail = format!("`{}` must be a URL, or a host name with an optional port.", property.terraform);
            let path = Path::root().attribute(Arc::clone(&property.terraform));
            return Err(Diagnostic::error("Invalid attribute value", detail).at(path));
        };
        resolved.push(format!("net={endpoint}"));
    }
    Ok(resolved)
}

/// Returns the placeholder that covers a `net` rule, if exactly one of the `settings` names its host.
///
/// `settings` holds the name and value of each string setting.
pub fn to_placeholder(rule: &PermissionRule, settings: &[(String, String)]) -> Option<PermissionRule> {
    let covers_rule = |value: &str| {
        parse_endpoint(value).is_some_and(|host| PermissionRule::new("net", Some(&host)).covers(rule, ".".as_ref()))
    };
    let matching: Vec<_> = settings.iter().filter(|(_, value)| covers_rule(value)).collect();

    let [(name, _)] = matching[..] else { return None };
    Some(PermissionRule::new("net", Some(&format!("{{{name}}}"))))
}

/// Extracts the host and port from a URL or `HOST:PORT`. Returns `None` unless it names exactly one host.
fn parse_endpoint(text: &str) -> Option<String> {
    let url = if text.contains("://") { Url::parse(text).ok()? } else { Url::parse(&format!("tcp://{text}")).ok()? };
    let host = url.host_str()?;

    // Deno reads commas and asterisks as lists and wildcards.
    let is_plain = host.chars().all(|character| character.is_ascii_alphanumeric() || "-._[]:".contains(character));
    if host.is_empty() || !is_plain {
        return None;
    }

    match url.port_or_known_default() {
        Some(port) => Some(format!("{host}:{port}")),
        None => Some(host.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_single_host_endpoints() {
        for (text, expected) in [
            ("https://user:pw@Git.example.org/api", Some("git.example.org:443")),
            ("http://[::1]:3000", Some("[::1]:3000")),
            ("cache.example.org:6379", Some("cache.example.org:6379")),
            ("redis://cache", Some("cache")),
            ("https://a,b", None),
            ("*.example.org", None),
            ("", None),
        ] {
            assert_eq!(parse_endpoint(text).as_deref(), expected, "{text}");
        }
    }
}
