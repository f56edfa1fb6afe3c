//! Finds the plugin behind each package of a Pulumi preview, which decides the names that policies see.

use std::collections::BTreeSet;
use std::path::Path;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::well_known::PLUGIN_NAME;
use denobridge_integrations::pulumi_preview::{PreviewStep, ResourceChange};
use denobridge_integrations::review::ProjectPackages;
use denobridge_pulumi::Parameter;
use denobridge_script_package::Release;

use crate::cli::hosts::pulumi::resolve_plugin;
use crate::cli::hosts::pulumi_project::{DeclaredPackage, Project};
use crate::cli::hosts::{BinaryKind, PluginStatus, SystemEnv};
use crate::plugins::{NamedPackage, to_preview_steps};

/// The engine's own resources and dynamic providers, which have no plugin to install.
const BUILT_IN_PACKAGES: [&str; 3] = ["pulumi", "pulumi-nodejs", "pulumi-python"];

pub(super) struct InstalledPackages {
    /// The packages passed to `--native-package`, whose resources keep their Pulumi names.
    pub(super) native: Vec<String>,
}

#[async_trait]
impl ProjectPackages for InstalledPackages {
    async fn convert(&self, changes: &[ResourceChange], project: Option<&Path>) -> Result<Vec<PreviewStep>, String> {
        // Components, and built-in and native packages, keep their Pulumi names. Only other packages need the project.
        let resources = changes.iter().filter(|change| !change.is_component);
        let mut names: BTreeSet<_> = resources.map(ResourceChange::package).collect();
        names.retain(|name| !BUILT_IN_PACKAGES.contains(name) && !self.native.iter().any(|native| native == name));
        let Some(first) = names.first() else { return to_preview_steps(changes, &[]) };

        let no_project = || unknown_package(first, "the preview's project was not found", "pass it as --root-module");
        let system = SystemEnv { working_dir: project.ok_or_else(no_project)?.to_owned(), ..SystemEnv::current() };
        let project = Project::find(&system).map_err(|error| error.to_string())?.ok_or_else(no_project)?;
        let declared = project.declared_packages();

        let mut packages = Vec::new();
        for name in names {
            // Assume that an undeclared package is served by an unparameterized plugin of the same name.
            let mut sources: Vec<_> = declared.iter().filter(|package| package.name == name).cloned().collect();
            if sources.is_empty() {
                let name = name.to_owned();
                sources.push(DeclaredPackage { plugin: name.clone(), name, version: None, parameter: Parameter::None });
            }

            for source in sources {
                // `load` returns `None` if a plugin other than denobridge serves the package.
                if let Some(package) = load(source, &project, &system).await? {
                    packages.push(package);
                }
            }
        }

        let steps = to_preview_steps(changes, &packages.iter().collect::<Vec<_>>())?;
        for step in steps.iter().filter(|step| !step.is_component) {
            // A colon means that the name is still a Pulumi token, not a Terraform type.
            if step.type_name.contains(':') && packages.iter().any(|package| *package.name() == *step.provider) {
                let message =
                    format!("the project's package {} has no resource type {}", step.provider, step.type_name);
                let hint = "check this change with `denobridge run -- pulumi preview`";
                return Err(Hinted::new(message).or_hint(hint).to_string());
            }
        }
        Ok(steps)
    }
}

/// Loads a package. Returns `None` if a plugin other than denobridge serves it.
async fn load(package: DeclaredPackage, project: &Project, system: &SystemEnv) -> Result<Option<NamedPackage>, String> {
    let DeclaredPackage { name, plugin, version, parameter } = package;

    // A plugin with another name can still be a denobridge executable, such as a packaged release.
    let mut release = None;
    if plugin != PLUGIN_NAME {
        let resolved = resolve_plugin(system, Some(&project.file), &plugin, version.as_ref()).map_err(Hinted::from)?;
        match resolved.outcome {
            PluginStatus::Runs(BinaryKind::ThirdParty, _) => return Ok(None),
            PluginStatus::Runs(_, file) => {
                release = Release::of_executable(&file).map_err(|error| error.to_string())?
            }
            _ => return Err(unknown_package(&name, "its SDK or plugin is not installed", "run `pulumi install`")),
        }
    }

    let package = NamedPackage::load(plugin, release, parameter, &system.working_dir)
        .await
        .map_err(|reason| format!("failed to load the package {name}: {reason}"))?;
    Ok(Some(package))
}

fn unknown_package(name: &str, reason: &str, fix: &str) -> String {
    let message = format!("the Terraform names of the package {name} are unknown, because {reason}");
    let hint = format!("{fix}. If denobridge does not serve the package, pass `--native-package {name}` instead");
    Hinted::new(message).or_hint(hint).to_string()
}
