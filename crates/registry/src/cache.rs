//! The provider cache. It uses the Go bridge's folder and layout, so the two share installations.
//!
//! ```text
//! ROOT/HOST/NAMESPACE/TYPE/VERSION/PLATFORM/                  the provider, installed atomically
//! ROOT/HOST/NAMESPACE/TYPE/VERSION/PLATFORM.lock              the Go bridge's lock, also held by denobridge
//! ROOT/HOST/NAMESPACE/TYPE/VERSION/PLATFORM.denobridge.lock   held during installation
//! ROOT/HOST/NAMESPACE/TYPE/VERSION/PLATFORM.denobridge.json   the record: a checksum for each file
//! ROOT/HOST/NAMESPACE/TYPE/VERSION/.PLATFORM-*/               staging folders
//! ROOT/.checked/                                              checksums of external folders, and results of platform checks
//! ```
//!
//! A provider is reinstalled if it differs from its record or has none, as after an interruption or an installation by
//! the Go bridge. A provider without a record is still used while its sources are unreachable.
//! Files are rehashed only when their metadata changes.

mod entry_path;
mod fallback;
mod lock;
mod record;
mod unpack;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use denobridge_hosts::plugins::pulumi;
use semver::Version;
use tempfile::TempDir;

use crate::address::ProviderAddress;
use crate::environment::Environment;
use crate::error::InstallError;
use crate::executable;
use crate::hashes::{Checksum, PackageHash};
use crate::installer::Requirement;
use crate::limits::Limits;
use crate::platform::Platform;
use crate::source::provider_dir;

use fallback::{FallbackStore, record_file_name};
pub(crate) use lock::InstallLock;
use record::Freshness;
pub(crate) use record::InstallRecord;
pub(crate) use unpack::{Unpacker, hash_file};

/// The Go bridge's variable for the cache folder.
pub const CACHE_VARIABLE: &str = "PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR";

const CHECKED_DIR: &str = ".checked";

/// The folder of installed providers.
#[derive(Clone, Debug)]
pub(crate) struct Cache {
    root: PathBuf,
    platform: Platform,
    fallback: FallbackStore,
}

/// The cache location of one provider version.
#[derive(Clone, Debug)]
pub(crate) struct CacheEntry {
    /// The parent of the platform folders.
    version_dir: PathBuf,
    platform: String,
    fallback: FallbackStore,
}

#[derive(Debug)]
pub(crate) enum EntryState {
    /// The provider is installed and matches its record.
    Valid(InstallRecord),
    /// The provider or its record is missing.
    Missing,
    /// The provider differs from its record. The string describes the difference.
    Changed(String),
}

impl Cache {
    /// Opens the user's cache. The first installation creates it.
    pub(crate) fn from_environment(environment: &Environment, platform: Platform) -> Result<Self, InstallError> {
        let root = if let Some(dir) = environment.path_variable(CACHE_VARIABLE) {
            dir
        } else {
            let pulumi_home = pulumi::home_dir(|name| environment.path_variable(name), environment.home());
            pulumi_home.ok_or(InstallError::NoFolder)?.join("dynamic_tf_plugins")
        };

        Ok(Self { root, platform, fallback: FallbackStore::default() })
    }

    pub(crate) fn with_fallback(self, dir: PathBuf) -> Self {
        Self { fallback: FallbackStore(Some(dir)), ..self }
    }

    pub(crate) fn entry(&self, address: &ProviderAddress, version: &Version) -> CacheEntry {
        let version_dir = provider_dir(&self.root, address).join(version.to_string());
        CacheEntry { version_dir, platform: self.platform.to_string(), fallback: self.fallback.clone() }
    }

    /// Returns the versions of a provider that denobridge or the Go bridge installed.
    pub(crate) fn versions(&self, address: &ProviderAddress) -> Vec<Version> {
        let Ok(entries) = fs::read_dir(provider_dir(&self.root, address)) else { return Vec::new() };

        entries
            .flatten()
            .filter_map(|entry| Version::parse(entry.file_name().to_str()?).ok())
            .filter(|version| {
                let dir = self.entry(address, version).dir();
                matches!(executable::find(&dir, &address.provider_type), Ok(Some(_)))
            })
            .collect()
    }

    /// Returns `true` if an earlier run established that the recorded hashes belong to another platform.
    pub(crate) fn has_platform_marker(&self, requirement: &Requirement) -> bool {
        self.platform_marker_path(requirement).is_file()
    }

    pub(crate) fn write_platform_marker(&self, requirement: &Requirement) {
        // If this fails, the next run repeats the check.
        if fs::create_dir_all(self.root.join(CHECKED_DIR)).is_ok() {
            let _ = fs::write(self.platform_marker_path(requirement), "");
        }
    }

    fn platform_marker_path(&self, requirement: &Requirement) -> PathBuf {
        let Requirement { address, constraint, recorded, .. } = requirement;
        let hashes: Vec<_> = recorded.iter().map(ToString::to_string).collect();
        let key = format!("{address} {constraint} {} {}", self.platform, hashes.join(" "));

        let file_name = format!("{}.other-platform", Checksum::of(key.as_bytes()));
        self.root.join(CHECKED_DIR).join(file_name)
    }

