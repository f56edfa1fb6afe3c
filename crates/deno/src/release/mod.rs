//! The folder of scripts in a release, which `denobridge build` writes and Deno must never change.
//!
//! ```text
//! NAME.denobridge.json         the sidecar file, which identifies the folder as a release
//! NAME.denobridge/
//!   denobridge-release.json    the descriptor
//!   deno.json, deno.lock       generated from the package's configuration
//!   src/, denobridge-sdk/      the local modules and the script library
//!   licenses/
//!   runtime/deno               standalone only: Deno
//!   runtime/cache/             standalone only: the dependencies, in the format of Deno's cache
//! ```
//!
//! A release of denobridge 0.1.0 has no descriptor, and contains the package's own configuration.

mod deno_cache;
mod prepare;

use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_core::hinted::Hinted;
use serde::{Deserialize, Serialize};

pub(crate) use deno_cache::deno_dir;
pub use prepare::PreparedRelease;

/// The file with the [`ReleaseDescriptor`].
pub const DESCRIPTOR_FILE: &str = "denobridge-release.json";
/// The Deno configuration.
pub const CONFIG_FILE: &str = "deno.json";
/// The lock file.
pub const LOCK_FILE: &str = "deno.lock";
/// The folder of the package's local modules.
pub const SOURCE_DIR: &str = "src";
/// The bundled Deno, without the `.exe` suffix.
pub const BUNDLED_DENO_PATH: &str = "runtime/deno";
/// The bundled dependencies.
pub const BUNDLED_CACHE_DIR: &str = "runtime/cache";
/// The registry directory that holds all bundled npm packages. Deno's cache has one directory per registry.
pub const NPM_REGISTRY_HOST: &str = "registry.npmjs.org";

/// Describes how to run the scripts of a release.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReleaseDescriptor {
    /// Present if the release includes Deno and all dependencies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standalone: Option<BundledRuntime>,
}

/// The bundled runtime of a standalone release.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BundledRuntime {
    /// The version of the bundled Deno.
    pub deno_version: String,
    /// The registry under whose URL the JSR packages are cached.
    pub jsr_url: String,
}

/// An installed release.
#[derive(Clone, Debug)]
pub struct ReleaseDir {
    root: PathBuf,
}

impl ReleaseDir {
    /// Returns the release that contains `path`, if any.
    pub fn containing(path: &Path) -> Option<Self> {
        let root = path.ancestors().find(|dir| {
            dir.extension().is_some_and(|extension| extension == "denobridge")
                && dir.with_extension("denobridge.json").is_file()
        })?;

        Some(Self { root: root.to_owned() })
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the bundled Deno and its version, if the release is standalone.
    pub fn bundled_deno(&self) -> Option<(PathBuf, semver::Version)> {
        // An invalid descriptor is reported later, when a script starts.
        let Ok(Some(descriptor)) = self.read_descriptor() else { return None };
        let version = descriptor.standalone?.deno_version.parse().ok()?;

        let program = self.root.join(BUNDLED_DENO_PATH).with_extension(std::env::consts::EXE_EXTENSION);
        Some((program, version))
    }

    /// Returns the oldest Deno that reads the release's lock file.
    pub(crate) fn minimum_deno(&self) -> semver::Version {
        const FIRST_WITH_FORMAT_5: semver::Version = semver::Version::new(2, 3, 0);

        let text = fs::read(self.root.join(LOCK_FILE)).unwrap_or_default();
        let lock: serde_json::Value = serde_json::from_slice(&text).unwrap_or_default();
        if lock["version"] == "4" { crate::version::MINIMUM } else { FIRST_WITH_FORMAT_5 }
    }

    fn read_descriptor(&self) -> io::Result<Option<ReleaseDescriptor>> {
        let path = self.root.join(DESCRIPTOR_FILE);
        let json = match fs::read(&path) {
            Ok(json) => json,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(read_error(&path, &error)),
        };

        let descriptor = serde_json::from_slice(&json).map_err(|error| read_error(&path, &error.into()))?;
        Ok(Some(descriptor))
    }
}

fn read_error(path: &Path, error: &io::Error) -> io::Error {
    let message = format!("failed to read {}: {error}", path.display());
    io::Error::other(Hinted::new(message).or_hint("install the provider again"))
}

/// Creates a temporary folder that other users cannot access.
pub fn create_private_dir() -> io::Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    builder.prefix("denobridge-").tempdir()
}

/// Lists the files under `dir` recursively, as sorted relative paths. Returns an empty list if `dir` is missing.
pub fn list_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    if !dir.is_dir() {
        return Ok(Vec::new());
    }

    let mut files = Vec::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(subdir) = pending.pop() {
        for entry in fs::read_dir(dir.join(&subdir))? {
            let entry = entry?;
            let path = subdir.join(entry.file_name());
            if entry.file_type()?.is_dir() {
                pending.push(path);
            } else {
                files.push(path);
            }
        }
    }

    files.sort();
    Ok(files)
}
