//! Sends GET requests, follows redirects and retries transient failures.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, SystemTime};

use backon::{ExponentialBuilder, Retryable as _};
use denobridge_core::url::{redact_url, redact_urls};
use reqwest::header::{ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, HeaderMap, WWW_AUTHENTICATE};
use reqwest::{Method, Response, StatusCode, Url};

use crate::progress::{self, TransferProgress};
use crate::{Client, FetchError, FetchErrorKind, OriginTokens, body};

const MAX_REDIRECTS: usize = 10;
const MAX_ERROR_BYTES: u64 = 8 << 10;
const MAX_ERROR_MESSAGE_CHARS: usize = 200;
/// The longest backoff delay. A request fails instead of waiting longer for a retry.
const MAX_RETRY_DELAY: Duration = Duration::from_secs(30);
/// The longest delay that a server may request with `Retry-After`.
const MAX_REQUESTED_DELAY: Duration = Duration::from_secs(300);

/// The limits of one request. The default has no size limit, timeout or retries.
#[derive(Clone, Copy, Debug, Default)]
pub struct Limits {
    /// The largest response body, before and after decompression.
    pub max_bytes: Option<u64>,
    /// The setting that controls `max_bytes`, for messages.
    pub size_setting: Option<&'static str>,
    /// How long to wait for the response, and then for each part of its body. The total time is unlimited.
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
    /// The response headers.
    pub headers: HeaderMap,
    /// The response body.
    pub body: Body,
}

/// An HTTP client for downloads. Clones share connections.
#[derive(Clone, Debug)]
pub struct Downloader {
    client: Client,
    retry_unreachable: bool,
}

/// One attempt at a request, including its redirects.
struct RequestAttempt {
    /// The URL of the latest request.
    url: Url,
    /// Whether connecting to `url` failed.
    is_unreachable: bool,
    /// The `WWW-Authenticate` headers of the latest response.
    challenges: Box<[String]>,
}

impl Downloader {
    /// Creates a downloader for the environment of this process. It does not retry a host that it cannot connect to, so
    /// an offline machine fails without delay.
    ///
    /// # Errors
    /// Returns the cause if TLS cannot be initialized.
    pub fn system() -> Result<Self, String> {
        Ok(Self { client: Client::system()?, retry_unreachable: false })
    }

    /// Creates a downloader that retries every transient failure.
    #[must_use]
    pub fn new(client: Client) -> Self {
        Self { client, retry_unreachable: true }
    }

    /// Reads a response into memory.
    ///
    /// # Errors
    /// Returns the error of the last attempt.
    pub async fn read(&self, url: &Url, access: &OriginTokens, limits: Limits) -> Result<Document, FetchError> {
        Box::pin(self.fetch(url, access, limits, None, || Ok(Vec::new()))).await
    }

    /// Writes a response to a file and reports its [progress](crate::progress). After an error, the file may be
    /// incomplete.
    ///
    /// # Errors
    /// Returns the error of the last attempt. [`FetchErrorKind::Write`] refers to `path`.
    pub async fn save(&self, url: &Url, access: &OriginTokens, limits: Limits, path: &Path) -> Result<(), FetchError> {
        let transfer = TransferProgress::from_url(url);
        let download = Box::pin(self.fetch(url, access, limits, Some(&transfer), || File::create(path)));

        transfer.track(download).await?;
        Ok(())
    }

