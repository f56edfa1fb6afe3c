//! Fault tests and shared test helpers.

mod bad_scripts;
#[cfg(unix)]
mod commands;
mod faults;
#[cfg(unix)]
mod run;
pub(crate) mod server;

use crate::log::{LogLevel, LogSink};
use crate::{Limits, Pool, PoolOptions, ScriptSpec};
use denobridge_process::children::{Watcher, WatcherProgram};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub(crate) use denobridge_test_support::deno;

/// Returns the oldest supported Deno.
pub(crate) fn oldest_deno() -> PathBuf {
    denobridge_test_support::find_tool("bin/deno-oldest").unwrap()
}

/// Waits until a condition holds.
pub(crate) async fn wait_until(what: &str, holds: impl Fn() -> bool) {
    let started = Instant::now();
    while !holds() {
        assert!(started.elapsed() < Duration::from_secs(60), "never: {what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Records every line.
#[derive(Default)]
pub(crate) struct RecordingLog(Mutex<Vec<(LogLevel, String)>>);

impl LogSink for RecordingLog {
    fn log(&self, level: LogLevel, script: &str, message: &str) {
        self.0.lock().unwrap().push((level, format!("{script}: {message}")));
    }
}

impl RecordingLog {
    /// Waits until a line ends with `text`.
    pub(crate) async fn wait_for(&self, text: &str) {
        wait_until(text, || self.0.lock().unwrap().iter().any(|(_, line)| line.ends_with(text))).await;
    }

    pub(crate) fn lines_at(&self, level: LogLevel) -> Vec<String> {
        self.0.lock().unwrap().iter().filter(|line| line.0 == level).map(|line| line.1.clone()).collect()
    }
}

/// A folder with one script in it, and a pool to run it.
pub(crate) struct PoolFixture {
    pub(crate) dir: tempfile::TempDir,
    pub(crate) pool: Pool,
    pub(crate) log: Arc<RecordingLog>,
}

impl PoolFixture {
    pub(crate) fn new(limits: Limits) -> Self {
        let log = Arc::new(RecordingLog::default());
        // The test binary cannot act as the watcher, which has its own test program.
        let watcher = Watcher::new(WatcherProgram::None);
        let pool = Pool::isolated(PoolOptions { limits, log: log.clone(), watcher, configuration: Arc::default() });
        Self { dir: tempfile::tempdir().unwrap(), pool, log }
    }

    /// Writes a minimal JSON-RPC server with `cases` added to its method switch.
    pub(crate) fn write_script(&self, cases: &str) -> ScriptSpec {
        self.write_raw_script(&include_str!("testdata/server.ts").replace("/* CASES */", cases))
    }

    pub(crate) fn write_raw_script(&self, text: &str) -> ScriptSpec {
        let path = self.dir.path().join("script.ts");
        std::fs::write(path, text).unwrap();
        self.spec()
    }

    pub(crate) fn spec(&self) -> ScriptSpec {
        ScriptSpec { working_directory: Some(self.dir.path().into()), ..ScriptSpec::new(deno(), "script.ts") }
    }
}
