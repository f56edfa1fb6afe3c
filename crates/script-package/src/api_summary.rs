//! A compact summary of a Pulumi package's API. It reports the changes that scripts made since an SDK was generated.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::Call;
use denobridge_core::provider::schema_of;
use denobridge_script_provider::generic::GenericOptions;
use denobridge_script_provider::package::sdk::{self, SdkTarget};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use super::folder::Manifest;
use super::parameter::compressed::Compressed;
use super::{ScriptPackage, provider};

/// The type of the `deno` setting.
///
/// It is excluded from diffs and digests, because it changes with denobridge rather than the scripts.
const DENO_SETTINGS_TYPE: &str = "type ProviderDeno";

/// The inputs that denobridge adds to a resource with write-only props.
const WRITE_ONLY_VERSION: &str = "writeOnlyPropsVersion";
const DETECT_WRITE_ONLY_CHANGES: &str = "detectWriteOnlyChanges";

/// The suffix that marks a required input.
const REQUIRED_SUFFIX: &str = "!";

/// The components and types by display name: `resource Bucket`, `function getZone`, `type BucketWebsite`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiSummary(BTreeMap<String, ComponentSummary>);

/// The properties of a component or type, with readable type names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct ComponentSummary {
    /// The types of required inputs end in [`REQUIRED_SUFFIX`].
    #[serde(rename = "i", default, skip_serializing_if = "BTreeMap::is_empty")]
    inputs: BTreeMap<String, String>,
    #[serde(rename = "o", default, skip_serializing_if = "BTreeMap::is_empty")]
    outputs: BTreeMap<String, String>,
    /// The secret properties. They have their own digest, because the digests of released SDKs omit them.
    #[serde(skip)]
    secrets: BTreeSet<String>,
}

/// The differences between a package and its generated SDK.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiChanges {
    /// Changes that can break existing programs.
    pub breaking: Vec<String>,
    /// Additions that the SDK does not expose yet.
    pub new: Vec<String>,
}

impl ApiChanges {
    /// Returns `true` if nothing has changed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.breaking.is_empty() && self.new.is_empty()
    }
}

/// Compares the APIs of two versions of a package, without running a script.
///
/// # Errors
/// A version has an invalid schema.
pub async fn api_changes(earlier: &ScriptPackage, next: &ScriptPackage) -> Result<ApiChanges, String> {
    let earlier = ApiSummary::from_package(earlier).await.map_err(|error| format!("earlier version: {error}"))?;
    Ok(earlier.diff(&ApiSummary::from_package(next).await?))
}

impl ApiSummary {
    async fn from_package(package: &ScriptPackage) -> Result<Self, String> {
        let provider = provider(package, GenericOptions::default()).map_err(|error| error.to_string())?;
        let schema = schema_of(&Call::new(), &*provider).await.map_err(|error| error.to_string())?;

        let options = sdk::package_options(package, &Manifest::default()).map_err(|error| error.to_string())?;
        let generated = sdk::generate(package, &schema, &options, SdkTarget::Standard, None);
        Ok(Self::from_schema(&generated.map_err(|error| error.to_string())?.schema.to_value()))
    }

    /// Summarizes a package schema.
    #[must_use]
    pub(crate) fn from_schema(schema: &Json) -> Self {
        let mut components = BTreeMap::new();
        let mut add = |kind: &str, token: &str, component| {
            components.insert(format!("{kind} {}", last_segment(token)), component);
        };

        for (token, resource) in object_fields(&schema["resources"]) {
            let inputs = resource_inputs(resource);
            let outputs = property_types(&resource["properties"], &Json::Null);
            let secrets = secret_names(&[&resource["inputProperties"], &resource["properties"]]);
            add("resource", token, ComponentSummary { inputs, outputs, secrets });
        }

        for (token, function) in object_fields(&schema["functions"]) {
            let inputs = property_types(&function["inputs"]["properties"], &function["inputs"]["required"]);
            let secrets = secret_names(&[&function["inputs"]["properties"], &result_type(function)["properties"]]);
            add("function", token, ComponentSummary { inputs, outputs: output_types(function), secrets });
        }

        for (token, ty) in object_fields(&schema["types"]) {
            // Treat each enum value as an input, so that removing one is reported as a breaking change.
            let values = ty["enum"].as_array().into_iter().flatten();
            let mut inputs: BTreeMap<_, _> =
                values.map(|value| (value["value"].to_string(), "value".to_owned())).collect();
            inputs.extend(property_types(&ty["properties"], &ty["required"]));

            let secrets = secret_names(&[&ty["properties"]]);
            add("type", token, ComponentSummary { inputs, outputs: BTreeMap::new(), secrets });
        }

        let inputs = property_types(&schema["config"]["variables"], &schema["config"]["required"]);
        if !inputs.is_empty() {
            let secrets = secret_names(&[&schema["config"]["variables"]]);
            components
                .insert("the provider".to_owned(), ComponentSummary { inputs, outputs: BTreeMap::new(), secrets });
        }

        Self(components)
    }

