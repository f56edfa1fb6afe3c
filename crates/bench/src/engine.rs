//! Runs `bridge-bench-engine`, which calls a Pulumi plugin directly and measures the plugin's process.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use serde_json::Value;
use xtask::project::Profile;
use xtask::tools::ToolPaths;

use crate::bench::{BenchContext, PROGRAMS_PACKAGE};
use crate::samples;

pub(crate) struct EngineRunner {
    program: PathBuf,
    path_variable: OsString,
    /// The working and home directory of the plugins.
    pub dir: PathBuf,
    /// denobridge, linked as a plugin.
    pub denobridge: PathBuf,
}

impl EngineRunner {
    pub(crate) fn new(bench: &BenchContext, tools: &ToolPaths) -> Result<Self> {
        // The engine's own CPU time is not measured, so it reuses the build of the tests.
        let program = bench.project.build(PROGRAMS_PACKAGE, "bridge-bench-engine", Profile::Dev)?;

        let dir = bench.create_temp_dir()?;
        let denobridge = bench.link_pulumi_plugin(&dir)?;
        Ok(Self { program, path_variable: tools.path_env(&[])?, dir, denobridge })
    }

    /// Returns the directory that holds denobridge's schema cache.
    pub(crate) fn cache_dir(&self) -> PathBuf {
        self.dir.join("cache")
    }

    /// Runs one of the engine's subcommands, isolated from the user's settings and credentials.
    pub(crate) fn measure(&self, plugin: &Path, arguments: &[&dyn AsRef<OsStr>]) -> Result<Value> {
        let mut command = Command::new(&self.program);
        command
            .arg(plugin)
            .args(arguments)
            .current_dir(&self.dir)
            .env_clear()
            .env("PATH", &self.path_variable)
            .env("HOME", &self.dir)
            .env("DENOBRIDGE_CACHE", self.cache_dir())
            .env("AWS_EC2_METADATA_DISABLED", "true");

        samples::capture_json(&mut command)
    }
}
