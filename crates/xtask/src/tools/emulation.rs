//! The emulators, and the OpenTofu that runs under Wine. Scripts in `tests/tools/emulation/` install them.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};

use super::catalog::PATCHELF;
use super::store::{InstallSpec, ToolStore};
use super::{Tool, conda, go, python};
use crate::process;
use crate::project::Project;

const EMULATORS_DIR: &str = "emulators";
const EMULATORS_SCRIPT: &str = "tests/tools/emulation/install_emulators.py";
const TOFU_SCRIPT: &str = "tests/tools/emulation/build_windows_tofu.py";

pub(super) fn emulators_spec(project: &Project, store: &ToolStore) -> Result<InstallSpec> {
    let pins = checksum(&project.path(EMULATORS_SCRIPT))?;

    Ok(store.environment_spec(EMULATORS_DIR, EMULATORS_DIR.into(), &pins))
}

pub(super) fn install_emulators(project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
    let work = store.temp_dir()?;
    conda::install_packages(project, store, work.path(), &[PATCHELF])?;
    let patchelf = work.path().join("bin/patchelf");

    store.create_environment(spec, EMULATORS_DIR, |prefix| run_script(project, EMULATORS_SCRIPT, &[prefix, &patchelf]))
}

pub(super) fn windows_tofu_spec(project: &Project) -> Result<InstallSpec> {
    let source = go::install_spec(project, Tool::OpenTofuFromSource)?;
    let script = checksum(&project.path(TOFU_SCRIPT))?;

    Ok(InstallSpec {
        name: Tool::WindowsOpenTofu.name(),
        path: "windows_amd64/tofu.exe".into(),
        version: source.version,
        fingerprint: format!("{} {script}", source.fingerprint),
    })
}

pub(super) fn build_windows_tofu(project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
    go::ensure_installed()?;
    println!("{:<36} {:<10} building from Go modules …", spec.name, spec.version);

    let work = store.temp_dir()?;
    let executable = work.path().join("tofu.exe");
    run_script(project, TOFU_SCRIPT, &[&executable])?;

    store.commit(spec, &executable)
}

fn run_script(project: &Project, script: &str, arguments: &[&Path]) -> Result<()> {
    let mut command = Command::new(python::system_interpreter()?);
    command.arg(project.path(script)).args(arguments);

    process::capture(&mut command)?.into_stdout().map(drop)
}

fn checksum(file: &Path) -> Result<String> {
    let content = std::fs::read(file).with_context(|| format!("failed to read {}", file.display()))?;

    Ok(hex::encode(Sha256::digest(content)))
}
