//! Runs the scripts of a configured provider: the process pool, log forwarding and per-script caches.

use std::collections::{BTreeMap, HashMap};
use std::panic::RefUnwindSafe;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant, SystemTime};

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;
use denobridge_framework::Context;
use parking_lot::Mutex;
use serde_json::Value as Json;

use super::Script;
use super::change_detection::ChangeDetection;
use super::interrupt::InterruptGrace;
use super::leases::LeaseTable;
use super::ownership::records::Records;
use super::ownership::{HostState, Ownership};
use super::settings::Settings;
use super::{configuration, revision, traffic};
use denobridge_deno::call_record::CallRecord;
use denobridge_deno::command::Location;
use denobridge_deno::dev_tools::DevTools;
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_deno::pool::PinGuard;
use denobridge_deno::{self as deno, CallOptions, Permissions, Pool, PoolOptions, ScriptError, ScriptSpec};
use denobridge_hosts::tool::Tool;
use denobridge_process::children::Watcher;

/// Tracks the process pools of its providers, so that the server can shut their scripts down gracefully.
#[derive(Clone, Default)]
pub struct Runtime {
    shared: Arc<RuntimeInner>,
    owner: Option<Arc<dyn HintProvider>>,
    host_strips_attributes: Option<bool>,
    adopted_types: Arc<str>,
    host_state: Option<Arc<dyn HostState>>,
    is_embedded: bool,
}

#[derive(Default)]
struct RuntimeInner {
    pools: Mutex<Vec<Weak<Pool>>>,
    watcher: Option<Arc<Watcher>>,
    dev_tools: DevTools,
    records: Arc<Records>,
}

impl Runtime {
    /// Creates a runtime with its own watcher instead of the process-wide one.
    #[must_use]
    pub fn with_watcher(watcher: Arc<Watcher>) -> Self {
        Self { shared: Arc::new(RuntimeInner { watcher: Some(watcher), ..RuntimeInner::default() }), ..Self::default() }
    }

    /// Creates a runtime that applies `dev_tools` to its scripts.
    #[must_use]
    pub fn with_dev_tools(dev_tools: DevTools) -> Self {
        Self { shared: Arc::new(RuntimeInner { dev_tools, ..RuntimeInner::default() }), ..Self::default() }
    }

    /// Declares whether the host removes undeclared attributes from a state before the provider can upgrade it.
    #[must_use]
    pub fn with_stripping_host(self, strips_attributes: bool) -> Self {
        Self { host_strips_attributes: Some(strips_attributes), ..self }
    }

    /// Adopts existing objects of the resource types in a comma-separated list.
    #[must_use]
    pub fn with_adopted_types(self, list: &str) -> Self {
        Self { adopted_types: list.into(), ..self }
    }

    /// Sets the source of the host's state. Without one, the state counts as empty.
    #[must_use]
    pub fn with_host_state(self, state: Arc<dyn HostState>) -> Self {
        Self { host_state: Some(state), ..self }
    }

    /// Declares whether the scripts are a copy in an SDK, which its user cannot edit.
    #[must_use]
    pub fn with_embedded_scripts(self, is_embedded: bool) -> Self {
        Self { is_embedded, ..self }
    }

    /// Returns the tool whose names and commands a message shows.
    pub(crate) fn tool(&self) -> Tool {
        self.host_state.as_ref().map(|host| host.tool()).unwrap_or_default()
    }

    /// Without a declaration, as in a program that embeds this crate, Terraform's handshake variable decides.
    pub(crate) fn host_strips_attributes(&self) -> bool {
        self.host_strips_attributes.unwrap_or_else(|| std::env::var_os("TF_PLUGIN_MAGIC_COOKIE").is_some())
    }

    /// Returns the aids that the runtime applies to its scripts.
    pub fn dev_tools(&self) -> &DevTools {
        &self.shared.dev_tools
    }

    /// Returns the methods and options that a script has declared so far. For a runtime with a single script.
    pub fn declared_lifecycle(&self) -> Option<Lifecycle> {
        self.shared.pools.lock().iter().find_map(|pool| pool.upgrade()?.declared_lifecycle())
    }

    /// Returns a handle to the same runtime that uses `owner` to supply the hints for script errors.
    pub fn with_hints(&self, owner: Arc<dyn HintProvider>) -> Self {
        Self { owner: Some(owner), ..self.clone() }
    }

