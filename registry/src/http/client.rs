//! The headers, certificates and limits of registry requests.

use std::path::Path;

use denobridge_download::{self as download, Access, Document, Downloader, Failure, FetchError, causes};
use reqwest::header::{ACCEPT, HeaderMap, HeaderValue, USER_AGENT};
use reqwest::{Certificate, Url};

use super::proxy;
use crate::cli_config::ConfigurationError;
use crate::environment::Environment;
use crate::error::InstallError;
use crate::limits::{DOCUMENT_BYTES, DOWNLOAD_TIMEOUT, Limits, PACKAGE_BYTES, REQUEST_TIMEOUT};

/// The Terraform version to report. Registries reject clients that look too old.
const TERRAFORM_VERSION: &str = "1.11.4";

/// The HTTP client for registries and network mirrors.
#[derive(Clone, Debug)]
pub(crate) struct Http {
    downloader: Downloader,
    limits: Limits,
}

impl Http {
    /// A client with the proxies and certificate authorities of the environment.
    pub(crate) fn new(environment: &Environment, limits: Limits) -> Result<Self, InstallError> {
        let mut builder = download::client_builder()
            .default_headers(headers(environment))
            .connect_timeout(limits.request_timeout)
            .no_proxy()
            .tls_certs_merge(certificates(environment)?);
        for proxy in proxy::from(environment)? {
            builder = builder.proxy(proxy);
        }
        let downloader =
            Downloader::new(builder).map_err(|reason| ConfigurationError::new("the TLS and proxy settings", reason))?;
        Ok(Self { downloader, limits })
    }

    /// Reads a JSON or text document.
    pub(crate) async fn document(&self, url: &Url, access: &Access) -> Result<Document, FetchError> {
        let limits = download::Limits {
            max_bytes: Some(DOCUMENT_BYTES),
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
    pub(crate) async fn json(&self, url: &Url, access: &Access) -> Result<Document, FetchError> {
        let document = self.document(url, access).await?;
        if document.content_type.split(';').next().map(str::trim) != Some("application/json") {
            return Err(FetchError::new(&document.url, access, Failure::NotJson(document.content_type)));
        }
        Ok(document)
    }

    /// Downloads a provider archive to `path`.
    pub(crate) async fn download(
        &self,
        url: &Url,
        access: &Access,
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
        self.downloader.save(url, access, limits, path).await.map_err(|error| match error.failure {
            Failure::Write(error) => InstallError::io(path)(error),
            _ => error.into(),
        })
    }
}

fn headers(environment: &Environment) -> HeaderMap {
    let agent = environment.variable("OPENTOFU_USER_AGENT").unwrap_or(download::USER_AGENT).to_owned();
    let agent = match environment.variable("TF_APPEND_USER_AGENT") {
        Some(more) => format!("{agent} {}", more.trim()),
        None => agent,
    };
    let mut headers = HeaderMap::new();
    headers.insert(USER_AGENT, HeaderValue::from_str(&agent).unwrap_or(HeaderValue::from_static(download::USER_AGENT)));
    headers.insert(ACCEPT, HeaderValue::from_static("application/json, */*;q=0.5"));
    headers.insert("X-Terraform-Version", HeaderValue::from_static(TERRAFORM_VERSION));
    headers
}

/// Loads additional certificate authorities from `SSL_CERT_FILE` and `SSL_CERT_DIR`, on every platform.
fn certificates(environment: &Environment) -> Result<Vec<Certificate>, ConfigurationError> {
    const FILE: &str = "SSL_CERT_FILE";
    const FOLDERS: &str = "SSL_CERT_DIR";
    let mut files: Vec<_> = environment.folder(FILE).map(|file| (FILE, file)).into_iter().collect();
    for folder in environment.variable(FOLDERS).into_iter().flat_map(std::env::split_paths) {
        let folder = environment.resolve(folder);
        let unusable = |cause| ConfigurationError::variable(FOLDERS, format!("{}: {cause}", folder.display()));
        let entries = std::fs::read_dir(&folder).map_err(unusable)?;
        let paths = entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file());
        files.extend(paths.map(|path| (FOLDERS, path)));
    }
    let mut certificates = Vec::new();
    for (variable, file) in files {
        let unusable = |variable, cause: &dyn std::fmt::Display| {
            ConfigurationError::variable(variable, format!("{}: {cause}", file.display()))
        };
        let pem = std::fs::read(&file).map_err(|cause| unusable(variable, &cause))?;
        let read = Certificate::from_pem_bundle(&pem);
        certificates.extend(read.map_err(|cause| unusable(variable, &causes(&cause)))?);
    }
    Ok(certificates)
}
