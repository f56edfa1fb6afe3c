//! Interprets a Pulumi project's packages with the parameters and options of denobridge's plugin.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use denobridge_hosts::plugins::pulumi_requirements::{package_requirement, sdk_declarations, sdk_requirement};
use denobridge_hosts::pulumi_project::{self, ProjectFile};
use denobridge_pulumi::{LifecycleOptions, PLAIN_RESULTS_ENV_VAR, Parameter};
use denobridge_script_provider::generic::PROVIDER_NAME;
use semver::Version;
use serde_json::Value as Json;
use yaml_serde::Value as Yaml;

use super::{HostError, SystemEnv, read_error};

/// Advice for Go programs that switch from the Go bridge, whose plain function calls reject secret results.
pub(in crate::cli) const PLAIN_RESULTS_ADVICE: &str = "\
    denobridge keeps sensitive function results secret, and Go rejects secrets in a plain call such as LookupX.\n\
    Use the Output form, such as LookupXOutput, or set DENOBRIDGE_PLAIN_RESULTS=true to get plain values as with the\n\
    Go bridge. The package option --plain-results does the same for one package. Pulumi stores a plain value\n\
    unencrypted if the program exports it or passes it to a resource.";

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
}

impl Project {
    /// Finds the project that contains the working folder.
    pub(crate) fn find(system: &SystemEnv) -> Result<Option<Self>, HostError> {
        let Some((_, file)) = pulumi_project::find_nearest(&system.working_dir) else { return Ok(None) };
        let file = ProjectFile::load(&file).map_err(read_error(&file))?;
        Ok(Some(Self { file }))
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
        let mut entries = self.file.document["packages"].as_mapping().into_iter().flatten();
        let is_hidden = entries.any(|(name, package)| name != PROVIDER_NAME && package["source"] == PROVIDER_NAME);

        if is_hidden && self.file.has_package(PROVIDER_NAME) {
            return Err(HostError::HiddenPackages(self.file.path.clone()));
        }
        Ok(())
    }

    /// The parameterized packages whose plugin can be denobridge. An SDK takes precedence over its entry in `packages`.
    pub(crate) fn declared_packages(&self) -> Vec<DeclaredPackage> {
        let mut packages = Vec::new();
        for package in sdk_declarations(&self.file).iter().filter_map(sdk_package) {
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
}

fn sdk_package(sdk: &Json) -> Option<DeclaredPackage> {
    let (plugin, version) = sdk_requirement(sdk)?;

    let field = |name: &str| sdk["parameterization"][name].as_str().map(str::to_owned);
    let value = BASE64_STANDARD.decode(field("value")?).ok()?.into();
    let parameter = Parameter::Value { name: field("name")?, version: field("version")?, value };
    Some(DeclaredPackage { name: field("name")?, plugin: plugin.to_owned(), version, parameter })
}

fn listed_package(name: &Yaml, entry: &Yaml) -> Option<DeclaredPackage> {
    let (plugin, version) = package_requirement(entry)?;
    let arguments = entry.get("parameters")?.clone();
    let parameter = Parameter::Arguments(yaml_serde::from_value(arguments).ok()?);

    Some(DeclaredPackage { name: name.as_str()?.to_owned(), plugin: plugin.to_owned(), version, parameter })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::hosts::{required_plugins, system_with_home};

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
        let found = required_plugins(&Project::find(&system).unwrap().unwrap().file, &system);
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
