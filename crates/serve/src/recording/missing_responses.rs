//! Keeps older recordings replayable by responding to the requests that later versions added.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::call::PulumiMethod;
use denobridge_core::provider::{
    Layer, Layered, ReadResourceRequest, ReadResourceResponse, ValidateResourceConfigRequest,
    ValidateResourceConfigResponse,
};
use denobridge_core::{Call, CallError, Provider};
use denobridge_terraform::recording::Tape;

/// Wraps a replay provider to supply the responses that `tape`, recorded by `version`, may lack.
pub(super) fn supply(inner: Arc<dyn Provider>, tape: &Arc<Tape>, version: &str) -> Arc<dyn Provider> {
    let lacks_reads = semver::Version::parse(version).is_ok_and(|version| version < semver::Version::new(0, 10, 0));
    Arc::new(Layered(MissingResponses { inner, tape: Arc::clone(tape), lacks_reads }))
}

struct MissingResponses {
    inner: Arc<dyn Provider>,
    tape: Arc<Tape>,
    /// Whether the recorded version planned some changes without reading the resource.
    lacks_reads: bool,
}

impl MissingResponses {
    /// Returns `true` if `call` belongs to `method` and was not recorded. The replay then does not report it.
    fn take_unrecorded(&self, call: &Call, method: PulumiMethod) -> bool {
        let is_method = call.extension::<PulumiMethod>().is_some_and(|actual| *actual == method);
        is_method && !self.tape.take_unknown().is_empty()
    }
}

#[async_trait]
impl Layer for MissingResponses {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    /// Returns the stored state for an unrecorded read in a Diff, because the recorded run planned from that state.
    async fn read_resource(
        &self,
        call: &Call,
        request: ReadResourceRequest,
    ) -> Result<ReadResourceResponse, CallError> {
        let response = self.inner.read_resource(call, request.clone()).await;
        if response.is_ok() || !self.lacks_reads || !self.take_unrecorded(call, PulumiMethod::Diff) {
            return response;
        }

        Ok(ReadResourceResponse {
            new_state: request.current_state,
            private: request.private,
            new_identity: request.current_identity,
            ..ReadResourceResponse::default()
        })
    }

    /// Accepts unrecorded drift, which a refresh before 0.5.0 did not validate. The Read response is still compared.
    async fn validate_resource_config(
        &self,
        call: &Call,
        request: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        let response = self.inner.validate_resource_config(call, request).await;
        if response.is_ok() || !self.take_unrecorded(call, PulumiMethod::Read) {
            return response;
        }

        Ok(ValidateResourceConfigResponse::default())
    }
}
