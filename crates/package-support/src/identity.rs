//! The names and versions under which denobridge runs as a plugin.

use denobridge_core::hinted::Hinted;
pub use denobridge_core::well_known::{LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_pulumi::PackageError;
use denobridge_script_provider::generic::PROVIDER_NAME;

/// The version of the plugin and of its generic package, without a `v` prefix.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The plugin's download URL, set by `cargo xtask dist --download-url`.
pub const DOWNLOAD_URL: Option<&str> = option_env!("DENOBRIDGE_PLUGIN_DOWNLOAD_URL");

/// Every released version, in ascending order. Pulumi projects pin a plugin version, so later releases serve them all.
pub const RELEASES: &[&str] =
    &["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0"];

/// The namespace of the Go provider in the public registries.
pub const GO_PROVIDER_NAMESPACE: &str = "brad-jones";

/// The source address of the Go provider. Serving the same address keeps its configurations and states working.
pub const TERRAFORM_ADDRESS: &str = "registry.terraform.io/brad-jones/denobridge";

/// The name and version of the running Pulumi plugin.
#[derive(Clone, Debug)]
pub struct PluginIdentity {
    /// The `NAME` in `pulumi-resource-NAME`.
    pub name: String,
    /// The version, without a `v` prefix.
    pub version: String,
}

impl PluginIdentity {
    /// Returns the URL from which Pulumi downloads this plugin. Releases have no archive under the Go plugin's names.
    pub fn download_url(&self) -> Option<String> {
        if self.name == PROVIDER_NAME { DOWNLOAD_URL.map(str::to_owned) } else { None }
    }

    /// Rejects a package with the plugin's own name, because Pulumi could not tell the two apart.
    pub fn ensure_distinct_name(&self, package: &str) -> Result<(), PackageError> {
        if package != self.name {
            return Ok(());
        }
        let message = format!("the package name {package} conflicts with the plugin name");
        Err(PackageError::InvalidParameter(
            Hinted::new(message).or_hint("choose another name with --provider-name").to_string(),
        ))
    }
}
