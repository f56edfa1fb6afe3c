//! Takes executables from a denobridge release, and verifies their checksum, platform and version without running them.

use std::fs;
use std::io::{self, Read as _};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use denobridge_archive::{ExecutableHeader, Platform, Target};
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_url;
use denobridge_http::{Downloader, Limits, OriginTokens, progress};
use denobridge_package_support::identity::{DOWNLOAD_URL, VERSION};
use flate2::read::GzDecoder;
use reqwest::Url;
use sha2::{Digest as _, Sha256};

use crate::error::{BuildError, failed_to};

const CHECKSUMS_FILE: &str = "SHA256SUMS";

/// The maximum size of a download or an unpacked archive.
const MAX_BYTES: u64 = 1 << 30;

/// A string that identifies the executables of this version. The code that searches for the marker also embeds it in
/// every denobridge executable.
const VERSION_MARKER: &str = concat!("denobridge-version:", env!("CARGO_PKG_VERSION"), ";");

/// A folder or URL that has the archives of a release and their checksums.
#[derive(Debug, PartialEq)]
pub(super) enum ReleaseLocation {
    Dir(PathBuf),
    Url(Url),
}

impl ReleaseLocation {
    /// Parses the value of `--release`. Defaults to the release in which this executable was published.
    pub(super) fn select(argument: Option<&str>) -> Result<Option<Self>, BuildError> {
        let location = argument.map(str::to_owned).or_else(|| DOWNLOAD_URL.and_then(github_release_url));
        let Some(location) = location else { return Ok(None) };

        match Self::parse(&location) {
            Ok(parsed) => Ok(Some(parsed)),
            Err(problem) => Err(BuildError::Argument { option: "release", given: redact_url(&location), problem }),
        }
    }

    fn parse(text: &str) -> Result<Self, String> {
        if !text.contains("://") {
            return Ok(Self::from_dir(text.into()));
        }

        let url = Url::parse(text).map_err(|error| error.to_string())?;
        match url.scheme() {
            "file" => url.to_file_path().map(Self::from_dir).map_err(|()| "expected a local folder".to_owned()),
            "https" => Ok(Self::Url(url)),
            "http" if is_loopback(&url) => Ok(Self::Url(url)),
            // The checksums arrive over the same connection, so they cannot protect an unencrypted download.
            _ => Err(Hinted::new("expected an HTTPS URL")
                .or_hint("download the release, and pass its folder")
                .to_string()),
        }
    }

    /// Uses the `cli` subfolder of `dir` if it has the checksums, since `cargo xtask dist` writes the archives there.
    fn from_dir(dir: PathBuf) -> Self {
        let nested = dir.join("cli");
        Self::Dir(if nested.join(CHECKSUMS_FILE).is_file() { nested } else { dir })
    }

    async fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        match self {
            Self::Dir(dir) => {
                let file = dir.join(name);
                fs::read(&file).map_err(|error| format!("{}: {error}", file.display()))
            }
            Self::Url(base) => {
                let mut url = base.clone();
                url.set_path(&format!("{}/{name}", base.path().trim_end_matches('/')));
                progress::waiting(&format!("Downloading {name}"), download(&url)).await
            }
        }
    }
}

/// A release whose checksums have been read.
pub(super) struct PrebuiltRelease {
    location: ReleaseLocation,
    checksums: String,
}

impl PrebuiltRelease {
    pub(super) async fn open(location: ReleaseLocation) -> Result<Self, BuildError> {
        let checksums = location.read(CHECKSUMS_FILE).await.map_err(|reason| {
            failed_to("read the denobridge release")(
                Hinted::new(reason)
                    .or_hint(format!("check that --release is available and has {CHECKSUMS_FILE} and the archives"))
                    .to_string(),
            )
        })?;

        Ok(Self { location, checksums: String::from_utf8_lossy(&checksums).into_owned() })
    }

    /// Writes the verified executable for `platform` into `dir`.
    pub(super) async fn unpack(&self, platform: Platform, dir: &Path) -> Result<Target, BuildError> {
        let program = dir.join(platform.to_string());
        self.write_executable(platform, &program)
            .await
            .map_err(failed_to(format!("get denobridge {VERSION} for {platform}")))?;

        Ok(platform.target(program))
    }

    async fn write_executable(&self, platform: Platform, program: &Path) -> Result<(), String> {
        let name = format!("denobridge-v{VERSION}-{}-{}.tar.gz", platform.system(), platform.architecture());
        let archive = self.read_verified(&name).await?;

        let executable = extract(&archive, &platform.executable_name("denobridge"))
            .map_err(|error| format!("cannot unpack {name}: {error}"))?;
        let header = fs::write(program, &executable)
            .and_then(|()| ExecutableHeader::read(program))
            .map_err(|error| format!("{}: {error}", program.display()))?;

        if !header.matches(platform.system(), platform.architecture()) {
            return Err(format!("the executable in {name} is not built for that platform"));
        }

        // `black_box` stops the optimizer from splitting the marker, which must appear intact in this executable too.
        if memchr::memmem::find(&executable, std::hint::black_box(VERSION_MARKER.as_bytes())).is_none() {
            return Err(format!("the executable in {name} is not that version of denobridge"));
        }

        Ok(())
    }

    async fn read_verified(&self, name: &str) -> Result<Vec<u8>, String> {
        let expected = find_checksum(&self.checksums, name).ok_or_else(|| {
            let hint = format!(
                "use a release of version {VERSION} that includes the platform, or pass the executable with --binary"
            );
            Hinted::new(format!("{CHECKSUMS_FILE} does not list {name}")).or_hint(hint).to_string()
        })?;

        let content = self.location.read(name).await?;
        let actual = hex::encode(Sha256::digest(&content));
        if !actual.eq_ignore_ascii_case(expected) {
            return Err(Hinted::new(format!(
                "checksum mismatch for {name}: expected SHA-256 {expected}, found {actual}"
            ))
            .or_hint("download the release again")
            .to_string());
        }
        Ok(content)
    }
}

