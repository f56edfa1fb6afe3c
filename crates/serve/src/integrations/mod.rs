//! Loads integrations, attaches them to this process's providers, and shuts them down.

mod consent;
mod fail_closed;
mod launcher;
mod provider_config;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use denobridge_core::Provider;
use denobridge_core::provider::Layered;
use denobridge_core::recording::Recorder;
use denobridge_integrations::configuration::{AmbiguousConfigError, ConfigSearch, Configuration, Discovery};
use denobridge_integrations::process::Limits;
use denobridge_integrations::protocol::{HostKind, ShutdownReason};
use denobridge_integrations::run_state::{HostProcess, RunFolder};
use denobridge_integrations::supervisor::{Endpoint, PATIENCE};
use denobridge_integrations::{Engine, EngineOptions, HookLayer, Hooks, HooksOptions, RemoteEngineOptions, RunSecrets};
use denobridge_package_support::identity::VERSION;
use denobridge_process::children::Watcher;
use parking_lot::Mutex;
use tokio::time::timeout;

pub(crate) use consent::UntrustedFile;
use fail_closed::FailClosedLayer;
pub use launcher::ProcessLauncher;
pub(crate) use provider_config::{IntegrationCache, IntegrationLayer};

/// The shutdown timeout after the host was killed.
const ORPHAN_TIMEOUT: Duration = Duration::from_secs(1);

/// The default heartbeat timeout for `denobridge run`.
const DEFAULT_HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(10);

/// Parses the heartbeat timeout from its environment variable.
fn parse_heartbeat_timeout(variable: Option<&str>) -> Result<Duration, String> {
    let Some(text) = variable.filter(|text| !text.is_empty()) else { return Ok(DEFAULT_HEARTBEAT_TIMEOUT) };

    match text.parse::<u64>() {
        Ok(seconds) if seconds > 0 => Ok(Duration::from_secs(seconds)),
        _ => Err(format!("invalid {PATIENCE}: expected a positive integer, found {text:?}")),
    }
}

/// Returns the options for an engine that starts its own integrations.
pub fn engine_options(configuration: Configuration, run: RunFolder) -> EngineOptions {
    EngineOptions {
        configuration,
        launcher: Arc::new(ProcessLauncher::new(Watcher::shared())),
        limits: Limits::default(),
        version: VERSION.to_owned(),
        run,
    }
}

/// Locates the configuration file of this process.
fn discover() -> Result<Discovery, AmbiguousConfigError> {
    let dir = std::env::current_dir().unwrap_or_default();
    ConfigSearch { variable: &|name| std::env::var_os(name), named: None, working_directory: &dir }.find()
}

/// The integrations of this process.
pub struct Integrations {
    kind: HostKind,
    host: HostProcess,
    dir: PathBuf,
    /// The engine, or the error that prevented loading it.
    engine: Result<Arc<Engine>, Arc<str>>,
    hooks: Mutex<Vec<Arc<Hooks>>>,
    has_ended: AtomicBool,
}

impl Integrations {
    /// Loads the file that the environment selects or that discovery finds. Returns `None` if there is no such file.
    #[must_use]
    pub fn of_process(kind: HostKind) -> Option<Arc<Self>> {
        let file = match discover() {
            Ok(Discovery::Nothing | Discovery::Gated(_)) => return None,
            Ok(Discovery::File(file)) => Ok(file),
            Err(error) => Err(error.to_string()),
        };
        Some(Self::from_file(kind, file))
    }

