//! Runs a typed package with settings from the command line.

use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::hinted::Hinted;
use denobridge_deno::program::DenoSearch;
use denobridge_deno::{Deno, DenoSource, ScriptError, ScriptErrorKind};
use denobridge_framework::host::Host;
use denobridge_script_package::folder::{self, MANIFEST, Manifest, PackageRoot};
use denobridge_script_package::{self as script_package, Collector, CollectorOptions, ScriptPackage};
use denobridge_script_provider::generic::{GenericOptions, HintProvider, Runtime};
use serde_json::{Value as Json, json};

use super::printer::Printer;
use super::{SetupError, input, names};

/// The nearest directory above `script` that has a manifest.
pub(crate) fn find_package_root(script: &Path) -> Option<PathBuf> {
    let dir = folder::root(script).canonicalize().ok()?;
    dir.ancestors().find(|dir| dir.join(MANIFEST).is_file()).map(Path::to_owned)
}

/// The permissions that the nearest manifest requests for `script`. Without a manifest, it requests none.
pub(crate) fn requested_permissions(script: &Path) -> Result<Vec<String>, String> {
    let Some(root) = find_package_root(script).filter(|_| script.exists()) else { return Ok(Vec::new()) };
    let manifest = Manifest::of_folder(&root).map_err(|error| error.to_string())?;

    let dir = folder::root(script).canonicalize().map_err(|error| error.to_string())?;
    let location = dir.join(script.file_name().unwrap_or_default());
    let file = location.strip_prefix(&root).unwrap_or(&location).to_string_lossy().replace(MAIN_SEPARATOR, "/");

    let root = PackageRoot::of_script(&location.to_string_lossy(), &file);
    root.expand(&manifest.requests(&file)).map_err(|error| error.detail)
}

/// Provider settings from the command line.
#[derive(Clone)]
pub(crate) struct ProviderSettings {
    /// The value of `--config`, or null if the flag is absent.
    pub config: Json,
    /// The value of `--sensitive-config`, or null if the flag is absent.
    pub sensitive_config: Json,
    /// The Deno executable passed to `--deno`.
    pub deno: Option<String>,
}

impl ProviderSettings {
    pub(crate) fn parse(
        config: Option<&str>,
        sensitive_config: Option<&str>,
        deno: Option<&str>,
    ) -> Result<Self, String> {
        let parse = |flag, text: Option<&str>| match text {
            Some(text) => input::parse_json(flag, text),
            None => Ok(Json::Null),
        };

        Ok(Self {
            config: parse("--config", config)?,
            sensitive_config: parse("--sensitive-config", sensitive_config)?,
            deno: deno.map(str::to_owned),
        })
    }

    /// Both configuration flags as one object. The package's schema decides which fields are sensitive.
    pub(crate) fn merged_config(&self) -> Result<Json, String> {
        if [&self.config, &self.sensitive_config].iter().any(|json| !json.is_null() && !json.is_object()) {
            return Err("--config and --sensitive-config must be JSON objects".to_owned());
        }

        for (name, _) in input::object_fields(&self.config) {
            if self.sensitive_config.get(&name).is_some() {
                return Err(format!("--config and --sensitive-config both set {name:?}"));
            }
        }

        Ok(input::object_fields(&self.config).chain(input::object_fields(&self.sensitive_config)).collect())
    }

    /// The Deno that runs the scripts.
    pub(crate) fn deno(&self) -> Deno {
        let source = DenoSource::from_environment(self.deno.as_deref());
        DenoSearch { source, ..DenoSearch::from_environment() }.into()
    }

    /// A schema collector that bypasses the cache.
    pub(crate) fn collector(&self) -> Result<Collector, String> {
        let mut options = CollectorOptions::from_environment().map_err(|error| error.to_string())?;
        options.cache = None;

        if self.deno.is_some() {
            options.deno = self.deno();
        }

        Ok(Collector::new(options))
    }

    /// The provider that Terraform and Pulumi would run for `package`.
    pub(crate) fn build_provider(
        &self,
        package: &ScriptPackage,
        runtime: &Runtime,
        hint: PermissionHint,
    ) -> Result<Arc<dyn Provider>, String> {
        let runtime = runtime.with_hints(Arc::new(hint));
        let options = GenericOptions { runtime, deno: self.deno.as_ref().map(Into::into) };
        script_package::provider(package, options).map_err(|error| error.to_string())
    }

    /// Configures the provider of a package. `permissions` is the provider attribute of that name.
    pub(crate) async fn configure(&self, host: &Host, permissions: Json, printer: &Printer) -> Result<(), SetupError> {
        // Register the secrets before any diagnostic can print them.
        printer.redactor().enable(&input::to_value(&self.sensitive_config)?);

        let mut config = names::rename_fields(&host.schema().provider.block.attributes, &self.merged_config()?);
        config["permissions"] = permissions;

        // `--deno` overrides the executable, but preserves the other `deno` settings.
        if let Some(deno) = &self.deno {
            let path = ("deno_binary_path".to_owned(), json!(deno));
            config["deno"] = input::object_fields(&config["deno"]).chain([path]).collect();
        }

        let Err(failure) = super::configure_provider(host, &config, printer).await else { return Ok(()) };
        failure.print(printer);

        // The hint about `--config` does not apply if only the permissions are invalid.
        if let SetupError::Diagnostics(diagnostics) = &failure
            && diagnostics.errors().all(|error| error.attribute.first_attribute() == Some("permissions"))
        {
            return Err(SetupError::Message(Hinted::new("the permissions are invalid")));
        }

        let hint = "pass the provider settings with --config JSON; see `config` in denobridge.json for their schema";
        Err(SetupError::Message(Hinted::new("the provider configuration is invalid").or_hint(hint).indented()))
    }
}

/// Builds the hint for a denied Deno permission, such as `net=example.com`.
#[derive(Clone, Copy)]
pub(crate) struct PermissionHint(pub fn(&str) -> String);

impl HintProvider for PermissionHint {
    fn hint(&self, error: &ScriptError) -> Option<String> {
        let ScriptErrorKind::PermissionDenied { denied, .. } = &error.kind else { return None };
        let Self(format_hint) = self;
        Some(format_hint(&denied.allow_entry()))
    }
}
