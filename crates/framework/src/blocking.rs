//! Runs blocking code.

use denobridge_core::Diagnostic;

use crate::panics;

/// Runs blocking work, such as database or file access, on a separate thread so that other requests can proceed. Panics
/// propagate to the caller. The work runs to completion even if the future is dropped.
///
/// # Errors
/// Fails if the runtime is shutting down.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Diagnostic> {
    // If the caller catches panics, catch them on the worker thread too, and resume them here.
    let catch_panics = panics::is_catching();
    let task = tokio::task::spawn_blocking(move || if catch_panics { panics::catch(work) } else { Ok(work()) });

    match task.await {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(panic)) => panic.resume(),
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(_) => Err(Diagnostic::error("Operation cancelled", "The provider is shutting down.")),
        },
    }
}
