//! Locates the working tree, and builds and installs its executables.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use denobridge_test_support::REPORT_NEEDS_ENV_VAR;

use crate::process;

/// The working tree that this task runner was compiled from.
pub struct Project {
    root: PathBuf,
    /// The program that Cargo runs instead of rustc for the crates of the workspace.
    compiler_wrapper: Option<&'static str>,
}

/// Cargo's profiles that tasks build with.
#[derive(Clone, Copy)]
pub enum Profile {
    /// Quick to build: demo and tests.
    Dev,
    /// Optimized, and statically linked on Linux: releases and benchmarks.
    Dist,
}

impl Project {
    /// Locates the project by its compile-time path, so that tasks work from any directory.
    pub fn locate() -> Self {
        let crate_directory = Path::new(env!("CARGO_MANIFEST_DIR"));
        Self::with_root(crate_directory.ancestors().nth(2).unwrap_or(crate_directory))
    }

    /// Creates a project with the given root directory.
    pub fn with_root(root: &Path) -> Self {
        Self { root: root.to_path_buf(), compiler_wrapper: None }
    }

    /// Returns a project that compiles with Clippy, so that one build yields both the lints and the executables.
    pub fn with_clippy(&self) -> Self {
        Self { root: self.root.clone(), compiler_wrapper: Some("clippy-driver") }
    }

    /// Makes every Cargo process that `command` starts reuse this project's build.
    pub fn share_build(&self, command: &mut Command) {
        process::remove_cargo_env_vars(command);
        command.env(REPORT_NEEDS_ENV_VAR, "1");

        if let Some(wrapper) = self.compiler_wrapper {
            command.env("RUSTC_WORKSPACE_WRAPPER", wrapper);
        }
    }

    /// The repository root.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// A path relative to the repository root.
    pub fn path(&self, relative: &str) -> PathBuf {
        self.root.join(relative)
    }

    /// Builds `denobridge` and returns the executable.
    pub fn build_binary(&self, profile: Profile) -> Result<PathBuf> {
        self.build("denobridge", "denobridge", profile)
    }

    /// Builds one program of a package and returns the executable that Cargo reports, wherever its target folder is.
    pub fn build(&self, package: &str, program: &str, profile: Profile) -> Result<PathBuf> {
        self.build_with(self.cargo(), package, program, profile)
    }

    /// Like [`build`](Self::build), with a Cargo command that may set environment variables.
    pub fn build_with(&self, mut build: Command, package: &str, program: &str, profile: Profile) -> Result<PathBuf> {
        println!("building {program} …");

        match profile {
            // Use only this package's features, as a release does.
            Profile::Dist => build.args(["rustc", "--profile=dist", "--locked", "--package", package]),
            // Including a workspace test selects the same dependency features as `cargo test`, which avoids a rebuild.
            Profile::Dev => build.args(["build", "--workspace", "--test", "bounded"]),
        };
        build.args(["--bin", program]);
        build.arg("--message-format=json-render-diagnostics").stderr(std::process::Stdio::inherit());
        if matches!(profile, Profile::Dist) && cfg!(target_os = "linux") {
            build.args(["--", "-C", "target-feature=+crt-static"]);
        }

        let messages = process::capture(&mut build)?.into_stdout()?;
        for line in messages.lines() {
            let Ok(message) = serde_json::from_str::<serde_json::Value>(line) else { continue };
            if message["reason"] == "compiler-artifact"
                && message["target"]["name"] == program
                && let Some(executable) = message["executable"].as_str()
            {
                return Ok(PathBuf::from(executable));
            }
        }

        bail!("cargo build reported no executable named {program}")
    }

    /// A Cargo command in the repository root. Uses the Cargo that started xtask.
    pub fn cargo(&self) -> Command {
        let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        self.share_build(command.current_dir(&self.root));
        command
    }
}

/// Links `binary` into `dir` as `name`. Hosts find plugins by file name, and denobridge selects its mode by it.
pub fn install_binary(binary: &Path, dir: &Path, name: &str) -> Result<PathBuf> {
    let destination = dir.join(format!("{name}{}", std::env::consts::EXE_SUFFIX));
    std::fs::create_dir_all(dir).with_context(|| format!("failed to create {}", dir.display()))?;
    link_or_copy(binary, &destination).with_context(|| format!("failed to place {}", destination.display()))?;
    Ok(destination)
}

#[cfg(unix)]
fn link_or_copy(binary: &Path, destination: &Path) -> std::io::Result<()> {
    std::os::unix::fs::symlink(binary, destination)
}

#[cfg(not(unix))]
fn link_or_copy(binary: &Path, destination: &Path) -> std::io::Result<()> {
    std::fs::copy(binary, destination).map(drop)
}
