//! The context of a `Provider` call: cancellation, deadline, logging and the resource address.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use thiserror::Error;
use tokio_util::sync::CancellationToken;

use crate::deadline::Deadline;

/// Severity of a log line. Terraform's and Pulumi's levels map onto these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LogLevel {
    /// Every detail.
    Trace,
    /// Troubleshooting details.
    Debug,
    /// Normal activity.
    Info,
    /// A potential problem.
    Warn,
    /// Something failed.
    Error,
}

impl LogLevel {
    /// Parses the value of a `TF_LOG` variable into a minimum level, or `None` for `OFF`. As in Terraform, `JSON` and
    /// unrecognized values enable all levels.
    #[must_use]
    pub fn asked_for_by(value: &str) -> Option<Self> {
        match value.to_ascii_uppercase().as_str() {
            "OFF" => None,
            "ERROR" => Some(Self::Error),
            "WARN" => Some(Self::Warn),
            "INFO" => Some(Self::Info),
            "DEBUG" => Some(Self::Debug),
            _ => Some(Self::Trace),
        }
    }
}

/// A destination for log lines, implemented by each protocol server.
///
/// Request handlers call the sink synchronously, so its methods must not block for long.
pub trait LogSink: Send + Sync {
    /// Returns `true` if `level` is enabled. Otherwise, callers can skip formatting the message.
    fn enabled(&self, level: LogLevel) -> bool;
    /// Returns `true` if the user is likely to see debug lines. A sink whose host filters them can be enabled anyway.
    fn shows_debug(&self) -> bool {
        self.enabled(LogLevel::Debug)
    }
    /// Logs a line with structured `fields`. `module` names the source, such as `script` or `pool`. The caller must
    /// redact secrets.
    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]);
}

/// A destination for progress messages from long operations.
pub trait ProgressSink: Send + Sync {
    /// Shows `message` to the user until the next progress message replaces it.
    fn progress(&self, message: &str);
}

/// A [`Call`] extension that tells provider layers the name of the current Pulumi operation.
///
/// Calls from Terraform do not carry this extension, because each Terraform RPC has its own `Provider` method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PulumiStep {
    /// The Pulumi RPC in lowercase: `check`, `diff`, `create`, `update`, `delete`, `read`, `call`, …
    pub verb: &'static str,
}

/// An extension of a [`Call`] that identifies the Pulumi request being served. Calls from Terraform have none.
///
/// Layers branch on this type. [`PulumiStep::verb`] is for display only.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PulumiMethod {
    /// Validates the provider's configuration.
    CheckConfig,
    /// Configures the provider.
    Configure,
    /// Validates a resource's inputs.
    Check,
    /// Compares a resource's inputs with its state.
    Diff,
    /// Creates a resource, or previews its creation.
    Create,
    /// Refreshes or imports a resource.
    Read,
    /// Updates a resource, or previews the update.
    Update,
    /// Deletes a resource.
    Delete,
    /// Calls a function.
    Invoke,
}

/// An extension of a [`Call`] that marks a hypothetical request, such as a plan of candidate inputs during an import.
/// Its result is never applied, so policies and reports skip it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Speculative;

/// An extension of a [`Call`] that arrived over Terraform's plugin protocol. Only such a call proves that the client
/// lacks a capability, because a caller in the same process may leave the capabilities at their defaults.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct TerraformRpc;

struct NoopSink;

impl LogSink for NoopSink {
    fn enabled(&self, _: LogLevel) -> bool {
        false
    }

    fn log(&self, _: LogLevel, _: &str, _: &str, _: &[(&str, &str)]) {}
}

impl ProgressSink for NoopSink {
    fn progress(&self, _: &str) {}
}

/// The context of one call. Cheap to clone.
#[derive(Clone)]
pub struct Call {
    cancellation: CancellationToken,
    deadline: Deadline,
    log: Arc<dyn LogSink>,
    progress: Arc<dyn ProgressSink>,
    subject: Option<Arc<str>>,
    preview: bool,
    extensions: Option<Arc<HashMap<TypeId, Arc<dyn Any + Send + Sync>>>>,
}

impl Default for Call {
    fn default() -> Self {
        Self::new()
    }
}

impl Call {
    /// Creates a call with no deadline that discards logs and progress.
    #[must_use]
    pub fn new() -> Self {
        let silent = Arc::new(NoopSink);
        Self {
            cancellation: CancellationToken::new(),
            deadline: Deadline::default(),
            log: Arc::clone(&silent) as Arc<dyn LogSink>,
            progress: silent,
            subject: None,
            preview: false,
            extensions: None,
        }
    }

