//! Logs script traffic at trace level, for `denobridge try` and `TF_LOG=trace`. Secrets are redacted here, where they
//! are known.

use std::time::Duration;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::mask::{MASK, Secrets};
use denobridge_core::url::redact_urls;
use serde_json::Value as Json;

use super::sensitive_fields::SensitiveFields;
use denobridge_deno::ScriptError;
use denobridge_deno::message::response_secrets;

/// The module name of these log lines.
pub const MODULE: &str = "json-rpc";

/// The module name of the lines of the HTTP log.
pub const HTTP_MODULE: &str = "http";

/// The field that distinguishes the start or end of a process from a script's output.
pub const PROCESS_EVENT: (&str, &str) = ("event", "process");

/// Fields that the contract defines as sensitive. The Go provider's TypeScript library also uses `sensitive` inside a
/// state or result.
const SECRET_FIELDS: [&str; 7] = [
    "writeOnlyProps",
    "nextWriteOnlyProps",
    "sensitiveState",
    "currentSensitiveState",
    "sensitiveResult",
    "privateData",
    "sensitive",
];

/// Methods whose props may contain ephemeral values, which Terraform does not mark.
const EPHEMERAL_PROPS_METHODS: [&str; 2] = ["open", "invoke"];

/// Methods that a script need not implement.
pub const OPTIONAL_METHODS: [&str; 2] = ["modifyPlan", "close"];

/// One log line. JSON values are already serialized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrafficLine<'l> {
    /// A call to the script.
    Call { method: &'l str, params: &'l str },
    /// A progress notification.
    Progress {
        /// The method's name.
        method: &'l str,
        told: &'l str,
    },
    /// A successful response.
    Response {
        /// The method's name.
        method: &'l str,
        result: &'l str,
        milliseconds: &'l str,
    },
    /// The script does not implement this optional method.
    Unimplemented {
        /// The method's name.
        method: &'l str,
    },
    /// A failed call.
    Failure {
        /// The method's name.
        method: &'l str,
        error: &'l str,
        /// The duration of the call.
        milliseconds: &'l str,
    },
}

impl<'l> TrafficLine<'l> {
    /// Parses a log line that was written under [`MODULE`].
    pub fn parse(message: &str, fields: &[(&str, &'l str)]) -> Option<Self> {
        let field = |name: &str| fields.iter().find(|(field, _)| *field == name).map(|(_, value)| *value);
        let method = field("method")?;

        match message {
            "call" => Some(Self::Call { method, params: field("params")? }),
            "progress" => Some(Self::Progress { method, told: field("told")? }),
            "answer" => Some(Self::Response { method, result: field("result")?, milliseconds: field("milliseconds")? }),
            "absent" => Some(Self::Unimplemented { method }),
            "failure" => Some(Self::Failure { method, error: field("error")?, milliseconds: field("milliseconds")? }),
            _ => None,
        }
    }

    fn write(self, sink: &dyn LogSink, script: &str) {
        let script = redact_urls(script);
        let script = ("script", script.as_str());
        let trace = |message, fields: &[(&str, &str)]| sink.log(LogLevel::Trace, MODULE, message, fields);

        match self {
            Self::Call { method, params } => trace("call", &[script, ("method", method), ("params", params)]),
            Self::Progress { method, told } => trace("progress", &[script, ("method", method), ("told", told)]),
            Self::Response { method, result, milliseconds } => {
                trace("answer", &[script, ("method", method), ("result", result), ("milliseconds", milliseconds)]);
            }
            Self::Unimplemented { method } => trace("absent", &[script, ("method", method)]),
            Self::Failure { method, error, milliseconds } => {
                trace("failure", &[script, ("method", method), ("error", error), ("milliseconds", milliseconds)]);
            }
        }
    }
}

/// The values and fields to redact from one call.
#[derive(Clone, Copy)]
pub(crate) struct RedactionRules<'r> {
    pub secrets: &'r Secrets,
    pub fields: &'r SensitiveFields,
}

/// Logs a request if tracing is enabled.
pub(crate) fn log_call(sink: &dyn LogSink, script: &str, method: &str, params: &Json, redaction: RedactionRules<'_>) {
    if !sink.enabled(LogLevel::Trace) {
        return;
    }

    let mut params = params.clone();
    if EPHEMERAL_PROPS_METHODS.contains(&method)
        && let Some(props) = params.get_mut("props")
    {
        *props = Json::from(MASK);
    }

    TrafficLine::Call { method, params: &redacted_json(&params, redaction) }.write(sink, script);
}

/// Logs a progress message that is already redacted.
pub(crate) fn log_progress(sink: &dyn LogSink, script: &str, method: &str, message: &str) {
    TrafficLine::Progress { method, told: message }.write(sink, script);
}

/// Logs a response or error if tracing is enabled. Errors are already redacted.
pub(crate) fn log_outcome(
    sink: &dyn LogSink,
    script: &str,
    method: &str,
    outcome: &Result<Json, ScriptError>,
    elapsed: Duration,
    redaction: RedactionRules<'_>,
) {
    if !sink.enabled(LogLevel::Trace) {
        return;
    }

    if OPTIONAL_METHODS.contains(&method) && outcome.as_ref().is_err_and(ScriptError::is_method_not_found) {
        return TrafficLine::Unimplemented { method }.write(sink, script);
    }

    let milliseconds = &elapsed.as_millis().to_string();
    match outcome {
        Ok(result) => {
            let result = &redacted_json(result, redaction);
            TrafficLine::Response { method, result, milliseconds }.write(sink, script);
        }
        Err(error) => TrafficLine::Failure { method, error: &error.to_string(), milliseconds }.write(sink, script),
    }
}

/// Serializes JSON with its secrets redacted.
fn redacted_json(json: &Json, redaction: RedactionRules<'_>) -> String {
    fn redact_secret_fields(json: &Json) -> Json {
        match json {
            Json::Array(items) => items.iter().map(redact_secret_fields).collect(),
            Json::Object(fields) => {
                let fields = fields.iter().map(|(name, value)| {
                    let is_secret = SECRET_FIELDS.contains(&name.as_str()) && !value.is_null();
                    let redacted = if is_secret { Json::from(MASK) } else { redact_secret_fields(value) };
                    (name.clone(), redacted)
                });
                Json::Object(fields.collect())
            }
            other => other.clone(),
        }
    }

    // Redact the sensitive fields by name, and collect their values.
    let mut field_secrets = response_secrets(json);
    let mut json = redact_secret_fields(json);
    redaction.fields.redact(&mut json, &mut field_secrets);

    // Then redact by value, since a secret may also appear in other fields.
    let mut secrets = field_secrets.long();
    secrets.extend(redaction.secrets);
    secrets.mask_json(json).to_string()
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use serde_json::json;

    use super::*;
    use denobridge_deno::ScriptErrorKind;
    use denobridge_deno::message::{METHOD_NOT_FOUND, RpcError};

    /// The message and the fields of each line.
    type LogLines = Vec<(String, Vec<(String, String)>)>;

    #[derive(Default)]
    struct RecordingLog(Mutex<LogLines>);

    impl LogSink for RecordingLog {
        fn enabled(&self, _: LogLevel) -> bool {
            true
        }

        fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
            assert_eq!((level, module), (LogLevel::Trace, MODULE));
            let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
            self.0.lock().unwrap().push((message.to_owned(), fields));
        }
    }

