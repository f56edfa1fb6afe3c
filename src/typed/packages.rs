//! Packages of scripts as Pulumi packages: from words of a command line, and again from what an SDK keeps.
//!
//! ```text
//! words ────────────► location ─► folder ─► provider ─► package, with the parameter that leads there
//! parameter in an SDK ──┘                                 └─► offer: has anything changed since?
//! ```
//!
//! What an SDK was made of holds: the name, and the permissions that were shown when it was made. What the scripts say of
//! themselves is read anew each time, so that an edit that changes nothing for programs needs no new SDK.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use denobridge_core::call::LogLevel;
use denobridge_core::url::redact_urls;
use denobridge_core::{Call, Provider};
use denobridge_pulumi::{Conventions, PackageError, PackageOptions, ServedPackage};
use denobridge_registry::Environment;
use denobridge_sdk_gen::BasePlugin;

use super::folder::{self, Host, Inventory, Manifest, Opened, Skipped, Wishes};
use super::location::{WantedScripts, is_local, is_url, local};
use super::offer::{Changes, Offer};
use super::parameter::{Kept, ScriptParameter};
use super::remote::{Pin, Remote};
use super::sdk::{self, Target, package_options};
use super::{Collector, CollectorOptions, RecordedScripts, ScriptPackage, provider, schema_warnings};
use crate::bridged::{PluginIdentity, kept_path};
use crate::generic_package::generic_resource;
use crate::layers::{Layers, layered};
use denobridge_core::provider::schema_of;
use denobridge_scripts::scripted::{Runtime, ScriptedOptions};

/// Who speaks in the log.
const MODULE: &str = "package";

/// Makes Pulumi packages of scripts.
pub struct ScriptPackages {
    plugin: PluginIdentity,
    environment: Environment,
    runtime: Runtime,
    layers: Layers,
}

/// A package loaded from a folder or a URL.
struct Loaded {
    opened: Opened,
    pin: Option<Pin>,
    skipped: Skipped,
}

impl ScriptPackages {
    /// For this plugin, on the machine that the environment describes, with scripts that end with `runtime`.
    #[must_use]
    pub fn new(plugin: PluginIdentity, environment: Environment, runtime: Runtime) -> Self {
        Self { plugin, environment, runtime, layers: Layers::default() }
    }

    /// The same, with these layers around its providers.
    #[must_use]
    pub fn within(self, layers: Layers) -> Self {
        Self { layers, ..self }
    }

    /// The package that the words of a command line ask for.
    ///
    /// # Errors
    /// It is not there, or is no package.
    pub async fn by_arguments(&self, call: &Call, wanted: &WantedScripts) -> Result<ServedPackage, PackageError> {
        let wishes = Wishes { name: wanted.name.clone(), allow: wanted.allow.clone(), is_known: false };
        let opened = self.open(call, &wanted.location, &wishes, None).await;
        let Loaded { opened, pin, .. } = opened.map_err(PackageError::Unavailable)?;
        self.plugin.refuse_own_name(&opened.package.name)?;
        for warning in schema_warnings(&opened.package) {
            call.log(LogLevel::Warn, MODULE, &warning);
        }
        if let Some(permissions) = told_permissions(&opened.package) {
            call.log(LogLevel::Info, MODULE, &permissions);
        }
        let described = self.describe(call, opened).await?;
        let mut kept = Kept::new(described.package.name.clone(), described.package.version.clone());
        kept.asks = asks(&described.package);
        kept.allow.clone_from(&wanted.allow);
        kept.scripts = Inventory::of(&described.package);
        kept.target = Target::of_project(&self.environment);
        kept.offer = described.offer(kept.target)?;
        kept.pin = pin;
        let script = match is_url(&wanted.location) {
            true => wanted.location.clone(),
            false => kept_path(&wanted.location, &self.environment),
        };
        self.served(described, &ScriptParameter { script, denobridge: kept }.write())
    }

