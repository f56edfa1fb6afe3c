//! Downloads Deno for another platform, to include it in a standalone release.

use std::fs::{self, File};
use std::io::{self, Cursor};
use std::path::Path;

use denobridge_download::Downloader;
use sha2::{Digest as _, Sha256};

use super::client::{save, text};
use super::release::{Checksum, Releases, sum_in};
use super::{InstallError, Source, platform};
use crate::version::VersionWish;

/// Downloads and verifies a release, and writes its executable to `path`. The platform has Rust's names.
pub async fn download_for_platform(
    source: &Source,
    version: &VersionWish,
    (system, architecture): (&str, &str),
    path: &Path,
) -> Result<(), InstallError> {
    let target = platform::target(system, architecture);
    let target = target.ok_or_else(|| InstallError::Platform(format!("{system} on {architecture}")))?;
    let client = Downloader::system().map_err(|reason| InstallError::Unreachable { address: "Deno".into(), reason })?;
    let release = Releases { client: &client, source, target }.find(version).await?;
    let expected = match release.checksum {
        Checksum::Known(sum) => sum,
        Checksum::File(address) => sum_in(&text(&client, &address, None).await?)
            .ok_or_else(|| InstallError::Answer { address, reason: "expected a SHA-256 checksum".to_owned() })?,
    };
    let address = release.archive;
    save(&client, &address, path).await?;
    let archive = fs::read(path).map_err(InstallError::io(path))?;
    let found = hex::encode(Sha256::digest(&archive));
    if found != expected {
        return Err(InstallError::Checksum { address, expected, found });
    }
    let unpack = || -> io::Result<u64> {
        let mut archive = zip::ZipArchive::new(Cursor::new(archive))?;
        io::copy(&mut archive.by_name(if system == "windows" { "deno.exe" } else { "deno" })?, &mut File::create(path)?)
    };
    unpack().map(drop).map_err(|error| InstallError::Archive { address, reason: error.to_string() })
}
