//! Switches Pulumi's installed plugins, which all of the user's projects share.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use semver::Version;

use super::slot::{Slot, prune};
use super::{SwitchError, lock, reject_override, verify_selection};
use crate::cli::hosts::pulumi::{Plugin, plugins_folder, select, versions_in};
use crate::cli::hosts::pulumi_project::Project;
use crate::cli::hosts::{Build, HostError, Machine, file_name, write_error};
use crate::plugins::GO_PLUGIN_NAMES;

/// Replaces every version of the Go bridge that is installed, required by the project or listed in `more`.
pub(super) fn switch(machine: &Machine, more: &[Version]) -> Result<String, SwitchError> {
    let (plugins, project) = (plugins_folder(machine)?, Project::find(machine)?);
    let required = project.iter().flat_map(|project| project.requirements(machine));
    let required = required.filter_map(|(name, version)| GO_PLUGIN_NAMES.contains(&name).then_some((name, version?)));
    let mut versions = known_versions(&plugins);
    versions.extend(required.chain(more.iter().map(|version| (GO_PLUGIN_NAMES[0], version.clone()))));
    if versions.is_empty() {
        return Err(SwitchError::NoGoBridge);
    }
    for (name, version) in &versions {
        reject_override(select(machine, project.as_ref(), name, Some(version))?)?;
    }

    std::fs::create_dir_all(&plugins).map_err(write_error(&plugins))?;
    let _lock = lock(&plugins);
    let mut report = String::new();
    for (name, version) in &versions {
        let plugin = Plugin { plugins: &plugins, name, version };
        plugin.discard_if_partial()?;
        slot(machine, &plugin)?.install(machine.program()?, file_name(&plugin.executable()), false)?;
        plugin.clear_schema_cache()?;
        report += &verify_selection(select(machine, project.as_ref(), name, Some(version))?)?;
    }
    Ok(report
        + "\nThis applies to all of your Pulumi projects. For any other version, Pulumi downloads the Go bridge.\n\
           To undo: denobridge switch pulumi --undo\n")
}

/// Restores the Go bridge. Versions without a backup are uninstalled, so that Pulumi downloads them.
pub(super) fn undo(machine: &Machine) -> Result<String, SwitchError> {
    let (plugins, project) = (plugins_folder(machine)?, Project::find(machine)?);
    let _lock = lock(&plugins);
    let versions = known_versions(&plugins);
    let mut is_restored = false;
    for (name, version) in &versions {
        let plugin = Plugin { plugins: &plugins, name, version };
        let slot = slot(machine, &plugin)?;
        let is_denobridge =
            slot.occupant.map_or_else(|| plugin.executable().is_symlink(), |one| one != Build::ThirdParty);
        if is_denobridge || slot.has_backup() {
            plugin.clear_schema_cache()?;
            plugin.discard_if_partial()?;
            self::slot(machine, &plugin)?.restore()?;
            is_restored = true;
        }
        prune(&slot.backup, &plugins);
    }
    let mut report = if is_restored { "Restored the previous plugins.\n" } else { "Nothing to undo.\n" }.to_owned();
    for (name, version) in &versions {
        let selection = select(machine, project.as_ref(), name, Some(version))?;
        if let Some(setting) = selection.overridden_by.clone().filter(|_| selection.is_denobridge()) {
            return Err(SwitchError::Overridden { selection: Box::new(selection), setting });
        }
        report += &format!("{selection}\n");
    }
    Ok(report)
}

/// Pulumi ignores a folder whose name is not that of a plugin.
fn backups(plugins: &Path) -> PathBuf {
    plugins.join(".denobridge-switch")
}

/// The versions of the Go bridge that are installed or backed up.
fn known_versions(plugins: &Path) -> BTreeSet<(&'static str, Version)> {
    let versions = |name| &versions_in(plugins, name) | &versions_in(&backups(plugins), name);
    GO_PLUGIN_NAMES
        .into_iter()
        .flat_map(|name| versions(name).into_iter().map(move |version| (name, version)))
        .collect()
}

fn slot(machine: &Machine, plugin: &Plugin<'_>) -> Result<Slot, HostError> {
    let folder = plugin.folder();
    let occupant = Build::identify(&plugin.executable(), machine.program()?)?;
    Ok(Slot { backup: backups(plugin.plugins).join(file_name(&folder)), folder, occupant })
}
