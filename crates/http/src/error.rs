//! Error types for failed downloads.

use std::error::Error;
use std::time::Duration;

use denobridge_core::url::{redact_url, redact_urls};
use reqwest::{StatusCode, Url};

use crate::{Credentials, OriginTokens};

/// A failed request.
#[derive(Debug, thiserror::Error)]
#[error("failed to fetch {url}: {failure}")]
pub struct FetchError {
    url: Box<str>,
    /// The host and any non-default port of the last request.
    pub host: String,
    /// The credentials that the last request carried.
    pub credentials: Box<Credentials>,
    /// The `WWW-Authenticate` headers of the last response.
    pub challenges: Box<[String]>,
    /// The cause.
    pub failure: FetchErrorKind,
}

/// The cause of a [`FetchError`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FetchErrorKind {
    #[error("{0}")]
    Connection(String),
    #[error("{0}")]
    Certificate(String),
    #[error("timed out after {limit:?}{}", format_limit_source(*setting))]
    TimedOut { limit: Duration, setting: Option<&'static str> },
    #[error("the download stalled for {limit:?} after {received} bytes{}", format_limit_source(*setting))]
    Stalled { received: u64, limit: Duration, setting: Option<&'static str> },
    #[error("failed to use {variable}: {reason}")]
    Proxy { variable: String, reason: String },
    #[error("invalid gzip response: {0}")]
    Gzip(String),
    #[error("the server returned {status}{}", message.as_ref().map(|text| format!(": {text}")).unwrap_or_default())]
    Status { status: StatusCode, message: Option<String>, retry_after: Option<Duration>, rate_limited: bool },
    #[error("the connection closed after {received}{} bytes: {reason}", expected.map(|size| format!(" of {size}")).unwrap_or_default())]
    Interrupted { received: u64, expected: Option<u64>, reason: String },
    #[error("the response exceeds {limit} bytes{}", format_limit_source(*setting))]
    TooLarge { limit: u64, setting: Option<&'static str> },
    #[error("expected content type application/json, found {0:?}")]
    NotJson(String),
    #[error("too many redirects")]
    TooManyRedirects,
    #[error("the redirect has no valid Location header")]
    InvalidRedirect,
    #[error("refusing a redirect from HTTPS to {0}")]
    InsecureRedirect(String),
    #[error("the token from {0} contains an invalid character")]
    InvalidToken(String),
    #[error(transparent)]
    Write(#[from] std::io::Error),
}

fn format_limit_source(setting: Option<&str>) -> String {
    setting.map(|name| format!(" (limit set by {name})")).unwrap_or_default()
}

impl FetchErrorKind {
    /// Returns `true` if the server sent nothing for too long.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        matches!(self, Self::TimedOut { .. } | Self::Stalled { .. })
    }
}

impl FetchError {
    /// Creates the error for a failed request to `url`.
    #[must_use]
    pub fn new(url: &Url, access: &OriginTokens, failure: FetchErrorKind) -> Self {
        let hostname = url.host_str().unwrap_or_default();
        let host = match url.port() {
            Some(port) => format!("{hostname}:{port}"),
            None => hostname.to_owned(),
        };

        Self {
            url: redact_url(url.as_str()).into(),
            host,
            credentials: Box::new(access.credentials(url)),
            challenges: Box::default(),
            failure,
        }
    }

    /// Returns the HTTP status code, if the server returned an error status.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        match &self.failure {
            FetchErrorKind::Status { status, .. } => Some(status.as_u16()),
            _ => None,
        }
    }

    /// Returns `true` if the same request might succeed later.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        match &self.failure {
            FetchErrorKind::Connection(_) | FetchErrorKind::Interrupted { .. } => true,
            // GitHub reports its secondary rate limit as a 403 with `Retry-After`.
            FetchErrorKind::Status { status: StatusCode::FORBIDDEN, retry_after, .. } => retry_after.is_some(),
            FetchErrorKind::Status { status, .. } => {
                *status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error()
            }
            failure => failure.is_timeout(),
        }
    }
}

/// Prefixes of reqwest messages that add nothing to their cause.
const GENERIC_MESSAGES: [&str; 2] = ["error sending request", "error decoding response body"];

/// Formats an error and its sources on one line, outermost first, with URLs redacted.
#[must_use]
pub fn causes(error: &dyn Error) -> String {
    let mut messages: Vec<String> = Vec::new();

    for cause in std::iter::successors(Some(error), |&cause| cause.source()) {
        let message = cause.to_string();
        let is_generic = cause.source().is_some() && GENERIC_MESSAGES.iter().any(|prefix| message.starts_with(prefix));
        let is_repeated = messages.iter().any(|earlier| earlier.contains(&message));
        if !is_generic && !is_repeated {
            messages.push(message);
        }
    }

    redact_urls(&messages.join(": "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacts_url_credentials() {
        let url = Url::parse("https://user:hunter2@host/path?signature=hunter2#x").unwrap();
        let error = FetchError::new(&url, &OriginTokens::default(), FetchErrorKind::TooManyRedirects);
        assert_eq!(error.to_string(), "failed to fetch https://host/path: too many redirects");
    }
}
