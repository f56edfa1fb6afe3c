//! Runs scripts in the framework's embedded host, without Terraform or Pulumi. Shared by `try` and `check`.

mod diff;
pub(super) mod display;
pub(super) mod input;
pub(super) mod interrupt;
pub(super) mod package;
pub(super) mod permission_list;
pub(super) mod permissions;
pub(super) mod printer;
mod redactor;
pub(super) mod style;
pub(super) mod summary;

use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_core::{Call, Diagnostic, Diagnostics, Provider};
use denobridge_framework::host::{Host, HostOptions};
pub(super) use denobridge_script_provider::package::attribute_names as names;
use tokio_util::sync::CancellationToken;

use printer::Printer;

/// An error that stops a command before it calls a script.
pub(super) enum SetupError {
    Message(Hinted),
    Diagnostics(Diagnostics),
}

impl SetupError {
    pub(super) fn print(&self, printer: &Printer) {
        match self {
            Self::Message(message) => printer.failure(&message.to_string()),
            Self::Diagnostics(diagnostics) => printer.diagnostics(diagnostics),
        }
    }
}

impl std::fmt::Display for SetupError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Message(message) => write!(formatter, "{message}"),
            Self::Diagnostics(diagnostics) => {
                for error in diagnostics.errors() {
                    writeln!(formatter, "{}: {}", error.summary, error.detail)?;
                }
                Ok(())
            }
        }
    }
}

impl From<Hinted> for SetupError {
    fn from(error: Hinted) -> Self {
        Self::Message(error)
    }
}

impl From<String> for SetupError {
    fn from(message: String) -> Self {
        Self::Message(message.into())
    }
}

impl From<Diagnostics> for SetupError {
    fn from(diagnostics: Diagnostics) -> Self {
        Self::Diagnostics(diagnostics)
    }
}

impl From<Diagnostic> for SetupError {
    fn from(diagnostic: Diagnostic) -> Self {
        Self::Diagnostics(diagnostic.into())
    }
}

/// A call context that logs to `printer` and is cancelled by `cancel`.
pub(super) fn call_context(printer: &Arc<Printer>, cancel: &CancellationToken) -> Call {
    Call::new().with_log(Arc::clone(printer) as _).with_cancellation(cancel.clone())
}

/// Starts a host that reports every request to `printer`. The provider is not configured yet.
pub(super) async fn start_host(
    provider: Arc<dyn Provider>,
    printer: &Arc<Printer>,
    cancel: &CancellationToken,
) -> Result<Host, Diagnostics> {
    let options = HostOptions {
        call: call_context(printer, cancel),
        observer: Arc::clone(printer) as _,
        ..HostOptions::default()
    };
    Host::start(provider, options).await
}

/// Configures the provider and prints its warnings.
pub(super) async fn configure_provider(
    host: &Host,
    config: &serde_json::Value,
    printer: &Printer,
) -> Result<(), SetupError> {
    let config = input::to_value(config)?;
    let report = host.configure(&config).await.report;
    if report.failed() {
        return Err(report.diagnostics.into());
    }

    printer.diagnostics(&report.diagnostics);
    Ok(())
}
