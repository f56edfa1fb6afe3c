//! Resolves a version constraint to a release, its URL and its checksum.

use super::super::version::{MINIMUM, VersionRequest};
use super::client::ReleaseClient;
use super::{GITHUB_API_URL, InstallError, ReleaseSource};
use semver::Version;
use serde::Deserialize;

/// The base URL of Deno's release assets. It has the layout of a mirror and is exempt from the API's rate limit.
const GITHUB_DOWNLOAD_URL: &str = "https://github.com/denoland/deno/releases/download";
/// The file that names a mirror's latest release.
const LATEST_FILE: &str = "release-latest.txt";
/// GitHub's maximum page size.
const PAGE_SIZE: usize = 100;
/// The number of pages to search for a range, which covers all Deno 2 releases.
const MAX_PAGES: usize = 5;

/// A release of Deno for this platform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Release {
    pub(super) version: Version,
    pub(super) archive: String,
    pub(super) checksum: ChecksumSource,
}

/// Where the archive's SHA-256 is published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ChecksumSource {
    /// In the release metadata.
    Known(String),
    /// In a file next to the archive.
    File(String),
}

/// A release in the GitHub API.
#[derive(Debug, Deserialize)]
struct GitHubRelease {
    tag_name: String,
    #[serde(default)]
    draft: bool,
    #[serde(default)]
    prerelease: bool,
    #[serde(default)]
    assets: Vec<GitHubAsset>,
}

#[derive(Debug, Deserialize)]
struct GitHubAsset {
    name: String,
    browser_download_url: String,
    /// The asset's checksum as `sha256:HEX`. Older releases have no digest.
    digest: Option<String>,
}

/// Queries a release source.
pub(super) struct ReleaseResolver<'a> {
    pub(super) client: ReleaseClient<'a>,
    pub(super) source: &'a ReleaseSource,
    /// The target triple in archive names.
    pub(super) target: &'static str,
}

impl ReleaseResolver<'_> {
    /// Selects the release to download.
    pub(super) async fn find(&self, request: &VersionRequest) -> Result<Release, InstallError> {
        match (self.source, request.exact()) {
            (ReleaseSource::Mirror { base }, Some(version)) => Ok(self.mirror_release(base, version)),
            (ReleaseSource::Mirror { base }, None) => self.newest_mirror_release(base, request).await,
            // On github.com, an exact version has a predictable URL, which avoids the rate-limited API.
            (ReleaseSource::GitHub { api, .. }, Some(version)) if api == GITHUB_API_URL => {
                Ok(self.mirror_release(GITHUB_DOWNLOAD_URL, version))
            }
            (ReleaseSource::GitHub { .. }, Some(version)) => {
                let release: GitHubRelease = self.get_json(&format!("tags/v{version}")).await?;
                self.github_release(&release)
            }
            (ReleaseSource::GitHub { .. }, None) => self.newest_github_release(request).await,
        }
    }

    async fn newest_github_release(&self, request: &VersionRequest) -> Result<Release, InstallError> {
        // Try the latest release first, to avoid paging through the release list.
        let latest: GitHubRelease = self.get_json("latest").await?;
        if parse_version_tag(&latest.tag_name).is_some_and(|version| request.accepts(&version)) {
            return self.github_release(&latest);
        }

        let is_candidate = |release: &&GitHubRelease| {
            let version = parse_version_tag(&release.tag_name);
            !release.draft && version.is_some_and(|version| version >= MINIMUM && request.accepts(&version))
        };

        for page in 1..=MAX_PAGES {
            let releases: Vec<GitHubRelease> = self.get_json(&format!("?per_page={PAGE_SIZE}&page={page}")).await?;

            // Prefer any matching stable release to a release candidate.
            let newest = releases
                .iter()
                .filter(is_candidate)
                .max_by_key(|release| (!release.prerelease, parse_version_tag(&release.tag_name)));
            if let Some(newest) = newest {
                return self.github_release(newest);
            }

            // A partial page is the last one.
            if releases.len() < PAGE_SIZE {
                break;
            }
        }

        Err(InstallError::NoSuchRelease { wish: request.to_string() })
    }

    fn github_release(&self, release: &GitHubRelease) -> Result<Release, InstallError> {
        let invalid = |reason: String| InstallError::Unusable { tag: release.tag_name.clone(), reason };
        let find_asset = |name: &str| release.assets.iter().find(|asset| asset.name == name);

        let version =
            parse_version_tag(&release.tag_name).ok_or_else(|| invalid("the tag is not a valid version".to_owned()))?;
        let name = self.archive_name();
        let archive = find_asset(&name).ok_or_else(|| invalid(format!("the asset {name} is missing")))?;

        let digest = archive.digest.as_deref().and_then(|digest| digest.strip_prefix("sha256:"));
        let checksum = if let Some(digest) = digest {
            ChecksumSource::Known(digest.to_ascii_lowercase())
        } else if let Some(file) = find_asset(&format!("{name}.sha256sum")) {
            ChecksumSource::File(file.browser_download_url.clone())
        } else {
            return Err(invalid(format!("no checksum is published for {name}")));
        };

        Ok(Release { version, archive: archive.browser_download_url.clone(), checksum })
    }

    fn mirror_release(&self, base: &str, version: Version) -> Release {
        let archive = format!("{}/v{version}/{}", base.trim_end_matches('/'), self.archive_name());
        Release { version, checksum: ChecksumSource::File(format!("{archive}.sha256sum")), archive }
    }

    /// Returns the mirror's latest release if it matches `request`. A mirror has no index of older releases.
    async fn newest_mirror_release(&self, base: &str, request: &VersionRequest) -> Result<Release, InstallError> {
        let base = base.trim_end_matches('/');
        let mut address = format!("{base}/{LATEST_FILE}");
        let mut response = self.client.get_text(&address, None).await;

        // If the file is missing, try the parent directory: Deno's own server stores the file next to `release`, not
        // inside it. Object stores report a missing file as 403.
        if matches!(response, Err(InstallError::NotThere { .. } | InstallError::Status { status: 403, .. }))
            && let Some(parent) = base.strip_suffix("/release").filter(|parent| !parent.ends_with('/'))
        {
            address = format!("{parent}/{LATEST_FILE}");
            response = self.client.get_text(&address, None).await;
        }

        let tag = response?;
        let newest = parse_version_tag(tag.trim()).ok_or_else(|| InstallError::Answer {
            address,
            reason: "expected a release tag such as v2.1.4".to_owned(),
        })?;

        if request.accepts(&newest) {
            Ok(self.mirror_release(base, newest))
        } else {
            Err(InstallError::NotNewest { wish: request.to_string(), newest })
        }
    }

    fn archive_name(&self) -> String {
        format!("deno-{}.zip", self.target)
    }

    async fn get_json<T: for<'de> Deserialize<'de>>(&self, path: &str) -> Result<T, InstallError> {
        let ReleaseSource::GitHub { api, token } = self.source else {
            return Err(InstallError::NoSuchRelease { wish: path.to_owned() });
        };

        let separator = if path.starts_with('?') { "" } else { "/" };
        let address = format!("{}/repos/denoland/deno/releases{separator}{path}", api.trim_end_matches('/'));

        let text = match self.client.get_text(&address, token.as_deref()).await {
            // Retry without the token, which may have expired or belong to another GitHub server. The releases are
            // public.
            Err(InstallError::Status { status: 401 | 403, .. }) if token.is_some() => {
                self.client.get_text(&address, None).await?
            }
            response => response?,
        };

        serde_json::from_str(&text).map_err(|error| InstallError::Answer { address, reason: error.to_string() })
    }
}

