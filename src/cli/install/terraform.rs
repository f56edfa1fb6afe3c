//! Installs the generic provider in the user's local mirror, under its local address and the Go provider's address.

use denobridge_scripts::generic::PROVIDER_NAME;
use semver::Version;

use super::{Arguments, install_file, uninstall_hint};
use crate::cli::hosts::terraform::{
    go_address, hidden_mirror_advice, local_address, provider_folder, search, user_mirror,
};
use crate::cli::hosts::{HostError, Machine};
use crate::cli::placement::provider_path;

pub(super) fn install(arguments: &Arguments, machine: &Machine, version: &Version) -> Result<String, HostError> {
    let tool = arguments.tool;
    let mirror = arguments.dir.clone().map_or_else(|| user_mirror(machine), Ok)?;
    let files = [local_address(), go_address(tool)]
        .map(|address| provider_path(&provider_folder(&mirror, &address), PROVIDER_NAME, &version.to_string()));
    let mut report = String::new();
    for file in &files {
        // With a link, upgrading denobridge would invalidate the checksum in every project's lock file.
        report += &install_file(machine, file, true)?;
    }
    report += &uninstall_hint(files.iter().filter_map(|file| file.parent()));
    report += &format!(
        "\nAdd the provider to your configuration, then run `{command} init`:\n\n  terraform {{\n    \
         required_providers {{\n      denobridge = {{ source = \"{address}\" }}\n    }}\n  }}\n\n\
         In a project that already uses the Go provider or another build, run `denobridge switch {argument}`.\n",
        command = tool.command(),
        argument = tool.argument(),
        address = local_address(),
    );
    let advice = match search(machine, tool) {
        Ok(search) => hidden_mirror_advice(&search, &machine.working_folder.join(mirror)),
        Err(error) => Some(error.to_string()),
    };
    report.extend(advice.map(|advice| format!("\nwarning: {advice}\n")));
    Ok(report)
}