    /// Returns the resources and functions, without their properties and types.
    pub(super) fn outline(&self) -> Self {
        let components = self.0.keys().filter(|name| !name.starts_with("type "));
        Self(components.map(|name| (name.clone(), ComponentSummary::default())).collect())
    }

    /// Returns a digest that changes with the summary. SDKs store the digest, so its definition must not change.
    pub(super) fn digest(&self) -> String {
        json_digest(&BTreeMap::from_iter(self.script_components()))
    }

    /// Returns a digest that changes with the secret properties. SDKs store it, so its definition must not change.
    pub(super) fn secrets_digest(&self) -> String {
        let marked = self.script_components().filter(|(_, component)| !component.secrets.is_empty());
        json_digest(&BTreeMap::from_iter(marked.map(|(name, component)| (name, &component.secrets))))
    }

    /// Returns the components and types that the package's scripts define.
    fn script_components(&self) -> impl Iterator<Item = (&String, &ComponentSummary)> {
        self.0.iter().filter(|(name, _)| *name != DENO_SETTINGS_TYPE)
    }

    /// Returns the names of the resources that `now` no longer offers.
    pub(crate) fn missing_resources<'a>(&'a self, now: &'a Self) -> impl Iterator<Item = &'a str> {
        self.0.keys().filter(|name| !now.0.contains_key(*name)).filter_map(|name| name.strip_prefix("resource "))
    }

    /// Compares the SDK's summary with the current one.
    #[must_use]
    pub fn diff(&self, now: &Self) -> ApiChanges {
        let mut changes = ApiChanges::default();
        for (name, old) in self.script_components() {
            match now.0.get(name) {
                Some(new) => old.compare(name, new, &mut changes),
                None => changes.breaking.push(format!("{name} was removed")),
            }
        }

        // A new type is not listed separately, since the property or component that uses it is already reported.
        for name in now.0.keys() {
            if !self.0.contains_key(name) && !name.starts_with("type ") {
                changes.new.push(format!("{name} was added"));
            }
        }
        changes
    }
}

impl ComponentSummary {
    fn compare(&self, name: &str, now: &Self, changes: &mut ApiChanges) {
        let renamed = self.detect_rename(now);
        for (property, old_type) in &self.inputs {
            match now.inputs.get(property) {
                Some(new_type) if new_type == old_type => {}
                Some(new_type) => compare_input(name, property, old_type, new_type, changes),
                None => {
                    let hint = match renamed {
                        Some((from, to)) if from == property => format!(" (possibly renamed to `{to}`)"),
                        _ => String::new(),
                    };
                    changes.breaking.push(format!("{name} no longer accepts `{property}`{hint}"));
                }
            }
        }

        let added = now.inputs.iter().filter(|(property, _)| !self.inputs.contains_key(*property));
        for (property, type_name) in added {
            if type_name.ends_with(REQUIRED_SUFFIX) {
                changes.breaking.push(format!("{name} now requires `{property}`"));
            } else {
                changes.new.push(format!("{name} now accepts `{property}`"));
            }
        }

        self.compare_outputs(name, now, changes);
    }

    /// Compares outputs, except those already reported as inputs.
    fn compare_outputs(&self, name: &str, now: &Self, changes: &mut ApiChanges) {
        let properties: BTreeSet<&String> = self.outputs.keys().chain(now.outputs.keys()).collect();
        for property in properties {
            if self.inputs.contains_key(property) || now.inputs.contains_key(property) {
                continue;
            }

            match (self.outputs.get(property), now.outputs.get(property)) {
                (Some(old_type), Some(new_type)) if old_type != new_type => {
                    changes.breaking.push(format!("`{property}` of {name} changed from {old_type} to {new_type}"));
                }
                (Some(_), None) => changes.breaking.push(format!("{name} no longer returns `{property}`")),
                (None, Some(_)) => changes.new.push(format!("{name} now returns `{property}`")),
                _ => {}
            }
        }
    }

