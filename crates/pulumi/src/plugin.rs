//! Serves a single provider as a Pulumi plugin.

use std::convert::Infallible;
use std::fmt::Display;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::GetProviderSchemaRequest;
use denobridge_core::{Call, Provider};
use denobridge_sdk_gen::{PackageOptions, Refinements, SdkNames, generate};

use crate::conventions::Conventions;
use crate::errors::PackageError;
use crate::invocation::Invocation;
use crate::options::LifecycleOptions;
use crate::package::{FormerType, PackageSource, Parameter, ServedPackage};
use crate::server::{ServeError, serve_packages};
use crate::service::options::Options;

/// Defines the plugin `pulumi-resource-NAME` and a package of the same name. The version is MAJOR.MINOR.PATCH.
///
/// ```no_run
/// # async fn example(provider: std::sync::Arc<dyn denobridge_core::Provider>) -> Result<(), denobridge_pulumi::ServeError> {
/// denobridge_pulumi::plugin("tiny", env!("CARGO_PKG_VERSION")).serve(provider).await
/// # }
/// ```
///
/// A binary that also serves Terraform can select the protocol with [`started_as_plugin`](crate::started_as_plugin).
#[must_use]
pub fn plugin(name: impl Into<String>, version: impl Into<String>) -> Plugin {
    let package = PackageOptions { name: name.into(), version: version.into(), ..PackageOptions::default() };
    Plugin { package, refinements: Refinements::default(), uses_guarantees: true, takes_over: Vec::new() }
}

/// A plugin that serves one package; see [`plugin()`].
#[derive(Clone, Debug)]
pub struct Plugin {
    package: PackageOptions,
    refinements: Refinements,
    uses_guarantees: bool,
    takes_over: Vec<FormerType>,
}

impl Plugin {
    /// Sets package metadata, such as the description, publisher and component names.
    ///
    /// ```
    /// let plugin = denobridge_pulumi::plugin("tiny", "1.0.0").describe(|package| {
    ///     package.description = Some("Small things.".to_owned());
    ///     package.license = Some("MIT".to_owned());
    /// });
    /// ```
    #[must_use]
    pub fn describe(mut self, change: impl FnOnce(&mut PackageOptions)) -> Self {
        change(&mut self.package);
        self
    }

    /// Names the generated SDK packages.
    #[must_use]
    pub fn sdk_names(mut self, names: SdkNames) -> Self {
        self.refinements.sdk_names = names;
        self
    }

    /// Declares every computed output as always present, for a provider that does not report which ones are.
    #[must_use]
    pub fn without_guarantees(self) -> Self {
        Self { uses_guarantees: false, ..self }
    }

    /// Declares resource types in other packages that can be moved to this package.
    #[must_use]
    pub fn takes_over(self, takes_over: Vec<FormerType>) -> Self {
        Self { takes_over, ..self }
    }

    /// Serves `provider` until the Pulumi engine stops the plugin. Call this from `main`.
    ///
    /// The engine starts one process per provider resource. If it attaches to a manually started process, all instances
    /// share `provider` and the last configuration wins. Use [`serve_each`](Self::serve_each) to isolate them.
    ///
    /// Handles `--version` and `--help`. Without arguments, waits for an engine to attach. Do not write to stdout
    /// before this call. Requires a Tokio runtime.
    ///
    /// # Errors
    /// The arguments are invalid, or no port is available.
    pub async fn serve(self, provider: Arc<dyn Provider>) -> Result<(), ServeError> {
        self.serve_each(move || Ok::<_, Infallible>(Arc::clone(&provider))).await
    }

    /// Like [`serve`](Self::serve), but creates a provider for each instance. If that fails, the request that needed
    /// the provider returns the error.
    ///
    /// # Errors
    /// See [`serve`](Self::serve).
    pub async fn serve_each<E: Display>(
        self,
        provider: impl Fn() -> Result<Arc<dyn Provider>, E> + Send + Sync + 'static,
    ) -> Result<(), ServeError> {
        let arguments: Vec<String> =
            std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned()).collect();
        let name = self.package.name.clone();
        let version = self.package.version.clone();

