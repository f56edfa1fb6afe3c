//! The resource under test, and queries about its schema.

use std::path::{Path, PathBuf};

use denobridge_core::cty::{Value, json};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::host::{Host, ResourceHost};
use denobridge_scripts::package::attribute_names::props_to_config;
use denobridge_scripts::package::facts::{Facts, RestFacts};
use denobridge_scripts::package::{Description, PackageScript, ProviderError, ScriptPackage, component_names};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::problem::Problem;
use crate::{Cause, Environment, Fixes, Hosts, Props};

/// The name of the provider setting that passes candidate fixes to a `RestResource` script.
const TRIAL_SETTING: &str = "denobridgeTrialFixes";

/// How many references and unions to follow. Schemas can be recursive.
const MAX_INDIRECTIONS: usize = 8;

/// A resource that can be checked, or be the parent of another.
#[derive(Clone)]
pub struct Target {
    /// The resource's script.
    pub script: PackageScript,
    /// The Terraform resource type.
    pub type_name: String,
    /// The example props. The first example creates the object, and each later one updates it.
    pub examples: Vec<Json>,
    pub(crate) facts: Facts,
    pub(crate) lifecycle: Lifecycle,
    /// The package's settings, without its scripts.
    package: ScriptPackage,
    /// The fixes that the script did not have when it was loaded.
    pub(crate) fixes: Fixes,
}

impl Target {
    /// Describes a resource of `package`.
    pub fn new(package: &ScriptPackage, script: &PackageScript) -> Result<Self, ProviderError> {
        let names = component_names(&package.with_scripts([script]))?;
        let examples = script.description.props.as_ref().and_then(|props| props["examples"].as_array());

        Ok(Self {
            script: script.clone(),
            type_name: names.into_keys().map(|(_, name)| name).next().unwrap_or_default(),
            examples: examples.cloned().unwrap_or_default(),
            facts: Facts::of(&script.description),
            lifecycle: Facts::lifecycle(&script.description).unwrap_or_default(),
            package: package.with_scripts([]),
            fixes: Fixes::default(),
        })
    }

    /// Whether `name` is the resource's type, its file, or the file without its extension.
    pub fn matches_name(&self, name: &str) -> bool {
        let stem = Path::new(&self.script.file).file_stem().unwrap_or_default();
        name == self.type_name || name == self.script.file || stem.eq_ignore_ascii_case(name)
    }

    /// Returns a copy of the resource with `fixes` applied.
    pub(crate) fn with_fixes(&self, fixes: &Fixes) -> Self {
        let mut fixed = Self { fixes: self.fixes.with(fixes), ..self.clone() };
        fixes.apply(&mut fixed.script.description);
        fixed
    }

    pub(crate) fn fixes_file(&self) -> PathBuf {
        Path::new(&self.script.location).with_extension("fixes.json")
    }

    /// Starts a provider that has only this resource.
    pub(crate) async fn start(&self, environment: &dyn Environment) -> Result<Hosts, Box<Problem>> {
        let mut package = self.package.with_scripts([&self.script]);
        let mut setting = None;

        // A REST resource reads its fixes at run time, so pass them in an extra provider setting. Other scripts do not
        // read schema keywords, so the schema that `with_fixes` changed is enough for them.
        if self.rest().is_some_and(|rest| !rest.create_only.is_empty() || self.fixes != Fixes::default()) {
            let script_fixes = self.facts.fixes.as_ref().and_then(|fixes| Fixes::deserialize(fixes).ok());
            let combined_fixes = script_fixes.unwrap_or_default().with(&self.fixes);
            setting = Some((TRIAL_SETTING, json!(combined_fixes).to_string()));

            // Declare the setting, so that the provider accepts it.
            let mut schema = package.config.filter(Json::is_object).unwrap_or_else(|| json!({}));
            schema["properties"][TRIAL_SETTING] = json!({ "type": "string" });
            package.config = Some(schema);
        }

        environment.start(&package, setting).await.map_err(|reason| Problem::error(Cause::Setup, reason).into())
    }

