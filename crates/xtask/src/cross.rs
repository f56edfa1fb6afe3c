//! Builds denobridge for the other release platforms on Linux x86-64.
//!
//! Zig compiles the C code and links. It includes the C libraries of all targets, so no vendor SDK is needed.

mod check;
mod frameworks;

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};
use denobridge_archive::Platform;

use crate::project::{Profile, Project};
use crate::tools::{self, Tool};
use crate::{process, toolchain};
pub(crate) use check::run;

/// All targets share this folder, so that build scripts and procedural macros are compiled once.
const TARGET_DIR: &str = "target/cross";

/// The oldest glibc that a Linux executable runs with, as in the `manylinux2014` wheel tag.
const GLIBC_VERSION: &str = "2.17";

/// The oldest macOS that an executable runs on, as in the wheel tags. Zig would default to 13.0.
const MACOS_VERSION: &str = "11.0";

/// Installs the cross-compilation tools, builds denobridge with the variables in `cargo_env`, and returns the executable.
pub(crate) fn build(
    project: &Project,
    cargo_env: &[(&str, &str)],
    platform: Platform,
    profile: Profile,
) -> Result<PathBuf> {
    ensure!(
        Platform::current() == Some(Platform::LinuxAmd64),
        "cross-building needs Linux x86-64\nhint: build on a {platform} machine instead"
    );

    let (profile_name, profile_dir) = match profile {
        Profile::Dev => ("dev", "debug"),
        Profile::Dist => ("dist", "dist"),
    };
    let target = rust_target(platform);
    let target_dir = project.path(TARGET_DIR);

    let mut cargo = zigbuild(project)?;
    cargo.envs(cargo_env.iter().copied());
    cargo.args(["rustc", "--locked", "--package", "denobridge", "--bin", "denobridge", "--profile", profile_name]);
    cargo.args(["--ignore-rust-version", "--target-dir"]).arg(&target_dir);

    match platform {
        Platform::LinuxAmd64 | Platform::LinuxArm64 => {
            cargo.args(["--target", &format!("{target}.{GLIBC_VERSION}")]);
        }
        Platform::WindowsAmd64 => {
            // conda-forge has a standard library only for MSVC, which needs Microsoft's SDK to link.
            cargo.args(["--target", target, "-Zbuild-std=std,panic_unwind"]);

            // When it strips, the linker also merges identical functions, which takes minutes for unoptimized code.
            if matches!(profile, Profile::Dev) {
                cargo.args(["--", "-Cstrip=none"]);
            }
        }
        Platform::DarwinAmd64 | Platform::DarwinArm64 => {
            let stubs = target_dir.join("frameworks");
            frameworks::write_stubs(&stubs)?;

            cargo.env("MACOSX_DEPLOYMENT_TARGET", MACOS_VERSION);
            cargo.args(["--target", target, "--", "-L", &format!("framework={}", stubs.display())]);
        }
    }

    println!("building denobridge for {platform} …");
    process::run(&mut cargo)?;

    if platform.system() == "darwin" {
        println!("warning: the cross-built {platform} executable is untested, because Linux cannot run it");
        println!("hint: run `python tests/smoke --denobridge PATH` on a Mac before you distribute it");
    }

    Ok(target_dir.join(target).join(profile_dir).join(platform.executable_name("denobridge")))
}

fn rust_target(platform: Platform) -> &'static str {
    match platform {
        Platform::DarwinAmd64 => "x86_64-apple-darwin",
        Platform::DarwinArm64 => "aarch64-apple-darwin",
        Platform::LinuxAmd64 => "x86_64-unknown-linux-gnu",
        Platform::LinuxArm64 => "aarch64-unknown-linux-gnu",
        Platform::WindowsAmd64 => "x86_64-pc-windows-gnullvm",
    }
}

/// Installs the tools and returns a `cargo-zigbuild` command, which runs Cargo with Zig as the C compiler and linker.
fn zigbuild(project: &Project) -> Result<Command> {
    let tools = tools::install(project, &[Tool::CrossToolchain, Tool::Zig])?;
    let python = tools.get(Tool::Zig)?;
    let cache = project.path(TARGET_DIR).join("zig");

    let mut command = Command::new(python.with_file_name("cargo-zigbuild"));
    command.current_dir(project.root());
    toolchain::select(&mut command, tools.get(Tool::CrossToolchain)?)?;

    command.env("CARGO_ZIGBUILD_PYTHON_PATH", python);
    command.env("CARGO_ZIGBUILD_CACHE_DIR", &cache);
    command.env("ZIG_GLOBAL_CACHE_DIR", &cache);

    // Incremental data would take gigabytes for each target, and slow down the first build.
    command.env("CARGO_INCREMENTAL", "0");

    // Only `-Zbuild-std` needs this variable, but changing it between targets would rebuild every procedural macro.
    command.env("RUSTC_BOOTSTRAP", "1");

    Ok(command)
}
