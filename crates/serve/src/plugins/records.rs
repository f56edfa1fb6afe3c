//! Records the packages that plugins serve during a Pulumi command under `denobridge run`.
//!
//! Policies use Terraform's names, but the engine's preview has only Pulumi's, and the engine does not call a provider
//! to preview a deletion. `denobridge run` therefore loads each recorded package itself to translate the names.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use denobridge_core::Call;
use denobridge_integrations::run_state::CommandDir;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_pulumi::{LifecycleOptions, PackageError, PackageSource, Parameter, ServedPackage};
use denobridge_script_package::Release;
use serde::{Deserialize, Serialize};

use super::NamedPackage;
use crate::layers::Layers;

const RECORD_KIND: &str = "package";

/// A package that a plugin has served, and how to load it again.
#[derive(Serialize, Deserialize)]
pub(crate) struct PackageRecord {
    pub name: String,
    /// The provider's address, as integrations see it.
    pub address: String,
    /// The plugin's name and version.
    plugin: [String; 2],
    release: Option<Release>,
    /// The version and the Base64 value of the SDK's parameter.
    parameter: Option<[String; 2]>,
    directory: PathBuf,
    /// Whether the plugin rejects changes that were not in the preview that the integrations checked. This is `false`
    /// for older plugins.
    #[serde(default)]
    is_guarded: bool,
}

impl PackageRecord {
    /// Returns the distinct packages of a command. Each provider instance writes its own record.
    pub(crate) fn read_all(dir: &CommandDir) -> io::Result<Vec<Self>> {
        let mut records: Vec<Self> = dir.records(RECORD_KIND)?;
        records.sort_by(|left, right| left.key().cmp(&right.key()));
        records.dedup_by(|left, right| left.key() == right.key());
        Ok(records)
    }

    pub(crate) fn key(&self) -> impl Ord {
        (&self.name, &self.plugin, &self.parameter)
    }

    /// Loads the package as its plugin did.
    pub(crate) async fn load(&self) -> Result<NamedPackage, String> {
        let load_error = |reason: String| format!("failed to load the package {}: {reason}", self.name);
        let parameter = match self.parameter.clone() {
            Some([version, value]) => {
                let value = BASE64_STANDARD.decode(value).map_err(|error| load_error(error.to_string()))?;
                Parameter::Value { name: self.name.clone(), version, value: value.into() }
            }
            None => Parameter::None,
        };

        let [plugin, _] = self.plugin.clone();
        let package =
            NamedPackage::load(plugin, self.release.clone(), parameter, &self.directory).await.map_err(load_error)?;
        Ok(NamedPackage { address: self.address.clone(), is_guarded: self.is_guarded, ..package })
    }
}

/// A source that records each package that it resolves.
pub(crate) struct RecordingSource {
    pub inner: Arc<dyn PackageSource>,
    pub dir: CommandDir,
    pub plugin: PluginIdentity,
    pub release: Option<Release>,
    pub layers: Layers,
}

#[async_trait]
impl PackageSource for RecordingSource {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        let served = self.inner.resolve(call, parameter.clone()).await?;

        let parameter = match parameter {
            Parameter::Value { version, value, .. } => Some([version, BASE64_STANDARD.encode(value)]),
            Parameter::None => None,
            // Arguments are only passed during SDK generation, which has no resources to check.
            Parameter::Arguments(_) => return Ok(served),
        };

        // A package without a provider has no address, and needs no record.
        let Some(address) = self.layers.take_latest_address() else { return Ok(served) };

        let unavailable =
            |error| PackageError::Unavailable(format!("failed to register the package with `denobridge run`: {error}"));
        let record = PackageRecord {
            name: served.name.clone(),
            address,
            plugin: [self.plugin.name.clone(), self.plugin.version.clone()],
            release: self.release.clone(),
            parameter,
            directory: std::env::current_dir().map_err(unavailable)?,
            is_guarded: true,
        };
        self.dir.add_record(RECORD_KIND, &record).map_err(unavailable)?;

        Ok(served)
    }

    fn lifecycle_options(&self, parameter: &Parameter) -> LifecycleOptions {
        self.inner.lifecycle_options(parameter)
    }
}
