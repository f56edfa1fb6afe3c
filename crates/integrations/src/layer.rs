//! Mounts the hooks as a `Provider` layer, for both in-process and bridged providers.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::*;
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostics, Provider};
use futures::StreamExt as _;
use tokio::sync::OnceCell;

use crate::hooks::{Hooks, default_destroy_plan};

/// A provider layer that calls integrations around each request.
pub struct HookLayer {
    inner: Arc<dyn Provider>,
    hooks: Arc<Hooks>,
    /// Whether the provider declares the `plan_destroy` capability. Set when its schema is fetched.
    plans_deletions: OnceCell<bool>,
}

impl HookLayer {
    /// Wraps `inner` with `hooks`.
    #[must_use]
    pub fn new(inner: Arc<dyn Provider>, hooks: Arc<Hooks>) -> Self {
        Self { inner, hooks, plans_deletions: OnceCell::new() }
    }

    /// Fetches the schema if needed, and returns whether the provider plans deletions.
    ///
    /// A host that has cached the schema does not request it.
    async fn ensure_schema(&self, call: &Call) -> bool {
        let plans_deletions = self
            .plans_deletions
            .get_or_try_init(|| async {
                let catalog = self.inner.schema_catalog(call).await?;
                self.hooks.store_schema(&catalog);
                Ok::<_, CallError>(catalog.capabilities().plan_destroy)
            })
            .await;

        // The error can be ignored, because hard integrations fail closed without a schema.
        plans_deletions.copied().unwrap_or(false)
    }

    /// Stores a schema that the host requested, and returns the capabilities to declare to the host.
    fn observe_schema(&self, catalog: &SchemaCatalog) -> ServerCapabilities {
        self.hooks.store_schema(catalog);

        let mut capabilities = catalog.capabilities();
        let _ = self.plans_deletions.set(capabilities.plan_destroy);

        capabilities.plan_destroy |= self.hooks.wants_plans_of_deletions();
        capabilities
    }
}

#[async_trait]
impl Layer for HookLayer {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn get_metadata(&self, call: &Call, request: GetMetadataRequest) -> Result<GetMetadataResponse, CallError> {
        let mut response = self.inner.get_metadata(call, request).await?;
        response.server_capabilities.plan_destroy |= self.hooks.wants_plans_of_deletions();
        Ok(response)
    }

    async fn get_provider_schema(
        &self,
        call: &Call,
        request: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        let mut response = self.inner.get_provider_schema(call, request).await?;
        response.server_capabilities = self.observe_schema(&response.clone().into());
        Ok(response)
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        let catalog = self.inner.schema_catalog(call).await?;
        let capabilities = self.observe_schema(&catalog);
        Ok(catalog.with_capabilities(capabilities))
    }

