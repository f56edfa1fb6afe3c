//! Encodes JSON-RPC messages for scripts and interprets the messages that they send.

use super::object_id;
use denobridge_core::mask::Secrets;
use serde::Serialize;
use serde_json::{Map, Value, json};

/// JSON-RPC's code for a method that does not exist.
pub const METHOD_NOT_FOUND: i64 = -32601;
/// JSON-RPC's code for an internal error, which libraries return for uncaught exceptions.
pub(crate) const INTERNAL_ERROR: i64 = -32603;

/// The Language Server Protocol's code for a call that stopped because it was cancelled.
pub(crate) const REQUEST_CANCELLED: i64 = -32800;

/// The error object of a JSON-RPC response.
#[derive(Debug, Clone, PartialEq)]
pub struct RpcError {
    /// The error code, defined either by JSON-RPC or by the script.
    pub code: i64,
    /// The error message.
    pub message: String,
    /// Additional data from the script.
    pub data: Option<Value>,
    /// The `id` from a result sent alongside the error, which identifies an object that was still created.
    pub object: Option<Box<str>>,
}

/// A message from a script.
#[derive(Debug, PartialEq)]
pub(crate) enum Message {
    /// A response. `id` is absent if the script could not parse the request.
    Response { id: Option<u64>, outcome: Result<Value, RpcError> },
    /// A request from the script, or a notification if `id` is absent.
    Call { id: Option<Value>, method: String, params: Value },
    /// A JSON value that is not a message.
    Other(Value),
}

/// A request that borrows its params.
#[derive(Serialize)]
struct Request<'p> {
    jsonrpc: &'static str,
    id: u64,
    method: &'p str,
    params: &'p Value,
}

/// Encodes a request. `params` must be an object.
pub(crate) fn encode_request(id: u64, method: &str, params: &Value) -> Vec<u8> {
    encode_line(&Request { jsonrpc: "2.0", id, method, params })
}

pub(crate) fn encode_notification(method: &str, params: &Value) -> Vec<u8> {
    encode_line(&json!({ "jsonrpc": "2.0", "method": method, "params": params }))
}

/// Encodes the response to a request from the script: null, or an error for an unknown method.
pub(crate) fn encode_response(id: &Value, unknown_method: Option<&str>) -> Vec<u8> {
    let Some(method) = unknown_method else {
        return encode_line(&json!({ "jsonrpc": "2.0", "id": id, "result": null }));
    };

    let error = json!({ "code": METHOD_NOT_FOUND, "message": format!("Method not found: {method}") });
    encode_line(&json!({ "jsonrpc": "2.0", "id": id, "error": error }))
}

/// Encodes the response to a request from the script that failed.
pub(crate) fn encode_error(id: &Value, reason: &str) -> Vec<u8> {
    encode_line(&json!({ "jsonrpc": "2.0", "id": id, "error": { "code": INTERNAL_ERROR, "message": reason } }))
}

fn encode_line(message: &impl Serialize) -> Vec<u8> {
    let mut line = Vec::with_capacity(256);

    // Serializing JSON values to memory cannot fail.
    let written = serde_json::to_writer(&mut line, message);
    debug_assert!(written.is_ok());

    line.push(b'\n');
    line
}

/// Parses the messages in a JSON value. An array is treated as a JSON-RPC batch.
pub(crate) fn parse_messages(value: Value) -> Vec<Message> {
    match value {
        Value::Array(items) if !items.is_empty() && items.iter().all(Value::is_object) => {
            items.into_iter().map(parse_message).collect()
        }
        other => vec![parse_message(other)],
    }
}

/// Parses a message leniently: `jsonrpc` is optional, IDs may be strings, and a missing `result` (from a handler that
/// returned `undefined`) is null.
fn parse_message(value: Value) -> Message {
    let Value::Object(mut fields) = value else { return Message::Other(value) };

    // A message with a method is a request from the script, or a notification if it has no ID.
    if let Some(Value::String(method)) = fields.get("method") {
        let method = method.clone();
        let params = fields.swap_remove("params").unwrap_or_else(|| Value::Object(Map::new()));
        let id = fields.swap_remove("id").filter(|id| !id.is_null());
        return Message::Call { id, method, params };
    }

    let id = fields.get("id").and_then(parse_id);
    if let Some(error) = fields.swap_remove("error")
        && !error.is_null()
    {
        // A failed call may still have created an object, whose ID the script sends in `result`.
        let result_id = fields.get("result").and_then(|result| result.get("id"));
        let object = result_id.and_then(object_id::parse).map(Into::into);
        return Message::Response { id, outcome: Err(RpcError { object, ..parse_rpc_error(error) }) };
    }

    match fields.swap_remove("result") {
        Some(result) => Message::Response { id, outcome: Ok(result) },
        None if id.is_some() => Message::Response { id, outcome: Ok(Value::Null) },
        None => Message::Other(Value::Object(fields)),
    }
}

