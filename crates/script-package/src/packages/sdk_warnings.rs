//! Defers the warnings that ask for a new SDK until the program uses the package.
//!
//! Pulumi also loads the providers in the state, to refresh, delete or replace their resources. Those providers keep
//! the parameter of an earlier SDK, so regenerating the SDK would not resolve their warnings. After a refresh, such a
//! provider also serves the program's requests. Only `CheckConfig` always goes to a provider with the current SDK.

use std::sync::Arc;

use denobridge_core::call::{LogLevel, PulumiMethod};
use denobridge_core::provider::{Around, Surrounded};
use denobridge_core::{Call, CallError, Provider};
use parking_lot::Mutex;

use super::LOG_MODULE;

/// Wraps `inner` so that its first `CheckConfig` reports `warnings` to the log of `call`.
pub(super) fn defer(inner: Arc<dyn Provider>, call: &Call, warnings: Vec<String>) -> Arc<dyn Provider> {
    Arc::new(Surrounded(SdkWarnings { inner, load_call: call.clone(), pending: Mutex::new(warnings) }))
}

struct SdkWarnings {
    inner: Arc<dyn Provider>,
    /// The call that loaded the package. Its log is not tied to a resource.
    load_call: Call,
    pending: Mutex<Vec<String>>,
}

impl Around for SdkWarnings {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn around<T: Send>(
        &self,
        _procedure: &'static str,
        call: &Call,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> Result<T, CallError> {
        let method = call.extension::<PulumiMethod>();
        if matches!(method.as_deref(), Some(PulumiMethod::CheckConfig)) {
            for warning in self.pending.lock().drain(..) {
                self.load_call.log(LogLevel::Warn, LOG_MODULE, &warning);
            }
        }

        response.await
    }
}