/// Converts a plugin download URL in Pulumi's `github:` scheme to the URL of this version's release files.
fn github_release_url(download_url: &str) -> Option<String> {
    let repository = download_url.strip_prefix("github://api.github.com/").filter(|path| path.contains('/'))?;
    Some(format!("https://github.com/{repository}/releases/download/v{VERSION}"))
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

async fn download(url: &Url) -> Result<Vec<u8>, String> {
    let limits = Limits {
        max_bytes: Some(MAX_BYTES),
        timeout: Some(Duration::from_secs(60)),
        retries: 3,
        first_delay: Duration::from_millis(250),
        ..Limits::default()
    };

    let document =
        Downloader::system()?.read(url, &OriginTokens::default(), limits).await.map_err(|error| error.to_string())?;
    Ok(document.body)
}

/// Looks up a file in the output of `sha256sum`.
fn find_checksum<'a>(checksums: &'a str, name: &str) -> Option<&'a str> {
    // Tolerate a byte order mark, the `*` that marks binary mode, and a leading `./`.
    checksums.trim_start_matches('\u{feff}').lines().find_map(|line| {
        let (checksum, file) = line.split_once(char::is_whitespace)?;
        let file = file.trim().trim_start_matches('*').trim_start_matches("./");
        (file == name).then_some(checksum)
    })
}

/// Reads the regular file `name` from a gzipped tar archive.
fn extract(archive: &[u8], name: &str) -> io::Result<Vec<u8>> {
    let mut archive = tar::Archive::new(GzDecoder::new(archive).take(MAX_BYTES));

    for entry in archive.entries()? {
        let mut entry = entry?;
        // Joining both paths to `.` makes `name` and `./name` compare equal.
        if !entry.header().entry_type().is_file() || Path::new(".").join(entry.path()?) != Path::new(".").join(name) {
            continue;
        }

        let mut content = Vec::new();
        if entry.read_to_end(&mut content)? as u64 != entry.size() {
            return Err(io::Error::other(format!("{name} is truncated or too large")));
        }
        return Ok(content);
    }

    Err(io::Error::other(format!("the archive does not contain {name}")))
}

#[cfg(test)]
mod tests {
    use denobridge_archive::Packager;

    use super::*;

    const MACOS_HEADER: &[u8] = b"\xcf\xfa\xed\xfe\x0c\0\0\x01";

    /// A release for macOS whose archive is named after `version`.
    fn write_release(version: &str, executable: &[&[u8]]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let program = dir.path().join("program");
        fs::write(&program, executable.concat()).unwrap();

        let targets = [Platform::DarwinArm64.target(program)];
        Packager { name: "denobridge", version, targets: &targets, files: &[] }.cli(&dir.path().join("cli")).unwrap();
        dir
    }

    async fn unpack_error(dir: &Path) -> String {
        let release = PrebuiltRelease::open(ReleaseLocation::from_dir(dir.to_owned())).await.unwrap();
        release.unpack(Platform::DarwinArm64, dir).await.unwrap_err().to_string()
    }

    #[tokio::test]
    async fn rejects_other_version_or_platform() {
        let marker = VERSION_MARKER.as_bytes();
        for (version, executable, expected) in [
            ("0.0.9", [MACOS_HEADER, marker], "does not list"),
            (VERSION, [MACOS_HEADER, b"denobridge-version:0.0.9;"], "not that version"),
            (VERSION, [b"\xcf\xfa\xed\xfe\x07\0\0\x01", marker], "not built for that platform"),
            (VERSION, [b"#!/bin/sh\n", marker], "not built for that platform"),
        ] {
            let error = unpack_error(write_release(version, &executable).path()).await;
            assert!(error.contains(expected), "{error}");
        }
    }

    #[tokio::test]
    async fn rejects_modified_archive() {
        let original = write_release(VERSION, &[MACOS_HEADER, VERSION_MARKER.as_bytes()]);
        let modified = write_release(VERSION, &[MACOS_HEADER, VERSION_MARKER.as_bytes(), b"more"]);
        fs::copy(original.path().join("cli/SHA256SUMS"), modified.path().join("cli/SHA256SUMS")).unwrap();

        assert!(unpack_error(modified.path()).await.contains("checksum mismatch"));
    }

    #[test]
    fn requires_https_outside_loopback() {
        for url in ["https://example.com/v1", "http://127.0.0.1:80", "http://[::1]/", "http://localhost/a"] {
            assert!(ReleaseLocation::parse(url).is_ok(), "{url}");
        }
        for url in ["http://example.com", "http://127.0.0.1.example.com", "ftp://localhost"] {
            assert!(ReleaseLocation::parse(url).is_err(), "{url}");
        }
    }

    #[test]
    fn derives_url_of_own_release() {
        let expected = format!("https://github.com/OWNER/REPOSITORY/releases/download/v{VERSION}");
        assert_eq!(github_release_url("github://api.github.com/OWNER/REPOSITORY"), Some(expected));
        assert_eq!(github_release_url("https://example.com/plugins"), None);
    }

    #[test]
    fn reads_checksum_file_variants() {
        for text in ["00  other-a\n12  a\n", "\u{feff}12 *a\r\n", "12  ./a"] {
            assert_eq!(find_checksum(text, "a"), Some("12"), "{text:?}");
        }
    }
}
