//! `cargo xtask installation`: installs denobridge in each documented way and runs the README's example with the result.

mod packages;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;

use crate::project::Project;
use crate::{dist, files, process, test};

/// The end-to-end cases that run with each installed executable. They include a download of Deno.
const CASES: [&str; 2] = ["install/readme", "install/cold_start"];

/// Arguments of `cargo xtask installation`.
#[derive(Args)]
pub(crate) struct Options {
    /// Build nothing, and test only the wheel and the npm package of this executable.
    #[arg(long, value_name = "PATH")]
    binary: Option<PathBuf>,
}

/// Builds two optimized executables and tests them. `cargo install` uses the last commit, not the working tree.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    if let Some(binary) = &options.binary {
        packages::check(project, binary)?;
        println!("not run: the release archive and `cargo install`\nhint: omit --binary to test them");
        return Ok(());
    }

    let outside = tempfile::tempdir().context("failed to create a temporary folder")?;

    let archived = install_from_archive(project, &outside.path().join("archive"))?;
    ensure_statically_linked(&archived)?;
    packages::check(project, &archived)?;

    for binary in [archived, install_from_git(project, outside.path())?] {
        for case in CASES {
            test::run_end_to_end(project, case, ("DENOBRIDGE_TEST_EXECUTABLE", &binary))?;
        }
    }
    Ok(())
}

fn install_from_archive(project: &Project, dir: &Path) -> Result<PathBuf> {
    dist::run(project, &dist::Options::unsigned(dir))?;

    let archives = files::find(&dir.join("cli"), &|name| name.ends_with(".tar.gz"))?;
    let archive = archives.first().context("the release has no archive")?;
    process::run(Command::new("tar").arg("-xzf").arg(archive).current_dir(dir))?;
    Ok(dir.join("denobridge"))
}

/// Runs the executable with its own directory as the root, where there is no loader or C library.
fn ensure_statically_linked(binary: &Path) -> Result<()> {
    let mut isolated = Command::new("unshare");
    isolated.args(["--map-root-user", "--root"]).arg(binary.with_file_name("")).args(["/denobridge", "--version"]);

    let version = process::capture(&mut isolated)?.into_stdout().context("the release is not statically linked")?;
    ensure!(version.starts_with("denobridge "), "unexpected version {version:?}");
    Ok(())
}

/// Runs `cargo install --git` outside the checkout, so that Cargo does not read `.cargo/config.toml`.
fn install_from_git(project: &Project, dir: &Path) -> Result<PathBuf> {
    let mut install = project.cargo();
    install.current_dir(dir).args(["install", "--locked", "--git"]);
    install.arg(format!("file://{}", project.root().display())).args(["denobridge", "--root"]).arg(dir);

    // Sharing the build directory avoids compiling the third-party dependencies again.
    process::run(install.arg("--target-dir").arg(project.path("target")))?;
    Ok(dir.join("bin/denobridge"))
}
