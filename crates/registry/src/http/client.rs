//! The headers, logins and limits of registry requests.

use std::path::{Path, PathBuf};

use denobridge_http::{self as download, Client, Document, Downloader, FetchError, FetchErrorKind, OriginTokens};
use reqwest::Url;
use reqwest::header::{ACCEPT, HeaderMap, HeaderValue, USER_AGENT};

use super::netrc;
use crate::cli_config::ConfigurationError;
use crate::environment::Environment;
use crate::error::InstallError;
use crate::limits::{DOWNLOAD_TIMEOUT, Limits, MAX_DOCUMENT_BYTES, PACKAGE_BYTES, REQUEST_TIMEOUT};

/// The Terraform version to report. Registries reject clients that look too old.
const TERRAFORM_VERSION: &str = "1.11.4";

/// The HTTP client for registries and network mirrors.
#[derive(Clone, Debug)]
pub(crate) struct HttpClient {
    downloader: Downloader,
    limits: Limits,
    netrc: Option<PathBuf>,
}

impl HttpClient {
    /// Creates a client that uses the proxies and certificate authorities configured in `environment`.
    pub(crate) fn new(environment: &Environment, limits: Limits) -> Result<Self, InstallError> {
        let variable = |name: &str| environment.variable(name).map(str::to_owned);
        let working_dir = environment.resolve("");
        let headers = default_headers(environment);

        let client = Client::new(variable, &working_dir, headers, limits.request_timeout)
            .map_err(|reason| ConfigurationError::new("the TLS and proxy settings", reason))?;
        Ok(Self { downloader: Downloader::new(client), limits, netrc: netrc::path(environment) })
    }

    /// Reads a JSON or text document.
    pub(crate) async fn get(&self, url: &Url, access: &OriginTokens) -> Result<Document, FetchError> {
        let limits = download::Limits {
            max_bytes: Some(MAX_DOCUMENT_BYTES),
            size_setting: None,
            timeout: Some(self.limits.request_timeout),
            timeout_setting: Some(REQUEST_TIMEOUT),
            retries: self.limits.request_retries,
            retry_timeouts: true,
            first_delay: self.limits.first_pause,
        };
        self.downloader.read(url, access, limits).await
    }

    /// Reads a document and, like OpenTofu, requires the JSON content type. This detects captive portals.
    pub(crate) async fn get_json(&self, url: &Url, access: &OriginTokens) -> Result<Document, FetchError> {
        let document = self.get(url, access).await?;

        let content_type =
            document.headers.get("content-type").and_then(|value| value.to_str().ok()).unwrap_or_default();
        let media_type = content_type.split(';').next().map(str::trim);
        if media_type != Some("application/json") {
            let kind = FetchErrorKind::NotJson(content_type.to_owned());
            return Err(FetchError::new(&document.url, access, kind));
        }

        Ok(document)
    }

    /// Downloads a provider archive to `path`.
    pub(crate) async fn download(
        &self,
        url: &Url,
        access: &OriginTokens,
        retries: Option<u32>,
        path: &Path,
    ) -> Result<(), InstallError> {
        let limits = download::Limits {
            max_bytes: Some(self.limits.package_bytes),
            size_setting: Some(PACKAGE_BYTES),
            timeout: Some(self.limits.download_timeout),
            timeout_setting: Some(DOWNLOAD_TIMEOUT),
            retries: retries.unwrap_or(self.limits.download_retries),
            retry_timeouts: false,
            first_delay: self.limits.first_pause,
        };

        self.download_with_auth(url, access, limits, path).await.map_err(|error| match error.failure {
            FetchErrorKind::Write(error) => InstallError::io(path)(error),
            _ => error.into(),
        })
    }

    /// Downloads `url` with the registry's token if there is one, or else with the login from `.netrc`.
    ///
    /// Terraform sends only the `.netrc` login, whereas OpenTofu never sends that login. To support servers set up for
    /// either tool, a rejected request is retried with the other credentials.
    async fn download_with_auth(
        &self,
        url: &Url,
        access: &OriginTokens,
        limits: download::Limits,
        path: &Path,
    ) -> Result<(), FetchError> {
        let save = |access| self.downloader.save(url, access, limits, path);
        let Some(login) = self.netrc.as_deref().and_then(|netrc| netrc::find_credentials(netrc, url)) else {
            return save(access).await;
        };

        let (preferred, fallback) = if access.token(url).is_some() { (access, &login) } else { (&login, access) };
        let is_rejection = |error: &FetchError| matches!(error.status(), Some(400 | 401 | 403 | 404));

        let first_error = match save(preferred).await {
            Err(error) if is_rejection(&error) => error,
            result => return result,
        };

        // If both attempts are rejected, report the error for the preferred credentials.
        match save(fallback).await {
            Err(error) if is_rejection(&error) => Err(first_error),
            result => result,
        }
    }
}

fn default_headers(environment: &Environment) -> HeaderMap {
    let mut user_agent = environment.variable("OPENTOFU_USER_AGENT").unwrap_or(download::USER_AGENT).to_owned();
    if let Some(suffix) = environment.variable("TF_APPEND_USER_AGENT") {
        user_agent.push(' ');
        user_agent.push_str(suffix.trim());
    }
    let user_agent = HeaderValue::from_str(&user_agent).unwrap_or(HeaderValue::from_static(download::USER_AGENT));

    let mut headers = HeaderMap::new();
    headers.insert(USER_AGENT, user_agent);
    headers.insert(ACCEPT, HeaderValue::from_static("application/json, */*;q=0.5"));
    headers.insert("X-Terraform-Version", HeaderValue::from_static(TERRAFORM_VERSION));
    headers
}
