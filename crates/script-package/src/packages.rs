//! Serves script packages to Pulumi, from command-line arguments or from the parameter stored in an SDK.
//!
//! ```text
//! arguments ────────► location ─► folder ─► provider ─► package, with its parameter
//! parameter in an SDK ──┘                                 └─► offer: changes since SDK generation
//! ```
//!
//! The SDK fixes the package name and the permissions that were shown when it was generated. Schemas are reloaded on
//! every run, so an edit that leaves the API unchanged needs no new SDK, unless the SDK [carries](super::embedded) them.

mod location;
mod reviewed;
mod sdk_warnings;
mod source;
mod stale_sdk;
mod summary_cache;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;

use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::schema_of;
use denobridge_core::url::redact_urls;
use denobridge_core::{Call, Provider};
use denobridge_deno::imports::library_copy::take_nearest_edit_warning;
use denobridge_hosts::tool::Tool;
use denobridge_process::shell;
use denobridge_pulumi::{Conventions, PackageError, PackageOptions, SdkContext, ServedPackage};
use denobridge_registry::Environment;
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use denobridge_script_provider::package::location::{ScriptsRequest, is_local, local};
use denobridge_script_provider::package::sdk::{self, SdkTarget, package_options};
use denobridge_script_provider::package::{former_names, schema_warnings};
use denobridge_sdk_gen::{BasePlugin, SdkLanguage};

use crate::remote::{PackagePin, RemoteLoader};

use self::source::NewPackage;
use self::summary_cache::SummaryCache;
use super::api_summary::ApiSummary;
use super::embedded::{EmbeddedScripts, differs_from_folder};
use super::folder::{self, LoadOptions, LoadedPackage, Manifest, ScriptIndex, SkippedFiles};
use super::load_error::{ABSENT_HINT, LoadError};
use super::parameter::{ScriptParameter, StoredMetadata};
use super::{Collector, CollectorOptions, RecordedScripts, ScriptPackage, provider};
use crate::generic_package::generic_resource_type;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_package_support::lifecycle_flags::ScriptFlags;
use denobridge_package_support::middleware::{Middleware, NoMiddleware, with_reencoding};

/// The module name in log entries.
const LOG_MODULE: &str = "package";

const RUN_PROGRAM_HINT: &str =
    "Until the next `pulumi up`, pass `--run-program` to `pulumi refresh` and `pulumi destroy` to use the new SDK.";

/// Creates Pulumi packages from scripts.
pub struct ScriptPackages {
    plugin: PluginIdentity,
    environment: Environment,
    runtime: Runtime,
    layers: Box<dyn Middleware>,
}

/// A package loaded from a folder or a URL.
struct PinnedPackage {
    opened: LoadedPackage,
    pin: Option<PackagePin>,
    skipped: SkippedFiles,
}

impl ScriptPackages {
    /// Creates a source that resolves paths in `environment` and runs scripts in `runtime`.
    #[must_use]
    pub fn new(plugin: PluginIdentity, environment: Environment, runtime: Runtime) -> Self {
        Self { plugin, environment, runtime, layers: Box::new(NoMiddleware) }
    }

    /// Wraps every provider in `layers`.
    #[must_use]
    pub fn within(self, layers: impl Middleware + 'static) -> Self {
        Self { layers: Box::new(layers), ..self }
    }

