//! Keeps recorded hashes usable on other platforms.
//!
//! A registry signs one checksum list for all platforms. Other sources may hold only some platforms, so their hashes are
//! recorded together with the platforms that they cover.
//!
//! Hashes that were recorded without a list of platforms may describe a single, unknown platform. A package that does
//! not match such hashes was either modified or built for a different platform. The mismatch is only accepted if
//! another platform's package is found to match the hashes.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};

use denobridge_archive::ExecutableHeader;
use denobridge_core::hinted::Hinted;
use semver::Version;

use super::{InstalledProvider, Installer, Requirement, matches_recorded_hashes, run_blocking};
use crate::address::ProviderAddress;
use crate::cache::{Unpacker, hash_file, unpacked_path};
use crate::error::InstallError;
use crate::executable;
use crate::hashes::PackageHash;
use crate::platform::Platform;
use crate::source::{Package, PackageLocation, Source};

/// The platforms that Pulumi is released for, most common first.
const PLATFORMS: [&str; 6] =
    ["darwin_arm64", "linux_amd64", "windows_amd64", "darwin_amd64", "linux_arm64", "windows_arm64"];

/// The hashes to record for a provider version, from [`Installer::checksums`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checksums {
    /// The hashes of the packages.
    pub hashes: Vec<PackageHash>,
    /// The platforms that the hashes cover. Empty if they cover all platforms.
    pub platforms: Vec<Platform>,
    /// Warnings for the user, without secrets.
    pub warnings: Vec<String>,
}

impl Installer {
    /// Collects the hashes of an installed provider for as many platforms as its sources hold. Downloads no archives. A
    /// source that fails causes only a warning.
    pub async fn checksums(&self, requirement: &Requirement, installed: &InstalledProvider) -> Checksums {
        let address = &requirement.address;
        let version = &installed.version;
        let entry = self.cache.entry(address, version);

        // There is nothing to collect if the provider was not hashed, or if its cache record already covers all
        // platforms.
        if installed.hashes.is_empty() || (installed.path.starts_with(entry.dir()) && entry.covers_all_platforms()) {
            return Checksums { hashes: installed.hashes.clone(), ..Checksums::default() };
        }

        let mut failures = Vec::new();
        let sources = self.sources(address).unwrap_or_else(|error| {
            failures.push(error);
            Vec::new()
        });

        let mut hashes: BTreeSet<_> = installed.hashes.iter().copied().collect();
        let mut platforms = BTreeSet::from([self.platform.clone()]);
        let mut is_complete = false;
        for source in sources.iter().filter(|source| requirement.allows_source(source)) {
            match self.collect_hashes(source, address, version, &mut hashes, &mut platforms).await {
                Ok(complete) => is_complete = complete,
                Err(error) => failures.push(error),
            }
            if is_complete {
                break;
            }
        }

        // Each package has one archive hash, so several of them mean that the installation already holds the hashes of
        // other platforms, from a source that may be unavailable now.
        let has_other_platforms = count_archive_hashes(&installed.hashes) > 1;
        if is_complete || (!failures.is_empty() && has_other_platforms) {
            return Checksums { hashes: hashes.into_iter().collect(), ..Checksums::default() };
        }

        let name = address.for_display();
        let warnings = failures
            .into_iter()
            .map(|error| format!("could not record the checksums of {name} {version} for all platforms: {error}"))
            .collect();

        Checksums { hashes: hashes.into_iter().collect(), platforms: platforms.into_iter().collect(), warnings }
    }

