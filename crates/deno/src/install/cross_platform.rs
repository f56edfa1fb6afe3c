//! Downloads Deno for another platform, to include it in a standalone release.

use std::fs::{self, File};
use std::io::{self, Cursor};
use std::path::Path;

use denobridge_http::Downloader;

use super::client::ReleaseClient;
use super::installer::download_and_verify;
use super::release::ReleaseResolver;
use super::{InstallError, ReleaseSource, platform};
use crate::limits::Limits;
use crate::version::VersionRequest;

/// Downloads and verifies a release, and writes its executable to `path`.
///
/// `system` and `architecture` use the names in `std::env::consts`, such as `macos` and `aarch64`.
pub async fn download_for_platform(
    source: &ReleaseSource,
    version: &VersionRequest,
    (system, architecture): (&str, &str),
    path: &Path,
) -> Result<(), InstallError> {
    let target = platform::target_triple(system, architecture)
        .ok_or_else(|| InstallError::Platform(format!("{system} on {architecture}")))?;

    let downloader =
        Downloader::system().map_err(|reason| InstallError::Unreachable { address: "Deno".into(), reason })?;
    let client = ReleaseClient { downloader: &downloader, timeout: Limits::default().download };
    let release = ReleaseResolver { client, source, target }.find(version).await?;
    download_and_verify(client, &release, path).await?;

    // Read the whole archive first, because the executable overwrites it.
    let bytes = fs::read(path).map_err(InstallError::io(path))?;
    let name = if system == "windows" { "deno.exe" } else { "deno" };
    extract_file(&bytes, name, path)
        .map_err(|error| InstallError::Archive { address: release.archive, reason: error.to_string() })
}

fn extract_file(archive: &[u8], name: &str, destination: &Path) -> io::Result<()> {
    let mut archive = zip::ZipArchive::new(Cursor::new(archive))?;
    let mut entry = archive.by_name(name)?;

    io::copy(&mut entry, &mut File::create(destination)?)?;
    Ok(())
}
