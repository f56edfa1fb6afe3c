//! A Terraform provider that loads a package's scripts from their source folder each time it starts.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::{Call, CallError, Diagnostic, Provider};
use denobridge_process::files::write_atomically;
use denobridge_scripts::generic::Runtime;
use denobridge_scripts::package::unavailable::{guarded_provider, placeholder_scripts};
use serde::{Deserialize, Serialize};

use super::folder::{HostTool, LoadOptions, LoadedPackage, ScriptIndex, SkippedFiles, open_lenient};
use super::{CollectorOptions, PackageScript, RecordedScripts, Release, ScriptPackage};
use crate::layers::Layers;

/// Terraform waits 60 seconds for a provider to start.
const START_TIMEOUT: Duration = Duration::from_secs(55);

/// The longest timeout for one script, which leaves time to load the others.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(30);

/// A package installed by `denobridge dev`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub struct DevPackage {
    /// The provider's source address.
    pub address: String,
    /// The package name at the time of installation.
    pub name: String,
    /// The absolute path of the package's folder or only script.
    pub source: PathBuf,
    /// Permissions requested in addition to those in the manifest.
    pub allow: Vec<String>,
    /// The file with the last valid schema of each script. It is outside the provider's folder, whose checksum is locked.
    pub snapshot: PathBuf,
}

impl DevPackage {
    /// Loads the scripts. If the whole package is unusable, the returned provider reports why.
    pub(crate) async fn provider(&self, runtime: Runtime, layers: &Layers) -> Arc<dyn Provider> {
        let reason = match tokio::time::timeout(START_TIMEOUT, self.load(runtime, layers)).await {
            Ok(Ok(provider)) => return provider,
            Ok(Err(reason)) => reason.to_string(),
            Err(_) => format!("the scripts did not load within {START_TIMEOUT:?}"),
        };
        let detail = format!("{reason}\n\nhint: fix or restore the package, then check it with `denobridge dev PATH`");
        failing_provider(format!("Cannot load the package {}", self.source.display()), detail)
    }

    async fn load(
        &self,
        runtime: Runtime,
        layers: &Layers,
    ) -> Result<Arc<dyn Provider>, Box<dyn std::error::Error + Send + Sync>> {
        std::fs::metadata(&self.source)?;
        let mut options = CollectorOptions::from_environment()?;
        options.limit = options.limit.min(SCRIPT_TIMEOUT);
        let load_options = LoadOptions { name: Some(self.name.clone()), allow: self.allow.clone(), is_known: true };
        let known = self.read_snapshot().as_ref().map(ScriptIndex::from_package).unwrap_or_default();
        let (LoadedPackage { package, manifest }, skipped) =
            open_lenient(&Call::new(), &self.source, &load_options, &options, &known, HostTool::Terraform).await?;
        let placeholders = self.update_snapshot(&package, &skipped);
        if let Some(recorder) = layers.recorder() {
            let package = package.with_scripts(package.scripts.iter().chain(&placeholders));
            RecordedScripts::from(&Release::new(self.address.clone(), manifest, package)).note(recorder);
        }
        Ok(guarded_provider(&package, &placeholders, &skipped, runtime)?)
    }

    fn read_snapshot(&self) -> Option<ScriptPackage> {
        serde_json::from_slice(&std::fs::read(&self.snapshot).ok()?).ok()
    }

    /// Stores the current schemas, and returns the earlier scripts that are now unavailable.
    pub fn update_snapshot(&self, package: &ScriptPackage, skipped: &SkippedFiles) -> Vec<PackageScript> {
        let earlier = self.read_snapshot().map(|snapshot| snapshot.scripts).unwrap_or_default();
        let placeholders = placeholder_scripts(package, earlier, skipped);
        if let Ok(json) = serde_json::to_vec(&package.with_scripts(placeholders.iter().chain(&package.scripts))) {
            // The snapshot is a cache, so a read-only mirror is not an error.
            let _ = write_atomically(&self.snapshot, &json);
        }
        placeholders
    }
}

/// Reports a load error as a diagnostic. Terraform would show an early exit as a failed handshake.
pub(crate) fn failing_provider(summary: String, detail: String) -> Arc<dyn Provider> {
    Arc::new(LoadErrorProvider(Diagnostic::error(summary, detail)))
}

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
