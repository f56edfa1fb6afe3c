//! Under `denobridge run`, keeps the secrets of other providers out of this provider's recording.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use denobridge_core::provider::*;
use denobridge_core::recording::Recorder;
use denobridge_core::{Call, CallError, Diagnostic, Provider};
use parking_lot::Mutex;

use crate::hooks::Hooks;

/// A provider layer that passes the run's secrets to a recorder before each request.
///
/// The layer must be placed between the hooks and the recorded provider.
pub struct RunSecrets {
    inner: Arc<dyn Provider>,
    hooks: Arc<Hooks>,
    recorder: Arc<Recorder>,
    /// How many secrets the recorder has received.
    cursor: Mutex<usize>,
    /// Whether the provider has been configured. A provider that only validates must not join the run.
    has_joined: AtomicBool,
    /// Reports that the recorder was stopped.
    warning: OnceLock<Diagnostic>,
}

impl RunSecrets {
    /// Wraps a provider that `recorder` records. Outside a run, returns the provider as it is.
    #[must_use]
    pub fn around(inner: Arc<dyn Provider>, hooks: Arc<Hooks>, recorder: Arc<Recorder>) -> Arc<dyn Provider> {
        if !hooks.engine().shares_secrets() {
            return inner;
        }

        hooks.collect_state_file_secrets();
        let layer = Self {
            inner,
            hooks,
            recorder,
            cursor: Mutex::default(),
            has_joined: AtomicBool::new(false),
            warning: OnceLock::new(),
        };
        Arc::new(Layered(layer))
    }

    /// Passes new secrets to the recorder. Stops the recorder if the state's secrets are unknown.
    async fn update_recorder(&self) {
        if let Err(error) = self.hooks.collect_stored_secrets().await {
            self.recorder.stop(&error.message);
            self.warning
                .get_or_init(|| Diagnostic::warning("DENOBRIDGE_RECORD: stopped recording this provider", error));
            return;
        }

        let engine = self.hooks.engine();
        if self.has_joined.load(Ordering::Relaxed) {
            engine.sync_secrets().await;
        }

        let mut cursor = self.cursor.lock();
        for secret in engine.known_secrets().export_shared(&mut cursor) {
            self.recorder.placeholders().text(&secret.text);
        }
    }
}

/// Implements the layer for the requests that can be the first to contain a value from another provider.
macro_rules! update_before {
    ($($method:ident($request:ty) -> $response:ty;)*) => {
        #[async_trait]
        impl Layer for RunSecrets {
            fn inner(&self) -> &dyn Provider {
                &*self.inner
            }

            async fn configure_provider(
                &self,
                call: &Call,
                request: ConfigureProviderRequest,
            ) -> Result<ConfigureProviderResponse, CallError> {
                self.has_joined.store(true, Ordering::Relaxed);
                self.update_recorder().await;

                let mut response = self.inner.configure_provider(call, request).await?;
                response.diagnostics.extend(self.warning.get().cloned());
                Ok(response)
            }

            $(async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                self.update_recorder().await;
                self.inner.$method(call, request).await
            })*
        }
    };
}

update_before! {
    validate_provider_config(ValidateProviderConfigRequest) -> ValidateProviderConfigResponse;
    validate_resource_config(ValidateResourceConfigRequest) -> ValidateResourceConfigResponse;
    validate_data_resource_config(ValidateDataResourceConfigRequest) -> ValidateDataResourceConfigResponse;
    validate_ephemeral_resource_config(ValidateEphemeralResourceConfigRequest) -> ValidateEphemeralResourceConfigResponse;
    validate_list_resource_config(ValidateListResourceConfigRequest) -> ValidateListResourceConfigResponse;
    validate_action_config(ValidateActionConfigRequest) -> ValidateActionConfigResponse;
    upgrade_resource_state(UpgradeResourceStateRequest) -> UpgradeResourceStateResponse;
    move_resource_state(MoveResourceStateRequest) -> MoveResourceStateResponse;
    import_resource_state(ImportResourceStateRequest) -> ImportResourceStateResponse;
    read_resource(ReadResourceRequest) -> ReadResourceResponse;
    plan_resource_change(PlanResourceChangeRequest) -> PlanResourceChangeResponse;
    apply_resource_change(ApplyResourceChangeRequest) -> ApplyResourceChangeResponse;
    read_data_source(ReadDataSourceRequest) -> ReadDataSourceResponse;
    plan_action(PlanActionRequest) -> PlanActionResponse;
    call_function(CallFunctionRequest) -> CallFunctionResponse;
}
