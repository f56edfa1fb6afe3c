//! Downloads, verifies, unpacks and installs one package.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};

use semver::Version;

use super::{CacheLookup, InstalledProvider, Installer, Requirement, matches_recorded_hashes, run_blocking};
use crate::address::ProviderAddress;
use crate::cache::{CacheEntry, InstallLock, InstallRecord, Unpacker, hash_file, unpacked_path};
use crate::error::InstallError;
use crate::executable;
use crate::hashes::PackageHash;
use crate::limits::Limits;
use crate::source::{Package, PackageLocation};
use crate::verification::VerificationError;

/// Returns the provider that is installed in a cache entry.
pub(super) fn provider_from_entry(
    address: &ProviderAddress,
    version: &Version,
    entry: &CacheEntry,
    record: &InstallRecord,
) -> Result<InstalledProvider, InstallError> {
    let dir = entry.dir();
    let path = executable::find_required(&dir, &address.provider_type, &dir.display().to_string())?;

    let hashes: BTreeSet<_> = record.hashes.iter().copied().chain(record.package_hashes()).collect();
    Ok(InstalledProvider { path, version: version.clone(), hashes: hashes.into_iter().collect(), warnings: Vec::new() })
}

impl Installer {
    /// Installs a package from its source.
    pub(super) async fn fetch(
        &self,
        requirement: &Requirement,
        package: Package,
    ) -> Result<InstalledProvider, InstallError> {
        if let PackageLocation::Folder(dir) = package.content {
            return self.use_external_dir(requirement, &package.version, dir, package.warnings).await;
        }

        let entry = self.cache.entry(&requirement.address, &package.version);
        let lock = entry.lock(&self.configuration.limits).await?;

        // The previous lock holder may have installed this version.
        if let CacheLookup::Hit(installed) = self.lookup_cached(requirement, &package.version).await? {
            return Ok(InstalledProvider { warnings: package.warnings, ..installed });
        }

        let staging = entry.create_staging_dir(&lock)?;
        let archive = self.fetch_archive(&package.content, staging.path()).await?;
        let pending = PendingArchive {
            requirement: requirement.clone(),
            package,
            entry,
            archive,
            limits: self.configuration.limits.clone(),
        };

        // Move the staging directory and the lock into the task, which keeps running even if the caller is cancelled.
        run_blocking(move || pending.install(staging.path(), &lock)).await
    }

    /// Returns the path of an archive, after downloading it to `dir` if it is remote.
    pub(super) async fn fetch_archive(&self, content: &PackageLocation, dir: &Path) -> Result<PathBuf, InstallError> {
        match content {
            PackageLocation::Download { url, access, retries } => {
                let path = dir.join("archive.zip");
                self.http_client()?.download(url, access, *retries, &path).await?;
                Ok(path)
            }
            PackageLocation::Archive(path) | PackageLocation::Folder(path) => Ok(path.clone()),
        }
    }

    /// Computes the `h1:` hash of an external folder.
    pub(super) async fn hash_dir(&self, dir: PathBuf) -> Result<PackageHash, InstallError> {
        let cache = self.cache.clone();
        run_blocking(move || cache.hash_external_dir(&dir)).await
    }

    /// Verifies a provider in a directory outside the cache. The provider is used in place rather than copied, because
    /// the directory's owner may update it.
    pub(super) async fn use_external_dir(
        &self,
        requirement: &Requirement,
        version: &Version,
        dir: PathBuf,
        warnings: Vec<String>,
    ) -> Result<InstalledProvider, InstallError> {
        let location = dir.display().to_string();
        let path = executable::find_required(&dir, &requirement.address.provider_type, &location)?;
        if self.hash_only_to_verify && requirement.recorded.is_empty() {
            return Ok(InstalledProvider { path, version: version.clone(), hashes: Vec::new(), warnings });
        }

        let hashes = vec![self.hash_dir(dir).await?];
        check_recorded_hashes(requirement, version, &location, &hashes)?;
        Ok(InstalledProvider { path, version: version.clone(), hashes, warnings })
    }
}

