//! Finds the plugin versions that a Pulumi project requires, without running its program or contacting a backend.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use denobridge_hosts::pulumi_project::{self, ProjectFile, parse_version};
use denobridge_hosts::pulumi_state::{ResourceEntry, checkpoint_resources};
use denobridge_process::user_file;
use denobridge_pulumi::{LifecycleOptions, PLAIN_RESULTS_ENV_VAR, Parameter};
use denobridge_scripts::generic::PROVIDER_NAME;
use semver::Version;
use serde_json::Value as Json;
use serde_yaml_ng::Value as Yaml;

use super::{HostError, SystemEnv, file_name, read_error, sorted_entries};
use crate::plugins::GO_PLUGIN_NAMES;

/// The search depth for SDKs. It reaches packages in a Python virtual environment and in pnpm's store.
const MAX_SDK_DEPTH: usize = 6;

/// Advice for Go programs that switch from the Go bridge, whose plain function calls reject secret results.
pub(in crate::cli) const PLAIN_RESULTS_ADVICE: &str = "\
    denobridge keeps sensitive function results secret, and Go rejects secrets in a plain call such as LookupX.\n\
    Use the Output form, such as LookupXOutput, or set DENOBRIDGE_PLAIN_RESULTS=true to get plain values as with the\n\
    Go bridge. The package option --plain-results does the same for one package. Pulumi stores a plain value\n\
    unencrypted if the program exports it or passes it to a resource.";

