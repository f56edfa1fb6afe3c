//! Caches API summaries by their digest, in `CACHE/sdk-summaries/DIGEST.json`.
//!
//! An SDK only stores the digest. With the cached summary, a warning can name each property that changed.

use std::path::PathBuf;

use denobridge_deno::install::cache_folder;
use denobridge_process::files::write_if_changed;

use crate::api_summary::ApiSummary;

const CACHE_DIR: &str = "sdk-summaries";

/// The summaries of the SDKs that were generated or used on this machine.
pub(super) struct SummaryCache {
    /// `None` disables the cache.
    pub dir: Option<PathBuf>,
}

impl SummaryCache {
    pub(super) fn from_environment() -> Self {
        Self { dir: cache_folder().map(|cache| cache.join(CACHE_DIR)) }
    }

    pub(super) fn contains(&self, digest: &str) -> bool {
        self.path(digest).is_some_and(|path| path.exists())
    }

    /// Returns the summary with this digest, unless it is missing or damaged.
    pub(super) fn load(&self, digest: &str) -> Option<ApiSummary> {
        let json = std::fs::read(self.path(digest)?).ok()?;
        let api: ApiSummary = serde_json::from_slice(&json).ok()?;

        (api.digest() == digest).then_some(api)
    }

    pub(super) fn store(&self, api: &ApiSummary) {
        let Some(path) = self.path(&api.digest()) else { return };

        // A missing summary only makes a warning less detailed, so a read-only cache is not an error.
        if let Ok(json) = serde_json::to_vec(api) {
            let _ = write_if_changed(&path, &json);
        }
    }

    fn path(&self, digest: &str) -> Option<PathBuf> {
        // The digest comes from an SDK, and must not select a file outside the cache.
        if !digest.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return None;
        }

        Some(self.dir.as_ref()?.join(format!("{digest}.json")))
    }
}
