//! Python virtual environments, created from pinned requirements.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::store::{self, InstallSpec, ToolStore};
use crate::process;
use crate::project::Project;

/// A virtual environment below `.tools/`.
pub(super) struct VirtualEnv {
    dir: &'static str,
    requirements: &'static str,
}

/// The packages that tests and linters use.
pub(super) const TEST_ENV: VirtualEnv =
    VirtualEnv { dir: "python", requirements: "tests/tools/python/requirements.txt" };

/// The conda installer alone, so that installing Terraform does not download moto.
pub(super) const INSTALLER_ENV: VirtualEnv =
    VirtualEnv { dir: "installer", requirements: "tests/tools/conda/requirements.txt" };

/// Zig and cargo-zigbuild, which link for other platforms.
pub(super) const ZIG_ENV: VirtualEnv = VirtualEnv { dir: "zig", requirements: "tests/tools/zig/requirements.txt" };

impl VirtualEnv {
    pub(super) fn install_spec(&self, project: &Project, store: &ToolStore) -> Result<InstallSpec> {
        let file = project.path(self.requirements);
        let pins = std::fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        let interpreter = if cfg!(windows) { "Scripts/python" } else { "bin/python3" };
        Ok(store.environment_spec(self.dir, store::executable_path(self.dir, interpreter), &pins))
    }

    /// Creates the environment unless it is up to date, and returns its interpreter.
    pub(super) fn install(&self, project: &Project, store: &ToolStore) -> Result<PathBuf> {
        let spec = self.install_spec(project, store)?;
        if let Some(interpreter) = store.cached(&spec) {
            return Ok(interpreter);
        }

        store.create_environment(&spec, self.dir, |prefix| {
            create_venv(prefix)?;

            let mut pip = Command::new(store.destination(&spec));
            pip.args(["-m", "pip", "install", "--quiet", "--no-compile", "--requirement"]);
            let installed = process::capture(pip.arg(project.path(self.requirements)))?.into_stdout();
            installed.map(drop).context("pip failed; the pinned packages need Python 3.15 or newer")
        })
    }
}

fn create_venv(prefix: &Path) -> Result<()> {
    let create = |flags: &[&str]| {
        let mut venv = Command::new(system_interpreter()?);
        process::capture(venv.args(["-m", "venv"]).args(flags).arg(prefix))?.into_stdout().map(drop)
    };

    // Without Debian's package python3-venv, an environment cannot have its own pip, but it can use the system's.
    create(&[]).or_else(|_| create(&["--clear", "--without-pip", "--system-site-packages"]))
}

/// The user's interpreter.
pub fn system_interpreter() -> Result<PathBuf> {
    ["python3", "python"].into_iter().find_map(process::find_on_path).context("Python is not on PATH")
}
