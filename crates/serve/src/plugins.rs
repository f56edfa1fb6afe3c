//! Runs denobridge as a Terraform or Pulumi plugin.

mod preview_names;
mod preview_states;
mod pulumi_support;
mod records;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use denobridge_bridge::Bridge;
use denobridge_core::Provider;
use denobridge_core::hinted::HintLine;
use denobridge_framework::BuildError;
use denobridge_integrations::protocol::{HostKind, ShutdownReason};
use denobridge_integrations::run_state::CommandDir;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_package_support::middleware::{Middleware as _, with_reencoding};
use denobridge_package_support::sidecar::SidecarError;
use denobridge_pulumi::{Invocation, Options, PackageSource, StopReason};
use denobridge_registry::Environment;
use denobridge_script_package::generic_package::generic_resource_type;
use denobridge_script_package::{
    self as script_package, DevPackage, ProviderError, RecordedScripts, Release, ReleaseSource, ScriptPackages,
};
use denobridge_script_provider::generic::{self, GenericOptions, PROVIDER_NAME, Runtime};
use denobridge_terraform::{ServeError, ServeOptions};
use thiserror::Error;

use crate::host_state::ParentState;
use crate::layers::{Layers, LayersError};
use crate::packages::{BasePackage, Packages, VERSION};
use crate::wrapped::{self, WrapError, WrappedProvider};
pub use preview_names::{NamedPackage, to_preview_steps};
pub use pulumi_support::RecordedPackages;

pub(crate) use denobridge_package_support::identity::TERRAFORM_ADDRESS;
pub(crate) use records::PackageRecord;
use records::RecordingSource;

/// The names of Pulumi's Go plugin for Terraform providers, which denobridge can replace.
pub const GO_PLUGIN_NAMES: [&str; 2] = denobridge_core::well_known::GO_PLUGIN_NAMES;

/// The shutdown timeout after the Pulumi engine dies. It is short because results can no longer be reported.
const ORPHAN_TIMEOUT: Duration = Duration::from_millis(300);

