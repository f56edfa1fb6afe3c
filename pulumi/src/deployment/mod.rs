//! The current preview or update, as seen by one provider instance.
//!
//! A request does not state its purpose. The engine's step generator sends these sequences:
//!
//! | Purpose | Requests |
//! |---|---|
//! | update or no change | Check, Diff, possibly Update |
//! | replacement | Check, Diff, Check without old state, then Create and Delete in either order |
//! | probe of a dependent, before a delete-first replacement | Diff with unknown properties that no Check received |
//! | refresh | Read, Diff |
//!
//! Delete has the resource's old URN and goes to its old provider instance, which is another process.

pub(crate) mod command;
pub(crate) mod digest;
pub(crate) mod forecast;
mod forecast_store;
pub(crate) mod live_objects;
pub(crate) mod peers;
mod temp_files;
pub(crate) mod unverified;

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use self::command::EngineCommand;
use self::digest::Digest;
use self::forecast_store::ForecastStore;
use self::live_objects::ObjectRegistry;
use self::peers::PeerGroup;
use self::unverified::UnverifiedResources;
use crate::property_value::PropertyMap;

/// The engine's command and home folder. The default value isolates an instance from both, for replays and tests.
#[derive(Clone, Default)]
pub(crate) struct EngineEnvironment {
    command: EngineCommand,
    home: Option<PathBuf>,
}

impl EngineEnvironment {
    /// The host of a plugin process. If the engine `attached` to the plugin, the parent process is not the engine.
    pub(crate) fn from_process(attached: bool) -> Self {
        let home = std::env::var_os("PULUMI_HOME").filter(|home| !home.is_empty()).map(PathBuf::from);
        Self {
            command: if attached { EngineCommand::default() } else { EngineCommand::from_parent_process() },
            home: home.or_else(|| Some(std::env::home_dir()?.join(".pulumi"))),
        }
    }
}

/// The state that the requests of one deployment share.
#[derive(Default)]
pub(crate) struct Deployment {
    resources: Mutex<HashMap<String, ResourceProgress>>,
    provider: Mutex<ProviderProgress>,
    pub(crate) command: EngineCommand,
    pub(crate) journal: ForecastStore,
    pub(crate) objects: Arc<ObjectRegistry>,
    pub(crate) peers: PeerGroup,
    pub(crate) unverified: UnverifiedResources,
}

/// The requests received so far for the provider instance.
#[derive(Default)]
pub(crate) struct ProviderProgress {
    /// CheckConfig was called, so the settings come from the program and not from the state.
    pub(crate) checked: bool,
    /// The name of the provider resource.
    pub(crate) name: String,
    /// Equal for instances that certainly manage the same server.
    pub(crate) settings: Option<Digest>,
    /// The names of the secret settings. `None` before Configure.
    pub(crate) secret_settings: Option<Vec<String>>,
    /// The names of the settings that DiffConfig found changed before Configure.
    pub(crate) changed_settings: Vec<String>,
    /// The error of a failed Configure, if it is postponed until a request needs the provider.
    pub(crate) error: Option<String>,
}

/// The requests received so far for one resource.
#[derive(Clone, Default)]
pub(crate) struct ResourceProgress {
    /// Check was called, so the program has registered the resource.
    pub(crate) checked: bool,
    /// The inputs that were unknown in Check.
    pub(crate) unknown_inputs: Vec<String>,
    /// Check supplied the name, because the program sets none.
    pub(crate) auto_named: bool,
    /// The stored outputs of the registered resource, until the engine decides to replace it.
    pub(crate) stored: Option<Arc<PropertyMap>>,
    pub(crate) refresh: RefreshStatus,
    /// Whether the Diff of the registered resource reported changes. `None` before that Diff.
    pub(crate) has_changes: Option<bool>,
    /// Why Diff asked for a replacement to delete first. `None` if it did not.
    pub(crate) deletes_first: Option<DeleteFirstReason>,
    /// Identifies the stored outputs that are being replaced.
    pub(crate) replaces: Option<Digest>,
    /// Delete was called.
    pub(crate) deleted: bool,
}

/// The progress of the engine's refresh of a resource.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum RefreshStatus {
    /// The engine has not refreshed the resource with this provider instance.
    #[default]
    NotRead,
    /// Read succeeded, and the next Diff describes its result.
    Read,
    /// Read returned the stored state, and the next Diff describes that result.
    Skipped,
    /// The engine has the current state.
    Done,
}

/// The reason for deleting the old object of a replacement first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DeleteFirstReason {
    /// The package uses Terraform's order.
    PackageOrder,
    /// The two objects cannot exist at once, because they have this in common.
    Conflict(String),
    /// The old object no longer exists.
    Gone,
}

impl Deployment {
    pub(crate) fn new(host: EngineEnvironment) -> Self {
        Self { command: host.command, unverified: UnverifiedResources::new(host.home), ..Self::default() }
    }

    /// Reads or updates the progress of a resource.
    pub(crate) fn with_progress<T>(&self, urn: &str, access: impl FnOnce(&mut ResourceProgress) -> T) -> T {
        access(self.resources.lock().entry(urn.to_owned()).or_default())
    }

    pub(crate) fn provider_progress(&self) -> MutexGuard<'_, ProviderProgress> {
        self.provider.lock()
    }

    /// Removes this instance's temporary files, and releases the objects, which refer back to the deployment.
    pub(crate) fn close(&self) {
        self.journal.close();
        self.peers.close();
        self.objects.clear();
    }
}
