//! Installs the generic provider in the user's local mirror, under its local address and the Go provider's address.

use denobridge_script_provider::generic::PROVIDER_NAME;
use semver::Version;

use super::{InstallArgs, copy_report, uninstall_hint};
use crate::cli::hosts::terraform::{
    go_provider_address, hidden_mirror_hint, load_provider_search, local_address, provider_dir, user_mirror_dir,
};
use crate::cli::hosts::{HostError, SystemEnv, write_error};
use crate::cli::plugin_files::{copy_program, provider_path};

pub(super) fn install(arguments: &InstallArgs, system: &SystemEnv, version: &Version) -> Result<String, HostError> {
    let tool = arguments.tool;
    let mirror = match &arguments.dir {
        Some(dir) => dir.clone(),
        None => user_mirror_dir(system)?,
    };

    // Also install under the Go provider's address, so that existing configurations can keep their `source`.
    // The copies are separate, because `init` can overwrite the second one in place with the Go provider.
    let program = system.current_exe()?;
    let mut report = String::new();
    let mut files = Vec::new();
    for address in [local_address(), go_provider_address(tool)] {
        let file = provider_path(&provider_dir(&mirror, &address), PROVIDER_NAME, &version.to_string());
        let is_changed = copy_program(program, &file).map_err(write_error(&file))?;
        report += &copy_report(program, &file, is_changed);
        files.push(file);
    }

    report += &uninstall_hint(files.iter().filter_map(|file| file.parent()));
    report += &format!(
        "\nAdd the provider to your configuration, then run `{command} init`:\n\n  terraform {{\n    \
         required_providers {{\n      denobridge = {{ source = \"{address}\" }}\n    }}\n  }}\n\n\
         In a project that already uses the Go provider or another build, run `denobridge switch {argument}`.\n",
        command = tool.executable_name(),
        argument = tool.cli_name(),
        address = local_address(),
    );

    // A `provider_installation` block can hide the mirror. The provider is already installed, so only warn.
    let warning = match load_provider_search(system, tool) {
        Ok(search) => hidden_mirror_hint(&search, &system.working_dir.join(mirror), &local_address()),
        Err(error) => Some(error.to_string()),
    };
    if let Some(warning) = warning {
        report += &format!("\nwarning: {warning}\n");
    }
    Ok(report)
}
