//! Registries and mirrors. Each source lists versions and locates packages.

mod discovery;
mod filesystem_mirror;
mod network_mirror;
mod oci_mirror;
mod registry;

use std::path::PathBuf;

use reqwest::Url;
use semver::Version;

use crate::address::ProviderAddress;
use crate::error::InstallError;
use crate::hashes::PackageHash;
use crate::http::OriginTokens;
use crate::platform::Platform;

pub(crate) use discovery::PROVIDERS_SERVICE;
pub(crate) use filesystem_mirror::{FilesystemMirror, provider_dir};
pub(crate) use network_mirror::NetworkMirror;
pub(crate) use oci_mirror::OciMirror;
pub(crate) use registry::Registry;

/// A source of providers.
pub(crate) enum Source {
    Registry(Registry),
    NetworkMirror(NetworkMirror),
    FilesystemMirror(FilesystemMirror),
    OciMirror(OciMirror),
}

/// A version available from a source.
#[derive(Clone, Debug)]
pub(crate) struct ListedVersion {
    pub(crate) version: Version,
    /// The supported plugin protocol versions, or empty if unknown.
    pub(crate) protocols: Vec<String>,
    /// The supported platforms, or empty if unknown.
    pub(crate) platforms: Vec<String>,
}

/// The versions available from a source.
#[derive(Clone, Debug, Default)]
pub(crate) struct VersionListing {
    pub(crate) listed: Vec<ListedVersion>,
    /// Warnings from the source.
    pub(crate) warnings: Vec<String>,
}

/// A provider package for this platform.
#[derive(Clone, Debug)]
pub(crate) struct Package {
    pub(crate) version: Version,
    pub(crate) content: PackageLocation,
    /// The hashes that the source publishes for this package. If there are any, the package must match one.
    pub(crate) required: Vec<PackageHash>,
    /// The known hashes for all platforms.
    pub(crate) hashes: Vec<PackageHash>,
    /// Whether `hashes` is a registry's list of all packages of this version.
    pub(crate) covers_all_platforms: bool,
    pub(crate) warnings: Vec<String>,
}

/// The location of a package's files.
#[derive(Clone, Debug)]
pub(crate) enum PackageLocation {
    /// A remote archive.
    Download { url: Url, access: OriginTokens, retries: Option<u32> },
    /// A local archive.
    Archive(PathBuf),
    /// An unpacked directory outside the provider cache.
    Folder(PathBuf),
}

impl PackageLocation {
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Download { url, .. } => crate::http::display_url(url),
            Self::Archive(path) | Self::Folder(path) => path.display().to_string(),
        }
    }
}

impl Source {
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Registry(registry) => format!("the registry {}", registry.host()),
            Self::NetworkMirror(mirror) => format!("the mirror {}", crate::http::display_url(mirror.url())),
            Self::FilesystemMirror(mirror) => format!("the directory {}", mirror.root().display()),
            Self::OciMirror(mirror) => format!("the OCI repository {}", mirror.repository()),
        }
    }

    /// Returns `true` if the source requires network access.
    pub(crate) fn is_remote(&self) -> bool {
        !matches!(self, Self::FilesystemMirror(_))
    }

    /// Lists a provider's versions. Returns `None` if the source does not have the provider.
    pub(crate) async fn versions(&self, address: &ProviderAddress) -> Result<Option<VersionListing>, InstallError> {
        match self {
            Self::Registry(registry) => registry.versions(address).await,
            Self::NetworkMirror(mirror) => mirror.versions(address).await,
            Self::FilesystemMirror(mirror) => mirror.versions(address),
            Self::OciMirror(mirror) => mirror.versions().await,
        }
    }

    /// Locates a version for this platform. Returns `None` if the source does not have it.
    pub(crate) async fn find_package(
        &self,
        address: &ProviderAddress,
        version: &Version,
        platform: &Platform,
    ) -> Result<Option<Package>, InstallError> {
        match self {
            Self::Registry(registry) => registry.find_package(address, version, platform).await,
            Self::NetworkMirror(mirror) => mirror.find_package(address, version, platform).await,
            Self::FilesystemMirror(mirror) => mirror.find_package(address, version, platform),
            Self::OciMirror(mirror) => mirror.find_package(version, platform).await,
        }
    }
}

fn parse_json<'b, T: serde::Deserialize<'b>>(document: &'b crate::http::Document) -> Result<T, InstallError> {
    serde_json::from_slice(&document.body).map_err(|error| response_error(&document.url, error.to_string()))
}

fn response_error(url: &Url, reason: impl Into<String>) -> InstallError {
    InstallError::Answer { place: crate::http::display_url(url), reason: reason.into() }
}