    /// Shuts down all scripts and kills those that do not exit. Later calls fail.
    pub async fn shutdown(&self) {
        self.shared.records.finish();

        let pools: Vec<_> = {
            let mut pools = self.shared.pools.lock();
            pools.drain(..).filter_map(|pool| pool.upgrade()).collect()
        };
        futures::future::join_all(pools.iter().map(|pool| pool.shutdown())).await;
        self.shared.records.release();
    }

    /// Creates the pool for a new provider configuration. Earlier pools shut down once they are unused.
    pub(crate) fn create_runner(&self, settings: Settings, log: &Arc<dyn LogSink>) -> ScriptRunner {
        let stop_limit = settings.limits.stop;
        let config_is_unknown = configuration::has_unknowns(&settings.configuration);
        let has_config = configuration::is_set(&settings.configuration);
        let configuration_digest = configuration::digest(&settings.configuration);
        let script = ScriptSpec { configuration_digest, ..settings.script };
        let secrets = settings.configuration.secrets.clone();

        let mut plain_settings = secrets.mask_json(settings.configuration.params["config"].clone());
        plain_settings.sort_all_objects();
        let ownership =
            Ownership::new(self.host_state.clone(), Arc::clone(&self.shared.records), plain_settings.to_string());

        // Give each test its own process limit, so that parallel tests do not stop each other's processes.
        let new_pool = if cfg!(test) { Pool::isolated } else { Pool::new };
        let pool = new_pool(PoolOptions {
            limits: settings.limits,
            log: Arc::new(ScriptLogSink(Arc::clone(log))),
            watcher: self.shared.watcher.clone().unwrap_or_else(Watcher::shared),
            configuration: Arc::new(settings.configuration),
        });
        let pool = Arc::new(pool.with_dev_tools(self.shared.dev_tools.clone()));

        // Hold only weak references, so that this list does not keep an unused pool alive.
        let mut pools = self.shared.pools.lock();
        pools.retain(|pool| pool.strong_count() > 0);
        pools.push(Arc::downgrade(&pool));

        ScriptRunner {
            pool,
            stop_limit,
            interrupt_grace: settings.interrupt_grace,
            script,
            is_unknown: settings.is_unknown,
            config_is_unknown,
            has_config,
            secrets,
            detect_write_only_changes: settings.detect_write_only_changes,
            owner: self.owner.clone(),
            adopted_types: Arc::clone(&self.adopted_types),
            is_embedded: self.is_embedded,
            ownership,
            leases: LeaseTable::default(),
            imported_modules: ModuleCache::default(),
            without_modify_plan: Mutex::default(),
        }
    }
}

/// How long to wait after the deadline and `stop_timeout`, so that a cancellation is reported before a timeout.
const DEADLINE_GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Supplies hints for scripts whose path and permissions the user does not configure, such as those of a package.
pub trait HintProvider: Send + Sync + RefUnwindSafe {
    /// Returns the hint for an error, or `None` to use the generic provider's.
    fn hint(&self, error: &ScriptError) -> Option<String>;

    /// Like [`hint`](Self::hint), for an error that the `deny` list caused.
    fn deny_list_hint(&self, _error: &ScriptError) -> Option<String> {
        None
    }
}

/// A script that can share a process with others.
#[derive(Clone)]
pub(crate) struct SharedScript {
    pub location: String,
    pub config_file: Option<String>,
    pub permissions: Permissions,
}

/// The script pool and settings of a configured provider.
pub(crate) struct ScriptRunner {
    pool: Arc<Pool>,
    stop_limit: Duration,
    pub(crate) interrupt_grace: InterruptGrace,
    /// The run settings that all scripts share.
    script: ScriptSpec,
    is_unknown: bool,
    config_is_unknown: bool,
    /// Whether `config` or `sensitive_config` is set.
    pub(crate) has_config: bool,
    /// The secrets in the provider's configuration.
    secrets: Secrets,
    /// The provider-wide default for detecting changes to write-only props. A resource may override it.
    pub detect_write_only_changes: ChangeDetection,
    /// Overrides the generic provider's hints.
    pub owner: Option<Arc<dyn HintProvider>>,
    /// The resource types whose existing objects to adopt, separated by commas.
    pub adopted_types: Arc<str>,
    /// Whether the scripts are a copy in an SDK.
    pub(super) is_embedded: bool,
    /// The owners of the objects that `find` returns.
    pub ownership: Ownership,
    /// The ephemeral resources that are open.
    pub leases: LeaseTable,
    /// The local modules of the scripts that use `detect_script_changes`.
    pub(crate) imported_modules: ModuleCache,
    /// Scripts without `modifyPlan`, and the file version that was checked.
    without_modify_plan: Mutex<HashMap<ScriptSpec, Option<FileVersion>>>,
}

