//! Reports provider build errors to the host.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::{Call, CallError, Diagnostic, Provider};

use crate::provider::BuildError;

/// Returns the built provider, or a stub that reports the build error when the host requests the schema.
///
/// If a plugin exits before the handshake, Terraform hides its output and suggests an architecture mismatch. Serving
/// the stub lets the user see the real error.
pub fn explained(built: Result<impl Provider + 'static, BuildError>) -> Arc<dyn Provider> {
    match built {
        Ok(provider) => Arc::new(provider),
        Err(error) => Arc::new(BuildErrorProvider(error)),
    }
}

struct BuildErrorProvider(BuildError);

#[async_trait]
impl Provider for BuildErrorProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        let detail = format!("{}\n\nThis is a bug in the provider. Report it to the provider developers.", self.0);
        let diagnostics = Diagnostic::error("Invalid provider implementation", detail).into();
        Ok(GetProviderSchemaResponse { diagnostics, ..GetProviderSchemaResponse::default() })
    }
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Type;
    use denobridge_core::schema::{Attribute, Block, Schema};

    use super::*;
    use crate::ProviderBuilder;

    #[tokio::test]
    async fn schema_response_reports_all_build_errors() {
        let required = |name| Attribute { required: true, ..Attribute::new(name, Type::String) };
        let block = Block { attributes: vec![required("count!"), required("Bad-Name")], ..Block::default() };
        let builder = ProviderBuilder::new("example").config_schema(Schema { version: 0, block });
        let provider = explained(builder.build());
        let response = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
        let message = &response.diagnostics.errors().next().unwrap().detail;
        assert!(
            message.contains("2 errors") && message.contains("count!") && message.contains("Bad-Name"),
            "{message}"
        );
    }
}
