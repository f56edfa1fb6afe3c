//! Catches panics in provider code, with their source location.
//!
//! `catch_unwind` does not report where a panic occurred, so this module installs a panic hook that records the
//! location. For caught panics, the hook does not print the usual message: Terraform would report that output as a
//! crash, and the message may contain a secret. The message appears in a redacted diagnostic instead.

use std::any::Any;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::Cell;
use std::io::Write as _;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use crate::panic_guard::panic_message;

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    static PANIC_LOCATION: Cell<Option<String>> = const { Cell::new(None) };
}

/// A caught panic.
pub(crate) struct CaughtPanic {
    payload: Box<dyn Any + Send>,
    location: Option<String>,
}

impl CaughtPanic {
    /// Continues unwinding on this thread.
    pub(crate) fn resume(self) -> ! {
        PANIC_LOCATION.set(self.location);
        panic::resume_unwind(self.payload)
    }
}

impl std::fmt::Display for CaughtPanic {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "The provider panicked: {}", panic_message(&*self.payload))?;
        if let Some(location) = &self.location {
            write!(f, "\n\nLocation: {location}")?;
        }
        Ok(())
    }
}

/// Whether the caller runs inside [`catch`].
pub(crate) fn is_catching() -> bool {
    IS_CATCHING.get()
}

/// Runs `work` and catches any panic. Unwinding releases the locks and drops the data that `work` owns.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    static HOOK: Once = Once::new();
    HOOK.call_once(install_hook);

    let was_catching = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(was_catching);

    let location = PANIC_LOCATION.take();
    result.map_err(|payload| CaughtPanic { payload, location })
}

fn install_hook() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !is_catching() {
            return previous(info);
        }

        PANIC_LOCATION.set(info.location().map(ToString::to_string));

        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            let _ = writeln!(std::io::stderr(), "{backtrace}");
        }
    }));
}
