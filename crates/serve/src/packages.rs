//! The packages that the Pulumi plugin serves.

use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_bridge::{self as bridged, AddRequest, AnyProvider, Bridge};
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::{Call, Provider};
use denobridge_hosts::pulumi_project::ProjectFile;
use denobridge_package_support::identity::{DOWNLOAD_URL, PluginIdentity};
use denobridge_pulumi::{
    LifecycleOptions, PackageError, PackageSource, Parameter, SdkContext, ServedPackage, StaticPackage,
};
use denobridge_registry::{Environment, local_candidates};
use denobridge_script_package::generic_package::generic_plugin;
use denobridge_script_package::{ScriptPackages, ScriptParameter};

pub use denobridge_package_support::identity::VERSION;

/// The package that the plugin serves without parameters.
pub enum BasePackage {
    /// The generic package, which runs any script by path.
    Scripts(Box<StaticPackage>),
    /// An empty package, as in the Go plugin.
    AnyProvider(PluginIdentity),
}

impl BasePackage {
    /// Returns the generic package. Calls `provider` once for each provider instance.
    #[must_use]
    pub fn scripts<E: Display>(provider: impl Fn() -> Result<Arc<dyn Provider>, E> + Send + Sync + 'static) -> Self {
        Self::generic_at_version(VERSION, provider)
    }

    /// Returns the generic package of a plugin that is installed as `version`.
    pub(crate) fn generic_at_version<E: Display>(
        version: &str,
        provider: impl Fn() -> Result<Arc<dyn Provider>, E> + Send + Sync + 'static,
    ) -> Self {
        let plugin = generic_plugin(version, DOWNLOAD_URL);
        Self::Scripts(Box::new(plugin.source_of_each(provider)))
    }
}

/// Returns the generic package for a single provider, which may be a replay provider.
///
/// # Errors
/// See [`PackageSource::resolve`].
pub(crate) async fn scripts_package(call: &Call, provider: Arc<dyn Provider>) -> Result<ServedPackage, PackageError> {
    let provider = move || Ok::<_, std::convert::Infallible>(Arc::clone(&provider));
    let plugin = generic_plugin(VERSION, DOWNLOAD_URL);
    plugin.source_of_each(provider).package(call).await
}

/// Resolves the unparameterized package, bridged providers and script packages.
pub struct Packages {
    unparameterized: BasePackage,
    bridge: Arc<Bridge>,
    /// If `None`, every path refers to a provider, as in the Go plugin.
    scripts: Option<ScriptPackages>,
}

impl Packages {
    /// Creates the package source of a plugin process.
    #[must_use]
    pub fn new(unparameterized: BasePackage, bridge: Arc<Bridge>, scripts: Option<ScriptPackages>) -> Self {
        Self { unparameterized, bridge, scripts }
    }

    async fn resolve_arguments(&self, call: &Call, words: &[String]) -> Result<ServedPackage, PackageError> {
        let environment = Environment::of_process();
        let words: Vec<_> = words.iter().map(|word| normalize_separators(word, &environment)).collect();
        if SdkContext::from_process().adds_package()
            && let Some(warning) = subfolder_path_warning(&words, &environment.resolve(""))
        {
            call.log(LogLevel::Warn, &self.bridge.plugin().name, &warning);
        }

        match (self.bridge.parse_request(self.scripts.is_some(), &words)?, &self.scripts) {
            (AddRequest::Provider(request), _) => self.bridge.package_from_arguments(call, *request).await,
            (AddRequest::Scripts(request, flags), Some(scripts)) => scripts.by_arguments(call, &request, flags).await,
            (AddRequest::Scripts(..), None) => {
                Err(PackageError::InvalidParameter("this plugin does not support script packages".to_owned()))
            }
        }
    }

    async fn resolve_parameter(&self, call: &Call, name: &str, value: &[u8]) -> Result<ServedPackage, PackageError> {
        match &self.scripts {
            Some(scripts) if ScriptParameter::is_one(value) => scripts.by_parameter(call, name, value).await,
            _ => self.bridge.by_parameter(call, name, value).await,
        }
    }
}

/// Converts a relative Windows path to `/` separators. `Pulumi.yaml` records arguments as they were typed, and
/// `pulumi install` passes them to the plugin on every platform.
fn normalize_separators(word: &str, environment: &Environment) -> String {
    let portable = word.replace('\\', "/");
    let exists = |path: &str| local_candidates(path, environment).iter().any(|path| path.exists());

    // Only convert an argument that names an existing relative path. Outside Windows, a backslash may also be part of a
    // file name, so keep the argument if it exists as written.
    let is_relative_windows_path = portable != word && !Path::new(&portable).has_root() && exists(&portable);
    if is_relative_windows_path && (cfg!(windows) || !exists(word)) { portable } else { word.to_owned() }
}

