//! The resources to check, and their example props.

use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_core::{Call, Diagnostic};
use denobridge_framework::host::{Host, ResourceHost};
use serde_json::Value as Json;

use super::CheckArgs;
use crate::cli::local::package::{ProviderSettings, find_package_root};
use crate::cli::local::permissions::PermissionFlags;
use crate::cli::local::printer::Printer;
use crate::cli::local::{SetupError, input, names};
use crate::script_package::folder::{self, LoadOptions, MANIFEST};
use crate::script_package::{self, Description, Kind, PackageScript, ScriptPackage};

/// A resource of the package.
pub(super) struct CheckTarget {
    pub script: PackageScript,
    /// The Terraform resource type.
    pub type_name: String,
    /// The props to create, followed by each update.
    pub examples: Vec<Json>,
    /// Whether to check the resource. Any resource can be a parent.
    pub is_selected: bool,
}

/// Opens the package, and selects the resources that the arguments name.
pub(super) async fn load(
    arguments: &CheckArgs,
    settings: &ProviderSettings,
    permissions: &PermissionFlags,
) -> Result<(ScriptPackage, Vec<CheckTarget>), String> {
    let (path, examples) = (&arguments.package, arguments.examples()?);
    let resolved =
        path.canonicalize().map_err(|error| format!("failed to open the package {}: {error}", path.display()))?;
    // A single script is checked as part of the package that contains it.
    let is_script = path.is_file() && !path.ends_with(MANIFEST);
    let root = is_script.then(|| find_package_root(path)).flatten().unwrap_or_else(|| path.clone());
    // Without a manifest, only the command line can request permissions.
    let has_manifest = folder::root(&root).join(MANIFEST).is_file();
    let options = LoadOptions {
        allow: if has_manifest { Vec::new() } else { permissions.allow.clone() },
        ..LoadOptions::default()
    };
    let opened = folder::open(&Call::new(), &root, &options, &settings.collector()?).await;
    let package = opened.map_err(|error| error.to_string())?.package;

    let resources = package.scripts.iter().filter(|script| script.description.kind == Kind::Resource);
    let mut subjects: Vec<_> = resources.map(|script| CheckTarget::new(&package, script)).collect::<Result<_, _>>()?;
    for subject in subjects.iter_mut().filter(|_| is_script) {
        subject.is_selected = Path::new(&subject.script.location).canonicalize().is_ok_and(|file| file == resolved);
    }
    if !subjects.iter().any(|subject| subject.is_selected) {
        return Err(format!(
            "{} has no resources to check\n  hint: run other scripts with `denobridge try`",
            path.display()
        ));
    }
    Ok((package, select_targets(subjects, &arguments.resource, examples)?))
}

fn select_targets(
    mut subjects: Vec<CheckTarget>,
    names: &[String],
    examples: Vec<Json>,
) -> Result<Vec<CheckTarget>, String> {
    let mut selected: Vec<_> = subjects.iter_mut().filter(|subject| subject.is_selected).collect();
    let available: Vec<_> = selected.iter().map(|subject| subject.type_name.as_str()).collect();
    let hint = format!("hint: pass --resource with one of: {}", available.join(", "));
    if let Some(name) = names.iter().find(|name| !selected.iter().any(|subject| subject.matches_name(name))) {
        return Err(format!("the package has no resource {name:?}\n  {hint}"));
    }
    selected.retain_mut(|subject| {
        subject.is_selected = names.is_empty() || names.iter().any(|name| subject.matches_name(name));
        subject.is_selected
    });
    if !examples.is_empty() {
        let [subject] = selected.as_mut_slice() else {
            return Err(format!("--props requires exactly one resource to be selected\n  {hint}"));
        };
        subject.examples = examples;
    }
    Ok(subjects)
}

impl CheckTarget {
    fn new(package: &ScriptPackage, script: &PackageScript) -> Result<Self, String> {
        let alone = ScriptPackage { scripts: vec![script.clone()], ..package.clone() };
        let names = script_package::component_names(&alone).map_err(|error| error.to_string())?;
        let type_name = names.into_keys().map(|(_, name)| name).next().unwrap_or_default();
        let examples = script.description.props.as_ref().and_then(|props| props["examples"].as_array());
        Ok(Self {
            script: script.clone(),
            type_name,
            examples: examples.cloned().unwrap_or_default(),
            is_selected: true,
        })
    }

    pub(super) fn matches_name(&self, name: &str) -> bool {
        let stem = Path::new(&self.script.file).file_stem().unwrap_or_default();
        name == self.type_name || name == self.script.file || stem.eq_ignore_ascii_case(name)
    }

    pub(super) fn resource_host<'h>(&self, host: &'h Host) -> Result<ResourceHost<'h>, Diagnostic> {
        host.resource(&self.type_name, "check")
    }

    /// Whether `keyword` appears anywhere in the schema of a top-level prop.
    pub(super) fn prop_has_keyword(&self, prop: &str, keyword: &str) -> bool {
        let Some(props) = &self.script.description.props else { return false };
        // A schema that is composed or uses references is searched as a whole.
        let schema = props["properties"].get(prop).filter(|schema| !contains_key(schema, "$ref"));
        contains_key(schema.unwrap_or(props), keyword)
    }

    /// Whether the schema marks a top-level prop or output `x-unreadable`, or a part of it.
    pub(super) fn is_unreadable(&self, name: &str) -> bool {
        let Description { props, state, sensitive_state, .. } = &self.script.description;
        [props, state, sensitive_state]
            .into_iter()
            .flatten()
            .any(|it| contains_key(&it["properties"][name], "x-unreadable"))
    }

    /// Validates examples, whose references to parents must be resolved.
    pub(super) async fn validate_examples(
        &self,
        examples: &[Json],
        host: &Host,
        printer: &Printer,
    ) -> Result<Vec<Value>, String> {
        let file = &self.script.file;
        if examples.is_empty() {
            return Err(format!(
                "{file} has no example props and was not checked\n  \
                 hint: add `.meta({{ examples: [created, updated] }})` to its props schema, or pass --props JSON"
            ));
        }
        let mut configurations = Vec::new();
        for (number, example) in (1..).zip(examples) {
            let configuration =
                self.validate_example(host, example).await.inspect_err(|failure| failure.print(printer));
            configurations.push(configuration.map_err(|_| format!("example {number} of {file} is invalid"))?);
        }
        Ok(configurations)
    }

    async fn validate_example(&self, host: &Host, example: &Json) -> Result<Value, SetupError> {
        if !example.is_object() {
            return Err(Diagnostic::error("Invalid example", "An example must be an object of props.").into());
        }
        let resource = self.resource_host(host)?;
        let config = resource.config(&input::to_value(&names::props_to_config(&resource.schema().block, example))?)?;
        let report = resource.validate(&config).await.report;
        if report.failed() { Err(report.diagnostics.into()) } else { Ok(config) }
    }
}

fn contains_key(json: &Json, key: &str) -> bool {
    match json {
        Json::Object(fields) => fields.iter().any(|(name, value)| name == key || contains_key(value, key)),
        Json::Array(items) => items.iter().any(|item| contains_key(item, key)),
        _ => false,
    }
}
