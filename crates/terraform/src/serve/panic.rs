//! Prints panics in the format that hosts recognize.
//!
//! Terraform collects the output after a `panic: ` line and displays it as a crash if the run fails. The process keeps
//! running, and the call that panicked returns a diagnostic.
//!
//! A panic message can contain a secret. It therefore only appears in the response, where secrets are redacted. Stderr
//! only shows the location.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt::Write as _;
use std::future::Future;
use std::io::Write as _;
use std::panic::PanicHookInfo;

use futures::Stream;
use futures::stream::{self, StreamExt as _};

tokio::task_local! {
    /// Set while a request is being handled.
    static IN_REQUEST: ();
}

/// Marks a future as a request handler.
pub(super) fn scope_request<T>(response: impl Future<Output = T>) -> impl Future<Output = T> {
    IN_REQUEST.scope((), response)
}

/// Marks a stream as a request handler.
pub(super) fn scope_stream<T>(mut parts: impl Stream<Item = T> + Unpin) -> impl Stream<Item = T> {
    stream::poll_fn(move |context| IN_REQUEST.sync_scope((), || parts.poll_next_unpin(context)))
}

/// Installs the process-wide panic hook.
pub(super) fn install_hook() {
    std::panic::set_hook(Box::new(|info| {
        let mut stderr = std::io::stderr().lock();

        // The report includes a backtrace if RUST_BACKTRACE is set. A write failure cannot be reported.
        let report = format_report(info, &Backtrace::capture());
        let _ = stderr.write_all(report.as_bytes());
    }));
}

fn format_report(info: &PanicHookInfo<'_>, backtrace: &Backtrace) -> String {
    let in_request = IN_REQUEST.try_with(|()| ()).is_ok();
    let message = if in_request {
        "a request handler panicked; see the returned diagnostic for details"
    } else {
        panic_message(info.payload())
    };

    let mut report = format!("panic: {message}\n");
    if let Some(location) = info.location() {
        let _ = writeln!(report, "\nat {location}");
    }
    if backtrace.status() == BacktraceStatus::Captured {
        let _ = writeln!(report, "\n{backtrace}");
    }
    report
}

pub(super) fn panic_message(payload: &(dyn std::any::Any + Send)) -> &str {
    payload
        .downcast_ref::<&'static str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("no panic message available")
}
