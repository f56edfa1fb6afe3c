//! Downloads release files and converts failures to [`InstallError`].

use std::path::Path;
use std::time::Duration;

use denobridge_http::{Downloader, FetchError, FetchErrorKind, Limits, OriginTokens, Token};
use reqwest::Url;

use super::InstallError;

/// The size limit for text documents. A page of GitHub releases is a few megabytes.
const MAX_DOCUMENT_BYTES: u64 = 32 << 20;
/// The size limit for archives. A Deno archive is about 50 MB.
const MAX_ARCHIVE_BYTES: u64 = 1 << 30;
const MAX_RETRIES: u32 = 3;
const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);

/// The HTTP client for one installation.
#[derive(Clone, Copy)]
pub(super) struct ReleaseClient<'a> {
    pub(super) downloader: &'a Downloader,
    /// The maximum time to wait for more data from the server.
    pub(super) timeout: Duration,
}

impl ReleaseClient<'_> {
    /// Reads a text document. Only the origin of `address` receives the token.
    pub(super) async fn get_text(self, address: &str, token: Option<&str>) -> Result<String, InstallError> {
        let url = parse_url(address)?;
        let tokens = match token {
            Some(token) => OriginTokens::trusting(&url, Token::new(token.trim(), "GITHUB_TOKEN")),
            None => OriginTokens::default(),
        };

        let limits = self.limits(MAX_DOCUMENT_BYTES);
        let document =
            self.downloader.read(&url, &tokens, limits).await.map_err(|error| to_install_error(address, &error))?;
        Ok(String::from_utf8_lossy(&document.body).into_owned())
    }

    pub(super) async fn download_archive(self, address: &str, path: &Path) -> Result<(), InstallError> {
        let limits = self.limits(MAX_ARCHIVE_BYTES);
        let url = parse_url(address)?;

        self.downloader.save(&url, &OriginTokens::default(), limits, path).await.map_err(|error| match error.failure {
            FetchErrorKind::Write(error) => InstallError::io(path)(error),
            _ => to_install_error(address, &error),
        })
    }

    fn limits(self, max_bytes: u64) -> Limits {
        Limits {
            max_bytes: Some(max_bytes),
            timeout: Some(self.timeout),
            retries: MAX_RETRIES,
            first_delay: FIRST_RETRY_DELAY,
            ..Limits::default()
        }
    }
}

fn parse_url(address: &str) -> Result<Url, InstallError> {
    Url::parse(address)
        .map_err(|error| InstallError::Unreachable { address: address.into(), reason: error.to_string() })
}

fn to_install_error(address: &str, error: &FetchError) -> InstallError {
    let address = address.to_owned();
    let reason = error.failure.to_string();

    match error.failure {
        FetchErrorKind::Status { status, .. } if status == 404 => InstallError::NotThere { address },
        FetchErrorKind::Status { status, rate_limited: limited, .. } => {
            InstallError::Status { address, status: status.as_u16(), limited }
        }
        FetchErrorKind::TimedOut { limit, .. } | FetchErrorKind::Stalled { limit, .. } => {
            InstallError::TimedOut { limit }
        }
        FetchErrorKind::TooLarge { .. } | FetchErrorKind::Gzip(_) => InstallError::Answer { address, reason },
        _ => InstallError::Unreachable { address, reason },
    }
}
