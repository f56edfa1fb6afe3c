//! The format of `pulumi stack export`. Existing entries are never re-encoded.

mod summary;

use std::collections::{BTreeMap, HashMap};

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use thiserror::Error;

pub(crate) use self::summary::{EntrySummary, summarize};

/// The type token of a stack's root resource.
pub const STACK_TYPE: &str = "pulumi:pulumi:Stack";

/// The text that stands for a secret in a preview.
pub const MASKED_SECRET: &str = "[secret]";

/// The inputs or outputs of a resource.
pub type Properties = Map<String, Json>;

/// A resource in a stack's state.
pub type ResourceEntry = Resource<Properties>;

/// The reason why an exported stack cannot be read.
#[derive(Debug, Error)]
pub enum DeploymentError {
    /// The source can quote a secret.
    #[error("the Pulumi state has an unknown format")]
    Invalid(#[from] serde_json::Error),
    #[error("the Pulumi state has version {0}, but only 3 and 4 are supported")]
    UnsupportedVersion(u64),
}

/// A stack's whole state, for commands that edit it. It needs about ten times the memory of its text.
#[derive(Clone)]
pub struct Deployment {
    document: Json,
    pub resources: Vec<ResourceEntry>,
    pub pending_operations: Vec<PendingOperation>,
}

/// A resource in a state or in a step. `P` holds its inputs and its outputs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", bound(deserialize = "P: Default + Deserialize<'de>"))]
pub struct Resource<P> {
    pub urn: String,
    /// Whether a provider manages the resource. Components are not custom.
    pub custom: bool,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub id: String,
    #[serde(rename = "type")]
    pub token: String,
    pub inputs: P,
    pub outputs: P,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub parent: String,
    /// The provider's URN and ID, separated by `::`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub provider: String,
    pub dependencies: Vec<String>,
    /// The resources that each input refers to. A preview has null for an input without any.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub property_dependencies: BTreeMap<String, Option<Vec<String>>>,
    /// The `protect` option.
    pub protect: bool,
    /// The `ignoreChanges` option.
    pub ignore_changes: Vec<String>,
    /// The `retainOnDelete` option.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub retain_on_delete: bool,
    #[serde(skip_serializing)]
    pub external: bool,
    #[serde(skip_serializing)]
    pub delete: bool,
    #[serde(skip_serializing)]
    pub pending_replacement: bool,
    #[serde(skip_serializing)]
    pub taint: bool,
    #[serde(flatten, skip_serializing)]
    pub other: Map<String, Json>,
}

/// An operation that was interrupted before Pulumi learned its result.
#[derive(Clone, Deserialize)]
pub struct PendingOperation {
    /// The kind of operation, such as `creating`.
    #[serde(rename = "type")]
    pub action: String,
    pub resource: ResourceEntry,
}

impl Deployment {
    /// Parses the output of `pulumi stack export`.
    pub fn parse(text: &str) -> Result<Self, DeploymentError> {
        let document: Json = serde_json::from_str(text)?;

        ensure_version_supported(document["version"].as_u64().unwrap_or_default())?;

        let resources = Option::deserialize(&document["deployment"]["resources"])?;
        let pending = Option::deserialize(&document["deployment"]["pending_operations"])?;
        Ok(Self { resources: resources.unwrap_or_default(), pending_operations: pending.unwrap_or_default(), document })
    }

    /// Returns `true` if both deployments have the same resources and pending operations.
    pub fn has_same_state(&self, other: &Self) -> bool {
        let left = &self.document["deployment"];
        let right = &other.document["deployment"];
        left["resources"] == right["resources"] && left["pending_operations"] == right["pending_operations"]
    }

    /// Returns `true` if the stack has a secrets provider.
    pub fn has_secrets_provider(&self) -> bool {
        !self.document["deployment"]["secrets_providers"].is_null()
    }

    /// Appends entries to the document.
    pub fn add_entries(&mut self, entries: &[ResourceEntry]) -> serde_json::Result<()> {
        let resources = &mut self.document["deployment"]["resources"];
        let mut combined = if let Json::Array(existing) = resources.take() { existing } else { Vec::new() };
        for entry in entries {
            combined.push(serde_json::to_value(entry)?);
        }

        *resources = combined.into();
        Ok(())
    }

