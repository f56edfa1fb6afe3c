//! Script errors and their user-facing messages.
//!
//! Each error provides a [`summary`](ScriptError::summary), a [`detail`](ScriptError::detail) and optional
//! [`advice`](ScriptError::advice) for a diagnostic. The caller adds the resource and operation. The call's secrets are
//! already redacted from script output.

mod hints;

use super::find::FindError;
use super::http::UnknownTransport;
use super::message::{INTERNAL_ERROR, METHOD_NOT_FOUND, REQUEST_CANCELLED, RpcError};
use super::permission::PermissionDenial;
use denobridge_core::excerpt::{self, MAX_MESSAGE_LENGTH, shorten};
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use serde::Deserialize;
use serde_json::Value;
use std::fmt;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::time::Duration;

const RELATIVE_PROGRAM_NOTE: &str = "\n\nIf the command sets `cwd`, the permission must include that directory, as in \
                                     \"run=tools/deploy.sh\" for \"./deploy.sh\" in \"tools\".";

/// A failed script call. `Display` prints the summary, detail and advice.
#[derive(Debug, Clone, thiserror::Error)]
pub struct ScriptError {
    /// The script as the user wrote it.
    pub script: String,
    /// The method, or `None` if the script failed before the call.
    pub method: Option<String>,
    /// The cause of the failure.
    pub kind: ScriptErrorKind,
}

/// The cause of the failure.
#[derive(Debug, Clone)]
pub enum ScriptErrorKind {
    /// No usable Deno is available.
    Deno(Box<FindError>),
    /// The script file does not exist.
    Missing {
        /// The resolved path.
        path: PathBuf,
    },
    /// Deno could not be spawned.
    NotStarted {
        /// The Deno executable.
        program: PathBuf,
        /// The operating system error.
        reason: String,
    },
    /// The script path is a directory.
    Folder {
        /// The resolved path.
        path: PathBuf,
    },
    /// The script path is empty.
    NoPath,
    /// The `transport` setting is invalid.
    UnknownTransport(UnknownTransport),
    /// The path of the script or its configuration file is invalid.
    UnusablePath {
        /// The underlying error.
        reason: String,
    },
    /// The process exited before responding to `health`.
    EndedAtStart {
        /// The exit status.
        exit: ProcessExit,
        /// Recent output.
        output: Box<RecentOutput>,
    },
    /// `health` timed out.
    StartTimeout {
        /// [`Limits::start`](super::Limits::start).
        limit: Duration,
        /// Recent output.
        output: Box<RecentOutput>,
    },
    /// `health` did not return `{"ok": true}`.
    NotHealthy {
        /// The response.
        answer: String,
    },
    /// `GET /health` returned a status other than 200 or 204.
    NotServing {
        /// The HTTP status code.
        status: u16,
    },
    /// `configure` failed.
    NotConfigured {
        /// The error from `configure`.
        reason: Box<ScriptErrorKind>,
    },
    /// The process exited during the call.
    Ended {
        /// The exit status.
        exit: ProcessExit,
        /// Recent output.
        output: Box<RecentOutput>,
        /// A partially received response.
        unfinished: Option<Box<PartialResponse>>,
    },
    /// The script closed stdout without exiting.
    OutputClosed {
        /// Recent output.
        output: Box<RecentOutput>,
    },
    /// The call timed out.
    CallTimeout {
        /// The timeout.
        limit: Duration,
        /// Whether the call overrode [`Limits::call`](super::Limits::call) with its own timeout.
        of_call: bool,
        /// Whether the call was already cancelled when it timed out.
        cancelled: bool,
        /// Recent output.
        output: Box<RecentOutput>,
        /// A partially received response.
        unfinished: Option<Box<PartialResponse>>,
    },
    /// The script returned an error.
    Refused {
        /// The error object of a JSON-RPC response.
        error: Box<RpcError>,
        /// The uncaught exception from stderr, if the response is only "Internal error".
        uncaught: Option<String>,
    },
    /// Deno denied a permission.
    PermissionDenied {
        /// The permission that is missing.
        denied: Box<PermissionDenial>,
        /// Deno's error message.
        message: String,
        /// The object ID in the response, if any.
        object: Option<Box<str>>,
    },
    /// The response is not valid JSON.
    BrokenAnswer {
        /// The line that contains the syntax error.
        line: String,
        /// The parse error.
        reason: String,
        /// The object ID, if it precedes the syntax error.
        object: Option<Box<str>>,
    },
    /// The response exceeds the size limit.
    TooLarge {
        /// [`Limits::message_bytes`](super::Limits::message_bytes).
        limit: usize,
        /// The object ID, if it is near the start of the response.
        object: Option<Box<str>>,
    },
    /// The remote server denied access.
    NotAdmitted {
        /// The HTTP status code.
        status: u16,
    },
    /// The connection to the script failed.
    Unreachable {
        /// The script's URL.
        address: String,
        /// The underlying error.
        reason: String,
        /// Whether the script runs on a remote server.
        is_remote: bool,
    },
    /// The call was cancelled.
    Cancelled {
        /// The grace period that elapsed after cancellation.
        grace: Duration,
    },
    /// The pool has been shut down.
    ShutDown,
}