    #[test]
    fn redacted_lines_round_trip() {
        let kept = RecordingLog::default();
        let mut secrets = Secrets::default();
        secrets.add_text("hunter2");
        let redaction = RedactionRules { secrets: &secrets, fields: &SensitiveFields::default() };
        let params = json!({ "props": { "url": "https://me:hunter2@host" }, "writeOnlyProps": { "pin": 1234 } });
        log_call(&kept, "s.ts", "create", &params, redaction);
        log_progress(&kept, "s.ts", "create", "half way");
        let result = Ok(json!({ "id": "1", "sensitiveState": { "pin": 1234 }, "state": null }));
        log_outcome(&kept, "s.ts", "create", &result, Duration::from_millis(12), redaction);
        let script = || "s.ts".to_owned();
        let failure = ScriptError { script: script(), method: None, kind: ScriptErrorKind::ShutDown };
        log_outcome(&kept, "s.ts", "create", &Err(failure), Duration::ZERO, redaction);
        let error = RpcError { code: METHOD_NOT_FOUND, message: "no".to_owned(), data: None, object: None };
        let kind = ScriptErrorKind::Refused { error: Box::new(error), uncaught: None };
        let absent = ScriptError { script: script(), method: Some("modifyPlan".to_owned()), kind };
        log_outcome(&kept, "s.ts", "modifyPlan", &Err(absent), Duration::ZERO, redaction);
        let lines = kept.0.lock().unwrap();
        let fields: Vec<Vec<(&str, &str)>> = lines
            .iter()
            .map(|(_, fields)| fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect())
            .collect();
        let read: Vec<_> =
            lines.iter().zip(&fields).map(|((message, _), fields)| TrafficLine::parse(message, fields)).collect();
        let method = "create";
        assert_eq!(
            read,
            [
                Some(TrafficLine::Call {
                    method,
                    params: r#"{"props":{"url":"https://me:(sensitive)@host"},"writeOnlyProps":"(sensitive)"}"#
                }),
                Some(TrafficLine::Progress { method, told: "half way" }),
                Some(TrafficLine::Response {
                    method,
                    result: r#"{"id":"1","sensitiveState":"(sensitive)","state":null}"#,
                    milliseconds: "12"
                }),
                Some(TrafficLine::Failure {
                    method,
                    error: "Script s.ts was not called: The provider is shutting down.",
                    milliseconds: "0"
                }),
                Some(TrafficLine::Unimplemented { method: "modifyPlan" }),
            ]
        );
    }
}
