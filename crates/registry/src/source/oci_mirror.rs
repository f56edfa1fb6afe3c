//! Provider mirrors in OCI registries.
//!
//! Each version is a tag. The tag refers to an index, the index to one manifest per platform, and the manifest to the
//! provider's archive: <https://opentofu.org/docs/cli/oci_registries/provider-mirror/>

mod client;
mod header;
mod manifest;

use std::sync::Arc;

use semver::Version;
use serde::Deserialize;

use super::{ListedVersion, Package, PackageLocation, VersionListing, parse_json, response_error};
use crate::cli_config::{CliConfig, Repository};
use crate::environment::Environment;
use crate::error::InstallError;
use crate::hashes::PackageHash;
use crate::http::{Document, HttpClient};
use crate::platform::Platform;
use crate::version::parse_version;
use client::Client;
use manifest::{Manifest, check_digest};

/// The maximum number of tag list pages to fetch, in case a registry paginates forever.
const MAX_PAGES: usize = 1000;

/// The OCI repository of one provider. Like a network mirror, it is trusted, and authenticated only by TLS.
pub(crate) struct OciMirror {
    client: Client,
}

#[derive(Deserialize)]
struct TagList {
    tags: Option<Vec<String>>,
}

impl OciMirror {
    pub(crate) fn new(
        repository: Repository,
        http: HttpClient,
        configuration: &Arc<CliConfig>,
        environment: &Environment,
    ) -> Self {
        Self { client: Client::new(repository, http, Arc::clone(configuration), environment.clone()) }
    }

    pub(super) fn repository(&self) -> &Repository {
        &self.client.repository
    }

    pub(super) async fn versions(&self) -> Result<Option<VersionListing>, InstallError> {
        let mut url = self.client.url("tags/list")?;
        let mut listed = Vec::new();

        for _ in 0..MAX_PAGES {
            let Some(page) = self.client.get(&url, None).await? else { return Ok(None) };
            let list: TagList = parse_json(&page)?;
            for tag in list.tags.into_iter().flatten() {
                // A tag cannot contain `+`, so `_` precedes the build metadata.
                if let Ok(version) = parse_version(&tag.replace('_', "+")) {
                    listed.push(ListedVersion { version, protocols: Vec::new(), platforms: Vec::new() });
                }
            }

            let Some(next) = header_value(&page, "link").and_then(header::parse_next_link) else {
                return Ok(Some(VersionListing { listed, warnings: Vec::new() }));
            };
            url = page
                .url
                .join(next)
                .map_err(|error| response_error(&page.url, format!("invalid Link header: {error}")))?;
        }

        Err(response_error(&url, format!("the tag list has more than {MAX_PAGES} pages")))
    }

    pub(super) async fn find_package(
        &self,
        version: &Version,
        platform: &Platform,
    ) -> Result<Option<Package>, InstallError> {
        // Find the platform's manifest in the version's index.
        let tag = version.to_string().replace('+', "_");
        let url = self.client.url(&format!("manifests/{tag}"))?;
        let Some(index) = self.client.get(&url, Some(manifest::ACCEPT)).await? else { return Ok(None) };
        if let Some(digest) = header_value(&index, "docker-content-digest") {
            check_digest(digest, &index.body).map_err(|reason| response_error(&url, reason))?;
        }

        let digest =
            parse_json::<Manifest>(&index)?.platform_digest(platform).map_err(|reason| response_error(&url, reason))?;
        let Some(digest) = digest else { return Ok(None) };

        // Find the archive in the platform's manifest.
        let url = self.client.url(&format!("manifests/{digest}"))?;
        let Some(manifest) = self.client.get(&url, Some(manifest::ACCEPT)).await? else {
            let reason = format!("the manifest for {platform} is listed in the index but does not exist");
            return Err(response_error(&url, reason));
        };
        check_digest(&digest, &manifest.body).map_err(|reason| response_error(&url, reason))?;

        let checksum =
            parse_json::<Manifest>(&manifest)?.archive_checksum().map_err(|reason| response_error(&url, reason))?;

        // A blob is addressed by its SHA-256 digest, which is also the archive's `zh:` hash.
        let url = self.client.url(&format!("blobs/sha256:{checksum}"))?;
        Ok(Some(Package {
            version: version.clone(),
            content: PackageLocation::Download { url, access: self.client.credentials().await, retries: None },
            required: vec![PackageHash::Archive(checksum)],
            hashes: vec![PackageHash::Archive(checksum)],
            covers_all_platforms: false,
            warnings: Vec::new(),
        }))
    }
}

fn header_value<'d>(document: &'d Document, name: &str) -> Option<&'d str> {
    document.headers.get(name)?.to_str().ok()
}