    /// Creates a package from parsed command-line parameters.
    ///
    /// # Errors
    /// Fails if the package is missing or invalid.
    pub async fn by_arguments(
        &self,
        call: &Call,
        request: &ScriptsRequest,
        flags: ScriptFlags,
    ) -> Result<ServedPackage, PackageError> {
        let options =
            LoadOptions { name: request.name.clone(), allow: request.allow.clone(), ..LoadOptions::default() };
        let NewPackage { loaded, location, pin, embedded } =
            until_cancelled(call, self.load_new(call, &request.location, &options, flags.embed))
                .await
                .map_err(|error| PackageError::Unavailable(error.to_string()))?;

        self.plugin.ensure_distinct_name(&loaded.package.name)?;
        for warning in schema_warnings(&loaded.package, Tool::Pulumi) {
            call.log(LogLevel::Warn, LOG_MODULE, &warning);
        }
        if let Some(permissions) = told_permissions(&loaded.package) {
            call.log(LogLevel::Info, LOG_MODULE, &permissions);
        }

        if loaded.package.keeps_declared_names() {
            let name = &loaded.package.name;
            let notice =
                format!("the package {name} lacks `\"edition\": 3`, so dynamic values keep their declared names");
            call.log(LogLevel::Info, LOG_MODULE, &notice);
        }

        let instance = self.instantiate(call, loaded, embedded.is_some()).await?;

        // The SDK stores this metadata in its parameter. Later runs use it to load the scripts and detect a stale SDK.
        let mut metadata = StoredMetadata::new(instance.package.name.clone(), instance.package.version.clone());
        metadata.asks = requested_permissions(&instance.package);
        metadata.allow.clone_from(&request.allow);
        metadata.scripts = ScriptIndex::from_package(&instance.package);
        metadata.target = SdkTarget::from_project(&self.environment);
        instance.describe_api(&mut metadata)?;
        metadata.pin = pin;
        metadata.lifecycle = flags.lifecycle;
        if let Some(scripts) = embedded {
            metadata.embed(scripts);
        }

        let parameter = ScriptParameter { script: location, denobridge: metadata };
        self.record_and_serve(instance, &parameter.write())
    }

    /// Recreates the package `name` from the parameter stored in its SDK.
    ///
    /// # Errors
    /// Fails if the parameter is invalid, or the package is missing or invalid.
    pub async fn by_parameter(&self, call: &Call, name: &str, parameter: &[u8]) -> Result<ServedPackage, PackageError> {
        let ScriptParameter { script, denobridge: metadata } = ScriptParameter::read(parameter).map_err(|reason| {
            let message = format!("invalid parameter in the SDK of the package {name}: {reason}");
            let hint = format!("regenerate the SDK with `pulumi package add {} -- …`", self.plugin.name);
            PackageError::InvalidParameter(Hinted::new(message).or_hint(hint).to_string())
        })?;

        // Do not redact the origin of embedded scripts. It was stored without credentials, and redaction would remove
        // the commit from a Git URL.
        let origin = if metadata.embedded().is_some() { script.clone() } else { redact_urls(&script) };
        let command = self.regenerate_command(&origin, &metadata);

        let mut warnings = Vec::new();
        let loaded = match metadata.embedded() {
            Some(scripts) => self.load_embedded(call, scripts, &script, &metadata.name, &mut warnings).await,
            None => {
                warnings.extend(self.library_edit_warning(&script));
                self.load_referenced(call, &script, &metadata, &command).await
            }
        };
        let PinnedPackage { mut opened, skipped, .. } =
            loaded.map_err(|error| PackageError::Unavailable(error.to_string()))?;

        restrict_permissions(&mut opened.package, &metadata, &command, &mut warnings);
        // Programs and stacks refer to the package by the SDK's version.
        opened.package.version.clone_from(&metadata.version);
        let renamed = former_names::resource_types(&opened.package);
        let instance = self.instantiate(call, opened, metadata.embedded().is_some()).await?;
        let mut served = self.record_and_serve(instance, parameter)?;

        let current_api = ApiSummary::from_schema(&served.package.schema.to_value());
        let summaries = SummaryCache::from_environment();
        for warning in stale_sdk::warnings(&metadata, &current_api, &renamed, &summaries, &skipped, &command) {
            // A broken script also affects a provider that only deletes resources.
            if skipped.is_empty() {
                warnings.push(warning);
            } else {
                call.log(LogLevel::Warn, LOG_MODULE, &warning);
            }
        }

        served.provider = sdk_warnings::defer(served.provider, call, warnings);
        Ok(served)
    }

    /// Returns a warning if the package at `location` is local, and has a copy of the library with ignored edits.
    fn library_edit_warning(&self, location: &str) -> Option<String> {
        let path = local(location, &self.environment).ok().filter(|_| is_local(location))?;
        take_nearest_edit_warning(&path).map(String::from)
    }

