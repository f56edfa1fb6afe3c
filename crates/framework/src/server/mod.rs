//! The `Provider` implementation that the builder returns. It decodes and dispatches requests and validates results.

mod action;
mod catalog;
mod data_source;
mod environment;
mod ephemeral_resource;
mod function;
mod list_resource;
mod on_demand;
mod presence;
mod provider;
pub(crate) mod resource;
mod signature;
mod state_store;
#[cfg(test)]
pub(crate) mod tests;
mod timeouts;

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::pin;
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::guarantees::ProviderGuarantees;
use denobridge_core::provider::*;
use denobridge_core::schema::{Block, SchemaCatalog};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue, Provider};
use parking_lot::{Mutex, RwLock};
use tokio_util::sync::CancellationToken;

use crate::context::Context;
use crate::discovery::Discovery;
use crate::hub::Hub;
use crate::instances::{InstanceLocks, Lifecycle};
use crate::mask::Secrets;
use crate::model::FieldRules;
use crate::panic_guard::{HandlerLabel, catch_handler_panic};
use crate::plan::with_defaults;
use crate::provider::{BuildError, ConfigureFn, DeferFn, ProviderBuilder, ProviderData, ValidateFn};
use crate::validate as schema_check;

use catalog::{Catalog, CatalogInputs, ResourceEntry};
pub(crate) use on_demand::OnDemandComponents;
pub use on_demand::OnDemandType;

/// The provider. Cheap to clone, so that response streams can outlive their requests.
#[derive(Clone)]
pub(crate) struct Server(Arc<ServerInner>);

struct ServerInner {
    parts: CatalogInputs,
    hub: Option<Arc<Hub>>,
    /// The discovery result, held until a log is available.
    discovery: Mutex<Option<Discovery>>,
    /// Built on the first request if there is a hub, and at startup otherwise.
    catalog: OnceLock<Catalog>,
    on_demand: Arc<OnDemandComponents>,
    validate: Option<ValidateFn>,
    configure: Option<ConfigureFn>,
    defer: Option<DeferFn>,
    configured: RwLock<ProviderState>,
    locks: InstanceLocks,
    lifecycle: Arc<Lifecycle>,
    /// The settings of each state store.
    stores: Mutex<BTreeMap<Arc<str>, StoreSession>>,
    /// StopProvider cancels and replaces this token, so later requests are unaffected.
    stop: Mutex<CancellationToken>,
}

/// The result of configuring the provider.
#[derive(Default)]
struct ProviderState {
    data: ProviderData,
    /// The missing settings of each capability. `None` until the provider is configured.
    missing: Option<BTreeMap<Arc<str>, Vec<Arc<str>>>>,
    secrets: Secrets,
    /// Defers all operations until the provider is reconfigured.
    deferred: Option<Deferred>,
}

/// The result of configuring a state store.
#[derive(Default)]
struct StoreSession {
    /// The negotiated chunk size in bytes, if configured.
    chunk_size: Option<usize>,
    secrets: Secrets,
}

impl Server {
    pub(crate) fn new(builder: ProviderBuilder) -> Result<Self, BuildError> {
        let ProviderBuilder {
            name,
            config_schema,
            config_model,
            meta_schema,
            validate,
            configure,
            defer,
            components,
            on_demand,
            mut hub,
            discover,
            lifecycle,
            edition,
        } = builder;
        let parts = CatalogInputs { name, config_schema, config_model, meta_schema, components, edition };

        let discovery = discover.map(|module| hub.get_or_insert_default().discover(module));

        // Build a catalog now to report errors early. With a hub, more components may be registered later, so that
        // catalog is discarded and built again on the first request.
        let (registered, _) = hub.as_ref().map(|hub| hub.snapshot()).unwrap_or_default();
        let initial_catalog = catalog::build_catalog(&parts, &registered)?;
        let catalog = if hub.is_none() { OnceLock::from(initial_catalog) } else { OnceLock::new() };

        Ok(Self(Arc::new(ServerInner {
            parts,
            hub,
            discovery: Mutex::new(discovery),
            catalog,
            on_demand: Arc::new(on_demand),
            validate,
            configure,
            defer,
            configured: RwLock::default(),
            locks: InstanceLocks::default(),
            lifecycle,
            stores: Mutex::default(),
            stop: Mutex::default(),
        })))
    }