/// A partially received response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartialResponse {
    /// The start of the response, with values redacted.
    pub excerpt: String,
    /// The object ID in the response, if any.
    pub object: Option<String>,
}

impl ScriptErrorKind {
    /// Wraps an error response. The caller must redact it with the secrets of its own call.
    pub(crate) fn from_rpc_error(error: RpcError) -> Self {
        Self::Refused { error: Box::new(error), uncaught: None }
    }

    /// Returns the object ID recovered from a malformed or failed response. A failed `create` may still have created
    /// the object.
    pub fn object(&self) -> Option<&str> {
        match self {
            Self::BrokenAnswer { object, .. }
            | Self::TooLarge { object, .. }
            | Self::PermissionDenied { object, .. } => object.as_deref(),
            Self::Refused { error, .. } => error.object.as_deref(),
            Self::Ended { unfinished, .. } | Self::CallTimeout { unfinished, .. } => {
                unfinished.as_ref().and_then(|partial| partial.object.as_deref())
            }
            _ => None,
        }
    }

    /// See [`ScriptError::is_unanswered`].
    pub(crate) fn is_unanswered(&self) -> bool {
        let Self::Refused { error, .. } = self else { return false };
        error.code == REQUEST_CANCELLED || error.data.as_ref().is_some_and(|data| data["unanswered"] == true)
    }

    /// Returns `true` if the error shows that the script is written for `deno serve`. Under `deno run`, such a script
    /// exits successfully at once, and Deno suggests `deno serve` on stderr.
    pub(super) fn is_http_script(&self) -> bool {
        let Self::EndedAtStart { exit, output } = self else { return false };
        exit.code == Some(0) && output.stderr.iter().any(|line| line.contains("deno serve"))
    }

    /// Removes the recovered [`object`](Self::object) ID, so that the error can be reported to a call that may not have
    /// created the object.
    pub(super) fn without_object_id(mut self) -> Self {
        match &mut self {
            Self::BrokenAnswer { object, .. } | Self::TooLarge { object, .. } => *object = None,
            Self::Ended { unfinished: Some(partial), .. } | Self::CallTimeout { unfinished: Some(partial), .. } => {
                partial.object = None;
            }
            _ => {}
        }
        self
    }
}

/// The exit status of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProcessExit {
    /// The exit code, unless a signal terminated the process.
    pub code: Option<i32>,
    /// The terminating signal.
    pub signal: Option<i32>,
}

impl From<ExitStatus> for ProcessExit {
    fn from(status: ExitStatus) -> Self {
        #[cfg(unix)]
        let signal = std::os::unix::process::ExitStatusExt::signal(&status);
        #[cfg(not(unix))]
        let signal = None;
        Self { code: status.code(), signal }
    }
}

impl fmt::Display for ProcessExit {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.code, self.signal) {
            (Some(code), _) => write!(formatter, "exit code {code}"),
            (None, Some(signal)) => write!(formatter, "signal {signal}"),
            (None, None) => formatter.write_str("unknown status"),
        }
    }
}

/// Recent output of a process, excluding responses.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecentOutput {
    /// Lines of standard error.
    pub stderr: Vec<String>,
    /// Lines of standard output that are not responses.
    pub stdout: Vec<String>,
}

impl RecentOutput {
    /// Formats both streams for an error message. Empty if there was no output.
    pub fn format_streams(&self) -> String {
        let stderr = strip_backtrace(&self.stderr);

        let excerpts = [excerpt::quote(excerpt::STDERR, &stderr), excerpt::quote(excerpt::STDOUT, &self.stdout)];
        excerpts.into_iter().flatten().flat_map(|text| ["\n\n".to_owned(), text]).collect()
    }
}

/// Removes Deno's internal backtrace, which `RUST_BACKTRACE` enables and which does not help users.
fn strip_backtrace(lines: &[String]) -> Vec<String> {
    let mut stripped = Vec::new();
    let mut in_backtrace = false;

    for line in lines {
        in_backtrace = line == "Stack backtrace:" || (in_backtrace && is_backtrace_line(line));
        if !in_backtrace {
            stripped.push(line.clone());
        }
    }

    stripped
}

/// Returns `true` if the line is a numbered stack frame or the indented continuation of a frame.
fn is_backtrace_line(line: &str) -> bool {
    let is_frame = line.split_once(": ").is_some_and(|(number, _)| number.trim().parse::<u32>().is_ok());
    is_frame || line.starts_with("      ")
}

