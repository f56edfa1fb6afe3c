//! Reuses script processes across calls.
//!
//! Each distinct [`ScriptSpec`] has its own processes. By default, a process serves one call at a time, as scripts for
//! other hosts expect. The pool starts another only when queueing costs more than startup: 200 fast calls share a
//! process, and ten slow calls run in parallel (see `pool::scaling`). A script that returns `"concurrent": true` from
//! `health` receives all calls in one process, and one that returns `"exclusive": true` receives one call at a time.
//!
//! The scripts of a package can instead share one process for all calls (see `pool::sharing`).
//!
//! A process stops after [`Limits::idle`], when its script changes, after a cancelled or timed-out call, or with the
//! pool. Calls that are running when the script changes finish on the old process.
//!
//! All pools share a limit on the number of processes, which `DENOBRIDGE_MAX_DENO_PROCESSES` sets. At the limit, a new
//! process replaces an idle one of any script (see `pool::budget`).

mod budget;
mod entry;
mod remote;
mod scaling;
mod sharing;
#[cfg(test)]
mod tests;

use super::call_record::CallRecord;
use super::command::Permissions;
use super::dev_tools::{DevTools, Inspector};
use super::environment::InheritedEnv;
use super::error::{ScriptError, ScriptErrorKind};
use super::http::{RemoteServer, Transport};
use super::lifecycle::Lifecycle;
use super::limits::Limits;
use super::lock::CallLock;
use super::log::{LogSink, NoopLogSink};
use super::process::{CallOptions, Route, ScriptCapabilities};
use super::program::Deno;
use super::provider_config::Configuration;
use budget::ProcessBudget;
use denobridge_process::children::Watcher;
use entry::ScriptEntry;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use serde_json::Value;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use entry::PinGuard;

/// A script and its settings. Calls with equal specs share processes.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ScriptSpec {
    /// The Deno executable that runs the script.
    pub deno: Deno,
    /// The script as the user wrote it: a path, a URL, `jsr:…` or `npm:…`.
    pub script: String,
    /// The `config_file` setting; see [`ConfigurationFile`](super::command::ConfigurationFile).
    pub config_file: Option<String>,
    /// The script's permissions.
    pub permissions: Permissions,
    /// The folder of the script's package. With one, `deny` also applies to data that is imported from elsewhere.
    pub package_dir: Option<PathBuf>,
    /// The working directory and base for relative paths. Defaults to the current directory.
    pub working_directory: Option<PathBuf>,
    /// The environment variables to inherit.
    pub inherited: InheritedEnv,
    /// Additional variables, which override inherited ones.
    pub environment: Vec<(OsString, OsString)>,
    /// A digest of the provider configuration that the script can see, so that providers configured differently never
    /// share a process.
    pub configuration_digest: String,
    /// Whether each call starts a new process.
    pub fresh: bool,
    /// The transport used to call a script.
    pub transport: Transport,
    /// The server that runs the script, if the script's URL is under its base URL.
    pub remote: Option<Arc<RemoteServer>>,
}

impl ScriptSpec {
    /// Creates a spec with default settings.
    pub fn new(deno: impl Into<Deno>, script: impl Into<String>) -> Self {
        Self {
            deno: deno.into(),
            script: script.into(),
            config_file: None,
            permissions: Permissions::default(),
            package_dir: None,
            working_directory: None,
            inherited: InheritedEnv::All,
            environment: Vec::new(),
            configuration_digest: String::new(),
            fresh: false,
            transport: Transport::Auto,
            remote: None,
        }
    }

    /// Returns the variables that make Deno refuse every command of a script whose permissions list programs.
    pub fn variables_blocking_commands(&self) -> Vec<String> {
        if self.is_remote() || !self.permissions.restricts_commands() {
            return Vec::new();
        }

        let is_loader_setting = |name: &String| {
            let is_set = self
                .inherited
                .variable(name, &self.environment)
                .is_some_and(|value| !value.to_string_lossy().trim().is_empty());
            is_set && ["LD_", "DYLD_"].iter().any(|prefix| name.to_uppercase().starts_with(prefix))
        };
        self.inherited.variable_names(&self.environment).into_iter().filter(is_loader_setting).collect()
    }

    /// Returns `true` if a server runs the script.
    pub fn is_remote(&self) -> bool {
        self.remote.as_ref().is_some_and(|remote| remote.endpoint(&self.script).is_some())
    }
}

/// The settings of a pool.
#[derive(Clone)]
pub struct PoolOptions {
    /// Timeouts and resource limits.
    pub limits: Limits,
    /// Receives output that belongs to no call, or to a call without its own log.
    pub log: Arc<dyn LogSink>,
    /// Kills remaining processes if denobridge is killed.
    pub watcher: Arc<Watcher>,
    /// The provider configuration, which is sent to scripts that request it.
    pub configuration: Arc<Configuration>,
}

impl Default for PoolOptions {
    /// Returns options with the default limits and the process-wide watcher, and without a log or configuration.
    fn default() -> Self {
        Self {
            limits: Limits::default(),
            log: Arc::new(NoopLogSink),
            watcher: Watcher::shared(),
            configuration: Arc::default(),
        }
    }
}

