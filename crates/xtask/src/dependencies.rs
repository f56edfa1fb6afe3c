//! Queries Cargo for the packages of the workspace and their dependencies.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::process;
use crate::project::Project;

/// The metadata of the packages that `cargo tree` lists with these arguments, for any platform. `cargo metadata` alone also
/// lists the dependencies of disabled features.
pub(crate) fn packages(project: &Project, selection: &[&str]) -> Result<Vec<Value>> {
    let mut tree = project.cargo();
    tree.args(["tree", "--locked", "--target", "all", "--prefix", "none", "--format", "{p}"]).args(selection);
    let tree = process::capture(&mut tree)?.into_stdout()?;

    // Each line starts with the package's name and version.
    let listed: BTreeSet<String> = tree
        .lines()
        .filter(|line| !line.is_empty())
        .map(|line| line.split(' ').take(2).collect::<Vec<_>>().join(" "))
        .collect();

    let mut packages = cargo_metadata(project, "--locked")?;
    packages.retain(|package| listed.contains(&package_label(package)));
    ensure!(packages.len() == listed.len(), "cargo tree and cargo metadata list different packages");
    Ok(packages)
}

/// The names of the workspace's test and development crates, which set `publish = false`.
pub(crate) fn private_crates(project: &Project) -> Result<Vec<String>> {
    let members = cargo_metadata(project, "--no-deps")?;
    Ok(members
        .iter()
        .filter(|package| !package["publish"].is_null())
        .filter_map(|package| package["name"].as_str().map(str::to_owned))
        .collect())
}

/// The name and version of a package, as `cargo tree` prints them.
pub(crate) fn package_label(package: &Value) -> String {
    format!("{} v{}", package["name"].as_str().unwrap_or_default(), package["version"].as_str().unwrap_or_default())
}

fn cargo_metadata(project: &Project, flag: &str) -> Result<Vec<Value>> {
    let text = process::capture(project.cargo().args(["metadata", "--format-version", "1", flag]))?.into_stdout()?;
    let mut metadata: Value = serde_json::from_str(&text).context("cargo metadata printed invalid JSON")?;
    serde_json::from_value(metadata["packages"].take()).context("cargo metadata lists no packages")
}
