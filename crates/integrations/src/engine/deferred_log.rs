//! The process-wide log, which redacts secrets and writes to the log of the first call.

use std::sync::{Arc, OnceLock};

use denobridge_core::call::{LogLevel, LogSink};

use crate::ci_commands;
use crate::redaction::KnownSecrets;

/// A log whose sink is set by the host's first request. Earlier messages are dropped, but no hook runs that early.
pub(super) struct DeferredLog {
    log: OnceLock<Arc<dyn LogSink>>,
    /// The secrets to redact. An integration may receive values that must not be logged.
    known: KnownSecrets,
}

impl DeferredLog {
    pub(super) fn new(known: KnownSecrets) -> Self {
        Self { log: OnceLock::new(), known }
    }

    /// Sets the sink, unless one is already set.
    pub(super) fn init_sink(&self, log: &Arc<dyn LogSink>) {
        let _ = self.log.set(Arc::clone(log));
    }
}

impl LogSink for DeferredLog {
    fn enabled(&self, level: LogLevel) -> bool {
        self.log.get().is_some_and(|log| log.enabled(level))
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        if let Some(log) = self.log.get() {
            log.log(level, module, &ci_commands::escape(&self.known.scrub(message)), fields);
        }
    }
}