    /// The package that was described by `parameter` when the SDK of the package `name` was made.
    ///
    /// # Errors
    /// The bytes are not such a parameter, or the package is not there any more, or none any more.
    pub async fn by_parameter(&self, call: &Call, name: &str, parameter: &[u8]) -> Result<ServedPackage, PackageError> {
        let ScriptParameter { script, denobridge: kept } = ScriptParameter::read(parameter).map_err(|reason| {
            PackageError::InvalidParameter(format!(
                "the parameter in the SDK of the package {name} cannot be read: {reason}. Generate the SDK again with \
                 `pulumi package add {} -- …`.",
                self.plugin.name
            ))
        })?;
        let again = self.command(&redact_urls(&script), &kept);
        let wishes = Wishes { name: Some(kept.name.clone()), allow: kept.allow.clone(), is_known: true };
        let opened = self.open(call, &script, &wishes, Some(&kept)).await;
        let Loaded { mut opened, skipped, .. } = opened.map_err(|reason| {
            let script = redact_urls(&script);
            PackageError::Unavailable(format!(
                "cannot load the package {name} from {script}: {reason}\nhint: restore the scripts; existing resources cannot \
                 be refreshed or destroyed without them. If they moved or changed on purpose, regenerate the SDK from their \
                 current location: {again}\nUntil the next `pulumi up`, pass `--run-program` to `pulumi refresh` and \
                 `pulumi destroy` to use the new SDK."
            ))
        })?;
        restrict(call, &mut opened.package, &kept, &again);
        // Programs and stacks know the package by the version of the SDK.
        opened.package.version.clone_from(&kept.version);
        let served = self.served(self.describe(call, opened).await?, parameter)?;
        for warning in warnings(&kept, &Offer::of(&served.package.schema.to_value()), &skipped, &again) {
            call.log(LogLevel::Warn, MODULE, &warning);
        }
        Ok(served)
    }

    /// The command that makes an SDK again.
    fn command(&self, script: &str, kept: &Kept) -> String {
        let allow: String = kept.allow.iter().map(|entry| format!(" --allow {entry}")).collect();
        format!("`pulumi package add {} -- {script} --provider-name {}{allow}`", self.plugin.name, kept.name)
    }

    /// Loads the package, unless the call is cancelled. For an existing SDK (`kept`), broken local files are skipped.
    async fn open(&self, call: &Call, location: &str, wishes: &Wishes, kept: Option<&Kept>) -> Result<Loaded, String> {
        tokio::select! {
            opened = self.read(call, location, wishes, kept) => opened.map_err(|error| redact_urls(&error)),
            () = call.cancellation().cancelled() => Err("cancelled while the scripts were being read".to_owned()),
        }
    }

    async fn read(&self, call: &Call, location: &str, wishes: &Wishes, kept: Option<&Kept>) -> Result<Loaded, String> {
        let options = CollectorOptions::from_environment().map_err(|error| error.to_string())?;
        let collector = Collector::new(options.clone());
        if is_local(location) {
            let place = local(location, &self.environment)?;
            let loaded = match kept {
                Some(kept) => {
                    folder::open_tolerant(call, &place, wishes, &options, &kept.known_scripts(), Host::Pulumi).await
                }
                None => folder::open(call, &place, wishes, &collector).await.map(|opened| (opened, Skipped::new())),
            };
            let (opened, skipped) = loaded.map_err(|error| error.to_string())?;
            return Ok(Loaded { opened, pin: None, skipped });
        }
        let cache = options.cache.as_deref().ok_or("there is no place for caches on this machine: set HOME")?;
        let remote = Remote { collector: &collector, deno: &options.deno, cache };
        let opened = remote.open(call, location, wishes, kept.and_then(|kept| kept.pin.as_ref())).await;
        let (opened, pin) = opened.map_err(|error| error.to_string())?;
        Ok(Loaded { opened, pin: Some(pin), skipped: Skipped::new() })
    }

    /// Asks the provider that is made of the package what it has.
    async fn describe(&self, call: &Call, opened: Opened) -> Result<Described, PackageError> {
        let options = ScriptedOptions { runtime: self.runtime.clone(), deno: None };
        let provider = provider(&opened.package, options).map_err(|error| cannot_be(&opened.package, &error))?;
        let provider = self.layers.around(layered(provider), &opened.package.name);
        Described::of(call, self.plugin.clone(), provider, opened.package, opened.manifest).await
    }

    /// The package, to be found again by `parameter`.
    fn served(&self, described: Described, parameter: &[u8]) -> Result<ServedPackage, PackageError> {
        if let Some(recorder) = self.layers.recorder() {
            let (package, manifest) = (described.package.clone(), described.manifest.clone());
            RecordedScripts::new(package, manifest, parameter).note(recorder);
        }
        described.served(Some(parameter))
    }
}

fn cannot_be(package: &ScriptPackage, reason: &dyn Display) -> PackageError {
    PackageError::Unavailable(format!("the scripts of {} cannot be a Pulumi package: {reason}", package.name))
}

/// A package whose provider has told what it has.
pub(super) struct Described {
    plugin: PluginIdentity,
    provider: Arc<dyn Provider>,
    schema: Arc<denobridge_core::schema::ProviderSchema>,
    pub options: PackageOptions,
    package: ScriptPackage,
    manifest: Manifest,
}

impl Described {
    /// Asks the provider of the package, or what stands in for it.
    pub async fn of(
        call: &Call,
        plugin: PluginIdentity,
        provider: Arc<dyn Provider>,
        package: ScriptPackage,
        manifest: Manifest,
    ) -> Result<Self, PackageError> {
        let schema = schema_of(call, &*provider).await.map_err(|reason| cannot_be(&package, &reason))?;
        let options = package_options(&package, &manifest).map_err(|error| cannot_be(&package, &error))?;
        Ok(Self { plugin, provider, schema, options, package, manifest })
    }

