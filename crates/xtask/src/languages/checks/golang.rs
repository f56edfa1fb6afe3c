//! Runs `go vet` on each Go SDK, with pinned dependencies.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result};

use super::ErrorsByPackage;
use crate::languages::packages::Package;
use crate::languages::{Language, Workspace};
use crate::process;

pub(crate) fn check<'a>(
    workspace: &Workspace<'_>,
    packages: impl Iterator<Item = &'a Package>,
) -> Result<ErrorsByPackage> {
    println!("checking Go …");

    let mut errors = ErrorsByPackage::new();
    for package in packages {
        let dir = package.sdk_dir(workspace, Language::Go);
        pin_dependencies(workspace, &dir)?;

        let mut vet = workspace.command(&process::find_on_path("go").context("go is not on PATH")?)?;
        let output = process::capture(vet.args(["vet", "./..."]).current_dir(&dir).stderr(Stdio::piped()))?;
        if !output.status.success() {
            let lines = output.stderr.lines().filter(|line| !line.starts_with('#'));
            errors.insert(package.name.clone(), lines.map(str::to_owned).collect());
        }
    }
    Ok(errors)
}

/// Copies the versions and checksums from `tests/languages/go/`, because the generated module has neither.
pub(crate) fn pin_dependencies(workspace: &Workspace<'_>, dir: &Path) -> Result<()> {
    let pinned = workspace.project.path("tests/languages/go");
    let name = read_module_path(dir)?;

    let go_mod = pinned.join("go.mod");
    let pinned_module =
        std::fs::read_to_string(&go_mod).with_context(|| format!("failed to read {}", go_mod.display()))?;
    let (_, requirements) = pinned_module.split_once('\n').context("go.mod of tests/languages/go is empty")?;

    std::fs::write(dir.join("go.mod"), format!("module {name}\n{requirements}")).context("failed to write a go.mod")?;
    std::fs::copy(pinned.join("go.sum"), dir.join("go.sum")).context("failed to copy a go.sum")?;
    Ok(())
}

/// The module path of an SDK.
pub(crate) fn read_module_path(dir: &Path) -> Result<String> {
    let file = dir.join("go.mod");
    let text = std::fs::read_to_string(&file).with_context(|| format!("failed to read {}", file.display()))?;
    let name = text.lines().find_map(|line| line.strip_prefix("module "));
    Ok(name.context("the SDK's go.mod has no module directive")?.trim().to_owned())
}
