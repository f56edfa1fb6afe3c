//! Finds, downloads, verifies and atomically installs one release.

use super::super::version::VersionRequest;
use super::cache::{Cache, ClaimOutcome, VersionGuard};
use super::client::ReleaseClient;
use super::platform::{self, executable_name};
use super::release::{ChecksumSource, Release, ReleaseResolver, parse_checksum};
use super::{InstallError, ReleaseSource};
use denobridge_http::{Downloader, progress};
use digest_io::IoWrapper;
use sha2::{Digest, Sha256};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::Duration;

/// Installs releases of Deno.
pub struct Installer {
    client: Downloader,
    source: ReleaseSource,
    cache: Cache,
    target: &'static str,
}

impl Installer {
    /// Creates an installer for this platform.
    ///
    /// # Errors
    /// Fails if Deno has no release for the platform, or TLS cannot be initialized.
    pub fn new(source: ReleaseSource, cache: Cache) -> Result<Self, InstallError> {
        use std::env::consts::{ARCH, OS};

        let target =
            platform::target_triple(OS, ARCH).ok_or_else(|| InstallError::Platform(format!("{OS} on {ARCH}")))?;
        let client =
            Downloader::system().map_err(|reason| InstallError::Unreachable { address: "Deno".into(), reason })?;
        Ok(Self { client, source, cache, target })
    }

    /// Returns a matching version, and installs it if needed.
    ///
    /// # Errors
    /// Fails if the release cannot be found, downloaded, verified or unpacked, or if there is no progress for `limit`.
    pub async fn install(&self, request: &VersionRequest, limit: Duration) -> Result<VersionGuard, InstallError> {
        // Avoid the network if `latest` was resolved recently and that version is still installed.
        if matches!(request, VersionRequest::Latest)
            && let Some(latest) = self.cache.cached_latest()
            && let Some(installed) = self.cache.take(&latest)
        {
            return Ok(installed);
        }

        let client = ReleaseClient { downloader: &self.client, timeout: limit };
        let resolver = ReleaseResolver { client, source: &self.source, target: self.target };
        let release = progress::waiting("Looking up the Deno release", resolver.find(request)).await?;

        // After a download, the next iteration claims the version again to obtain a shared lock on it.
        loop {
            match self.cache.claim(&release.version, limit).await? {
                ClaimOutcome::Installed(installed) => return Ok(self.cache_if_latest(request, installed)),
                ClaimOutcome::Missing(_lock) => {
                    self.download(client, &release).await?;
                    self.cache.prune(&release.version);
                }
            }
        }
    }

    fn cache_if_latest(&self, request: &VersionRequest, installed: VersionGuard) -> VersionGuard {
        if matches!(request, VersionRequest::Latest) {
            self.cache.store_latest(&installed.version);
        }
        installed
    }

    async fn download(&self, client: ReleaseClient<'_>, release: &Release) -> Result<(), InstallError> {
        let staging = self.cache.create_staging_dir()?;
        let archive = staging.path().join("archive.zip");
        download_and_verify(client, release, &archive).await?;

        let unpacked = staging.path().join("unpacked");
        let address = release.archive.clone();
        let destination = self.cache.version_dir(&release.version);
        let task = tokio::task::spawn_blocking(move || {
            unpack(&archive, &unpacked, &address)?;
            move_into_place(&unpacked, &destination)
        });
        task.await.map_err(|error| InstallError::io(self.cache.dir())(io::Error::other(error)))?
    }
}

/// Downloads the archive of a release and verifies its checksum.
pub(super) async fn download_and_verify(
    client: ReleaseClient<'_>,
    release: &Release,
    archive: &Path,
) -> Result<(), InstallError> {
    let expected = match &release.checksum {
        ChecksumSource::Known(checksum) => checksum.clone(),
        ChecksumSource::File(address) => {
            let text = progress::waiting("Downloading the checksum of Deno", client.get_text(address, None)).await?;
            parse_checksum(&text).ok_or_else(|| InstallError::Answer {
                address: address.clone(),
                reason: "expected a SHA-256 checksum".to_owned(),
            })?
        }
    };

    client.download_archive(&release.archive, archive).await?;

    let path = archive.to_owned();
    let actual = tokio::task::spawn_blocking(move || sha256(&path))
        .await
        .unwrap_or_else(|error| Err(error.into()))
        .map_err(InstallError::io(archive))?;
    if actual != expected {
        return Err(InstallError::Checksum { address: release.archive.clone(), expected, found: actual });
    }
    Ok(())
}

fn sha256(path: &Path) -> io::Result<String> {
    let mut hasher = IoWrapper(Sha256::new());
    io::copy(&mut File::open(path)?, &mut hasher)?;
    Ok(hex::encode(hasher.0.finalize()))
}

/// Unpacks the executable, the only file in a Deno archive.
fn unpack(archive: &Path, dir: &Path, address: &str) -> Result<(), InstallError> {
    let invalid =
        |error: zip::result::ZipError| InstallError::Archive { address: address.to_owned(), reason: error.to_string() };
    let archive = File::open(archive).map_err(InstallError::io(archive))?;
    let mut archive = zip::ZipArchive::new(archive).map_err(invalid)?;
    let mut entry = archive.by_name(&executable_name()).map_err(invalid)?;

    let path = dir.join(executable_name());
    fs::create_dir(dir).map_err(InstallError::io(dir))?;
    let mut file = File::create(&path).map_err(InstallError::io(&path))?;
    io::copy(&mut entry, &mut file).map_err(InstallError::io(&path))?;

    #[cfg(unix)]
    {
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        file.set_permissions(mode).map_err(InstallError::io(&path))?;
    }

    // Sync before the rename, so that a crash cannot leave a partial installation.
    file.sync_all().map_err(InstallError::io(&path))?;

    // A fork on another thread may hold the descriptor until its `exec`, and running the file would fail with `ETXTBSY`.
    // The lock is released when the last copy of the descriptor is closed.
    file.lock().map_err(InstallError::io(&path))?;
    drop(file);
    File::open(&path).and_then(|file| file.lock_shared()).map_err(InstallError::io(&path))
}

fn move_into_place(unpacked: &Path, path: &Path) -> Result<(), InstallError> {
    if path.exists() {
        // The directory is left over from a broken installation; a version with an executable is never reinstalled.
        fs::remove_dir_all(path).map_err(InstallError::io(path))?;
    }
    fs::rename(unpacked, path).map_err(InstallError::io(path))
}
