//! The provider configuration that is sent to a script at startup.
//!
//! A script opts in by returning `"configure": true` from `health`, and then receives `configure` before any other call.
//! Older scripts therefore never see the method.

use denobridge_core::mask::Secrets;
use serde_json::{Value, json};

/// The params of `configure`, the same for all processes of a pool.
#[derive(Clone)]
pub struct Configuration {
    /// The params object, which is sent to scripts unchanged.
    pub params: Value,
    /// Values to redact from logs and errors.
    pub secrets: Secrets,
}

impl Default for Configuration {
    /// An empty configuration, with both fields null.
    fn default() -> Self {
        Self { params: json!({ "config": null, "sensitiveConfig": null }), secrets: Secrets::default() }
    }
}

impl std::fmt::Debug for Configuration {
    /// Omits the values, which may be sensitive.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Configuration").finish_non_exhaustive()
    }
}
