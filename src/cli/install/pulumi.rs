//! Installs the Pulumi plugin.
//!
//! SDKs, `Pulumi.yaml` and stacks record the exact plugin version, and Pulumi accepts no other. denobridge is backward
//! compatible, so it installs itself under the earlier versions too.

use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_package_support::identity::RELEASES;
use denobridge_script_provider::generic::PROVIDER_NAME;
use semver::Version;

use super::{InstallArgs, bridge_alias, copy_report, uninstall_hint};
use crate::cli::format_warning;
use crate::cli::hosts::pulumi::{Plugin, installed_versions, plugins_dir, resolve_plugin};
use crate::cli::hosts::pulumi_project::Project;
use crate::cli::hosts::{BinaryKind, HostError, PluginStatus, SystemEnv, required_plugins, write_error};
use crate::cli::plugin_files::SharedCopies;

const NEXT_STEPS: &str = "\nTo add a package or a Terraform provider, run `pulumi package add denobridge -- PATH_OR_ADDRESS`.\n\
    To run a generic script in Pulumi YAML, declare a resource of type `denobridge:Script`. In other languages, run \
    `pulumi package add denobridge` first.\n";

/// The outcome of [`install_versions`].
pub(in crate::cli) struct InstalledPlugin {
    /// The folder of each version.
    dirs: Vec<PathBuf>,
    /// Lists each copy.
    report: String,
    /// Whether any version was missing or was another build.
    pub is_changed: bool,
    pub warnings: String,
}

/// Installs the plugin, and returns the report and the next steps.
pub(super) fn install(
    arguments: &InstallArgs,
    system: &SystemEnv,
    current: &Version,
    requested: Version,
) -> Result<String, HostError> {
    let plugins = match &arguments.dir {
        Some(dir) => dir.clone(),
        None => plugins_dir(system)?,
    };
    let InstalledPlugin { dirs, report, warnings, .. } = install_versions(system, &plugins, current, requested)?;

    Ok(report + &uninstall_hint(dirs.iter().map(AsRef::as_ref)) + NEXT_STEPS + &warnings)
}

/// Installs the plugin as `current`, as `requested`, and as every earlier version that is released, installed or required.
pub(in crate::cli) fn install_versions(
    system: &SystemEnv,
    plugins: &Path,
    current: &Version,
    requested: Version,
) -> Result<InstalledPlugin, HostError> {
    let mut warnings = String::new();

    // Installation does not depend on the project, so an invalid project file is not an error.
    let project = Project::find(system).unwrap_or_else(|error| {
        warnings += &format_warning(&error.into());
        None
    });
    let requirements: Vec<_> = project.iter().flat_map(|project| required_plugins(&project.file, system)).collect();
    let required_versions = |plugin: &str| -> Vec<Version> {
        requirements.iter().filter(|(name, _)| *name == plugin).filter_map(|(_, version)| version.clone()).collect()
    };
    let required = required_versions(PROVIDER_NAME);

    // Pulumi needs the exact version that a project recorded, so also install under every known earlier version.
    let mut versions = installed_versions(plugins, PROVIDER_NAME);
    versions.extend(RELEASES.iter().filter_map(|release| release.parse::<Version>().ok()));
    versions.extend(required.iter().cloned());
    versions.retain(|version| version < current);
    versions.extend([current.clone(), requested]);

    let program = system.current_exe()?;
    let mut alias_versions = required_versions(bridge_alias::NAME);
    alias_versions.push(current.clone());
    let alias_versions = bridge_alias::versions(plugins, program, alias_versions)?;

    let originals = versions.iter().rev().map(|version| Plugin { plugins, name: PROVIDER_NAME, version });
    let aliases = alias_versions.iter().map(|version| Plugin { plugins, name: bridge_alias::NAME, version });

    let mut copies = SharedCopies::of(program);
    let mut report = String::new();
    let mut is_changed = false;
    let mut dirs = Vec::new();
    for plugin in originals.chain(aliases) {
        plugin.remove_if_partial()?;

        let file = plugin.executable();
        let is_copied = copies.install(&file).map_err(write_error(&file))?;
        report += &copy_report(program, &file, is_copied);
        is_changed |= is_copied;

        // Pulumi caches schemas by version, and does not notice that the executable changed.
        plugin.clear_schema_cache()?;
        dirs.push(plugin.dir());
    }

    // Any required version that is still missing is newer than this build.
    let missing = required.iter().filter(|version| !installed_versions(plugins, PROVIDER_NAME).contains(version));
    if let Some(newest) = missing.max() {
        let message = format!("this project requires denobridge {newest}");
        warnings += &format_warning(&Hinted::new(message).or_hint("upgrade denobridge"));
    }

    if let Some(project) = &project
        && let Err(error) = project.check_package_names()
    {
        warnings += &format_warning(&error.into());
    }

    // Warn if a setting such as `PATH` makes Pulumi run a different executable.
    if let Ok(selection) =
        resolve_plugin(system, project.as_ref().map(|project| &project.file), PROVIDER_NAME, Some(current))
        && selection.overridden_by.is_some()
        && !matches!(selection.outcome, PluginStatus::Runs(BinaryKind::Current, _))
    {
        warnings += &format!("warning: {selection}\n");
    }

    Ok(InstalledPlugin { dirs, report, is_changed, warnings })
}