/// A plugin that denobridge can serve, and its version if one is specified.
pub(in crate::cli) type Requirement = (&'static str, Option<Version>);

/// A package of a project, and the plugin that serves it.
#[derive(Clone, PartialEq)]
pub(in crate::cli) struct DeclaredPackage {
    pub name: String,
    pub plugin: String,
    /// The plugin's version.
    pub version: Option<Version>,
    pub parameter: Parameter,
}

/// A Pulumi project.
pub(in crate::cli) struct Project {
    pub file: ProjectFile,
    pub dir: PathBuf,
}

impl Project {
    /// Finds the project that contains the working folder.
    pub(crate) fn find(system: &SystemEnv) -> Result<Option<Self>, HostError> {
        let Some((dir, file)) = pulumi_project::find_nearest(&system.working_dir) else { return Ok(None) };
        let file = ProjectFile::load(&file).map_err(read_error(&file))?;
        Ok(Some(Self { file, dir: dir.to_owned() }))
    }

    /// Whether the program is written in Go and receives secrets from its functions.
    pub(crate) fn needs_plain_results_advice(&self, system: &SystemEnv) -> bool {
        let variable = system.var(PLAIN_RESULTS_ENV_VAR).and_then(|value| value.to_str());
        let options = LifecycleOptions::default().with_environment_plain_results(variable);
        let is_plain = options.is_ok_and(|options| options.plain_results);

        !is_plain && self.file.runtime() == Some("go")
    }

    /// Detects a `packages` entry named `denobridge` next to packages that denobridge serves. `pulumi install` substitutes
    /// that entry for every `source: denobridge`, and so generates none of their SDKs.
    pub(crate) fn check_package_names(&self) -> Result<(), HostError> {
        let packages = &self.file.document["packages"];
        let mut entries = packages.as_mapping().into_iter().flatten();
        let is_hidden = entries.any(|(name, package)| name != PROVIDER_NAME && package["source"] == PROVIDER_NAME);

        if is_hidden && packages.get(PROVIDER_NAME).is_some() {
            return Err(HostError::HiddenPackages(self.file.path.clone()));
        }
        Ok(())
    }

    /// The plugins that the project file, the SDKs and the stacks in a local backend require.
    pub(crate) fn requirements(&self, system: &SystemEnv) -> BTreeSet<Requirement> {
        let mut requirements = BTreeSet::new();
        if let Some(packages) = self.file.document["packages"].as_mapping() {
            requirements.extend(packages.values().filter_map(package_requirement));
        }

        let sdk_files = find_sdk_files(&self.dir, MAX_SDK_DEPTH);
        requirements.extend(sdk_files.iter().filter_map(|file| sdk_requirement(file)));

        for file in self.stack_files(system) {
            requirements.extend(stack_requirements(&file));
        }

        // A YAML program can use the generic package without an SDK.
        if let Some(resources) = self.file.document["resources"].as_mapping() {
            requirements.extend(resources.values().filter_map(resource_requirement));
        }

        requirements
    }

    /// The parameterized packages whose plugin can be denobridge. An SDK takes precedence over its entry in `packages`.
    pub(crate) fn declared_packages(&self) -> Vec<DeclaredPackage> {
        let mut packages = Vec::new();
        for package in find_sdk_files(&self.dir, MAX_SDK_DEPTH).iter().filter_map(|file| sdk_package(file)) {
            if !packages.contains(&package) {
                packages.push(package);
            }
        }

        for package in self.listed_packages() {
            if packages.iter().all(|sdk| sdk.name != package.name) {
                packages.push(package);
            }
        }
        packages
    }

    /// The parameterized entries of `packages` whose plugin can be denobridge.
    pub(crate) fn listed_packages(&self) -> Vec<DeclaredPackage> {
        let entries = self.file.document["packages"].as_mapping().into_iter().flatten();
        entries.filter_map(|(name, entry)| listed_package(name, entry)).collect()
    }

    /// Whether `packages` has an entry with this key, for any plugin.
    pub(crate) fn lists_package(&self, name: &str) -> bool {
        self.file.document["packages"].get(name).is_some()
    }

    fn stack_files(&self, system: &SystemEnv) -> Vec<PathBuf> {
        let variable = system.var("PULUMI_BACKEND_URL").and_then(|url| url.to_str());
        let url = variable.or(self.file.document["backend"]["url"].as_str());
        let Some(path) = url.and_then(|url| url.strip_prefix("file://")?.split('?').next()) else { return Vec::new() };

        let backend = if let Some(rest) = path.strip_prefix('~')
            && let Some(home) = &system.account_home
        {
            home.join(rest.trim_start_matches('/'))
        } else {
            self.dir.join(path)
        };

        let project_name = self.file.name().unwrap_or_default();
        let stacks = backend.join(".pulumi/stacks").join(project_name);
        sorted_entries(&stacks).into_iter().filter(|file| file_name(file).ends_with(".json")).collect()
    }
}

fn plugin_names() -> impl Iterator<Item = &'static str> {
    [PROVIDER_NAME].into_iter().chain(GO_PLUGIN_NAMES)
}

fn parse_requirement(name: &str, version: Option<&str>) -> Option<Requirement> {
    let plugin = plugin_names().find(|plugin| *plugin == name)?;
    Some((plugin, version.and_then(parse_version)))
}

fn resource_requirement(resource: &Yaml) -> Option<Requirement> {
    let package = resource["type"].as_str()?.split(':').next()?;
    parse_requirement(package, resource["options"]["version"].as_str())
}

fn package_requirement(package: &Yaml) -> Option<Requirement> {
    let (plugin, version) = pulumi_project::package_plugin(package)?;
    parse_requirement(plugin, version)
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
    if !plugin_names().any(|name| text.contains(name)) {
        return None;
    }

    if file_name(file).ends_with(".yaml") {
        let sdk: Json = serde_yaml_ng::from_str(&text).ok()?;
        return sdk["packageDeclarationVersion"].is_number().then_some(sdk);
    }

    let json: Json = serde_json::from_str(&user_file::standard_json(&text)).ok()?;
    if file_name(file) == "package.json" { json.get("pulumi").cloned() } else { Some(json) }
}

fn sdk_requirement(file: &Path) -> Option<Requirement> {
    let plugin = sdk_plugin(file)?;
    parse_requirement(plugin["name"].as_str()?, plugin["version"].as_str())
}

