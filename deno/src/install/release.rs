//! Resolves a version constraint to a release, its URL and its checksum.

use super::super::version::{MINIMUM, VersionWish};
use super::client::Client;
use super::{InstallError, Source};
use semver::Version;
use serde::Deserialize;

/// GitHub's maximum page size.
const PAGE: usize = 100;
/// The number of pages to search for a range, which covers all Deno 2 releases.
const PAGES: usize = 5;

/// A release of Deno for this platform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Release {
    pub(super) version: Version,
    pub(super) archive: String,
    pub(super) checksum: Checksum,
}

/// Where the archive's SHA-256 is published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Checksum {
    /// In the release metadata.
    Known(String),
    /// In a file next to the archive.
    File(String),
}

/// A release in the GitHub API.
#[derive(Debug, Deserialize)]
struct Described {
    tag_name: String,
    #[serde(default)]
    draft: bool,
    #[serde(default)]
    prerelease: bool,
    #[serde(default)]
    assets: Vec<Asset>,
}

#[derive(Debug, Deserialize)]
struct Asset {
    name: String,
    browser_download_url: String,
    /// `sha256:HEX`. Older releases have no digest.
    digest: Option<String>,
}

/// Queries a release source.
pub(super) struct Releases<'a> {
    pub(super) client: Client<'a>,
    pub(super) source: &'a Source,
    /// The target in archive names.
    pub(super) target: &'static str,
}

impl Releases<'_> {
    /// Selects the release to download.
    pub(super) async fn find(&self, wish: &VersionWish) -> Result<Release, InstallError> {
        match (self.source, wish.exact()) {
            (Source::Mirror { base }, Some(version)) => Ok(self.mirrored(base, version)),
            (Source::Mirror { base }, None) => self.newest_mirrored(base, wish).await,
            (Source::GitHub { .. }, Some(version)) => {
                let described: Described = self.ask(&format!("tags/v{version}")).await?;
                self.described(&described)
            }
            (Source::GitHub { .. }, None) => self.newest_described(wish).await,
        }
    }

    async fn newest_described(&self, wish: &VersionWish) -> Result<Release, InstallError> {
        let latest: Described = self.ask("latest").await?;
        if version_of_tag(&latest.tag_name).is_some_and(|version| wish.accepts(&version)) {
            return self.described(&latest);
        }
        for page in 1..=PAGES {
            let releases: Vec<Described> = self.ask(&format!("?per_page={PAGE}&page={page}")).await?;
            let fits = |release: &&Described| {
                let version = version_of_tag(&release.tag_name);
                !release.draft && version.is_some_and(|version| version >= MINIMUM && wish.accepts(&version))
            };
            // Prefer any matching stable release to a release candidate.
            let newest = releases
                .iter()
                .filter(fits)
                .max_by_key(|release| (!release.prerelease, version_of_tag(&release.tag_name)));
            if let Some(newest) = newest {
                return self.described(newest);
            }
            if releases.len() < PAGE {
                break;
            }
        }
        Err(InstallError::NoSuchRelease { wish: wish.to_string() })
    }

    fn described(&self, release: &Described) -> Result<Release, InstallError> {
        let unusable = |reason: String| InstallError::Unusable { tag: release.tag_name.clone(), reason };
        let version =
            version_of_tag(&release.tag_name).ok_or_else(|| unusable("the tag is not a valid version".to_owned()))?;
        let asset = |name: &str| release.assets.iter().find(|asset| asset.name == name);
        let name = self.archive();
        let archive = asset(&name).ok_or_else(|| unusable(format!("the asset {name} is missing")))?;
        let digest = archive.digest.as_deref().and_then(|digest| digest.strip_prefix("sha256:"));
        let checksum = match (digest, asset(&format!("{name}.sha256sum"))) {
            (Some(digest), _) => Checksum::Known(digest.to_ascii_lowercase()),
            (None, Some(file)) => Checksum::File(file.browser_download_url.clone()),
            (None, None) => return Err(unusable(format!("no checksum is published for {name}"))),
        };
        Ok(Release { version, archive: archive.browser_download_url.clone(), checksum })
    }

    fn mirrored(&self, base: &str, version: Version) -> Release {
        let archive = format!("{}/v{version}/{}", base.trim_end_matches('/'), self.archive());
        Release { version, checksum: Checksum::File(format!("{archive}.sha256sum")), archive }
    }

    /// A mirror has no index, so only its latest release is known.
    async fn newest_mirrored(&self, base: &str, wish: &VersionWish) -> Result<Release, InstallError> {
        let address = format!("{}/release-latest.txt", base.trim_end_matches('/'));
        let tag = self.client.text(&address, None).await?;
        let newest = version_of_tag(tag.trim()).ok_or_else(|| InstallError::Answer {
            address,
            reason: "expected a release tag such as v2.1.4".to_owned(),
        })?;
        if wish.accepts(&newest) {
            Ok(self.mirrored(base, newest))
        } else {
            Err(InstallError::NotNewest { wish: wish.to_string(), newest })
        }
    }

    fn archive(&self) -> String {
        format!("deno-{}.zip", self.target)
    }

    async fn ask<T: for<'de> Deserialize<'de>>(&self, what: &str) -> Result<T, InstallError> {
        let Source::GitHub { api, token } = self.source else {
            return Err(InstallError::NoSuchRelease { wish: what.to_owned() });
        };
        let separator = if what.starts_with('?') { "" } else { "/" };
        let address = format!("{}/repos/denoland/deno/releases{separator}{what}", api.trim_end_matches('/'));
        let text = self.client.text(&address, token.as_deref()).await?;
        serde_json::from_str(&text).map_err(|error| InstallError::Answer { address, reason: error.to_string() })
    }
}

fn version_of_tag(tag: &str) -> Option<Version> {
    Version::parse(tag.strip_prefix('v').unwrap_or(tag)).ok()
}

/// Extracts the checksum from the output of `sha256sum` (Unix releases) or `Get-FileHash` (Windows releases).
pub(super) fn sum_in(text: &str) -> Option<String> {
    text.split(|character: char| !character.is_ascii_alphanumeric())
        .find(|word| word.len() == 64 && word.bytes().all(|byte| byte.is_ascii_hexdigit()))
        .map(str::to_ascii_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_unix_and_windows_checksums() {
        let sum = "0123456789abcdef".repeat(4);
        assert_eq!(sum_in(&format!("{sum}  deno-x86_64-unknown-linux-gnu.zip\n")), Some(sum.clone()));
        let upper = sum.to_ascii_uppercase();
        assert_eq!(
            sum_in(&format!("Algorithm : SHA256\r\nHash      : {upper}\r\nPath      : D:\\a.zip\r\n")),
            Some(sum)
        );
        assert_eq!(sum_in("<html>not found</html>"), None);
    }
}
