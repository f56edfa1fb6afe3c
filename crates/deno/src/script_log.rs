//! Redacts a process's output and routes it to the right log.
//!
//! Output belongs to the running call. With concurrent calls, it goes to the provider's log, so it is never attributed to
//! the wrong resource.

use super::log::{LogLevel, LogSink};
use super::message::RpcError;
use denobridge_core::mask::Secrets;
use std::sync::Arc;

use parking_lot::Mutex;

#[derive(Clone)]
pub(crate) struct ScriptLog {
    script: Arc<str>,
    provider: Arc<dyn LogSink>,
    /// The log of the call that started the process, or the provider's log if that call is unknown.
    starter: Arc<dyn LogSink>,
    callers: Arc<Mutex<CallerLogs>>,
    secrets: Arc<Mutex<KnownSecrets>>,
}

#[derive(Default)]
struct KnownSecrets {
    /// Secrets that are redacted until the process exits, because a script can print them at any time.
    permanent: Secrets,
    /// The short secrets of each running call. A finished call's secrets remain until the next call starts, to cover
    /// late output.
    calls: Vec<Arc<Secrets>>,
    /// The union of `calls`.
    short: Secrets,
}

/// The logs of the running calls.
#[derive(Default)]
struct CallerLogs {
    serving: Vec<(u64, Arc<dyn LogSink>)>,
    last_number: u64,
    /// Receives output between calls. Defaults to the provider's log.
    idle: Option<Arc<dyn LogSink>>,
}

impl ScriptLog {
    /// Creates a log whose startup output goes to `starter`.
    pub(crate) fn new(script: &str, provider: Arc<dyn LogSink>, starter: Option<Arc<dyn LogSink>>) -> Self {
        let callers = CallerLogs { idle: starter.clone(), ..CallerLogs::default() };
        let starter = starter.unwrap_or_else(|| Arc::clone(&provider));

        Self {
            script: script.into(),
            provider,
            starter,
            callers: Arc::new(Mutex::new(callers)),
            secrets: Arc::default(),
        }
    }

    /// Routes output to `caller`. Returns a handle for [`release_caller`](Self::release_caller).
    pub(crate) fn attach_caller(&self, caller: Option<&Arc<dyn LogSink>>) -> u64 {
        let caller = Arc::clone(caller.unwrap_or(&self.provider));

        let mut callers = self.callers.lock();
        callers.last_number += 1;
        let number = callers.last_number;
        callers.serving.push((number, caller));
        number
    }

    /// Returns the number of calls that have finished or are running, and how many of them are running.
    pub(crate) fn call_counts(&self) -> (u64, usize) {
        let callers = self.callers.lock();
        (callers.last_number, callers.serving.len())
    }

    /// Marks a call as finished. An `exclusive` call still receives output until the next call starts.
    pub(crate) fn release_caller(&self, number: u64, exclusive: bool) {
        let mut callers = self.callers.lock();
        let Some(index) = callers.serving.iter().position(|(other, _)| *other == number) else { return };

        let (_, caller) = callers.serving.swap_remove(index);
        callers.idle = exclusive.then_some(caller);
    }

    /// Routes output between calls to the provider's log. Used after startup and before shutdown.
    pub(crate) fn reset_idle_log(&self) {
        self.callers.lock().idle = None;
    }

    /// Redacts `secrets` for the life of the process.
    pub(crate) fn add_secrets(&self, secrets: &Secrets) {
        self.secrets.lock().permanent.extend(secrets);
    }

    /// Registers a call's secrets for redaction. Long secrets are redacted until the process exits. Short secrets are
    /// returned, and are redacted for as long as the caller holds the returned value.
    #[must_use]
    pub(crate) fn begin_call(&self, secrets: &Secrets) -> Arc<Secrets> {
        let call_secrets = Arc::new(secrets.short());

        let KnownSecrets { permanent, calls, short } = &mut *self.secrets.lock();
        permanent.extend(&secrets.long());

        // Forget the short secrets of finished calls, which have dropped their references.
        calls.retain(|call| Arc::strong_count(call) > 1);
        calls.push(Arc::clone(&call_secrets));

        // Rebuild the union of the short secrets of all running calls.
        *short = Secrets::default();
        for call in calls {
            short.extend(call);
        }

        call_secrets
    }

