//! The settings of a plugin's server.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::recording::Recorder;

/// The plugin's identity and shutdown settings.
#[derive(Clone, Debug)]
pub struct Options {
    /// The plugin's name, as in `pulumi-resource-NAME`.
    pub plugin_name: String,
    /// The plugin version as MAJOR.MINOR.PATCH. The engine compares it with the version that SDKs require.
    pub plugin_version: String,
    /// The engine's address from the command line. If `None`, the plugin waits for engines to attach and runs until it
    /// is interrupted.
    pub engine_address: Option<String>,
    /// How long to wait for a cancelled call before abandoning it, along with any object that it creates. Default: no
    /// limit. Calls to bridged providers are never abandoned.
    pub stop_grace: Duration,
    /// How long to wait for running calls at shutdown. Defaults to 4 seconds; the engine kills the plugin after 5.
    pub shutdown_limit: Duration,
    /// An optional recorder for engine calls.
    pub recorder: Option<Arc<Recorder>>,
}

impl Options {
    /// Default options for a plugin of this name and version, with the engine's address as on the command line.
    #[must_use]
    pub fn new(
        plugin_name: impl Into<String>,
        plugin_version: impl Into<String>,
        engine_address: Option<String>,
    ) -> Self {
        Self {
            plugin_name: plugin_name.into(),
            plugin_version: plugin_version.into(),
            engine_address,
            stop_grace: Duration::MAX,
            shutdown_limit: Duration::from_secs(4),
            recorder: None,
        }
    }
}
