//! Sends GET requests, follows redirects and retries transient failures.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use backon::{ExponentialBuilder, Retryable as _};
use denobridge_core::url::{redact_url, redact_urls};
use reqwest::header::{AUTHORIZATION, HeaderValue};
use reqwest::{Client, ClientBuilder, Response, StatusCode, Url};

use crate::{Access, Failure, FetchError, causes};

/// The default `User-Agent` header.
pub const USER_AGENT: &str = concat!("denobridge/", env!("CARGO_PKG_VERSION"));

const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);
const MAX_REDIRECTS: usize = 10;
const MAX_ERROR_BYTES: u64 = 8 << 10;
/// A request fails instead of waiting longer than this for a retry.
const MAX_DELAY: Duration = Duration::from_secs(30);

/// The limits of one request. The default has no size limit, timeout or retries.
#[derive(Clone, Copy, Debug, Default)]
pub struct Limits {
    /// The largest response body.
    pub max_bytes: Option<u64>,
    /// The setting that controls `max_bytes`, for messages.
    pub size_setting: Option<&'static str>,
    /// The timeout of each attempt.
    pub timeout: Option<Duration>,
    /// The setting that controls `timeout`, for messages.
    pub timeout_setting: Option<&'static str>,
    /// The number of retries after a transient failure.
    pub retries: u32,
    /// Whether an attempt that timed out is retried.
    pub retry_timeouts: bool,
    /// The delay before the first retry. It doubles each time, with jitter.
    pub first_delay: Duration,
}

/// A successful response.
pub struct Document<Body = Vec<u8>> {
    /// The URL after redirects.
    pub url: Url,
    /// The `Content-Type` header, or an empty string.
    pub content_type: String,
    /// The response body.
    pub body: Body,
}

/// Returns a builder for an HTTP client that uses denobridge's TLS algorithms.
pub fn client_builder() -> ClientBuilder {
    // This fails only if the process already has a default.
    let _ = rustls::crypto::CryptoProvider::clone(&denobridge_tls::provider()).install_default();
    Client::builder()
}

/// An HTTP client for downloads. Clones share connections.
#[derive(Clone, Debug)]
pub struct Downloader(Client);

impl Downloader {
    /// Creates a downloader with the system's proxies and certificate authorities.
    ///
    /// # Errors
    /// Returns the cause if TLS cannot be initialized.
    pub fn system() -> Result<Self, String> {
        Self::new(client_builder().user_agent(USER_AGENT).connect_timeout(CONNECT_TIMEOUT))
    }

    /// Creates a downloader with the builder's headers, proxies and certificate authorities.
    ///
    /// # Errors
    /// Returns the cause if the settings are invalid.
    pub fn new(builder: ClientBuilder) -> Result<Self, String> {
        builder.redirect(reqwest::redirect::Policy::none()).build().map(Self).map_err(|error| causes(&error))
    }

    /// Reads a response into memory.
    ///
    /// # Errors
    /// Returns the error of the last attempt.
    pub async fn read(&self, url: &Url, access: &Access, limits: Limits) -> Result<Document, FetchError> {
        Box::pin(self.fetch(url, access, limits, || Ok(Vec::new()))).await
    }

    /// Writes a response to a file. After an error, the file may be incomplete.
    ///
    /// # Errors
    /// Returns the error of the last attempt. [`Failure::Write`] refers to `path`.
    pub async fn save(&self, url: &Url, access: &Access, limits: Limits, path: &Path) -> Result<(), FetchError> {
        Box::pin(self.fetch(url, access, limits, || File::create(path))).await.map(drop)
    }

    async fn fetch<Body: Write>(
        &self,
        url: &Url,
        access: &Access,
        limits: Limits,
        open: impl Fn() -> io::Result<Body>,
    ) -> Result<Document<Body>, FetchError> {
        let attempt = || async {
            let mut url = url.clone();
            let transfer = async {
                let response = self.send(&mut url, access).await?;
                let content_type = header(&response, "content-type").unwrap_or_default().to_owned();
                Ok(Document { url: url.clone(), content_type, body: copy(response, open()?, limits).await? })
            };
            let limit = limits.timeout.unwrap_or(Duration::MAX);
            let result = tokio::time::timeout(limit, transfer).await;
            result
                .unwrap_or(Err(Failure::TimedOut { limit, setting: limits.timeout_setting }))
                .map_err(|failure| FetchError::new(&url, access, failure))
        };
        let backoff = ExponentialBuilder::new().with_min_delay(limits.first_delay).with_jitter();
        attempt
            .retry(backoff.with_max_times(limits.retries as usize))
            .when(FetchError::is_transient)
            .adjust(|error, delay| {
                let delay = match error.failure {
                    Failure::TimedOut { .. } if !limits.retry_timeouts => return None,
                    Failure::Status { retry_after: Some(requested), .. } => delay?.max(requested),
                    _ => delay?,
                };
                (delay <= MAX_DELAY).then_some(delay)
            })
            .await
    }

