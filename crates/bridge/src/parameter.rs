//! The JSON parameter stored in SDKs, with the Go plugin's format and field order.
//!
//! ```json
//! {"remote":{"url":"registry.opentofu.org/hashicorp/random","version":"3.6.3","hashes":["zh:…"]},"includes":["random_pet"]}
//! {"local":{"path":"./terraform-provider-mine"}}
//! ```
//!
//! `hashes`, `platforms`, `modules`, `repairs`, `language`, `replacementOrder`, `refreshBeforeUpdate` and `plainResults` are
//! denobridge extensions, which the Go plugin ignores.

use denobridge_package_support::lifecycle_flags::LifecycleFlags;
use denobridge_registry::{PackageHash, Platform};
use denobridge_sdk_gen::{Repair, Repairs, SdkLanguage};
use serde::{Deserialize, Serialize};

use super::{PackageRequest, PackageSettings, ProviderSpec};

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct WireParameter {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    remote: Option<RemoteSource>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    local: Option<LocalSource>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    includes: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    excludes: Vec<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    provider_name: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    modules: bool,
    /// The enabled repairs. Absent means all except `identifiers`, so that existing SDKs keep their property names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    repairs: Option<Vec<String>>,
    /// The language for which the `identifiers` repair renamed further properties.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    language: Option<SdkLanguage>,
    #[serde(flatten)]
    lifecycle: LifecycleFlags,
}

#[derive(Debug, Serialize, Deserialize)]
struct RemoteSource {
    #[serde(default)]
    url: String,
    #[serde(default)]
    version: String,
    /// The package checksums. These are unparsed strings, so that hash schemes from later versions can be ignored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    hashes: Vec<String>,
    /// The platforms that `hashes` covers. Absent if a registry supplied the hashes, and in SDKs that predate this field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    platforms: Vec<String>,
}

#[derive(Debug, Serialize, Deserialize)]
struct LocalSource {
    #[serde(default)]
    path: String,
}

/// A stored reference to a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ProviderRecord {
    /// From a registry or a mirror.
    Remote {
        /// The fully qualified address.
        address: String,
        /// The version.
        version: String,
        /// The package checksums.
        hashes: Vec<PackageHash>,
        /// The platforms that the checksums cover, unless they cover all.
        platforms: Vec<Platform>,
    },
    /// A local executable.
    Local {
        /// The path, relative to the project if possible.
        path: String,
    },
}

/// Serializes the parameter for a resolved provider.
pub(super) fn encode(record: &ProviderRecord, view: &PackageSettings) -> Vec<u8> {
    let (remote, local) = match record {
        ProviderRecord::Remote { address, version, hashes, platforms } => {
            let remote = RemoteSource {
                url: address.clone(),
                version: version.clone(),
                hashes: hashes.iter().map(ToString::to_string).collect(),
                platforms: platforms.iter().map(ToString::to_string).collect(),
            };
            (Some(remote), None)
        }
        ProviderRecord::Local { path } => (None, Some(LocalSource { path: path.clone() })),
    };

    // Omit the default repairs, which `decode` assumes if the field is missing.
    let has_custom_repairs = view.repairs != Repairs::all();
    let value = WireParameter {
        remote,
        local,
        includes: view.includes.clone(),
        excludes: view.excludes.clone(),
        provider_name: view.package.clone().unwrap_or_default(),
        modules: view.modules,
        repairs: has_custom_repairs.then(|| view.repairs.names().map(str::to_owned).collect()),
        language: view.language,
        lifecycle: view.lifecycle,
    };

    // Serializing structs of strings cannot fail.
    serde_json::to_vec(&value).unwrap_or_default()
}

/// Parses and validates a stored parameter.
pub(super) fn decode(parameter: &[u8]) -> Result<PackageRequest, String> {
    let value: WireParameter =
        serde_json::from_slice(parameter).map_err(|error| format!("failed to parse JSON: {error}"))?;

    let ensure_not_empty =
        |text: &str, name: &str| if text.is_empty() { Err(format!("{name:?} is empty")) } else { Ok(()) };
    let provider = match (value.remote, value.local) {
        (Some(remote), None) => {
            ensure_not_empty(&remote.url, "remote.url")?;
            ensure_not_empty(&remote.version, "remote.version")?;

            // Skip hashes that do not parse, since they may use a scheme from a later version.
            let hashes = remote.hashes.iter().filter_map(|hash| hash.parse().ok()).collect();
            let platforms = remote
                .platforms
                .iter()
                .map(|name| Platform::parse(name).ok_or_else(|| format!("invalid platform {name:?}")))
                .collect::<Result<_, _>>()?;
            ProviderSpec::Remote { address: remote.url, versions: remote.version, hashes, platforms }
        }
        (None, Some(local)) => {
            ensure_not_empty(&local.path, "local.path")?;
            ProviderSpec::Local { path: local.path }
        }
        (Some(_), Some(_)) => return Err("\"remote\" and \"local\" are mutually exclusive".to_owned()),
        (None, None) => return Err("either \"remote\" or \"local\" is required".to_owned()),
    };

    let repairs = match value.repairs {
        Some(names) => parse_repairs(&names)?,
        None => Repairs::all(),
    };
    let view = PackageSettings {
        includes: value.includes,
        excludes: value.excludes,
        package: Some(value.provider_name).filter(|name| !name.is_empty()),
        modules: value.modules,
        repairs,
        language: value.language,
        lifecycle: value.lifecycle,
    };

    Ok(PackageRequest { provider, view })
}

