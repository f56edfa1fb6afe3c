//! A log for tests that collects every line and progress message.

use std::sync::{Arc, Mutex};

use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink, ProgressSink};
use denobridge_framework::host::HostOptions;

#[derive(Default)]
pub(crate) struct CapturedLog(Mutex<String>);

impl CapturedLog {
    pub(crate) fn host_options(self: &Arc<Self>) -> HostOptions {
        let call = Call::new().with_log(Arc::clone(self) as _).with_progress(Arc::clone(self) as _);
        HostOptions { call, ..HostOptions::default() }
    }

    pub(crate) fn push(&self, line: &str) {
        self.0.lock().unwrap().extend([line, "\n"]);
    }

    pub(crate) fn take(&self) -> String {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

impl LogSink for CapturedLog {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, _: LogLevel, _: &str, message: &str, fields: &[(&str, &str)]) {
        self.push(message);
        fields.iter().for_each(|(_, value)| self.push(value));
    }
}

impl ProgressSink for CapturedLog {
    fn progress(&self, message: &str) {
        self.push(message);
    }
}
