//! Logs the HTTP requests that a script reports.

use denobridge_core::excerpt;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::connection::Connection;
use crate::message;

/// The variable that adds whole URLs, headers and bodies to the log.
const LEVEL_ENV_VAR: &str = "DENOBRIDGE_LOG_HTTP";

/// The maximum length of a header or a body, in characters.
const MAX_DETAIL_LENGTH: usize = 4096;

/// How much the log shows. The names are those of the `health` parameter `httpLog`.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum HttpLogLevel {
    Requests,
    Bodies,
}

impl HttpLogLevel {
    /// Returns the level that the environment selects, or a warning about an invalid value.
    pub(super) fn from_env() -> Result<Self, String> {
        match std::env::var(LEVEL_ENV_VAR).unwrap_or_default().as_str() {
            "" => Ok(Self::Requests),
            "bodies" => Ok(Self::Bodies),
            other => Err(format!("ignoring {LEVEL_ENV_VAR}={other:?}; the only value is `bodies`")),
        }
    }
}

/// The parameters of the notification `httpRequest`.
#[derive(Deserialize)]
struct HttpRequest {
    method: String,
    url: String,
    status: Option<u16>,
    /// Absent if the notification only adds details to an earlier one.
    milliseconds: Option<u64>,
    attempt: Option<u32>,
    #[serde(default)]
    details: Vec<String>,
}

impl HttpRequest {
    /// Returns the lines to log. Secrets are redacted first, because a part of one is no longer recognized.
    fn format(&self, level: HttpLogLevel, redact: impl Fn(&str) -> String) -> Vec<String> {
        let url = redact(&self.url);
        let url = if level == HttpLogLevel::Bodies { url } else { without_query_values(&url) };

        let outcome = match (self.milliseconds, self.status) {
            (None, _) => "response body".to_owned(),
            (Some(milliseconds), status) => {
                let status = status.map_or("failed".to_owned(), |status| status.to_string());
                format!("{status} ({milliseconds} ms, attempt {})", self.attempt.unwrap_or(1))
            }
        };

        let details = self.details.iter().filter(|_| level == HttpLogLevel::Bodies).map(|detail| {
            let text = redact(detail).replace('\r', "\\r").replace('\n', "\\n");
            format!("  {}", excerpt::shorten(&text, MAX_DETAIL_LENGTH))
        });
        [format!("{} {url} {outcome}", self.method)].into_iter().chain(details).collect()
    }
}

/// Handles the notification `httpRequest`.
pub(super) fn log_request(connection: &Connection, params: &Value) {
    let Some((level, request)) = connection.http_log.zip(HttpRequest::deserialize(params).ok()) else { return };

    let call_id = params.get("requestId").and_then(message::parse_id);
    let caller = call_id.and_then(|id| connection.session.calls().get(id)?.output.log.clone());

    for line in request.format(level, |text| connection.log.redact(text)) {
        connection.log.write_request(caller.as_ref(), &line);
    }
}

/// Converts `/a?b=1&c` to `/a?b=…&…`. A parameter without a name can be a secret too.
fn without_query_values(url: &str) -> String {
    let Some((location, query)) = url.split_once('?') else { return url.to_owned() };

    let hide = |parameter: &str| match parameter.split_once('=') {
        Some((name, value)) if !value.trim_matches('=').is_empty() => format!("{name}=…"),
        _ => "…".to_owned(),
    };
    format!("{location}?{}", query.split('&').map(hide).collect::<Vec<_>>().join("&"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn format(level: HttpLogLevel, url: &str, body: &str) -> Vec<String> {
        let params = json!({ "method": "GET", "url": url, "status": 200, "milliseconds": 5, "details": [body] });
        HttpRequest::deserialize(params).unwrap().format(level, |text| text.replace("a?b&c=d", "(sensitive)"))
    }

    #[test]
    fn redacts_before_it_drops_values() {
        let lines = format(HttpLogLevel::Requests, "http://h/a?b&c=d?page=2&dG9rZW4=&token", "< body");
        assert_eq!(lines, ["GET http://h/(sensitive)?page=…&…&… 200 (5 ms, attempt 1)"]);
    }

    #[test]
    fn redacts_before_it_shortens_a_body() {
        let start = "x".repeat(MAX_DETAIL_LENGTH - 4);
        let lines = format(HttpLogLevel::Bodies, "http://h/?page=2", &format!("{start}a?b&c=d\nend"));

        assert_eq!(lines[0], "GET http://h/?page=2 200 (5 ms, attempt 1)");
        assert!(!lines[1].contains("a?b") && !lines[1].contains("end"), "{}", lines[1]);
    }
}
