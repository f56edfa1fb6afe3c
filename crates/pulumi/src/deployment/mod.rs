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
pub(crate) mod file_age;
mod preview;
mod saved_plan;
pub(crate) mod settings;

use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use denobridge_core::cty::Value;
use denobridge_hosts::plugins::pulumi;
use denobridge_sdk_gen::PropertyPath;
use parking_lot::{Mutex, MutexGuard};

use self::command::EngineCommand;
use self::digest::Digest;
pub(crate) use self::preview::PreviewedStep;
use self::preview::{PreviewRecord, RunPreview};
use self::saved_plan::SavedPlan;
use self::settings::{ProviderRecord, SettingEntry};
use crate::engine::EngineLog;
use crate::errors::PackageError;
use crate::options::{LifecycleOptions, PLAIN_RESULTS_ENV_VAR, REPLACEMENT_ORDER_ENV_VAR};
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::CheckFailure;
use crate::resource::KeptPaths;
use crate::sdk_context::SdkContext;

/// The engine's command and environment. The default value isolates an instance from both, for replays and tests.
#[derive(Clone, Default)]
pub(crate) struct EngineEnvironment {
    command: EngineCommand,
    sdk: SdkContext,
    home: Option<PathBuf>,
    run_preview: Option<RunPreview>,
    /// The value of [`REPLACEMENT_ORDER_ENV_VAR`].
    replacement_order: Option<String>,
    /// The value of [`PLAIN_RESULTS_ENV_VAR`].
    plain_results: Option<String>,
}

impl EngineEnvironment {
    /// Whether the engine shows debug lines. Returns `true` if its command line is unavailable.
    pub(crate) fn may_show_debug(&self) -> bool {
        self.command.shows_debug || self.command.is_unreadable
    }

    /// Reads the environment of this process. If the engine `attached` to the plugin, the parent is not the engine.
    pub(crate) fn from_process(attached: bool) -> Self {
        Self {
            command: if attached { EngineCommand::unreadable() } else { EngineCommand::from_parent_process() },
            sdk: if attached { SdkContext::default() } else { SdkContext::from_process() },
            home: pulumi::home_dir(|name| std::env::var_os(name).map(PathBuf::from), std::env::home_dir()),
            run_preview: RunPreview::from_env(),
            replacement_order: std::env::var_os(REPLACEMENT_ORDER_ENV_VAR).map(|order| order.display().to_string()),
            plain_results: std::env::var_os(PLAIN_RESULTS_ENV_VAR).map(|value| value.display().to_string()),
        }
    }

    /// Applies the lifecycle environment variables to an SDK's options.
    pub(crate) fn apply_variables(&self, options: LifecycleOptions) -> Result<LifecycleOptions, PackageError> {
        options
            .with_environment_order(self.replacement_order.as_deref())?
            .with_environment_plain_results(self.plain_results.as_deref())
    }
}

/// The state that the requests of one deployment share.
#[derive(Default)]
pub(crate) struct Deployment {
    resources: Mutex<HashMap<String, ResourceProgress>>,
    provider: Mutex<ProviderProgress>,
    pub(crate) command: EngineCommand,
    pub(crate) sdk: SdkContext,
    pub(crate) preview: PreviewRecord,
    saved_plan: OnceLock<Option<SavedPlan>>,
    /// `PULUMI_HOME`.
    pub(crate) home: Option<PathBuf>,
}