    pub(crate) fn resource<'h>(&self, host: &'h Host) -> Result<ResourceHost<'h>, Box<Problem>> {
        host.resource(&self.type_name, "check").map_err(|error| Problem::error(Cause::Setup, error.detail).into())
    }

    /// Validates examples whose references to parents have been resolved.
    pub(crate) async fn validate(&self, examples: &[Json], host: &Host) -> Result<Vec<Props>, Box<Problem>> {
        let resource = self.resource(host)?;
        let mut valid = Vec::new();

        for (number, example) in (1..).zip(examples) {
            let invalid = Problem::error(Cause::Setup, format!("example {number} of {} is invalid", self.script.file));
            if !example.is_object() {
                return Err(
                    Problem { details: vec!["An example must be an object of props.".to_owned()], ..invalid }.into()
                );
            }

            let props = normalize(&resource, example);
            configuration(&resource, &props).await.map_err(|errors| invalid.with_details(errors.errors()))?;
            valid.push(props);
        }
        Ok(valid)
    }

    /// Whether the probes can observe the resource's objects, and delete the many that they create.
    pub(crate) fn supports_probes(&self) -> bool {
        self.lifecycle.reads && self.lifecycle.deletes
    }

    pub(crate) fn rest(&self) -> Option<&RestFacts> {
        self.facts.rest.as_ref()
    }

    /// Returns the names of the top-level props that are stored in state, which excludes write-only props.
    pub(crate) fn prop_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (name, _) in self.schemas_at(&[]).iter().filter_map(|schema| schema["properties"].as_object()).flatten() {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        names
    }

    /// Returns the values of a schema keyword for the prop at the dotted `path`. Arrays are flattened, so `enum`
    /// yields each of its members.
    pub(crate) fn keyword(&self, path: &str, keyword: &str) -> Vec<&Json> {
        let steps: Vec<_> = path.split_terminator('.').collect();

        let mut values = Vec::new();
        for schema in self.schemas_at(&steps) {
            match schema.get(keyword) {
                Some(Json::Array(items)) => values.extend(items),
                Some(value) => values.push(value),
                None => {}
            }
        }
        values
    }

    pub(crate) fn has_keyword(&self, path: &str, keyword: &str, value: impl Into<Json>) -> bool {
        self.keyword(path, keyword).contains(&&value.into())
    }

    pub(crate) fn is_required(&self, prop: &str) -> bool {
        self.has_keyword("", "required", prop)
    }

    /// The props that might identify an object in its collection: `name`, and the required strings that are not enums.
    pub(crate) fn key_props(&self, props: &Props) -> Vec<String> {
        // The props that `list` requires select the collection, so they cannot distinguish the objects in it.
        let criteria = self.script.description.list.as_ref().and_then(|schema| schema["required"].as_array());

        let mut names = self.prop_names();
        names.retain(|name| {
            props.get(name).is_some_and(Json::is_string)
                && (name == "name" || self.is_required(name))
                && !criteria.is_some_and(|criteria| criteria.iter().any(|criterion| criterion == name))
                && ["enum", "const", "x-unreadable"].iter().all(|keyword| self.keyword(name, keyword).is_empty())
        });
        names
    }

    /// Returns `true` if two IDs are equal. Letter case is ignored if any prop in the ID is case-insensitive.
    pub(crate) fn is_same_id(&self, left: &str, right: &str) -> bool {
        if left == right {
            return true;
        }

        let Some(rest) = self.rest() else { return false };
        left.eq_ignore_ascii_case(right)
            && rest.id_parts.iter().any(|part| self.has_keyword(part, "x-equality", "case-insensitive"))
    }

    pub(crate) fn replaces(&self, prop: &str) -> bool {
        !self.lifecycle.updates || self.has_keyword(prop, "x-replaces", true)
    }

    pub(crate) fn is_create_only(&self, prop: &str) -> bool {
        self.rest().is_some_and(|rest| rest.create_only.iter().any(|name| name == prop))
            || self.fixes.create_only().any(|name| name == prop)
    }

    /// Whether the resource claims that an update can change the prop.
    pub(crate) fn is_updatable(&self, prop: &str) -> bool {
        !self.replaces(prop) && !self.is_create_only(prop)
    }

    /// Whether a keyword appears anywhere in the schema of a top-level prop or output.
    pub(crate) fn mentions(&self, name: &str, keyword: &str) -> bool {
        let Description { state, sensitive_state, .. } = &self.script.description;
        let outputs = [state, sensitive_state].into_iter().flatten().map(|schema| &schema["properties"][name]);
        self.schemas_at(&[name]).into_iter().chain(outputs).any(|schema| contains_key(schema, keyword))
    }

    /// Returns every schema that may apply to the prop at `path`, following references and union branches.
    fn schemas_at(&self, path: &[&str]) -> Vec<&Json> {
        let Some(root) = &self.script.description.props else { return Vec::new() };
        let expand = |schema| alternatives(root, schema, MAX_INDIRECTIONS);

        let mut schemas = expand(root);
        for name in path {
            // Paths omit indexes and keys, so look for the field in the elements of lists and maps too.
            let elements = schemas.iter().flat_map(|schema| [&schema["items"], &schema["additionalProperties"]]);
            let parents = schemas.iter().copied().chain(elements.flat_map(expand));
            schemas = parents.filter_map(|schema| schema["properties"].get(name)).flat_map(expand).collect();
        }
        schemas
    }
}

