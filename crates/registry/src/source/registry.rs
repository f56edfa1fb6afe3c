//! The provider registry protocol.
//!
//! <https://opentofu.org/docs/internals/provider-registry-protocol/>

use std::sync::Arc;
use std::time::SystemTime;

use denobridge_core::url::redact_url;
use reqwest::Url;
use semver::Version;
use serde::Deserialize;
use tokio::sync::OnceCell;

use super::discovery::{RegistryEndpoint, discover};
use super::{ListedVersion, Package, PackageLocation, VersionListing, parse_json, response_error};
use crate::address::ProviderAddress;
use crate::cli_config::CliConfig;
use crate::error::InstallError;
use crate::hashes::{Checksum, PackageHash, parse_known_hashes};
use crate::http::{Document, HttpClient};
use crate::platform::Platform;
use crate::verification::{ArchiveMetadata, SignaturePolicy, verify};
use crate::version::parse_version;

/// The registry of a host.
pub(crate) struct Registry {
    host: String,
    http: HttpClient,
    configuration: Arc<CliConfig>,
    policy: SignaturePolicy,
    retries: Option<u32>,
    service: OnceCell<RegistryEndpoint>,
}

#[derive(Deserialize)]
struct VersionList {
    versions: Option<Vec<VersionEntry>>,
    warnings: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct VersionEntry {
    version: String,
    protocols: Option<Vec<String>>,
    platforms: Option<Vec<PlatformEntry>>,
}

#[derive(Deserialize)]
struct PlatformEntry {
    os: String,
    arch: String,
}

#[derive(Deserialize)]
struct PackageMetadata {
    protocols: Option<Vec<String>>,
    os: String,
    arch: String,
    filename: String,
    download_url: String,
    shasum: String,
    shasums_url: String,
    shasums_signature_url: Option<String>,
    signing_keys: Option<SigningKeys>,
    /// The package hashes for all platforms, including `h1:` hashes. This field is specific to OpenTofu's registry.
    packages: Option<std::collections::BTreeMap<String, PackageEntry>>,
}

#[derive(Deserialize)]
struct SigningKeys {
    gpg_public_keys: Option<Vec<SigningKey>>,
}

#[derive(Deserialize)]
struct SigningKey {
    ascii_armor: String,
}

#[derive(Deserialize)]
struct PackageEntry {
    hashes: Option<Vec<String>>,
}

impl Registry {
    pub(crate) fn new(
        host: &str,
        http: HttpClient,
        configuration: Arc<CliConfig>,
        policy: SignaturePolicy,
        retries: Option<u32>,
    ) -> Self {
        Self { host: host.to_owned(), http, configuration, policy, retries, service: OnceCell::new() }
    }

    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    async fn endpoint(&self) -> Result<&RegistryEndpoint, InstallError> {
        self.service.get_or_try_init(|| discover(&self.http, &self.configuration, &self.host)).await
    }