/// The requests received so far for the provider instance.
#[derive(Default)]
pub(crate) struct ProviderProgress {
    /// CheckConfig was called, so the settings come from the program and not from the state.
    pub(crate) checked: bool,
    /// Identifies the provider resource, also after an upgrade.
    pub(crate) instance: Digest,
    /// The provider's ID and its replacing settings.
    pub(crate) record: ProviderRecord,
    /// The package has the replacement order `go-bridge`.
    pub(crate) follows_go_bridge: bool,
    /// A hash of the settings. Instances with equal hashes are certain to manage the same server.
    pub(crate) settings: Option<Digest>,
    /// The name of the provider resource, or `default`.
    pub(crate) name: String,
    /// DiffConfig found a changed setting.
    pub(crate) has_changed_settings: bool,
    /// Configure received an unknown value.
    pub(crate) has_unknown_settings: bool,
    pub(crate) removed_entries: BTreeSet<SettingEntry>,
    /// The name of a resource whose ID differs from the one that the engine passes to its dependents.
    pub(crate) changed_id: Option<String>,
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
    /// The failures that Check left for Diff, because `ignoreChanges` may explain them.
    pub(crate) deferred_failures: Vec<CheckFailure>,
    /// Check supplied the name, because the program sets none.
    pub(crate) auto_named: bool,
    /// The stored outputs of the registered resource, until the engine decides to replace it.
    pub(crate) stored: Option<Arc<PropertyMap>>,
    /// The ID that belongs to `stored`.
    pub(crate) stored_id: String,
    pub(crate) refresh: RefreshStatus,
    /// Whether the Diff of the registered resource reported changes. `None` before that Diff.
    pub(crate) has_changes: Option<bool>,
    /// Why Diff asked for a replacement to delete first. `None` if it did not.
    pub(crate) deletes_first: Option<DeleteFirstReason>,
    /// Whether Diff reported a replacement. If not, any replacement that follows was forced by the user.
    pub(crate) requires_replacement: bool,
    /// Diff requested an update only to encrypt stored outputs.
    pub(crate) only_encrypts: bool,
    /// The engine replaces the resource, although the preview of this update did not show that.
    pub(crate) is_unpreviewed: bool,
    /// What Diff found, if a dependency's replacement has changed the object.
    pub(crate) damage: Option<Damage>,
    pub(crate) drift: Drift,
    /// Diff found that the object no longer exists.
    pub(crate) is_gone: bool,
    /// The paths of the `ignoreChanges` option, which Create does not receive.
    pub(crate) ignored: Vec<PropertyPath>,
    /// Delete was called.
    pub(crate) deleted: bool,
}

/// The outside changes that Diff has read, and that Update must not undo.
#[derive(Clone, Default)]
pub(crate) struct Drift {
    /// The values that take the place of the stored ones.
    pub(crate) server_values: ServerValues,
    /// The paths at which those values also take the place of the inputs.
    pub(crate) kept: KeptPaths,
}

/// A change that the replacement of a dependency has made to a kept object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Damage {
    /// No preview has shown the change, so it waits for the next update.
    New,
    /// The change happened in an earlier update, and Diff shows its repair.
    Shown,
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
    /// The package uses Terraform's order. With `has_conflict`, no other order would work either.
    PackageOrder { has_conflict: bool },
    /// The old and new objects cannot exist at once. The string describes the value that they share.
    Conflict(String),
    /// The old object no longer exists. `is_previewed` is false if a deletion in this deployment may have removed it.
    Gone { is_previewed: bool },
    /// The update will delete the object before its parent. The hash is that of the URN in the state.
    WithParent(Digest),
}

impl Deployment {
    pub(crate) fn new(host: EngineEnvironment) -> Self {
        let preview = match &host.home {
            Some(home) if host.command.previews_first => PreviewRecord::of_parent_process(home),
            _ if host.command.is_update => PreviewRecord::of_run(host.run_preview, host.command.applies),
            _ => PreviewRecord::default(),
        };

        Self { command: host.command, sdk: host.sdk, home: host.home, preview, ..Self::default() }
    }

    /// Opens the record that a preview and its update share for the stack of `urn`.
    pub(crate) fn join(&self, engine: &EngineLog, urn: &str) {
        if !urn.is_empty()
            && let Some(address) = engine.address()
        {
            self.preview.join(&address, urn);
        }
    }

    /// Returns `true` if the command is known to apply its steps in this deployment.
    pub(crate) fn is_applying(&self) -> bool {
        self.command.applies && !self.preview.is_preview()
    }

    /// Returns `true` if the command is known to apply steps that neither a preview nor a plan has shown.
    pub(crate) fn lacks_preview(&self) -> bool {
        self.is_applying() && !self.preview.is_update() && self.saved_plan().is_none()
    }

    /// Returns the plan of `--plan`, if it can be read.
    pub(crate) fn saved_plan(&self) -> Option<&SavedPlan> {
        self.saved_plan.get_or_init(|| SavedPlan::read(self.command.plan.as_ref()?)).as_ref()
    }

    /// Reads or updates the progress of a resource.
    pub(crate) fn with_progress<T>(&self, urn: &str, access: impl FnOnce(&mut ResourceProgress) -> T) -> T {
        access(self.resources.lock().entry(urn.to_owned()).or_default())
    }

    pub(crate) fn provider_progress(&self) -> MutexGuard<'_, ProviderProgress> {
        self.provider.lock()
    }

    /// Returns a copy of the provider's record, so that the caller holds no lock.
    pub(crate) fn provider_record(&self) -> ProviderRecord {
        self.provider_progress().record.clone()
    }
}

/// The server's values of top-level attributes, by Terraform name.
pub(crate) type ServerValues = Vec<(Arc<str>, Value)>;
