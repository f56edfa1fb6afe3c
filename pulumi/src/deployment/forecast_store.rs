//! Shares the [`ReplacementForecast`] of the current replacement between the plugin processes of one deployment.
//!
//! The engine generates the steps of one replacement at a time, including all probes of its dependents. One file is
//! therefore enough, and it needs no lock. The next Check in any process removes the file, as does the first step of the
//! replacement.

use std::path::PathBuf;
use std::{fs, io};

use parking_lot::Mutex;

use super::forecast::ReplacementForecast;
use super::temp_files;

/// Access to the shared file. `deployment` is a string that only the processes of one deployment have in common.
#[derive(Default)]
pub(crate) struct ForecastStore {
    written: Mutex<Option<PathBuf>>,
}

impl ForecastStore {
    /// Returns the current forecast, if there is one.
    pub(crate) fn load(&self, deployment: &str) -> Option<ReplacementForecast> {
        temp_files::read(&forecast_path(deployment))
    }

    /// Replaces the current forecast.
    pub(crate) fn store(&self, deployment: &str, forecast: &ReplacementForecast) -> io::Result<()> {
        let path = forecast_path(deployment);
        temp_files::write(&path, forecast)?;
        *self.written.lock() = Some(path);
        Ok(())
    }

    /// Removes the file, if there is one.
    pub(crate) fn clear(&self, deployment: &str) {
        let _ = fs::remove_file(forecast_path(deployment));
    }

    /// Removes the file if this process wrote one.
    pub(crate) fn close(&self) {
        if let Some(path) = self.written.lock().take() {
            let _ = fs::remove_file(path);
        }
    }
}

impl Drop for ForecastStore {
    fn drop(&mut self) {
        self.close();
    }
}

fn forecast_path(deployment: &str) -> PathBuf {
    temp_files::path("replacement", deployment)
}
