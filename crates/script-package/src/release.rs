//! A script package released as a standalone plugin.
//!
//! ```text
//! terraform-provider-infra_v1.2.0     the denobridge executable
//! infra.denobridge.json               the manifest and the script schemas
//! infra.denobridge/                   the scripts; see `denobridge_deno::release`
//! ```
//!
//! No script runs at startup.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::schema_of;
use denobridge_core::schema::ProviderSchema;
use denobridge_core::{Call, Provider};
use denobridge_deno::command::NO_CONFIG;
use denobridge_package_support::sidecar::{FORMAT_VERSION, Sidecar, SidecarError};
use denobridge_pulumi::{PackageError, PackageOptions, PackageSource, Parameter, ServedPackage, StaticPackage};
use denobridge_registry::EXECUTABLE_PREFIX;
use denobridge_script_provider::generic::Runtime;
use denobridge_script_provider::package::deserialize_stored_package;
use denobridge_script_provider::package::sdk::{self, package_options};
use denobridge_script_provider::package::unavailable::{guarded_provider, placeholder_scripts};
use denobridge_sdk_gen::Package;
use serde::{Deserialize, Serialize};

use super::folder::{Manifest, SkippedFiles};
use super::{PackageScript, ProviderError, ScriptPackage};

/// The sidecar file of a released package.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Release {
    form: u32,
    /// Terraform's source address, such as `registry.terraform.io/acme/infra`.
    pub address: String,
    /// The Pulumi plugin's download URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download_url: Option<String>,
    /// The package's `denobridge.json`.
    pub manifest: Manifest,
    /// The scripts and their schemas. Locations are stored relative to the release folder and made absolute on load.
    #[serde(deserialize_with = "deserialize_stored_package")]
    pub package: ScriptPackage,
    /// Resources of earlier releases that the package no longer defines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    removed: Vec<PackageScript>,
}

impl Release {
    /// Creates a release. The script locations in `package` must be relative to the release folder.
    #[must_use]
    pub fn new(address: String, manifest: Manifest, package: ScriptPackage) -> Self {
        Self { form: FORMAT_VERSION, address, download_url: None, manifest, package, removed: Vec::new() }
    }

    /// Records the resources that `previous` had and this release lacks.
    pub fn record_removed(&mut self, previous: Self) {
        let earlier = [previous.package.scripts, previous.removed].concat();
        self.removed = placeholder_scripts(&self.package, earlier, &SkippedFiles::new());
    }

    pub fn terraform_provider(&self, runtime: Runtime) -> Result<Arc<dyn Provider>, ProviderError> {
        guarded_provider(self.package.clone(), &self.removed, &SkippedFiles::new(), runtime)
    }

    /// Generates the Pulumi package from the provider's schema.
    pub fn pulumi_package(&self, schema: &ProviderSchema) -> Result<Package, String> {
        let options = self.package_options().map_err(|error| error.to_string())?;
        sdk::generate(&self.package, schema, &options, sdk::SdkTarget::Portable, None)
            .map_err(|error| error.to_string())
    }

    /// Returns the options for generating the Pulumi schema.
    ///
    /// # Errors
    /// Fails if a component name is invalid.
    pub fn package_options(&self) -> Result<PackageOptions, ProviderError> {
        let options = package_options(&self.package, &self.manifest)?;
        Ok(PackageOptions { plugin_download_url: self.download_url.clone(), ..options })
    }

    /// Returns the name of the package's sidecar file.
    #[must_use]
    pub fn file_name(package: &str) -> String {
        Sidecar::file_name(package)
    }

    /// Returns the name of the folder with the scripts.
    #[must_use]
    pub fn folder_name(package: &str) -> String {
        format!("{package}.denobridge")
    }

    /// Returns the release that this process serves, or `None` for plain denobridge.
    ///
    /// # Errors
    /// Fails if the sidecar file is unreadable or invalid.
    pub fn of_process() -> Result<Option<Self>, SidecarError> {
        Sidecar::for_current_process()?.map(|sidecar| Self::read(&sidecar)).transpose()
    }

    /// Returns the release that an installed plugin serves, if any.
    pub fn of_executable(file: &Path) -> Result<Option<Self>, SidecarError> {
        Sidecar::locate(None, Some(file))?.map(|sidecar| Self::read(&sidecar)).transpose()
    }

    /// Returns the release of the package `name` in `dir`, if any.
    pub(super) fn from_dir(dir: &Path, name: &str) -> Result<Option<Self>, SidecarError> {
        let executable = dir.join(format!("{EXECUTABLE_PREFIX}{name}"));
        Sidecar::locate(Some(&executable), None)?.map(|sidecar| Self::read(&sidecar)).transpose()
    }

    fn read(sidecar: &Sidecar) -> Result<Self, SidecarError> {
        let mut release: Self = sidecar.read()?;
        let package = &mut release.package;

        let dir = std::path::absolute(&sidecar.dir).map_err(|error| sidecar.error(error))?;
        let root = dir.join(Self::folder_name(&package.name));
        let absolute = |path: &str| root.join(path).display().to_string();

        if let Some(config) = &mut package.config_file
            && config != NO_CONFIG
        {
            *config = absolute(config);
        }
        for script in &mut package.scripts {
            script.location = absolute(&script.location);
        }

        Ok(release)
    }
}

/// Serves a release to Pulumi with the same schema that `denobridge build` wrote to `schema.json`.
pub struct ReleaseSource {
    pub release: Arc<Release>,
    pub plugin: StaticPackage,
}

#[async_trait]
impl PackageSource for ReleaseSource {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        let served = self.plugin.resolve(call, parameter).await?;

        let schema = schema_of(call, &*served.provider).await.map_err(PackageError::Unavailable)?;
        let package = self.release.pulumi_package(&schema).map_err(PackageError::Unavailable)?;
        Ok(ServedPackage { package, ..served })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_package() -> ScriptPackage {
        ScriptPackage {
            name: "infra".to_owned(),
            version: "1.2.0".to_owned(),
            description: None,
            config: None,
            config_file: Some("deno.json".to_owned()),
            scripts: Vec::new(),
        }
    }

    #[test]
    fn prefers_sidecar_beside_invoked_path() {
        let temp = tempfile::tempdir().unwrap();
        let path = |name: &str| temp.path().join(name);
        for dir in ["named", "real"] {
            std::fs::create_dir(path(dir)).unwrap();
        }
        std::fs::write(path("real/denobridge"), "").unwrap();
        let called = path("named/terraform-provider-infra");
        let found = || {
            let sidecar = Sidecar::locate(Some(&called), Some(&path("real/denobridge")))?;
            sidecar.map(|sidecar| Release::read(&sidecar)).transpose()
        };
        assert!(found().unwrap().is_none());
        let write = |dir: &str, address: &str| {
            let release = Release::new(address.to_owned(), Manifest::default(), sample_package());
            let text = serde_json::to_string(&release).unwrap();
            std::fs::write(path(dir).join("infra.denobridge.json"), text).unwrap();
        };
        write("real", "of/the/file");
        assert_eq!(found().unwrap().unwrap().address, "of/the/file");
        write("named", "of/the/name");
        let release = found().unwrap().unwrap();
        assert_eq!(release.address, "of/the/name");
        let config = path("named").join("infra.denobridge").join("deno.json");
        assert_eq!(release.package.config_file, Some(config.display().to_string()));
        std::fs::write(path("named/infra.denobridge.json"), "{\"form\": 2}").unwrap();
        assert!(found().unwrap_err().to_string().contains("later version"));
    }
}
