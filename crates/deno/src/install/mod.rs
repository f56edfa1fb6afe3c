//! Downloads Deno into the user's cache and verifies its published checksum.
//!
//! ```text
//! CACHE/deno/v2.1.4.lock     shared while the version is in use, exclusive during installation and removal
//! CACHE/deno/v2.1.4/deno     installed atomically
//! CACHE/deno/latest          the latest release, cached for a day
//! ```
//!
//! Concurrent processes wait on the version's lock, so only the first one downloads it.

mod cache;
mod client;
mod cross_platform;
mod fallback;
mod installer;
mod platform;
mod release;
#[cfg(test)]
mod tests;

use denobridge_core::url::redact_url;
use semver::Version;
use std::io;
use std::path::PathBuf;

pub use cache::{Cache, VersionGuard};
pub use cross_platform::download_for_platform;
pub(crate) use fallback::{fallback_cache, is_writable};
pub use installer::Installer;
pub(crate) use platform::default_cache_folder;
pub use platform::{CACHE_VARIABLE, cache_folder, cache_folder_of};

/// Where releases come from.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ReleaseSource {
    /// The GitHub releases API.
    GitHub {
        /// The base URL.
        api: String,
        /// An API token, which raises the rate limit.
        token: Option<String>,
    },
    /// Files at `BASE/TAG/deno-TARGET.zip`, each with its `.sha256sum`, and `BASE/release-latest.txt`.
    Mirror {
        /// The base URL.
        base: String,
    },
}

/// The environment variable that selects a mirror if the configuration does not.
pub(crate) const MIRROR_VARIABLE: &str = "DENOBRIDGE_DENO_MIRROR";

const GITHUB_API_URL: &str = "https://api.github.com";

impl ReleaseSource {
    /// Selects `mirror`, then the mirror in `MIRROR_VARIABLE`, then GitHub with `GITHUB_TOKEN`.
    pub fn new(mirror: Option<&str>) -> Self {
        if let Some(mirror) = mirror
            && !mirror.is_empty()
        {
            return Self::Mirror { base: mirror.to_owned() };
        }

        let env_var = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        match env_var(MIRROR_VARIABLE) {
            Some(base) => Self::Mirror { base },
            None => Self::GitHub { api: GITHUB_API_URL.to_owned(), token: env_var("GITHUB_TOKEN") },
        }
    }
}

/// Why Deno could not be installed.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// Deno has no releases for this platform.
    #[error("Deno has no releases for {0}")]
    Platform(String),
    /// The cache directory cannot be located, because neither the home directory nor `DENOBRIDGE_CACHE` is set.
    #[error("no cache directory is available because neither HOME nor {CACHE_VARIABLE} is set")]
    NoFolder,
    /// The connection failed.
    #[error("failed to fetch {}: {reason}", redact_url(address))]
    Unreachable {
        /// The requested URL.
        address: String,
        /// The chain of error messages, outermost first.
        reason: String,
    },
    /// The server returned 404.
    #[error("failed to fetch {}: the server returned 404 Not Found", redact_url(address))]
    NotThere {
        /// The requested URL.
        address: String,
    },
    /// The server returned another error status.
    #[error("failed to fetch {}: the server returned {status}{}", redact_url(address), if *limited { " (rate limit exceeded)" } else { "" })]
    Status {
        /// The requested URL.
        address: String,
        /// The HTTP status code.
        status: u16,
        /// Whether GitHub's rate limit was exceeded.
        limited: bool,
    },
    /// The response is invalid.
    #[error("invalid response from {}: {reason}", redact_url(address))]
    Answer {
        /// The requested URL.
        address: String,
        /// The cause.
        reason: String,
    },
    /// No release matches the constraint.
    #[error("no Deno release matches {wish:?}")]
    NoSuchRelease {
        /// The version constraint.
        wish: String,
    },
    /// The mirror's latest release does not match, and a mirror cannot list older ones.
    #[error("the mirror's latest release, {newest}, does not match {wish:?}")]
    NotNewest {
        /// The version constraint.
        wish: String,
        /// The mirror's latest release.
        newest: Version,
    },
    /// The release lacks a required file.
    #[error("invalid Deno release {tag}: {reason}")]
    Unusable {
        /// The release tag.
        tag: String,
        /// The cause.
        reason: String,
    },
    /// The archive does not match its published checksum.
    #[error("checksum mismatch for {}: expected SHA-256 {expected}, found {found}", redact_url(address))]
    Checksum {
        /// The URL of the archive.
        address: String,
        /// The published checksum.
        expected: String,
        /// The computed checksum.
        found: String,
    },
    /// The archive cannot be unpacked.
    #[error("failed to unpack {}: {reason}", redact_url(address))]
    Archive {
        /// The URL of the archive.
        address: String,
        /// The cause.
        reason: String,
    },
    /// The cache cannot be written.
    #[error("{}: {error}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The operating system's error.
        error: io::Error,
    },
    /// The download, or the process that performs it, stalled.
    #[error(
        "the download timed out after {limit:?} without progress (limit set by `limits.{}`)",
        super::limits::setting::DOWNLOAD
    )]
    TimedOut {
        /// [`Limits::download`](super::Limits::download).
        limit: std::time::Duration,
    },
}

impl InstallError {
    /// Returns a suggested fix.
    pub fn advice(&self) -> &'static str {
        match self {
            Self::Status { limited: true, .. } => "set GITHUB_TOKEN to raise the rate limit, set `deno_version` to an exact version, or install Deno on PATH",
            Self::Checksum { .. } => {
                "the download was discarded; if a retry fails too, check that `deno_mirror` and your proxy serve \
                 unmodified Deno releases"
            }
            Self::Archive { .. } => {
                "the download was discarded; check that `deno_mirror` serves unmodified Deno releases"
            }
            Self::Io { .. } => {
                "set DENOBRIDGE_CACHE to a writable directory with about 200 MB free, or install Deno on PATH"
            }
            Self::TimedOut { .. } => {
                "check your network connection, increase the timeout, or install this version of Deno on PATH"
            }
            // Match on the text, because adding an error kind to this public variant would be a breaking change.
            Self::Unreachable { reason, .. } if reason.contains(denobridge_http::INVALID_CERTIFICATE) => {
                denobridge_http::certificate_hint(reason).unwrap_or(
                    "to trust a private certificate authority, set SSL_CERT_FILE to its certificate, or install Deno on PATH",
                )
            }
            Self::NoSuchRelease { .. } | Self::NotNewest { .. } => {
                "set `deno_version` to an exact, published version, or install a matching Deno on PATH"
            }
            _ => {
                "to work offline, install Deno on PATH or set `deno_binary_path` or DENOBRIDGE_DENO. Behind a \
                 firewall, set `deno_mirror`, DENOBRIDGE_DENO_MIRROR or HTTPS_PROXY. Downloaded versions are cached."
            }
        }
    }

    fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |error| Self::Io { path, error }
    }
}