    /// Fetches `url` with retries, into the writer that `open` creates. `transfer` is set only for archive downloads.
    async fn fetch<Body: Write>(
        &self,
        url: &Url,
        access: &OriginTokens,
        limits: Limits,
        transfer: Option<&TransferProgress>,
        open: impl Fn() -> io::Result<Body>,
    ) -> Result<Document<Body>, FetchError> {
        // Request archives uncompressed: compressing them again saves nothing and hides their size from progress
        // reports.
        let encoding = if transfer.is_some() { "identity" } else { "gzip" };
        let observe = |received, expected| {
            if let Some(transfer) = transfer {
                transfer.set_position(received, expected);
            }
        };

        // A failed attempt also reports whether the host was unreachable, which determines whether it is retried.
        let fetch_once = || async {
            let mut attempt = RequestAttempt { url: url.clone(), is_unreachable: false, challenges: Box::default() };
            let request = async {
                let response = self.send(&mut attempt, access, limits, encoding).await?;
                let headers = response.headers().clone();
                let body = body::copy(response, open()?, limits, observe).await?;
                Ok(Document { url: attempt.url.clone(), headers, body })
            };

            let result = request.await;
            result.map_err(|failure| {
                let mut error = FetchError::new(&attempt.url, access, failure);
                error.challenges = attempt.challenges;
                (error, attempt.is_unreachable)
            })
        };

        let backoff = ExponentialBuilder::new().with_min_delay(limits.first_delay).with_jitter();
        fetch_once
            .retry(backoff.with_max_times(limits.retries as usize))
            .sleep(wait_before_retry)
            .when(|(error, is_unreachable)| error.is_transient() && (self.retry_unreachable || !is_unreachable))
            .adjust(|(error, _), delay| retry_delay(&error.failure, delay?, limits))
            .notify(|_, _| {
                if let Some(transfer) = transfer {
                    transfer.record_retry();
                }
            })
            .await
            .map_err(|(error, _)| error)
    }

    /// Follows redirects and returns the response with status 200.
    async fn send(
        &self,
        attempt: &mut RequestAttempt,
        access: &OriginTokens,
        limits: Limits,
        encoding: &str,
    ) -> Result<Response, FetchErrorKind> {
        let RequestAttempt { url, is_unreachable, challenges } = attempt;
        let limit = limits.timeout.unwrap_or(Duration::MAX);

        for _ in 0..=MAX_REDIRECTS {
            let mut request = self.client.request(Method::GET, url)?.header(ACCEPT_ENCODING, encoding);
            if let Some(accept) = access.accept {
                request = request.header(ACCEPT, accept);
            }

            // Select the token again for each redirect, so that it never reaches another origin.
            if let Some(token) = access.token(url) {
                request = request.header(AUTHORIZATION, token.header_value()?);
            }

            let response = tokio::time::timeout(limit, request.send())
                .await
                .map_err(|_| FetchErrorKind::TimedOut { limit, setting: limits.timeout_setting })?
                .inspect_err(|error| *is_unreachable = error.is_connect())
                .map_err(|error| self.client.explain(error))?;

            // Store the authentication challenges, which the caller attaches to the error if the request fails.
            let challenge_headers = response.headers().get_all(WWW_AUTHENTICATE).iter();
            *challenges = challenge_headers.filter_map(|value| value.to_str().ok()).map(str::to_owned).collect();

            match response.status() {
                StatusCode::OK => return Ok(response),
                status if status.is_redirection() => *url = redirect_target(url, header_str(&response, "location"))?,
                _ => return Err(status_error(response, url, limits).await),
            }
        }

        Err(FetchErrorKind::TooManyRedirects)
    }
}

/// Returns the delay before the next attempt, or `None` if there is no next attempt.
fn retry_delay(failure: &FetchErrorKind, backoff: Duration, limits: Limits) -> Option<Duration> {
    if (failure.is_timeout() && !limits.retry_timeouts) || backoff > MAX_RETRY_DELAY {
        return None;
    }

    match failure {
        FetchErrorKind::Status { retry_after: Some(requested), .. } if *requested > MAX_REQUESTED_DELAY => None,
        FetchErrorKind::Status { retry_after: Some(requested), .. } => Some(backoff.max(*requested)),
        _ => Some(backoff),
    }
}

/// Sleeps for `delay`. A long delay is reported to the user, so that it is not mistaken for a hang.
async fn wait_before_retry(delay: Duration) {
    const MIN_REPORTED_DELAY: Duration = Duration::from_secs(5);

    let sleep = tokio::time::sleep(delay);
    if delay < MIN_REPORTED_DELAY {
        return sleep.await;
    }

    let status = format!("Waiting {}s before retrying the request", delay.as_secs());
    progress::waiting(&status, sleep).await;
}

