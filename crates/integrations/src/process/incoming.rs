//! Parses the messages that an integration sends.

use serde::Deserialize;
use serde_json::Value as Json;

use super::sanitize::redacted_line;
use crate::protocol::LogMessage;
use crate::redaction::KnownSecrets;

/// JSON-RPC's code for an unknown method.
pub(super) const METHOD_NOT_FOUND: i64 = -32601;

const VERSION_FIELD: &[u8] = br#""jsonrpc""#;

/// The other fields of a JSON-RPC message.
const MESSAGE_FIELDS: [&str; 5] = ["id", "method", "params", "result", "error"];

/// How much of a line is shown in an error, in characters.
const MAX_EXCERPT_CHARS: usize = 200;

/// The maximum length of an error response's message, in characters.
const MAX_ERROR_CHARS: usize = 2_000;

/// A line of an integration's stdout.
#[derive(Debug, PartialEq)]
pub(super) enum IncomingMessage {
    /// A response.
    Response { id: u64, result: Result<Json, RpcError> },
    /// A `log` notification.
    Log(LogMessage),
    /// An unknown request or notification, which is ignored.
    Unknown { method: String },
    /// Output that is not meant as a message, such as a blank line or a library's log.
    Stray,
    /// A description of the invalid output.
    Invalid(String),
}

/// The error object of a JSON-RPC response.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(expecting = "an object with `code` and `message`")]
pub(super) struct RpcError {
    #[serde(default)]
    pub(super) code: i64,
    #[serde(default)]
    pub(super) message: String,
    #[serde(default)]
    pub(super) data: Json,
}

impl RpcError {
    /// Returns the hidden values that a hook had read before it failed.
    pub(super) fn blind_spots(&self) -> Vec<String> {
        Vec::deserialize(&self.data["blind_spots"]).unwrap_or_default()
    }

    /// Formats the code and the redacted message.
    pub(super) fn describe(&self, known: &KnownSecrets) -> String {
        format!("error {}: {}", self.code, redacted_line(&self.message, MAX_ERROR_CHARS, known))
    }
}

/// A JSON-RPC message before validation. Unknown fields are ignored.
#[derive(Deserialize)]
struct RawMessage {
    #[serde(default)]
    id: Json,
    #[serde(default)]
    method: Option<String>,
    #[serde(default)]
    params: Json,
    /// The result, if present. A `null` result, which `shutdown` returns, is distinct from a missing one.
    #[serde(default, deserialize_with = "deserialize_present")]
    result: Option<Json>,
    #[serde(default)]
    error: Option<RpcError>,
}

fn deserialize_present<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(deserializer).map(Some)
}

pub(super) fn parse(line: &[u8], known: &KnownSecrets) -> IncomingMessage {
    let line = line.trim_ascii();
    if !line.starts_with(b"{") && !line.starts_with(b"[{") {
        return IncomingMessage::Stray;
    }

    let message = parse_message(line, known);
    if find_version(line).is_some() {
        return message;
    }

    // A hand-written client may omit `jsonrpc`, but a logger can print fields such as `id`, `method` and `error` too.
    let fields: serde_json::Map<_, _> = serde_json::from_slice(line).unwrap_or_default();
    let has_other_fields = fields.keys().any(|name| !MESSAGE_FIELDS.contains(&name.as_str()));
    let is_usable = matches!(
        message,
        IncomingMessage::Response { result: Ok(Json::Object(_) | Json::Null) | Err(_), .. } | IncomingMessage::Log(_)
    );
    if is_usable && !has_other_fields { message } else { IncomingMessage::Stray }
}

fn find_version(line: &[u8]) -> Option<usize> {
    line.windows(VERSION_FIELD.len()).position(|window| window == VERSION_FIELD)
}

/// Splits a line in which a response follows other output without a line break.
pub(super) fn split_stray_prefix<'a>(
    line: &'a [u8],
    known: &KnownSecrets,
) -> Option<(&'a [u8], u64, Result<Json, RpcError>)> {
    let start = find_version(line)?.checked_sub(1)?;
    let (prefix, message) = line.split_at(start);

    let IncomingMessage::Response { id, result } = parse_message(message, known) else { return None };
    Some((prefix, id, result))
}