    fn name(&self) -> &str {
        &self.0.parts.name
    }

    /// Returns the provider's settings, and the components that are not built on demand.
    fn catalog(&self) -> &Catalog {
        self.0.catalog.get_or_init(|| {
            let parts = &self.0.parts;
            let (registered, warnings) = match &self.0.hub {
                Some(hub) => {
                    hub.seal();
                    hub.snapshot()
                }
                None => Default::default(),
            };

            let mut catalog = catalog::build_catalog(parts, &registered).unwrap_or_else(|error| {
                // Fall back to the builder's own components, which `Server::new` has already validated.
                let mut catalog = catalog::build_catalog(parts, &[]).unwrap_or_default();
                catalog.diagnostics.push(invalid_implementation(error));
                catalog
            });
            catalog.diagnostics.extend(warnings);
            catalog
        })
    }

    fn config_block(&self) -> &Block {
        &self.catalog().schema.provider.block
    }

    fn resource(&self, type_name: &str) -> Result<&ResourceEntry, Diagnostic> {
        self.find_component(|catalog| &catalog.resources, "resource type", type_name)
    }

    fn find_component<T>(
        &self,
        components: impl Fn(&Catalog) -> &BTreeMap<Arc<str>, T>,
        kind: &str,
        name: &str,
    ) -> Result<&T, Diagnostic> {
        if let Some(component) = components(self.catalog()).get(name) {
            return Ok(component);
        }

        if let Some(built) = self.0.on_demand.find(name) {
            let catalog = built.as_ref().map_err(invalid_implementation)?;
            if let Some(component) = components(catalog).get(name) {
                return Ok(component);
            }
        }

        if name.is_empty() {
            return Err(Diagnostic::error("Invalid request", format!("The request does not specify the {kind} name.")));
        }

        let summary = format!("{}{} not found", kind[..1].to_uppercase(), &kind[1..]);
        let detail = format!("The provider {} has no {kind} named {name}.", self.name());
        Err(Diagnostic::error(summary, detail))
    }

    /// Checks that the component's capability is configured.
    fn ensure_configured(&self, component: &str, capability: Option<&Arc<str>>) -> Result<(), Diagnostic> {
        let Some(capability) = capability else { return Ok(()) };

        // If the provider is not configured yet, treat its configuration as empty.
        let recorded_missing = self.0.configured.read().missing.clone();
        let missing = recorded_missing.unwrap_or_else(|| self.catalog().missing_settings());

        let names: Vec<String> =
            missing.get(capability).into_iter().flatten().map(|name| format!("\"{name}\"")).collect();
        if names.is_empty() {
            return Ok(());
        }

        let detail = format!(
            "{component} requires this capability. Set {} in the configuration of the provider {}.",
            names.join(", "),
            self.name()
        );
        Err(Diagnostic::error(format!("The capability {capability} is not configured"), detail))
    }

    fn context(&self, call: Call, type_name: &Arc<str>) -> Context {
        let data = self.0.configured.read().data.clone();
        Context::new(call, Arc::clone(type_name), data)
    }

    /// Decodes the `provider_meta` block, if it is declared and set.
    fn decode_provider_meta(&self, meta: &DynamicValue) -> Result<Option<Value>, Diagnostic> {
        let Some(schema) = &self.catalog().schema.provider_meta else { return Ok(None) };

        let subject = format!("the provider {}", self.name());
        let decoded = decode(meta, &schema.implied_type(), "provider_meta", &subject)?;
        let meta = with_defaults(&self.catalog().meta_rules, &decoded);
        if meta.is_null() { Ok(None) } else { Ok(Some(meta)) }
    }

    /// The provider-wide deferral reason, if the client allows deferral.
    fn deferral_reason(&self, client: ClientCapabilities) -> Option<Deferred> {
        if client.deferral_allowed { self.0.configured.read().deferred } else { None }
    }

