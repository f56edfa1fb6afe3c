//! Keeps the types of broken and deleted scripts in a Terraform provider's schema.
//!
//! Terraform never calls a provider about a type that is missing from the schema. It rejects the whole configuration, or
//! reports "a bug in Terraform" if only the state has the type. With the last known schema in place, other resources keep
//! working, and calls for the affected ones fail with the real cause.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{self as messages, Layer, Layered};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, Provider};
use denobridge_deno::imports::library_copy;
use denobridge_sdk_gen::ComponentKind;

use super::provider::on_demand_provider;
use super::{Kind, PackageScript, ProviderError, ScriptPackage, component_names};
use crate::generic::{GenericOptions, Runtime};

/// The files that were left out of a package, with an error message for each.
pub type SkippedFiles = BTreeMap<String, String>;

type ComponentKey = (ComponentKind, String);

/// Returns the `earlier` scripts that need a placeholder, because `package` no longer defines their types.
///
/// Only resources and skipped files qualify, since Terraform may still need their types.
pub fn placeholder_scripts(
    package: &ScriptPackage,
    earlier: Vec<PackageScript>,
    skipped: &SkippedFiles,
) -> Vec<PackageScript> {
    let current = component_names(package).unwrap_or_default();

    earlier
        .into_iter()
        .filter(|script| script.description.kind == Kind::Resource || skipped.contains_key(&script.file))
        .filter(|script| component_keys(package, script).iter().all(|key| !current.contains_key(key)))
        .collect()
}

fn component_keys(package: &ScriptPackage, script: &PackageScript) -> Vec<ComponentKey> {
    component_names(&package.with_scripts([script])).unwrap_or_default().into_keys().collect()
}

/// Returns the provider of `package`, extended by the types of `placeholders`. All their schemas must be valid.
pub fn guarded_provider(
    mut package: ScriptPackage,
    placeholders: &[PackageScript],
    skipped: &SkippedFiles,
    runtime: Runtime,
) -> Result<Arc<dyn Provider>, ProviderError> {
    // Terraform rejects a type that is missing from the schema. Keep the types of broken and deleted scripts, and
    // make their calls fail with the real cause.
    let mut errors = BTreeMap::new();
    for script in placeholders {
        for (kind, name) in component_keys(&package, script) {
            let error = unavailable_error(&name, &script.file, skipped);
            errors.insert((kind, name), error);
        }

        let mut placeholder = PackageScript { asks: Vec::new(), ..script.clone() };
        if !skipped.contains_key(&script.file) {
            // The file may define another type by now, and must not share its permissions with the placeholder.
            placeholder.file = format!("removed/{}", script.file);
            placeholder.location.push_str(".removed");
            placeholder.description.list = None;
        }
        package.scripts.push(placeholder);
    }

    let skip_warning = |(file, reason)| Diagnostic::warning(format!("Skipping {file}"), reason);
    let warnings = skipped.iter().map(skip_warning).collect();

    let library_dir = package.scripts.first().and_then(|script| library_copy::nearest(script.location.as_ref()));
    let library_dir = library_dir.filter(|dir| library_copy::claim_edit_check(dir));

    let inner = on_demand_provider(package, GenericOptions { runtime, deno: None })?;
    Ok(Arc::new(Layered(Guard { inner, errors, warnings, library_dir })))
}

fn unavailable_error(type_name: &str, file: &str, skipped: &SkippedFiles) -> Diagnostic {
    match skipped.get(file) {
        Some(reason) => {
            let hint = "resolve the error above. Until then, use -target to manage other resources.";
            Diagnostic::error(
                format!("The script for {type_name} cannot be loaded"),
                Hinted::new(reason).or_hint(hint).spaced(),
            )
        }
        None => {
            let message = format!("The package no longer defines {type_name}, which came from {file}.");
            let hint = format!(
                "if the type was renamed, add a `moved` block. Otherwise, restore {file} or select a release that has \
                 it, and destroy its resources before removing it. To stop managing an object without deleting it, run \
                 `terraform state rm ADDRESS`."
            );
            Diagnostic::error(
                format!("The script for {type_name} was removed"),
                Hinted::new(message).or_hint(hint).spaced(),
            )
        }
    }
}

/// Rejects the calls that would run a placeholder's script.
struct Guard {
    inner: Arc<dyn Provider>,
    errors: BTreeMap<ComponentKey, Diagnostic>,
    warnings: Diagnostics,
    /// The copy of the library to check for edits. That reads every module, so it waits for the configuration, which
    /// most of Terraform's provider processes never receive.
    library_dir: Option<PathBuf>,
}

/// Implements `Layer` for `Guard`.
///
/// Each row names a method to guard, its kind of component, and the request fields to copy into the error response so
/// that the state stays unchanged.
macro_rules! guard {
    ($($method:ident($request:ident) -> $response:ident, $kind:ident { $($to:ident: $from:ident),* };)*) => {
        #[async_trait]
        impl Layer for Guard {
            fn inner(&self) -> &dyn Provider {
                &*self.inner
            }

            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                self.inner.schema_catalog(call).await
            }

            async fn configure_provider(
                &self,
                call: &Call,
                request: messages::ConfigureProviderRequest,
            ) -> Result<messages::ConfigureProviderResponse, CallError> {
                let mut response = self.inner.configure_provider(call, request).await?;
                response.diagnostics.extend(self.warnings.clone());

                if let Some(warning) = self.library_dir.as_deref().and_then(library_copy::edit_warning) {
                    response.diagnostics.push(Diagnostic::warning("Edited script library", warning.spaced()));
                }
                Ok(response)
            }

            $(async fn $method(&self, call: &Call, request: messages::$request) -> Result<messages::$response, CallError> {
                let Some(error) = self.errors.get(&(ComponentKind::$kind, request.type_name.to_string())) else {
                    return self.inner.$method(call, request).await;
                };
                Ok(messages::$response { diagnostics: error.clone().into(), $($to: request.$from,)* ..Default::default() })
            })*
        }
    };
}

guard! {
    read_resource(ReadResourceRequest) -> ReadResourceResponse,
        Resource { new_state: current_state, private: private, new_identity: current_identity };
    plan_resource_change(PlanResourceChangeRequest) -> PlanResourceChangeResponse,
        Resource { planned_state: prior_state };
    apply_resource_change(ApplyResourceChangeRequest) -> ApplyResourceChangeResponse,
        Resource { new_state: prior_state, private: planned_private, new_identity: planned_identity };
    import_resource_state(ImportResourceStateRequest) -> ImportResourceStateResponse, Resource {};
    read_data_source(ReadDataSourceRequest) -> ReadDataSourceResponse, DataSource {};
    open_ephemeral_resource(OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse, EphemeralResource {};
    plan_action(PlanActionRequest) -> PlanActionResponse, Action {};
}
