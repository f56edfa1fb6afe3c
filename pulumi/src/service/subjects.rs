//! Identifies the target of a request. All resource and provider requests use the same three fields.

use denobridge_core::call::PulumiMethod;
use tokio_util::sync::CancellationToken;

use super::Shared;
use crate::errors::Failure;
use crate::lifecycle::{EngineRequest, Subject};
use crate::proto::pulumirpc::*;

/// A request about a resource or a provider.
pub(super) trait About {
    fn subject(&self) -> Subject;
}

macro_rules! about {
    ($($request:ident)*) => {
        $(
            impl About for $request {
                fn subject(&self) -> Subject {
                    Subject::new(self.urn.clone(), self.name.clone(), self.r#type.clone())
                }
            }
        )*
    };
}

about! { CheckRequest DiffRequest CreateRequest ReadRequest UpdateRequest DeleteRequest }

impl About for ConfigureRequest {
    fn subject(&self) -> Subject {
        let text = |field: &Option<String>| field.clone().unwrap_or_default();
        Subject::new(text(&self.urn), text(&self.name), text(&self.r#type))
    }
}

impl Shared {
    /// Builds the request context. `timeout` is in seconds, and 0 means no timeout.
    pub(super) async fn operation(
        &self,
        method: PulumiMethod,
        token: CancellationToken,
        request: &impl About,
        timeout: f64,
    ) -> Result<EngineRequest, Failure> {
        let subject = request.subject();
        let call = self.general_call(token.clone());
        // Older engines do not identify the provider in Configure.
        let package = match subject.package() {
            "" => self.packages.latest(&call).await?,
            name => self.packages.named(&call, Some(name)).await?,
        };
        let surroundings = self.surroundings(token, timeout);
        if subject.is_provider() {
            return Ok(EngineRequest::on_provider(method, package, subject, surroundings));
        }
        self.require_configured()?;
        EngineRequest::on_resource(method, package, subject, surroundings)
    }
}