/// An error that terminates a plugin.
#[derive(Debug, Error)]
pub enum PluginError {
    /// The provider definition is invalid.
    #[error(transparent)]
    Build(#[from] BuildError),
    /// The Terraform protocol server failed.
    #[error(transparent)]
    Terraform(#[from] ServeError),
    /// The Pulumi protocol server failed.
    #[error(transparent)]
    Pulumi(#[from] denobridge_pulumi::ServeError),
    /// A layer could not be set up.
    #[error(transparent)]
    Layers(#[from] LayersError),
    /// The sidecar file is unreadable or invalid.
    #[error(transparent)]
    Sidecar(#[from] SidecarError),
    /// The proxy for a wrapped provider failed.
    #[error(transparent)]
    Wrapped(#[from] WrapError),
    /// The released scripts do not define a valid provider.
    #[error(transparent)]
    Typed(#[from] ProviderError),
    /// The executable has an unknown plugin name.
    #[error(
        "unknown plugin name pulumi-resource-{0}; expected one of: {PROVIDER_NAME}, {others}\n{hint}",
        others = GO_PLUGIN_NAMES.join(", "),
        hint = HintLine(format_args!(
            "a plugin built with `denobridge build` requires {} next to its executable",
            Release::file_name(_0)
        ))
    )]
    UnknownPlugin(String),
}

/// Creates the generic provider.
///
/// # Errors
/// Fails only on a bug in denobridge, because the provider's components are fixed.
pub fn embedded(runtime: Runtime) -> Result<Arc<dyn Provider>, BuildError> {
    generic::provider(GenericOptions { runtime, deno: None }).map(with_reencoding)
}

/// Returns the layered provider and its address: a live package, a release, or the generic provider.
async fn terraform_provider(runtime: Runtime, layers: &Layers) -> Result<(Arc<dyn Provider>, String), PluginError> {
    if let Some(live) = DevPackage::for_current_process()? {
        let provider = with_reencoding(live.provider(runtime, layers).await);
        return Ok((layers.around(provider, &live.address), live.address));
    }

    if let Some(release) = Release::of_process()? {
        record_release(&release, layers);
        let provider = with_reencoding(release.terraform_provider(runtime)?);
        return Ok((layers.around(provider, &release.address), release.address));
    }

    let provider = layers.around_embedded(embedded(runtime)?, TERRAFORM_ADDRESS);
    Ok((provider, TERRAFORM_ADDRESS.to_owned()))
}

/// Records the release, if recording is enabled.
fn record_release(release: &Release, layers: &Layers) {
    if let Some(recorder) = layers.recorder() {
        RecordedScripts::from(release).note(recorder);
    }
}

fn release_provider(release: &Release, runtime: Runtime) -> Result<Arc<dyn Provider>, ProviderError> {
    script_package::provider(&release.package, GenericOptions { runtime, deno: None }).map(with_reencoding)
}

/// Creates the runtime for a host's scripts. Only a host stores the objects that it adopts, so `try` and `check` never do.
fn plugin_runtime(host: HostKind) -> Runtime {
    let adopted_types = std::env::var(generic::ADOPT_VARIABLE).unwrap_or_default();

    Runtime::default()
        .with_stripping_host(host == HostKind::Terraform)
        .with_host_state(Arc::new(ParentState(host)))
        .with_adopted_types(&adopted_types)
}

/// Serves the provider to the parent Terraform process until it requests shutdown.
///
/// # Errors
/// Fails if the handshake environment is invalid or the server cannot listen.
pub(crate) async fn serve_terraform() -> Result<(), PluginError> {
    if let Some(wrapped) = WrappedProvider::of_process()? {
        return Ok(wrapped::serve(wrapped).await?);
    }

    let runtime = plugin_runtime(HostKind::Terraform);
    let layers = Layers::of_process(HostKind::Terraform, None)?;
    let (provider, address) = terraform_provider(runtime.clone(), &layers).await?;

    let shutdown_layers = layers.clone();
    let options = ServeOptions::new(address).with_farewell(Arc::new(move || {
        let layers = shutdown_layers.clone();
        Box::pin(async move { layers.end(ShutdownReason::Complete).await })
    }));
    let result = denobridge_terraform::serve(provider, options).await;

    // After an orderly shutdown, the callback above has already ended the layers, and this call does nothing.
    layers.end(ShutdownReason::Interrupted).await;
    runtime.shutdown().await;
    Ok(result?)
}

/// Serves the provider in debug mode until interrupted. `source` overrides the address that projects require.
///
/// # Errors
/// Fails if the server cannot listen.
pub async fn serve_terraform_debug(source: Option<String>) -> Result<(), PluginError> {
    let runtime = plugin_runtime(HostKind::Terraform);
    let layers = Layers::of_process(HostKind::Terraform, None)?;
    let (provider, address) = terraform_provider(runtime.clone(), &layers).await?;

    let options = ServeOptions::new(source.unwrap_or(address));
    let served = denobridge_terraform::serve_debug(provider, options).await;

    layers.end(ShutdownReason::Complete).await;
    runtime.shutdown().await;
    Ok(served?)
}

/// Serves the plugin `name` to the Pulumi engine until shutdown. `arguments` excludes the program name.
///
/// # Errors
/// Fails if the plugin name is unknown or the server cannot listen.
pub(crate) async fn serve_pulumi(name: String, arguments: Vec<String>) -> Result<(), PluginError> {
    // A plugin that is not built in must be a packaged release of scripts, which has its own version.
    let is_builtin = name == PROVIDER_NAME || GO_PLUGIN_NAMES.contains(&name.as_str());
    let release = if is_builtin { None } else { Release::of_process()? };
    let version = match &release {
        Some(release) => release.package.version.clone(),
        None if is_builtin => plugin_version(&name),
        None => return Err(PluginError::UnknownPlugin(name)),
    };
    let plugin = PluginIdentity { version, name };

    let engine_address = match Invocation::of(&plugin.name, &plugin.version, &arguments) {
        Invocation::Serve { engine_address } => engine_address,
        Invocation::Show(text) => {
            print!("{text}");
            return Ok(());
        }
        Invocation::Refuse(text) => return Err(denobridge_pulumi::ServeError::Usage(text).into()),
    };

    let layers = Layers::of_process(HostKind::Pulumi, Some(&plugin))?;
    let mut options = Options::new(&plugin.name, &plugin.version, engine_address);
    options.recorder = layers.recorder().cloned();

    let source = PluginPackages::new(plugin.clone(), release.clone(), &Environment::of_process(), &layers)?;
    let mut packages = Arc::clone(&source.packages);

    // Under `denobridge run`, register each package so that the command can map previews to Terraform names.
    if let Some(dir) = CommandDir::from_env() {
        packages = Arc::new(RecordingSource { inner: packages, dir, plugin, release, layers: layers.clone() });
    }

    let shutdown = async {
        // Integrations shut down before the providers that they observe.
        layers.end(ShutdownReason::Complete).await;
        source.shutdown().await;
    };
    serve_source(options, packages, shutdown).await
}

/// The packages of a Pulumi plugin, and the processes that they start.
pub(crate) struct PluginPackages {
    pub packages: Arc<dyn PackageSource>,
    runtime: Runtime,
    bridge: Option<Arc<Bridge>>,
}

impl PluginPackages {
    pub(crate) fn new(
        plugin: PluginIdentity,
        release: Option<Release>,
        environment: &Environment,
        layers: &Layers,
    ) -> Result<Self, PluginError> {
        match release {
            Some(release) => Self::from_release(release, layers),
            None => Ok(Self::parameterized(plugin, environment, layers)),
        }
    }

    /// Creates the source for bridged providers.
    ///
    /// Under the name `denobridge`, it also serves scripts and script packages.
    fn parameterized(plugin: PluginIdentity, environment: &Environment, layers: &Layers) -> Self {
        let runtime = plugin_runtime(HostKind::Pulumi);

        let (base, scripts) = if plugin.name == PROVIDER_NAME {
            let scripts =
                ScriptPackages::new(plugin.clone(), environment.clone(), runtime.clone()).within(layers.clone());

            let runtime = runtime.clone();
            let layers = layers.clone();
            let base = BasePackage::generic_at_version(&plugin.version, move || {
                let provider = embedded(runtime.clone())?;
                Ok::<_, BuildError>(layers.around_embedded(provider, TERRAFORM_ADDRESS))
            });
            (base, Some(scripts))
        } else {
            (BasePackage::AnyProvider(plugin.clone()), None)
        };

        let bridge = Arc::new(Bridge::new(plugin, environment.clone()).within(layers.clone()));
        let packages = Arc::new(Packages::new(base, Arc::clone(&bridge), scripts));
        Self { packages, runtime, bridge: Some(bridge) }
    }

    /// Creates the source for a package built by `denobridge build`.
    fn from_release(release: Release, layers: &Layers) -> Result<Self, PluginError> {
        let runtime = plugin_runtime(HostKind::Pulumi);
        let options = release.package_options()?;
        record_release(&release, layers);

        let package = denobridge_pulumi::plugin(&release.package.name, &release.package.version)
            .describe(|package| *package = options)
            .takes_over(generic_resource_type().into_iter().collect());

        let release = Arc::new(release);
        let plugin = package.source_of_each({
            let layers = layers.clone();
            let release = Arc::clone(&release);
            let runtime = runtime.clone();
            move || {
                let provider = release_provider(&release, runtime.clone())?;
                Ok::<_, ProviderError>(layers.around(provider, &release.address))
            }
        });

        Ok(Self { packages: Arc::new(ReleaseSource { release, plugin }), runtime, bridge: None })
    }

    pub(crate) async fn shutdown(&self) {
        let bridges = futures::future::join_all(self.bridge.iter().map(|bridge| bridge.shutdown()));
        futures::future::join(self.runtime.shutdown(), bridges).await;
    }
}

/// Serves `source`, then runs `shutdown`.
async fn serve_source(
    options: Options,
    source: Arc<dyn PackageSource>,
    shutdown: impl Future<Output = ()>,
) -> Result<(), PluginError> {
    match denobridge_pulumi::serve_packages(options, source).await {
        // Remaining scripts and providers are killed when this process exits.
        Ok(StopReason::EngineDied) => {
            let _ = tokio::time::timeout(ORPHAN_TIMEOUT, shutdown).await;
            Ok(())
        }
        served => {
            shutdown.await;
            served.map(drop).map_err(PluginError::from)
        }
    }
}

/// Returns the plugin version to report: the version in the installation folder's name, or else denobridge's own.
///
/// Projects pin the version of the folder. Reporting another one would change their SDKs and stacks, and break them for
/// team members who have not upgraded. The invoked path comes first, because the executable may be a link.
fn plugin_version(name: &str) -> String {
    let invoked_path = std::env::args_os().next().map(PathBuf::from);
    let executable_path = std::env::current_exe().ok();

    invoked_path
        .into_iter()
        .chain(executable_path)
        .find_map(|program| installed_version(name, &program))
        .unwrap_or_else(|| VERSION.to_owned())
}

/// Returns the version in `…/resource-NAME-vVERSION/pulumi-resource-NAME`.
fn installed_version(name: &str, program: &Path) -> Option<String> {
    let dir = program.parent()?.file_name()?.to_str()?;
    let version = dir.strip_prefix("resource-")?.strip_prefix(name)?.strip_prefix("-v")?;
    semver::Version::parse(version).ok().map(|version| version.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_version_from_install_dir() {
        let version = |path: &str| installed_version("terraform-provider", Path::new(path));
        let installed =
            "/home/ada/.pulumi/plugins/resource-terraform-provider-v0.9.1/pulumi-resource-terraform-provider";
        assert_eq!(version(installed).as_deref(), Some("0.9.1"));
        for other in [
            "/usr/bin/pulumi-resource-terraform-provider",
            "/plugins/resource-terraform-provider-v1/pulumi-resource-terraform-provider",
            "/plugins/resource-terraform-bridge-v0.9.1/pulumi-resource-terraform-provider",
            "pulumi-resource-terraform-provider",
        ] {
            assert_eq!(version(other), None, "{other}");
        }
    }
}
