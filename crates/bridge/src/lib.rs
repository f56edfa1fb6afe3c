//! Serves any Terraform provider as a parameterized Pulumi package.
//!
//! This crate is internal: its API can change in any release.
//!
//! ```text
//! command-line parameters ─► arguments ┐
//!                                      ├─► PackageRequest ─► resolve ─► start ─► package
//! bytes stored in an SDK ──► parameter ┘
//! ```
//!
//! The arguments, the stored parameter and the generated names match Pulumi's `terraform-provider` plugin, so SDKs and
//! stacks work with either plugin. The Go plugin ignores the fields that denobridge adds.

mod any_provider;
mod arguments;
pub mod cache;
mod docs;
mod filter_warnings;
mod log;
mod parameter;
mod reattach;
mod recorded_package;
mod resolve;
mod start;

use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::schema_of;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_package_support::lifecycle_flags::LifecycleFlags;
use denobridge_package_support::middleware::{Middleware, NoMiddleware};
use denobridge_process::children::Watcher;
use denobridge_pulumi::{LifecycleOptions, PackageError, ReplacementOrder, SdkContext, ServedPackage};
use denobridge_registry::{Environment, PackageHash, Platform};
use denobridge_script_provider::generic::PROVIDER_NAME;
use denobridge_sdk_gen::{ProviderDocs, Repairs, SdkLanguage, needs_identifier_repair};
use denobridge_terraform::ExternalProvider;
use futures::future::join_all;
use parking_lot::Mutex;

use self::docs::DocsRequest;

pub use any_provider::AnyProvider;
pub use arguments::command as parameters_command;
pub use arguments::{AddRequest, ProviderRequest};
pub use recorded_package::RecordedPackage;
pub use start::{WatchedSpawner, start_timeout};

/// The number of components above which `--modules` is suggested.
const LARGE_PACKAGE_THRESHOLD: usize = 500;

/// The provider and package options that a parameter requests.
#[derive(Clone, Debug, PartialEq, Eq)]
struct PackageRequest {
    provider: ProviderSpec,
    view: PackageSettings,
}

/// The parts of a request that an SDK does not store.
#[derive(Default)]
struct AddOptions {
    /// The hint to show if no provider is found.
    lookup_hint: Option<String>,
    docs: Option<DocsRequest>,
}

/// The source of a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
enum ProviderSpec {
    /// A provider from a registry or mirror.
    Remote {
        /// The address as the user wrote it.
        address: String,
        /// The version constraint. Empty allows any version.
        versions: String,
        /// The recorded package checksums.
        hashes: Vec<PackageHash>,
        /// The platforms that the checksums cover, if the SDK lists them.
        platforms: Vec<Platform>,
    },
    /// A local executable.
    Local {
        /// The path as the user wrote it.
        path: String,
    },
}

/// The reason for starting a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StartReason {
    /// Generate an SDK, which needs checksums to record and a schema from the provider itself.
    Add,
    /// Serve an existing SDK.
    Run,
}

/// Options that filter and adjust the generated package.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct PackageSettings {
    /// Terraform names to include. Empty includes everything.
    includes: Vec<String>,
    /// Terraform names to exclude.
    excludes: Vec<String>,
    /// Overrides the package name.
    package: Option<String>,
    /// Whether the SDK has a module for each service.
    modules: bool,
    /// The enabled fixes for the Go plugin's schema mapping.
    repairs: Repairs,
    /// The language whose restrictions the property names follow.
    language: Option<SdkLanguage>,
    lifecycle: LifecycleFlags,
}

fn suggest_modules(call: &Call, plugin: &str, served: &ServedPackage) {
    let count = served.package.names.tokens().count();
    if count <= LARGE_PACKAGE_THRESHOLD {
        return;
    }

    let name = &served.name;
    let message = format!("the package {name} has {count} components, so its SDK is slow to generate and to load");
    let hint = "add it with --modules, or select components with --include";
    let notice = Hinted::new(message).or_hint(hint);
    call.log(denobridge_core::call::LogLevel::Info, plugin, &notice.to_string());
}

fn with_hint(mut error: PackageError, hint: Option<String>) -> PackageError {
    let (PackageError::InvalidParameter(message) | PackageError::Unavailable(message)) = &mut error;
    *message = Hinted::new(message.as_str()).or_optional_hint(hint).to_string();
    error
}

