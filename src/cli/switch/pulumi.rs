//! Switches Pulumi's installed plugins, which all of the user's projects share.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use semver::Version;

use super::slot::{PluginSlot, remove_empty_parents};
use super::{SwitchError, ensure_switched, lock_dir, reject_override};
use crate::cli::hosts::pulumi::{Plugin, installed_versions, plugins_dir, resolve_plugin};
use crate::cli::hosts::pulumi_project::{PLAIN_RESULTS_ADVICE, Project};
use crate::cli::hosts::{BinaryKind, HostError, SystemEnv, file_name, required_plugins, write_error};
use crate::cli::install::bridge_alias::is_alias;
use crate::cli::plugin_files::SharedCopies;
use crate::plugins::GO_PLUGIN_NAMES;

/// Replaces every version of the Go bridge that is installed, required by the project or listed in `extra_versions`.
pub(super) fn switch(system: &SystemEnv, extra_versions: &[Version]) -> Result<String, SwitchError> {
    let plugins = plugins_dir(system)?;
    let project = Project::find(system)?;

    let mut versions = known_versions(system, &plugins)?;
    for (name, version) in project.iter().flat_map(|project| required_plugins(&project.file, system)) {
        if let Some(version) = version
            && GO_PLUGIN_NAMES.contains(&name)
        {
            versions.insert((name, version));
        }
    }
    versions.extend(extra_versions.iter().map(|version| (GO_PLUGIN_NAMES[0], version.clone())));
    if versions.is_empty() {
        return Err(SwitchError::NoGoBridge);
    }

    // Check every version before changing any, so that an override cannot cause a partial switch.
    for (name, version) in &versions {
        reject_override(resolve_plugin(system, project.as_ref().map(|project| &project.file), name, Some(version))?)?;
    }

    std::fs::create_dir_all(&plugins).map_err(write_error(&plugins))?;
    let _lock = lock_dir(&plugins);

    let mut copies = SharedCopies::of(system.current_exe()?);
    let mut report = String::new();
    for (name, version) in &versions {
        let plugin = Plugin { plugins: &plugins, name, version };
        plugin.remove_if_partial()?;

        let slot = plugin_slot(system, &plugin)?;
        let file = plugin.executable();
        slot.install(system.current_exe()?, file_name(&file))?;

        // Link the new copy to those of the other versions.
        copies.install(&file).map_err(write_error(&file))?;

        // Pulumi caches schemas by version, and does not notice that the executable changed.
        plugin.clear_schema_cache()?;

        // Verify that Pulumi now selects denobridge.
        let selection = resolve_plugin(system, project.as_ref().map(|project| &project.file), name, Some(version))?;
        report += &ensure_switched(selection)?;
    }

    report += "\nThis applies to all of your Pulumi projects. For any other version, Pulumi downloads the Go bridge.\n\
               By default, denobridge deletes a replaced object first if the new one has the same name or ID, and keeps more of\n\
               its dependents. To take exactly the Go bridge's steps, set DENOBRIDGE_REPLACEMENT_ORDER=go-bridge.\n";
    if project.is_some_and(|project| project.needs_plain_results_advice(system)) {
        report += &format!("\n{PLAIN_RESULTS_ADVICE}\n\n");
    }
    Ok(report + "To undo: denobridge switch pulumi --undo\n")
}

/// Restores the Go bridge. Versions without a backup are uninstalled, so that Pulumi downloads them.
pub(super) fn undo(system: &SystemEnv) -> Result<String, SwitchError> {
    let plugins = plugins_dir(system)?;
    let project = Project::find(system)?;
    let _lock = lock_dir(&plugins);
    let versions = known_versions(system, &plugins)?;

    let mut is_restored = false;
    for (name, version) in &versions {
        let plugin = Plugin { plugins: &plugins, name, version };
        let slot = plugin_slot(system, &plugin)?;
        let is_denobridge = match slot.occupant {
            Some(kind) => kind != BinaryKind::ThirdParty,
            // Treat a broken link as a leftover denobridge installation.
            None => plugin.executable().is_symlink(),
        };

        if is_denobridge || slot.has_backup() {
            plugin.clear_schema_cache()?;
            plugin.remove_if_partial()?;

            // Inspect the slot again, because removing a partial installation can change its occupant.
            plugin_slot(system, &plugin)?.restore()?;
            is_restored = true;
        }
        remove_empty_parents(&slot.backup, &plugins);
    }

    let mut report = if is_restored { "Restored the previous plugins.\n" } else { "Nothing to undo.\n" }.to_owned();

    // Report the plugin that each version now runs. The undo is incomplete if a setting still selects denobridge.
    for (name, version) in &versions {
        let selection = resolve_plugin(system, project.as_ref().map(|project| &project.file), name, Some(version))?;
        if let Some(setting) = selection.overridden_by.clone()
            && selection.is_denobridge()
        {
            return Err(SwitchError::Overridden { selection: Box::new(selection), setting });
        }
        report += &format!("{selection}\n");
    }
    Ok(report)
}

/// Returns the folder for backups. Pulumi ignores the folder because it is not named like a plugin.
fn backup_dir(plugins: &Path) -> PathBuf {
    plugins.join(".denobridge-switch")
}

/// The versions of the Go bridge that are installed or backed up.
fn known_versions(system: &SystemEnv, plugins: &Path) -> Result<BTreeSet<(&'static str, Version)>, HostError> {
    let mut versions = BTreeSet::new();
    for name in GO_PLUGIN_NAMES {
        for version in installed_versions(plugins, name) {
            if !is_alias(&Plugin { plugins, name, version: &version }, system.current_exe()?)? {
                versions.insert((name, version));
            }
        }
        for version in installed_versions(&backup_dir(plugins), name) {
            versions.insert((name, version));
        }
    }
    Ok(versions)
}

fn plugin_slot(system: &SystemEnv, plugin: &Plugin<'_>) -> Result<PluginSlot, HostError> {
    let dir = plugin.dir();
    let occupant = BinaryKind::identify(&plugin.executable(), system.current_exe()?)?;
    Ok(PluginSlot { backup: backup_dir(plugin.plugins).join(file_name(&dir)), dir, occupant })
}
