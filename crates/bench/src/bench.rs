//! The options, executables and temporary directories that all workloads share.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use serde_json::Value;
use tempfile::TempDir;
use xtask::project::{Profile, Project, install_binary};
use xtask::tools::{self, Tool, ToolPaths};

use crate::samples::Samples;

/// The package with the measured providers and the protocol clients.
pub(crate) const PROGRAMS_PACKAGE: &str = "denobridge-bench-programs";

#[derive(Args)]
pub(crate) struct BenchOptions {
    /// The number of times to repeat each measurement. Tables show the median.
    #[arg(long, default_value = "3")]
    rounds: NonZeroUsize,
    /// Measure this denobridge executable instead of building one.
    #[arg(long, value_name = "PATH")]
    binary: Option<PathBuf>,
    /// Another denobridge executable, for the `baseline` and `readme` workloads.
    #[arg(long, value_name = "PATH")]
    pub baseline: Option<PathBuf>,
    /// A folder with the AWS provider's documentation, for the `docs` workload. By default, pages are generated.
    #[arg(long, value_name = "PATH")]
    docs: Option<PathBuf>,
    /// Multiply the numbers of resources and calls by this factor. The targets assume the default.
    #[arg(long, value_name = "FACTOR", default_value_t = 1.0)]
    scale: f64,
    /// Stop each command of the `preview` and `add-*` workloads after this many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 1200)]
    time_limit: u32,
    /// Build without optimization, to test the workloads rather than measure them.
    #[arg(long)]
    unoptimized: bool,
}

/// The state that all workloads of a benchmark run share.
pub(crate) struct BenchContext {
    pub project: Project,
    options: BenchOptions,
    scratch: TempDir,
}

impl BenchContext {
    pub(crate) fn new(mut options: BenchOptions) -> Result<Self> {
        for path in [&mut options.binary, &mut options.baseline, &mut options.docs].into_iter().flatten() {
            *path = path.canonicalize().with_context(|| format!("failed to find {}", path.display()))?;
        }

        let scratch = tempfile::tempdir().context("failed to create a temporary directory")?;
        Ok(Self { project: Project::locate(), options, scratch })
    }

    /// Applies `--scale` to the size of a workload.
    pub(crate) fn scaled(&self, size: u32) -> usize {
        (f64::from(size) * self.options.scale).round().max(1.0) as usize
    }

    pub(crate) fn rounds(&self) -> usize {
        self.options.rounds.get()
    }

    /// Returns the `--time-limit`, in seconds.
    pub(crate) fn timeout_secs(&self) -> u32 {
        self.options.time_limit
    }

    /// Measures each case once per round.
    pub(crate) fn measure_cases<C, const N: usize>(
        &self,
        cases: &[C; N],
        measure: impl FnMut(&C) -> Result<Value>,
    ) -> Result<[Samples; N]> {
        Samples::collect(self.rounds(), cases, measure)
    }

    /// Installs the tools that are missing.
    pub(crate) fn install_tools(&self, required: &[Tool]) -> Result<ToolPaths> {
        tools::install(&self.project, required)
    }

    /// Creates an empty directory that lasts until the end of the run.
    pub(crate) fn create_temp_dir(&self) -> Result<PathBuf> {
        Ok(tempfile::tempdir_in(&self.scratch)?.keep().canonicalize()?)
    }

    /// Builds a program whose speed affects the results. The build is optimized unless `--unoptimized` is set.
    pub(crate) fn build(&self, package: &str, program: &str) -> Result<PathBuf> {
        let profile = if self.options.unoptimized { Profile::Dev } else { Profile::Dist };
        self.project.build(package, program, profile)
    }

    /// Returns the denobridge executable to compare with.
    pub(crate) fn baseline_binary(&self) -> Option<&Path> {
        self.options.baseline.as_deref()
    }

    /// Returns the folder from `--docs`.
    pub(crate) fn docs_dir(&self) -> Option<&Path> {
        self.options.docs.as_deref()
    }

    /// Returns the denobridge executable to measure.
    pub(crate) fn binary(&self) -> Result<PathBuf> {
        match &self.options.binary {
            Some(path) => Ok(path.clone()),
            None => self.build("denobridge", "denobridge"),
        }
    }

    /// Links denobridge into `dir` as a Pulumi plugin.
    pub(crate) fn link_pulumi_plugin(&self, dir: &Path) -> Result<PathBuf> {
        install_binary(&self.binary()?, dir, "pulumi-resource-denobridge")
    }
}
