//! Configures the downloader from Terraform's environment variables, and explains failed requests.

mod client;
mod hint;
mod netrc;

pub(crate) use client::HttpClient;
pub(crate) use denobridge_http::FetchError;
pub(crate) use denobridge_http::{Document, OriginTokens};
pub(crate) use hint::hint;

/// Formats a URL without its credentials and query string.
pub(crate) fn display_url(url: &reqwest::Url) -> String {
    denobridge_core::url::redact_url(url.as_str())
}