/// Returns `schema` and the schemas that it includes through local references and unions, up to `depth` levels.
fn alternatives<'s>(root: &'s Json, schema: &'s Json, depth: usize) -> Vec<&'s Json> {
    let Some(depth) = depth.checked_sub(1) else { return Vec::new() };

    let mut schemas = vec![schema];
    if let Some(reference) = schema["$ref"].as_str()
        && let Some(pointer) = reference.strip_prefix('#')
        && let Some(definition) = root.pointer(pointer)
    {
        schemas.extend(alternatives(root, definition, depth));
    }

    for keyword in ["allOf", "anyOf", "oneOf"] {
        for branch in schema[keyword].as_array().into_iter().flatten() {
            schemas.extend(alternatives(root, branch, depth));
        }
    }
    schemas
}

fn contains_key(json: &Json, key: &str) -> bool {
    match json {
        Json::Object(fields) => fields.iter().any(|(name, value)| name == key || contains_key(value, key)),
        Json::Array(items) => items.iter().any(|item| contains_key(item, key)),
        _ => false,
    }
}

/// Converts an example to props. Examples may use attribute names, group write-only props, and omit a prop with `null`.
fn normalize(resource: &ResourceHost<'_>, example: &Json) -> Props {
    let block = &resource.schema().block;
    let Json::Object(attributes) = props_to_config(block, example) else { return Props::new() };

    let mut props = Props::new();
    for (name, value) in attributes {
        if value.is_null() {
            continue;
        }

        // Convert the attribute's name back to the name that the script uses.
        let attribute = block.attributes.iter().find(|attribute| *attribute.name == name);
        let script_name = attribute.and_then(|attribute| attribute.annotations.as_ref()?.script_name.as_deref());
        let name = script_name.map_or(name, str::to_owned);

        // Prefer the example's own value, in which nested fields have not been renamed.
        let value = example.get(&name).cloned().unwrap_or(value);
        props.insert(name, value);
    }
    props
}

/// Converts props to a valid configuration.
pub(crate) async fn configuration(resource: &ResourceHost<'_>, props: &Props) -> Result<Value, Diagnostics> {
    let attributes = props_to_config(&resource.schema().block, &Json::Object(props.clone()));
    let config = resource.config(&to_value(&attributes)?)?;

    let report = resource.validate(&config).await.report;
    if report.failed() { Err(report.diagnostics) } else { Ok(config) }
}

pub(crate) fn to_value(json: &Json) -> Result<Value, Diagnostic> {
    json::from_json(json, &json::implied_type(json))
        .map_err(|error| Diagnostic::error("Invalid value", error.to_string()))
}

/// Converts a value to JSON without redacting its secrets. Returns null if the value is unknown.
pub(crate) fn to_json(value: &Value) -> Json {
    let value = value.clone().without_marks_deep();
    json::to_json(&value, &value.ty()).unwrap_or_default()
}
