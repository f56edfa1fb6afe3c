//! Filesystem mirrors, in both of Terraform's layouts.
//!
//! ```text
//! FOLDER/HOST/NAMESPACE/TYPE/VERSION/SYSTEM_ARCHITECTURE/                              unpacked
//! FOLDER/HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_SYSTEM_ARCHITECTURE.zip   packed
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use semver::Version;

use super::{ListedVersion, Package, PackageLocation, VersionListing};
use crate::address::ProviderAddress;
use crate::error::InstallError;
use crate::platform::Platform;
use crate::version::parse_version;

/// A filesystem mirror. Its content is trusted.
pub(crate) struct FilesystemMirror {
    dir: PathBuf,
    must_exist: bool,
}

/// Returns the folder that contains a provider's versions.
pub(crate) fn provider_dir(dir: &Path, address: &ProviderAddress) -> PathBuf {
    // Terraform includes the port in the folder name on every platform, although Windows reserves the colon.
    dir.join(&address.hostname).join(&address.namespace).join(&address.provider_type)
}

/// The package of one provider version for one platform.
struct MirrorPackage {
    version: Version,
    platform: Platform,
    content: PackageLocation,
}

impl FilesystemMirror {
    /// Returns an explicitly configured mirror, which must exist.
    pub(crate) fn configured(dir: PathBuf) -> Self {
        Self { dir, must_exist: true }
    }

    /// Returns an implied mirror, which may be absent.
    pub(crate) fn implied(dir: PathBuf) -> Self {
        Self { dir, must_exist: false }
    }

    pub(crate) fn root(&self) -> &Path {
        &self.dir
    }

    /// Returns `true` if the mirror has any version of the provider, for any platform.
    pub(crate) fn contains(&self, address: &ProviderAddress) -> bool {
        self.list_packages(address).is_ok_and(|packages| !packages.is_empty())
    }

    pub(super) fn versions(&self, address: &ProviderAddress) -> Result<Option<VersionListing>, InstallError> {
        let packages = self.list_packages(address)?;
        if packages.is_empty() {
            return Ok(None);
        }

        let mut listed: Vec<ListedVersion> = Vec::new();
        for MirrorPackage { version, platform, .. } in packages {
            let platform = platform.to_string();
            if let Some(entry) = listed.iter_mut().find(|entry| entry.version == version) {
                if !entry.platforms.contains(&platform) {
                    entry.platforms.push(platform);
                }
            } else {
                listed.push(ListedVersion { version, protocols: Vec::new(), platforms: vec![platform] });
            }
        }

        Ok(Some(VersionListing { listed, warnings: Vec::new() }))
    }

    /// Lists a provider's versions for a platform, ignoring read errors.
    pub(crate) fn versions_for_platform(&self, address: &ProviderAddress, platform: &Platform) -> Option<Vec<Version>> {
        let packages = self.list_packages(address).ok()?;
        let versions = packages
            .into_iter()
            .filter(|package| package.platform == *platform)
            .map(|package| package.version)
            .collect();
        Some(versions)
    }

    pub(crate) fn find_package(
        &self,
        address: &ProviderAddress,
        version: &Version,
        platform: &Platform,
    ) -> Result<Option<Package>, InstallError> {
        let package = self
            .list_packages(address)?
            .into_iter()
            .find(|package| package.version == *version && package.platform == *platform);

        Ok(package.map(|package| Package {
            version: package.version,
            content: package.content,
            required: Vec::new(),
            hashes: Vec::new(),
            covers_all_platforms: false,
            warnings: Vec::new(),
        }))
    }

    /// Lists a provider's packages, archives first, because they can be checked against signed checksums.
    fn list_packages(&self, address: &ProviderAddress) -> Result<Vec<MirrorPackage>, InstallError> {
        if self.must_exist && !self.dir.is_dir() {
            let error = io::Error::new(io::ErrorKind::NotFound, "the `filesystem_mirror` path is not a directory");
            return Err(InstallError::io(&self.dir)(error));
        }

        let mut archives = Vec::new();
        let mut dirs = Vec::new();
        for path in read_dir_sorted(&provider_dir(&self.dir, address))? {
            if path.is_dir() {
                dirs.extend(unpacked_packages(&path)?);
            } else if let Some(package) = parse_archive_path(&path, &address.provider_type) {
                archives.push(package);
            }
        }

        archives.extend(dirs);
        Ok(archives)
    }
}

