//! Integration errors and their user-facing messages.

use std::fmt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::hinted::Hinted;

use crate::protocol::PROTOCOL_VERSION;

/// The reason that an integration returned no result. Messages are shown after the integration's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The call timed out.
    Timeout {
        /// The JSON-RPC method that was called.
        method: &'static str,
        /// The timeout.
        limit: Duration,
    },
    /// The process exited during the call, and restarting did not help.
    Crashed {
        /// The JSON-RPC method that was called.
        method: &'static str,
        /// The exit status.
        exit: Arc<Exit>,
        /// The number of restarts.
        restarts: u32,
    },
    /// The process exceeded the restart limit.
    Gone {
        /// The exit status.
        exit: Arc<Exit>,
        /// The number of restarts.
        restarts: u32,
    },
    /// The integration returned an error.
    Error {
        /// The JSON-RPC method that was called.
        method: &'static str,
        /// The error message.
        error: Arc<str>,
        /// The hidden values that the hook had read.
        blind_spots: Arc<[String]>,
    },
    /// The integration violated the protocol.
    Protocol {
        /// A description of the invalid output.
        what: Arc<str>,
    },
    /// The request exceeds the line length limit.
    TooLong {
        /// The JSON-RPC method that was called.
        method: &'static str,
        /// The request size in bytes.
        bytes: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// The process could not be spawned.
    NotStarted {
        /// The underlying error.
        reason: Arc<str>,
    },
    /// `initialize` timed out.
    SilentStart {
        /// The timeout.
        limit: Duration,
        /// Recent stderr output.
        last_lines: Vec<String>,
    },
    /// The process exited or returned an error during `initialize`.
    Refused {
        /// The exit status or error message.
        reason: Arc<str>,
    },
    /// The integration uses an unsupported protocol version.
    Version {
        /// The version that the integration reported.
        theirs: Box<str>,
    },
    /// Too many consecutive calls timed out.
    Slow {
        /// The number of consecutive timeouts.
        calls: u32,
        /// The timeout.
        limit: Duration,
    },
    /// The integration is disabled because of a previously reported failure.
    Disabled {
        /// The failure that disabled the integration.
        because: Arc<Failure>,
    },
    /// The integration has been shut down.
    ShutDown,
}

impl Failure {
    /// Returns `true` if every later call will also fail, so the failure only needs reporting once.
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

    /// Returns the user-facing message, with a hint if the user can fix the failure.
    pub(crate) fn to_hinted(&self) -> Hinted {
        match self {
            Self::Timeout { method, limit } => {
                Hinted::new(format!("`{method}` timed out after {}", format_seconds(*limit)))
                    .or_hint("increase the integration's `timeout`")
            }
            Self::Crashed { method, exit, restarts } => Hinted::new(format!(
                "the integration {} before responding to `{method}`{}{}",
                exit.summary(),
                restart_suffix(*restarts),
                exit.stderr_suffix()
            )),
            Self::Gone { exit, restarts } => Hinted::new(format!(
                "the integration {}{}{}",
                exit.summary(),
                restart_suffix(*restarts),
                exit.stderr_suffix()
            )),
            Self::Error { method, error, .. } => Hinted::new(format!("`{method}` failed with {error}")),
            Self::Protocol { what } => Hinted::new(format!("protocol violation: {what}")),
            Self::TooLong { method, bytes, limit } => {
                let message =
                    format!("failed to send `{method}`: the request is {bytes} bytes, but the limit is {limit}");
                let hint = "list only the attributes that the integration needs in its `attributes` setting, \
                            or set `values = \"none\"`";
                Hinted::new(message).or_hint(hint)
            }
            // The reason is a rendered `Launcher` error, which may already contain a `hint:` line.
            Self::NotStarted { reason } => Hinted::from_rendered(&format!("failed to start the integration: {reason}")),
            Self::SilentStart { limit, last_lines } => {
                let message =
                    format!("`initialize` timed out after {}{}", format_seconds(*limit), format_stderr(last_lines));
                Hinted::new(message).or_hint("increase the integration's `timeout`, which also applies to startup")
            }
            Self::Refused { reason } => Hinted::new(format!("failed to initialize the integration: {reason}")),
            Self::Version { theirs } => {
                let message = format!("unsupported protocol version: expected {PROTOCOL_VERSION}, found {theirs}");
                let hint =
                    format!("use a release of the integration that supports protocol version {PROTOCOL_VERSION}");
                Hinted::new(message).or_hint(hint)
            }
            Self::Slow { calls, limit } => {
                Hinted::new(format!("{calls} consecutive calls timed out after {} each", format_seconds(*limit)))
                    .or_hint("increase the integration's `timeout` or `give_up_after`")
            }
            Self::Disabled { because } => {
                because.to_hinted().context("the integration is disabled for the rest of this run")
            }
            Self::ShutDown => Hinted::new("the integration has been shut down"),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_hinted().fmt(f)
    }
}

impl std::error::Error for Failure {}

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
    /// Describes how the process ended, as a phrase that follows "the integration" in a message.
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
    if lines.is_empty() { String::new() } else { format!(". Recent output:\n  {}", lines.join("\n  ")) }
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
