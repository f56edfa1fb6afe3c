//! The executable that a project runs for one plugin.

use std::fmt;
use std::path::PathBuf;

use super::{BinaryKind, HostError, SystemEnv};

/// The result of resolving a plugin as its tool does.
#[derive(Debug)]
pub struct ResolvedPlugin {
    /// The plugin's name or address, and its version if known.
    pub plugin: String,
    pub outcome: PluginStatus,
    /// The setting that takes precedence over the installed plugin.
    pub overridden_by: Option<String>,
}

/// What happens when the tool starts a plugin.
#[derive(Debug, PartialEq, Eq)]
pub enum PluginStatus {
    Runs(BinaryKind, PathBuf),
    /// The tool connects to a process that is already running.
    Attaches,
    NotInstalled,
    /// Terraform rejects the installed package.
    ChecksumMismatch,
}

impl PluginStatus {
    /// The outcome of starting `file`.
    pub fn from_file(file: Option<PathBuf>, system: &SystemEnv) -> Result<Self, HostError> {
        let Some(file) = file else { return Ok(Self::NotInstalled) };

        match BinaryKind::identify(&file, system.current_exe()?)? {
            Some(kind) => Ok(Self::Runs(kind, file)),
            None => Ok(Self::NotInstalled),
        }
    }
}

impl ResolvedPlugin {
    /// Whether the project runs any build of denobridge for this plugin.
    pub fn is_denobridge(&self) -> bool {
        matches!(self.outcome, PluginStatus::Runs(BinaryKind::Current | BinaryKind::Other, _))
    }
}

impl fmt::Display for ResolvedPlugin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ", self.plugin)?;

        match &self.outcome {
            PluginStatus::Runs(BinaryKind::Current, file) => {
                write!(formatter, "runs this denobridge: {}", file.display())
            }
            PluginStatus::Runs(BinaryKind::Other, file) => {
                write!(formatter, "runs another denobridge build: {}", file.display())
            }
            PluginStatus::Runs(BinaryKind::ThirdParty, file) => {
                write!(formatter, "does not run denobridge: {}", file.display())
            }
            PluginStatus::Attaches => write!(formatter, "attaches to a running process"),
            PluginStatus::NotInstalled => write!(formatter, "is not installed"),
            PluginStatus::ChecksumMismatch => write!(formatter, "does not match the checksums in the lock file"),
        }?;

        if let Some(setting) = &self.overridden_by {
            write!(formatter, " (selected by {setting})")?;
        }
        Ok(())
    }
}