fn parse_version_tag(tag: &str) -> Option<Version> {
    Version::parse(tag.strip_prefix('v').unwrap_or(tag)).ok()
}

/// Extracts the checksum from the output of `sha256sum` (Unix releases) or `Get-FileHash` (Windows releases).
pub(super) fn parse_checksum(text: &str) -> Option<String> {
    const SHA256_HEX_LEN: usize = 64;

    text.split(|character: char| !character.is_ascii_alphanumeric())
        .find(|word| word.len() == SHA256_HEX_LEN && word.bytes().all(|byte| byte.is_ascii_hexdigit()))
        .map(str::to_ascii_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exact_version_needs_no_request() {
        let downloader = denobridge_http::Downloader::system().unwrap();
        let client = ReleaseClient { downloader: &downloader, timeout: std::time::Duration::ZERO };
        let source = ReleaseSource::GitHub { api: GITHUB_API_URL.to_owned(), token: None };
        let resolver = ReleaseResolver { client, source: &source, target: "TARGET" };

        // Without an async runtime, a request would panic before it connects.
        let request = VersionRequest::parse(Some("2.1.4")).unwrap();
        let release = futures::FutureExt::now_or_never(resolver.find(&request)).unwrap().unwrap();

        assert_eq!(release.archive, "https://github.com/denoland/deno/releases/download/v2.1.4/deno-TARGET.zip");
        assert_eq!(release.checksum, ChecksumSource::File(format!("{}.sha256sum", release.archive)));
    }

    #[test]
    fn parses_unix_and_windows_checksums() {
        let checksum = "0123456789abcdef".repeat(4);
        assert_eq!(parse_checksum(&format!("{checksum}  deno-x86_64-unknown-linux-gnu.zip\n")), Some(checksum.clone()));
        let upper = checksum.to_ascii_uppercase();
        assert_eq!(
            parse_checksum(&format!("Algorithm : SHA256\r\nHash      : {upper}\r\nPath      : D:\\a.zip\r\n")),
            Some(checksum)
        );
        assert_eq!(parse_checksum("<html>not found</html>"), None);
    }
}
