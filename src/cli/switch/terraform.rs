//! Switches one Terraform or OpenTofu project.
//!
//! denobridge takes the place of the locked version in the data folder, and its checksum replaces the Go provider's in
//! the lock file. The tool then rejects the Go provider from any source. No shared package is ever replaced.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_process::{files, user_file};
use denobridge_script_provider::generic::PROVIDER_NAME;

use super::shared_mirror::{LockedPackage, add_locked_version};
use super::slot::{PluginSlot, remove_empty_parents};
use super::{SwitchError, ensure_switched, lock_dir, reject_override};
use crate::cli::format_warning;
use crate::cli::hosts::lock_file::LockedProvider;
use crate::cli::hosts::terraform::{
    Project, find_executable, local_address, package_dir, package_hash, provider_dir, user_mirror_dir,
};
use crate::cli::hosts::{
    BinaryKind, HostError, PluginStatus, SystemEnv, Tool, file_name, read_error, remove_path, write_error,
};
use crate::cli::plugin_files::provider_path;

/// The folder for backups, in both the data folder and `terraform.d`.
const BACKUP_DIR: &str = "denobridge-switch";

/// Makes the project run this build of denobridge.
pub(super) fn switch(system: &SystemEnv, tool: Tool) -> Result<String, SwitchError> {
    let _lock = lock_dir(&system.working_dir);
    let project = Project::open(system, tool)?;

    // Check every provider before changing any, so that an override cannot cause a partial switch.
    let providers = locked_providers(&project, tool)?;
    for locked in &providers {
        reject_override(project.resolve_provider(&locked.address, Some(locked))?)?;
    }

    let mut notes = String::new();
    for locked in &providers {
        let survives_init = ProviderSwitcher { system, project: &project, locked }.switch()?;
        if !survives_init {
            notes += &prepare_init(system, &project, tool, locked);
        }
    }

    // Read the updated lock file to verify that each provider now resolves to denobridge.
    let mut report = String::new();
    for locked in locked_providers(&project, tool)? {
        report += &ensure_switched(project.resolve_provider(&locked.address, Some(&locked))?)?;
    }

    report += "\nUpdated .terraform.lock.hcl. Do not commit the terraform.d folder.\n";
    report += &format!("To undo: denobridge switch {} --undo\n", tool.cli_name());
    Ok(report + &notes)
}

/// Prepares for an `init` that cannot rely on the project's mirror. Returns lines for the report.
fn prepare_init(system: &SystemEnv, project: &Project<'_>, tool: Tool, locked: &LockedProvider) -> String {
    let command = tool.executable_name();
    let version = &locked.version;

    let missing = format!("`{command} init` cannot find version {version} of {}", locked.address);
    let install = format!("`denobridge install {} --as-version {version}`", tool.cli_name());

    // The project already runs denobridge, so a read-only mirror is only a warning.
    let warning = match add_locked_version(system, &project.search, locked) {
        Ok(LockedPackage::Current) => return String::new(),
        Ok(LockedPackage::Added(file)) => {
            return format!("\nAdded the locked version to the mirror, where --undo leaves it: {}\n", file.display());
        }
        Ok(LockedPackage::Other) => {
            let message = format!(
                "with a plugin cache or a provider_installation block, `{command} init` cannot reinstall this build"
            );
            Hinted::new(message).or_hint(format!(
                "run this command again after `{command} init -upgrade`, or after you delete {}",
                project.data_dir().display()
            ))
        }
        Ok(LockedPackage::Missing) => Hinted::new(missing).or_hint(format!("run {install}")),
        Ok(LockedPackage::Cached) => Hinted::new(format!("{missing}, and the plugin cache has the Go provider"))
            .or_hint("set TF_PLUGIN_CACHE_DIR to another folder for this project, and run this command again"),
        Err(error) => {
            Hinted::new(format!("{missing}: {error}")).or_hint(format!("run {install} as the mirror's owner"))
        }
    };
    format!("\n{}", format_warning(&warning))
}

/// Restores the checksums and packages from before the first switch.
pub(super) fn undo(system: &SystemEnv, tool: Tool) -> Result<String, SwitchError> {
    let _lock = lock_dir(&system.working_dir);
    let project = Project::open(system, tool)?;

    let mut is_restored = false;
    for locked in &locked_providers(&project, tool)? {
        is_restored |= ProviderSwitcher { system, project: &project, locked }.undo()?;
    }

    let mut report = if is_restored { "Undid the switch.\n" } else { "Nothing to undo.\n" }.to_owned();

    // Read the lock file again to report the executable that each provider now runs.
    for locked in locked_providers(&project, tool)? {
        let selection = project.resolve_provider(&locked.address, Some(&locked))?;

        // The project runs denobridge, but there was no backup to restore.
        if !is_restored && selection.is_denobridge() {
            let command = tool.executable_name();
            let hint = format!("restore .terraform.lock.hcl from version control, then run `{command} init`");
            return Err(SwitchError::NoBackup { selection: Box::new(selection), hint });
        }

        report += &format!("{selection}\n");
        if !matches!(selection.outcome, PluginStatus::Runs(..)) {
            report += &reinstall_hints(system, tool, &locked);
        }
    }
    Ok(report)
}

