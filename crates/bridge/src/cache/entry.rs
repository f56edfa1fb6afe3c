//! Reads and writes schema entries. Entries are replaced atomically, so processes share the cache without locks.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::Hinted;
use denobridge_registry::Environment;
use denobridge_terraform::SchemaStore;

use super::dir::CacheDir;
use super::key::{CacheKey, CacheKeyInputs};

/// Overrides [`DEFAULT_MAX_BYTES`]. Zero disables the cache.
pub(super) const MAX_BYTES_ENV: &str = "DENOBRIDGE_SCHEMA_CACHE_MAX_BYTES";
const DEFAULT_MAX_BYTES: u64 = 256 << 20;

/// How often an entry's modification time is updated to record its use. Most reads therefore cause no write.
const TOUCH_INTERVAL: Duration = Duration::from_secs(60 * 60);

/// The cache of provider schemas.
pub(crate) struct SchemaCache {
    dir: CacheDir,
    max_bytes: u64,
}

/// The location of one schema in the cache.
pub(crate) struct CacheEntry {
    cache: SchemaCache,
    inputs: CacheKeyInputs,
    key: CacheKey,
    is_invalidated: bool,
    log: Arc<dyn LogSink>,
}

impl SchemaCache {
    /// Opens the schema cache. Returns `None` if the cache is disabled or the user has no cache folder.
    ///
    /// # Errors
    /// Fails if the size limit is invalid.
    pub(crate) fn from_environment(environment: &Environment) -> Result<Option<Self>, Hinted> {
        let max_bytes = match environment.variable(MAX_BYTES_ENV) {
            None => DEFAULT_MAX_BYTES,
            Some(text) => text.parse().map_err(|_| {
                let message = format!("invalid {MAX_BYTES_ENV}: expected a number of bytes, found {text:?}");
                Hinted::new(message).or_hint("to disable the schema cache, set the variable to 0")
            })?,
        };
        if max_bytes == 0 {
            return Ok(None);
        }

        let root = super::root(environment);
        Ok(root.map(|root| Self { dir: CacheDir(root.join(super::SCHEMAS_DIR)), max_bytes }))
    }

    /// Returns the cache entry for a provider, or `None` if the provider cannot be cached.
    ///
    /// Call this before the provider starts, so that the entry detects inputs that change during startup.
    pub(crate) fn entry(self, inputs: CacheKeyInputs, log: Arc<dyn LogSink>) -> Option<CacheEntry> {
        Some(CacheEntry { cache: self, key: inputs.key()?, inputs, is_invalidated: false, log })
    }

    pub(super) fn path(&self, key: &CacheKey) -> PathBuf {
        self.dir.path().join(format!("{}.schema", key.name))
    }

    /// Replaces an entry, and evicts others if the cache is too large.
    pub(super) fn write(&self, key: &CacheKey, parts: &[&[u8]]) -> io::Result<()> {
        let size: u64 = parts.iter().map(|part| part.len() as u64).sum();
        if size <= self.max_bytes {
            fs::create_dir_all(self.dir.path())?;

            // Name the temporary file like an entry, so that eviction removes it if this process is killed.
            let prefix = format!("{}-", key.provider);
            let mut file = tempfile::Builder::new().prefix(&prefix).suffix(".tmp").tempfile_in(self.dir.path())?;
            for part in parts {
                file.write_all(part)?;
            }
            file.persist(self.path(key))?;
        }

        self.dir.shrink_to(self.max_bytes)
    }
}

/// Marks an entry as recently used. Eviction goes by modification time.
pub(super) fn record_use(path: &Path) -> io::Result<()> {
    let last_used = path.metadata()?.modified()?;
    if last_used.elapsed().is_ok_and(|age| age < TOUCH_INTERVAL) {
        return Ok(());
    }

    OpenOptions::new().write(true).open(path)?.set_modified(SystemTime::now())
}

impl CacheEntry {
    /// Forces a request to the provider, and removes the schemas cached for that provider in all environments.
    pub(crate) fn invalidate(&mut self) {
        self.is_invalidated = true;
        self.log_failure("remove", self.remove_provider_files());
    }

    fn remove_provider_files(&self) -> io::Result<()> {
        for file in self.cache.dir.files()? {
            if file.digest == self.key.provider {
                file.remove()?;
            }
        }
        Ok(())
    }

    pub(super) fn path(&self) -> PathBuf {
        self.cache.path(&self.key)
    }

    /// Returns `true` if the inputs are unchanged. Otherwise, the running provider may not match the key.
    fn is_fresh(&self) -> bool {
        self.inputs.key().as_ref() == Some(&self.key)
    }

    /// Logs a failed cache operation. Such a failure only costs time, so it is never an error.
    fn log_failure(&self, verb: &str, result: io::Result<()>) {
        if let Err(error) = result {
            let message = format!("failed to {verb} a cached schema in {}: {error}", self.cache.dir.path().display());
            self.log.log(LogLevel::Debug, "cache", &message, &[]);
        }
    }
}

impl SchemaStore for CacheEntry {
    fn key(&self) -> &str {
        &self.key.name
    }

    fn open(&self) -> Option<File> {
        if self.is_invalidated || !self.is_fresh() {
            return None;
        }

        let path = self.path();
        if !path.is_file() {
            return None;
        }

        self.log_failure("record the use of", record_use(&path));
        File::open(path).ok()
    }

    fn save(&self, parts: &[&[u8]]) {
        if self.is_fresh() {
            self.log_failure("write", self.cache.write(&self.key, parts));
        }
    }

    fn discard(&self) {
        self.log_failure("remove", fs::remove_file(self.path()));
    }
}