    /// Returns the command that regenerates the SDK.
    fn regenerate_command(&self, script: &str, metadata: &StoredMetadata) -> String {
        let allow: String = metadata.allow.iter().map(|entry| format!(" --request {}", shell::quote(entry))).collect();
        let embed = if metadata.embedded().is_some() { " --embed-scripts" } else { "" };
        let flags = allow + embed + &metadata.lifecycle.to_cli_args();

        // Without a version, Pulumi would select the latest plugin, which colleagues may not have.
        let PluginIdentity { name, version } = &self.plugin;
        let script = shell::quote(script);
        format!("`pulumi package add {name}@{version} -- {script} --provider-name {}{flags}`", metadata.name)
    }

    /// Loads the scripts that an SDK refers to. `command` is the command that regenerates the SDK.
    async fn load_referenced(
        &self,
        call: &Call,
        location: &str,
        metadata: &StoredMetadata,
        command: &str,
    ) -> Result<PinnedPackage, Hinted> {
        let options = LoadOptions {
            name: Some(metadata.name.clone()),
            allow: metadata.allow.clone(),
            is_known: true,
            is_stored: false,
        };

        let load = async { Ok(self.load_package(call, location, &options, Some(metadata)).await) };
        let error = match until_cancelled(call, load).await? {
            Ok(package) => return Ok(package),
            Err(error) => error,
        };

        let reason = redact_urls(&error.to_string());
        let message = format!("cannot load the package {} from {}: {reason}", metadata.name, redact_urls(location));
        match error {
            // These errors have their own hint.
            LoadError::Machine(_) | LoadError::Scripts(Hinted { hint: Some(_), .. }) => Err(Hinted::new(message)),
            LoadError::Absent(_) => Err(Hinted::new(message).or_hint(format!("{ABSENT_HINT}\n{RUN_PROGRAM_HINT}"))),
            LoadError::Scripts(_) => {
                let hint = format!(
                    "restore the scripts; existing resources cannot be refreshed or destroyed without them. If they \
                     changed on purpose, regenerate the SDK: {command}\n{RUN_PROGRAM_HINT}"
                );
                Err(Hinted::new(message).or_hint(hint))
            }
        }
    }

    /// Loads the scripts embedded in an SDK, and warns if their source at `origin` has changed since.
    async fn load_embedded(
        &self,
        call: &Call,
        scripts: &EmbeddedScripts,
        origin: &str,
        name: &str,
        warnings: &mut Vec<String>,
    ) -> Result<PinnedPackage, Hinted> {
        let opened = source::unpack(scripts, name)?;

        if is_local(origin)
            && let Ok(path) = local(origin, &self.environment)
            && differs_from_folder(call, &opened, &path).await
        {
            let message = format!("the package {name} runs embedded scripts, which differ from those in {origin}");
            let hint = format!("if the SDK was generated from {origin}, regenerate it. {RUN_PROGRAM_HINT}");
            warnings.push(Hinted::new(message).or_hint(hint).to_string());
        }
        Ok(PinnedPackage { opened, pin: None, skipped: SkippedFiles::new() })
    }

    /// Loads a folder or a URL. For an existing SDK (`metadata`), broken local files are skipped.
    async fn load_package(
        &self,
        call: &Call,
        location: &str,
        load_options: &LoadOptions,
        metadata: Option<&StoredMetadata>,
    ) -> Result<PinnedPackage, LoadError> {
        let options = CollectorOptions::from_environment().map_err(LoadError::machine)?;
        let collector = Collector::new(options.clone());

        if is_local(location) {
            let path = local(location, &self.environment);

            // A new SDK has no metadata yet, and requires every script to load.
            let Some(metadata) = metadata else {
                let opened = folder::open(call, &path.map_err(LoadError::scripts)?, load_options, &collector).await?;
                return Ok(PinnedPackage { opened, pin: None, skipped: SkippedFiles::new() });
            };

            let moved = |reason| LoadError::Absent(Hinted::new(format!("the package was moved or deleted: {reason}")));
            let path = path.map_err(moved)?;
            LoadError::ensure_present(&path)?;

            let scripts = metadata.known_scripts();
            let (opened, skipped) =
                folder::open_lenient(call, &path, load_options, &options, &scripts, Tool::Pulumi).await?;
            return Ok(PinnedPackage { opened, pin: None, skipped });
        }

        // A remote package is pinned when it is added, and an existing SDK loads it with that stored pin.
        let cache = options
            .cache
            .as_deref()
            .ok_or_else(|| LoadError::machine("failed to determine the cache folder: HOME is not set"))?;
        let remote = RemoteLoader { collector: &collector, deno: &options.deno, cache };

        let stored_pin = metadata.and_then(|metadata| metadata.pin.as_ref());
        let (opened, pin) = remote
            .open(call, location, load_options, stored_pin)
            .await
            .map_err(|error| LoadError::of_remote(error, cache))?;
        Ok(PinnedPackage { opened, pin: Some(pin), skipped: SkippedFiles::new() })
    }

