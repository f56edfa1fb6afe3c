//! Provider-level RPCs.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{SchemaCatalog, SchemaKind};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};

use super::{ProviderState, Server, check_deferral_allowed, decode, environment, invalid_implementation, schema_check};
use crate::host::AuthorWarnings;
use crate::mask::Secrets;
use crate::model::FieldKind;
use crate::panic_guard::HandlerLabel;
use crate::panics::{self, CaughtPanic};
use crate::plan::with_defaults;
use crate::provider::{ConfigureContext, Configured};

/// Logs the discovery result on the first request, because no log exists at build time.
fn log_discovery(server: &Server, call: &Call) {
    let discovery = server.0.discovery.lock().take();
    if let Some(discovery) = discovery {
        discovery.log(&**call.log_sink());
    }
}

/// Returns the schema, without building the components that are built on demand.
pub(super) fn schema_catalog(server: &Server, call: &Call) -> SchemaCatalog {
    log_discovery(server, call);

    let catalog = server.catalog();
    server.0.on_demand.extend_schema(GetProviderSchemaResponse {
        schema: Arc::clone(&catalog.schema),
        server_capabilities: catalog.server_capabilities,
        diagnostics: catalog.diagnostics.clone(),
    })
}

pub(super) async fn metadata(server: &Server, call: &Call, _: GetMetadataRequest) -> GetMetadataResponse {
    let catalog = schema_catalog(server, call);
    let names = |kind| catalog.names(kind).cloned().collect();

    GetMetadataResponse {
        server_capabilities: catalog.capabilities(),
        diagnostics: catalog.diagnostics().clone(),
        data_sources: names(SchemaKind::DataSource),
        resources: names(SchemaKind::Resource),
        functions: catalog.functions().keys().cloned().collect(),
        ephemeral_resources: names(SchemaKind::EphemeralResource),
        list_resources: names(SchemaKind::ListResource),
        state_stores: names(SchemaKind::StateStore),
        actions: names(SchemaKind::Action),
    }
}

pub(super) async fn schema(server: &Server, call: &Call, _: GetProviderSchemaRequest) -> GetProviderSchemaResponse {
    // Only the test host asks for these warnings, because only the author can act on them.
    if let Some(warnings) = call.extension::<AuthorWarnings>() {
        for (type_name, entry) in &server.catalog().resources {
            warnings.check_modifiers(type_name, &entry.rules.fields);
            if let Some(problem) = entry.resource.import_problem() {
                warnings.add_import_problem(type_name, problem);
            }
        }
    }

    schema_catalog(server, call).complete().unwrap_or_else(|error| GetProviderSchemaResponse {
        diagnostics: invalid_implementation(error).into(),
        ..GetProviderSchemaResponse::default()
    })
}

pub(super) async fn stop(server: &Server, _: &Call, _: StopProviderRequest) -> StopProviderResponse {
    // Cancel the running handlers, and leave a fresh token for later requests.
    let mut stop = server.0.stop.lock();
    std::mem::take(&mut *stop).cancel();
    StopProviderResponse::default()
}

pub(super) async fn validate(
    server: &Server,
    _: &Call,
    request: ValidateProviderConfigRequest,
) -> ValidateProviderConfigResponse {
    let config = match decode_config(server, &request.config) {
        Ok(config) => config,
        Err(diagnostic) => return ValidateProviderConfigResponse { diagnostics: diagnostic.into() },
    };

    let rules = &server.catalog().config_rules;
    let mut diagnostics = schema_check::deprecation_warnings(server.config_block(), &config);

    let config = environment::mark_omitted_unknown(rules, &config);
    diagnostics.extend(run_validators(server, &config));
    ValidateProviderConfigResponse { diagnostics }
}

/// Runs schema validation, then the validators of the provider and its capabilities.
fn run_validators(server: &Server, config: &Value) -> Diagnostics {
    let mut diagnostics = schema_check::configuration(server.config_block(), config);
    if diagnostics.has_errors() {
        return diagnostics;
    }

    if let Some(model) = &server.0.parts.config_model {
        diagnostics.extend(run_validator(server.name(), || (model.check)(config)));
    }
    if let Some(validate) = &server.0.validate {
        diagnostics.extend(run_validator(server.name(), || validate(config)));
    }
    for (name, capability) in &server.catalog().capabilities {
        diagnostics.extend(run_validator(name, || capability.validate(config)));
    }

    let operation = HandlerLabel { verb: "validate", component: server.name() };
    let secrets = Secrets::of(server.config_block(), config);
    server.finalize_diagnostics(operation, &secrets, diagnostics)
}

