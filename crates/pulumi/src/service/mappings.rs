//! Handles the mapping requests of `pulumi convert`: a package's Terraform provider and its name translations.

use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::{catalog_mapped_provider, catalog_mapping};
use tokio_util::sync::CancellationToken;

use super::InstanceState;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::package::LoadedPackage;
use crate::proto::pulumirpc::{GetMappingRequest, GetMappingResponse, GetMappingsRequest, GetMappingsResponse};

/// The mapping keys that Terraform converters use.
const MAPPING_KEYS: [&str; 2] = ["terraform", "tf"];

pub(super) async fn list(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: GetMappingsRequest,
) -> Result<GetMappingsResponse, RequestError> {
    let package = mapped_package(&instance, token, "GetMappings").await?;
    if !MAPPING_KEYS.contains(&request.key.as_str()) {
        return Ok(GetMappingsResponse::default());
    }

    Ok(GetMappingsResponse { providers: vec![provider_name(&package)] })
}

pub(super) async fn get(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: GetMappingRequest,
) -> Result<GetMappingResponse, RequestError> {
    let package = mapped_package(&instance, token, "GetMapping").await?;
    if !MAPPING_KEYS.contains(&request.key.as_str()) {
        return Ok(GetMappingResponse::default());
    }

    let provider = provider_name(&package);
    let requested = request.provider;
    if !requested.is_empty() && requested != provider {
        let message = format!("no mapping for provider {requested:?}: this package bridges {provider:?}");
        return Err(RequestError::InvalidRequest(Hinted::new(message)));
    }

    let mapping = catalog_mapping(&package.schema, &package.served.package.names, &package.served.version)
        .map_err(|error| package.served.unavailable_error("generate the mapping", error))?;
    Ok(GetMappingResponse { provider, data: mapping.to_string().into_bytes() })
}

/// Returns the package that a mapping describes. An unparameterized bridge has no provider to map.
async fn mapped_package(
    instance: &InstanceState,
    token: CancellationToken,
    procedure: &'static str,
) -> Result<Arc<LoadedPackage>, RequestError> {
    let package = instance.packages.latest(&instance.provider_call(token)).await?;

    let is_bridge = package.served.conventions == Conventions::GoBridge;
    if is_bridge && instance.packages.latest_parameterized().is_none() {
        return Err(RequestError::Unimplemented(procedure));
    }
    Ok(package)
}

/// Returns the provider's name in Terraform configurations.
fn provider_name(package: &LoadedPackage) -> String {
    if package.served.conventions == Conventions::GoBridge {
        catalog_mapped_provider(&package.schema, &package.served.package.names)
    } else {
        package.served.name.clone()
    }
}
