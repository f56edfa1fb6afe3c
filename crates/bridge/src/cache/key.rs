//! Derives a cache key from the inputs that can decide a provider's schema, without hashing the executable.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_package_support::identity::VERSION;
use denobridge_package_support::paths::is_native_executable;
use denobridge_package_support::sidecar::Sidecar;
use denobridge_registry::{Checksum, Environment, FileStamp, PackageHash, Platform};
use serde::Serialize;

use super::env_vars;

/// The extensions of files from which a provider may load its schema. Tracking all files would include logs.
const DATA_EXTENSIONS: [&str; 6] = ["hcl", "json", "jsonc", "toml", "yaml", "yml"];

/// The inputs that can decide a provider's schema.
pub(crate) struct CacheKeyInputs {
    /// The path that is used to start the executable.
    pub program: PathBuf,
    /// The checksums of the verified installation. If empty, file metadata identifies the provider.
    pub checksums: Vec<PackageHash>,
    /// The environment that the provider inherits.
    pub environment: Environment,
}

/// Identifies a cache entry.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct CacheKey {
    /// The digest of the provider's identity.
    pub provider: Checksum,
    /// `PROVIDER-CONTEXT`, where the second digest covers environment variables and data files.
    pub name: String,
}

impl CacheKeyInputs {
    /// Returns the key for the current state of the file system, or `None` if the provider must not be cached.
    pub(super) fn key(&self) -> Option<CacheKey> {
        let resolved = self.program.canonicalize().ok()?;

        // Do not cache launcher scripts, wrappers or script packages: their schema is defined outside the executable.
        if !is_native_executable(&resolved) || Sidecar::locate(Some(&self.program), Some(&resolved)).ok()?.is_some() {
            return None;
        }

        // Any variable may name a data file from which the provider loads its schema.
        let variables: Vec<_> = env_vars::relevant_vars(&self.environment).collect();
        let mut files: BTreeSet<_> = variables.iter().map(|(_, value)| self.environment.resolve(value)).collect();

        // One executable can serve several providers, selected by its name.
        let name = self.program.file_name()?;
        let metadata = resolved.metadata().ok()?;
        let provider = if self.checksums.is_empty() {
            // Without checksums, identify the executable by its metadata, and track the data files next to it.
            for program in [&self.program, &resolved] {
                let siblings = fs::read_dir(program.parent()?).ok()?;
                files.extend(siblings.flatten().map(|entry| entry.path()));
            }
            digest(&(name, resolved.as_os_str(), FileStamp::of(&metadata)))?
        } else {
            // The checksums already cover the executable's sibling files. They are the same on every platform, so the
            // key must also include the current platform.
            digest(&(name, &self.checksums, Platform::current().to_string(), metadata.len()))?
        };

        let stamps: Vec<_> = files.iter().filter_map(|path| data_file_stamp(path)).collect();
        let context = digest(&(VERSION, variables, stamps))?;
        Some(CacheKey { provider, name: format!("{provider}-{context}") })
    }
}

/// Returns the name and metadata of an existing data file, other than Pulumi's project and stack files.
fn data_file_stamp(path: &Path) -> Option<(&OsStr, FileStamp)> {
    let name = path.file_name()?;
    let extension = path.extension()?;

    let is_data_file = DATA_EXTENSIONS.iter().any(|candidate| extension.eq_ignore_ascii_case(candidate));
    if !is_data_file || name.as_encoded_bytes().starts_with(b"Pulumi.") {
        return None;
    }

    let metadata = path.metadata().ok()?;
    Some((name, FileStamp::of(&metadata)))
}

pub(super) fn digest(value: &impl Serialize) -> Option<Checksum> {
    serde_json::to_vec(value).ok().map(|json| Checksum::of(&json))
}