    /// Fetches a path relative to the registry URL. Returns `None` for 404.
    async fn fetch_document(&self, path: &str) -> Result<Option<Document>, InstallError> {
        let service = self.endpoint().await?;
        let url = service.url.join(path).map_err(|error| response_error(&service.url, error.to_string()))?;

        match self.http.get(&url, &service.access).await {
            Ok(document) => Ok(Some(document)),
            Err(error) if error.status() == Some(404) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    pub(super) async fn versions(&self, address: &ProviderAddress) -> Result<Option<VersionListing>, InstallError> {
        let path = format!("{}/{}/versions", address.namespace, address.provider_type);
        let Some(document) = self.fetch_document(&path).await? else { return Ok(None) };
        let list: VersionList = parse_json(&document)?;

        let mut listed = Vec::new();
        for entry in list.versions.unwrap_or_default() {
            // Skip invalid versions instead of failing.
            let Ok(version) = parse_version(&entry.version) else { continue };
            let platforms = entry
                .platforms
                .into_iter()
                .flatten()
                .map(|PlatformEntry { os, arch }| format!("{os}_{arch}"))
                .collect();
            listed.push(ListedVersion { version, protocols: entry.protocols.unwrap_or_default(), platforms });
        }

        Ok(Some(VersionListing { listed, warnings: list.warnings.unwrap_or_default() }))
    }

    pub(super) async fn find_package(
        &self,
        address: &ProviderAddress,
        version: &Version,
        platform: &Platform,
    ) -> Result<Option<Package>, InstallError> {
        let ProviderAddress { namespace, provider_type, .. } = address;
        let Platform { system, architecture } = platform;
        let path = format!("{namespace}/{provider_type}/{version}/download/{system}/{architecture}");
        let Some(document) = self.fetch_document(&path).await? else { return Ok(None) };

        let metadata: PackageMetadata = parse_json(&document)?;
        if metadata.os != *system || metadata.arch != *architecture {
            let reason = format!("expected platform {platform}, found {}_{}", metadata.os, metadata.arch);
            return Err(response_error(&document.url, reason));
        }

        self.check_protocol(address, version, &metadata).await?;
        self.verify_package(address, version, platform, &metadata, &document.url).await.map(Some)
    }

    /// Requires protocol 5 or 6, if the registry lists protocols.
    async fn check_protocol(
        &self,
        address: &ProviderAddress,
        version: &Version,
        metadata: &PackageMetadata,
    ) -> Result<(), InstallError> {
        let protocols = metadata.protocols.clone().unwrap_or_default();
        if protocols.is_empty() || protocols.iter().any(|protocol| is_supported_protocol(protocol)) {
            return Ok(());
        }

        // Suggest the newest version that uses a supported protocol.
        let versions = self.versions(address).await?.unwrap_or_default();
        let closest = versions
            .listed
            .into_iter()
            .filter(|entry| entry.protocols.iter().any(|protocol| is_supported_protocol(protocol)))
            .map(|entry| entry.version)
            .max();

        Err(InstallError::Protocol { address: address.clone(), version: version.clone(), protocols, closest })
    }

    /// Verifies the registry's metadata and returns the package.
    async fn verify_package(
        &self,
        address: &ProviderAddress,
        version: &Version,
        platform: &Platform,
        metadata: &PackageMetadata,
        request_url: &Url,
    ) -> Result<Package, InstallError> {
        let access = &self.endpoint().await?.access;
        let resolve_url = |text: &str, field| match request_url.join(text) {
            Ok(url) if !text.is_empty() && matches!(url.scheme(), "http" | "https") => Ok(url),
            _ => Err(response_error(request_url, format!("`{field}` is not a valid URL: {:?}", redact_url(text)))),
        };

        let archive_url = resolve_url(&metadata.download_url, "download_url")?;
        let Some(checksum) = Checksum::parse(&metadata.shasum) else {
            let reason = format!("`shasum` is not a SHA-256 checksum: {:?}", metadata.shasum);
            return Err(response_error(request_url, reason));
        };

        // Download the checksum file and, if the registry publishes any keys, its signature.
        let checksums_url = resolve_url(&metadata.shasums_url, "shasums_url")?;
        let checksums = self.http.get(&checksums_url, access).await?.body;

        let keys: Vec<String> = metadata
            .signing_keys
            .iter()
            .flat_map(|keys| &keys.gpg_public_keys)
            .flatten()
            .map(|key| key.ascii_armor.clone())
            .collect();
        let signature = if keys.is_empty() {
            Vec::new()
        } else {
            let signature_url =
                resolve_url(metadata.shasums_signature_url.as_deref().unwrap_or_default(), "shasums_signature_url")?;
            self.http.get(&signature_url, access).await?.body
        };

        let archive = ArchiveMetadata {
            address,
            filename: &metadata.filename,
            checksum,
            list: &checksums,
            signature: &signature,
            keys: &keys,
        };
        let verified = verify(&archive, self.policy, SystemTime::now()).map_err(|reason| InstallError::Unverified {
            address: address.clone(),
            version: version.clone(),
            place: format!("the registry {}", self.host),
            reason,
        })?;

        // OpenTofu's registry lists additional hashes per platform. Those for this platform must include the verified
        // one.
        let archive_hash = PackageHash::Archive(checksum);
        let mut hashes = verified.hashes;
        for (platform_name, package) in metadata.packages.iter().flatten() {
            let package_hashes = parse_known_hashes(package.hashes.iter().flatten());
            if *platform_name == platform.to_string()
                && !package_hashes.is_empty()
                && !package_hashes.contains(&archive_hash)
            {
                let reason = format!(
                    "the package checksum {checksum} (`shasum`) is missing from the hashes listed for {platform}"
                );
                return Err(response_error(request_url, reason));
            }
            hashes.extend(package_hashes);
        }

        Ok(Package {
            version: version.clone(),
            content: PackageLocation::Download { url: archive_url, access: access.clone(), retries: self.retries },
            required: vec![archive_hash],
            hashes,
            covers_all_platforms: true,
            warnings: verified.warnings,
        })
    }
}

/// Returns `true` if a plugin protocol version is supported.
fn is_supported_protocol(protocol: &str) -> bool {
    matches!(protocol.split('.').next(), Some("5" | "6"))
}
