//! Integration errors and their user-facing messages.

use std::fmt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use thiserror::Error;

use crate::protocol::PROTOCOL_VERSION;

/// The reason that an integration returned no result. Messages are shown after the integration's name.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum Failure {
    /// The call timed out.
    #[error(
        "`{method}` timed out after {}\nhint: increase the integration's `timeout`",
        format_seconds(*limit)
    )]
    Timeout {
        /// The method.
        method: &'static str,
        /// The timeout.
        limit: Duration,
    },
    /// The process exited during the call, and restarting did not help.
    #[error("the integration {} before responding to `{method}`{}{}", exit.summary(), restart_suffix(*restarts), exit.stderr_suffix())]
    Crashed {
        /// The method.
        method: &'static str,
        /// The exit status.
        exit: Arc<Exit>,
        /// The number of restarts.
        restarts: u32,
    },
    /// The process exceeded the restart limit.
    #[error("the integration {}{}{}", exit.summary(), restart_suffix(*restarts), exit.stderr_suffix())]
    Gone {
        /// The exit status.
        exit: Arc<Exit>,
        /// The number of restarts.
        restarts: u32,
    },
    /// The integration returned an error.
    #[error("`{method}` failed with {error}")]
    Error {
        /// The method.
        method: &'static str,
        /// The error message.
        error: Arc<str>,
    },
    /// The integration violated the protocol.
    #[error("protocol violation: {what}")]
    Protocol {
        /// A description of the invalid output.
        what: Arc<str>,
    },
    /// The request exceeds the line length limit.
    #[error(
        "failed to send `{method}`: the request is {bytes} bytes, but the limit is {limit}\nhint: list only the \
         attributes that the integration needs in its `attributes` setting, or set `values = \"none\"`"
    )]
    TooLong {
        /// The method.
        method: &'static str,
        /// The request size in bytes.
        bytes: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// The process could not be spawned.
    #[error("failed to start the integration: {reason}")]
    NotStarted {
        /// The underlying error.
        reason: Arc<str>,
    },
    /// `initialize` timed out.
    #[error(
        "`initialize` timed out after {}{}\nhint: increase the integration's `timeout`, which also applies to startup",
        format_seconds(*limit),
        format_stderr(last_lines)
    )]
    SilentStart {
        /// The timeout.
        limit: Duration,
        /// Recent stderr output.
        last_lines: Vec<String>,
    },
    /// The process exited or returned an error during `initialize`.
    #[error("failed to initialize the integration: {reason}")]
    Refused {
        /// The exit status or error message.
        reason: Arc<str>,
    },
    /// The integration uses an unsupported protocol version.
    #[error(
        "unsupported protocol version: expected {PROTOCOL_VERSION}, found {theirs}\nhint: use a release of the \
         integration that supports protocol version {PROTOCOL_VERSION}"
    )]
    Version {
        /// Its version.
        theirs: Box<str>,
    },
    /// Too many consecutive calls timed out.
    #[error(
        "{calls} consecutive calls timed out after {} each\nhint: increase the integration's `timeout` or \
         `give_up_after`",
        format_seconds(*limit)
    )]
    Slow {
        /// The number of consecutive timeouts.
        calls: u32,
        /// The timeout.
        limit: Duration,
    },
    /// The integration is disabled because of a previously reported failure.
    #[error("the integration is disabled for the rest of this run: {because}")]
    Disabled {
        /// The failure.
        because: Arc<Failure>,
    },
    /// The integration has been shut down.
    #[error("the integration has been shut down")]
    ShutDown,
}

impl Failure {
    /// Whether every later call will also fail, so the failure only needs reporting once.
    #[must_use]
    pub fn is_lasting(&self) -> bool {
        matches!(
            self,
            Self::NotStarted { .. }
                | Self::SilentStart { .. }
                | Self::Refused { .. }
                | Self::Version { .. }
                | Self::Gone { .. }
                | Self::Disabled { .. }
        )
    }
}

/// The exit status of a process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exit {
    /// The status, if available.
    pub status: Option<ExitStatus>,
    /// The reason, if denobridge killed the process.
    pub reason: Option<Arc<str>>,
    /// Recent stderr output.
    pub last_lines: Vec<String>,
}

impl Exit {
    /// Completes a sentence that begins with `the integration`.
    fn summary(&self) -> String {
        match (&self.reason, self.status) {
            (Some(reason), _) => format!("was killed because it {reason}"),
            (None, Some(status)) => format!("exited ({status})"),
            (None, None) => "exited".into(),
        }
    }

    fn stderr_suffix(&self) -> String {
        format_stderr(&self.last_lines)
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.summary(), self.stderr_suffix())
    }
}

fn format_stderr(lines: &[String]) -> String {
    if lines.is_empty() { String::new() } else { format!(". Recent stderr output:\n  {}", lines.join("\n  ")) }
}

fn restart_suffix(restarts: u32) -> String {
    match restarts {
        0 => String::new(),
        1 => " (restarted once)".into(),
        count => format!(" (restarted {count} times)"),
    }
}

/// Formats a duration as `2s` or `0.25s`.
fn format_seconds(duration: Duration) -> String {
    format!("{}s", duration.as_secs_f64())
}
