//! The lenient JSON-RPC protocol of scripts: stray output is logged, and a call fails only if its response is lost.

use super::ProgressSink;
use super::commands::{self, Commands, OutputTarget};
use super::http_log::{self, HttpLogLevel};
use super::locking::LockRequest;
use crate::error::{PartialResponse, ProcessExit, RecentOutput, ScriptErrorKind};
use crate::log::LogLevel;
use crate::message::{self, Message, RpcError};
use crate::object_id::{self, ReportedId};
use crate::permission::DeniedCommands;
use crate::script_log::ScriptLog;
use crate::stderr;
use denobridge_core::excerpt::{self, shorten};
use denobridge_core::mask::Secrets;
use denobridge_process::rpc::{Call, OutputTail, Protocol, Session};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// The state that callers share with the background tasks of one script process.
pub(super) struct Connection {
    pub(super) session: Session<Self>,
    pub(super) log: ScriptLog,
    pub(super) commands: Commands,
    /// The level of the HTTP log, if it is on.
    pub(super) http_log: Option<HttpLogLevel>,
    /// Lets a background task respond to a request of the script.
    this: Weak<Self>,
    /// Recent log lines.
    pub(super) stderr: OutputTail,
    /// The recent log lines that an error may show.
    quotable: OutputTail,
    /// Whether the script may run commands, whose stdout an error must not show.
    may_run_commands: bool,
    /// Set once `shutdown` is sent. Protocol errors are then logged at debug level.
    pub(super) stopping: AtomicBool,
    /// Whether the script requested cancellation notifications.
    pub(super) supports_cancel: AtomicBool,
    /// Whether the process is retired: it accepts no new calls, but may still respond to pending ones.
    retired: AtomicBool,
    /// Recent stdout lines that were not responses.
    stray: OutputTail,
    /// A partially received response.
    unfinished: Mutex<Option<Box<PartialResponse>>>,
    /// Every command that the process was denied.
    pub(super) denied_commands: DeniedCommands,
}

/// The receivers of a call's notifications.
#[derive(Default)]
pub(super) struct PendingCall {
    pub(super) progress: Option<ProgressSink>,
    pub(super) reported_id: Option<ReportedId>,
    pub(super) output: OutputTarget,
    pub(super) locks: Option<UnboundedSender<LockRequest>>,
    pub(super) denied_commands: Option<DeniedCommands>,
}

/// The state of a process at the start of a call.
pub(super) struct CallMark {
    line: u64,
    calls: u64,
    /// Whether another call was running.
    overlaps: bool,
}

/// The cancellation notification, named as in the Language Server Protocol.
const CANCEL_METHOD: &str = "$/cancelRequest";
/// How long a script may take to react to a cancellation, if it blocks its process.
const CANCEL_HANDLING_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of stray lines that an error shows.
const MAX_STRAY_LINES: u64 = 8;
/// The maximum length of quoted output, in characters.
const MAX_EXCERPT_LENGTH: usize = 200;
/// The number of stderr lines that the error of a call shows.
const MAX_STDERR_LINES: usize = 20;
/// The maximum length of each of those lines, in characters.
const MAX_STDERR_LINE_LENGTH: usize = 500;
const UNKNOWN_EXIT: ProcessExit = ProcessExit { code: None, signal: None };

impl Protocol for Connection {
    type Response = Value;
    type Error = ScriptErrorKind;
    type Context = PendingCall;

    const FIRST_ID: u64 = 0;
    const REQUIRES_STDIN: bool = false;
    const DISCONNECT_GRACE: Duration = Duration::from_secs(1);
    const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

    fn session(&self) -> &Session<Self> {
        &self.session
    }

    fn disconnected(&self) {
        self.close(ScriptErrorKind::OutputClosed { output: self.recent_output() });
    }

