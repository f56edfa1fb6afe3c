//! A Terraform provider that loads a package's scripts from their source folder each time it starts.

pub mod marker;
pub mod namesakes;
mod outline;
mod sdk_arguments;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::{Call, CallError, Diagnostic, Provider};
use denobridge_hosts::tool::Tool;
use denobridge_package_support::middleware::Middleware;
use denobridge_package_support::sidecar::{FORMAT_VERSION, Sidecar, SidecarError};
use denobridge_process::files::{without_dots, write_atomically};
use denobridge_registry::EXECUTABLE_PREFIX;
use denobridge_script_provider::generic::Runtime;
use denobridge_script_provider::package::unavailable::{guarded_provider, placeholder_scripts};
use serde::{Deserialize, Serialize};

use super::folder::{LoadOptions, LoadedPackage, SkippedFiles, open_unvalidated, remove_invalid_scripts};
use super::load_error::{ABSENT_HINT, LoadError};
use super::{CollectorOptions, PackageScript, RecordedScripts, Release, ScriptPackage};

/// The timeout for loading the whole package. Terraform waits 60 seconds for a provider to start.
const START_TIMEOUT: Duration = Duration::from_secs(55);

/// The longest timeout for one script, which leaves time to load the others.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(30);

const OUTSIDE_HINT: &str = "If Terraform runs outside the project, set DENOBRIDGE_PROJECT_DIR";

/// A package installed by `denobridge dev`.
///
/// The sidecar file is part of the checksum that Terraform locks. Its paths can be relative to the project, which makes
/// that checksum equal in every checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DevPackage {
    /// The provider's source address.
    pub address: String,
    /// The package name at the time of installation.
    pub name: String,
    /// The package's folder or only script.
    pub source: PathBuf,
    /// Permissions requested in addition to those in the manifest.
    pub allow: Vec<String>,
    /// The file with the last valid schema of each script. It is outside the provider's folder, whose checksum is locked.
    pub snapshot: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct SidecarContent {
    form: u32,
    live: Option<DevPackage>,
}

impl DevPackage {
    /// Returns the live package that this process serves, if any.
    pub fn for_current_process() -> Result<Option<Self>, SidecarError> {
        let Some(sidecar) = Sidecar::for_current_process()? else { return Ok(None) };
        Ok(sidecar.read::<SidecarContent>()?.live)
    }

    /// Returns the live package that the provider in `dir` serves, if any.
    pub fn from_dir(dir: &Path, name: &str) -> Result<Option<Self>, SidecarError> {
        let executable = dir.join(format!("{EXECUTABLE_PREFIX}{name}"));
        let Some(sidecar) = Sidecar::locate(Some(&executable), None)? else { return Ok(None) };
        Ok(sidecar.read::<SidecarContent>()?.live)
    }

    /// Returns the live package that the provider in `installed` serves for a command in `dir`, with absolute paths.
    pub fn resolve(installed: &Path, name: &str, dir: &Path) -> std::io::Result<Option<Self>> {
        let provider_dir = if marker::has_launcher(installed, name) {
            let marker = marker::path_in(Path::new(""), name);
            marker::find_project(&marker::search_start(dir)?, &marker)?.join(marker)
        } else {
            installed.to_owned()
        };

        let package = Self::from_dir(&provider_dir, name).map_err(std::io::Error::other)?;
        package.map(|package| package.locate(dir)).transpose()
    }

    /// Returns the content of the sidecar file.
    pub fn to_sidecar_json(&self) -> std::io::Result<Vec<u8>> {
        let content = SidecarContent { form: FORMAT_VERSION, live: Some(self.clone()) };
        Ok(serde_json::to_vec_pretty(&content)?)
    }

    /// Resolves the package's project-relative paths for a command that runs in `dir`.
    ///
    /// The project root is the nearest ancestor of `dir` in its checkout that contains the marker or the mirror.
    pub fn locate(&self, dir: &Path) -> std::io::Result<Self> {
        if self.source.is_absolute() {
            return Ok(self.clone());
        }

        let start = marker::search_start(dir)?;
        let installation = self.snapshot.with_file_name("");
        let project = marker::find_project(&start, &installation)?;
        let source = without_dots(&project.join(&self.source));

        // A marker serves its whole checkout, which may have gained another package of this name.
        let is_marker = installation.ends_with(marker::path_in(Path::new(""), &self.name));
        if is_marker && let Some(other) = namesakes::find_nearer(&start, &project, &source, &self.name) {
            let message = format!("{} has the same name, and is nearer to this root module", other.display());
            let hint = "to select one of them, run `denobridge dev PATH` in this project's folder";
            return Err(std::io::Error::other(Hinted::new(message).or_hint(hint)));
        }

        Ok(Self { source, snapshot: without_dots(&project.join(&self.snapshot)), ..self.clone() })
    }

