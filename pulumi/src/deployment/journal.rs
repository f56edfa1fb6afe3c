//! Shares the [`Forecast`] of the current replacement between the plugin processes of one deployment.
//!
//! The engine generates the steps of one replacement at a time, including all probes of its dependents. One file is
//! therefore enough, and it needs no lock. The next Check, in any process, removes the file.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;

use super::forecast::Forecast;

/// Access to the shared file. `deployment` is a string that only the processes of one deployment have in common.
#[derive(Default)]
pub(crate) struct Journal {
    written: Mutex<Option<PathBuf>>,
}

impl Journal {
    /// Returns the current forecast. A missing or untrusted file gives an empty one, which deletes nothing.
    pub(crate) fn load(&self, deployment: &str) -> Forecast {
        let path = path(deployment);
        let trusted = fs::symlink_metadata(&path).is_ok_and(|file| file.is_file() && is_own(&file));
        let bytes = trusted.then(|| fs::read(&path).ok()).flatten();
        bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_else(Forecast::new)
    }

    /// Replaces the file atomically. Only the current user can read it.
    pub(crate) fn store(&self, deployment: &str, forecast: &Forecast) -> io::Result<()> {
        let path = path(deployment);
        let mut file = NamedTempFile::new()?;
        file.write_all(&serde_json::to_vec(forecast)?)?;
        file.persist(&path)?;
        *self.written.lock().unwrap_or_else(PoisonError::into_inner) = Some(path);
        Ok(())
    }

    /// Removes the file, if there is one.
    pub(crate) fn clear(&self, deployment: &str) {
        let _ = fs::remove_file(path(deployment));
    }

    /// Removes the file if this process wrote one.
    pub(crate) fn close(&self) {
        if let Some(path) = self.written.lock().unwrap_or_else(PoisonError::into_inner).take() {
            let _ = fs::remove_file(path);
        }
    }
}

impl Drop for Journal {
    fn drop(&mut self) {
        self.close();
    }
}

fn path(deployment: &str) -> PathBuf {
    std::env::temp_dir().join(format!("denobridge-replacement-{:x}.json", Sha256::digest(deployment)))
}

#[cfg(unix)]
fn is_own(file: &fs::Metadata) -> bool {
    std::os::unix::fs::MetadataExt::uid(file) == rustix::process::geteuid().as_raw()
}

/// On Windows, each user has a separate temporary directory.
#[cfg(not(unix))]
fn is_own(_: &fs::Metadata) -> bool {
    true
}