/// A pool of script processes. Dropping it kills them; [`shutdown`](Self::shutdown) stops them gracefully.
pub struct Pool {
    shared: entry::PoolContext,
    /// The entry of each script, looked up on every call. Keys come from the user's configuration, so hash flooding is
    /// not a concern.
    entries: Mutex<FxHashMap<ScriptSpec, Arc<ScriptEntry>>>,
    /// The scripts that may share a process.
    sharing: OnceLock<sharing::Sharing>,
    healthy: remote::HealthyUrls,
}

/// The process for one call.
struct Reservation {
    lease: entry::ProcessLease,
    /// The script's index, if the process is shared.
    member: Option<usize>,
    _lock: Option<CallLock>,
}

impl Pool {
    /// Creates an empty pool.
    pub fn new(options: PoolOptions) -> Self {
        let budget = ProcessBudget::shared(&*options.log);
        Self::with_budget(options, budget)
    }

    /// Creates a pool with its own process limit, so that parallel tests do not stop each other's processes.
    pub fn isolated(options: PoolOptions) -> Self {
        Self::with_budget(options, ProcessBudget::new(budget::DEFAULT_LIMIT))
    }

    fn with_budget(options: PoolOptions, budget: Arc<ProcessBudget>) -> Self {
        let closed = CancellationToken::new();
        let shared = entry::PoolContext {
            options,
            budget,
            dev_tools: DevTools::default(),
            closed,
            shared_pins: Arc::default(),
            tasks: TaskTracker::new(),
        };
        Self { shared, entries: Mutex::default(), sharing: OnceLock::new(), healthy: Mutex::default() }
    }

    /// Applies `tools` to the scripts of a new pool. Without an inspector in `tools`, the environment can request one.
    #[must_use]
    pub fn with_dev_tools(mut self, mut tools: DevTools) -> Self {
        let options = &mut self.shared.options;
        tools.inspector = tools.inspector.or_else(|| Inspector::from_environment(&*options.log));
        if tools.inspector.is_some() {
            Inspector::adjust_limits(&mut options.limits);
        }

        self.shared.dev_tools = tools;
        self
    }

    /// Calls a method, starting the script if necessary.
    ///
    /// `params` must be an object and is sent unchanged. Returns the response's `result`, or null if it has none.
    /// Dropping the future cancels the call.
    pub async fn call(
        &self,
        spec: &ScriptSpec,
        method: &str,
        params: &Value,
        options: &CallOptions,
    ) -> Result<Value, ScriptError> {
        self.call_with_record(spec, method, params, options, &CallRecord::default()).await
    }

    /// Like [`call`](Self::call), and fills in `record`.
    pub async fn call_with_record(
        &self,
        spec: &ScriptSpec,
        method: &str,
        params: &Value,
        options: &CallOptions,
        record: &CallRecord,
    ) -> Result<Value, ScriptError> {
        let start_error = |kind| ScriptError { script: spec.script.clone(), method: None, kind };
        let call_error = |kind| ScriptError { script: spec.script.clone(), method: Some(method.to_owned()), kind };

        // A script on a remote server needs no local process.
        if let Some(remote) = &spec.remote
            && let Some(endpoint) = remote.endpoint(&spec.script)
        {
            let endpoint = endpoint.map_err(call_error)?;
            return self.call_remote(&endpoint, spec, method, params, options).await.map_err(call_error);
        }

        let entry = self.entry(spec).map_err(start_error)?;

        // A process is usually free, so polling for it first avoids registering for cancellation.
        let lease = tokio::select! {
            biased;
            lease = self.reserve(&entry, options), if !self.is_aborted(options) => lease,
            () = options.cancel.cancelled() => Err(ScriptErrorKind::Cancelled { grace: Duration::ZERO }),
            () = self.shared.closed.cancelled() => Err(ScriptErrorKind::ShutDown),
        };
        let Reservation { lease, member, _lock } = lease.map_err(start_error)?;

        // The log of a shared process names no script.
        let member_options =
            member.map(|_| CallOptions { log: Some(self.member_log(&entry, options.log.as_ref())), ..options.clone() });
        let options = member_options.as_ref().unwrap_or(options);

        let limit = self.shared.options.limits.call;
        let outcome = lease.process().call(Route { member, method }, params, options, limit, record).await;
        drop(lease);
        outcome.map_err(call_error)
    }

    /// Returns the methods and options that a resource script declares. Starts the script if necessary.
    pub async fn lifecycle(&self, spec: &ScriptSpec, options: &CallOptions) -> Result<Lifecycle, ScriptError> {
        if spec.is_remote() {
            return Ok(Lifecycle::default());
        }

        let start_error = |kind| ScriptError { script: spec.script.clone(), method: None, kind };
        let entry = self.entry(spec).map_err(start_error)?;

        let lifecycle = tokio::select! {
            biased;
            () = options.cancel.cancelled() => Err(ScriptErrorKind::Cancelled { grace: Duration::ZERO }),
            () = self.shared.closed.cancelled() => Err(ScriptErrorKind::ShutDown),
            lifecycle = entry.lifecycle(self.capabilities(&entry, options.log.as_ref())) => lifecycle,
        };
        lifecycle.map_err(start_error)
    }