fn run_validator(component: &str, validate: impl FnOnce() -> Diagnostics) -> Diagnostics {
    let operation = HandlerLabel { verb: "validate", component };
    panics::catch(validate).unwrap_or_else(|panic| operation.internal_error(panic).into())
}

fn decode_config(server: &Server, config: &DynamicValue) -> Result<Value, Diagnostic> {
    let ty = server.catalog().config_type.as_ref().unwrap_or(&Type::Dynamic);
    decode(config, ty, "configuration", &format!("the provider {}", server.name()))
}

/// Decodes the provider configuration and fills in omitted settings from environment variables and defaults.
fn resolve_config(server: &Server, config: &DynamicValue) -> Result<Value, Diagnostics> {
    let rules = &server.catalog().config_rules;
    let explicit_config = decode_config(server, config)?;
    let config = environment::resolve(rules, &explicit_config)?;

    // Validate again, because `ValidateProviderConfig` saw neither the environment variables nor the values that were
    // unknown at the time.
    if rules.kind == FieldKind::Model {
        let diagnostics = run_validators(server, &config);
        if diagnostics.has_errors() {
            return Err(environment::annotate_env_sources(rules, &explicit_config, diagnostics));
        }
    }

    Ok(with_defaults(rules, &config))
}

pub(super) async fn configure(
    server: &Server,
    call: &Call,
    request: ConfigureProviderRequest,
) -> ConfigureProviderResponse {
    let ConfigureProviderRequest { config, terraform_version, client_capabilities } = request;
    let config = match resolve_config(server, &config) {
        Ok(config) => config,
        Err(diagnostics) => return ConfigureProviderResponse { diagnostics },
    };

    let operation = HandlerLabel { verb: "configure", component: server.name() };
    let secrets = Secrets::of(server.config_block(), &config);

    // Determine which capabilities lack settings and whether to defer. This runs provider code, which may panic.
    let mut settings = match derive_provider_state(server, &config) {
        Ok(settings) => settings,
        Err(panic) => {
            let diagnostics = server.finalize_diagnostics(operation, &secrets, operation.internal_error(panic).into());
            return ConfigureProviderResponse { diagnostics };
        }
    };
    if let Some(diagnostic) = check_deferral_allowed(operation, client_capabilities, settings.deferred) {
        return ConfigureProviderResponse { diagnostics: diagnostic.into() };
    }

    // Store the configuration's secrets, so that later calls redact them too.
    settings.secrets = secrets.clone();

    let configured = match &server.0.configure {
        Some(configure) => {
            let handler = |call| configure(ConfigureContext { call, config, terraform_version, client_capabilities });
            let result = server.run_handler(call, operation, &secrets, handler).await;
            result.unwrap_or_else(|panic| Configured { data: None, diagnostics: panic.into() })
        }
        None => Configured::default(),
    };

    // A failed attempt leaves the previous configuration in effect.
    if !configured.diagnostics.has_errors() {
        settings.data = configured.data;
        *server.0.configured.write() = settings;
    }

    ConfigureProviderResponse { diagnostics: server.finalize_diagnostics(operation, &secrets, configured.diagnostics) }
}

/// Derives the capability and deferral settings from the configuration.
fn derive_provider_state(server: &Server, config: &Value) -> Result<ProviderState, CaughtPanic> {
    panics::catch(|| {
        let missing = server
            .catalog()
            .capabilities
            .iter()
            .filter(|(_, capability)| !capability.is_configured(config))
            .map(|(name, capability)| (Arc::clone(name), capability.missing_settings(config)))
            .collect();
        let deferred = server.0.defer.as_ref().and_then(|defer| defer(config));

        ProviderState { missing: Some(missing), deferred, ..ProviderState::default() }
    })
}