fn parse_message(line: &[u8], known: &KnownSecrets) -> IncomingMessage {
    let invalid = |reason: &str| IncomingMessage::Invalid(format!("{reason}: {}", excerpt(line, known)));
    if line.starts_with(b"[") {
        return invalid("JSON-RPC batches are not supported");
    }

    let message: RawMessage = match serde_json::from_slice(line) {
        Ok(message) => message,
        Err(error) => {
            let error = excerpt(error.to_string().as_bytes(), known);
            return invalid(&format!("invalid JSON-RPC message ({error})"));
        }
    };

    // Only requests and notifications have a method. Any other message must be a response.
    if let Some(method) = message.method {
        return parse_call(method, message.params, known);
    }

    let response = match (message.result, message.error) {
        (None, Some(error)) => Err(error),
        (Some(result), None) => Ok(result),
        (Some(_), Some(_)) => return invalid("response contains both `result` and `error`"),
        (None, None) => return invalid("expected a response or notification, found"),
    };

    match (message.id.as_u64(), response) {
        (Some(id), result) => IncomingMessage::Response { id, result },
        // A null ID means that the integration could not parse the request.
        (None, Err(error)) if message.id.is_null() => {
            IncomingMessage::Invalid(format!("error response has no request ID: {}", error.describe(known)))
        }
        (None, _) => invalid("response has an invalid request ID"),
    }
}

fn parse_call(method: String, params: Json, known: &KnownSecrets) -> IncomingMessage {
    if method == "log"
        && let Ok(message) = LogMessage::deserialize(params)
    {
        return IncomingMessage::Log(message);
    }
    IncomingMessage::Unknown { method: redacted_line(&method, MAX_EXCERPT_CHARS, known) }
}

/// Redacts and truncates output for use in a message.
pub(super) fn excerpt(line: &[u8], known: &KnownSecrets) -> String {
    redacted_line(&String::from_utf8_lossy(line), MAX_EXCERPT_CHARS, known)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(line: &[u8]) -> IncomingMessage {
        super::parse(line, &KnownSecrets::default())
    }

    #[test]
    fn classifies_stdout_lines() {
        let response = |id, result| IncomingMessage::Response { id, result: Ok(result) };
        assert_eq!(parse(b" \r"), IncomingMessage::Stray);
        assert_eq!(parse(br#"{"jsonrpc":"2.0","id":3,"result":null,"more":1}"#), response(3, Json::Null));
        assert_eq!(parse(b"{\"id\":4,\"result\":{\"status\":\"pass\"}}\r"), response(4, json!({"status": "pass"})));
        let error = RpcError { code: METHOD_NOT_FOUND, message: "no such method".into(), data: json!({}) };
        let line = br#"{"id":5,"error":{"code":-32601,"message":"no such method","data":{}}}"#;
        assert_eq!(parse(line), IncomingMessage::Response { id: 5, result: Err(error) });
        let line = br#"{"method":"log","params":{"level":"info","message":"x"}}"#;
        assert_eq!(parse(line), IncomingMessage::Log(LogMessage { level: "info".into(), message: "x".into() }));
        assert_eq!(
            parse(br#"{"jsonrpc":"2.0","method":"log","params":[]}"#),
            IncomingMessage::Unknown { method: "log".into() }
        );
        assert_eq!(
            parse(br#"{"jsonrpc":"2.0","id":1,"method":"ask"}"#),
            IncomingMessage::Unknown { method: "ask".into() }
        );
    }

    #[test]
    fn log_lines_are_not_messages() {
        for line in [
            "ready",
            "[INFO] ready",
            "[{}]",
            "{ a: 1 }",
            "{}",
            r#"got {"jsonrpc""#,
            r#"{"id":"a","error":"b"}"#,
            r#"{"id":2,"result":"ok"}"#,
            r#"{"id":2,"result":{},"level":"info"}"#,
            r#"{"method":"GET"}"#,
        ] {
            assert_eq!(parse(line.as_bytes()), IncomingMessage::Stray, "{line}");
        }
    }

    #[test]
    fn finds_response_after_partial_line() {
        let split = |line: &'static str| split_stray_prefix(line.as_bytes(), &KnownSecrets::default());

        assert_eq!(split(r#"wait...{"jsonrpc":"2.0","id":1,"result":2}"#), Some((&b"wait..."[..], 1, Ok(json!(2)))));
        assert_eq!(split(r#"got {"jsonrpc":"2.0","id":1,"method":"shutdown"}"#), None);
    }

    #[test]
    fn describes_invalid_messages() {
        let deep = "[".repeat(1000);
        let messages: Vec<String> = [
            "[{\"id\":1,\"result\":{}}]",
            "{\"id\":1",
            "{\"id\":1}",
            "{\"id\":-1,\"result\":{}}",
            "{\"id\":\"1\",\"result\":{}}",
            "{\"id\":1.5,\"result\":{}}",
            "{\"id\":null,\"error\":{\"code\":-32700,\"message\":\"cannot\\nread\"}}",
            "{\"id\":1,\"result\":{},\"error\":{}}",
            "{\"id\":1,\"error\":\"text\"}",
            "{\"method\":1}",
            &format!("{{\"id\":1,\"result\":{deep}"),
        ]
        .map(|line| match parse(line.replacen('{', r#"{"jsonrpc":"2.0","#, 1).as_bytes()) {
            IncomingMessage::Invalid(what) => what,
            other => panic!("{line}: {other:?}"),
        })
        .into();
        insta::assert_snapshot!(messages.join("\n"));
    }
}
