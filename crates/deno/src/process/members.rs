//! Loads the scripts of a shared process on demand.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use tokio::sync::OnceCell;

use super::{ScriptCapabilities, ScriptProcess, threw_in_configure};
use crate::error::ScriptErrorKind;
use crate::provider_config::Configuration;
use crate::stamp::ScriptStamp;

/// The scripts that a shared process has been asked to load.
#[derive(Default)]
pub(super) struct Members {
    scripts: Mutex<FxHashMap<usize, Arc<LoadedScript>>>,
    /// Scripts load one at a time, so that the library can tell which of them constructed a provider.
    loading: tokio::sync::Mutex<()>,
}

struct LoadedScript {
    /// The version of the script that the process imports.
    stamp: ScriptStamp,
    /// Set once the script is loaded and configured. `None` if the process was retired first, and an error if
    /// `configure` threw.
    capabilities: OnceCell<Result<Option<ScriptCapabilities>, ScriptErrorKind>>,
}

impl ScriptProcess {
    /// Loads and configures the script at `index`, unless that is already done.
    ///
    /// Returns `None` if the script needs a new process, because this one accepts no more calls.
    pub(crate) async fn load_member(
        &self,
        index: usize,
        stamp: &ScriptStamp,
        configuration: &Configuration,
        limit: Duration,
    ) -> Result<Option<ScriptCapabilities>, ScriptErrorKind> {
        let new_script = || Arc::new(LoadedScript { stamp: stamp.clone(), capabilities: OnceCell::new() });
        let script = Arc::clone(self.members.scripts.lock().entry(index).or_insert_with(new_script));

        // A process cannot import a module again.
        if script.stamp != *stamp {
            self.shared.retire();
            return Ok(None);
        }

        // After any other error, the next waiting call tries again.
        let start = || async {
            match Box::pin(self.start_member(index, configuration, limit)).await {
                Err(error) if !threw_in_configure(&error) => Err(error),
                result => Ok(result),
            }
        };
        let capabilities = script.capabilities.get_or_try_init(start).await?.clone()?;
        Ok(capabilities.filter(|_| self.is_usable()))
    }

    async fn start_member(
        &self,
        index: usize,
        configuration: &Configuration,
        limit: Duration,
    ) -> Result<Option<ScriptCapabilities>, ScriptErrorKind> {
        let loading = self.members.loading.lock().await;
        if !self.is_usable() {
            return Ok(None);
        }

        let capabilities = self.check_health(Some(index), limit).await?;
        drop(loading);

        self.configure(Some(index), capabilities, configuration, limit).await?;
        Ok(Some(capabilities))
    }
}