impl ScriptError {
    /// Returns `true` if the script does not implement the method. Used to detect optional methods.
    pub fn is_method_not_found(&self) -> bool {
        matches!(&self.kind, ScriptErrorKind::Refused { error, .. } if error.code == METHOD_NOT_FOUND)
    }

    /// Returns `true` if the call was cancelled.
    pub fn is_cancelled(&self) -> bool {
        matches!(self.kind, ScriptErrorKind::Cancelled { .. })
    }

    /// Returns `true` if the script gave up on a request of its own, after a cancellation or a lost connection.
    pub fn is_unanswered(&self) -> bool {
        self.kind.is_unanswered()
    }

    /// Returns `true` if the script reports that a failed request may have changed its server.
    pub fn is_uncertain(&self) -> bool {
        let ScriptErrorKind::Refused { error, .. } = &self.kind else { return false };
        error.data.as_ref().is_some_and(|data| data["uncertain"] == true)
    }

    /// Returns the diagnostic summary, without a trailing period.
    pub fn summary(&self) -> String {
        use ScriptErrorKind as Kind;

        let script = redact_urls(&self.script);
        match &self.kind {
            Kind::Deno(error) => error.summary().to_owned(),
            Kind::Missing { .. } => format!("Script {script} does not exist"),
            Kind::NoPath => "Missing script path".to_owned(),
            Kind::UnknownTransport(_) => "Unknown transport".to_owned(),
            Kind::UnusablePath { .. } => format!("Invalid script path {script:?}"),
            Kind::NotStarted { .. }
            | Kind::EndedAtStart { .. }
            | Kind::StartTimeout { .. }
            | Kind::NotServing { .. }
            | Kind::NotHealthy { .. } => {
                format!("Script {script} failed to start")
            }
            Kind::NotConfigured { .. } => format!("Failed to configure script {script}"),
            Kind::Ended { .. } => format!("Script {script} exited unexpectedly"),
            Kind::OutputClosed { .. } => format!("Script {script} closed stdout unexpectedly"),
            Kind::CallTimeout { .. } => format!("Script {script} timed out"),
            Kind::Refused { .. } if self.is_method_not_found() => {
                format!("Script {script} does not implement {}", self.method.as_deref().unwrap_or("the method"))
            }
            Kind::Refused { error, .. } if error.code == REQUEST_CANCELLED => {
                format!("The call to script {script} was cancelled")
            }
            Kind::Refused { .. } if self.method.is_none() => format!("Script {script} failed to start"),
            Kind::Refused { .. } => format!("Script {script} reported an error"),
            Kind::PermissionDenied { .. } => format!("Script {script} is missing a permission"),
            Kind::BrokenAnswer { .. } => format!("Script {script} returned invalid JSON"),
            Kind::TooLarge { .. } => format!("Script {script} exceeded the response size limit"),
            Kind::Unreachable { .. } => format!("Script {script} cannot be reached"),
            Kind::NotAdmitted { .. } => format!("Authentication failed for script {script}"),
            Kind::Folder { .. } => format!("Script {script} is a directory"),
            Kind::Cancelled { .. } => format!("The call to script {script} was cancelled"),
            Kind::ShutDown => format!("Script {script} was not called"),
        }
    }

    /// Attributes `reason` to the `configure` method.
    fn configure_error(&self, reason: &ScriptErrorKind) -> Self {
        Self { script: self.script.clone(), method: Some("configure".to_owned()), kind: reason.clone() }
    }