    fn exited(&self, status: Option<ExitStatus>) {
        let exit = status.map_or(UNKNOWN_EXIT, ProcessExit::from);
        self.close(ScriptErrorKind::Ended { exit, output: self.recent_output(), unfinished: self.partial_response() });
    }
}

impl Connection {
    pub(super) fn new(log: ScriptLog, commands: Commands, may_run_commands: bool) -> Arc<Self> {
        let http_log = log.logs_requests().then(|| {
            HttpLogLevel::from_env().unwrap_or_else(|warning| {
                log.warn(&warning);
                HttpLogLevel::Requests
            })
        });

        Arc::new_cyclic(|this| Self {
            this: Weak::clone(this),
            http_log,
            commands,
            session: Session::default(),
            log,
            stderr: OutputTail::default(),
            quotable: OutputTail::default(),
            may_run_commands,
            stopping: AtomicBool::new(false),
            supports_cancel: AtomicBool::new(false),
            retired: AtomicBool::new(false),
            stray: OutputTail::default(),
            unfinished: Mutex::default(),
            denied_commands: DeniedCommands::default(),
        })
    }

    /// Returns the params of `health`: log lines may carry a level prefix, and there may be a separate channel
    /// and an HTTP log.
    pub(super) fn health_params(&self) -> Value {
        let mut params = json!({ "logLevels": true, "channel": cfg!(unix) && self.may_run_commands });
        if let Some(level) = self.http_log {
            params["httpLog"] = json!(level);
        }
        params
    }

    pub(super) fn is_usable(&self) -> bool {
        !self.retired.load(SeqCst) && !self.session.outbox.is_closed()
    }

