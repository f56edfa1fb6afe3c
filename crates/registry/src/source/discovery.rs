//! Service discovery through `https://HOST/.well-known/terraform.json`.
//!
//! <https://developer.hashicorp.com/terraform/internals/remote-service-discovery>

use std::collections::BTreeMap;

use denobridge_core::url::redact_url;
use reqwest::Url;
use serde_json::Value;

use super::{parse_json, response_error};
use crate::cli_config::{CliConfig, Token};
use crate::error::InstallError;
use crate::http::{HttpClient, OriginTokens};

/// The service ID of provider registries.
pub(crate) const PROVIDERS_SERVICE: &str = "providers.v1";

/// A host's registry.
#[derive(Clone, Debug)]
pub(super) struct RegistryEndpoint {
    /// The base URL of the registry, with a trailing slash.
    pub(super) url: Url,
    /// The host's token, which is sent only to the host and to the registry URL that the host itself declares.
    pub(super) access: OriginTokens,
}

/// Discovers the registry URL, unless a `host` block configures it.
pub(super) async fn discover(
    http: &HttpClient,
    configuration: &CliConfig,
    host: &str,
) -> Result<RegistryEndpoint, InstallError> {
    let discovery_url = Url::parse(&format!("https://{host}/.well-known/terraform.json"))
        .map_err(|error| InstallError::Answer { place: host.to_owned(), reason: error.to_string() })?;

    let token = configuration.token_for(host).await?;
    let mut access = OriginTokens::default();
    access.grant(&discovery_url, token.as_ref());

    // A `host` block replaces discovery entirely, even if it lists no provider service.
    if let Some(configured) = configuration.registries.get(host) {
        let Some(service) = configured else {
            let place = "its `host` block in the CLI configuration".to_owned();
            return Err(InstallError::NoRegistry { host: host.to_owned(), place });
        };
        let url = service_url(&discovery_url, service)?;
        access.grant(&url, token.as_ref());
        return Ok(RegistryEndpoint { url, access });
    }

    let no_registry =
        |url: &Url| InstallError::NoRegistry { host: host.to_owned(), place: crate::http::display_url(url) };
    let document = match http.get_json(&discovery_url, &access).await {
        Err(error) if error.status() == Some(404) => return Err(no_registry(&discovery_url)),
        document => document?,
    };

    let services: BTreeMap<String, Value> = parse_json(&document)?;
    let Some(Value::String(service)) = services.get(PROVIDERS_SERVICE) else { return Err(no_registry(&document.url)) };
    let url = service_url(&document.url, service)?;

    // If discovery was redirected to another origin, that origin chose the registry URL. Do not send the original
    // host's token there; use the token that is configured for the registry URL's own host.
    let is_same_origin = document.url.origin() == discovery_url.origin();
    let token = if is_same_origin { token } else { token_for_url(&url, configuration).await? };
    access.grant(&url, token.as_ref());
    Ok(RegistryEndpoint { url, access })
}

/// Returns the configured token for a URL's host.
pub(super) async fn token_for_url(url: &Url, configuration: &CliConfig) -> Result<Option<Token>, InstallError> {
    let host = url.host_str().unwrap_or_default();
    let authority = match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    };

    let Ok(hostname) = crate::address::normalize_hostname(&authority) else { return Ok(None) };
    Ok(configuration.token_for(&hostname).await?)
}

fn service_url(base: &Url, service: &str) -> Result<Url, InstallError> {
    let mut url = match base.join(service) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => url,
        _ => return Err(response_error(base, format!("invalid service URL {:?}", redact_url(service)))),
    };

    if !url.path().ends_with('/') {
        let dir = format!("{}/", url.path());
        url.set_path(&dir);
    }
    Ok(url)
}