    /// Creates the package's provider and fetches its schema.
    async fn instantiate(
        &self,
        call: &Call,
        opened: LoadedPackage,
        is_embedded: bool,
    ) -> Result<PackageInstance, PackageError> {
        let options = GenericOptions { runtime: self.runtime.clone().with_embedded_scripts(is_embedded), deno: None };
        let provider = provider(&opened.package, options).map_err(|error| generation_error(&opened.package, &error))?;
        let provider = self.layers.around(with_reencoding(provider), &opened.package.name);

        PackageInstance::from_provider(call, self.plugin.clone(), provider, opened.package, opened.manifest).await
    }

    /// Records and serves the package, with `parameter` embedded in its schema.
    fn record_and_serve(&self, instance: PackageInstance, parameter: &[u8]) -> Result<ServedPackage, PackageError> {
        if let Some(recorder) = self.layers.recorder() {
            RecordedScripts::new(instance.package.clone(), instance.manifest.clone(), parameter).note(recorder);
        }

        instance.into_served(Some(parameter))
    }
}

/// Stops loading if the call is cancelled, and redacts the credentials in errors.
async fn until_cancelled<T>(call: &Call, load: impl Future<Output = Result<T, Hinted>>) -> Result<T, Hinted> {
    tokio::select! {
        loaded = load => loaded.map_err(|error| error.redact(redact_urls)),
        () = call.cancellation().cancelled() => Err(Hinted::new("cancelled while loading the scripts")),
    }
}

fn generation_error(package: &ScriptPackage, reason: &dyn Display) -> PackageError {
    PackageError::Unavailable(format!("failed to generate the Pulumi package {}: {reason}", package.name))
}

/// A package with its provider and schema.
pub(super) struct PackageInstance {
    plugin: PluginIdentity,
    provider: Arc<dyn Provider>,
    schema: Arc<denobridge_core::schema::ProviderSchema>,
    pub options: PackageOptions,
    package: ScriptPackage,
    manifest: Manifest,
}

impl PackageInstance {
    /// Fetches the schema from `provider`, which may be a replay provider.
    pub(super) async fn from_provider(
        call: &Call,
        plugin: PluginIdentity,
        provider: Arc<dyn Provider>,
        package: ScriptPackage,
        manifest: Manifest,
    ) -> Result<Self, PackageError> {
        let schema = schema_of(call, &*provider).await.map_err(|reason| generation_error(&package, &reason))?;
        let options = package_options(&package, &manifest).map_err(|error| generation_error(&package, &error))?;
        Ok(Self { plugin, provider, schema, options, package, manifest })
    }

    fn generate(
        &self,
        options: &PackageOptions,
        target: SdkTarget,
        language: Option<SdkLanguage>,
    ) -> Result<denobridge_sdk_gen::Package, PackageError> {
        sdk::generate(&self.package, &self.schema, options, target, language)
            .map_err(|error| generation_error(&self.package, &error))
    }

    /// Stores a summary of the API in `metadata`. The SDK's language is also stored if it causes any property to be
    /// renamed.
    fn describe_api(&self, metadata: &mut StoredMetadata) -> Result<(), PackageError> {
        let language = SdkContext::from_process().naming_language();
        let package = self.generate(&self.options, metadata.target, language)?;

        if language.is_some() && package.names != self.generate(&self.options, metadata.target, None)?.names {
            metadata.language = language;
        }

        let api = ApiSummary::from_schema(&package.schema.to_value());
        SummaryCache::from_environment().store(&api);
        metadata.set_api(&api);
        Ok(())
    }