    fn stop_token(&self) -> CancellationToken {
        self.0.stop.lock().clone()
    }

    /// Runs a handler, catching panics and redacting `secrets` and the provider's secrets from its logs. StopProvider
    /// cancels the call, but the handler may still return a partial result.
    async fn run_handler<T, F: Future<Output = T>>(
        &self,
        call: &Call,
        operation: HandlerLabel<'_>,
        secrets: &Secrets,
        handler: impl FnOnce(Call) -> F,
    ) -> Result<T, Diagnostic> {
        let stop = self.stop_token();
        let cancellation = call.cancellation().child_token();
        let call = self.with_provider_secrets(secrets).out_of_log(call.clone()).with_cancellation(cancellation.clone());

        let mut handler = pin!(catch_handler_panic(operation, async move { handler(call).await }));
        tokio::select! {
            biased;
            outcome = &mut handler => return outcome,
            () = stop.cancelled() => cancellation.cancel(),
        }

        // The provider is stopping. Let the cancelled handler return its partial result.
        handler.await
    }

    /// Validates a configuration against the schema first, so that `validate` only sees conforming values.
    async fn validate_config<F: Future<Output = Diagnostics>>(
        &self,
        call: &Call,
        type_name: &str,
        (block, rules): (&Block, &FieldRules),
        config: &Value,
        validate: impl FnOnce(Call) -> F,
    ) -> Diagnostics {
        let mut diagnostics = schema_check::find_violations(block, config, !rules.validates_enums);
        if diagnostics.has_errors() {
            return diagnostics;
        }

        let operation = HandlerLabel { verb: "validate", component: type_name };
        let secrets = Secrets::of(block, config);
        let validated = self.run_handler(call, operation, &secrets, validate).await.unwrap_or_else(Into::into);

        diagnostics.extend(schema_check::deprecation_warnings(block, config));
        diagnostics.extend(self.finalize_diagnostics(operation, &secrets, validated));
        diagnostics
    }

    /// Fills in missing summaries and redacts secrets in a component's diagnostics.
    fn finalize_diagnostics(
        &self,
        operation: HandlerLabel<'_>,
        secrets: &Secrets,
        diagnostics: Diagnostics,
    ) -> Diagnostics {
        let diagnostics: Diagnostics = diagnostics
            .into_iter()
            .map(|mut diagnostic| {
                if diagnostic.summary.is_empty() {
                    diagnostic.summary = operation.failure_summary();
                }
                diagnostic
            })
            .collect();

        self.with_provider_secrets(secrets).mask_diagnostics(diagnostics)
    }

    fn redact(&self, text: &str, secrets: &Secrets) -> String {
        secrets.mask_with(&self.0.configured.read().secrets, text).into_owned()
    }

    fn with_provider_secrets(&self, secrets: &Secrets) -> Secrets {
        let mut all = self.0.configured.read().secrets.clone();
        all.extend(secrets);
        all
    }
}

fn invalid_implementation(reason: impl std::fmt::Display) -> Diagnostic {
    Diagnostic::error("Invalid provider implementation", format!("{reason}."))
}

/// Decodes a request value.
fn decode(value: &DynamicValue, ty: &Type, label: &str, subject: &str) -> Result<Value, Diagnostic> {
    value.decode(ty).map_err(|error| {
        Diagnostic::error(
            format!("Failed to decode the {label} of {subject}"),
            format!("The value does not match the schema: {error}."),
        )
        .at(error.path)
    })
}

/// Returns an error for a deferral that the client did not allow.
fn check_deferral_allowed(
    operation: HandlerLabel<'_>,
    client: ClientCapabilities,
    deferred: Option<Deferred>,
) -> Option<Diagnostic> {
    let violations = denobridge_core::planning::rules::deferral(client.deferral_allowed, deferred);
    violations.into_iter().next().map(|violation| operation.internal_error(violation.message))
}