    /// Detects a likely rename: exactly one input was removed, and one of the same type was added.
    fn detect_rename<'a>(&'a self, now: &'a Self) -> Option<(&'a String, &'a String)> {
        let mut removed = self.inputs.iter().filter(|(property, _)| !now.inputs.contains_key(*property));
        let mut added = now.inputs.iter().filter(|(property, _)| !self.inputs.contains_key(*property));

        let (old_name, old_type) = removed.next()?;
        let (new_name, new_type) = added.next()?;
        if removed.next().is_some() || added.next().is_some() || old_type != new_type {
            return None;
        }
        Some((old_name, new_name))
    }
}

/// Records how an input changed. `old` and `new` must differ, in their type or in whether the input is required.
fn compare_input(name: &str, property: &str, old: &str, new: &str, changes: &mut ApiChanges) {
    let old_type = old.trim_end_matches(REQUIRED_SUFFIX);
    let new_type = new.trim_end_matches(REQUIRED_SUFFIX);

    if old_type != new_type {
        changes.breaking.push(format!("`{property}` of {name} changed from {old_type} to {new_type}"));
    } else if new.ends_with(REQUIRED_SUFFIX) {
        changes.breaking.push(format!("{name} now requires `{property}`"));
    } else {
        changes.new.push(format!("{name} no longer requires `{property}`"));
    }
}

fn json_digest(value: &impl Serialize) -> String {
    // Serializing strings and string maps cannot fail.
    let json = serde_json::to_vec(value).unwrap_or_default();
    hex::encode(Sha256::digest(json))
}

/// Returns the names of the secret properties in the given maps of properties.
fn secret_names(maps: &[&Json]) -> BTreeSet<String> {
    let properties = maps.iter().flat_map(|map| object_fields(map));
    properties.filter(|(_, spec)| spec["secret"] == true).map(|(name, _)| name.clone()).collect()
}