    /// Loads the scripts and returns their provider.
    ///
    /// If the package fails to load, the returned provider reports the error when Terraform requests its schema.
    pub async fn provider(&self, runtime: Runtime, layers: &dyn Middleware) -> Arc<dyn Provider> {
        let keep_hint = |error: std::io::Error| error.downcast().map_or_else(LoadError::scripts, LoadError::Scripts);
        let load = async { self.locate(Path::new(".")).map_err(keep_hint)?.load(runtime, layers).await };
        let error = match tokio::time::timeout(START_TIMEOUT, load).await {
            Ok(Ok(provider)) => return provider,
            Ok(Err(error)) => error,
            Err(_) => LoadError::scripts(format!("the scripts did not load within {START_TIMEOUT:?}")),
        };

        let detail = match error {
            LoadError::Absent(reason) => reason.or_hint(format!("{ABSENT_HINT}. {OUTSIDE_HINT}")).spaced(),
            LoadError::Machine(reason) => reason,
            LoadError::Scripts(reason) => {
                let hint = format!("fix the package, then check it with `denobridge dev PATH`. {OUTSIDE_HINT}");
                reason.or_hint(hint).spaced()
            }
        };
        let summary = format!("Cannot load the package {}", self.source.display());
        Arc::new(LoadErrorProvider(Diagnostic::error(summary, detail)))
    }

    async fn load(&self, runtime: Runtime, layers: &dyn Middleware) -> Result<Arc<dyn Provider>, LoadError> {
        LoadError::ensure_present(&self.source)?;

        let mut options = CollectorOptions::from_environment().map_err(LoadError::machine)?;
        options.limit = options.limit.min(SCRIPT_TIMEOUT);
        let load_options =
            LoadOptions { name: Some(self.name.clone()), allow: self.allow.clone(), is_known: true, is_stored: false };

        let call = Call::new();
        let snapshot = std::fs::read(&self.snapshot).unwrap_or_default();
        let known = outline::read_index(&snapshot).unwrap_or_default();
        let (LoadedPackage { mut package, manifest }, mut skipped) =
            open_unvalidated(&call, &self.source, &load_options, &options, &known).await?;

        // Validation is slow for a large package, so skip it if the scripts match the already validated snapshot.
        let is_unchanged = serde_json::to_vec(&package).is_ok_and(|json| json == snapshot);
        let mut placeholders = Vec::new();
        if !skipped.is_empty() || !is_unchanged {
            remove_invalid_scripts(&call, &mut package, &known, Tool::Terraform, &mut skipped).await;
            placeholders = self.update_snapshot(&package, &skipped);
        }

        if let Some(recorder) = layers.recorder() {
            let package = package.with_scripts(package.scripts.iter().chain(&placeholders));
            RecordedScripts::from(&Release::new(self.address.clone(), manifest, package)).note(recorder);
        }
        guarded_provider(package, &placeholders, &skipped, runtime).map_err(LoadError::scripts)
    }

    fn read_snapshot(&self) -> Option<ScriptPackage> {
        let json = std::fs::read(&self.snapshot).ok()?;
        serde_json::from_slice(&json).ok()
    }

    /// Stores the current schemas, and returns the earlier scripts that are now unavailable.
    pub fn update_snapshot(&self, package: &ScriptPackage, skipped: &SkippedFiles) -> Vec<PackageScript> {
        let earlier = self.read_snapshot().map(|snapshot| snapshot.scripts).unwrap_or_default();
        let placeholders = placeholder_scripts(package, earlier, skipped);

        let snapshot = package.with_scripts(placeholders.iter().chain(&package.scripts));
        if let Ok(json) = serde_json::to_vec(&snapshot) {
            // The snapshot is a cache, so a read-only mirror is not an error.
            let _ = write_atomically(&self.snapshot, &json);
        }
        placeholders
    }
}

/// Reports a load error as a diagnostic. Terraform would show an early exit as a failed handshake.
struct LoadErrorProvider(Diagnostic);

#[async_trait]
impl Provider for LoadErrorProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(GetProviderSchemaResponse { diagnostics: self.0.clone().into(), ..Default::default() })
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn reads_sidecar_of_version_0_2() {
        let dir = Path::new("src/testdata/dev-0.2.0");
        let package = DevPackage::from_dir(dir, "infra").unwrap().unwrap();
        assert_eq!(package.locate(dir).unwrap().source, Path::new("/project/infra"));
    }
}