    /// Returns `true` if a script requests the provider's configuration. Starts the script if necessary.
    ///
    /// Returns `false` if the script fails before it can request the configuration. A later call reports that error.
    pub async fn requests_configuration(&self, spec: &ScriptSpec) -> bool {
        if spec.is_remote() {
            return false;
        }

        let Ok(entry) = self.entry(spec) else { return false };
        match self.capabilities(&entry, None).await {
            Ok(capabilities) => capabilities.configure,
            Err(kind) => matches!(kind, ScriptErrorKind::NotConfigured { .. }),
        }
    }

    /// Protects this script's processes from eviction at the process limit, and from [`Limits::idle`].
    ///
    /// Returns `None` if the script's path cannot be resolved. A later call to the script reports that error.
    pub fn pin(&self, spec: &ScriptSpec) -> Option<PinGuard> {
        self.entry(spec).ok().map(|entry| entry.pin(self.may_share(spec)))
    }

    /// Returns `true` if the call is cancelled or the pool is closed.
    fn is_aborted(&self, options: &CallOptions) -> bool {
        options.cancel.is_cancelled() || self.shared.closed.is_cancelled()
    }

    /// Starts a script if necessary, and returns what it declares.
    async fn capabilities(
        &self,
        entry: &Arc<ScriptEntry>,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<ScriptCapabilities, ScriptErrorKind> {
        match self.find_member(entry, caller).await? {
            Some(member) => Ok(member.acquire(self, entry, caller).await?.1),
            None => Ok(entry.acquire(caller).await?.process().capabilities),
        }
    }

    /// Leases the script's process. For an exclusive script, also waits until no other call runs.
    async fn reserve(&self, entry: &Arc<ScriptEntry>, options: &CallOptions) -> Result<Reservation, ScriptErrorKind> {
        let caller = options.log.as_ref();
        if let Some(member) = self.find_member(entry, caller).await? {
            let (lease, _) = member.acquire(self, entry, caller).await?;
            return Ok(Reservation { lease, member: Some(member.index), _lock: None });
        }

        loop {
            // Take the lock before the lease. Holding a lease while waiting would make the pool start more processes.
            let pause = options.deadline.pause();
            let lock = entry.lock_if_exclusive().await?;
            drop(pause);

            let lease = self.acquire_live(entry, caller).await?;

            // A script only declares that it is exclusive once it has started. If the lock was skipped, retry with it.
            let is_exclusive = lease.process().capabilities.exclusive;
            entry.set_exclusive(is_exclusive);
            if lock.is_some() || !is_exclusive {
                return Ok(Reservation { lease, member: None, _lock: lock });
            }
        }
    }

    /// Leases a live process, replacing any that exited. A new process always accepts its first call.
    async fn acquire_live(
        &self,
        entry: &Arc<ScriptEntry>,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<entry::ProcessLease, ScriptErrorKind> {
        loop {
            let lease = entry.acquire(caller).await?.with_caller_log(caller);
            if lease.process().admit_call(self.shared.options.limits.start).await {
                return Ok(lease);
            }
        }
    }

    fn entry(&self, spec: &ScriptSpec) -> Result<Arc<ScriptEntry>, ScriptErrorKind> {
        let mut entries = self.entries.lock();
        if let Some(entry) = entries.get(spec) {
            return Ok(Arc::clone(entry));
        }

        let entry = Arc::new(ScriptEntry::new(spec, self.shared.clone())?);
        entries.insert(spec.clone(), Arc::clone(&entry));
        Ok(entry)
    }

    /// Returns the methods and options that any script of the pool has declared, without starting one.
    pub fn declared_lifecycle(&self) -> Option<Lifecycle> {
        self.entries.lock().values().find_map(|entry| entry.declared_lifecycle())
    }

    /// Returns the number of running and starting processes.
    #[cfg(test)]
    pub(crate) fn process_count(&self) -> usize {
        let entries = self.entries.lock();
        entries.values().chain(self.group_entries()).map(|entry| entry.process_count()).sum()
    }

    /// Returns the number of processes that accept calls. An exited process stays in the pool until the next call.
    #[cfg(test)]
    pub(crate) fn live_process_count(&self) -> usize {
        let entries = self.entries.lock();
        entries.values().map(|entry| entry.usable_process_count()).sum()
    }

    /// Sends `shutdown` to all scripts concurrently and kills them after [`Limits::stop`]. Later calls fail.
    pub async fn shutdown(&self) {
        self.shared.closed.cancel();

        {
            // Hold the lock throughout, so a concurrent shutdown that finds no entries still waits for their processes.
            let mut entries = self.entries.lock();
            for (_, entry) in entries.drain() {
                entry.stop_all();
            }
            for entry in self.group_entries() {
                entry.stop_all();
            }
        }

        self.shared.tasks.close();
        self.shared.tasks.wait().await;
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.shared.closed.cancel();
    }
}
