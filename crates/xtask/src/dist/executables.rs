//! Selects and builds the executables of a release.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use clap::Args;
use denobridge_archive::{Platform, Target};
use serde_json::Value;

use crate::project::{Profile, Project};
use crate::{cross, process};

/// The build-time variable that sets the plugin download URL in the Pulumi schema.
const DOWNLOAD_URL_ENV_VAR: &str = "DENOBRIDGE_PLUGIN_DOWNLOAD_URL";

/// The options that select executables. The default is an optimized build for this platform.
#[derive(Args, Default)]
pub(crate) struct Executables {
    /// Build for this platform: a name such as linux_arm64, a Rust target triple, or `all`. May be repeated.
    #[arg(long, value_name = "PLATFORM")]
    target: Vec<Selection>,
    /// Package this executable for a Go-style platform, such as linux_arm64=PATH, instead of building. May be repeated.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
    /// Build without optimizations, to test the packages.
    #[arg(long)]
    unoptimized: bool,
    /// The URL from which Pulumi downloads the plugin, such as github://api.github.com/OWNER/REPOSITORY.
    #[arg(long, value_name = "URL")]
    download_url: Option<String>,
}

impl Executables {
    /// Selects an optimized build for this platform, with the plugin's download URL.
    pub(crate) fn native(download_url: String) -> Self {
        Self { download_url: Some(download_url), ..Self::default() }
    }

    /// Selects existing executables.
    pub(crate) fn prebuilt(binary: Vec<Target>) -> Self {
        Self { binary, ..Self::default() }
    }

    /// Whether the options select every platform of a release.
    pub(super) fn cover_all_platforms(&self) -> bool {
        self.prebuilt_platforms().len() + self.platforms_to_build().len() == Platform::ALL.len()
    }

    /// Validates the prebuilt executables, builds the others, and returns them all.
    pub(crate) fn collect(&self, project: &Project) -> Result<Vec<Target>> {
        if self.binary.is_empty() && self.target.is_empty() {
            return Ok(vec![self.build(project, None)?]);
        }

        let mut seen = BTreeSet::new();
        for binary in &self.binary {
            let name = binary.platform_name();
            ensure!(seen.insert(name.clone()), "--binary lists {name} twice\nhint: pass one executable per platform");

            binary.verify_platform()?;
        }

        let mut executables = self.binary.clone();
        for platform in self.platforms_to_build() {
            let foreign = (Some(platform) != Platform::current()).then_some(platform);
            executables.push(self.build(project, foreign)?);
        }

        Ok(executables)
    }

    fn prebuilt_platforms(&self) -> BTreeSet<Platform> {
        self.binary.iter().filter_map(Platform::from_target).collect()
    }

    fn platforms_to_build(&self) -> BTreeSet<Platform> {
        let selected: BTreeSet<Platform> = self.target.iter().flat_map(|selection| &selection.0).copied().collect();

        &selected - &self.prebuilt_platforms()
    }

    /// Builds for the `foreign` platform, or else for this one.
    fn build(&self, project: &Project, foreign: Option<Platform>) -> Result<Target> {
        let profile = if self.unoptimized { Profile::Dev } else { Profile::Dist };

        // Cargo passes its environment to the compiler, where `option_env!` reads the variable.
        let cargo_env = self.download_url.as_deref().map(|url| (DOWNLOAD_URL_ENV_VAR, url));

        if let Some(platform) = foreign {
            let program = cross::build(project, cargo_env.as_slice(), platform, profile)?;
            return Ok(platform.target(program));
        }

        let mut cargo = project.cargo();
        cargo.envs(cargo_env);
        let program = match profile {
            Profile::Dev => build_unoptimized(cargo)?,
            Profile::Dist => project.build_with(cargo, "denobridge", "denobridge", profile)?,
        };

        Ok(Target::for_current_platform(program))
    }
}

/// Builds only the executable. [`Profile::Dev`] also builds test crates, which are checked only on Linux.
fn build_unoptimized(mut cargo: Command) -> Result<PathBuf> {
    cargo.args(["rustc", "--locked", "--package", "denobridge", "--bin", "denobridge"]);
    cargo.arg("--message-format=json-render-diagnostics").stderr(Stdio::inherit());
    if cfg!(target_os = "linux") {
        // The wheel's tag promises that the executable does not need this system's glibc.
        cargo.args(["--", "-C", "target-feature=+crt-static"]);
    }

    let output = process::capture(&mut cargo)?.into_stdout()?;
    let executable = output.lines().rev().find_map(|line| {
        let message: Value = serde_json::from_str(line).ok()?;
        message["executable"].as_str().map(PathBuf::from)
    });

    executable.context("Cargo reported no executable")
}

/// The platforms that one `--target` selects.
#[derive(Clone, Debug)]
struct Selection(Vec<Platform>);

impl FromStr for Selection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let platform = match text {
            "all" => return Ok(Self(Platform::ALL.into())),
            "x86_64-apple-darwin" => Platform::DarwinAmd64,
            "aarch64-apple-darwin" => Platform::DarwinArm64,
            "x86_64-unknown-linux-gnu" => Platform::LinuxAmd64,
            "aarch64-unknown-linux-gnu" => Platform::LinuxArm64,
            "x86_64-pc-windows-gnu" | "x86_64-pc-windows-gnullvm" | "x86_64-pc-windows-msvc" => Platform::WindowsAmd64,
            name => name.parse().map_err(|error| format!("{error}, their Rust target triples, or `all`"))?,
        };

        Ok(Self(vec![platform]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(targets: &[&str], binaries: &[&str]) -> Executables {
        Executables {
            target: targets.iter().map(|text| text.parse().unwrap()).collect(),
            binary: binaries.iter().map(|text| text.parse().unwrap()).collect(),
            ..Executables::default()
        }
    }

    #[test]
    fn builds_each_platform_once() {
        let options = select(&["darwin_arm64", "aarch64-apple-darwin", "x86_64-pc-windows-gnu"], &[]);

        assert_eq!(options.platforms_to_build(), [Platform::DarwinArm64, Platform::WindowsAmd64].into());
        assert!(!options.cover_all_platforms());
    }

    #[test]
    fn prebuilt_executable_replaces_build() {
        let options = select(&["all"], &["linux_amd64=program", "freebsd_amd64=program"]);

        assert!(!options.platforms_to_build().contains(&Platform::LinuxAmd64));
        assert!(options.cover_all_platforms());
    }

    #[test]
    fn rejects_unknown_targets() {
        let error = "x86_64-unknown-linux-musl".parse::<Selection>().unwrap_err();

        assert!(error.contains("linux_amd64"), "{error}");
    }
}