macro_rules! procedures {
    ($($method:ident($request:ident) -> $response:ident = $handler:path;)*) => {
        #[async_trait]
        impl Provider for Server {
            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                Ok(provider::schema_catalog(self, call))
            }

            fn value_guarantees(&self) -> ProviderGuarantees {
                self.catalog().guarantees()
            }

            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    Ok($handler(self, call, request).await)
                }
            )*
        }
    };
}

// Every RPC returns a response. Errors are reported as diagnostics.
procedures! {
    get_metadata(GetMetadataRequest) -> GetMetadataResponse = provider::metadata;
    get_provider_schema(GetProviderSchemaRequest) -> GetProviderSchemaResponse = provider::schema;
    upgrade_resource_identity(UpgradeResourceIdentityRequest) -> UpgradeResourceIdentityResponse = resource::upgrade_identity;
    validate_provider_config(ValidateProviderConfigRequest) -> ValidateProviderConfigResponse = provider::validate;
    configure_provider(ConfigureProviderRequest) -> ConfigureProviderResponse = provider::configure;
    stop_provider(StopProviderRequest) -> StopProviderResponse = provider::stop;
    validate_resource_config(ValidateResourceConfigRequest) -> ValidateResourceConfigResponse = resource::validate;
    upgrade_resource_state(UpgradeResourceStateRequest) -> UpgradeResourceStateResponse = resource::upgrade;
    read_resource(ReadResourceRequest) -> ReadResourceResponse = resource::read;
    plan_resource_change(PlanResourceChangeRequest) -> PlanResourceChangeResponse = resource::plan;
    apply_resource_change(ApplyResourceChangeRequest) -> ApplyResourceChangeResponse = resource::apply;
    import_resource_state(ImportResourceStateRequest) -> ImportResourceStateResponse = resource::import;
    generate_resource_config(GenerateResourceConfigRequest) -> GenerateResourceConfigResponse = resource::generate;
    move_resource_state(MoveResourceStateRequest) -> MoveResourceStateResponse = resource::move_state;
    validate_data_resource_config(ValidateDataResourceConfigRequest) -> ValidateDataResourceConfigResponse = data_source::validate;
    read_data_source(ReadDataSourceRequest) -> ReadDataSourceResponse = data_source::read;
    validate_ephemeral_resource_config(ValidateEphemeralResourceConfigRequest) -> ValidateEphemeralResourceConfigResponse = ephemeral_resource::validate;
    open_ephemeral_resource(OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse = ephemeral_resource::open;
    renew_ephemeral_resource(RenewEphemeralResourceRequest) -> RenewEphemeralResourceResponse = ephemeral_resource::renew;
    close_ephemeral_resource(CloseEphemeralResourceRequest) -> CloseEphemeralResourceResponse = ephemeral_resource::close;
    call_function(CallFunctionRequest) -> CallFunctionResponse = function::call;
    validate_list_resource_config(ValidateListResourceConfigRequest) -> ValidateListResourceConfigResponse = list_resource::validate;
    list_resource(ListResourceRequest) -> ListResourceResponse = list_resource::list;
    validate_action_config(ValidateActionConfigRequest) -> ValidateActionConfigResponse = action::validate;
    plan_action(PlanActionRequest) -> PlanActionResponse = action::plan;
    invoke_action(InvokeActionRequest) -> InvokeActionResponse = action::invoke;
    validate_state_store_config(ValidateStateStoreConfigRequest) -> ValidateStateStoreConfigResponse = state_store::validate;
    configure_state_store(ConfigureStateStoreRequest) -> ConfigureStateStoreResponse = state_store::configure;
    read_state_bytes(ReadStateBytesRequest) -> ReadStateBytesResponse = state_store::read;
    write_state_bytes(WriteStateBytesRequest) -> WriteStateBytesResponse = state_store::write;
    lock_state(LockStateRequest) -> LockStateResponse = state_store::lock;
    unlock_state(UnlockStateRequest) -> UnlockStateResponse = state_store::unlock;
    get_states(GetStatesRequest) -> GetStatesResponse = state_store::list;
    delete_state(DeleteStateRequest) -> DeleteStateResponse = state_store::delete;
}
