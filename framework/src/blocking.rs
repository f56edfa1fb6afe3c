//! Runs blocking code.

use denobridge_core::Diagnostic;

/// Runs blocking work, such as database or file access, on a separate thread so that other requests can proceed. Panics
/// propagate to the caller. The work runs to completion even if the future is dropped.
///
/// # Errors
/// Fails if the runtime is shutting down.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Diagnostic> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => Ok(result),
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(_) => Err(Diagnostic::error("Operation cancelled", "The provider is shutting down.")),
        },
    }
}
