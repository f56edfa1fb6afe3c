//! Collects the schemas of a package's scripts in one Deno process without permissions, and caches them until the code
//! changes.
//!
//! ```text
//! Collector ─► fingerprint   the code of the scripts, as a digest
//!          ├─► cache         schemas by digest
//!          └─► process       Deno with collector.ts: one process, restarted if a script terminates or blocks it
//! ```

mod cache;
mod failure;
mod fingerprint;
mod process;
mod sources;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::HintLine;
use reqwest::Url;
use serde::{Deserialize, Serialize};

use cache::SchemaCache;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::error::{ProcessExit, RecentOutput};
use denobridge_deno::imports::ScriptImports;
use denobridge_deno::install::cache_folder;
use denobridge_deno::program::DenoSearch;
use denobridge_deno::{Deno, FindError};
use denobridge_process::children::Watcher;
use denobridge_process::files::without_dots;
use denobridge_script_provider::package::{Description, config_type};
use fingerprint::ModuleRoots;
use process::{Batch, BatchEntry};
pub(super) use sources::encoding_warnings;

/// The environment variable for [`CollectorOptions::limit`], in seconds.
pub const LIMIT_VARIABLE: &str = "DENOBRIDGE_DESCRIBE_TIMEOUT";

/// The timeout for loading a script and getting its schema. The first start may download imports.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// Files that give a subdirectory its own Deno configuration.
const CONFIG_FILES: [&str; 3] = ["deno.json", "deno.jsonc", "package.json"];

/// Options for a [`Collector`].
#[derive(Clone)]
pub struct CollectorOptions {
    /// The Deno that runs the scripts.
    pub deno: Deno,
    /// The cache directory, which gets a `descriptions` subdirectory. `None` disables caching.
    pub cache: Option<PathBuf>,
    /// The timeout for each script, measured from the end of the previous one.
    pub limit: Duration,
    /// Kills Deno if denobridge is killed.
    pub watcher: Arc<Watcher>,
}

impl CollectorOptions {
    /// Reads the options from the environment, and uses the default Deno.
    ///
    /// # Errors
    /// [`LIMIT_VARIABLE`] is not a positive integer.
    pub fn from_environment() -> Result<Self, CollectError> {
        let limit = match std::env::var(LIMIT_VARIABLE).ok().filter(|text| !text.is_empty()) {
            None => DEFAULT_TIMEOUT,
            Some(text) => match text.parse::<u64>() {
                Ok(seconds) if seconds > 0 => Duration::from_secs(seconds),
                _ => return Err(CollectError::InvalidLimit { given: text }),
            },
        };

        Ok(Self {
            deno: DenoSearch::from_environment().into(),
            cache: cache_folder(),
            limit,
            watcher: Watcher::shared(),
        })
    }
}

/// Collects the schemas of scripts.
#[derive(Clone)]
pub struct Collector {
    options: CollectorOptions,
}

/// The result for one file or URL.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CollectedScript {
    /// The path or URL as requested.
    pub file: String,
    /// The result of loading the file.
    pub outcome: Outcome,
}

/// The result of requesting a file's schema.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// A script that declares a schema.
    Described(Box<Description>),
    /// A script without a `schema` method.
    Undescribed,
    /// A module that defines no provider.
    NotAScript,
    /// The file failed to load. The message is written to follow `FILE: `.
    Failed(String),
}