/// A local archive that still has to be verified and unpacked.
struct PendingArchive {
    requirement: Requirement,
    package: Package,
    entry: CacheEntry,
    archive: PathBuf,
    limits: Limits,
}

impl PendingArchive {
    fn install(self, staging: &Path, lock: &InstallLock) -> Result<InstalledProvider, InstallError> {
        let address = &self.requirement.address;
        let location = self.package.content.describe();

        // Open the archive once, so that the verified file is the one unpacked.
        let mut archive = File::open(&self.archive).map_err(InstallError::io(&self.archive))?;
        let checksum = PackageHash::Archive(hash_file(&mut archive).map_err(InstallError::io(&self.archive))?);
        self.check_archive(checksum, &location)?;

        let unpacker = Unpacker {
            location: &location,
            provider_type: &address.provider_type,
            max_bytes: self.limits.package_bytes,
        };
        let mut record = self.entry.unpack(&mut archive, staging, &unpacker)?;
        record.archive = Some(checksum);
        record.hashes = self.package.hashes.clone();
        record.covers_all_platforms = self.package.covers_all_platforms;

        // An `h1:` hash covers the unpacked files. Check them in the staging directory, so that an invalid package
        // never becomes a cache entry.
        self.check_content(&record, &location)?;
        executable::find_required(&unpacked_path(staging), &address.provider_type, &location)?;

        self.entry.commit(staging, &record, lock)?;
        let installed = provider_from_entry(address, &self.package.version, &self.entry, &record)?;
        Ok(InstalledProvider { warnings: self.package.warnings.clone(), ..installed })
    }

    /// Verifies the archive before unpacking it, if the source publishes archive hashes.
    fn check_archive(&self, checksum: PackageHash, location: &str) -> Result<(), InstallError> {
        // A list that includes an `h1:` hash may still match after unpacking, so only check lists of `zh:` hashes here.
        let has_only_archive_hashes = |hashes: &[PackageHash]| {
            !hashes.is_empty() && hashes.iter().all(|hash| matches!(hash, PackageHash::Archive(_)))
        };

        if has_only_archive_hashes(&self.package.required) && !self.package.required.contains(&checksum) {
            return Err(self.mismatch_error(checksum, location));
        }

        if has_only_archive_hashes(&self.requirement.recorded) {
            check_recorded_hashes(&self.requirement, &self.package.version, location, &[checksum])?;
        }
        Ok(())
    }

    fn check_content(&self, record: &InstallRecord, location: &str) -> Result<(), InstallError> {
        let hashes = record.accepted_hashes();
        let required = &self.package.required;
        if !required.is_empty() && !required.iter().any(|hash| hashes.contains(hash)) {
            return Err(self.mismatch_error(record.content_hash(), location));
        }

        check_recorded_hashes(&self.requirement, &self.package.version, location, &hashes)
    }

    fn mismatch_error(&self, found: PackageHash, location: &str) -> InstallError {
        let expected: Vec<_> = self.package.required.iter().map(ToString::to_string).collect();
        InstallError::Unverified {
            address: self.requirement.address.clone(),
            version: self.package.version.clone(),
            place: location.to_owned(),
            reason: VerificationError::WrongArchive { found, expected: expected.join(" or ") },
        }
    }
}

fn check_recorded_hashes(
    requirement: &Requirement,
    version: &Version,
    location: &str,
    found: &[PackageHash],
) -> Result<(), InstallError> {
    if matches_recorded_hashes(requirement, found) {
        return Ok(());
    }

    Err(InstallError::NotAsRecorded {
        address: requirement.address.clone(),
        version: version.clone(),
        place: location.to_owned(),
        found: found.to_vec(),
        recorded: requirement.recorded.clone(),
    })
}
