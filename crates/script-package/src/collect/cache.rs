//! Caches script schemas by the digest of their code.
//!
//! ```text
//! CACHE/descriptions/SHA256.json     written atomically
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_process::files::write_atomically;

use super::CollectedScript;
use super::fingerprint::Fingerprint;

/// The maximum number of cached package versions. The oldest are evicted.
const MAX_ENTRIES: usize = 256;

pub(super) struct SchemaCache {
    dir: PathBuf,
}

impl SchemaCache {
    /// Opens the cache under `dir`, the user's cache directory. Nothing is created until the first write.
    pub(super) fn new(dir: &Path) -> Self {
        Self { dir: dir.join("descriptions") }
    }

    fn entry_path(&self, fingerprint: &Fingerprint) -> PathBuf {
        self.dir.join(format!("{}.json", fingerprint.digest()))
    }

    /// Returns the cached schemas for `fingerprint`. An unreadable entry counts as a cache miss.
    pub(super) fn get(&self, fingerprint: &Fingerprint) -> Option<Vec<CollectedScript>> {
        let contents = fs::read(self.entry_path(fingerprint)).ok()?;
        serde_json::from_slice(&contents).ok()
    }

    /// Stores schemas. A failure only means that they are collected again next time.
    pub(super) fn put(&self, call: &Call, fingerprint: &Fingerprint, collected: &[CollectedScript]) {
        if let Err(error) = self.write(fingerprint, collected) {
            let message = format!("failed to cache script schemas in {}: {error}", self.dir.display());
            call.log(LogLevel::Debug, "collect", &message);
        }
        self.prune();
    }

    fn write(&self, fingerprint: &Fingerprint, collected: &[CollectedScript]) -> io::Result<()> {
        fs::create_dir_all(&self.dir)?;
        write_atomically(&self.entry_path(fingerprint), &serde_json::to_vec(collected)?)
    }

    fn prune(&self) {
        let Ok(entries) = fs::read_dir(&self.dir) else { return };
        let mut files: Vec<(SystemTime, PathBuf)> = entries
            .flatten()
            .filter_map(|entry| {
                let modified = entry.metadata().ok()?.modified().ok()?;
                Some((modified, entry.path()))
            })
            .collect();

        // Keep the newest entries.
        files.sort();
        for (_, path) in files.into_iter().rev().skip(MAX_ENTRIES) {
            // Another process may have removed it already.
            let _ = fs::remove_file(path);
        }
    }
}