fn sdk_package(file: &Path) -> Option<DeclaredPackage> {
    let sdk = sdk_plugin(file)?;
    let (plugin, version) = parse_requirement(sdk["name"].as_str()?, sdk["version"].as_str())?;

    let field = |name: &str| sdk["parameterization"][name].as_str().map(str::to_owned);
    let value = BASE64_STANDARD.decode(field("value")?).ok()?.into();
    let parameter = Parameter::Value { name: field("name")?, version: field("version")?, value };
    Some(DeclaredPackage { name: field("name")?, plugin: plugin.to_owned(), version, parameter })
}

fn listed_package(name: &Yaml, entry: &Yaml) -> Option<DeclaredPackage> {
    let (plugin, version) = package_requirement(entry)?;
    let arguments = entry.get("parameters")?.clone();
    let parameter = Parameter::Arguments(serde_yaml_ng::from_value(arguments).ok()?);

    Some(DeclaredPackage { name: name.as_str()?.to_owned(), plugin: plugin.to_owned(), version, parameter })
}

/// The plugins of a stack's providers, which Pulumi starts to refresh or delete existing resources.
fn stack_requirements(file: &Path) -> Vec<Requirement> {
    let Ok(bytes) = std::fs::read(file) else { return Vec::new() };
    let resources = checkpoint_resources(&bytes);

    let plugins = resources.iter().filter_map(ResourceEntry::plugin);
    plugins.filter_map(|(plugin, version)| parse_requirement(plugin, version)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::hosts::system_with_home;

    #[test]
    fn collects_project_sdk_and_stack_requirements() {
        let dir = tempfile::tempdir().unwrap();
        let provider = r#"{"type": "pulumi:providers:a", "inputs": {"__internal": {"name": "terraform-bridge", "version": "0.0.6"}}}"#;
        for (file, text) in [
            (
                "Pulumi.yaml",
                "\u{feff}name: app\nbackend: { url: 'file://.' }\npackages:\n  a: denobridge@v0.0.1\n  b: aws@1.0.0\n  \
                 c: { source: pulumi/pulumi/terraform-provider, version: 0.0.2 }\nresources:\n  d: { type: 'denobridge:Script' }",
            ),
            ("sdks/a/a-1.0.0.yaml", "packageDeclarationVersion: 1\nname: denobridge\nversion: 0.0.3"),
            ("node_modules/@a/b/package.json", r#"{"pulumi": {"name": "terraform-provider", "version": "0.0.4"}}"#),
            (
                "venv/lib/python3/site-packages/a/pulumi-plugin.json",
                r#"{"name": "terraform-provider", "version": "0.0.5"}"#,
            ),
            (
                ".pulumi/stacks/app/dev.json",
                &format!(r#"{{"checkpoint": {{"latest": {{"resources": [{provider}]}}}}}}"#),
            ),
            ("nested/Pulumi.yaml", "name: nested"),
            ("nested/pulumi-plugin.json", r#"{"name": "denobridge", "version": "9.0.0"}"#),
        ] {
            denobridge_process::files::write_if_changed(&dir.path().join(file), text.as_bytes()).unwrap();
        }
        let system = SystemEnv { working_dir: dir.path().join("sdks"), ..system_with_home(dir.path()) };
        let found = Project::find(&system).unwrap().unwrap().requirements(&system);
        let found: Vec<_> =
            found.iter().map(|(name, version)| (*name, version.as_ref().map(|one| one.patch))).collect();
        let expected = [
            ("denobridge", None),
            ("denobridge", Some(1)),
            ("denobridge", Some(3)),
            ("terraform-bridge", Some(6)),
            ("terraform-provider", Some(2)),
            ("terraform-provider", Some(4)),
            ("terraform-provider", Some(5)),
        ];
        assert_eq!(found, expected);
    }
}