    /// Returns the response with status 200. Each redirect updates `url`.
    async fn send(&self, url: &mut Url, access: &Access) -> Result<Response, Failure> {
        for _ in 0..=MAX_REDIRECTS {
            let mut request = self.0.get(url.clone());
            if let Some(token) = access.token(url) {
                let mut bearer = HeaderValue::from_str(&format!("Bearer {}", token.secret()))
                    .map_err(|_| Failure::InvalidToken(token.found_in.clone()))?;
                bearer.set_sensitive(true);
                request = request.header(AUTHORIZATION, bearer);
            }
            let response = request.send().await.map_err(Failure::connection)?;
            match response.status() {
                StatusCode::OK => return Ok(response),
                status if status.is_redirection() => *url = redirect_target(url, header(&response, "location"))?,
                _ => return Err(status_failure(response, url).await),
            }
        }
        Err(Failure::TooManyRedirects)
    }
}

fn header<'r>(response: &'r Response, name: &str) -> Option<&'r str> {
    response.headers().get(name)?.to_str().ok()
}

async fn copy<Body: Write>(mut response: Response, mut body: Body, limits: Limits) -> Result<Body, Failure> {
    let limit = limits.max_bytes.unwrap_or(u64::MAX);
    let expected = response.content_length();
    let mut received = 0;
    while expected.unwrap_or(0).max(received) <= limit {
        match response.chunk().await {
            Ok(Some(chunk)) => {
                received += chunk.len() as u64;
                body.write_all(&chunk)?;
            }
            Ok(None) => return Ok(body),
            Err(error) => {
                return Err(Failure::Interrupted { received, expected, reason: causes(&error.without_url()) });
            }
        }
    }
    Err(Failure::TooLarge { limit, setting: limits.size_setting })
}

fn redirect_target(url: &Url, location: Option<&str>) -> Result<Url, Failure> {
    let next = location.and_then(|location| url.join(location).ok());
    let mut next = next.filter(|next| matches!(next.scheme(), "http" | "https")).ok_or(Failure::InvalidRedirect)?;
    if url.scheme() == "https" && next.scheme() == "http" {
        return Err(Failure::InsecureRedirect(redact_url(next.as_str())));
    }
    // Basic authentication stays valid within an origin.
    if next.origin() == url.origin() && next.username().is_empty() {
        next.set_username(url.username())
            .and(next.set_password(url.password()))
            .map_err(|()| Failure::InvalidRedirect)?;
    }
    Ok(next)
}

async fn status_failure(response: Response, url: &Url) -> Failure {
    let status = response.status();
    let retry_after =
        header(&response, "retry-after").and_then(|wait| wait.trim().parse().ok()).map(Duration::from_secs);
    let rate_limited = header(&response, "x-ratelimit-remaining") == Some("0");
    let body = copy(response, Vec::new(), Limits { max_bytes: Some(MAX_ERROR_BYTES), ..Limits::default() }).await;
    // The response to a signed URL may quote the signature in any format.
    let message = error_message(&body.unwrap_or_default()).filter(|_| url.query().is_none());
    Failure::Status { status, message, retry_after, rate_limited }
}

/// Extracts a readable message from an error response: its JSON `errors` or `message`, or one line of plain text.
fn error_message(body: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(body);
    let text = match serde_json::from_str::<serde_json::Value>(&text) {
        Ok(json) => match (&json["errors"], &json["message"]) {
            (serde_json::Value::Array(errors), _) => {
                errors.iter().filter_map(serde_json::Value::as_str).collect::<Vec<_>>().join("; ")
            }
            (_, serde_json::Value::String(message)) => message.clone(),
            _ => return None,
        },
        Err(_) if text.contains('<') || text.trim().lines().count() != 1 => return None,
        Err(_) => text.into_owned(),
    };
    let line: String = redact_urls(text.trim()).chars().filter(|letter| !letter.is_control()).take(200).collect();
    (!line.is_empty()).then_some(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn basic_authentication_follows_redirects_only_within_its_origin() {
        let url = Url::parse("https://user:p%40ss@mirror.example/a").unwrap();
        for (location, expected) in [
            ("/b", "https://user:p%40ss@mirror.example/b"),
            ("https://mirror.example/b", "https://user:p%40ss@mirror.example/b"),
            ("https://mirror.example:8443/b", "https://mirror.example:8443/b"),
            ("//other.example/b", "https://other.example/b"),
        ] {
            assert_eq!(redirect_target(&url, Some(location)).unwrap().as_str(), expected);
        }
    }

    #[test]
    fn only_readable_error_bodies_are_shown() {
        for (body, expected) in [
            (r#"{"errors":["Not Found","Really"]}"#, Some("Not Found; Really")),
            (r#"{"message":"no \u001b[31mquota"}"#, Some("no [31mquota")),
            ("rate limited\n", Some("rate limited")),
            ("<html>oh</html>", None),
            ("a\nb", None),
            ("{}", None),
            ("", None),
        ] {
            assert_eq!(error_message(body.as_bytes()).as_deref(), expected, "{body}");
        }
    }
}