impl Drop for ScriptRunner {
    /// Shuts the scripts down gracefully, so that their cleanup runs.
    fn drop(&mut self) {
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            let pool = Arc::clone(&self.pool);
            runtime.spawn(async move { pool.shutdown().await });
        }
    }
}

/// Methods with side effects. They may finish when the host is interrupted.
const MUTATING_METHODS: [&str; 7] = ["create", "update", "delete", "open", "renew", "close", "invoke"];

/// A file's modification time and size.
pub(crate) type FileVersion = (SystemTime, u64);

/// The module digests of each version of a script, so that the script's resources share one run of `deno info`.
type ModuleCache = tokio::sync::Mutex<HashMap<(ScriptSpec, Option<FileVersion>), BTreeMap<String, String>>>;

impl ScriptRunner {
    /// Returns `true` if the Deno settings are unknown, so that no script can run.
    pub(crate) fn is_deno_unknown(&self) -> bool {
        self.is_unknown
    }

    /// Returns `true` if a provider setting that affects scripts is unknown: their configuration, permissions or Deno
    /// settings.
    pub(crate) fn has_unknown_settings(&self) -> bool {
        self.is_unknown || self.config_is_unknown
    }

    /// Returns `true` if an unknown setting affects this script. `config` only affects scripts that request it.
    pub(crate) async fn depends_on_unknown_settings(&self, context: &Context, spec: &ScriptSpec) -> bool {
        if self.is_unknown {
            return true;
        }
        if !self.config_is_unknown {
            return false;
        }

        // Only the configuration is unknown. If the check is cancelled, assume that the script needs it.
        let requests_configuration = self.pool.requests_configuration(spec);
        context.call().cancellation().run_until_cancelled(requests_configuration).await.unwrap_or(true)
    }

    /// Returns the provider's run settings for the script at `location`.
    pub(crate) fn spec(&self, location: &str, config_file: Option<String>, permissions: Permissions) -> ScriptSpec {
        ScriptSpec { script: location.to_owned(), config_file, permissions, ..self.script.clone() }
    }

    /// Lets scripts with equal settings share a process.
    pub(crate) fn allow_sharing(&self, scripts: Vec<SharedScript>) {
        let to_spec = |SharedScript { location, config_file, permissions }| ScriptSpec {
            script: location,
            config_file,
            permissions,
            ..self.script.clone()
        };
        self.pool.allow_sharing(scripts.into_iter().map(to_spec));
    }

    /// Returns `true` if the script has run in a shared process.
    pub(super) fn is_shared(&self, spec: &ScriptSpec) -> bool {
        self.pool.is_shared(spec)
    }

    /// Returns a guard that stops the pool from evicting this script's processes to make room for other scripts.
    pub(crate) fn pin(&self, spec: &ScriptSpec) -> Option<PinGuard> {
        self.pool.pin(spec)
    }

    /// Starts a resource script, and returns its methods and options.
    pub(super) async fn lifecycle(&self, context: &Context, spec: &ScriptSpec) -> Result<Lifecycle, ScriptError> {
        self.pool.lifecycle(spec, &call_options(context)).await
    }

    /// Returns the `schema` response of a running script. It is not logged, because a default may hold a secret.
    pub(crate) async fn running_schema(&self, context: &Context, spec: &ScriptSpec) -> Result<Json, ScriptError> {
        self.pool.call(spec, "schema", &serde_json::json!({}), &call_options(context)).await
    }

