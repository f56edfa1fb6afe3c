//! Handles the mapping requests of `pulumi convert`: a package's Terraform provider and its name translations.

use std::sync::Arc;

use denobridge_sdk_gen::{catalog_mapped_provider, catalog_mapping};

use super::InstanceState;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::package::LoadedPackage;
use crate::proto::pulumirpc::{GetMappingRequest, GetMappingResponse, GetMappingsRequest, GetMappingsResponse};

/// The mapping keys that Terraform converters use.
const MAPPING_KEYS: [&str; 2] = ["terraform", "tf"];

pub(super) fn list(shared: &InstanceState, request: &GetMappingsRequest) -> Result<GetMappingsResponse, RequestError> {
    let package = bridged_package(shared, "GetMappings")?;
    let known = MAPPING_KEYS.contains(&request.key.as_str()).then(|| provider_name(&package));
    Ok(GetMappingsResponse { providers: known.into_iter().collect() })
}

pub(super) fn get(shared: &InstanceState, request: &GetMappingRequest) -> Result<GetMappingResponse, RequestError> {
    let package = bridged_package(shared, "GetMapping")?;
    if !MAPPING_KEYS.contains(&request.key.as_str()) {
        return Ok(GetMappingResponse::default());
    }
    let provider = provider_name(&package);
    if !request.provider.is_empty() && request.provider != provider {
        let wanted = &request.provider;
        return Err(RequestError::InvalidRequest(format!(
            "no mapping for provider {wanted:?}: this package bridges {provider:?}"
        )));
    }
    let mapping = catalog_mapping(&package.schema, &package.served.package.names, &package.served.version);
    let mapping = mapping.map_err(|error| package.served.unavailable_error("generate the mapping", error))?;
    Ok(GetMappingResponse { provider, data: mapping.to_string().into_bytes() })
}

/// Returns the package if it is bridged. Script packages are not conversion targets.
fn bridged_package(shared: &InstanceState, procedure: &'static str) -> Result<Arc<LoadedPackage>, RequestError> {
    match shared.packages.latest_parameterized() {
        Some(package) if package.served.conventions == Conventions::GoBridge => Ok(package),
        _ => Err(RequestError::Unimplemented(procedure)),
    }
}

fn provider_name(package: &LoadedPackage) -> String {
    catalog_mapped_provider(&package.schema, &package.served.package.names)
}
