//! Reads the identifying parts of an export, so that a large stack needs little more memory than its text.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

use super::{DeploymentError, ensure_version_supported};
use crate::json::Shallow;
use crate::stored_objects::Scalars;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Export {
    version: u64,
    deployment: Option<Entries>,
}

#[derive(Deserialize)]
struct Entries {
    resources: Option<Vec<EntrySummary>>,
}

/// A resource of a stack, with few of its inputs and outputs.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct EntrySummary {
    pub urn: String,
    pub custom: bool,
    pub id: String,
    #[serde(rename = "type")]
    pub token: String,
    pub inputs: Inputs,
    pub outputs: Outputs,
    /// The provider's URN and ID, separated by `::`.
    pub provider: String,
    /// Pairs of an input and the URN of a resource that the input refers to.
    #[serde(deserialize_with = "dependency_pairs")]
    pub property_dependencies: Box<[(String, String)]>,
    /// The URNs of all dependencies, including those of `dependsOn`.
    pub dependencies: Option<Box<[String]>>,
    pub parent: String,
    pub protect: bool,
    pub retain_on_delete: bool,
    pub external: bool,
    pub delete: bool,
    pub pending_replacement: bool,
    pub taint: bool,
}

/// The inputs that denobridge reads.
#[derive(Default, Deserialize)]
#[serde(from = "Shallow")]
pub(crate) struct Inputs {
    /// The engine's record of a provider. For a parameterized package, `name` is the plugin.
    pub internal: Json,
    /// The props of a generic resource, whose outputs encrypt all of them if one is secret.
    pub scalars: Scalars,
    /// The names of the inputs that are encrypted, in whole or in part.
    pub secrets: Box<[String]>,
}

impl From<Shallow> for Inputs {
    fn from(Shallow(inputs): Shallow) -> Self {
        let entries = inputs.as_object().into_iter().flatten();
        let secrets = entries.filter(|(_, input)| has_ciphertext(input)).map(|(name, _)| name.clone()).collect();

        Self { internal: inputs["__internal"].clone(), scalars: Scalars::of([&inputs["props"]]), secrets }
    }
}

fn has_ciphertext(value: &Json) -> bool {
    value.as_object().is_some_and(|fields| fields.contains_key("ciphertext") || fields.values().any(has_ciphertext))
}

/// The outputs that denobridge reads. An encrypted one counts as absent.
#[derive(Default, Deserialize)]
#[serde(from = "Shallow")]
pub(crate) struct Outputs {
    pub path: Option<String>,
    /// Whether denobridge has marked the object as tainted in its metadata.
    pub has_failed_create: bool,
    pub scalars: Scalars,
}

impl From<Shallow> for Outputs {
    fn from(mut outputs: Shallow) -> Self {
        let meta = outputs.take_string("__meta").and_then(|text| serde_json::from_str::<Json>(&text).ok());
        outputs.take_string("id");

        Self {
            path: outputs.0["path"].as_str().map(str::to_owned),
            has_failed_create: meta.is_some_and(|meta| meta["tainted"] == true),
            scalars: Scalars::of([&outputs.0]),
        }
    }
}

/// Parses the output of `pulumi stack export`.
pub(crate) fn summarize(export: &[u8]) -> Result<Vec<EntrySummary>, DeploymentError> {
    let export: Export = serde_json::from_slice(export)?;
    ensure_version_supported(export.version)?;

    Ok(export.deployment.and_then(|deployment| deployment.resources).unwrap_or_default())
}

fn dependency_pairs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Box<[(String, String)]>, D::Error> {
    let inputs = BTreeMap::<String, Option<Vec<String>>>::deserialize(deserializer)?;

    let mut pairs = Vec::new();
    for (input, urns) in inputs {
        pairs.extend(urns.into_iter().flatten().map(|urn| (input.clone(), urn)));
    }
    Ok(pairs.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_stack_has_no_entries() {
        for deployment in ["null", "{}", r#"{"resources": null}"#] {
            let export = format!(r#"{{"version": 3, "deployment": {deployment}}}"#);
            assert!(summarize(export.as_bytes()).unwrap().is_empty(), "{deployment}");
        }
    }

    #[test]
    fn rejects_unknown_version() {
        assert!(matches!(summarize(br#"{"version": 5}"#), Err(DeploymentError::UnsupportedVersion(5))));
        assert!(matches!(summarize(b"{}"), Err(DeploymentError::UnsupportedVersion(0))));
    }
}