    /// Adds a source's hashes for the platforms that are not covered yet. Returns whether all platforms are covered
    /// now.
    async fn collect_hashes(
        &self,
        source: &Source,
        address: &ProviderAddress,
        version: &Version,
        hashes: &mut BTreeSet<PackageHash>,
        platforms: &mut BTreeSet<Platform>,
    ) -> Result<bool, InstallError> {
        for platform in std::iter::once(self.platform.clone()).chain(self.other_platforms()) {
            // Skip covered platforms, except in a registry, whose response for any platform lists the hashes of all of
            // them.
            if platforms.contains(&platform) && !matches!(source, Source::Registry(_)) {
                continue;
            }

            let Some(package) = source.find_package(address, version, &platform).await? else { continue };
            let package_hashes = match package.content {
                PackageLocation::Download { .. } => package.hashes,
                PackageLocation::Archive(path) => self.hash_archive(address, path, None).await?,
                PackageLocation::Folder(dir) => vec![self.hash_dir(dir).await?],
            };

            if !package_hashes.is_empty() {
                hashes.extend(package_hashes);
                platforms.insert(platform);
            }
            if package.covers_all_platforms {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Like [`Installer::install`], for recorded hashes that cover only `platforms`, as returned by
    /// [`Installer::checksums`]. On other platforms, the provider is verified only by its source, with a warning.
    ///
    /// # Errors
    /// Fails if the provider is unavailable or cannot be verified.
    pub async fn install_recorded_for(
        &self,
        requirement: &Requirement,
        platforms: &[Platform],
    ) -> Result<InstalledProvider, InstallError> {
        if requirement.recorded.is_empty() || platforms.contains(&self.platform) {
            return self.resolve(requirement).await;
        }

        // If the hashes' platform is unknown, enforce them unless they prove to belong to another platform. The marker
        // caches that result for later runs.
        if platforms.is_empty() && !self.cache.has_platform_marker(requirement) {
            let error = match self.resolve(requirement).await {
                Ok(installed) => return Ok(installed),
                Err(error) => error,
            };
            if !self.is_other_platform_mismatch(requirement, &error).await {
                return Err(error);
            }
            self.cache.write_platform_marker(requirement);
        }

        // The recorded hashes belong to other platforms, so they cannot verify this package.
        let without_hashes = Requirement { recorded: Vec::new(), ..requirement.clone() };
        let mut installed = self.resolve(&without_hashes).await?;
        installed.warnings.push(
            Hinted::new(format!(
                "the SDK records no checksum of {} for {}, so the provider was not verified against the SDK",
                requirement.address.for_display(),
                self.platform
            ))
            .or_hint(
                "to record one, run `pulumi package add` again with a source that has the provider for all platforms",
            )
            .to_string(),
        );
        Ok(installed)
    }

    /// Returns `true` if `error` is a mismatch with hashes that belong to another platform's package.
    async fn is_other_platform_mismatch(&self, requirement: &Requirement, error: &InstallError) -> bool {
        let InstallError::NotAsRecorded { address, version, recorded, .. } = error else { return false };

        // A package has at most one hash per scheme, so a longer list was not recorded for a single platform.
        let archive_hash_count = count_archive_hashes(recorded);
        let content_hash_count = recorded.len() - archive_hash_count;
        if archive_hash_count > 1 || content_hash_count > 1 {
            return false;
        }

        let mut sources = Vec::new();
        if let Some(cache) = self.plugin_cache() {
            sources.push(Source::FilesystemMirror(cache));
        }
        sources.extend(self.sources(address).unwrap_or_default());
        if let Some(registry) = self.implied_registry(address, &sources) {
            sources.push(registry);
        }

        // Search for the package that the hashes describe. Errors count as no match, so the caller reports the
        // mismatch.
        for source in sources.iter().filter(|source| requirement.allows_source(source)) {
            for platform in self.other_platforms() {
                let package = match source.find_package(address, version, &platform).await {
                    Ok(Some(package)) => package,
                    Err(error) if error.is_unreachable() => break,
                    _ => continue,
                };
                if self.matches_other_platform(requirement, &package).await.unwrap_or(false) {
                    return true;
                }
            }
        }
        false
    }

    /// Returns `true` if a package matches the recorded hashes and is not built for this platform. The second check
    /// stops a source from replacing this platform's package and listing the original under another platform.
    async fn matches_other_platform(&self, requirement: &Requirement, package: &Package) -> Result<bool, InstallError> {
        // Skip the download if the source's archive hashes already rule out a match.
        let both_have_archive_hashes =
            count_archive_hashes(&requirement.recorded) > 0 && count_archive_hashes(&package.required) > 0;
        if both_have_archive_hashes && !matches_recorded_hashes(requirement, &package.required) {
            return Ok(false);
        }

        let address = &requirement.address;
        let scratch = tempfile::tempdir().map_err(InstallError::io(std::env::temp_dir()))?;
        let unpacked = unpacked_path(scratch.path());
        let (hashes, dir) = match &package.content {
            PackageLocation::Folder(dir) => (vec![self.hash_dir(dir.clone()).await?], dir),
            content => {
                let archive = self.fetch_archive(content, scratch.path()).await?;
                (self.hash_archive(address, archive, Some(&unpacked)).await?, &unpacked)
            }
        };

        // Read the platform from the executable itself, rather than trusting the source's label.
        let program = executable::find_required(dir, &address.provider_type, &package.content.describe())?;
        let header = ExecutableHeader::read(&program).map_err(InstallError::io(&program))?;
        let is_native = header.matches(&self.platform.system, &self.platform.architecture);
        Ok(matches_recorded_hashes(requirement, &hashes) && !is_native)
    }

    /// Computes all hashes of an archive, and unpacks it if `dir` is given.
    async fn hash_archive(
        &self,
        address: &ProviderAddress,
        path: PathBuf,
        dir: Option<&Path>,
    ) -> Result<Vec<PackageHash>, InstallError> {
        let provider_type = address.provider_type.clone();
        let dir = dir.map(Path::to_owned);
        let max_bytes = self.configuration.limits.package_bytes;

        run_blocking(move || {
            let mut archive = File::open(&path).map_err(InstallError::io(&path))?;
            let checksum = hash_file(&mut archive).map_err(InstallError::io(&path))?;
            let mut hashes = vec![PackageHash::Archive(checksum)];

            let unpacker = Unpacker { location: &path.display().to_string(), provider_type: &provider_type, max_bytes };
            hashes.extend(unpacker.unpack(&mut archive, dir.as_deref())?.hashes());
            Ok(hashes)
        })
        .await
    }

    fn other_platforms(&self) -> Vec<Platform> {
        PLATFORMS.into_iter().filter_map(Platform::parse).filter(|platform| *platform != self.platform).collect()
    }
}

fn count_archive_hashes(hashes: &[PackageHash]) -> usize {
    hashes.iter().filter(|hash| matches!(hash, PackageHash::Archive(_))).count()
}
