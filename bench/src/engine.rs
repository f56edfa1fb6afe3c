//! Runs `bridge-bench-engine`, which calls a Pulumi plugin directly and measures the plugin's process.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use serde_json::Value;
use xtask::project::Profile;
use xtask::tools::Paths;

use crate::bench::{Bench, PROGRAMS};
use crate::samples;

pub(crate) struct Engine {
    program: PathBuf,
    path_variable: OsString,
    /// The working and home directory of the plugins.
    pub directory: PathBuf,
    /// denobridge, linked as a plugin.
    pub denobridge: PathBuf,
}

impl Engine {
    pub(crate) fn new(bench: &Bench, tools: &Paths) -> Result<Self> {
        // The engine's own CPU time is not measured, so it reuses the build of the tests.
        let program = bench.project.build(PROGRAMS, "bridge-bench-engine", Profile::Dev)?;
        let directory = bench.directory()?;
        let denobridge = bench.pulumi_plugin(&directory)?;
        Ok(Self { program, path_variable: tools.path_variable(&[])?, directory, denobridge })
    }

    /// The directory that holds denobridge's schema cache.
    pub(crate) fn cache(&self) -> PathBuf {
        self.directory.join("cache")
    }

    /// Runs one of the engine's subcommands, isolated from the user's settings and credentials.
    pub(crate) fn measure(&self, plugin: &Path, arguments: &[&dyn AsRef<OsStr>]) -> Result<Value> {
        let mut command = Command::new(&self.program);
        command.arg(plugin).args(arguments).current_dir(&self.directory).env_clear();
        command.env("PATH", &self.path_variable).env("HOME", &self.directory).env("DENOBRIDGE_CACHE", self.cache());
        samples::from_command(command.env("AWS_EC2_METADATA_DISABLED", "true"))
    }
}
