//! A layer that panics on the first call of each procedure, outside the framework's panic handler.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::Arc;

use denobridge_core::provider::{Around, Provider};
use denobridge_core::{Call, CallError};
use parking_lot::Mutex;

pub(super) struct PanicLayer {
    inner: Arc<dyn Provider>,
    panicked: Mutex<BTreeSet<&'static str>>,
}

impl PanicLayer {
    pub(super) fn new(provider: impl Provider + 'static) -> Self {
        Self { inner: Arc::new(provider), panicked: Mutex::default() }
    }
}

impl Around for PanicLayer {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn around<T: Send>(
        &self,
        procedure: &'static str,
        _: &Call,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> Result<T, CallError> {
        let first = self.panicked.lock().insert(procedure);
        assert!(!first, "the fuse of {procedure}");
        response.await
    }
}
