//! Records how each command of a run ended, for the verdict of `--format`.
//!
//! The commands of a script run in separate processes, and the script may ignore their failures. Each process therefore
//! leaves its records in the run directory.

use std::io;
use std::path::PathBuf;

use denobridge_process::files::write_atomically;
use serde::{Deserialize, Serialize};

use crate::run_state::{CommandDir, HostProcess, RunFolder};

const RECORD_DIR: &str = "command-records";

/// The state of a command.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum CommandRecord {
    /// The command was refused, or ran without a check.
    Unchecked(String),
    /// A checked command has started. The record remains if its process is killed.
    Unfinished,
    Succeeded {
        code: u8,
    },
    Failed(String),
}

/// The records of a run.
pub(super) struct CommandRecords {
    dir: PathBuf,
}

impl CommandRecords {
    pub(super) fn of(run: &RunFolder) -> Self {
        Self { dir: run.path().join(RECORD_DIR) }
    }

    /// Returns `true` if this process has started a checked command.
    pub(super) fn has_started(&self) -> bool {
        self.file("status").exists()
    }

    /// Saves a record of this process. A later status replaces an earlier one, but never an `Unchecked` record.
    pub(super) fn save(&self, record: &CommandRecord) -> io::Result<()> {
        let kind = if matches!(record, CommandRecord::Unchecked(_)) { "unchecked" } else { "status" };

        std::fs::create_dir_all(&self.dir)?;
        write_atomically(&self.file(kind), &serde_json::to_vec(record)?)
    }

    /// Reads the records of all processes.
    pub(super) fn read(&self) -> io::Result<Vec<CommandRecord>> {
        std::fs::create_dir_all(&self.dir)?;
        CommandDir::new(self.dir.clone()).records("process")
    }

    fn file(&self, kind: &str) -> PathBuf {
        self.dir.join(format!("process-{}-{kind}.json", HostProcess::this_process().run_id()))
    }
}
