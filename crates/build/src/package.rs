//! Loads the package that `denobridge build` or `denobridge dev` turns into a provider.

use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::schema_of;
use denobridge_core::schema::ProviderSchema;
use denobridge_hosts::tool::Tool;
use denobridge_script_package::folder::{self, LoadOptions, LoadedPackage};
use denobridge_script_package::{self as script_package, Collector};
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use denobridge_script_provider::package::facts::missing_fact_warnings;
use denobridge_script_provider::package::facts::{Facts, Verification};
use denobridge_script_provider::package::{check_declarations, schema_warnings};

use crate::WarningHandler;
use crate::error::BuildError;

/// A package, and the settings that override its manifest.
#[derive(Debug)]
pub struct PackageOptions {
    /// A folder of scripts, or one script.
    pub path: PathBuf,
    /// Replaces the manifest's version.
    pub version: Option<String>,
    /// The provider's source address.
    pub address: Option<String>,
    /// Permissions in addition to those in the manifest.
    pub allow: Vec<String>,
}

/// Collects the schemas of the package's scripts, and applies the overrides.
pub async fn load_package(
    call: &Call,
    options: &PackageOptions,
    collector: Collector,
    warn: WarningHandler,
) -> Result<LoadedPackage, BuildError> {
    for permission in &options.allow {
        if let Err(problem) = folder::check_permission(permission) {
            return Err(BuildError::Argument { option: "request", given: permission.clone(), problem });
        }
    }

    let load_options = LoadOptions { allow: options.allow.clone(), ..LoadOptions::default() };
    let mut opened = folder::open(call, &options.path, &load_options, &collector).await?;

    check_declarations(&opened.package).map_err(BuildError::Declaration)?;

    let warnings = schema_warnings(&opened.package, Tool::Terraform);
    for warning in warnings.into_iter().chain(missing_fact_warnings(&opened.package)) {
        warn(Hinted::new(warning));
    }
    warn_about_unverified(&opened, warn);

    if let Some(version) = &options.version {
        if let Err(error) = semver::Version::parse(version) {
            let problem = format!("expected a semantic version such as 1.2.0 ({error})");
            return Err(BuildError::Argument { option: "version", given: version.clone(), problem });
        }
        opened.package.version.clone_from(version);
    }
    Ok(opened)
}

/// Returns the Terraform schema, from which the documentation and the Pulumi package are generated.
pub async fn load_schema(call: &Call, opened: &LoadedPackage) -> Result<Arc<ProviderSchema>, BuildError> {
    let options = GenericOptions { runtime: Runtime::default(), deno: None };
    let provider = script_package::provider(&opened.package, options)?;
    schema_of(call, &*provider).await.map_err(BuildError::Schema)
}

fn warn_about_unverified(opened: &LoadedPackage, warn: WarningHandler) {
    let mut unverified = Vec::new();
    let mut partial = Vec::new();
    for script in &opened.package.scripts {
        let file = script.file.as_str();
        match Facts::of(&script.description).verification() {
            Verification::Unverified => unverified.push(file),
            Verification::Partial(untested) => {
                partial
                    .push(format!("{file} is partly verified; these props are untested: `{}`", untested.join("`, `")));
            }
            Verification::Unrecorded | Verification::Verified => {}
        }
    }

    if !unverified.is_empty() {
        let message = format!("these resources are unverified: {}", unverified.join(", "));
        warn(Hinted::new(message).or_hint("run `denobridge check --probe --fix` against a test server"));
    }
    if !partial.is_empty() {
        let hint = "give those props `examples`, and run `denobridge check --probe --fix` again";
        warn(Hinted::new(partial.join("\n")).or_hint(hint));
    }
}