/// Parses `Retry-After`, which is a number of seconds or a date.
fn parse_retry_after(value: &str, now: SystemTime) -> Option<Duration> {
    if let Ok(seconds) = value.trim().parse() {
        return Some(Duration::from_secs(seconds));
    }

    let date = httpdate::parse_http_date(value).ok()?;
    Some(date.duration_since(now).unwrap_or_default())
}

fn header_str<'r>(response: &'r Response, name: &str) -> Option<&'r str> {
    response.headers().get(name)?.to_str().ok()
}

fn redirect_target(url: &Url, location: Option<&str>) -> Result<Url, FetchErrorKind> {
    let location = location.ok_or(FetchErrorKind::InvalidRedirect)?;
    let mut next = url.join(location).map_err(|_| FetchErrorKind::InvalidRedirect)?;

    if !matches!(next.scheme(), "http" | "https") {
        return Err(FetchErrorKind::InvalidRedirect);
    }
    if url.scheme() == "https" && next.scheme() == "http" {
        return Err(FetchErrorKind::InsecureRedirect(redact_url(next.as_str())));
    }

    // Carry the URL's username and password over to a redirect within the same origin.
    if next.origin() == url.origin() && next.username().is_empty() {
        next.set_username(url.username()).map_err(|()| FetchErrorKind::InvalidRedirect)?;
        next.set_password(url.password()).map_err(|()| FetchErrorKind::InvalidRedirect)?;
    }
    Ok(next)
}

async fn status_error(response: Response, url: &Url, limits: Limits) -> FetchErrorKind {
    let status = response.status();
    let retry_after =
        header_str(&response, "retry-after").and_then(|value| parse_retry_after(value, SystemTime::now()));
    let rate_limited = header_str(&response, "x-ratelimit-remaining") == Some("0");

    // The body only adds detail to the error, so ignore a failure to read it.
    let limits = Limits { max_bytes: Some(MAX_ERROR_BYTES), ..limits };
    let body = body::copy(response, Vec::new(), limits, |_, _| {}).await.unwrap_or_default();

    // A query may hold a signature, which the server could echo in a form that cannot be redacted. Omit the message.
    let message = if url.query().is_some() { None } else { error_message(&body) };
    FetchErrorKind::Status { status, message, retry_after, rate_limited }
}

/// Extracts a readable message from an error response: its JSON `errors` or `message`, or one line of plain text.
fn error_message(body: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(body);
    let message = match serde_json::from_str(&text) {
        Ok(json) => json_error_message(&json)?,
        // Ignore markup and multi-line text.
        Err(_) if text.contains('<') || text.trim().lines().count() != 1 => return None,
        Err(_) => text.into_owned(),
    };

    let redacted = redact_urls(message.trim());
    let line: String = redacted.chars().filter(|c| !c.is_control()).take(MAX_ERROR_MESSAGE_CHARS).collect();
    if line.is_empty() { None } else { Some(line) }
}

fn json_error_message(json: &serde_json::Value) -> Option<String> {
    if let Some(errors) = json["errors"].as_array() {
        let messages: Vec<_> = errors.iter().filter_map(serde_json::Value::as_str).collect();
        return Some(messages.join("; "));
    }

    json["message"].as_str().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn honours_retry_after() {
        let backoff = Duration::from_secs(1);
        let url = Url::parse("https://example.com").unwrap();

        for (value, expected) in
            [("60", Some(60)), ("Thu, 01 Jan 1970 00:02:00 GMT", Some(120)), ("0", Some(1)), ("3600", None)]
        {
            let retry_after = parse_retry_after(value, SystemTime::UNIX_EPOCH);
            let failure = FetchErrorKind::Status {
                status: StatusCode::FORBIDDEN,
                message: None,
                retry_after,
                rate_limited: false,
            };

            assert_eq!(retry_delay(&failure, backoff, Limits::default()), expected.map(Duration::from_secs), "{value}");
            assert!(FetchError::new(&url, &OriginTokens::default(), failure).is_transient());
        }
    }

    #[test]
    fn basic_auth_stays_within_origin() {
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
    fn omits_unreadable_error_bodies() {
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