    /// Generates the package. A standalone plugin has no `parameter`.
    pub(super) fn into_served(self, parameter: Option<&[u8]>) -> Result<ServedPackage, PackageError> {
        let PluginIdentity { name, version } = self.plugin.clone();
        let parameterization = parameter.map(|bytes| BasePlugin { name, version, parameter: bytes.to_vec() });
        let mut options = PackageOptions { parameterization, ..self.options.clone() };

        // Users of a parameterized package download the base plugin, so its URL applies.
        if parameter.is_some() {
            options.plugin_download_url = self.plugin.download_url();
        }

        // Generate for the same languages as the existing SDK. A standalone plugin must support all of them.
        let stored = parameter.and_then(|bytes| ScriptParameter::read(bytes).ok());
        let language = stored.as_ref().and_then(|stored| stored.denobridge.language);
        let target = stored.map_or(SdkTarget::Portable, |stored| stored.denobridge.target);
        let package = self.generate(&options, target, language)?;

        Ok(ServedPackage {
            provider: self.provider,
            package,
            name: self.package.name,
            version: self.package.version,
            conventions: Conventions::Own,
            takes_over: generic_resource_type().into_iter().collect(),
        })
    }
}

fn requested_permissions(package: &ScriptPackage) -> BTreeMap<String, Vec<String>> {
    package
        .scripts
        .iter()
        .filter(|script| !script.asks.is_empty())
        .map(|script| (script.file.clone(), script.asks.clone()))
        .collect()
}

/// Lists the permissions that a package requests. Scripts with equal requests share a line, and each line starts with a
/// line break.
#[must_use]
pub fn request_lines(package: &ScriptPackage) -> String {
    let mut groups: BTreeMap<BTreeSet<&str>, Vec<&str>> = BTreeMap::new();
    for script in package.scripts.iter().filter(|script| !script.asks.is_empty()) {
        let requests = script.asks.iter().map(String::as_str).collect();
        groups.entry(requests).or_default().push(&script.file);
    }

    let mut lines = String::new();
    for (requests, files) in groups {
        let is_whole_package = files.len() > 1 && files.len() == package.scripts.len();
        let label = if is_whole_package { "all scripts".to_owned() } else { files.join(", ") };

        lines += &format!("\n  {label}: {}", Vec::from_iter(requests).join(", "));
    }
    lines
}

/// Returns a notice that lists the permissions that a package requests, or `None` if it requests none.
#[must_use]
pub fn told_permissions(package: &ScriptPackage) -> Option<String> {
    let requested = requested_permissions(package);
    if requested.is_empty() {
        return None;
    }

    let entries: BTreeSet<_> = requested.values().flatten().collect();
    let allow: Vec<_> = entries.into_iter().map(|entry| denobridge_core::hcl::quote(entry)).collect();

    let message = format!("the package {} requests these permissions:{}", package.name, request_lines(package));
    let hint = format!(
        "permissions are denied until you grant them in the provider configuration, for example with `permissions: \
         {{ allow: [{}] }}`",
        allow.join(", ")
    );
    Some(Hinted::new(message).or_hint(hint).to_string())
}

/// Drops permission requests added after SDK generation, because the user has not reviewed them.
fn restrict_permissions(
    package: &mut ScriptPackage,
    metadata: &StoredMetadata,
    command: &str,
    warnings: &mut Vec<String>,
) {
    let reviewed: Vec<_> = package.scripts.iter().map(|script| reviewed::requests(package, script, metadata)).collect();

    for (script, reviewed) in package.scripts.iter_mut().zip(reviewed) {
        let requested = std::mem::take(&mut script.asks);
        let (kept, denied): (Vec<_>, Vec<_>) = requested.into_iter().partition(|entry| reviewed.contains(entry));
        script.asks = kept;

        if !denied.is_empty() {
            let problem = format!(
                "{} in the package {} requests new permissions, which are denied: {}",
                script.file,
                metadata.name,
                denied.join(", ")
            );
            let hint = format!("to accept the request, regenerate the SDK: {command}");
            warnings.push(Hinted::new(problem).or_hint(hint).to_string());
        }
    }
}