    /// Redacts output that could come from any running call.
    pub(crate) fn redact(&self, text: &str) -> String {
        let secrets = self.secrets.lock();
        secrets.permanent.mask_with(&secrets.short, text).into_owned()
    }

    /// Redacts the permanent secrets and `call_secrets` from a call's error.
    pub(crate) fn redact_error(&self, mut error: RpcError, call_secrets: &Secrets) -> RpcError {
        let secrets = self.secrets.lock();

        error.message = secrets.permanent.mask_with(call_secrets, &error.message).into_owned();
        error.data = error.data.map(|data| call_secrets.mask_json(secrets.permanent.mask_json(data)));
        error
    }

    /// Logs process output or a message about it.
    pub(crate) fn write(&self, level: LogLevel, message: &str) {
        let caller_log = {
            let callers = self.callers.lock();
            match callers.serving.as_slice() {
                [] => callers.idle.as_ref().map(Arc::clone),
                [(_, log)] => Some(Arc::clone(log)),
                // Output cannot be attributed to one of several concurrent calls.
                _ => None,
            }
        };

        let sink = caller_log.as_ref().unwrap_or(&self.provider);
        sink.log(level, &self.script, &self.redact(message));
    }

    /// Logs output that is known to belong to the call with the log `caller`.
    pub(crate) fn write_to(&self, caller: Option<&Arc<dyn LogSink>>, level: LogLevel, message: &str) {
        caller.unwrap_or(&self.provider).log(level, &self.script, &self.redact(message));
    }

    pub(crate) fn logs_requests(&self) -> bool {
        self.provider.logs_requests()
    }

    /// Logs a redacted line of the HTTP log, for the call with the log `caller`.
    pub(crate) fn write_request(&self, caller: Option<&Arc<dyn LogSink>>, line: &str) {
        caller.unwrap_or(&self.provider).log_request(&self.script, line);
    }

    pub(crate) fn log_lifecycle(&self, level: LogLevel, message: &str) {
        self.starter.log_process_event(level, &self.script, &self.redact(message));
    }

    pub(crate) fn warn(&self, message: &str) {
        self.write(LogLevel::Warning, message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::NoopLogSink;
    use crate::tests::RecordingLog;

    #[test]
    fn redacted_error_data_stays_valid_json() {
        let log = ScriptLog::new("s.ts", Arc::new(NoopLogSink), None);
        let mut secrets = Secrets::default();
        secrets.add_text("PASS\"word");
        log.add_secrets(&secrets);
        let data = serde_json::json!({"body": {"t": "PASS\"word"}, "sent": r#"{"t":"PASS\"word"}"#});
        let message = r#"HTTP 400 for body {"t":"PASS\"word"}"#.to_owned();
        let error =
            log.redact_error(RpcError { code: 1, message, data: Some(data), object: None }, &Secrets::default());
        assert_eq!(error.message, r#"HTTP 400 for body {"t":"(sensitive)"}"#);
        let data = serde_json::json!({"body": {"t": "(sensitive)"}, "sent": r#"{"t":"(sensitive)"}"#});
        assert_eq!(error.data, Some(data));
    }

    #[test]
    fn routes_lines_to_sole_caller() {
        let sinks: [Arc<RecordingLog>; 3] = std::array::from_fn(|_| Arc::default());
        let [provider, first, second] = &sinks;
        let sink = |recorded: &Arc<RecordingLog>| -> Arc<dyn LogSink> { Arc::clone(recorded) as _ };
        let log = ScriptLog::new("s.ts", sink(provider), Some(sink(first)));
        let line = |text: &str| log.write(LogLevel::Info, text);
        line("starts");
        log.reset_idle_log();
        line("between");
        let one = log.attach_caller(Some(&sink(first)));
        line("of the first");
        let two = log.attach_caller(Some(&sink(second)));
        line("of one of two");
        log.release_caller(one, false);
        line("of the second");
        log.release_caller(two, true);
        line("of the second, late");
        let unknown = log.attach_caller(None);
        line("of nobody");
        log.release_caller(unknown, false);
        line("idle");
        log.log_lifecycle(LogLevel::Info, "ended");
        let lines = |recorded: &Arc<RecordingLog>| recorded.lines_at(LogLevel::Info).join(", ").replace("s.ts: ", "");
        assert_eq!(lines(provider), "between, of one of two, of nobody, idle");
        assert_eq!(lines(first), "starts, of the first, ended");
        assert_eq!(lines(second), "of the second, of the second, late");
    }
}
