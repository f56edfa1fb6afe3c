//! The plugin name `terraform-bridge`, which the Go bridge's design document uses for `pulumi package gen-sdk`.

use std::path::Path;

use denobridge_package_support::identity::RELEASES;
use semver::Version;

use crate::cli::hosts::pulumi::{Plugin, installed_versions};
use crate::cli::hosts::{BinaryKind, HostError};

pub(super) const NAME: &str = "terraform-bridge";

/// Returns `true` if `denobridge install pulumi` installed this plugin as an alias.
pub(in crate::cli) fn is_alias(plugin: &Plugin<'_>, program: &Path) -> Result<bool, HostError> {
    if plugin.name != NAME || !is_release(plugin.version) {
        return Ok(false);
    }
    Ok(BinaryKind::identify(&plugin.executable(), program)? != Some(BinaryKind::ThirdParty))
}

/// Returns the versions to install: the releases among `wanted`, and those that are installed already.
///
/// Returns none if the Go bridge has the name, because only `denobridge switch` may take its place.
pub(super) fn versions(plugins: &Path, program: &Path, wanted: Vec<Version>) -> Result<Vec<Version>, HostError> {
    let mut versions = installed_versions(plugins, NAME);
    for version in &versions {
        if !is_alias(&Plugin { plugins, name: NAME, version }, program)? {
            return Ok(Vec::new());
        }
    }

    versions.extend(wanted.into_iter().filter(is_release));
    Ok(versions.into_iter().rev().collect())
}

fn is_release(version: &Version) -> bool {
    RELEASES.contains(&version.to_string().as_str())
}
