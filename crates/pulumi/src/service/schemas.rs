//! Handles GetSchema.

use std::sync::Arc;

use denobridge_sdk_gen::{SdkLanguage, adapt_schema};
use tokio_util::sync::CancellationToken;

use super::{FLUSH_TIMEOUT, InstanceState};
use crate::errors::RequestError;
use crate::proto::pulumirpc::{GetSchemaRequest, GetSchemaResponse, LogSeverity};

/// Returns the package's schema, adapted to the language that the engine needs it for.
pub(super) async fn get(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: GetSchemaRequest,
) -> Result<GetSchemaResponse, RequestError> {
    let name = Some(request.subpackage_name.as_str()).filter(|name| !name.is_empty());
    let package = instance.packages.get(&instance.provider_call(token), name).await?;
    let schema = package.served.generate_schema()?;

    let context = &instance.deployment.sdk;
    let Some(language) = context.schema_language() else { return Ok(GetSchemaResponse { schema }) };
    let adapted =
        adapt_schema(schema, language).map_err(|error| package.served.unavailable_error("adapt the schema", error))?;

    for warning in adapted.warnings {
        instance.engine.warn_once("", warning);
    }

    // Log the real import path, because some Pulumi versions print their default path regardless of the schema.
    if let Some(path) = adapted.go_import_path
        && language == SdkLanguage::Go
        && context.adds_package()
    {
        instance.engine.line(LogSeverity::Info, "", format!("the import path of the Go SDK is \"{path}\""));
    }

    instance.engine.flush(FLUSH_TIMEOUT).await;
    Ok(GetSchemaResponse { schema: adapted.json })
}