/// An error that prevents collecting any schema.
#[derive(Debug, thiserror::Error)]
pub enum CollectError {
    /// Deno is unavailable.
    #[error("failed to load script schemas: {0}\n{hint}", hint = HintLine(.0.advice()))]
    Deno(Box<FindError>),
    /// [`LIMIT_VARIABLE`] is not a positive integer.
    #[error("invalid {LIMIT_VARIABLE}: expected a positive integer (seconds), found {given:?}")]
    InvalidLimit {
        /// The variable's value.
        given: String,
    },
    /// A path or URL is invalid.
    #[error("invalid script location {location}: {reason}")]
    Location {
        /// The path or URL.
        location: String,
        /// The cause.
        reason: String,
    },
    /// Deno failed to start.
    #[error("failed to run {} to load script schemas: {reason}", program.display())]
    NotStarted {
        /// The Deno executable.
        program: PathBuf,
        /// The operating system's error message.
        reason: String,
    },
    /// Deno exited before loading any script.
    #[error("Deno terminated with {exit} before loading the scripts in {place}{}", output.format_streams())]
    Ended {
        /// The folder of the package.
        place: String,
        /// Deno's exit status.
        exit: ProcessExit,
        /// Deno's recent output.
        output: Box<RecentOutput>,
    },
    /// Deno timed out before loading any script.
    #[error(
        "timed out after {limit:?} waiting for Deno to load the scripts in {place}{}\n{hint}",
        output.format_streams(),
        hint = HintLine(format_args!("the first run downloads dependencies; on a slow network, increase \
                                      {LIMIT_VARIABLE} (seconds)"))
    )]
    Late {
        /// The folder of the package.
        place: String,
        /// The timeout that expired, from [`CollectorOptions::limit`].
        limit: Duration,
        /// Deno's recent output.
        output: Box<RecentOutput>,
    },
    /// The caller cancelled the operation.
    #[error("the operation was cancelled while loading script schemas")]
    Cancelled,
}

impl Collector {
    /// Creates a collector.
    #[must_use]
    pub fn new(options: CollectorOptions) -> Self {
        Self { options }
    }

    /// Collects the schemas of `files`, in order. They are `/`-separated paths relative to `dir`. `config_file` is
    /// the Deno configuration, also relative to `dir`.
    ///
    /// # Errors
    /// No script could be loaded. The failure of a single script is returned as its [`Outcome`].
    pub async fn collect(
        &self,
        call: &Call,
        dir: &Path,
        config_file: Option<&str>,
        files: &[String],
    ) -> Result<Vec<CollectedScript>, CollectError> {
        let dir = std::path::absolute(dir).map_err(location_error(&dir.display()))?;
        let dir = without_dots(&dir);
        let configuration = ConfigurationFile::parse(config_file, &dir).map_err(location_error(&dir.display()))?;
        if let Some(warning) = config_type::outdated_warning(&dir) {
            call.log(LogLevel::Warn, "collect", &warning);
        }

        // Scripts can only share a Deno process if they use the same configuration.
        let mut entries_by_dir: BTreeMap<PathBuf, Vec<BatchEntry>> = BTreeMap::new();
        for file in files {
            let path = dir.join(file);
            let url = Url::from_file_path(&path).map_err(|()| CollectError::Location {
                location: path.display().to_string(),
                reason: "expected an absolute path".to_owned(),
            })?;

            let config_dir = match configuration {
                ConfigurationFile::Discovered => find_config_dir(&dir, &path),
                ConfigurationFile::File(_) | ConfigurationFile::Off => dir.clone(),
            };
            let entry = BatchEntry { file: file.clone(), address: url.into(), location: Location::File(path) };
            entries_by_dir.entry(config_dir).or_default().push(entry);
        }

        let graph = ModuleRoots { configuration: &configuration, dir: Some(&dir), files };
        let batches = entries_by_dir.into_iter().map(|(dir, scripts)| Batch { dir, scripts, import_from: Vec::new() });
        let mut collected = self.collect_batches(call, &graph, batches.collect(), files).await?;

        for script in &mut collected {
            if let Outcome::Failed(message) = &mut script.outcome
                && let Some(explanation) = sources::explain_failure(&dir, &script.file, message)
            {
                *message = explanation;
            }
        }
        Ok(collected)
    }