    /// Loads the integrations in `file`, or stores the error.
    fn from_file(kind: HostKind, file: Result<PathBuf, String>) -> Arc<Self> {
        let dir = std::env::current_dir().unwrap_or_default();
        let host = HostProcess::of_process();

        let load_engine = |file: PathBuf| -> Result<_, String> {
            let configuration = Configuration::read(&file).map_err(|errors| errors.to_string())?;
            let run =
                RunFolder::of_process(&host).map_err(|error| format!("failed to set up the run directory: {error}"))?;

            // Under `denobridge run`, connect to that command's integrations. Otherwise, this process starts its own.
            let endpoint = Endpoint::of(&run)
                .map_err(|error| format!("failed to read the address of `denobridge run`: {error}"))?;
            let Some(endpoint) = endpoint else {
                return Ok(Engine::new(engine_options(configuration, run)));
            };

            let timeout = parse_heartbeat_timeout(std::env::var(PATIENCE).ok().as_deref())?;
            let options = RemoteEngineOptions { configuration, run, host: host.clone(), kind, patience: timeout };
            Ok(Engine::within(endpoint, options))
        };

        let engine = file.and_then(load_engine).map_err(Into::into);
        Arc::new(Self { kind, host, dir, engine, hooks: Mutex::default(), has_ended: AtomicBool::new(false) })
    }

    /// Wraps a provider with hooks. If the integrations failed to load, the wrapped provider fails to configure.
    pub(crate) fn wrap_provider(
        &self,
        provider: Arc<dyn Provider>,
        address: &str,
        recorder: Option<&Arc<Recorder>>,
    ) -> Arc<dyn Provider> {
        let engine = match &self.engine {
            Ok(engine) => engine,
            Err(reason) => return Arc::new(Layered(FailClosedLayer::new(provider, Arc::clone(reason)))),
        };

        let hooks = Arc::new(Hooks::new(Arc::clone(engine), self.hook_options(address)));
        self.hooks.lock().push(Arc::clone(&hooks));

        let provider = match recorder {
            Some(recorder) => RunSecrets::around(provider, Arc::clone(&hooks), Arc::clone(recorder)),
            None => provider,
        };
        Arc::new(Layered(HookLayer::new(provider, hooks)))
    }

    /// Returns `true` if any integration needs destroy plans, which providers must opt in to.
    pub(crate) fn needs_destroy_plans(&self) -> bool {
        let hooks = self.hooks.lock();
        hooks.iter().any(|hooks| hooks.wants_plans_of_deletions())
    }

    fn hook_options(&self, address: &str) -> HooksOptions {
        HooksOptions {
            provider: address.into(),
            alias_hint: None,
            kind: self.kind,
            host: self.host.clone(),
            directory: self.dir.clone(),
        }
    }

    /// Handles a user interrupt.
    pub(crate) fn interrupt(&self) {
        if let Ok(engine) = &self.engine {
            engine.interrupt();
        }
    }

    /// Completes open stages and shuts down the integrations. Later calls do nothing. If the host has exited, a short
    /// timeout applies regardless of `reason`.
    pub(crate) async fn shutdown(&self, reason: ShutdownReason) {
        if self.has_ended.swap(true, Ordering::SeqCst) {
            return;
        }
        let Ok(engine) = &self.engine else { return };

        // If the host has exited, this process has a different parent than it had at startup.
        let is_orphaned = HostProcess::of_process() != self.host;
        if is_orphaned || reason == ShutdownReason::Interrupted {
            self.interrupt();
        }

        let all_hooks = std::mem::take(&mut *self.hooks.lock());
        let shutdown = async {
            for hooks in all_hooks {
                hooks.finish().await;
            }
            engine.shutdown(reason).await;
        };

        if is_orphaned {
            // Remaining children are killed when this process exits.
            let _ = timeout(ORPHAN_TIMEOUT, shutdown).await;
        } else {
            shutdown.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_heartbeat_timeout_as_seconds() {
        assert_eq!(
            (parse_heartbeat_timeout(None), parse_heartbeat_timeout(Some(""))),
            (Ok(DEFAULT_HEARTBEAT_TIMEOUT), Ok(DEFAULT_HEARTBEAT_TIMEOUT))
        );
        assert_eq!(parse_heartbeat_timeout(Some("90")), Ok(Duration::from_secs(90)));
        for wrong in ["0", "-1", "1.5", "soon"] {
            assert!(
                parse_heartbeat_timeout(Some(wrong))
                    .unwrap_err()
                    .starts_with("invalid DENOBRIDGE_RUN_TIMEOUT: expected a positive integer"),
                "{wrong}"
            );
        }
    }
}