/// Returns the request ID, if `value` is a response.
pub(crate) fn response_id(value: &Value) -> Option<u64> {
    let has_outcome = value.get("result").is_some() || value.get("error").is_some();
    if !has_outcome || value.get("method").is_some() {
        return None;
    }

    parse_id(value.get("id")?)
}

pub(super) fn parse_id(id: &Value) -> Option<u64> {
    match id {
        Value::Number(number) => number.as_u64(),
        Value::String(text) => text.parse().ok(),
        _ => None,
    }
}

fn parse_rpc_error(error: Value) -> RpcError {
    match error {
        Value::Object(mut fields) => RpcError {
            code: fields.get("code").and_then(Value::as_i64).unwrap_or(INTERNAL_ERROR),
            message: match fields.swap_remove("message") {
                Some(Value::String(text)) => text,
                Some(other) => other.to_string(),
                None => String::new(),
            },
            data: fields.swap_remove("data").filter(|data| !data.is_null()),
            object: None,
        },
        Value::String(message) => RpcError { code: INTERNAL_ERROR, message, data: None, object: None },
        other => RpcError { code: INTERNAL_ERROR, message: other.to_string(), data: None, object: None },
    }
}

/// Returns the values that a script's response declares sensitive.
pub fn response_secrets(result: &Value) -> Secrets {
    let mut secrets = Secrets::default();
    for pointer in ["/sensitiveState", "/sensitiveResult", "/state/sensitive", "/result/sensitive"] {
        if let Some(value) = result.pointer(pointer) {
            secrets.add_json(value);
        }
    }
    secrets
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ok(id: u64, result: Value) -> Message {
        Message::Response { id: Some(id), outcome: Ok(result) }
    }

    #[test]
    fn parses_responses() {
        assert_eq!(parse_message(json!({"jsonrpc": "2.0", "id": 1, "result": {"a": 1}})), ok(1, json!({"a": 1})));
        assert_eq!(parse_message(json!({"id": "1", "result": null})), ok(1, Value::Null));
        assert_eq!(parse_message(json!({"id": 1})), ok(1, Value::Null));
        assert_eq!(parse_message(json!({"id": 1, "error": null, "result": 2})), ok(1, json!(2)));
        let error = |message: &str, data| RpcError { code: -32000, message: message.into(), data, object: None };
        assert_eq!(
            parse_message(json!({"id": 1, "error": {"code": -32000, "message": "no", "data": {"x": 1}}})),
            Message::Response { id: Some(1), outcome: Err(error("no", Some(json!({"x": 1})))) }
        );
        assert_eq!(
            parse_message(json!({"id": 1, "error": {"code": -32000, "message": "no"}, "result": {"id": "x"}})),
            Message::Response { id: Some(1), outcome: Err(RpcError { object: Some("x".into()), ..error("no", None) }) }
        );
        assert_eq!(
            parse_message(json!({"id": null, "error": {"code": -32000, "message": "no"}})),
            Message::Response { id: None, outcome: Err(error("no", None)) }
        );
        assert_eq!(
            parse_message(json!({"id": 1, "error": "no"})),
            Message::Response {
                id: Some(1),
                outcome: Err(RpcError { code: INTERNAL_ERROR, message: "no".into(), data: None, object: None })
            }
        );
    }

    #[test]
    fn parses_calls_and_other_values() {
        assert_eq!(
            parse_message(json!({"method": "invokeProgress", "params": {"message": "m"}})),
            Message::Call { id: None, method: "invokeProgress".into(), params: json!({"message": "m"}) }
        );
        assert_eq!(
            parse_message(json!({"method": "x", "id": "a"})),
            Message::Call { id: Some(json!("a")), method: "x".into(), params: json!({}) }
        );
        assert_eq!(parse_message(json!({"level": "info"})), Message::Other(json!({"level": "info"})));
        assert_eq!(parse_messages(json!([1])), [Message::Other(json!([1]))]);
        assert_eq!(parse_messages(json!([{"id": 1}, {"id": 2}])), [ok(1, Value::Null), ok(2, Value::Null)]);
    }

    #[test]
    fn requests_are_one_line() {
        let line = String::from_utf8(encode_request(3, "create", &json!({"props": {"a": "b\nc"}}))).unwrap();
        assert_eq!(
            line,
            "{\"jsonrpc\":\"2.0\",\"id\":3,\"method\":\"create\",\"params\":{\"props\":{\"a\":\"b\\nc\"}}}\n"
        );
    }
}
