//! The npm and PyPI packages that the lock files in `tests/languages/` pin.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};

use super::python;
use super::store::{self, InstallSpec, ToolStore};
use crate::process;
use crate::project::Project;

const DIR_NAME: &str = "languages";

/// The manifests and lock files.
const PINNED_FILES: [&str; 3] = ["package.json", "package-lock.json", "requirements.txt"];

pub(super) fn install_spec(project: &Project, store: &ToolStore) -> Result<InstallSpec> {
    let mut digest = Sha256::new();
    for file in PINNED_FILES {
        let path = pinned_file_path(project, file);
        digest.update(std::fs::read(&path).with_context(|| format!("failed to read {}", path.display()))?);
        digest.update([0]);
    }
    Ok(store.environment_spec(DIR_NAME, DIR_NAME.into(), &hex::encode(digest.finalize())))
}

/// Creates `node_modules` and `venv`, and returns the directory that contains them.
pub(super) fn install(project: &Project, store: &ToolStore, recipe: &InstallSpec) -> Result<PathBuf> {
    store.create_environment(recipe, DIR_NAME, |folder| {
        std::fs::create_dir_all(folder)?;
        for file in PINNED_FILES {
            std::fs::copy(pinned_file_path(project, file), folder.join(file)).context("failed to copy a lock file")?;
        }
        install_npm(folder)?;
        install_python(folder)
    })
}

fn install_npm(folder: &Path) -> Result<()> {
    let npm = process::find_on_path("npm").context("npm is not on PATH\nhint: install Node.js 20 or newer")?;
    let mut install = Command::new(npm);
    install.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--silent"]);
    process::run(install.current_dir(folder))
}

fn install_python(folder: &Path) -> Result<()> {
    process::run(Command::new(python::system_interpreter()?).args(["-m", "venv", "venv"]).current_dir(folder))?;
    let interpreter = store::executable_path("venv", if cfg!(windows) { "Scripts/python" } else { "bin/python" });
    let mut install = Command::new(folder.join(interpreter));
    install.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--require-hashes"]);
    install.args(["--only-binary", ":all:", "--requirement", "requirements.txt"]);
    process::run(install.current_dir(folder))
}

fn pinned_file_path(project: &Project, file: &str) -> PathBuf {
    project.path("tests/languages").join(file)
}