fn object_fields(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

/// Returns a resource's inputs, without the built-in write-only version. Released SDKs have it only as an output.
fn resource_inputs(resource: &Json) -> BTreeMap<String, String> {
    let mut inputs = property_types(&resource["inputProperties"], &resource["requiredInputs"]);

    // A resource without write-only props can have its own prop of that name.
    if inputs.contains_key(DETECT_WRITE_ONLY_CHANGES) {
        inputs.remove(WRITE_ONLY_VERSION);
    }
    inputs
}

fn property_types(properties: &Json, required: &Json) -> BTreeMap<String, String> {
    let required: BTreeSet<&str> = required.as_array().into_iter().flatten().filter_map(Json::as_str).collect();

    object_fields(properties)
        .map(|(name, spec)| {
            let required_suffix = if required.contains(name.as_str()) { REQUIRED_SUFFIX } else { "" };
            (name.clone(), type_name(spec) + &default_suffix(spec) + required_suffix)
        })
        .collect()
}

/// Returns ` = VALUE` for an input with a default, which SDKs send when the input is omitted.
fn default_suffix(spec: &Json) -> String {
    spec.get("default").map(|default| format!(" = {default}")).unwrap_or_default()
}

fn result_type(function: &Json) -> &Json {
    match &function["outputs"] {
        Json::Null => &function["returnType"],
        outputs => outputs,
    }
}

/// Returns a function's outputs: the fields of an object, or a single `result`.
fn output_types(function: &Json) -> BTreeMap<String, String> {
    let outputs = result_type(function);
    if outputs.is_null() {
        return BTreeMap::new();
    }

    let mut types = property_types(&outputs["properties"], &Json::Null);
    if types.is_empty() {
        types.insert("result".to_owned(), type_name(outputs));
    }
    types
}

/// Returns a readable type name.
fn type_name(spec: &Json) -> String {
    if let Some(alternatives) = spec["oneOf"].as_array() {
        return alternatives.iter().map(type_name).collect::<Vec<_>>().join(" or ");
    }

    if let Some(reference) = spec["$ref"].as_str() {
        return match reference.strip_prefix("pulumi.json#/") {
            Some(builtin) => builtin.to_lowercase(),
            None => last_segment(reference).to_owned(),
        };
    }

    match spec["type"].as_str().unwrap_or("any") {
        "array" => format!("array of {}", type_name(&spec["items"])),
        "object" if spec["additionalProperties"].is_object() => {
            format!("map of {}", type_name(&spec["additionalProperties"]))
        }
        primitive => primitive.to_owned(),
    }
}

fn last_segment(token: &str) -> &str {
    token.rsplit([':', '/']).next().unwrap_or(token)
}

impl Serialize for ApiSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Compressed(&self.0).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ApiSummary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Compressed(components) = Compressed::deserialize(deserializer)?;
        Ok(Self(components))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn schema() -> Json {
        json!({
            "resources": {"infra:index:Bucket": {
                "inputProperties": {
                    "name": {"type": "string"},
                    "size": {"type": "integer"},
                    "website": {"$ref": "#/types/infra:index:BucketWebsite"},
                },
                "requiredInputs": ["name"],
                "properties": {"name": {"type": "string"}, "arn": {"type": "string"}},
            }},
            "functions": {"infra:index:getZone": {
                "inputs": {"properties": {"name": {"type": "string"}}, "required": ["name"]},
                "outputs": {"properties": {"records": {"type": "array", "items": {"$ref": "pulumi.json#/Any"}}}},
            }},
            "types": {"infra:index:BucketWebsite": {
                "properties": {"index": {"oneOf": [{"type": "string"}, {"type": "integer"}]}},
            }},
        })
    }

    fn describe_changes(change: impl FnOnce(&mut Json)) -> String {
        let mut now = schema();
        change(&mut now);
        let ApiChanges { breaking, new } = ApiSummary::from_schema(&schema()).diff(&ApiSummary::from_schema(&now));
        let breaking = breaking.into_iter().map(|line| format!("- {line}"));
        breaking.chain(new.into_iter().map(|line| format!("+ {line}"))).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn reports_api_changes() {
        let bucket = |now: &mut Json| now["resources"]["infra:index:Bucket"].take();
        let all = [
            describe_changes(|_| {}),
            describe_changes(|now| {
                now["resources"]["infra:index:Bucket"]["inputProperties"]["tags"] =
                    json!({"type": "object", "additionalProperties": {"type": "string"}})
            }),
            describe_changes(|now| now["resources"]["infra:index:Bucket"]["requiredInputs"] = json!(["name", "size"])),
            describe_changes(|now| now["resources"]["infra:index:Bucket"]["requiredInputs"] = json!([])),
            describe_changes(|now| {
                now["resources"]["infra:index:Bucket"]["inputProperties"]["size"] = json!({"type": "string"})
            }),
            describe_changes(|now| {
                let mut changed = bucket(now);
                changed["inputProperties"] = json!({
                    "title": {"type": "string"}, "size": {"type": "integer"},
                    "website": {"$ref": "#/types/infra:index:BucketWebsite"},
                });
                changed["requiredInputs"] = json!(["title"]);
                now["resources"]["infra:index:Bucket"] = changed;
            }),
            describe_changes(|now| {
                now["resources"]["infra:index:Bucket"]["properties"] = json!({"name": {"type": "string"}})
            }),
            describe_changes(|now| now["functions"] = json!({})),
            describe_changes(|now| now["functions"]["infra:index:getHost"] = json!({})),
            describe_changes(|now| {
                now["types"]["infra:index:BucketWebsite"]["properties"]["index"] = json!({"type": "string"})
            }),
        ];
        insta::assert_snapshot!(all.join("\n--\n"));
    }

    #[test]
    fn ignores_new_deno_setting() {
        let summary = |settings| {
            ApiSummary::from_schema(&json!({"types": {"infra:index:ProviderDeno": {"properties": settings}}}))
        };
        let before = summary(json!({}));
        let after = summary(json!({"added": {"type": "boolean"}}));

        assert!(before.diff(&after).is_empty());
        assert_eq!(before.digest(), after.digest());
    }

    #[test]
    fn ignores_only_builtin_version_input() {
        let digest = |inputs: &[&str]| {
            let mut schema = schema();
            for name in inputs {
                schema["resources"]["infra:index:Bucket"]["inputProperties"][*name] = json!({"type": "integer"});
            }
            ApiSummary::from_schema(&schema).digest()
        };

        assert_eq!(digest(&[DETECT_WRITE_ONLY_CHANGES]), digest(&[DETECT_WRITE_ONLY_CHANGES, WRITE_ONLY_VERSION]));
        assert_ne!(digest(&[]), digest(&[WRITE_ONLY_VERSION]));
    }

    #[test]
    fn compressed_format_round_trips() {
        let summary = ApiSummary::from_schema(&schema());
        let kept = serde_json::to_string(&summary).unwrap();
        assert_eq!(serde_json::from_str::<ApiSummary>(&kept).unwrap(), summary);
        assert!(serde_json::from_str::<ApiSummary>("\"eA==\"").is_err());
    }
}