    pub(super) fn send(
        &self,
        method: &str,
        params: &Value,
        pending: PendingCall,
    ) -> Result<Call<'_, Self>, ScriptErrorKind> {
        let call = Call::send(self, pending, |id| message::encode_request(id, method, params).into())?;
        if !call.sent {
            return Err(self.close_reason());
        }
        Ok(call)
    }

    /// Logs a recoverable protocol error.
    fn warn(&self, text: &str) {
        let level = if self.stopping.load(SeqCst) { LogLevel::Debug } else { LogLevel::Warning };
        self.log.write(level, text);
    }

    /// Stops accepting calls. The running ones may finish.
    pub(super) fn retire(&self) {
        self.retired.store(true, SeqCst);
    }

    pub(super) fn kill(&self) {
        self.retire();
        self.session.kill.cancel();
    }

    /// Waits until the process is reaped and its pending calls have failed.
    pub(super) async fn wait_for_exit(&self) -> ProcessExit {
        self.session.wait().await.map_or(UNKNOWN_EXIT, ProcessExit::from)
    }

    /// Fails all pending and future calls. The first error wins.
    pub(super) fn close(&self, error: ScriptErrorKind) {
        let mut calls = self.session.calls();
        self.session.outbox.close();

        // An object ID in the error can only be attributed to a call if no other is pending.
        if calls.only().is_some() {
            calls.fail_all(&error);
        }
        calls.close(error.without_object_id());
    }

    pub(super) fn close_reason(&self) -> ScriptErrorKind {
        self.session.calls().closed().cloned().unwrap_or(ScriptErrorKind::ShutDown)
    }

    pub(super) fn timeout_error(&self, limit: Duration, of_call: bool, cancelled: bool) -> ScriptErrorKind {
        // A limit that comes from a deadline has a distracting fraction.
        let limit = if of_call && limit.as_secs() > 1 { Duration::from_secs(limit.as_secs()) } else { limit };

        ScriptErrorKind::CallTimeout {
            limit,
            of_call,
            cancelled,
            output: self.recent_output(),
            unfinished: self.partial_response(),
        }
    }

    pub(super) fn recent_output(&self) -> Box<RecentOutput> {
        let stdout = if self.may_run_commands { Vec::new() } else { self.stray.last(MAX_STRAY_LINES) };
        Box::new(RecentOutput { stderr: self.quotable.all(), stdout })
    }

    /// Marks the start of a call, for [`stderr_excerpt`](Self::stderr_excerpt).
    pub(super) fn mark_call(&self) -> CallMark {
        let (calls, running) = self.log.call_counts();
        CallMark { line: self.quotable.mark(), calls, overlaps: running > 1 }
    }

    /// Quotes the last lines of stderr since the start of a call.
    pub(super) fn stderr_excerpt(&self, mark: &CallMark) -> Option<String> {
        let (calls, _) = self.log.call_counts();
        let is_shared = mark.overlaps || calls != mark.calls;
        let heading = if is_shared { excerpt::SHARED_STDERR } else { excerpt::STDERR };

        let lines = self.quotable.lines_since(mark.line);
        self.quote(heading, &lines[lines.len().saturating_sub(MAX_STDERR_LINES)..])
    }

    pub(super) fn quote(&self, heading: &str, lines: &[String]) -> Option<String> {
        // Redact again, because a response may have declared a secret after the line was stored.
        let redacted: Vec<_> =
            lines.iter().map(|line| shorten(&self.log.redact(line), MAX_STDERR_LINE_LENGTH)).collect();
        excerpt::quote(heading, &redacted)
    }

    fn partial_response(&self) -> Option<Box<PartialResponse>> {
        let mut partial = self.unfinished.lock().clone()?;
        partial.excerpt = self.log.redact(&partial.excerpt);
        Some(partial)
    }

    pub(super) fn set_partial_response(&self, partial: Option<Box<PartialResponse>>) {
        *self.unfinished.lock() = partial;
    }

    pub(super) fn handle_log_line(&self, level: LogLevel, line: &str, is_quotable: bool) {
        for piece in stderr::split_chunks(&self.log.redact(line)) {
            self.log.write(level, piece);
            self.stderr.push(piece.to_owned());
            if is_quotable {
                self.quotable.push(piece.to_owned());
            }
        }
    }

    /// Redacts and truncates output for use in a message.
    pub(super) fn excerpt(&self, text: &str) -> String {
        shorten(&self.log.redact(text), MAX_EXCERPT_LENGTH)
    }

    /// Logs a stdout line that is not a message. No call fails, because its response can still arrive.
    pub(super) fn handle_stray_line(&self, line: &str) {
        let line = self.excerpt(line);
        self.warn(&format!("ignoring non-JSON-RPC output on stdout: {line}"));
        self.stray.push(line);
    }

    /// Fails the call whose ID appears in a malformed message, or else all pending calls.
    pub(super) fn handle_malformed_message(&self, line: &str, reason: String, head: &str, object: Option<String>) {
        let line = self.log.redact(line);
        self.warn(&format!("malformed message on stdout ({reason}): {line}"));

        let error = ScriptErrorKind::BrokenAnswer { line, reason, object: object.map(Into::into) };
        self.retire();

        let mut calls = self.session.calls();
        let pending_id = extract_request_id(head).filter(|id| calls.get(*id).is_some());
        if let Some(id) = pending_id.or(calls.only()) {
            calls.complete(id, Err(error));
        } else {
            calls.fail_all(&error.without_object_id());
        }
    }

    /// Returns `true` if `value` is the response to a pending call.
    pub(super) fn is_pending_response(&self, value: &Value) -> bool {
        message::response_id(value).is_some_and(|id| self.session.calls().get(id).is_some())
    }

    pub(super) fn handle_message(&self, message: Message) {
        match message {
            Message::Response { id, outcome } => self.handle_response(id, outcome),
            Message::Call { id, method, params } => self.handle_call(id.as_ref(), &method, &params),
            Message::Other(value) => self.handle_stray_line(&value.to_string()),
        }
    }

    fn handle_response(&self, id: Option<u64>, outcome: Result<Value, RpcError>) {
        // An error without an ID means that the script could not parse a request. Attribute the error to a call only if
        // exactly one is pending, since failing the wrong call would discard that call's real response.
        let id = if id.is_none() && outcome.is_err() { self.session.calls().only() } else { id };
        let Some(id) = id else {
            self.warn("ignoring response without a request ID");
            return;
        };

        let result = outcome.map_err(ScriptErrorKind::from_rpc_error);
        if !self.session.calls().complete(id, result) {
            self.warn(&format!("ignoring response with unknown request ID {id}"));
            self.stray.push(format!("(response with unknown request ID {id})"));
        }
    }

    /// Handles a notification from the script, and responds if it was sent as a request.
    fn handle_call(&self, id: Option<&Value>, method: &str, params: &Value) {
        let mut unknown_method = None;
        match (method, id) {
            ("invokeProgress", _) => self.handle_progress(params),
            ("reportId", _) => self.handle_report_id(params),
            ("reportWrite", _) => self.handle_report_write(params),
            ("reportSecret", _) => self.handle_report_secret(params),
            ("commandDenied", _) => self.handle_command_denied(params),
            ("commandOutput", _) => commands::log_output(self, params),
            ("httpRequest", _) => http_log::log_request(self, params),
            ("stopCommand", Some(id)) if self.may_run_commands => {
                if let Some(connection) = self.this.upgrade() {
                    commands::stop(connection, id.clone(), params);
                }
                return;
            }
            ("lock", Some(id)) => return self.handle_lock(id, params, LockRequest::lock(id, params)),
            ("unlock", Some(id)) => return self.handle_lock(id, params, Some(LockRequest::unlock(id))),
            _ => {
                self.log.write(LogLevel::Debug, &format!("ignoring call to unknown method `{method}`"));
                unknown_method = Some(method);
            }
        }

        if let Some(id) = id {
            self.session.outbox.send(message::encode_response(id, unknown_method));
        }
    }

    /// Forwards a `lock` or an `unlock` request to the running call, which responds to it.
    fn handle_lock(&self, id: &Value, params: &Value, request: Option<LockRequest>) {
        let call_id = params.get("requestId").and_then(message::parse_id);
        let sender = call_id.and_then(|call_id| self.session.calls().get(call_id)?.locks.clone());

        if sender.zip(request).is_some_and(|(sender, request)| sender.send(request).is_ok()) {
            return;
        }

        let reason = "`lock` requires a string `key` and the `requestId` of a running call";
        self.session.outbox.send(message::encode_error(id, reason));
    }

    /// Passes a `reportWrite` request on to its call.
    fn handle_report_write(&self, params: &Value) {
        let call_id = params.get("requestId").and_then(message::parse_id);
        if let Some(receiver) = call_id.and_then(|call_id| self.session.calls().get(call_id)?.reported_id.clone()) {
            receiver.report_write();
        }
    }

    /// Stores the object ID from a `reportId` notification.
    ///
    /// The notification is ignored unless it identifies a single call. A resource that stored the ID of another
    /// resource's object would later delete the wrong object.
    fn handle_report_id(&self, params: &Value) {
        let Some(id) = params.get("id").and_then(object_id::parse) else {
            self.log.warn("ignored `reportId`: `id` must be a non-empty string or a number");
            return;
        };

        let calls = self.session.calls();
        let call_id = match params.get("requestId").filter(|request_id| !request_id.is_null()) {
            Some(request_id) => message::parse_id(request_id),
            // In a retired process, the notification may come from a call that timed out but is still running.
            None if self.retired.load(SeqCst) => None,
            // Without a request ID, the notification is unambiguous only if exactly one call is running.
            None => calls.only(),
        };
        let receiver = call_id.and_then(|call_id| calls.get(call_id)?.reported_id.clone());
        drop(calls);

        if let Some(receiver) = receiver {
            receiver.set(id);
        } else {
            let warning =
                format!("ignored `reportId` for {id:?}: `requestId` does not identify a running \"create\" call");
            self.log.warn(&self.log.redact(&warning));
        }
    }

    /// Stores a refusal for the process, and for the call that started the command.
    fn handle_command_denied(&self, params: &Value) {
        let Some(text) = params["message"].as_str() else { return };

        let call_id = params.get("requestId").and_then(message::parse_id);
        let caller = call_id.and_then(|call_id| self.session.calls().get(call_id)?.denied_commands.clone());
        for list in caller.iter().chain([&self.denied_commands]) {
            list.add(self.log.redact(text));
        }
    }

    /// Redacts a value from all later output of this process.
    fn handle_report_secret(&self, params: &Value) {
        let mut secrets = Secrets::default();
        secrets.add_json(&params["value"]);
        self.log.add_secrets(&secrets.long());
    }

    /// Forwards a progress message to the call that `requestId` identifies. Concurrent scripts must set `requestId`.
    fn handle_progress(&self, params: &Value) {
        let text = match params.get("message") {
            Some(Value::String(text)) => self.log.redact(text),
            Some(other) => self.log.redact(&other.to_string()),
            None => return,
        };

        let calls = self.session.calls();
        let sink = match params.get("requestId").and_then(Value::as_u64) {
            Some(id) => calls.get(id).and_then(|call| call.progress.clone()),
            None => {
                // Without a request ID, forward the message only if exactly one call accepts progress.
                let mut sinks = calls.contexts().filter_map(|call| call.progress.clone());
                let first = sinks.next();
                let is_ambiguous = sinks.next().is_some();
                if is_ambiguous { None } else { first }
            }
        };
        drop(calls);

        match sink {
            Some(sink) => sink(text),
            None => self.log.write(LogLevel::Info, &text),
        }
    }
}