    async fn configure_provider(
        &self,
        call: &Call,
        request: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let diagnostics = match self.hooks.before_configure(call, &request).await {
            Ok(diagnostics) => diagnostics,
            Err(denial) => {
                return Ok(ConfigureProviderResponse { diagnostics: self.hooks.explain_configure_error(denial) });
            }
        };

        let mut result = self.inner.configure_provider(call, request.clone()).await;
        let diagnostics = self.hooks.after_configure(call, &request, diagnostics, result.as_ref()).await;
        let diagnostics = self.hooks.explain_configure_error(diagnostics);
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn stop_provider(
        &self,
        call: &Call,
        request: StopProviderRequest,
    ) -> Result<StopProviderResponse, CallError> {
        self.hooks.stop();
        self.inner.stop_provider(call, request).await
    }

    async fn read_resource(
        &self,
        call: &Call,
        request: ReadResourceRequest,
    ) -> Result<ReadResourceResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let pending = match self.hooks.before_refresh(call, &request).await {
            Ok(pending) => pending,
            Err(diagnostics) => return Ok(ReadResourceResponse { diagnostics, ..Default::default() }),
        };

        let mut result = self.inner.read_resource(call, request).await;
        let diagnostics = self.hooks.after_refresh(call, pending, result.as_ref()).await;
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn import_resource_state(
        &self,
        call: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        let response = self.inner.import_resource_state(call, request).await?;
        self.hooks.after_import(&response);
        Ok(response)
    }

    async fn plan_resource_change(
        &self,
        call: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        let plans_deletions = self.ensure_schema(call).await;

        let mut predicted = None;
        let pending = match self.hooks.before_plan(call, &*self.inner, &request, &mut predicted).await {
            Ok(pending) => pending,
            Err(diagnostics) => return Ok(PlanResourceChangeResponse { diagnostics, ..Default::default() }),
        };

        // This layer may have declared `plan_destroy` for a provider that lacks it, and must then plan the deletion.
        let is_deletion = request.proposed_new_state.is_null() && !request.prior_state.is_null();
        let mut result = if is_deletion && !plans_deletions {
            Ok(default_destroy_plan(&request))
        } else if let Some(response) = predicted {
            Ok(response)
        } else {
            self.inner.plan_resource_change(call, request.clone()).await
        };

        let diagnostics = self.hooks.after_plan(call, &*self.inner, &request, pending, result.as_ref()).await;
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn apply_resource_change(
        &self,
        call: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let pending = match self.hooks.before_apply(call, &request).await {
            Ok(pending) => pending,
            // Without a new state, Terraform retains the prior state and private data, and Pulumi its outputs.
            Err(diagnostics) => return Ok(ApplyResourceChangeResponse { diagnostics, ..Default::default() }),
        };

        let mut result = self.inner.apply_resource_change(call, request).await;
        let diagnostics = self.hooks.after_apply(call, pending, result.as_ref()).await;
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn read_data_source(
        &self,
        call: &Call,
        request: ReadDataSourceRequest,
    ) -> Result<ReadDataSourceResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let pending = match self.hooks.before_read(call, &request).await {
            Ok(pending) => pending,
            Err(diagnostics) => return Ok(ReadDataSourceResponse { diagnostics, ..Default::default() }),
        };

        let mut result = self.inner.read_data_source(call, request).await;
        let diagnostics = self.hooks.after_read(call, pending, result.as_ref()).await;
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn open_ephemeral_resource(
        &self,
        call: &Call,
        request: OpenEphemeralResourceRequest,
    ) -> Result<OpenEphemeralResourceResponse, CallError> {
        let _call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let pending = match self.hooks.before_open(call, &request).await {
            Ok(pending) => pending,
            Err(diagnostics) => return Ok(OpenEphemeralResourceResponse { diagnostics, ..Default::default() }),
        };

        let mut result = self.inner.open_ephemeral_resource(call, request).await;
        let diagnostics = self.hooks.after_open(call, pending, result.as_ref()).await;
        append_diagnostics(&mut result, diagnostics, |response| &mut response.diagnostics);
        result
    }

    async fn invoke_action(
        &self,
        call: &Call,
        request: InvokeActionRequest,
    ) -> Result<InvokeActionResponse, CallError> {
        let call_guard = self.hooks.engine().track_call(call);
        self.ensure_schema(call).await;

        let pending = match self.hooks.before_invoke(call, &request).await {
            Ok(pending) => pending,
            Err(diagnostics) => {
                // The action is blocked. The response can carry diagnostics only in a completion event.
                let completed = InvokeActionEvent::Completed(diagnostics);
                return Ok(InvokeActionResponse { events: futures::stream::once(async { completed }).boxed() });
            }
        };

        let response = self.inner.invoke_action(call, request).await?;
        let hooks = Arc::clone(&self.hooks);
        let call = call.clone();

        // Skip the post hook if the stream has no completion event to carry its diagnostics.
        let events = response.events.scan(Some(pending), move |pending, mut event| {
            // The call stays in flight until its stream ends.
            let _call_guard = &call_guard;

            let hooks = Arc::clone(&hooks);
            let call = call.clone();
            let pending = match event {
                InvokeActionEvent::Completed(_) => pending.take(),
                InvokeActionEvent::Progress(_) => None,
            };

            async move {
                if let InvokeActionEvent::Completed(diagnostics) = &mut event
                    && let Some(pending) = pending
                {
                    let warnings = hooks.after_invoke(&call, pending, diagnostics).await;
                    diagnostics.extend(warnings);
                }
                Some(event)
            }
        });

        Ok(InvokeActionResponse { events: events.boxed() })
    }
}

/// Appends the integrations' diagnostics to a successful response.
fn append_diagnostics<T>(
    result: &mut Result<T, CallError>,
    hook_diagnostics: Diagnostics,
    diagnostics: impl Fn(&mut T) -> &mut Diagnostics,
) {
    if let Ok(response) = result {
        diagnostics(response).extend(hook_diagnostics);
    }
}
