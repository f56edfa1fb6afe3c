//! The directory of a checked command. Providers that send events register themselves in it.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_process::files::write_atomically;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{HostProcess, RunFolder};

/// The environment variable that holds the command's folder, or [`UNCHECKED`].
pub(crate) const COMMAND_ENV_VAR: &str = "DENOBRIDGE_RUN_COMMAND";

/// The value of `COMMAND_ENV_VAR` for a script's processes, which may only make changes through a checked command.
pub(crate) const UNCHECKED: &str = "unchecked";

const BYPASS_MARKER: &str = "bypass";

/// The private folder of a Terraform or Pulumi command whose plan `denobridge run` checks.
#[derive(Clone, Debug)]
pub struct CommandDir(PathBuf);

impl CommandDir {
    /// Creates the folder of the command that this process runs.
    ///
    /// # Errors
    /// Returns an error if the folder cannot be created.
    pub fn create(run: &RunFolder) -> io::Result<Self> {
        let path = run.path().join(format!("command-{}", HostProcess::this_process().run_id()));
        std::fs::create_dir_all(&path)?;
        Ok(Self(path))
    }

    /// Returns the folder of the command that started this provider, if the command is checked.
    #[must_use]
    pub fn from_env() -> Option<Self> {
        std::env::var_os(COMMAND_ENV_VAR).filter(|path| path != UNCHECKED).map(|path| Self(path.into()))
    }

    pub(crate) fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// Returns the path of the directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the name that identifies the command within its run.
    pub(crate) fn name(&self) -> Arc<str> {
        self.0.file_name().unwrap_or_default().to_string_lossy().into()
    }

    /// Records that the provider with this source address sends events.
    pub fn add_participant(&self, address: &str) {
        // Ignore write errors: a missing record only makes integrations receive extra events.
        let _ = self.add_record("provider", &address);
    }

    pub(crate) fn participants(&self) -> Vec<String> {
        self.records("provider").unwrap_or_default()
    }

    /// Stores a record of the given kind.
    ///
    /// # Errors
    /// Returns an error if the record cannot be written.
    pub fn add_record(&self, kind: &str, record: &impl Serialize) -> io::Result<()> {
        let name = format!("{kind}-{}.json", crate::report::next_request_number());
        write_atomically(&self.0.join(name), &serde_json::to_vec(record)?)
    }

    /// Reads all records of the given kind.
    ///
    /// # Errors
    /// Returns an error if a record is unreadable or invalid.
    pub fn records<T: DeserializeOwned>(&self, kind: &str) -> io::Result<Vec<T>> {
        let mut records = Vec::new();
        for entry in std::fs::read_dir(&self.0)? {
            let entry = entry?;
            if entry.file_name().to_str().is_some_and(|name| name.starts_with(kind) && name.ends_with(".json")) {
                let contents = std::fs::read(entry.path())?;
                records.push(serde_json::from_slice(&contents)?);
            }
        }
        Ok(records)
    }
}

/// Returns `true` if this provider's host was started without the check that its run requires.
pub(crate) fn is_unchecked() -> bool {
    std::env::var_os(COMMAND_ENV_VAR).is_some_and(|value| value == UNCHECKED)
}

/// Records that a command bypassed its check. This fails the run even if the script ignores the command's failure.
pub(crate) fn record_bypass(run: &RunFolder) {
    // Ignore write errors, since the provider refuses the change regardless.
    let _ = std::fs::write(run.path().join(BYPASS_MARKER), "");
}

pub(crate) fn has_bypass(run: &RunFolder) -> bool {
    run.path().join(BYPASS_MARKER).exists()
}
