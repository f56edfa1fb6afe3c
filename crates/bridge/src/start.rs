//! Starts a provider as a supervised child process, or attaches to a running one.

use std::io;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::Hinted;
use denobridge_process::children::{self, Watcher};
use denobridge_pulumi::PackageError;
use denobridge_registry::Environment;
use denobridge_terraform::launch::{DEFAULT_START_LIMIT, SpawnedProcess, Spawner};
use denobridge_terraform::{ExternalProvider, LaunchError, LaunchOptions, SchemaStore, attach, launch};
use futures::future::BoxFuture;

use super::StartReason;
use super::log::LogFilter;
use super::resolve::{ProviderLocation, ResolvedProvider};
use crate::cache::{CacheKeyInputs, SchemaCache};

/// Overrides the handshake timeout, in seconds. A slow disk or a virus scanner may need more than
/// [`DEFAULT_START_LIMIT`].
const START_TIMEOUT_ENV: &str = "DENOBRIDGE_PROVIDER_START_TIMEOUT";

/// Starts or attaches to the provider. A started provider logs to the call's log sink.
///
/// # Errors
/// Fails if the executable does not start or is not a provider.
pub(super) async fn start_provider(
    call: &Call,
    resolved: &ResolvedProvider,
    reason: StartReason,
    environment: &Environment,
    watcher: Arc<Watcher>,
) -> Result<ExternalProvider, PackageError> {
    let store = schema_store(call, resolved, reason, environment)?;

    let result = match &resolved.location {
        ProviderLocation::Running(running) => attach(&resolved.title, running).await,
        ProviderLocation::Program(program) => {
            let spawner = Arc::new(WatchedSpawner { watcher, log: Arc::clone(call.log_sink()) });
            let log = Arc::new(LogFilter::new(Arc::clone(call.log_sink()), environment));
            let start_limit = start_timeout(environment)?;
            launch(LaunchOptions { start_limit, ..LaunchOptions::new(&resolved.title, program, log, spawner) }).await
        }
    };

    let mut provider = result.map_err(|error| {
        let is_timeout = matches!(error, LaunchError::Silent { .. });
        let hint = is_timeout.then(|| format!("to wait longer, increase {START_TIMEOUT_ENV} (in seconds)"));
        PackageError::Unavailable(Hinted::new(error.to_string()).or_optional_hint(hint).to_string())
    })?;

    if let Some(store) = store {
        provider = provider.with_schema_store(store);
    }

    // Wait indefinitely after Ctrl-C, because the response is the only record of the objects that the provider created.
    Ok(provider.with_stop_grace(Duration::MAX))
}

/// Returns the provider's entry in the schema cache, or `None` if the schema must not be cached.
fn schema_store(
    call: &Call,
    resolved: &ResolvedProvider,
    reason: StartReason,
    environment: &Environment,
) -> Result<Option<Arc<dyn SchemaStore>>, PackageError> {
    let cache = SchemaCache::from_environment(environment)
        .map_err(|error| PackageError::InvalidParameter(error.to_string()))?;
    let Some(cache) = cache else { return Ok(None) };
    let ProviderLocation::Program(program) = &resolved.location else { return Ok(None) };

    let inputs = CacheKeyInputs {
        program: program.clone(),
        checksums: resolved.checksums().to_vec(),
        // The provider inherits the variables of this process, which can differ from `environment`.
        environment: Environment::of_process(),
    };

    let Some(mut entry) = cache.entry(inputs, Arc::clone(call.log_sink())) else { return Ok(None) };
    if reason == StartReason::Add {
        // A new SDK must be generated from the provider's own schema, never from a cached copy.
        entry.invalidate();
    }

    Ok(Some(Arc::new(entry)))
}

pub fn start_timeout(environment: &Environment) -> Result<Duration, PackageError> {
    let Some(text) = environment.variable(START_TIMEOUT_ENV) else { return Ok(DEFAULT_START_LIMIT) };

    match text.parse::<u64>() {
        Ok(seconds) if seconds > 0 => Ok(Duration::from_secs(seconds)),
        _ => Err(PackageError::InvalidParameter(format!(
            "invalid {START_TIMEOUT_ENV}: expected a positive integer, found {text:?}"
        ))),
    }
}

/// Spawns process groups that are terminated when denobridge exits.
pub struct WatchedSpawner {
    pub watcher: Arc<Watcher>,
    pub log: Arc<dyn LogSink>,
}

impl Spawner for WatchedSpawner {
    fn spawn(&self, command: Command) -> BoxFuture<'static, io::Result<SpawnedProcess>> {
        let watcher = Arc::clone(&self.watcher);
        let log = Arc::clone(&self.log);

        Box::pin(async move {
            let spawned = children::spawn(command, watcher).await?;
            if let Some(error) = spawned.unwatched {
                let message = format!(
                    "failed to monitor the provider process, which may keep running after the plugin exits: {error}"
                );
                log.log(LogLevel::Warn, "children", &message, &[]);
            }

            Ok(SpawnedProcess { child: spawned.child, group: Box::new(spawned.group) })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_timeout_as_seconds() {
        let limit =
            |text: &str| start_timeout(&Environment::new([(START_TIMEOUT_ENV.to_owned(), text.to_owned())], "/work"));
        assert_eq!(limit(""), Ok(DEFAULT_START_LIMIT));
        assert_eq!(limit("90"), Ok(Duration::from_secs(90)));
        for wrong in ["0", "-1", "1.5", "soon"] {
            let expected = format!("invalid {START_TIMEOUT_ENV}: expected a positive integer, found {wrong:?}");
            assert_eq!(limit(wrong), Err(PackageError::InvalidParameter(expected)));
        }
    }
}