        match Invocation::of(&name, &version, &arguments) {
            Invocation::Show(text) => {
                print!("{text}");
                Ok(())
            }
            Invocation::Refuse(text) => Err(ServeError::Usage(text)),
            Invocation::Serve { engine_address } => {
                let options = Options::new(name, version, engine_address);
                serve_packages(options, Arc::new(self.source_of_each(provider))).await?;
                Ok(())
            }
        }
    }

    /// Returns the package of `provider`, for [`serve_packages`] and [`PulumiServer`](crate::PulumiServer).
    #[must_use]
    pub fn source(self, provider: Arc<dyn Provider>) -> StaticPackage {
        self.source_of_each(move || Ok::<_, Infallible>(Arc::clone(&provider)))
    }

    /// Returns a package source that calls `provider` once for each provider instance.
    #[must_use]
    pub fn source_of_each<E: Display>(
        self,
        provider: impl Fn() -> Result<Arc<dyn Provider>, E> + Send + Sync + 'static,
    ) -> StaticPackage {
        let provider = move || provider().map_err(|error| error.to_string());
        StaticPackage {
            options: self.package,
            refinements: self.refinements,
            uses_guarantees: self.uses_guarantees,
            takes_over: self.takes_over,
            provider: Box::new(provider),
        }
    }
}

/// The one package of a plugin that takes no parameters.
pub struct StaticPackage {
    options: PackageOptions,
    refinements: Refinements,
    uses_guarantees: bool,
    takes_over: Vec<FormerType>,
    provider: Box<dyn Fn() -> Result<Arc<dyn Provider>, String> + Send + Sync>,
}

impl StaticPackage {
    /// Generates the package from the provider's schema.
    ///
    /// # Errors
    /// The schema cannot be loaded or converted.
    pub async fn package(&self, call: &Call) -> Result<ServedPackage, PackageError> {
        let name = &self.options.name;
        let unavailable = |reason: &dyn Display| {
            PackageError::Unavailable(format!("failed to generate the schema for package {name}: {reason}"))
        };

        let provider = (self.provider)().map_err(|error| unavailable(&error))?;
        let response = provider
            .get_provider_schema(call, GetProviderSchemaRequest {})
            .await
            .map_err(|error| unavailable(&error))?;
        if let Some(error) = response.diagnostics.errors().next() {
            return Err(unavailable(&format!("{}: {}", error.summary, error.detail)));
        }

        let mut refinements = self.refinements.clone();
        refinements.guarantees = self.uses_guarantees.then(|| provider.value_guarantees());

        let package = generate(&response.schema, &self.options, &refinements).map_err(|error| unavailable(&error))?;
        Ok(ServedPackage {
            provider,
            package,
            name: name.clone(),
            version: self.options.version.clone(),
            conventions: Conventions::Own,
            takes_over: self.takes_over.clone(),
        })
    }
}

#[async_trait]
impl PackageSource for StaticPackage {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        let PackageOptions { name, version, .. } = &self.options;
        match parameter {
            Parameter::None => self.package(call).await,
            Parameter::Arguments(arguments) => {
                let message = format!(
                    "plugin {name} {version} does not accept parameters, but received `{}`",
                    denobridge_core::url::redact_urls(&arguments.join(" "))
                );
                Err(PackageError::InvalidParameter(
                    Hinted::new(message).or_hint("add the package without parameters").to_string(),
                ))
            }
            Parameter::Value { name: package, .. } => {
                let message = format!(
                    "package {package} requires a parameterized plugin, but {name} {version} does not accept \
                     parameters"
                );
                let hint = "install the plugin version that the package specifies";
                Err(PackageError::InvalidParameter(Hinted::new(message).or_hint(hint).to_string()))
            }
        }
    }

    /// Returns the options of a Rust provider. The sources of script packages have their own.
    fn lifecycle_options(&self, _parameter: &Parameter) -> LifecycleOptions {
        LifecycleOptions { rereads_failed_updates: true, ..LifecycleOptions::default() }
    }
}