/// Returns a warning if a path argument is relative to `dir` rather than to the project.
///
/// `Pulumi.yaml` records arguments as they were typed, but `pulumi install` resolves them from the project folder.
fn subfolder_path_warning(words: &[String], dir: &Path) -> Option<String> {
    let project = ProjectFile::find(dir)?;
    let root = project.path.parent()?;

    // Look for an argument, or the value of an `--option=value`, that resolves differently from the project root.
    let mut values = words.iter().map(|word| word.split_once('=').map_or(word.as_str(), |(_, value)| value));
    let path = values.find(|value| {
        let resolved = dir.join(value).canonicalize().ok();
        resolved.is_some() && resolved != root.join(value).canonicalize().ok()
    })?;

    let message = format!("the path {path} is not relative to the project, so `pulumi install` will not find it");
    Some(Hinted::new(message).or_hint(format!("add the package again from {}", root.display())).to_string())
}

/// Warns if the generic package's entry in `Pulumi.yaml` would shadow the plugin's other packages.
///
/// Pulumi records the generic package under the plugin's name. `pulumi install` then substitutes that entry for every
/// package with this plugin as its source, and generates none of their SDKs. A plugin cannot choose another key.
fn warn_about_hidden_packages(call: &Call, plugin: &str, parameter: &Parameter) {
    let context = SdkContext::from_process();
    if !context.generates_sdk() {
        return;
    }

    let current_dir = Environment::of_process().resolve("");
    let Some(project) = ProjectFile::find(&current_dir) else { return };

    // Count the current package too, since `Pulumi.yaml` may not list it yet. The generic package has no parameter.
    let adds_generic = context.adds_package() && *parameter == Parameter::None;
    let has_generic = adds_generic || project.packages().any(|(name, _)| name == plugin);
    let has_others =
        *parameter != Parameter::None || project.packages().any(|(name, source)| name != plugin && source == plugin);

    if has_generic && has_others {
        let message = format!(
            "`pulumi install` generates no SDK for the other packages of {plugin} while `packages` has an entry \
             named {plugin}"
        );
        let hint = format!(
            "in {}, rename that entry to {plugin}-generic; programs and stacks are not affected",
            project.path.display()
        );
        let warning = Hinted::new(message).or_hint(hint);
        call.log(LogLevel::Warn, plugin, &warning.to_string());
    }
}

#[async_trait]
impl PackageSource for Packages {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        if !matches!(parameter, Parameter::Value { .. }) {
            warn_about_hidden_packages(call, &self.bridge.plugin().name, &parameter);
        }

        match parameter {
            Parameter::Arguments(words) => self.resolve_arguments(call, &words).await,
            Parameter::Value { name, value, .. } => self.resolve_parameter(call, &name, &value).await,
            Parameter::None => match &self.unparameterized {
                BasePackage::Scripts(package) => package.package(call).await,
                BasePackage::AnyProvider(plugin) => AnyProvider::package(plugin),
            },
        }
    }

    fn lifecycle_options(&self, parameter: &Parameter) -> LifecycleOptions {
        lifecycle_options(self.bridge.plugin(), parameter)
    }
}

/// Reads the lifecycle options from a package parameter, which is assumed to be valid.
pub(crate) fn lifecycle_options(plugin: &PluginIdentity, parameter: &Parameter) -> LifecycleOptions {
    match parameter {
        Parameter::None => LifecycleOptions::default(),
        Parameter::Arguments(words) => bridged::flags_from_args(plugin, words).into(),
        Parameter::Value { value, .. } if ScriptParameter::is_one(value) => {
            ScriptParameter::read(value).map(|stored| stored.denobridge.lifecycle.into()).unwrap_or_default()
        }
        Parameter::Value { value, .. } => bridged::options_from_parameter(plugin, value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use denobridge_script_provider::generic::{GenericOptions, provider};

    #[test]
    fn warns_about_paths_typed_in_subfolder() {
        let project = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(project.path().join("packages/store")).unwrap();
        std::fs::write(project.path().join("Pulumi.yaml"), "").unwrap();

        for (dir, word, warns) in [
            ("packages", "./store", true),
            ("packages", "--docs=store", true),
            ("packages", "hashicorp/random", false),
            ("", "./packages/store", false),
        ] {
            let warning = subfolder_path_warning(&[word.to_owned()], &project.path().join(dir));
            assert_eq!(warning.is_some(), warns, "{word}");
        }
    }

    #[tokio::test]
    async fn schema_includes_plugin_download_url() {
        for url in [None, Some("github://api.github.com/owner/repository")] {
            let provider = provider(GenericOptions::default()).unwrap();
            let source = generic_plugin(VERSION, url).source(provider);
            let served = source.package(&Call::new()).await.unwrap();
            assert_eq!(served.package.schema.to_value()["pluginDownloadURL"].as_str(), url);
        }
    }
}
