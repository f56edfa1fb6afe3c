//! Shares the [`Forecast`] of the current replacement between the plugin processes of one deployment.
//!
//! The engine generates the steps of one replacement at a time, including all probes of its dependents. One file is
//! therefore enough, and it needs no lock. The next Check in any process removes the file, as does the first step of the
//! replacement.

use std::path::PathBuf;
use std::{fs, io};

use parking_lot::Mutex;

use super::forecast::Forecast;
use super::temp_files;

/// Access to the shared file. `deployment` is a string that only the processes of one deployment have in common.
#[derive(Default)]
pub(crate) struct Journal {
    written: Mutex<Option<PathBuf>>,
}

impl Journal {
    /// Returns the current forecast, if there is one.
    pub(crate) fn load(&self, deployment: &str) -> Option<Forecast> {
        temp_files::read(&path(deployment))
    }

    /// Replaces the current forecast.
    pub(crate) fn store(&self, deployment: &str, forecast: &Forecast) -> io::Result<()> {
        let path = path(deployment);
        temp_files::write(&path, forecast)?;
        *self.written.lock() = Some(path);
        Ok(())
    }

    /// Removes the file, if there is one.
    pub(crate) fn clear(&self, deployment: &str) {
        let _ = fs::remove_file(path(deployment));
    }

    /// Removes the file if this process wrote one.
    pub(crate) fn close(&self) {
        if let Some(path) = self.written.lock().take() {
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
    temp_files::path("replacement", deployment)
}
