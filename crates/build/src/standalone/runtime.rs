//! Finds the Deno executable to bundle for each platform.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_archive::{Target, writing};
use denobridge_core::hinted::Hinted;
use denobridge_deno::install::{ReleaseSource, download_for_platform};
use denobridge_deno::release::BUNDLED_DENO_PATH;
use denobridge_deno::{DenoSearch, VersionRequest};
use denobridge_script_package::staging::StagingDir;
use denobridge_script_package::staging::graph::{capture_stdout, deno_command};
use serde::Deserialize;

use crate::error::{BuildError, failed_to};

/// Prints a [`LocalDeno`]. The `deno` on PATH may be a version manager's script, so Deno reports its own path.
const PROBE_SCRIPT: &str =
    "console.log(JSON.stringify({ program: Deno.execPath(), version: Deno.version.deno, ...Deno.build }))";

/// The Deno that builds the release. Other platforms get the same version, because the cache format may change.
#[derive(Deserialize)]
pub(super) struct LocalDeno {
    program: PathBuf,
    pub version: String,
    os: String,
    arch: String,
}

impl LocalDeno {
    /// Locates the local Deno executable and copies it into the staged release.
    ///
    /// The build verifies the release with this copy, which catches a Deno that needs other files of its installation.
    pub(super) async fn stage(staging: &StagingDir) -> Result<Self, BuildError> {
        const TASK: &str = "locate the Deno executable";

        let mut command = deno_command(&staging.deno, "eval", &staging.root);
        command.args(["--no-config", PROBE_SCRIPT]);
        let json = capture_stdout(&mut command).await.map_err(failed_to(TASK))?;
        let deno: Self = serde_json::from_slice(&json).map_err(failed_to(TASK))?;

        let copy = staging.root.join(BUNDLED_DENO_PATH).with_extension(std::env::consts::EXE_EXTENSION);
        let dir = copy.parent().unwrap_or(&staging.root);
        fs::create_dir_all(dir).map_err(writing(&copy))?;
        fs::copy(&deno.program, &copy).map_err(writing(&copy))?;

        Ok(deno)
    }

    pub(super) fn supports_target(&self, target: &Target) -> bool {
        self.os == target.system && self.arch == deno_arch(target)
    }

    /// Returns the executable for `target`, downloaded into `dir` if necessary.
    pub(super) async fn executable_for(&self, target: &Target, dir: &Path) -> Result<PathBuf, BuildError> {
        if self.supports_target(target) {
            return Ok(self.program.clone());
        }

        fs::create_dir_all(dir).map_err(writing(dir))?;
        let path = dir.join("deno");

        let source = DenoSearch::from_environment().download.unwrap_or_else(|| ReleaseSource::new(None));
        let system = if target.system == "darwin" { "macos" } else { &target.system };
        let version = VersionRequest::parse(Some(&self.version))?;

        if let Err(error) = download_for_platform(&source, &version, (system, deno_arch(target)), &path).await {
            let platform = target.platform_name();
            let reason = Hinted::new(error.to_string())
                .or_hint(format!(
                    "pass the executable with --deno-binary {platform}=PATH, or set DENOBRIDGE_DENO_MIRROR"
                ))
                .to_string();
            return Err(failed_to(format!("download Deno {version} for {platform}"))(reason));
        }
        Ok(path)
    }
}

/// Deno's name for the target's architecture.
fn deno_arch(target: &Target) -> &str {
    match target.architecture.as_str() {
        "amd64" => "x86_64",
        "arm64" => "aarch64",
        other => other,
    }
}