    /// Calls a script. Logging, cancellation and the default progress sink come from `context`.
    pub(super) async fn call(
        &self,
        context: &Context,
        script: &Script,
        method: &str,
        params: &Json,
        options: CallOptions,
        record: &CallRecord,
    ) -> Result<Json, ScriptError> {
        let spec = &script.spec;
        let call = context.call();
        let log = call.log_sink();
        let is_mutating = MUTATING_METHODS.contains(&method);

        // The host's deadline replaces `call_timeout`. The host cancels the call at the deadline, and a mutating method
        // then has `stop_timeout` to finish.
        let deadline = call.pausable_deadline().clone();
        let time_limit = deadline.remaining().map(|remaining| remaining + self.stop_limit + DEADLINE_GRACE_PERIOD);

        let mut progress = options.progress.unwrap_or_else(|| {
            let sink = Arc::clone(call.progress_sink());
            Arc::new(move |message| sink.progress(&message))
        });
        if log.enabled(LogLevel::Trace) {
            let log = Arc::clone(log);
            let script = spec.script.clone();
            let method = method.to_owned();
            progress = Arc::new(move |output: String| {
                traffic::log_progress(&*log, &script, &method, &output);
                progress(output);
            });
        }

        let mut options = CallOptions {
            cancel: call.cancellation().clone(),
            grace: if is_mutating { self.interrupt_grace.any_change } else { Duration::ZERO },
            time_limit,
            deadline,
            log: Some(Arc::new(ScriptLogSink(Arc::clone(log)))),
            progress: Some(progress),
            ..options
        };
        options.secrets.extend(&self.secrets);

        let started = Instant::now();
        let redaction = traffic::RedactionRules { secrets: &options.secrets, fields: &script.sensitive_fields };
        traffic::log_call(&**log, &spec.script, method, params, redaction);

        // Advance the revision when a write starts and ends, which invalidates the responses that reads share.
        let _write = is_mutating.then(revision::Write::start);
        let outcome = self.pool.call_with_record(spec, method, params, &options, record).await;
        traffic::log_outcome(&**log, &spec.script, method, &outcome, started.elapsed(), redaction);
        outcome
    }

    /// Returns `true` if the current version of the script is known to lack `modifyPlan`.
    pub(crate) fn lacks_modify_plan(&self, spec: &ScriptSpec) -> bool {
        let mut cache = self.without_modify_plan.lock();
        match cache.get(spec) {
            Some(version) if *version == file_version(spec) => true,
            Some(_) => {
                // The script was edited, so it may have gained the method.
                cache.remove(spec);
                false
            }
            None => false,
        }
    }

    /// Records that the script lacks `modifyPlan`. `version` must be read before the call.
    pub(crate) fn record_missing_modify_plan(&self, spec: &ScriptSpec, version: Option<FileVersion>) {
        self.without_modify_plan.lock().insert(spec.clone(), version);
    }
}

/// Returns the options that connect a call to the cancellation and the log of `context`.
fn call_options(context: &Context) -> CallOptions {
    let call = context.call();
    let log = ScriptLogSink(Arc::clone(call.log_sink()));

    CallOptions { cancel: call.cancellation().clone(), log: Some(Arc::new(log)), ..CallOptions::default() }
}

/// Returns the current version of a local script. `None` for a remote one, which is assumed not to change during a run.
pub(crate) fn file_version(spec: &ScriptSpec) -> Option<FileVersion> {
    let current_dir = std::env::current_dir().ok()?;
    let location = Location::parse(&spec.script, &current_dir).ok()?;

    let metadata = Path::metadata(location.file()?).ok()?;
    let modified = metadata.modified().ok()?;
    Some((modified, metadata.len()))
}

/// Forwards script output to the log of a call or of the provider.
struct ScriptLogSink(Arc<dyn LogSink>);

impl deno::LogSink for ScriptLogSink {
    fn log(&self, level: deno::LogLevel, script: &str, message: &str) {
        self.write(level, message, &[("script", &redact_urls(script))]);
    }

    fn log_process_event(&self, level: deno::LogLevel, script: &str, message: &str) {
        self.write(level, message, &[("script", &redact_urls(script)), super::traffic::PROCESS_EVENT]);
    }

    fn logs_requests(&self) -> bool {
        self.0.shows_debug()
    }

    fn log_request(&self, script: &str, line: &str) {
        self.0.log(LogLevel::Debug, super::traffic::HTTP_MODULE, line, &[("script", &redact_urls(script))]);
    }
}

impl ScriptLogSink {
    fn write(&self, level: deno::LogLevel, message: &str, fields: &[(&str, &str)]) {
        let level = match level {
            deno::LogLevel::Debug => LogLevel::Debug,
            deno::LogLevel::Info => LogLevel::Info,
            deno::LogLevel::Warning => LogLevel::Warn,
            deno::LogLevel::Error => LogLevel::Error,
        };
        if self.0.enabled(level) {
            self.0.log(level, "script", &redact_urls(message), fields);
        }
    }
}
