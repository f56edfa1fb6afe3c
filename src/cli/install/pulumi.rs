//! Installs the Pulumi plugin.
//!
//! SDKs, `Pulumi.yaml` and stacks record the exact plugin version, and Pulumi accepts no other. denobridge is backward
//! compatible, so it installs itself under the earlier versions too.

use denobridge_scripts::generic::PROVIDER_NAME;
use semver::Version;

use super::{InstallArgs, install_binary, uninstall_hint};
use crate::cli::hosts::pulumi::{Plugin, installed_versions, plugins_dir, resolve_plugin};
use crate::cli::hosts::pulumi_project::Project;
use crate::cli::hosts::{BinaryKind, HostError, PluginStatus, SystemEnv};
use crate::identity::RELEASES;

const NEXT_STEPS: &str = "\nTo add a package or a Terraform provider, run `pulumi package add denobridge -- PATH_OR_ADDRESS`.\n\
    To run a generic script in Pulumi YAML, declare a resource of type `denobridge:Script`. In other languages, run \
    `pulumi package add denobridge` first.\n";

/// Installs the plugin as `current`, as `requested`, and as every earlier version that is released, installed or required.
pub(super) fn install(
    arguments: &InstallArgs,
    system: &SystemEnv,
    current: &Version,
    requested: Version,
) -> Result<String, HostError> {
    let plugins = arguments.dir.clone().map_or_else(|| plugins_dir(system), Ok)?;
    let mut warnings = String::new();
    // Installation does not depend on the project, so an invalid project file is not an error.
    let project = Project::find(system).inspect_err(|error| warnings += &format!("warning: {error}\n")).ok().flatten();
    let required = project.iter().flat_map(|project| project.requirements(system));
    let required: Vec<_> = required.filter_map(|(name, version)| version.filter(|_| name == PROVIDER_NAME)).collect();

    let mut versions = installed_versions(&plugins, PROVIDER_NAME);
    versions.extend(RELEASES.iter().filter_map(|release| release.parse().ok()).chain(required.iter().cloned()));
    versions.retain(|version| version < current);
    versions.extend([current.clone(), requested]);

    let (mut report, mut dirs) = (String::new(), Vec::new());
    for version in versions.iter().rev() {
        let plugin = Plugin { plugins: &plugins, name: PROVIDER_NAME, version };
        plugin.remove_if_partial()?;
        report += &install_binary(system, &plugin.executable())?;
        plugin.clear_schema_cache()?;
        dirs.push(plugin.dir());
    }

    if let Some(later) =
        required.iter().filter(|version| !installed_versions(&plugins, PROVIDER_NAME).contains(version)).max()
    {
        warnings += &format!("warning: this project requires denobridge {later}\nhint: upgrade denobridge\n");
    }
    let conflict = project.as_ref().and_then(|project| project.check_package_names().err());
    warnings.extend(conflict.map(|error| format!("warning: {error}\n")));
    let selection = resolve_plugin(system, project.as_ref(), PROVIDER_NAME, Some(current)).ok();
    let shadowing = selection.filter(|one| {
        one.overridden_by.is_some() && !matches!(one.outcome, PluginStatus::Runs(BinaryKind::Current, _))
    });
    warnings.extend(shadowing.map(|selection| format!("warning: {selection}\n")));
    Ok(report + &uninstall_hint(dirs.iter().map(AsRef::as_ref)) + NEXT_STEPS + &warnings)
}