/// Lists a folder in name order. A missing folder is empty.
fn read_dir_sorted(dir: &Path) -> Result<Vec<PathBuf>, InstallError> {
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        Err(error) => return Err(InstallError::io(dir)(error)),
    };

    let mut paths = Vec::new();
    for entry in entries {
        let entry = entry.map_err(InstallError::io(dir))?;
        paths.push(entry.path());
    }

    paths.sort();
    Ok(paths)
}

fn file_name(path: &Path) -> Option<&str> {
    path.file_name()?.to_str()
}

fn unpacked_packages(version_dir: &Path) -> Result<Vec<MirrorPackage>, InstallError> {
    let Some(version) = file_name(version_dir).and_then(|name| parse_version(name).ok()) else {
        return Ok(Vec::new());
    };

    let mut packages = Vec::new();
    for path in read_dir_sorted(version_dir)? {
        if let Some(platform) = file_name(&path).and_then(Platform::parse)
            && path.is_dir()
        {
            packages.push(MirrorPackage { version: version.clone(), platform, content: PackageLocation::Folder(path) });
        }
    }
    Ok(packages)
}

fn parse_archive_path(path: &Path, provider_type: &str) -> Option<MirrorPackage> {
    let name = file_name(path)?.to_lowercase();
    let inner = name.strip_prefix(&format!("terraform-provider-{provider_type}_"))?.strip_suffix(".zip")?;
    let (version, platform) = inner.split_once('_')?;

    Some(MirrorPackage {
        version: parse_version(version).ok()?,
        platform: Platform::parse(platform)?,
        content: PackageLocation::Archive(path.to_owned()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_both_layouts_and_ignores_others() {
        let dir = tempfile::tempdir().unwrap();
        let below = |path: &str| dir.path().join("registry.opentofu.org/a/b").join(path);
        for path in ["1.0.0/linux_amd64", "1.0.0/darwin_arm64", "1.1.0/linux", "x/linux_amd64"] {
            fs::create_dir_all(below(path)).unwrap();
        }
        for path in [
            "terraform-provider-b_1.0.0_linux_amd64.zip",
            "Terraform-Provider-b_2.0.0_linux_amd64.ZIP",
            "b_3.0.0_linux_amd64.zip",
        ] {
            fs::write(below(path), "").unwrap();
        }
        let mirror = FilesystemMirror::configured(dir.path().to_owned());
        let address = ProviderAddress::parse("a/b").unwrap();
        let listed = mirror.versions(&address).unwrap().unwrap().listed;
        let mut listed: Vec<_> =
            listed.iter().map(|listed| format!("{} {}", listed.version, listed.platforms.join(" "))).collect();
        listed.sort();
        assert_eq!(listed, ["1.0.0 linux_amd64 darwin_arm64", "2.0.0 linux_amd64"]);
        let platform = Platform::parse("linux_amd64").unwrap();
        let package = mirror.find_package(&address, &Version::new(1, 0, 0), &platform).unwrap().unwrap();
        assert!(matches!(package.content, PackageLocation::Archive(_)), "an archive is preferred");
        assert!(mirror.find_package(&address, &Version::new(9, 0, 0), &platform).unwrap().is_none());
        assert!(mirror.versions(&ProviderAddress::parse("a/c").unwrap()).unwrap().is_none());
    }

    #[test]
    fn configured_dir_must_exist() {
        let address = ProviderAddress::parse("a/b").unwrap();
        assert!(FilesystemMirror::implied("/none".into()).versions(&address).unwrap().is_none());
        let error = FilesystemMirror::configured("/none".into()).versions(&address).unwrap_err();
        assert_eq!(error.to_string(), "/none: the `filesystem_mirror` path is not a directory");
    }
}
