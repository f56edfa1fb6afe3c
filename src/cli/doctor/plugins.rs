//! Checks the plugins that `denobridge install` installs.

use std::path::PathBuf;

use denobridge_script_provider::generic::PROVIDER_NAME;

use super::{CheckResult, CheckStatus};
use crate::cli::hosts::pulumi::{Plugin, installed_versions, plugins_dir};
use crate::cli::hosts::terraform::{
    go_provider_address, hidden_mirror_hint, load_provider_search, local_address, provider_dir, user_mirror_dir,
};
use crate::cli::hosts::{BinaryKind, HostError, SystemEnv, Tool, file_name, sorted_entries};
use crate::cli::plugin_files::provider_path;

const LABEL: &str = "  plugin";

pub(super) fn check(system: &SystemEnv, tool: Tool) -> CheckResult {
    let finding = if tool == Tool::Pulumi { check_pulumi(system) } else { check_terraform(system, tool) };
    finding.unwrap_or_else(|error| CheckResult::from_error(LABEL, &error))
}

fn check_terraform(system: &SystemEnv, tool: Tool) -> Result<CheckResult, HostError> {
    let search = load_provider_search(system, tool)?;
    let mirror = user_mirror_dir(system)?;
    let addresses = [local_address(), go_provider_address(tool)];

    // A development override takes precedence over any installed version.
    if let Some(file) = search.installation_file()
        && addresses.iter().any(|address| search.dev_override(address).is_some())
    {
        return Ok(CheckResult::new(CheckStatus::Passed, LABEL, format!("dev_overrides entry in {file}")));
    }

    let mut files = Vec::new();
    for address in &addresses {
        let dir = provider_dir(&mirror, address);
        for version in sorted_entries(&dir) {
            files.push(provider_path(&dir, PROVIDER_NAME, file_name(&version)));
        }
    }

    let finding = check_installed(system, tool, files)?;

    // A valid installation is still unusable if a `provider_installation` block hides the mirror.
    if finding.verdict == CheckStatus::Passed
        && let Some(hint) = hidden_mirror_hint(&search, &mirror, &local_address())
    {
        return Ok(CheckResult { verdict: CheckStatus::Limited, ..finding }.with_hint(hint));
    }
    Ok(finding)
}

fn check_pulumi(system: &SystemEnv) -> Result<CheckResult, HostError> {
    let plugins = plugins_dir(system)?;
    let files = installed_versions(&plugins, PROVIDER_NAME)
        .iter()
        .rev()
        .map(|version| Plugin { plugins: &plugins, name: PROVIDER_NAME, version }.executable())
        .collect();

    check_installed(system, Tool::Pulumi, files)
}

/// Looks for this build among the installed copies of the plugin.
fn check_installed(system: &SystemEnv, tool: Tool, mut files: Vec<PathBuf>) -> Result<CheckResult, HostError> {
    files.retain(|file| file.symlink_metadata().is_ok());

    for file in &files {
        if BinaryKind::identify(file, system.current_exe()?)? == Some(BinaryKind::Current) {
            return Ok(CheckResult::new(CheckStatus::Passed, LABEL, file.display().to_string()));
        }
    }

    let finding = if let Some(link) = files.iter().find(|file| !file.exists()) {
        CheckResult::new(CheckStatus::Failed, LABEL, format!("{} is a broken symbolic link", link.display()))
    } else if let Some(file) = files.first() {
        CheckResult::new(CheckStatus::Limited, LABEL, format!("{} is a different build of denobridge", file.display()))
    } else {
        CheckResult::new(CheckStatus::Absent, LABEL, "not installed")
    };
    Ok(finding.with_hint(format!("Run `denobridge install {}`.", tool.cli_name())))
}
