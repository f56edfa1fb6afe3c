//! Records a script package so that replay can regenerate it.

use std::sync::Arc;

use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::recording::Recorder;
use denobridge_core::{Call, Provider};
use denobridge_package_support::identity::PluginIdentity;
use denobridge_pulumi::{PackageError, ServedPackage};
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use denobridge_script_provider::package::deserialize_stored_package;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::folder::Manifest;
use super::packages::PackageInstance;
use super::{Release, ScriptPackage, provider};

/// The schemas and metadata from which a script package is generated.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordedScripts {
    #[serde(deserialize_with = "deserialize_stored_package")]
    package: ScriptPackage,
    manifest: Manifest,
    /// The parameter as stored in SDKs. `None` for a standalone plugin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    parameter: Option<String>,
    /// The download URL of a standalone plugin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    download_url: Option<String>,
}

impl RecordedScripts {
    /// Describes a parameterized package.
    pub(super) fn new(package: ScriptPackage, manifest: Manifest, parameter: &[u8]) -> Self {
        // The parameter is JSON, so the conversion is lossless.
        let parameter = String::from_utf8_lossy(parameter).into_owned();
        Self { package, manifest, parameter: Some(parameter), download_url: None }
    }

    /// Returns `true` if the recording may have SDK types from before edition 3, which are no longer generated.
    pub fn has_earlier_types(&self) -> bool {
        self.package.keeps_declared_names()
    }

    /// Appends the package to a recording.
    pub fn note(&self, recorder: &Recorder) {
        let fields = serde_json::Map::from_iter([("scripts".to_owned(), json!(self))]);
        recorder.note("scripts", fields);
    }

    /// Builds the provider schema from the recorded script schemas.
    ///
    /// # Errors
    /// Fails if this version of denobridge rejects the schemas.
    pub async fn schema(&self, call: &Call) -> Result<GetProviderSchemaResponse, String> {
        let options = GenericOptions { runtime: Runtime::default(), deno: None };
        let provider = provider(&self.package, options).map_err(|error| error.to_string())?;
        provider.get_provider_schema(call, GetProviderSchemaRequest {}).await.map_err(|error| error.to_string())
    }

    /// Regenerates the package for a replay provider.
    ///
    /// # Errors
    /// Fails if this version of denobridge cannot generate the package.
    pub async fn served(
        &self,
        call: &Call,
        plugin: &PluginIdentity,
        provider: Arc<dyn Provider>,
    ) -> Result<ServedPackage, PackageError> {
        let package = self.package.clone();
        let manifest = self.manifest.clone();

        let mut instance = PackageInstance::from_provider(call, plugin.clone(), provider, package, manifest).await?;
        instance.options.plugin_download_url.clone_from(&self.download_url);
        instance.into_served(self.parameter.as_ref().map(String::as_bytes))
    }
}

impl From<&Release> for RecordedScripts {
    fn from(release: &Release) -> Self {
        Self {
            package: release.package.clone(),
            manifest: release.manifest.clone(),
            parameter: None,
            download_url: release.download_url.clone(),
        }
    }
}