    /// Computes the `h1:` hash of a directory outside the cache, rehashing any file that changed since the last call.
    pub(crate) fn hash_external_dir(&self, dir: &Path) -> Result<PackageHash, InstallError> {
        let record_path = self.root.join(CHECKED_DIR).join(record_file_name(dir));
        let cached_record = InstallRecord::read(&record_path).unwrap_or_default();
        let fallback_record = self.fallback.read(&record_path);

        let (record, has_changed) = cached_record.refresh(dir, &fallback_record)?;
        if has_changed {
            self.fallback.write(&record_path, &record);
        }

        Ok(record.content_hash())
    }
}

impl PackageHash {
    /// Computes the `h1:` hash of an unpacked package.
    pub fn of_folder(dir: &Path) -> Result<Self, InstallError> {
        let empty = InstallRecord::default();
        let (record, _) = empty.refresh(dir, &empty)?;
        Ok(record.content_hash())
    }
}

impl CacheEntry {
    /// Returns the provider's folder.
    pub(crate) fn dir(&self) -> PathBuf {
        self.version_dir.join(&self.platform)
    }

    fn record_path(&self) -> PathBuf {
        self.version_dir.join(format!("{}.denobridge.json", self.platform))
    }

    /// Returns `true` if the provider is installed but has no record, e.g., because the Go bridge installed it.
    pub(crate) fn is_missing_record(&self) -> bool {
        self.dir().is_dir() && !self.record_path().exists()
    }

    /// Returns `true` if the record has the hashes of all platforms.
    pub(crate) fn covers_all_platforms(&self) -> bool {
        InstallRecord::read(&self.record_path()).is_some_and(|record| record.covers_all_platforms)
    }

    /// Verifies the provider against its record.
    pub(crate) fn check(&self) -> Result<EntryState, InstallError> {
        let dir = self.dir();
        let record_path = self.record_path();
        let Some(record) = InstallRecord::read(&record_path) else { return Ok(EntryState::Missing) };
        if !dir.is_dir() {
            return Ok(EntryState::Missing);
        }

        match record.compare(&dir, &self.fallback.read(&record_path)) {
            Ok(Freshness::Unchanged) => Ok(EntryState::Valid(record)),
            Ok(Freshness::MetadataChanged(newer)) => {
                self.fallback.write(&record_path, &newer);
                Ok(EntryState::Valid(newer))
            }
            Ok(Freshness::Changed(change)) => Ok(EntryState::Changed(change)),
            // Another process is replacing the provider right now.
            Err(InstallError::Io { error, .. }) if error.kind() == io::ErrorKind::NotFound => Ok(EntryState::Missing),
            Err(error) => Err(error),
        }
    }

    /// Waits for the exclusive installation lock.
    pub(crate) async fn lock(&self, limits: &Limits) -> Result<InstallLock, InstallError> {
        fs::create_dir_all(&self.version_dir).map_err(InstallError::io(&self.version_dir))?;

        let lock_path = self.version_dir.join(format!("{}.denobridge.lock", self.platform));
        let go_lock_path = self.version_dir.join(format!("{}.lock", self.platform));
        InstallLock::acquire(&lock_path, &go_lock_path, limits.lock_timeout).await
    }

    /// Creates a staging directory on the cache's file system, and removes those left by earlier installations. The
    /// lock guarantees that no other installation is using them.
    pub(crate) fn create_staging_dir(&self, _lock: &InstallLock) -> Result<TempDir, InstallError> {
        let prefix = format!(".{}-", self.platform);

        for entry in fs::read_dir(&self.version_dir).into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().starts_with(&prefix) {
                // The next installation retries a failed removal.
                let _ = fs::remove_dir_all(entry.path());
            }
        }

        tempfile::Builder::new()
            .prefix(&prefix)
            .tempdir_in(&self.version_dir)
            .map_err(InstallError::io(&self.version_dir))
    }

    /// Unpacks an archive into the staging folder and returns its record.
    pub(crate) fn unpack(
        &self,
        archive: &mut fs::File,
        staging: &Path,
        unpacker: &Unpacker<'_>,
    ) -> Result<InstallRecord, InstallError> {
        let dir = unpacked_path(staging);
        let contents = unpacker.unpack(archive, Some(&dir))?;
        InstallRecord::from_contents(contents, &dir)
    }

    /// Moves the staged files into place. A provider is never visible with another installation's record.
    pub(crate) fn commit(
        &self,
        staging: &Path,
        record: &InstallRecord,
        _lock: &InstallLock,
    ) -> Result<(), InstallError> {
        let dir = self.dir();
        let record_path = self.record_path();

        let new_record = staging.join("record.json");
        record.write(&new_record).map_err(InstallError::io(&new_record))?;

        // Remove the old record first, so that it is never paired with the new files.
        if let Err(error) = fs::remove_file(&record_path)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(InstallError::io(record_path)(error));
        }
        if dir.exists() {
            // Move the old files into the staging directory for removal. A running provider keeps its open files.
            fs::rename(&dir, staging.join("replaced")).map_err(InstallError::io(&dir))?;
        }

        fs::rename(unpacked_path(staging), &dir).map_err(InstallError::io(&dir))?;
        fs::rename(new_record, &record_path).map_err(InstallError::io(&record_path))
    }
}

/// Returns the location of the unpacked files in a staging folder.
pub(crate) fn unpacked_path(staging: &Path) -> PathBuf {
    staging.join("unpacked")
}