    /// Returns the diagnostic detail, including relevant script output.
    pub fn detail(&self) -> String {
        use ScriptErrorKind as Kind;

        // An error without a method occurred during startup, which begins with the "health" request.
        let method = self.method.as_deref().unwrap_or("health");
        let detail = match &self.kind {
            Kind::Deno(error) => format!("Failed to run {}: {error}.", self.script),
            Kind::Missing { path } => format!("The file {} was not found.", path.display()),
            Kind::NoPath => "`path` is empty.".to_owned(),
            Kind::UnknownTransport(unknown) => format!("{unknown}."),
            Kind::UnusablePath { reason } => {
                format!("Failed to resolve the script or its configuration file: {reason}.")
            }
            Kind::NotStarted { program, reason } => format!("Failed to run {}: {reason}.", program.display()),
            Kind::EndedAtStart { exit, output } => {
                format!(
                    "The process terminated with {exit} before responding to \"health\".{}",
                    output.format_streams()
                )
            }
            Kind::StartTimeout { limit, output } => {
                format!("The initial \"health\" request timed out after {limit:?}.{}", output.format_streams())
            }
            Kind::NotHealthy { answer } => {
                format!("Invalid \"health\" response: expected {{\"ok\": true}}, found {answer}.")
            }
            Kind::NotServing { status } => {
                format!("GET /health returned status {status}; expected 204.")
            }
            Kind::NotConfigured { reason } => self.configure_error(reason).detail(),
            Kind::Ended { exit, output, unfinished } => {
                format!(
                    "The process terminated with {exit} during \"{method}\".{}{}",
                    format_partial_response(unfinished),
                    output.format_streams()
                )
            }
            Kind::OutputClosed { output } => {
                format!(
                    "The process closed stdout during \"{method}\" without responding or exiting.{}",
                    output.format_streams()
                )
            }
            Kind::CallTimeout { limit, output, unfinished, .. } => {
                format!(
                    "\"{method}\" did not complete within {limit:?}.{}{}",
                    format_partial_response(unfinished),
                    output.format_streams()
                )
            }
            Kind::Refused { error, .. } if error.code == REQUEST_CANCELLED => {
                format!(
                    "\"{method}\" stopped before it finished. It may have made changes, and so may a command that it started."
                )
            }
            Kind::Refused { error, uncaught } => format_rpc_error(self.method.as_deref(), error, uncaught.as_deref()),
            Kind::PermissionDenied { message, denied, .. } => {
                let note = if denied.is_relative_program() { RELATIVE_PROGRAM_NOTE } else { "" };
                match &self.method {
                    Some(method) => format!("\"{method}\" failed: {message}.{note}"),
                    None => format!("Startup failed: {message}.{note}"),
                }
            }
            Kind::BrokenAnswer { line, reason, .. } => {
                format!("Failed to parse the response to \"{method}\" ({reason}):\n  {line}")
            }
            Kind::TooLarge { limit, .. } => {
                format!("The response to \"{method}\" exceeds the limit of {limit} bytes.")
            }
            Kind::Cancelled { .. } if self.method.is_none() => {
                "The operation was cancelled before the script was called.".to_owned()
            }
            Kind::Cancelled { grace: Duration::ZERO } => {
                format!("\"{method}\" was cancelled before it finished and may have made changes.")
            }
            Kind::Cancelled { grace } => {
                format!("\"{method}\" did not stop within {grace:?} of cancellation and may have made changes.")
            }
            Kind::ShutDown => "The provider is shutting down.".to_owned(),
            Kind::Unreachable { address, reason, .. } => format!("The request to {address} failed: {reason}."),
            Kind::NotAdmitted { status } => format!("The server returned status {status}."),
            Kind::Folder { path } => format!("{} is a directory, not a file.", path.display()),
        };

        // Script and server URLs may contain credentials.
        redact_urls(&detail)
    }
}

fn format_partial_response(unfinished: &Option<Box<PartialResponse>>) -> String {
    match unfinished {
        Some(partial) => format!(" The response was incomplete:\n  {}", partial.excerpt),
        None => String::new(),
    }
}

fn format_rpc_error(method: Option<&str>, error: &RpcError, uncaught: Option<&str>) -> String {
    let message = if error.message.is_empty() { "no message" } else { &error.message };
    let subject = method.map_or("Startup".to_owned(), |method| format!("\"{method}\""));
    let mut text = format!("{subject} failed: {}", shorten(message, MAX_MESSAGE_LENGTH));

    // Every exception has the same code, which would not help the user.
    if error.code != INTERNAL_ERROR {
        text.push_str(&format!(" (code {})", error.code));
    }
    if let Some(uncaught) = uncaught {
        text.push_str(&format!("\nUncaught exception: {uncaught}"));
    }
    if let Some(data) = &error.data {
        text.push_str(&shorten(&format_error_data(data), MAX_MESSAGE_LENGTH));
    }

    text
}

/// The `data` with which the script library describes an exception.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct ExceptionData {
    /// The script's own stack frames, innermost first.
    frames: Vec<String>,
    /// The messages of the errors that led to this one.
    causes: Vec<String>,
    /// See [`ScriptError::is_unanswered`].
    #[serde(rename = "unanswered")]
    _unanswered: bool,
    /// See [`ScriptError::is_uncertain`].
    #[serde(rename = "uncertain")]
    _uncertain: bool,
}

/// Formats the `data` of an error as lines that follow its message.
pub(crate) fn format_error_data(data: &Value) -> String {
    let exception = ExceptionData::deserialize(data).ok().filter(|_| data.is_object());
    let Some(ExceptionData { frames, causes, .. }) = exception else { return format!("\nError data: {data}") };

    let frames = frames.iter().map(|frame| format!("\n    at {frame}"));
    let causes = causes.iter().map(|cause| format!("\nCaused by: {cause}"));
    frames.chain(causes).collect()
}

impl fmt::Display for ScriptError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.summary(), self.detail())?;
        match self.advice() {
            Some(hint) => write!(formatter, "\n{}", HintLine(hint)),
            None => Ok(()),
        }
    }
}
