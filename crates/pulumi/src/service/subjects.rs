//! Identifies the target of a request. All resource and provider requests use the same three fields.

use denobridge_core::call::PulumiMethod;
use tokio_util::sync::CancellationToken;

use super::InstanceState;
use crate::errors::RequestError;
use crate::proto::pulumirpc::*;
use crate::request::EngineRequest;
use crate::resource::Subject;

/// A request about a resource or a provider.
pub(super) trait HasSubject {
    fn subject(&self) -> Subject;
}

macro_rules! impl_subject {
    ($($request:ident)*) => {
        $(
            impl HasSubject for $request {
                fn subject(&self) -> Subject {
                    Subject::new(self.urn.clone(), self.name.clone(), self.r#type.clone())
                }
            }
        )*
    };
}

impl_subject! { CheckRequest DiffRequest CreateRequest ReadRequest UpdateRequest DeleteRequest }

impl HasSubject for ConfigureRequest {
    fn subject(&self) -> Subject {
        let text = |field: &Option<String>| field.clone().unwrap_or_default();
        Subject::new(text(&self.urn), text(&self.name), text(&self.r#type))
    }
}

impl InstanceState {
    /// Builds the request context. `timeout` is in seconds, and 0 means no timeout.
    pub(super) async fn engine_request(
        &self,
        method: PulumiMethod,
        token: CancellationToken,
        request: &impl HasSubject,
        timeout: f64,
    ) -> Result<EngineRequest, RequestError> {
        let subject = request.subject();
        let call = self.provider_call(token.clone());
        let package = match subject.package() {
            // Older engines do not identify the provider in Configure.
            "" => self.packages.latest(&call).await?,
            name => self.packages.get(&call, Some(name)).await?,
        };

        let context = self.operation_context(token, timeout);
        let operation = if subject.is_provider() {
            EngineRequest::for_provider(method, package, subject, context)
        } else {
            self.require_configured()?;
            EngineRequest::for_resource(method, package, subject, context)?
        };

        self.replacements.join(&self.engine, &operation.subject.urn);
        Ok(operation)
    }
}
