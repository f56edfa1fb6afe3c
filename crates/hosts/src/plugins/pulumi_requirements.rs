//! Finds the plugin versions that a Pulumi project requires, without running its program or contacting a backend.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_core::well_known::{GO_PLUGIN_NAMES, PLUGIN_NAME};
use denobridge_process::user_file;
use semver::Version;
use serde_json::Value as Json;
use yaml_serde::Value as Yaml;

use super::{SystemEnv, file_name, sorted_entries};
use crate::pulumi_project::{self, ProjectFile, parse_version};
use crate::pulumi_state::{ResourceEntry, checkpoint_providers};

/// The plugins that denobridge can serve: its own, and the Go bridge under both of its names.
pub const SUPPORTED_PLUGINS: [&str; 3] = [PLUGIN_NAME, GO_PLUGIN_NAMES[0], GO_PLUGIN_NAMES[1]];

/// The search depth for SDKs. It reaches packages in a Python virtual environment and in pnpm's store.
const MAX_SDK_DEPTH: usize = 6;

/// A plugin that denobridge can serve, and its version if one is specified.
pub type Requirement = (&'static str, Option<Version>);

/// The plugins that the project file, the SDKs and the stacks in a local backend require.
pub fn required_plugins(project: &ProjectFile, system: &SystemEnv) -> BTreeSet<Requirement> {
    let mut requirements = BTreeSet::new();
    if let Some(packages) = project.document["packages"].as_mapping() {
        requirements.extend(packages.values().filter_map(package_requirement));
    }

    requirements.extend(sdk_declarations(project).iter().filter_map(sdk_requirement));

    for file in stack_files(project, system) {
        requirements.extend(stack_requirements(&file));
    }

    // A YAML program can use the generic package without an SDK.
    if let Some(resources) = project.document["resources"].as_mapping() {
        requirements.extend(resources.values().filter_map(resource_requirement));
    }

    requirements
}

fn parse_requirement(name: &str, version: Option<&str>) -> Option<Requirement> {
    let plugin = SUPPORTED_PLUGINS.into_iter().find(|plugin| *plugin == name)?;
    Some((plugin, version.and_then(parse_version)))
}

fn resource_requirement(resource: &Yaml) -> Option<Requirement> {
    let package = resource["type"].as_str()?.split(':').next()?;
    parse_requirement(package, resource["options"]["version"].as_str())
}

/// The plugin of an entry in `packages`.
pub fn package_requirement(package: &Yaml) -> Option<Requirement> {
    let (plugin, version) = pulumi_project::package_plugin(package)?;
    parse_requirement(plugin, version)
}

/// The plugin declarations of the project's SDKs that mention a supported plugin.
pub fn sdk_declarations(project: &ProjectFile) -> Vec<Json> {
    find_sdk_files(project.dir(), MAX_SDK_DEPTH).iter().filter_map(|file| sdk_plugin(file)).collect()
}

/// The files that can declare the plugin of an SDK. Links and nested projects are skipped.
fn find_sdk_files(dir: &Path, depth: usize) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in sorted_entries(dir) {
        let name = file_name(&path);
        if matches!(name, "package.json" | "pulumi-plugin.json") || name.ends_with(".yaml") {
            files.push(path);
        } else if depth > 0
            && name != ".git"
            && path.is_dir()
            && !path.is_symlink()
            && pulumi_project::find_in_dir(&path).is_none()
        {
            files.extend(find_sdk_files(&path, depth - 1));
        }
    }
    files
}

/// The plugin declaration of an SDK, which has the same fields in every language.
fn sdk_plugin(file: &Path) -> Option<Json> {
    let text = user_file::read_text(file).ok()?;
    if !SUPPORTED_PLUGINS.iter().any(|name| text.contains(name)) {
        return None;
    }

    if file_name(file).ends_with(".yaml") {
        let sdk: Json = yaml_serde::from_str(&text).ok()?;
        return sdk["packageDeclarationVersion"].is_number().then_some(sdk);
    }

    let json: Json = serde_json::from_str(&user_file::standard_json(&text)).ok()?;
    if file_name(file) == "package.json" { json.get("pulumi").cloned() } else { Some(json) }
}

/// The plugin in one of the [`sdk_declarations`].
pub fn sdk_requirement(sdk: &Json) -> Option<Requirement> {
    parse_requirement(sdk["name"].as_str()?, sdk["version"].as_str())
}

fn stack_files(project: &ProjectFile, system: &SystemEnv) -> Vec<PathBuf> {
    let variable = system.var("PULUMI_BACKEND_URL").and_then(|url| url.to_str());
    let url = variable.or(project.document["backend"]["url"].as_str());
    let Some(path) = url.and_then(|url| url.strip_prefix("file://")?.split('?').next()) else { return Vec::new() };

    let backend = if let Some(rest) = path.strip_prefix('~')
        && let Some(home) = &system.account_home
    {
        home.join(rest.trim_start_matches('/'))
    } else {
        project.dir().join(path)
    };

    let project_name = project.name().unwrap_or_default();
    let stacks = backend.join(".pulumi/stacks").join(project_name);
    sorted_entries(&stacks).into_iter().filter(|file| file_name(file).ends_with(".json")).collect()
}

/// The plugins of a stack's providers, which Pulumi starts to refresh or delete existing resources.
fn stack_requirements(file: &Path) -> Vec<Requirement> {
    let Ok(bytes) = std::fs::read(file) else { return Vec::new() };
    let providers = checkpoint_providers(&bytes);

    let plugins = providers.iter().filter_map(ResourceEntry::plugin);
    plugins.filter_map(|(plugin, version)| parse_requirement(plugin, version)).collect()
}
