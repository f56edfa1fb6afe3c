//! The JSON-RPC protocol of integrations: one message per line. An invalid message fails all pending calls.

use std::process::ExitStatus;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use denobridge_core::call::LogLevel;
use denobridge_process::rpc::{self, Call, Framing, LaunchedProcess, Line, Protocol, Segment, Signal};
use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use tokio::time::{Instant, timeout_at};

use super::child_log::{ChildLog, MAX_STDERR_LINE_BYTES};
use super::failure::Exit;
use super::incoming::{IncomingMessage, RpcError, excerpt, parse, split_stray_prefix};
use super::limits::Limits;
use crate::protocol::{Shutdown, ShutdownReason};

/// One process of an integration. Dropping it kills the process.
pub(super) struct Session(Arc<SessionInner>);

struct SessionInner {
    session: rpc::Session<Self>,
    log: Arc<ChildLog>,
    limits: Limits,
    violations: Mutex<ProtocolViolations>,
    kill_reason: OnceLock<Arc<str>>,
}

#[derive(Default)]
struct ProtocolViolations {
    count: u32,
    /// A violation that occurred before any request was sent. The first call returns it as its error.
    early: Option<Arc<str>>,
}

type CallResult = Result<Result<Json, RpcError>, SessionError>;

/// The reason that a call received no response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SessionError {
    TimedOut,
    Exited(Arc<Exit>),
    /// The process violated the protocol.
    ProtocolViolation(Arc<str>),
}

impl Session {
    pub(super) fn new(launched: LaunchedProcess, log: Arc<ChildLog>, limits: &Limits) -> Self {
        let inner = Arc::new(SessionInner {
            session: Default::default(),
            log,
            limits: limits.clone(),
            violations: Default::default(),
            kill_reason: Default::default(),
        });

        let mut stdout = Framing::new(limits.line);
        let decode_stdout =
            move |inner: &SessionInner, bytes: &[u8]| stdout.feed(bytes, |segment| inner.handle_line(&segment));

        let mut stderr = Framing::new(MAX_STDERR_LINE_BYTES);
        let mut is_remainder = false;
        let decode_stderr = move |inner: &SessionInner, bytes: &[u8]| {
            stderr.feed(bytes, |segment| {
                // Skip the remainder of an overlong line: it could begin in the middle of a secret and evade redaction.
                if !is_remainder {
                    inner.log.log_output(segment.bytes());
                }
                is_remainder = matches!(segment, Segment::Cut(_));
            });
        };

        rpc::attach(Arc::clone(&inner), launched, decode_stdout, decode_stderr);
        Self(inner)
    }

    /// Sends a request and waits for the response. A timeout or a dropped future cancels the request.
    pub(super) async fn call(&self, method: &str, params: Arc<str>, deadline: Instant) -> CallResult {
        let mut call = {
            // Holding the lock while sending also keeps IDs in order on the wire.
            let mut violations = self.0.violations.lock();
            if let Some(violation) = violations.early.take() {
                return Err(SessionError::ProtocolViolation(violation));
            }
            Call::send(&*self.0, (), |id| Line::request(id, method, params))?
        };

        timeout_at(deadline, call.response()).await.unwrap_or(Err(SessionError::TimedOut))
    }

    /// Returns `true` if the process has exited or is being killed.
    pub(super) fn has_exited(&self) -> bool {
        self.0.session.calls().closed().is_some() || self.0.session.kill.is_cancelled()
    }

    /// Returns the exit details that are known so far.
    pub(super) fn exit_details(&self) -> Arc<Exit> {
        match self.0.session.calls().closed() {
            Some(SessionError::Exited(exit)) => Arc::clone(exit),
            _ => Arc::new(Exit { reason: self.0.kill_reason.get().cloned(), ..Exit::default() }),
        }
    }

    /// Waits for the process to exit.
    pub(super) async fn wait(&self) {
        self.0.session.wait().await;
    }