/// Reads the lifecycle options from an SDK's parameter.
///
/// Under the plugin name `denobridge`, an SDK without a replacement order keeps Terraform's order, which was the
/// default when that SDK was generated.
pub fn options_from_parameter(plugin: &PluginIdentity, parameter: &[u8]) -> LifecycleOptions {
    let flags = parameter::decode(parameter).map(|request| request.view.lifecycle).unwrap_or_default();

    let mut options = LifecycleOptions::from(flags);
    options.fallback_order = (plugin.name == PROVIDER_NAME).then_some(ReplacementOrder::Terraform);
    options
}

/// Reads the lifecycle flags from the parameters of `pulumi package add`.
pub fn flags_from_args(plugin: &PluginIdentity, words: &[String]) -> LifecycleFlags {
    let takes_scripts = plugin.name == PROVIDER_NAME;
    arguments::parse(&plugin.name, takes_scripts, words, &Environment::of_process())
        .map(|request| request.lifecycle())
        .unwrap_or_default()
}

async fn shutdown_all(providers: &[Arc<ExternalProvider>]) {
    join_all(providers.iter().map(|provider| provider.shutdown())).await;
}

/// Creates Pulumi packages from Terraform providers and owns the provider processes.
pub struct Bridge {
    plugin: PluginIdentity,
    environment: Environment,
    watcher: Arc<Watcher>,
    running: Mutex<Vec<Arc<ExternalProvider>>>,
    layers: Box<dyn Middleware>,
}

impl Bridge {
    /// Creates a bridge that resolves providers in `environment`.
    #[must_use]
    pub fn new(plugin: PluginIdentity, environment: Environment) -> Self {
        Self {
            plugin,
            environment,
            watcher: Watcher::shared(),
            running: Mutex::default(),
            layers: Box::new(NoMiddleware),
        }
    }

    /// Wraps every provider in `layers`.
    #[must_use]
    pub fn within(self, layers: impl Middleware + 'static) -> Self {
        Self { layers: Box::new(layers), ..self }
    }

    /// Parses the parameters of `pulumi package add`.
    ///
    /// # Errors
    /// Fails if the parameters are invalid.
    pub fn parse_request(&self, takes_scripts: bool, words: &[String]) -> Result<AddRequest, PackageError> {
        arguments::parse(&self.plugin.name, takes_scripts, words, &self.environment)
    }

    pub fn plugin(&self) -> &PluginIdentity {
        &self.plugin
    }

    /// Creates a package from parsed command-line parameters.
    ///
    /// # Errors
    /// Fails if the provider is unavailable.
    pub async fn package_from_arguments(
        &self,
        call: &Call,
        request: ProviderRequest,
    ) -> Result<ServedPackage, PackageError> {
        if let Some(notice) = request.notice {
            call.log(denobridge_core::call::LogLevel::Warn, &self.plugin.name, &notice);
        }

        let extras = AddOptions { lookup_hint: request.lookup_hint, docs: request.docs };
        self.load_package(call, request.package, None, extras).await
    }

    /// Recreates the package `name` from the parameter stored in its SDK.
    ///
    /// # Errors
    /// Fails if the parameter is invalid or the provider is unavailable.
    pub async fn by_parameter(&self, call: &Call, name: &str, parameter: &[u8]) -> Result<ServedPackage, PackageError> {
        let request = parameter::decode(parameter).map_err(|reason| {
            let message = format!("invalid parameter in the SDK of the package {name}: {reason}");
            let hint = format!("regenerate the SDK with `pulumi package add {} -- …`", self.plugin.name);
            PackageError::InvalidParameter(Hinted::new(message).or_hint(hint).to_string())
        })?;
        self.load_package(call, request, Some(parameter), AddOptions::default()).await
    }

    /// Stops all providers that this bridge started.
    pub async fn shutdown(&self) {
        let running = std::mem::take(&mut *self.running.lock());
        shutdown_all(&running).await;
    }

    /// Resolves and starts a provider, then generates its package. Cancellation leaves no partial installation.
    async fn load_package(
        &self,
        call: &Call,
        request: PackageRequest,
        parameter: Option<&[u8]>,
        extras: AddOptions,
    ) -> Result<ServedPackage, PackageError> {
        let cancelled = call.cancellation().cancelled();
        tokio::select! {
            package = self.build_package(call, request, parameter, extras) => package,
            () = cancelled => Err(PackageError::Unavailable("cancelled while starting the provider".to_owned())),
        }
    }