/// A guard that retires the process if the call is dropped before it completes.
pub(super) struct CallGuard<'a> {
    pub(super) shared: &'a Connection,
    /// The JSON-RPC request ID, or `None` for an HTTP request.
    pub(super) id: Option<u64>,
    /// Whether the process serves one call at a time.
    pub(super) exclusive: bool,
    pub(super) done: bool,
}

impl CallGuard<'_> {
    /// Sends the cancellation notification if the script supports it. The script may still respond.
    pub(super) fn notify_cancelled(&self) {
        if let Some(id) = self.id
            && self.shared.supports_cancel.load(SeqCst)
        {
            let notification = message::encode_notification(CANCEL_METHOD, &json!({ "id": id }));
            self.shared.session.outbox.send(notification);
        }
    }

    /// Cancels the call, and waits for the commands that the script stops in response.
    pub(super) async fn stop_commands(&self) {
        let connection = self.shared;
        if !connection.may_run_commands || !connection.supports_cancel.load(SeqCst) || self.id.is_none() {
            return;
        }

        // The script handles messages in order, so its requests to stop commands precede this response.
        self.notify_cancelled();
        if let Ok(mut health) = connection.send("health", &connection.health_params(), PendingCall::default()) {
            let _ = tokio::time::timeout(CANCEL_HANDLING_TIMEOUT, health.response()).await;
        }

        connection.commands.wait().await;
    }
}

impl Drop for CallGuard<'_> {
    fn drop(&mut self) {
        if self.done {
            return;
        }

        if self.exclusive {
            self.shared.kill();
        } else {
            // A cancelled call that outlives its grace period is notified twice, which is harmless.
            self.notify_cancelled();
            self.shared.retire();
        }
    }
}

/// Extracts the request ID from the start of a malformed message.
fn extract_request_id(head: &str) -> Option<u64> {
    let (_, after_key) = head.split_once("\"id\"")?;
    let value = after_key.trim_start().strip_prefix(':')?.trim_start();

    // The ID may be a number or a string.
    let digits = value.trim_start_matches('"');
    let end = digits.find(|character: char| !character.is_ascii_digit()).unwrap_or(digits.len());
    digits[..end].parse().ok()
}
