//! Checks the plugins that `denobridge install` installs.

use std::path::{Path, PathBuf};

use denobridge_scripts::generic::PROVIDER_NAME;

use super::{CheckStatus, Finding};
use crate::cli::hosts::pulumi::{Plugin, plugins_folder, versions_in};
use crate::cli::hosts::terraform::{
    go_address, hidden_mirror_advice, local_address, provider_folder, search, user_mirror,
};
use crate::cli::hosts::{Build, HostError, Machine, Tool, entries, file_name};
use crate::cli::placement::provider_path;

const SUBJECT: &str = "  plugin";

pub(super) fn check(machine: &Machine, tool: Tool) -> Finding {
    let finding = if tool == Tool::Pulumi { pulumi(machine) } else { terraform(machine, tool) };
    finding.unwrap_or_else(|error| Finding::failure(SUBJECT, &error))
}

fn terraform(machine: &Machine, tool: Tool) -> Result<Finding, HostError> {
    let (search, mirror) = (search(machine, tool)?, user_mirror(machine)?);
    let addresses = [local_address(), go_address(tool)];
    if let Some(file) =
        search.installation_file().filter(|_| addresses.iter().any(|one| search.dev_override(one).is_some()))
    {
        return Ok(Finding::new(CheckStatus::Passed, SUBJECT, format!("dev_overrides entry in {file}")));
    }
    let files = addresses.iter().map(|address| provider_folder(&mirror, address)).flat_map(|folder| {
        entries(&folder).into_iter().map(move |version| provider_path(&folder, PROVIDER_NAME, file_name(&version)))
    });
    let finding = status(machine, tool, files.collect())?;
    Ok(match hidden_mirror_advice(&search, &mirror).filter(|_| finding.verdict == CheckStatus::Passed) {
        Some(advice) => Finding { verdict: CheckStatus::Limited, ..finding }.with_advice(advice),
        None => finding,
    })
}

fn pulumi(machine: &Machine) -> Result<Finding, HostError> {
    let plugins = plugins_folder(machine)?;
    let versions = versions_in(&plugins, PROVIDER_NAME);
    let files =
        versions.iter().rev().map(|version| Plugin { plugins: &plugins, name: PROVIDER_NAME, version }.executable());
    status(machine, Tool::Pulumi, files.collect())
}

/// Looks for this build among the installed copies of the plugin.
fn status(machine: &Machine, tool: Tool, mut files: Vec<PathBuf>) -> Result<Finding, HostError> {
    files.retain(|file| file.symlink_metadata().is_ok());
    let problem = |verdict, found| {
        Finding::new(verdict, SUBJECT, found).with_advice(format!("Run `denobridge install {}`.", tool.argument()))
    };
    let describe = |file: &Path, state: &str| format!("{} is {state}", file.display());
    for file in &files {
        if Build::identify(file, machine.program()?)? == Some(Build::Current) {
            return Ok(Finding::new(CheckStatus::Passed, SUBJECT, file.display().to_string()));
        }
    }
    Ok(match (files.iter().find(|file| !file.exists()), files.first()) {
        (Some(file), _) => problem(CheckStatus::Failed, describe(file, "a broken symbolic link")),
        (None, Some(file)) => problem(CheckStatus::Limited, describe(file, "a different build of denobridge")),
        (None, None) => problem(CheckStatus::Absent, "not installed".to_owned()),
    })
}
