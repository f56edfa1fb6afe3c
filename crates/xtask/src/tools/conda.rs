//! Tools from conda-forge. They are installed with py-rattler, so users need only Python.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::catalog::{CondaEnvironment, CondaProgram};
use super::store::{self, InstallSpec, ToolStore};
use super::{Tool, python};
use crate::project::Project;
use crate::{files, process};

impl CondaProgram {
    pub(super) fn install_spec(&self, tool: Tool) -> InstallSpec {
        InstallSpec {
            name: tool.name(),
            path: store::executable_path(self.dir, &self.executable),
            version: self.version.to_owned(),
            fingerprint: self.match_spec(),
        }
    }

    /// Installs the package into a temporary directory and keeps only the executable.
    pub(super) fn install(&self, project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
        let prefix = store.temp_dir()?;
        install_packages(project, store, prefix.path(), &[&self.match_spec()])?;

        // Providers have a version suffix. Their directory depends on the age of the package.
        let plain = format!("{}{}", self.executable, std::env::consts::EXE_SUFFIX);
        let versioned = format!("{}_v{}", self.executable, self.version);
        let candidates = files::find(prefix.path(), &|name| name == plain || name.starts_with(&versioned))?;
        let executable =
            candidates.first().with_context(|| format!("{} does not contain {plain}", self.match_spec()))?;

        store.commit(spec, executable)
    }

    fn match_spec(&self) -> String {
        format!("{}=={}", self.package, self.version)
    }
}

impl CondaEnvironment {
    pub(super) fn install_spec(&self, store: &ToolStore) -> InstallSpec {
        store.environment_spec(self.dir, Path::new(self.dir).join("bin"), &self.packages.join("\n"))
    }

    /// Creates the environment and returns its `bin` directory.
    pub(super) fn install(&self, project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
        store.create_environment(spec, self.dir, |prefix| install_packages(project, store, prefix, self.packages))
    }
}

/// Installs conda-forge packages into a directory outside `.tools/`.
pub fn install_conda_packages(project: &Project, prefix: &Path, specs: &[&str]) -> Result<()> {
    let store = ToolStore::open(project)?;
    let _lock = store.lock()?;

    install_packages(project, &store, prefix, specs)
}

pub(super) fn install_packages(project: &Project, store: &ToolStore, prefix: &Path, specs: &[&str]) -> Result<()> {
    let mut install = Command::new(python::INSTALLER_ENV.install(project, store)?);
    install.arg(project.path("tests/tools/conda/install.py")).arg(prefix).args(specs);
    process::capture(&mut install)?.into_stdout().map(drop)
}
