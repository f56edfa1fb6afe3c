//! The provider network mirror protocol.
//!
//! <https://opentofu.org/docs/internals/provider-network-mirror-protocol/>

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::url::redact_url;
use reqwest::Url;
use semver::Version;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::discovery::token_for_url;
use super::{ListedVersion, Package, PackageLocation, VersionListing, parse_json, response_error};
use crate::address::ProviderAddress;
use crate::cli_config::CliConfig;
use crate::error::InstallError;
use crate::hashes::parse_known_hashes;
use crate::http::{Document, HttpClient, OriginTokens};
use crate::platform::Platform;
use crate::version::parse_version;

/// A network mirror. It is trusted, and authenticated only by TLS.
pub(crate) struct NetworkMirror {
    url: Url,
    http: HttpClient,
    configuration: Arc<CliConfig>,
    retries: Option<u32>,
    trusts_all_hashes: bool,
}

#[derive(Deserialize)]
struct VersionIndex {
    versions: BTreeMap<String, IgnoredAny>,
}

#[derive(Deserialize)]
struct ArchiveIndex {
    archives: BTreeMap<String, ArchiveEntry>,
}

#[derive(Deserialize)]
struct ArchiveEntry {
    url: String,
    hashes: Option<Vec<String>>,
}

impl NetworkMirror {
    pub(crate) fn new(
        url: Url,
        http: HttpClient,
        configuration: &Arc<CliConfig>,
        retries: Option<u32>,
        trusts_all_hashes: bool,
    ) -> Self {
        Self { url, http, configuration: Arc::clone(configuration), retries, trusts_all_hashes }
    }

    pub(crate) fn url(&self) -> &Url {
        &self.url
    }

    async fn credentials(&self) -> Result<OriginTokens, InstallError> {
        let token = token_for_url(&self.url, &self.configuration).await?;

        let mut access = OriginTokens::default();
        access.grant(&self.url, token.as_ref());
        Ok(access)
    }

    async fn fetch_document(&self, address: &ProviderAddress, name: &str) -> Result<Option<Document>, InstallError> {
        let path = format!("./{address}/{name}");
        let url = self.url.join(&path).map_err(|error| response_error(&self.url, error.to_string()))?;
        let credentials = self.credentials().await?;

        match self.http.get_json(&url, &credentials).await {
            Ok(document) => Ok(Some(document)),
            Err(error) if error.status() == Some(404) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    pub(super) async fn versions(&self, address: &ProviderAddress) -> Result<Option<VersionListing>, InstallError> {
        let Some(document) = self.fetch_document(address, "index.json").await? else { return Ok(None) };
        let index: VersionIndex = parse_json(&document)?;

        let listed = index
            .versions
            .keys()
            .filter_map(|version| parse_version(version).ok())
            .map(|version| ListedVersion { version, protocols: Vec::new(), platforms: Vec::new() })
            .collect();
        Ok(Some(VersionListing { listed, warnings: Vec::new() }))
    }

    pub(super) async fn find_package(
        &self,
        address: &ProviderAddress,
        version: &Version,
        platform: &Platform,
    ) -> Result<Option<Package>, InstallError> {
        let Some(document) = self.fetch_document(address, &format!("{version}.json")).await? else { return Ok(None) };
        let index: ArchiveIndex = parse_json(&document)?;
        let Some(archive) = index.archives.get(&platform.to_string()) else { return Ok(None) };

        let url = match document.url.join(&archive.url) {
            Ok(url) if matches!(url.scheme(), "http" | "https") => url,
            _ => {
                let reason = format!("invalid archive URL {:?}", redact_url(&archive.url));
                return Err(response_error(&document.url, reason));
            }
        };

        // A mirror may omit hashes. If it lists any, at least one must be in a scheme that can be verified.
        let required = parse_known_hashes(archive.hashes.iter().flatten());
        if required.is_empty() && archive.hashes.as_ref().is_some_and(|hashes| !hashes.is_empty()) {
            return Err(response_error(&document.url, "the package has no supported hash; expected zh: or h1:"));
        }

        // This download cannot verify the hashes of other platforms, so only include them with `trust_all_hashes`.
        let hashes = if self.trusts_all_hashes {
            parse_known_hashes(index.archives.values().flat_map(|archive| archive.hashes.iter().flatten()))
        } else {
            required.clone()
        };

        let content = PackageLocation::Download { url, access: self.credentials().await?, retries: self.retries };
        Ok(Some(Package {
            version: version.clone(),
            content,
            required,
            hashes,
            covers_all_platforms: false,
            warnings: Vec::new(),
        }))
    }
}
