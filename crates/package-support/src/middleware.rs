//! The interface through which a plugin adds integrations and recording to the provider of a package.

use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::provider::Layered;
use denobridge_core::provider::reencode::Reencode;
use denobridge_core::recording::Recorder;

/// The layers around every provider of a plugin.
pub trait Middleware: Send + Sync {
    /// Returns the recorder, if recording is enabled.
    fn recorder(&self) -> Option<&Arc<Recorder>>;

    /// Wraps the provider with the source address `address` in all layers.
    fn around(&self, provider: Arc<dyn Provider>, address: &str) -> Arc<dyn Provider>;
}

/// Leaves providers as they are, for the commands that run outside a host.
pub struct NoMiddleware;

impl Middleware for NoMiddleware {
    fn recorder(&self) -> Option<&Arc<Recorder>> {
        None
    }

    fn around(&self, provider: Arc<dyn Provider>, _address: &str) -> Arc<dyn Provider> {
        provider
    }
}

/// Encodes and decodes every value if `DENOBRIDGE_REENCODE` is set, so that tests cover the wire format in process.
pub fn with_reencoding(provider: Arc<dyn Provider>) -> Arc<dyn Provider> {
    match std::env::var_os("DENOBRIDGE_REENCODE") {
        Some(_) => Arc::new(Layered(Reencode::new(provider))),
        None => provider,
    }
}
