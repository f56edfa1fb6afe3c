//! What the tests of this module share.

pub(crate) mod server;

use super::log::{LogLevel, LogSink};
use super::{Limits, Pool, PoolOptions, ScriptSpec};
use denobridge_process::children::{Watcher, WatcherProgram};
use std::sync::{Arc, Mutex};

pub(crate) use denobridge_test_support::deno;

/// Keeps every line.
#[derive(Default)]
pub(crate) struct Recorded(Mutex<Vec<(LogLevel, String)>>);

impl LogSink for Recorded {
    fn log(&self, level: LogLevel, script: &str, message: &str) {
        self.0.lock().unwrap().push((level, format!("{script}: {message}")));
    }
}

impl Recorded {
    pub(crate) fn at(&self, level: LogLevel) -> Vec<String> {
        self.0.lock().unwrap().iter().filter(|line| line.0 == level).map(|line| line.1.clone()).collect()
    }
}

/// A folder with one script in it, and a pool to run it.
pub(crate) struct Bench {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) pool: Pool,
    pub(crate) log: Arc<Recorded>,
}

impl Bench {
    pub(crate) fn new(limits: Limits) -> Self {
        let log = Arc::new(Recorded::default());
        // A test program is no watcher; that one is tested by a program of its own.
        let watcher = Watcher::new(WatcherProgram::None);
        let pool = Pool::new(PoolOptions { limits, log: log.clone(), watcher, configuration: Arc::default() });
        Self { folder: tempfile::tempdir().unwrap(), pool, log }
    }

    /// Writes the script: the reading of messages, with `cases` in the switch over their methods.
    pub(crate) fn script(&self, cases: &str) -> ScriptSpec {
        self.raw_script(&include_str!("testdata/server.ts").replace("/* CASES */", cases))
    }

    pub(crate) fn raw_script(&self, text: &str) -> ScriptSpec {
        let path = self.folder.path().join("script.ts");
        std::fs::write(path, text).unwrap();
        self.spec()
    }

    pub(crate) fn spec(&self) -> ScriptSpec {
        ScriptSpec { working_directory: Some(self.folder.path().into()), ..ScriptSpec::new(deno(), "script.ts") }
    }
}
