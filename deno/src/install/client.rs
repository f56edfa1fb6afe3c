//! Downloads release files and converts failures to [`InstallError`].

use std::path::Path;

use denobridge_download::{Access, Downloader, Failure, FetchError, Limits, Token};
use reqwest::Url;

use super::InstallError;

/// A page of GitHub releases is a few megabytes.
const MAX_DOCUMENT_BYTES: u64 = 32 << 20;

/// Reads a text document. Only the origin of `address` receives the token.
pub(super) async fn text(client: &Downloader, address: &str, token: Option<&str>) -> Result<String, InstallError> {
    let url = parse(address)?;
    let access =
        token.map(|token| Access::trusting(&url, Token::new(token.trim(), "GITHUB_TOKEN"))).unwrap_or_default();
    let limits = Limits { max_bytes: Some(MAX_DOCUMENT_BYTES), ..Limits::default() };
    let document = client.read(&url, &access, limits).await.map_err(|error| convert(address, &error))?;
    Ok(String::from_utf8_lossy(&document.body).into_owned())
}

pub(super) async fn save(client: &Downloader, address: &str, path: &Path) -> Result<(), InstallError> {
    let result = client.save(&parse(address)?, &Access::default(), Limits::default(), path).await;
    result.map_err(|error| match error.failure {
        Failure::Write(error) => InstallError::io(path)(error),
        _ => convert(address, &error),
    })
}

fn parse(address: &str) -> Result<Url, InstallError> {
    Url::parse(address)
        .map_err(|error| InstallError::Unreachable { address: address.into(), reason: error.to_string() })
}

fn convert(address: &str, error: &FetchError) -> InstallError {
    let (address, reason) = (address.to_owned(), error.failure.to_string());
    match error.failure {
        Failure::Status { status, .. } if status == 404 => InstallError::NotThere { address },
        Failure::Status { status, rate_limited: limited, .. } => {
            InstallError::Status { address, status: status.as_u16(), limited }
        }
        Failure::TooLarge { .. } => InstallError::Answer { address, reason },
        _ => InstallError::Unreachable { address, reason },
    }
}
