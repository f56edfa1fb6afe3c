//! Builds HTTP clients. Nothing else in denobridge configures proxies or TLS for HTTP.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use reqwest::header::HeaderMap;
use reqwest::{Method, Proxy, RequestBuilder, Url};
use rustls::ClientConfig;

use crate::proxy::ProxyConfig;
use crate::trust::{INVALID_CERTIFICATE, TrustVerifier, rejection_reason};
use crate::{FetchErrorKind, causes};

/// The default `User-Agent` header.
pub const USER_AGENT: &str = concat!("denobridge/", env!("CARGO_PKG_VERSION"));

const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);

/// Looks up an environment variable. An empty variable counts as unset.
pub(crate) type EnvLookup<'v> = &'v dyn Fn(&str) -> Option<String>;

/// An HTTP client that does not follow redirects and never uses a proxy for loopback addresses. Clones share
/// connections.
///
/// Creating a client reads no files. An invalid proxy or certificate variable only fails the requests that depend on
/// it.
#[derive(Clone, Debug)]
pub struct Client {
    inner: reqwest::Client,
    proxies: Arc<ProxyConfig>,
    trust: Arc<TrustVerifier>,
}

impl Client {
    /// Creates a client for the environment of this process.
    ///
    /// # Errors
    /// Returns the cause if TLS cannot be initialized.
    pub fn system() -> Result<Self, String> {
        Self::new(|name| std::env::var(name).ok(), Path::new(""), HeaderMap::new(), CONNECT_TIMEOUT)
    }

    /// Creates a client for the given environment variables, whose paths are relative to `dir`. Every request
    /// carries `headers`.
    ///
    /// # Errors
    /// Returns the cause if TLS cannot be initialized.
    pub fn new(
        variable: impl Fn(&str) -> Option<String>,
        dir: &Path,
        headers: HeaderMap,
        connect_timeout: Duration,
    ) -> Result<Self, String> {
        let variables = |name: &str| variable(name).filter(|value| !value.is_empty());
        let proxies = Arc::new(ProxyConfig::new(&variables));
        let trust = Arc::new(TrustVerifier::new(&variables, dir));

        // rustls requires `dangerous` for any custom verifier. This one checks certificates against the environment's
        // trust store, which it loads on first use.
        let mut tls = ClientConfig::builder_with_provider(denobridge_tls::provider())
            .with_safe_default_protocol_versions()
            .map_err(|error| causes(&error))?
            .dangerous()
            .with_custom_certificate_verifier(Arc::clone(&trust) as _)
            .with_no_client_auth();
        tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];

        // Errors can be ignored here, because `Client::request` has already rejected any URL whose proxy is invalid.
        let proxy_config = Arc::clone(&proxies);
        let proxy = Proxy::custom(move |url| proxy_config.select_proxy(url).ok().flatten());

        let inner = reqwest::Client::builder()
            .user_agent(USER_AGENT)
            .default_headers(headers)
            .connect_timeout(connect_timeout)
            .redirect(reqwest::redirect::Policy::none())
            .tls_backend_preconfigured(tls)
            .proxy(proxy)
            .build()
            .map_err(|error| causes(&error))?;
        Ok(Self { inner, proxies, trust })
    }

    /// Starts a request.
    ///
    /// # Errors
    /// Fails if the proxy variable that applies to `url` has an invalid value.
    pub fn request(&self, method: Method, url: &Url) -> Result<RequestBuilder, FetchErrorKind> {
        self.proxies.select_proxy(url)?;
        Ok(self.inner.request(method, url.clone()))
    }

    /// Classifies a request error as a certificate error or a connection error.
    #[must_use]
    pub fn explain(&self, error: reqwest::Error) -> FetchErrorKind {
        let Some(rejection) = rejection_reason(&error) else {
            return FetchErrorKind::Connection(causes(&error.without_url()));
        };

        let mut reasons = vec![format!("{INVALID_CERTIFICATE}: {rejection}")];
        reasons.extend_from_slice(self.trust.load_errors());
        FetchErrorKind::Certificate(reasons.join("; "))
    }
}
