//! `cargo xtask cross`: type-checks the Windows and macOS code on Linux. Nothing is linked or run.

use anyhow::{Context, Result};

use crate::project::Project;
use crate::tools::{self, Tool};
use crate::{dependencies, process, toolchain};

/// One release target for each operating system. Cross-builds for Windows do not use MSVC.
const TARGETS: [&str; 2] = ["x86_64-pc-windows-msvc", "aarch64-apple-darwin"];

/// The executable, a provider built on the framework, and the task runner that the release workflow uses.
const PACKAGES: [&str; 3] = ["denobridge", "denobridge-example-minimal", "xtask"];

/// Installs the toolchain and checks each target. Warnings are errors.
pub(crate) fn run(project: &Project) -> Result<()> {
    let tools = tools::install(project, &[Tool::CrossToolchain])?;
    let bin = tools.get(Tool::CrossToolchain)?;

    let packages = dependencies::packages(project, &["--package", "denobridge-tls"])?;
    let ring = packages
        .iter()
        .find(|package| package["name"] == "ring")
        .and_then(|ring| ring["links"].as_str())
        .context("ring is not a dependency")?;

    let mut check = toolchain::cargo(project, bin)?;
    check.args(["check", "--locked", "--ignore-rust-version", "--keep-going", "--target-dir", "target/cross-check"]);
    for target in TARGETS {
        // ring's build script compiles C with the target's SDK. A check links nothing, so an empty override replaces it.
        check.args(["--target", target, "--config", &format!("target.{target}.{ring}.rustc-link-lib=[]")]);
        check.args(["--config", &format!("target.{target}.rustflags=['--deny=warnings']")]);
    }
    for package in PACKAGES {
        check.args(["--package", package]);
    }

    process::run(&mut check)?;
    println!("the code type-checks for {}", TARGETS.join(" and "));
    Ok(())
}