    async fn build_package(
        &self,
        call: &Call,
        mut request: PackageRequest,
        parameter: Option<&[u8]>,
        extras: AddOptions,
    ) -> Result<ServedPackage, PackageError> {
        // An existing SDK passes its stored parameter. Without one, Pulumi is generating a new SDK.
        let reason = if parameter.is_some() { StartReason::Run } else { StartReason::Add };
        let resolved = resolve::resolve_provider(call, &request.provider, reason, &self.environment)
            .await
            .map_err(|error| with_hint(error, extras.lookup_hint))?;
        if reason == StartReason::Add {
            self.plugin.ensure_distinct_name(request.view.package.as_ref().unwrap_or(&resolved.name))?;
        }
        let docs = self.load_docs(call, extras.docs, &resolved).await?;

        let watcher = Arc::clone(&self.watcher);
        let provider = Arc::new(start::start_provider(call, &resolved, reason, &self.environment, watcher).await?);
        if reason == StartReason::Add {
            // Skipped for an existing SDK, which may resolve to a provider version with fewer components.
            filter_warnings::warn_unknown_names(call, &self.plugin.name, &provider, &request.view).await;
        }
        if let Some(docs) = &docs {
            docs::warn_if_unrelated(call, &self.plugin.name, &provider, docs).await;
        }

        // A new SDK only records the `identifiers` repair if the repair renames something, so that the parameter of an
        // unaffected provider stays the same. Finding out requires decoding every type, so normally both parameters
        // are prepared and `GetSchema` chooses. A recording needs the final parameter now, so it checks right away.
        let mut without_identifiers = None;
        if reason == StartReason::Add && request.view.repairs.has_identifiers() {
            let plain_settings = PackageSettings {
                repairs: request.view.repairs.clone().with_identifiers(false),
                ..request.view.clone()
            };
            request.view.language = SdkContext::from_process().naming_language();

            if self.layers.recorder().is_none() {
                without_identifiers = Some(parameter::encode(&resolved.record, &plain_settings));
            } else if request.view.language.is_none()
                && !self.has_invalid_names(call, &resolved, &provider, &request.view).await
            {
                request.view = plain_settings;
            }
        }

        let parameter = match parameter {
            Some(parameter) => parameter.to_vec(),
            None => parameter::encode(&resolved.record, &request.view),
        };
        let package = RecordedPackage::new(&resolved, &parameter);

        // Record the package's settings, so that a replay can rebuild the package without the provider.
        if let Some(recorder) = self.layers.recorder() {
            package.note(recorder);
            recorded_package::record_default_order(recorder);
        }

        let layered = self.layers.around(Arc::clone(&provider) as _, &resolved.address());
        let served =
            package.create_package(call, &self.plugin, layered, &request.view, without_identifiers, docs).await?;
        if reason == StartReason::Add && !request.view.modules {
            suggest_modules(call, &self.plugin.name, &served);
        }

        self.track_provider(provider);
        Ok(served)
    }

    async fn load_docs(
        &self,
        call: &Call,
        request: Option<DocsRequest>,
        provider: &resolve::ResolvedProvider,
    ) -> Result<Option<Arc<ProviderDocs>>, PackageError> {
        let Some(request) = request else { return Ok(None) };

        match docs::load(&request.source, provider, &self.environment).await.map_err(Hinted::from) {
            Ok(docs) => Ok(Some(Arc::new(docs))),
            Err(error) if request.is_required => Err(PackageError::Unavailable(error.to_string())),
            Err(error) => {
                let warning = error.context("the SDK has only the descriptions in the provider's schema");
                call.log(denobridge_core::call::LogLevel::Warn, &self.plugin.name, &warning.to_string());
                Ok(None)
            }
        }
    }

    /// Returns `true` if the package needs the `identifiers` repair.
    ///
    /// Schema errors are reported when the package is generated.
    async fn has_invalid_names(
        &self,
        call: &Call,
        resolved: &resolve::ResolvedProvider,
        provider: &ExternalProvider,
        view: &PackageSettings,
    ) -> bool {
        let options = RecordedPackage::new(resolved, &[]).bridged_options(&self.plugin, view);
        let Ok(schema) = schema_of(call, provider).await else { return false };
        needs_identifier_repair(&schema, &options).unwrap_or(false)
    }

    /// Tracks a provider for shutdown and stops unused ones: a manually started plugin serves many deployments, and
    /// each starts new providers.
    fn track_provider(&self, provider: Arc<ExternalProvider>) {
        let mut running = self.running.lock();

        // A provider is idle if this list holds the only reference to it.
        let (in_use, idle): (Vec<_>, Vec<_>) =
            std::mem::take(&mut *running).into_iter().partition(|provider| Arc::strong_count(provider) > 1);
        *running = in_use;
        running.push(provider);

        if !idle.is_empty() {
            tokio::spawn(async move { shutdown_all(&idle).await });
        }
    }
}
