//! The interface for spawning integrations, which keeps platform and Deno details out of this crate.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use denobridge_process::rpc::LaunchedProcess;
use futures::future::BoxFuture;

use crate::configuration::Integration;
use crate::saved_plan::{OpenSchemaEntry, WrapRequest};

/// Spawns integration processes that cannot outlive the current process.
pub trait Launcher: Send + Sync {
    /// Spawns the integration in its own process group, with piped standard streams and only its configured environment.
    fn launch(&self, integration: Arc<Integration>) -> BoxFuture<'static, io::Result<LaunchedProcess>>;

    /// Returns the cache that avoids starting providers for the schemas of a saved plan.
    fn schema_cache(&self) -> Option<OpenSchemaEntry> {
        None
    }

    /// Installs a wrapper for each provider. Returns a CLI configuration file that selects the wrappers.
    ///
    /// # Errors
    /// Returns the reason why a provider cannot be wrapped safely.
    fn wrap_providers(&self, _request: &WrapRequest) -> Result<PathBuf, String> {
        Err("this program cannot wrap providers".to_owned())
    }
}