/// Explains how to install the previous provider, and what can prevent that.
fn reinstall_hints(system: &SystemEnv, tool: Tool, locked: &LockedProvider) -> String {
    let mut hints = Vec::new();

    // Registries always supply `zh:` checksums. If there are none, an earlier `switch` may have removed them.
    if !locked.hashes.iter().any(|hash| hash.starts_with("zh:")) {
        hints.push(
            "if someone else had already switched .terraform.lock.hcl, restore that file from version control"
                .to_owned(),
        );
    }

    if let Ok(mirror) = user_mirror_dir(system)
        && let dir = provider_dir(&mirror, &locked.address)
        && dir.exists()
        && locked.address != local_address()
    {
        hints.push(format!("remove {}, which hides the provider in the registry", dir.display()));
    }

    hints.push(format!("run `{} init`", tool.executable_name()));

    hints.iter().map(|hint| format!("{}\n", HintLine(hint))).collect()
}

fn locked_providers(project: &Project<'_>, tool: Tool) -> Result<Vec<LockedProvider>, SwitchError> {
    let providers = project.locked_providers()?;
    if providers.is_empty() {
        return Err(SwitchError::NotLocked(tool));
    }
    Ok(providers)
}

/// Switches the provider of one lock file entry.
struct ProviderSwitcher<'a> {
    system: &'a SystemEnv,
    project: &'a Project<'a>,
    locked: &'a LockedProvider,
}

impl ProviderSwitcher<'_> {
    /// Installs denobridge in place of the provider. Returns `true` if `init` can reinstall denobridge and will find no
    /// other build of the provider.
    fn switch(&self) -> Result<bool, HostError> {
        let LockedProvider { address, version, hashes, .. } = self.locked;

        // Back up the checksums only once, so that switching again does not overwrite the originals.
        let backup_path = self.hashes_backup_path();
        if !backup_path.exists() {
            files::write_if_changed(&backup_path, hashes.join("\n").as_bytes()).map_err(write_error(&backup_path))?;
        }

        let file = provider_path(Path::new(""), PROVIDER_NAME, &version.to_string());
        let installed = self.installed_slot()?;
        let program = self.system.current_exe()?;
        installed.install(program, file_name(&file))?;

        // Also install into the project's mirror, unless `init` would copy the package from there to a shared plugin
        // cache, where it would replace the Go provider for other projects.
        let search = &self.project.search;
        let is_local = *address == local_address();
        let is_mirrored = search.searches(&self.local_dir().join("plugins"), address)
            && (is_local || search.plugin_cache().is_none());
        if is_mirrored {
            self.mirror_slot()?.install(program, file_name(&file))?;
        }

        // Drop the Go provider's checksums. Keep those at the local address, which belong to other denobridge builds.
        let mut hashes = if is_local { hashes.clone() } else { Vec::new() };
        hashes.push(package_hash(&installed.dir)?);
        hashes.sort();
        hashes.dedup();
        self.project.lock_file()?.set_hashes(address, &hashes)?;

        Ok(is_mirrored && (is_local || search.installation_file().is_none()))
    }

    /// Returns whether there was a backup to restore.
    fn undo(&self) -> Result<bool, HostError> {
        let hashes_path = self.hashes_backup_path();
        let installed = self.installed_slot()?;

        match user_file::read_text(&hashes_path) {
            Ok(text) => {
                let hashes: Vec<_> = text.lines().map(str::to_owned).collect();
                self.project.lock_file()?.set_hashes(&self.locked.address, &hashes)?;
            }
            // An undo with another data folder already restored the lock file, so only the package is left to restore.
            Err(error) if error.kind() == ErrorKind::NotFound && installed.has_backup() => {}
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            Err(error) => return Err(read_error(&hashes_path)(error)),
        }

        // Restore the mirror last, because the package in the data folder can be a link into the mirror.
        installed.restore()?;
        let mirrored = self.mirror_slot()?;
        mirrored.restore()?;

        remove_path(&hashes_path)?;
        remove_empty_parents(&installed.backup, &self.project.data_dir());
        remove_empty_parents(&mirrored.backup, &self.system.working_dir);
        remove_empty_parents(&mirrored.dir, &self.system.working_dir);
        Ok(true)
    }

    fn local_dir(&self) -> PathBuf {
        self.system.working_dir.join("terraform.d")
    }

    /// Returns the file that stores the original checksums. It is outside the data folder, which users often delete.
    fn hashes_backup_path(&self) -> PathBuf {
        package_dir(&self.local_dir().join(BACKUP_DIR), self.locked).with_file_name("hashes.txt")
    }

    /// The package that the tool runs.
    fn installed_slot(&self) -> Result<PluginSlot, HostError> {
        self.slot(&self.project.data_dir(), "providers")
    }

    /// The package in the project's implied local mirror, which stops `init` from querying the registry.
    fn mirror_slot(&self) -> Result<PluginSlot, HostError> {
        self.slot(&self.local_dir(), "plugins")
    }

    fn slot(&self, root: &Path, packages: &str) -> Result<PluginSlot, HostError> {
        let dir = package_dir(&root.join(packages), self.locked);
        let backup = package_dir(&root.join(BACKUP_DIR), self.locked);

        let program = self.system.current_exe()?;
        let occupant = match find_executable(&dir) {
            Some(file) => BinaryKind::identify(&file, program)?,
            None => None,
        };

        Ok(PluginSlot { dir, backup, occupant })
    }
}