/// Parses repair names and rejects unknown ones.
pub(super) fn parse_repairs(names: &[String]) -> Result<Repairs, String> {
    let mut repairs = Vec::new();
    let mut has_identifiers = false;
    for name in names {
        if name == Repairs::IDENTIFIERS {
            has_identifiers = true;
        } else if let Some(repair) = Repair::ALL.into_iter().find(|repair| repair.name() == name) {
            repairs.push(repair);
        } else {
            let valid_names: Vec<_> = Repairs::all().with_identifiers(true).names().collect();
            return Err(format!("unknown repair {name:?}; expected one of: {}", valid_names.join(", ")));
        }
    }

    Ok(Repairs::from_iter(repairs).with_identifiers(has_identifiers))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode_to_string(record: &ProviderRecord, view: &PackageSettings) -> String {
        String::from_utf8(encode(record, view)).unwrap()
    }

    fn remote_record(hashes: &[&str]) -> ProviderRecord {
        ProviderRecord::Remote {
            address: "registry.opentofu.org/hashicorp/random".to_owned(),
            version: "3.3.0".to_owned(),
            hashes: hashes.iter().map(|hash| hash.parse().unwrap()).collect(),
            platforms: Vec::new(),
        }
    }

    #[test]
    fn format_extends_go_plugin_format() {
        let local = ProviderRecord::Local { path: "./bin/terraform-provider-x".to_owned() };
        let zip = format!("zh:{}", "0a".repeat(32));
        let view = PackageSettings {
            includes: vec!["x_b".to_owned(), "x_a".to_owned()],
            excludes: vec!["x_c".to_owned()],
            package: Some("other".to_owned()),
            repairs: Repairs::from_iter([Repair::Tuples]),
            ..PackageSettings::default()
        };
        let written = [
            encode_to_string(&remote_record(&[]), &PackageSettings::default()),
            encode_to_string(&local, &PackageSettings::default()),
            encode_to_string(&remote_record(&[&zip]), &view),
            encode_to_string(&local, &PackageSettings { repairs: Repairs::none(), ..PackageSettings::default() }),
        ];
        insta::assert_snapshot!(written.join("\n"), @r#"
        {"remote":{"url":"registry.opentofu.org/hashicorp/random","version":"3.3.0"}}
        {"local":{"path":"./bin/terraform-provider-x"}}
        {"remote":{"url":"registry.opentofu.org/hashicorp/random","version":"3.3.0","hashes":["zh:0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a"]},"includes":["x_b","x_a"],"excludes":["x_c"],"providerName":"other","repairs":["tuples"]}
        {"local":{"path":"./bin/terraform-provider-x"},"repairs":[]}
        "#);
        let read = decode(&encode(&remote_record(&[&zip]), &view)).unwrap();
        assert_eq!(read.view, view);
        let hashes = vec![zip.parse().unwrap()];
        let (address, versions) = ("registry.opentofu.org/hashicorp/random".to_owned(), "3.3.0".to_owned());
        assert_eq!(read.provider, ProviderSpec::Remote { address, versions, hashes, platforms: Vec::new() });
    }

    #[test]
    fn identifier_repair_is_opt_in() {
        assert!(!decode(br#"{"local":{"path":"x"}}"#).unwrap().view.repairs.has_identifiers());
        let view = PackageSettings { repairs: Repairs::all().with_identifiers(true), ..PackageSettings::default() };
        assert_eq!(decode(&encode(&remote_record(&[]), &view)).unwrap().view, view);
    }

    #[test]
    fn ignores_unknown_fields_and_rejects_invalid_values() {
        let newer = r#"{"remote":{"url":"a/b","version":"1.0.0","hashes":["h9:x"],"more":1},"even":"more"}"#;
        assert!(
            matches!(decode(newer.as_bytes()).unwrap().provider, ProviderSpec::Remote { hashes, .. } if hashes.is_empty())
        );
        let wrong = [
            "{",
            "{}",
            r#"{"remote":{"url":"a/b","version":"1.0.0"},"local":{"path":"x"}}"#,
            r#"{"remote":{"version":"1.0.0"}}"#,
            r#"{"remote":{"url":"a/b"}}"#,
            r#"{"local":{}}"#,
            r#"{"local":{"path":"x"},"repairs":["later"]}"#,
        ];
        let messages = wrong.map(|text| decode(text.as_bytes()).unwrap_err());
        insta::assert_snapshot!(messages.join("\n"), @r#"
        failed to parse JSON: EOF while parsing an object at line 1 column 1
        either "remote" or "local" is required
        "remote" and "local" are mutually exclusive
        "remote.url" is empty
        "remote.version" is empty
        "local.path" is empty
        unknown repair "later"; expected one of: tuples, dynamic-maps, descriptions, deprecations, distinct-types, resource-ids, foreign-prefixes, property-names, new-kinds, dotnet-members, identifiers
        "#);
    }
}