    fn generate(&self, options: &PackageOptions, target: Target) -> Result<denobridge_sdk_gen::Package, PackageError> {
        sdk::generate(&self.package, &self.schema, options, target).map_err(|error| cannot_be(&self.package, &error))
    }

    /// What programs can use.
    fn offer(&self, target: Target) -> Result<Offer, PackageError> {
        Ok(Offer::of(&self.generate(&self.options, target)?.schema.to_value()))
    }

    /// The package, to be found again by `parameter`, or that of a plugin of its own.
    pub fn served(self, parameter: Option<&[u8]>) -> Result<ServedPackage, PackageError> {
        let PluginIdentity { name, version } = self.plugin.clone();
        let parameterization = parameter.map(|bytes| BasePlugin { name, version, parameter: bytes.to_vec() });
        let stored = parameter.and_then(|bytes| ScriptParameter::read(bytes).ok());
        let target = stored.map_or(Target::Portable, |stored| stored.denobridge.target);
        let package = self.generate(&PackageOptions { parameterization, ..self.options.clone() }, target)?;
        Ok(ServedPackage {
            provider: self.provider,
            package,
            name: self.package.name,
            version: self.package.version,
            conventions: Conventions::Own,
            takes_over: generic_resource().into_iter().collect(),
        })
    }
}

/// What each script asks for.
fn asks(package: &ScriptPackage) -> BTreeMap<String, Vec<String>> {
    let asking = package.scripts.iter().filter(|script| !script.asks.is_empty());
    asking.map(|script| (script.file.clone(), script.asks.clone())).collect()
}

/// What a package asks for, to be told to who is about to use it; nothing where it asks for nothing.
#[must_use]
pub fn told_permissions(package: &ScriptPackage) -> Option<String> {
    let asks = asks(package);
    let lines: String = asks.iter().map(|(file, asked)| format!("\n  {file}: {}", asked.join(", "))).collect();
    (!asks.is_empty()).then(|| {
        format!(
            "the scripts of {} ask for these permissions:{lines}\nNone is in force until the provider's configuration grants \
             it, such as by `permissions: {{ all: true }}`.",
            package.name
        )
    })
}

/// Takes away what a script asks for now and did not when the SDK was made: nobody has seen that.
fn restrict(call: &Call, package: &mut ScriptPackage, kept: &Kept, again: &str) {
    for script in &mut package.scripts {
        let known = kept.asks.get(&script.file).map(Vec::as_slice).unwrap_or_default();
        let (asks, more): (Vec<_>, Vec<_>) =
            std::mem::take(&mut script.asks).into_iter().partition(|entry| known.contains(entry));
        script.asks = asks;
        if !more.is_empty() {
            let message = format!(
                "{} of {} asks for {} since the SDK was made, and does not get it. Make the SDK again to have it recorded: {again}",
                script.file,
                kept.name,
                more.join(", ")
            );
            call.log(LogLevel::Warn, MODULE, &message);
        }
    }
}

/// Describes the differences between the SDK and the scripts that loaded.
fn warnings(kept: &Kept, now: &Offer, skipped: &Skipped, again: &str) -> Vec<String> {
    let skipping = |(file, reason)| format!("skipping {file} in the package {}:\n{reason}", kept.name);
    let mut warnings: Vec<String> = skipped.iter().map(skipping).collect();
    for resource in kept.offer.missing_resources(now) {
        let file = kept.scripts.file_of(resource).map_or("its script", String::as_str);
        let hint = match skipped.contains_key(file) {
            true => format!("fix {file}"),
            false => {
                format!("restore {file} if a stack still has such resources. Otherwise, regenerate the SDK: {again}")
            }
        };
        warnings.push(format!("the resource {resource} of the package {} is unavailable\nhint: {hint}", kept.name));
    }
    // Regenerating the SDK is the wrong advice while scripts are broken or missing.
    let changes = kept.offer.changes(now);
    if warnings.is_empty() && !changes.is_empty() {
        warnings.push(told(&kept.name, &changes, again));
    }
    warnings
}

/// What has changed since an SDK was made.
fn told(name: &str, changes: &Changes, again: &str) -> String {
    let mut lines = vec![match changes.breaking.is_empty() {
        true => format!("the scripts of {name} can do more than the SDK knows:"),
        false => {
            format!("the scripts of {name} have changed since the SDK was made, and programs may not fit any more:")
        }
    }];
    lines.extend(changes.breaking.iter().chain(&changes.new).map(|change| format!("  {change}")));
    lines.push(format!("Make the SDK again: {again}"));
    lines.join("\n")
}
