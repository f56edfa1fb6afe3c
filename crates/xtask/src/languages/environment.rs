//! Locates the npm and PyPI packages that the lock files in `tests/languages/` pin.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::process;
use crate::tools::{Tool, ToolPaths};

/// The installed packages.
pub(super) struct Environment {
    dir: PathBuf,
}

impl Environment {
    pub(super) fn new(tools: &ToolPaths) -> Result<Self> {
        Ok(Self { dir: tools.get(Tool::LanguagePackages)?.to_owned() })
    }

    /// The directory that contains `node_modules`.
    pub(super) fn dir(&self) -> &Path {
        &self.dir
    }

    /// The interpreter of the virtual environment.
    pub(super) fn python(&self) -> PathBuf {
        let program = if cfg!(windows) { "Scripts/python.exe" } else { "bin/python" };
        self.dir.join("venv").join(program)
    }

    /// A command that runs an npm executable with Node.
    pub(super) fn node_command(&self, script: &str) -> Result<Command> {
        let node = process::find_on_path("node").context("node is not on PATH: install Node.js 26 or newer")?;
        let mut command = Command::new(node);
        command.arg(self.dir.join("node_modules").join(script));
        Ok(command)
    }
}