    /// Replaces the stored parameter of the providers with these URNs.
    pub fn set_provider_parameters(&mut self, parameters: &HashMap<String, String>) {
        let Some(entries) = self.document["deployment"]["resources"].as_array_mut() else { return };

        for entry in entries {
            if let Some(urn) = entry["urn"].as_str()
                && let Some(parameter) = parameters.get(urn)
                && let Some(stored) = entry.pointer_mut("/inputs/__internal/parameterization")
            {
                *stored = parameter.as_str().into();
            }
        }
    }

    /// Returns the whole exported document.
    pub fn document(&self) -> &Json {
        &self.document
    }
}

impl<P> Resource<P> {
    /// Returns the resource's name.
    pub fn name(&self) -> &str {
        urn_name(&self.urn)
    }

    /// Returns the value of `provider` in the resources that this provider manages.
    pub fn provider_reference(&self) -> String {
        format!("{}::{}", self.urn, self.id)
    }

    /// Returns the URN of the resource's provider.
    pub fn provider_urn(&self) -> &str {
        self.provider.rsplit_once("::").map_or("", |(urn, _)| urn)
    }

    /// Returns the package, if this is a provider.
    pub fn provided_package(&self) -> Option<&str> {
        self.token.strip_prefix(PROVIDER_TOKEN_PREFIX)
    }
}

impl ResourceEntry {
    /// Returns the name and version of the plugin, if this is a provider.
    pub fn plugin(&self) -> Option<(&str, Option<&str>)> {
        let package = self.provided_package()?;

        // A parameterized provider records its base plugin in `__internal`. Otherwise, the package is the plugin.
        if let Some(internal) = self.inputs.get("__internal")
            && let Some(plugin) = internal["name"].as_str()
        {
            return Some((plugin, internal["version"].as_str()));
        }
        Some((package, self.inputs.get("version").and_then(Json::as_str)))
    }
}

fn ensure_version_supported(version: u64) -> Result<(), DeploymentError> {
    if (3..=4).contains(&version) { Ok(()) } else { Err(DeploymentError::UnsupportedVersion(version)) }
}

/// Returns the providers in a local backend's stack file. An invalid file has none.
pub(crate) fn checkpoint_providers(bytes: &[u8]) -> Vec<ResourceEntry> {
    #[derive(Deserialize)]
    struct File {
        checkpoint: Checkpoint,
    }

    #[derive(Deserialize)]
    struct Checkpoint {
        latest: Latest,
    }

    #[derive(Deserialize)]
    struct Latest {
        resources: Vec<Provider>,
    }

    /// Discards any other resource as soon as it is read.
    #[derive(Deserialize)]
    #[serde(from = "ResourceEntry")]
    struct Provider(Option<Box<ResourceEntry>>);

    impl From<ResourceEntry> for Provider {
        fn from(entry: ResourceEntry) -> Self {
            Self(entry.provided_package().is_some().then(|| Box::new(entry)))
        }
    }

    let Ok(file) = serde_json::from_slice::<File>(bytes) else { return Vec::new() };
    file.checkpoint.latest.resources.into_iter().filter_map(|provider| provider.0).map(|entry| *entry).collect()
}

/// Returns the type and the name in a URN: `urn:pulumi:STACK::PROJECT::PARENT$TYPE::NAME`.
pub fn parse_urn(urn: &str) -> Option<(&str, &str)> {
    let mut parts = urn.strip_prefix("urn:pulumi:")?.splitn(4, "::").skip(2);
    let token = parts.next()?.rsplit('$').next()?;
    Some((token, parts.next()?))
}

/// Returns the type in a URN, or an empty string if it is not a URN.
pub fn urn_token(urn: &str) -> &str {
    parse_urn(urn).map_or("", |(token, _)| token)
}

/// Returns the name in a URN, or the whole string if it is not a URN.
pub fn urn_name(urn: &str) -> &str {
    parse_urn(urn).map_or(urn, |(_, name)| name)
}

/// Returns `true` if a provider's name is one that the engine generates.
pub fn is_default_provider(name: &str) -> bool {
    name == "default" || name.starts_with("default_")
}

#[cfg(test)]
mod tests {
    use super::parse_urn;

    #[test]
    fn parses_urn_type_and_name() {
        assert_eq!(parse_urn("urn:pulumi:dev::shop::a:b:C$d:e:F::web::1"), Some(("d:e:F", "web::1")));
        assert_eq!(parse_urn("urn:pulumi:dev::shop::d:e:F::web"), Some(("d:e:F", "web")));
        assert_eq!(parse_urn("aws_instance.web"), None);
        assert_eq!(parse_urn("a::b::c::d"), None);
    }
}