    /// Returns the token that the client cancels when it no longer needs the response.
    #[must_use]
    pub fn cancellation(&self) -> &CancellationToken {
        &self.cancellation
    }

    /// Returns the deadline for the response.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        self.deadline.end()
    }

    /// Returns the deadline that a script's wait for a lock moves.
    #[doc(hidden)]
    #[must_use]
    pub fn pausable_deadline(&self) -> &Deadline {
        &self.deadline
    }

    /// Returns the Terraform address or Pulumi URN of the resource, if known.
    #[must_use]
    pub fn subject(&self) -> Option<&str> {
        self.subject.as_deref()
    }

    /// Returns `true` if this is a preview, which must have no side effects.
    #[must_use]
    pub fn preview(&self) -> bool {
        self.preview
    }

    /// Returns the log destination.
    #[must_use]
    pub fn log_sink(&self) -> &Arc<dyn LogSink> {
        &self.log
    }

    /// Logs a line. It must not contain secrets.
    pub fn log(&self, level: LogLevel, module: &str, message: &str) {
        if self.log.enabled(level) {
            self.log.log(level, module, message, &[]);
        }
    }

    /// Returns the progress destination.
    #[must_use]
    pub fn progress_sink(&self) -> &Arc<dyn ProgressSink> {
        &self.progress
    }

    /// Returns the extension of type `T`. Extensions are meant for layers, not provider implementations.
    #[must_use]
    pub fn extension<T: Any + Send + Sync>(&self) -> Option<Arc<T>> {
        let value = self.extensions.as_ref()?.get(&TypeId::of::<T>())?;
        Arc::clone(value).downcast().ok()
    }

    /// Sets the cancellation token.
    #[must_use]
    pub fn with_cancellation(mut self, cancellation: CancellationToken) -> Self {
        self.cancellation = cancellation;
        self
    }

    /// Sets the deadline.
    #[must_use]
    pub fn with_deadline(mut self, deadline: Option<Instant>) -> Self {
        self.deadline = self.deadline.with_end(deadline);
        self
    }

    /// Sets the log destination.
    #[must_use]
    pub fn with_log(mut self, log: Arc<dyn LogSink>) -> Self {
        self.log = log;
        self
    }

    /// Sets the progress destination.
    #[must_use]
    pub fn with_progress(mut self, progress: Arc<dyn ProgressSink>) -> Self {
        self.progress = progress;
        self
    }

    /// Sets the resource address or URN.
    #[must_use]
    pub fn with_subject(mut self, subject: impl Into<Arc<str>>) -> Self {
        self.subject = Some(subject.into());
        self
    }

    /// Sets the preview flag.
    #[must_use]
    pub fn with_preview(mut self, preview: bool) -> Self {
        self.preview = preview;
        self
    }

    /// Adds an extension. A call holds one value per type.
    #[must_use]
    pub fn with_extension<T: Any + Send + Sync>(mut self, value: Arc<T>) -> Self {
        let mut extensions = self.extensions.as_deref().cloned().unwrap_or_default();
        extensions.insert(TypeId::of::<T>(), value);
        self.extensions = Some(Arc::new(extensions));
        self
    }
}

impl std::fmt::Debug for Call {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Call")
            .field("subject", &self.subject)
            .field("preview", &self.preview)
            .field("deadline", &self.deadline())
            .field("cancelled", &self.cancellation.is_cancelled())
            .finish_non_exhaustive()
    }
}

/// An error that prevented a call from returning a response. Errors within a response are reported as diagnostics.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum CallError {
    /// The provider does not implement this RPC.
    #[error("the provider does not implement {procedure}")]
    Unimplemented {
        /// The RPC name.
        procedure: &'static str,
    },
    /// The client cancelled the call.
    #[error("the call was cancelled")]
    Cancelled,
    /// The deadline passed.
    #[error("no response from {whom} within {limit}")]
    DeadlineExceeded {
        /// The peer that did not respond.
        whom: String,
        /// The timeout and the setting that changes it.
        limit: String,
    },
    /// The provider crashed, failed to start or disconnected.
    #[error("{message}")]
    Unavailable {
        /// The cause, with the provider's recent output.
        message: String,
    },
    /// The provider or denobridge violated the protocol.
    #[error("{message}")]
    Internal {
        /// The error message.
        message: String,
    },
}