    /// Sends `shutdown`, then SIGTERM and SIGKILL if necessary.
    pub(super) async fn shutdown(&self, reason: ShutdownReason) {
        let SessionInner { session, log, limits, .. } = &*self.0;
        let deadline = Instant::now() + limits.grace;

        if let Ok(params) = serde_json::to_string(&Shutdown { reason }) {
            // The process may exit without responding.
            let _ = self.call("shutdown", params.into(), deadline).await;
        }

        let warn = |signal| match signal {
            Signal::Terminate => {
                let seconds = limits.grace.as_secs_f64();
                let message = format!("did not exit within {seconds}s of `shutdown`; sending SIGTERM");
                log.log_lifecycle(LogLevel::Warn, &message);
            }
            Signal::Kill => {
                log.log_lifecycle(LogLevel::Warn, "did not exit after SIGTERM; sending SIGKILL");
                self.0.kill("ignored SIGTERM");
            }
        };
        session.shut_down(deadline, Some(limits.termination), warn).await;
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.0.session.kill.cancel();
    }
}

impl Protocol for SessionInner {
    type Response = Result<Json, RpcError>;
    type Error = SessionError;
    type Context = ();

    const FIRST_ID: u64 = 1;
    const REQUIRES_STDIN: bool = true;
    const DISCONNECT_GRACE: Duration = Duration::from_millis(250);
    const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

    fn session(&self) -> &rpc::Session<Self> {
        &self.session
    }

    fn abandoned(&self, id: u64) {
        // A request that is still queued can be withdrawn. Otherwise, ask the integration to cancel it.
        if !self.session.outbox.withdraw(id) {
            let cancel = json!({ "jsonrpc": "2.0", "method": "cancel", "params": { "id": id } });
            self.session.outbox.send(format!("{cancel}\n").into_bytes());
        }
    }

    fn disconnected(&self) {
        self.kill("closed stdin or stdout");
    }

    fn exited(&self, status: Option<ExitStatus>) {
        let exit = Exit { status, reason: self.kill_reason.get().cloned(), last_lines: self.log.recent_stderr() };
        self.log.log_lifecycle(LogLevel::Debug, &exit.to_string());
        self.session.calls().close(SessionError::Exited(Arc::new(exit)));
    }
}

impl SessionInner {
    fn kill(&self, reason: &str) {
        let _ = self.kill_reason.set(reason.into());
        self.session.kill.cancel();
    }

    /// Handles a line of stdout.
    fn handle_line(&self, segment: &Segment<'_>) {
        if self.session.kill.is_cancelled() {
            return;
        }

        if let Segment::Cut(line) = segment {
            let start = excerpt(line, self.log.known_secrets());
            self.kill("exceeded the line length limit");
            self.record_violation(&format!("line exceeds the limit of {} bytes: {start}", self.limits.line));
            return;
        }

        match parse(segment.bytes(), self.log.known_secrets()) {
            IncomingMessage::Response { id, result } => self.handle_response(id, result),
            IncomingMessage::Log(message) => self.log.log_notification(&message),
            IncomingMessage::Unknown { method } => {
                self.log.write(LogLevel::Debug, &format!("ignoring call to unknown method `{method}`"));
            }
            IncomingMessage::Stray => self.handle_stray_line(segment.bytes()),
            IncomingMessage::Invalid(violation) => self.record_violation(&violation),
        }
    }

    fn handle_stray_line(&self, line: &[u8]) {
        let Some((output, id, result)) = split_stray_prefix(line, self.log.known_secrets()) else {
            return self.log.log_output(line);
        };

        self.log.log_output(output);
        self.handle_response(id, result);
    }

    fn handle_response(&self, id: u64, response: Result<Json, RpcError>) {
        if self.session.calls().complete(id, Ok(response)) {
            return;
        }

        if self.session.calls().issued().contains(&id) {
            self.log.write(LogLevel::Warn, &format!("ignoring late response to request {id}"));
        } else {
            self.record_violation(&format!("response has unknown request ID {id}"));
        }
    }

    /// Records a protocol violation and fails all pending calls, since the invalid line could have been the response to
    /// any of them.
    fn record_violation(&self, message: &str) {
        self.log.write(LogLevel::Warn, &format!("protocol violation: {message}"));

        let mut violations = self.violations.lock();
        let mut calls = self.session.calls();
        if calls.issued().is_empty() {
            violations.early.get_or_insert_with(|| message.into());
        }

        violations.count += 1;
        if violations.count > self.limits.faults {
            self.kill("sent too many invalid messages");
        }

        calls.fail_all(&SessionError::ProtocolViolation(message.into()));
    }
}
