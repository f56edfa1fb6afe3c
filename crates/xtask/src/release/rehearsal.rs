//! `cargo xtask rehearse`: installs the servers and package managers, and runs `packaging/tests/rehearsal.py` offline.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;
use denobridge_archive::Platform;

use crate::dist::DENO_VERSION;
use crate::project::Project;
use crate::{process, tools};

/// The package index, and the version of uv that the workflow installs.
const PYTHON_PACKAGES: [&str; 2] = ["pypiserver==2.4.3", "uv==0.14.0"];

/// The npm registry, and two major versions of npm.
const NPM_PACKAGES: [&str; 3] = ["verdaccio@6.2.9", "npm10@npm:npm@10.9.11", "npm11@npm:npm@11.21.3"];

/// The dependency of the sample provider that each installation runs.
const ZOD_PACKAGE: &str = "zod@4.2.1";

/// Arguments of `cargo xtask rehearse`.
#[derive(Args)]
pub(crate) struct Options {
    /// Release this executable instead of an optimized build.
    #[arg(long, value_name = "PATH")]
    binary: Option<PathBuf>,
}

/// Runs the rehearsal in a network namespace that has only loopback, so that no step can reach a real registry.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    ensure!(Platform::current() == Some(Platform::LinuxAmd64), "the rehearsal needs Linux x86-64");

    let python = tools::system_interpreter()?;
    let tools = project.path(".tools/rehearsal");
    install_tools(&python, &tools).context("failed to install the rehearsal's tools")?;
    process::run(project.cargo().args(["fetch", "--locked"]))?;

    let mut rehearsal = Command::new(&python);
    project.share_build(&mut rehearsal);
    rehearsal.arg(project.path("packaging/tests/offline.py")).arg(&python).args(["-B", "-u"]);
    rehearsal.arg(project.path("packaging/tests/rehearsal.py")).arg(std::env::current_exe()?).arg(tools);
    if let Some(binary) = &options.binary {
        rehearsal.arg("--binary").arg(std::path::absolute(binary)?);
    }

    process::run(&mut rehearsal)
}

/// Installs the tools into `python` and `node_modules` below `dir`, and fills `dependencies`.
fn install_tools(python: &Path, dir: &Path) -> Result<()> {
    println!("installing the rehearsal's tools …");

    let environment = dir.join("python");
    let pip = environment.join("bin/pip");
    if !pip.exists() {
        process::run(Command::new(python).args(["-m", "venv"]).arg(environment))?;
    }

    process::run(Command::new(&pip).args(["install", "--quiet", "--no-compile"]).args(PYTHON_PACKAGES))?;

    let mut npm = Command::new("npm");
    npm.args(["install", "--loglevel=error", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"]);
    process::run(npm.arg("--prefix").arg(dir).args(NPM_PACKAGES))?;

    download_dependencies(&pip, &dir.join("dependencies"))
}

/// Downloads the packages that the local servers need besides denobridge.
fn download_dependencies(pip: &Path, dir: &Path) -> Result<()> {
    let deno_wheel = format!("deno=={DENO_VERSION}");
    process::run(Command::new(pip).args(["download", "--quiet", "--no-deps", &deno_wheel, "--dest"]).arg(dir))?;

    let deno_package = format!("@deno/linux-x64-glibc@{DENO_VERSION}");
    let mut npm = Command::new("npm");
    npm.args(["pack", "--loglevel=error", "--prefer-offline", &deno_package, ZOD_PACKAGE]).current_dir(dir);

    process::capture(&mut npm)?.into_stdout().map(drop)
}
