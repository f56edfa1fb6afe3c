//! Identifies the host: the Terraform or Pulumi process that started this one.

use std::path::Path;

use denobridge_process::inspect::{arguments, parent_id, start_time};
use denobridge_process::program;

/// The process that started this one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostProcess {
    id: u32,
    /// The start time in the platform's unit, or 0 if unavailable.
    started: u64,
    /// The command line, if available.
    arguments: Vec<String>,
}

impl HostProcess {
    /// Returns the parent of this process.
    #[must_use]
    pub fn of_process() -> Self {
        // Without a known parent, each process is its own run.
        let id = parent_id().unwrap_or_else(std::process::id);
        Self { id, started: start_time(id).unwrap_or(0), arguments: arguments(id) }
    }

    /// Returns the current process, for commands such as `denobridge run` that start the host themselves.
    #[must_use]
    pub(crate) fn this_process() -> Self {
        let id = std::process::id();
        Self { id, started: start_time(id).unwrap_or(0), arguments: arguments(id) }
    }

    /// Returns a unique name for the process, on platforms that expose parent processes.
    #[must_use]
    pub fn name(&self) -> Option<String> {
        if cfg!(unix) || self.started > 0 { Some(self.run_id()) } else { None }
    }

    /// Returns the run ID: the host's process ID and start time.
    #[must_use]
    pub(crate) fn run_id(&self) -> String {
        format!("{}-{}", self.id, self.started)
    }

    /// Returns the name of the host's program, in lowercase and without the path.
    #[must_use]
    pub fn program(&self) -> Option<String> {
        let path = Path::new(self.arguments.first()?);
        program::normalized_name(path)
    }

    /// Returns the host's arguments, excluding the program.
    #[must_use]
    pub fn arguments(&self) -> &[String] {
        self.arguments.get(1..).unwrap_or_default()
    }

    /// Returns `true` if the run's host has exited. Returns `false` for an unrecognized ID.
    pub(super) fn has_exited(run_id: &str) -> bool {
        let Some((id, started)) = run_id.split_once('-') else { return false };
        let Ok(id) = id.parse() else { return false };
        let Ok(started) = started.parse::<u64>() else { return false };

        // A start time of 0 means that the platform does not report it.
        started > 0 && start_time(id) != Some(started)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_running_parent_process() {
        let host = HostProcess::of_process();
        assert!(host.started > 0 && host.program().is_some(), "{host:?}");
        assert!(!HostProcess::has_exited(&host.run_id()));
        assert!(HostProcess::has_exited(&format!("{}-{}", host.id, host.started + 1)));
        assert!(!HostProcess::has_exited("something-else"));
    }
}
