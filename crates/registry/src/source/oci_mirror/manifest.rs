//! The OCI indexes and manifests that describe a provider.

use serde::Deserialize;
use sha2::{Digest as _, Sha256, Sha384, Sha512};

use crate::hashes::Checksum;
use crate::platform::Platform;

/// The `Accept` header for manifest requests. A registry only serves manifests whose media type is listed here.
pub(super) const ACCEPT: &str = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json";

const INDEX_MEDIA_TYPE: &str = "application/vnd.oci.image.index.v1+json";
const MANIFEST_MEDIA_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";
const PROVIDER_ARTIFACT_TYPE: &str = "application/vnd.opentofu.provider";
const TARGET_ARTIFACT_TYPE: &str = "application/vnd.opentofu.provider-target";
const ARCHIVE_MEDIA_TYPE: &str = "archive/zip";

/// An index, which has `manifests`, or an image manifest, which has `layers`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Manifest {
    media_type: String,
    artifact_type: String,
    manifests: Vec<Descriptor>,
    layers: Vec<Descriptor>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Descriptor {
    media_type: String,
    artifact_type: String,
    digest: String,
    platform: Option<OciPlatform>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OciPlatform {
    os: String,
    architecture: String,
    #[serde(rename = "os.version")]
    os_version: String,
}

impl Manifest {
    /// Returns the digest of a platform's manifest in this index, or `None` if the index lists only other platforms.
    pub(super) fn platform_digest(self, platform: &Platform) -> Result<Option<String>, String> {
        self.check_types(INDEX_MEDIA_TYPE, PROVIDER_ARTIFACT_TYPE)?;

        let packages: Vec<_> =
            self.manifests.into_iter().filter(|manifest| manifest.artifact_type == TARGET_ARTIFACT_TYPE).collect();
        if packages.is_empty() {
            return Err(format!("the index lists no manifest with artifactType {TARGET_ARTIFACT_TYPE:?}"));
        }

        let mut digests = Vec::new();
        for package in packages {
            let target = package.platform.ok_or("the index lists a provider manifest without a platform")?;
            if target.os == platform.system
                && target.architecture == platform.architecture
                && target.os_version.is_empty()
            {
                digests.push(package.digest);
            }
        }

        if digests.len() > 1 {
            return Err(format!("the index lists more than one manifest for {platform}"));
        }
        let Some(digest) = digests.pop() else { return Ok(None) };

        // The digest is interpolated into a URL, so reject characters that could change the URL's path.
        if !digest.chars().all(|c| c.is_ascii_alphanumeric() || c == ':') {
            return Err(format!("invalid digest {digest:?}"));
        }
        Ok(Some(digest))
    }

    /// Returns the checksum of the provider's archive in this image manifest.
    pub(super) fn archive_checksum(self) -> Result<Checksum, String> {
        self.check_types(MANIFEST_MEDIA_TYPE, TARGET_ARTIFACT_TYPE)?;

        let archives: Vec<_> = self.layers.iter().filter(|layer| layer.media_type == ARCHIVE_MEDIA_TYPE).collect();
        let [Descriptor { digest, .. }] = archives.as_slice() else {
            return Err(format!("expected one layer with mediaType {ARCHIVE_MEDIA_TYPE:?}, found {}", archives.len()));
        };

        digest
            .strip_prefix("sha256:")
            .and_then(Checksum::parse)
            .ok_or_else(|| format!("expected a sha256 digest for the archive, found {digest:?}"))
    }

    fn check_types(&self, media_type: &str, artifact_type: &str) -> Result<(), String> {
        if self.media_type != media_type {
            return Err(format!("expected mediaType {media_type:?}, found {:?}", self.media_type));
        }
        if self.artifact_type != artifact_type {
            return Err(format!("expected artifactType {artifact_type:?}, found {:?}", self.artifact_type));
        }
        Ok(())
    }
}

/// Verifies content against a digest of the form `ALGORITHM:HEX`.
pub(super) fn check_digest(digest: &str, content: &[u8]) -> Result<(), String> {
    let (expected, actual) = match digest.split_once(':') {
        Some(("sha256", expected)) => (expected, hex::encode(Sha256::digest(content))),
        Some(("sha384", expected)) => (expected, hex::encode(Sha384::digest(content))),
        Some(("sha512", expected)) => (expected, hex::encode(Sha512::digest(content))),
        _ => return Err(format!("unsupported digest {digest:?}")),
    };

    if actual != expected {
        return Err(format!("the content does not match its digest {digest}"));
    }
    Ok(())
}
