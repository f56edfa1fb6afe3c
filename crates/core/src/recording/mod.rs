//! The recording format for both protocols: replayable JSON Lines with secrets redacted.
//!
//! The protocol servers convert their messages to JSON, and the caller chooses the output. See
//! `crates/core/spec/recording.md` for the format.

mod compare;
mod placeholders;
mod substitution;
mod values;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

use serde_json::{Map, Value as Json, json};

pub use compare::{Difference, differences};
pub use placeholders::Placeholders;
pub use values::{from_json, to_json};

use crate::CallError;
use crate::cty::Value;
pub use crate::mask::carry_marks;

/// The format version. Readers reject unsupported versions.
pub const FORMAT: u64 = 1;

/// The fields that identify the resource or type of a request. They are never redacted, because replay requires them,
/// and Terraform and Pulumi show them in plaintext anyway.
pub const STRUCTURAL: [&str; 7] = ["type_name", "action_type", "target_type_name", "urn", "type", "tok", "schema"];

/// The protocol of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallProtocol {
    /// A Pulumi protocol call to denobridge.
    Door,
    /// A Terraform protocol call to the provider.
    Seam,
}

impl CallProtocol {
    /// Returns the name used in recordings.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Door => "door",
            Self::Seam => "seam",
        }
    }
}

/// A call extension that holds the decoded form of a request's raw state. Raw state is plain JSON, so this value is
/// needed to tell which attributes are marked as secret.
#[derive(Clone, Debug)]
pub struct MarkedState(pub Value);

/// The sequence number and start time of a call in progress.
#[derive(Clone, Copy, Debug)]
pub struct CallStart {
    number: u64,
    at: Instant,
}

/// A request and its response.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// The protocol.
    pub side: CallProtocol,
    /// The RPC name.
    pub procedure: String,
    /// The component's type name.
    pub resource: Option<String>,
    /// The resource address or URN.
    pub subject: Option<String>,
    /// The request.
    pub request: Json,
    /// The response or error.
    pub answer: Result<Json, Json>,
}

/// Records the calls of one process. Each line names its process, so several processes can share a file.
pub struct Recorder {
    process: String,
    started_at: Instant,
    calls: AtomicU64,
    placeholders: Placeholders,
    is_stopped: AtomicBool,
    write: Box<dyn Fn(&str) + Send + Sync>,
}

impl std::fmt::Debug for Recorder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Recorder").field("process", &self.process).finish_non_exhaustive()
    }
}

impl Recorder {
    /// Creates a recorder. `process` must be unique in the file. `write` receives newline-terminated lines and must
    /// write each one atomically.
    #[must_use]
    pub fn new(process: String, write: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self {
            process,
            started_at: Instant::now(),
            calls: AtomicU64::new(0),
            placeholders: Placeholders::default(),
            is_stopped: AtomicBool::new(false),
            write: Box::new(write),
        }
    }

    /// Returns the placeholders for secrets.
    #[must_use]
    pub fn placeholders(&self) -> &Placeholders {
        &self.placeholders
    }

    /// Starts a call. Sequence numbers and timestamps record the order and overlap of calls.
    pub fn begin(&self) -> CallStart {
        CallStart { number: self.calls.fetch_add(1, Ordering::Relaxed), at: Instant::now() }
    }

    /// Records a finished call.
    ///
    /// The caller must first register the call's sensitive values with [`Self::placeholders`]. Any remaining
    /// occurrences of those values in the request or response are then redacted.
    pub fn end(&self, start: CallStart, exchange: Exchange) {
        let mut line = self.new_line(exchange.side.name());
        line.insert("call".to_owned(), start.number.into());
        line.insert("procedure".to_owned(), exchange.procedure.into());
        if let Some(resource) = exchange.resource {
            line.insert("resource".to_owned(), resource.into());
        }
        if let Some(subject) = exchange.subject.as_deref() {
            line.insert("subject".to_owned(), subject.into());
        }

        let micros = |instant: Instant| {
            let elapsed = instant.saturating_duration_since(self.started_at);
            u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX)
        };
        line.insert("started_us".to_owned(), micros(start.at).into());
        line.insert("ended_us".to_owned(), micros(Instant::now()).into());

        let mut request = exchange.request;
        let (response_key, mut response) = match exchange.answer {
            Ok(response) => ("response", response),
            Err(error) => ("error", error),
        };
        self.placeholders.mask_call(exchange.subject.as_deref(), &mut [&mut request, &mut response]);
        line.insert("request".to_owned(), request);
        line.insert(response_key.to_owned(), response);

        self.write_line(line);
    }

    /// Records metadata, such as the package being served.
    pub fn note(&self, kind: &str, facts: Map<String, Json>) {
        let mut line = self.new_line(kind);

        let mut facts = Json::Object(facts);
        self.placeholders.mask_call(None, &mut [&mut facts]);
        if let Json::Object(facts) = facts {
            line.extend(facts);
        }

        self.write_line(line);
    }

    /// Records a schema without redaction, since a schema contains no values.
    pub fn schema(&self, procedure: &str, response: Json) {
        let mut line = self.new_line("schema");
        line.insert("procedure".to_owned(), procedure.into());
        line.insert("response".to_owned(), response);
        self.write_line(line);
    }

    /// Records why the calls of this process cannot be redacted, and writes nothing more.
    #[doc(hidden)]
    pub fn stop(&self, reason: &str) {
        self.note("stopped", Map::from_iter([("reason".to_owned(), reason.into())]));
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    fn new_line(&self, kind: &str) -> Map<String, Json> {
        let mut line = Map::new();
        line.insert("format".to_owned(), FORMAT.into());
        line.insert("kind".to_owned(), kind.into());
        line.insert("process".to_owned(), self.process.clone().into());
        line
    }

    fn write_line(&self, line: Map<String, Json>) {
        if self.is_stopped.load(Ordering::Relaxed) {
            return;
        }

        let mut text = Json::Object(line).to_string();
        text.push('\n');
        (self.write)(&text);
    }
}

/// Serializes a call error.
#[must_use]
pub fn error_to_json(error: &CallError) -> Json {
    match error {
        CallError::Unimplemented { procedure } => json!({ "kind": "unimplemented", "procedure": procedure }),
        CallError::Cancelled => json!({ "kind": "cancelled" }),
        CallError::DeadlineExceeded { whom, limit } => {
            json!({ "kind": "deadline_exceeded", "whom": whom, "limit": limit })
        }
        CallError::Unavailable { message } => json!({ "kind": "unavailable", "message": message }),
        CallError::Internal { message } => json!({ "kind": "internal", "message": message }),
    }
}

/// Deserializes a call error.
#[must_use]
pub fn error_from_json(json: &Json) -> CallError {
    let text = |name: &str| json[name].as_str().unwrap_or_default().to_owned();

    match json["kind"].as_str().unwrap_or_default() {
        "unimplemented" => {
            let name = text("procedure");
            let procedure = crate::provider::PROCEDURES.iter().copied().find(|procedure| *procedure == name);
            CallError::Unimplemented { procedure: procedure.unwrap_or("the procedure") }
        }
        "cancelled" => CallError::Cancelled,
        "deadline_exceeded" => CallError::DeadlineExceeded { whom: text("whom"), limit: text("limit") },
        "unavailable" => CallError::Unavailable { message: text("message") },
        _ => CallError::Internal { message: text("message") },
    }
}

#[cfg(test)]
mod tests;
