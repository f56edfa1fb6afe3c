//! `cargo xtask platforms`: runs the smoke suite in `tests/smoke` natively, under Wine and under qemu.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;
use denobridge_archive::{Platform, Target};

use crate::project::{Profile, Project};
use crate::tools::{self, Tool};
use crate::{cross, process};

/// The platforms whose executables can run on Linux x86-64.
const DEFAULT_PLATFORMS: [Platform; 3] = [Platform::LinuxAmd64, Platform::LinuxArm64, Platform::WindowsAmd64];

/// Arguments of `cargo xtask platforms`.
#[derive(Args)]
pub(crate) struct Options {
    /// Build and test this platform, such as windows_amd64. A macOS executable is only linked. May be repeated.
    /// Without --target and --binary, the task tests Linux and Windows.
    #[arg(long, value_name = "PLATFORM")]
    target: Vec<Platform>,
    /// Test this executable, such as linux_arm64=PATH, instead of building one. May be repeated.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
    /// Arguments for the suite, such as `--step NAME` or `--keep`.
    #[arg(last = true)]
    suite: Vec<String>,
}

impl Options {
    /// The selected platforms, each with its executable if one was specified.
    fn selection(&self) -> Result<BTreeMap<Platform, Option<PathBuf>>> {
        let is_default = self.target.is_empty() && self.binary.is_empty();
        let to_build = if is_default { DEFAULT_PLATFORMS.as_slice() } else { &self.target };
        let mut selection: BTreeMap<_, _> = to_build.iter().map(|&platform| (platform, None)).collect();

        for binary in &self.binary {
            let platform = Platform::from_target(binary)
                .filter(|platform| DEFAULT_PLATFORMS.contains(platform))
                .with_context(|| format!("no emulator can run {}_{}", binary.system, binary.architecture))?;

            selection.insert(platform, Some(binary.program.clone()));
        }

        Ok(selection)
    }
}

/// How Linux x86-64 starts an executable.
#[derive(Clone, Copy)]
enum Runner {
    Native,
    Qemu,
    Wine,
}

impl Runner {
    fn suite_option(self) -> Option<&'static str> {
        match self {
            Self::Native => None,
            Self::Qemu => Some("--emulator=qemu"),
            Self::Wine => Some("--emulator=wine"),
        }
    }

    /// The tools that differ between runners.
    fn tools(self) -> &'static [Tool] {
        match self {
            Self::Native => &[Tool::Deno, Tool::OpenTofu],
            Self::Qemu => &[Tool::Emulators, Tool::DenoFor(Platform::LinuxArm64), Tool::OpenTofu],
            Self::Wine => &[Tool::Emulators, Tool::DenoFor(Platform::WindowsAmd64), Tool::WindowsOpenTofu],
        }
    }
}

/// Tests every selected platform, even if one fails, and prints a summary.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    ensure!(
        Platform::current() == Some(Platform::LinuxAmd64),
        "the emulators need Linux x86-64\nhint: test this machine with `python tests/smoke --denobridge PATH`"
    );

    let mut results = Vec::new();
    for (platform, executable) in options.selection()? {
        println!("\n== {platform}");
        results.push((platform, test_platform(project, platform, executable, &options.suite)));
    }

    println!();
    for (platform, result) in &results {
        match result {
            Ok(outcome) => println!("{platform}: {outcome}"),
            Err(error) => println!("{platform}: FAILED: {error:#}"),
        }
    }

    ensure!(results.iter().all(|(_, result)| result.is_ok()), "at least one platform failed");
    Ok(())
}

/// Returns a description of what was verified.
fn test_platform(
    project: &Project,
    platform: Platform,
    executable: Option<PathBuf>,
    arguments: &[String],
) -> Result<&'static str> {
    let executable = match executable {
        Some(executable) => executable,
        None if platform == Platform::LinuxAmd64 => project.build_binary(Profile::Dev)?,
        None => cross::build(project, &[], platform, Profile::Dev)?,
    };

    let (runner, outcome) = match platform {
        Platform::LinuxAmd64 => (Runner::Native, "passed"),
        Platform::LinuxArm64 => (Runner::Qemu, "passed under qemu, with OpenTofu and Pulumi for x86-64"),
        Platform::WindowsAmd64 => {
            (Runner::Wine, "passed under Wine, with Pulumi for Linux, except for any step marked NOT RUN")
        }
        Platform::DarwinAmd64 | Platform::DarwinArm64 => return Ok("linked, but NOT RUN: macOS has no emulator"),
    };

    process::run(suite_command(project, runner, &executable)?.args(arguments))?;
    Ok(outcome)
}

/// Returns the arguments with which Python runs the smoke suite.
pub(crate) fn smoke_arguments(project: &Project, executable: &Path) -> [OsString; 3] {
    [project.path("tests/smoke").into(), "--denobridge".into(), executable.into()]
}

/// Installs the runner's tools and returns the command that starts the suite in its own namespaces.
fn suite_command(project: &Project, runner: Runner, executable: &Path) -> Result<Command> {
    let required = [runner.tools(), &[Tool::Pulumi, Tool::PulumiYaml]].concat();
    let tools = tools::install(project, &required)?;
    let python = tools::system_interpreter()?;

    // The runner's Deno comes first, because the folder of the other tools may contain a native one.
    let programs = required.iter().filter(|&&tool| tool != Tool::Emulators);
    let folders: Vec<&Path> = programs.filter_map(|&tool| tools.find(tool)?.parent()).collect();

    let mut command = Command::new(&python);
    command.arg(project.path("tests/tools/emulation/isolate.py"));
    command.env("PATH", process::prepend_path(&folders)?);

    match runner {
        Runner::Native => {}
        Runner::Qemu => {
            let emulators = tools.get(Tool::Emulators)?;
            command.arg("--qemu").arg(emulators.join("bin/qemu-aarch64"));
            command.env("QEMU_LD_PREFIX", emulators.join("usr/aarch64-linux-gnu"));
        }
        Runner::Wine => {
            command.arg("--wine").arg(tools.get(Tool::Emulators)?.join("bin/wine"));
        }
    }

    command.arg("--").arg(python).args(smoke_arguments(project, executable));
    command.args(runner.suite_option());

    Ok(command)
}
