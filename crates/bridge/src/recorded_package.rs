//! Records a bridged package so that replay can regenerate it.

use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_core::provider::catalog_of;
use denobridge_core::recording::Recorder;
use denobridge_core::{Call, Provider};
use denobridge_pulumi::{Conventions, PackageError, ServedPackage};
use denobridge_sdk_gen::{BasePlugin, BridgedOptions, ProviderDocs, SchemaError, generate_bridged_lazily};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::resolve::ResolvedProvider;
use super::{PackageSettings, PluginIdentity, parameter};

/// The inputs, other than the provider schema, from which a bridged package is generated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedPackage {
    /// The display name, such as `hashicorp/random 3.6.3`.
    pub title: String,
    /// The provider type, from the address or file name.
    pub name: String,
    /// The provider's publisher.
    #[serde(default)]
    pub namespace: Option<String>,
    /// The provider's version.
    pub version: String,
    /// The parameter as stored in SDKs.
    pub parameter: String,
}

/// Records that bridged providers default to the create-first replacement order.
///
/// Older recordings lack this note, and replay with Terraform's order.
pub(super) fn record_default_order(recorder: &Recorder) {
    recorder.note("create-first", serde_json::Map::new());
}

impl RecordedPackage {
    pub(super) fn new(resolved: &ResolvedProvider, parameter: &[u8]) -> Self {
        Self {
            title: resolved.title.clone(),
            name: resolved.name.clone(),
            namespace: resolved.namespace.clone(),
            version: resolved.version.to_string(),
            // The parameter is JSON, so the conversion is lossless.
            parameter: String::from_utf8_lossy(parameter).into_owned(),
        }
    }

    /// Appends the package to a recording.
    pub fn note(&self, recorder: &Recorder) {
        let fields = serde_json::Map::from_iter([("package".to_owned(), json!(self))]);
        recorder.note("package", fields);
    }

    /// Regenerates the package for a replay provider.
    ///
    /// # Errors
    /// Fails if the parameter is invalid or the provider schema cannot be converted.
    pub async fn served(
        &self,
        call: &Call,
        plugin: &PluginIdentity,
        provider: Arc<dyn Provider>,
    ) -> Result<ServedPackage, PackageError> {
        let request = parameter::decode(self.parameter.as_bytes())
            .map_err(|reason| PackageError::InvalidParameter(format!("invalid package parameter: {reason}")))?;
        let served = self.create_package(call, plugin, provider, &request.view, None, None).await?;

        // Generate the schema eagerly. A recorded run does so during `Parameterize`, so a schema error must surface in
        // the same request during replay.
        served.package.schema.generate().map_err(|error| self.unavailable_error(&error))?;
        Ok(served)
    }

    /// Creates the package without decoding its types. If the `identifiers` repair renames nothing, SDKs store
    /// `parameter_without_identifiers` instead of the recorded parameter.
    pub(super) async fn create_package(
        &self,
        call: &Call,
        plugin: &PluginIdentity,
        provider: Arc<dyn Provider>,
        view: &PackageSettings,
        parameter_without_identifiers: Option<Vec<u8>>,
        docs: Option<Arc<ProviderDocs>>,
    ) -> Result<ServedPackage, PackageError> {
        let catalog = catalog_of(call, &*provider).await.map_err(|reason| self.unavailable_error(&reason))?;
        let options = BridgedOptions {
            modules: view.modules,
            language: view.language,
            docs,
            plugin_download_url: plugin.download_url(),
            ..self.bridged_options(plugin, view)
        };

        let result = generate_bridged_lazily(&catalog, &options, parameter_without_identifiers);
        let package = result.map_err(|error| match error {
            SchemaError::InvalidPackageName { .. } => {
                let hint = "choose another name with --provider-name";
                self.unavailable_error(&Hinted::new(error.to_string()).or_hint(hint))
            }
            SchemaError::TokenCollision { first, second, token } => {
                let message = format!("{first} and {second} both map to the Pulumi token {token:?}");
                let hint = "omit the one that your program does not use with --exclude";
                self.unavailable_error(&Hinted::new(message).or_hint(hint))
            }
            other => self.unavailable_error(&other),
        })?;

        Ok(ServedPackage {
            provider,
            package,
            name: options.package_name().to_owned(),
            version: options.version.clone(),
            conventions: Conventions::GoBridge,
            takes_over: Vec::new(),
        })
    }

    fn unavailable_error(&self, reason: &dyn std::fmt::Display) -> PackageError {
        let title = &self.title;
        PackageError::Unavailable(format!("failed to generate a Pulumi package for the provider {title}: {reason}"))
    }

    pub(super) fn bridged_options(&self, plugin: &PluginIdentity, view: &PackageSettings) -> BridgedOptions {
        let PluginIdentity { name, version } = plugin.clone();
        BridgedOptions {
            namespace: self.namespace.clone(),
            package: view.package.clone(),
            includes: view.includes.iter().cloned().collect(),
            excludes: view.excludes.iter().cloned().collect(),
            parameterization: Some(BasePlugin { name, version, parameter: self.parameter.clone().into_bytes() }),
            repairs: view.repairs.clone(),
            ..BridgedOptions::new(&self.name, self.version.clone())
        }
    }
}
