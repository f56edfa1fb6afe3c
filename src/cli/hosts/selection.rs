//! The executable that a project runs for one plugin.

use std::fmt;
use std::path::PathBuf;

use super::{Build, HostError, Machine};

/// The result of resolving a plugin as its tool does.
#[derive(Debug)]
pub(in crate::cli) struct Selection {
    /// The plugin's name or address, and its version if known.
    pub plugin: String,
    pub outcome: Outcome,
    /// The setting that takes precedence over the installed plugin.
    pub overridden_by: Option<String>,
}

/// What happens when the tool starts a plugin.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::cli) enum Outcome {
    Runs(Build, PathBuf),
    /// The tool connects to a process that is already running.
    Attaches,
    NotInstalled,
    /// Terraform rejects the installed package.
    ChecksumMismatch,
}

impl Outcome {
    /// The outcome of starting `file`.
    pub(crate) fn from_file(file: Option<PathBuf>, machine: &Machine) -> Result<Self, HostError> {
        let Some(file) = file else { return Ok(Self::NotInstalled) };
        Ok(Build::identify(&file, machine.program()?)?.map_or(Self::NotInstalled, |build| Self::Runs(build, file)))
    }
}

impl Selection {
    /// Whether the project runs any build of denobridge for this plugin.
    pub(crate) fn is_denobridge(&self) -> bool {
        matches!(self.outcome, Outcome::Runs(Build::Current | Build::Other, _))
    }
}

impl fmt::Display for Selection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ", self.plugin)?;
        match &self.outcome {
            Outcome::Runs(Build::Current, file) => write!(formatter, "runs this denobridge: {}", file.display()),
            Outcome::Runs(Build::Other, file) => write!(formatter, "runs another denobridge build: {}", file.display()),
            Outcome::Runs(Build::ThirdParty, file) => write!(formatter, "does not run denobridge: {}", file.display()),
            Outcome::Attaches => write!(formatter, "attaches to a running process"),
            Outcome::NotInstalled => write!(formatter, "is not installed"),
            Outcome::ChecksumMismatch => write!(formatter, "does not match the checksums in the lock file"),
        }?;
        self.overridden_by.iter().try_for_each(|setting| write!(formatter, " (selected by {setting})"))
    }
}
