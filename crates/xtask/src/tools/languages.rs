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
pub(super) fn install(project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
    store.create_environment(spec, DIR_NAME, |dir| {
        std::fs::create_dir_all(dir)?;
        for file in PINNED_FILES {
            std::fs::copy(pinned_file_path(project, file), dir.join(file)).context("failed to copy a lock file")?;
        }
        install_npm(dir)?;
        install_python(dir)
    })
}

fn install_npm(dir: &Path) -> Result<()> {
    let npm = process::find_on_path("npm").context("npm is not on PATH\nhint: install Node.js 26 or newer")?;
    let mut install = Command::new(npm);
    install.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--silent"]);
    process::run(install.current_dir(dir))
}

fn install_python(dir: &Path) -> Result<()> {
    process::run(Command::new(python::system_interpreter()?).args(["-m", "venv", "venv"]).current_dir(dir))?;

    let interpreter = store::executable_path("venv", if cfg!(windows) { "Scripts/python" } else { "bin/python" });
    let mut install = Command::new(dir.join(interpreter));
    install.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--require-hashes"]);
    install.args(["--only-binary", ":all:", "--requirement", "requirements.txt"]);
    process::run(install.current_dir(dir))
}

fn pinned_file_path(project: &Project, file: &str) -> PathBuf {
    project.path("tests/languages").join(file)
}