    /// Collects the schemas of `https:`, `jsr:` or `npm:` scripts. `config_file` must be absolute. Results are only
    /// cached if a `deno.lock` next to it pins the code.
    ///
    /// # Errors
    /// As for [`collect`](Self::collect).
    pub async fn collect_remote(
        &self,
        call: &Call,
        config_file: Option<&Path>,
        addresses: &[String],
    ) -> Result<Vec<CollectedScript>, CollectError> {
        let configuration = match config_file {
            Some(path) => ConfigurationFile::File(path.to_owned()),
            // Match Deno's behaviour for remote scripts. It would otherwise search from the working directory.
            None => ConfigurationFile::Off,
        };
        let dir = config_file.and_then(Path::parent).map_or_else(std::env::temp_dir, Path::to_owned);

        // Deno only imports from allowed hosts, so allow the host of each script.
        let mut import_from = Vec::new();
        let mut scripts = Vec::new();
        for address in addresses {
            let url = Url::parse(address)
                .map_err(|error| CollectError::Location { location: address.clone(), reason: error.to_string() })?;
            if let Some(host) = url.host_str()
                && let Some(port) = url.port_or_known_default()
            {
                import_from.push(format!("{host}:{port}"));
            }

            let location = Location::Remote(address.clone());
            scripts.push(BatchEntry { file: address.clone(), address: url.into(), location });
        }
        import_from.sort();
        import_from.dedup();

        let graph = ModuleRoots { configuration: &configuration, dir: None, files: addresses };
        self.collect_batches(call, &graph, vec![Batch { dir, scripts, import_from }], addresses).await
    }

    async fn collect_batches(
        &self,
        call: &Call,
        graph: &ModuleRoots<'_>,
        batches: Vec<Batch>,
        files: &[String],
    ) -> Result<Vec<CollectedScript>, CollectError> {
        let cache = self.options.cache.as_deref().map(SchemaCache::new);

        // Fingerprint the likely Deno executable without checking its version. The check would start a process, and
        // schemas hardly depend on the version.
        let deno_candidate = if cache.is_some() { self.options.deno.candidate() } else { None };
        let fingerprint = || graph.fingerprint(deno_candidate.as_deref()?);

        let before = fingerprint();
        if let Some(cache) = &cache
            && let Some(before) = &before
            && let Some(cached) = cache.get(before)
        {
            return Ok(cached);
        }

        let progress = Arc::clone(call.progress_sink());
        let program = denobridge_http::progress::report_to(progress, self.options.deno.locate())
            .await
            .map_err(|error| CollectError::Deno(Box::new(error)))?;

        let batches: Vec<_> =
            batches.into_iter().flat_map(|batch| split_by_npm_source(batch, graph.configuration)).collect();
        let mut outcomes = BTreeMap::new();
        for batch in &batches {
            let batch_outcomes = self.run_batch(call, &program, graph, batch).await?;
            for (script, outcome) in batch.scripts.iter().zip(batch_outcomes) {
                outcomes.insert(script.file.as_str(), outcome);
            }
        }

        // Restore the requested order.
        let mut collected = Vec::new();
        for file in files {
            if let Some(outcome) = outcomes.get(file.as_str()) {
                collected.push(CollectedScript { file: file.clone(), outcome: outcome.clone() });
            }
        }

        // Cache the schemas, unless a script failed or was edited while loading. Use the new fingerprint as the key,
        // because Deno may have written the lock file.
        let has_failures = collected.iter().any(|script| matches!(script.outcome, Outcome::Failed(_)));
        if let Some(cache) = cache
            && let Some(before) = before
            && let Some(after) = fingerprint()
            && !has_failures
            && before.has_same_code(&after)
        {
            cache.put(call, &after, &collected);
        }
        Ok(collected)
    }
}

/// Separates the scripts that need Deno's npm cache, so that each script loads the same packages as when it runs alone.
fn split_by_npm_source(batch: Batch, configuration: &ConfigurationFile) -> [Batch; 2] {
    let Batch { dir, scripts, import_from } = batch;
    let (cached, uncached) = scripts
        .into_iter()
        .partition(|script| ScriptImports::for_script(configuration, &script.location).needs_npm_cache());

    [
        Batch { dir: dir.clone(), scripts: cached, import_from: import_from.clone() },
        Batch { dir, scripts: uncached, import_from },
    ]
}

/// Returns the script's nearest directory inside the package that has a Deno configuration, or else the package root.
fn find_config_dir(dir: &Path, script: &Path) -> PathBuf {
    script
        .ancestors()
        .skip(1)
        .take_while(|path| *path != dir)
        .find(|path| CONFIG_FILES.iter().any(|name| path.join(name).is_file()))
        .unwrap_or(dir)
        .to_owned()
}

fn location_error(location: &dyn std::fmt::Display) -> impl FnOnce(io::Error) -> CollectError {
    let location = location.to_string();
    move |error| CollectError::Location { location, reason: error.to_string() }
}
