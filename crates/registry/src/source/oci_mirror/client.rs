//! Sends requests to an OCI repository, and authenticates when the registry requires it.
//!
//! <https://distribution.github.io/distribution/spec/auth/token/>

use std::sync::Arc;

use denobridge_core::url::redact_url;
use denobridge_http::Credentials;
use reqwest::Url;
use serde::Deserialize;
use tokio::sync::Mutex;

use super::header::{Challenge, parse_challenges};
use crate::cli_config::{CliConfig, ConfigurationError, OciLogin, Repository, Token};
use crate::environment::Environment;
use crate::error::InstallError;
use crate::http::{Document, FetchError, HttpClient, OriginTokens};
use crate::source::response_error;

/// The source that messages name for a token that was issued without credentials.
const ANONYMOUS_LOGIN: &str = "an anonymous login";

/// The client for one repository.
pub(super) struct Client {
    pub(super) repository: Repository,
    http: HttpClient,
    configuration: Arc<CliConfig>,
    environment: Environment,
    /// The result of the last authentication.
    token: Mutex<Option<Token>>,
}

/// The response of a token service, which may use either field.
#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}

impl Client {
    pub(super) fn new(
        repository: Repository,
        http: HttpClient,
        configuration: Arc<CliConfig>,
        environment: Environment,
    ) -> Self {
        Self { repository, http, configuration, environment, token: Mutex::default() }
    }

    /// Resolves a path within the repository's API.
    pub(super) fn url(&self, path: &str) -> Result<Url, InstallError> {
        self.repository.url.join(path).map_err(|error| response_error(&self.repository.url, error.to_string()))
    }

    /// Returns the current token, scoped to the registry because archives are often redirected to a storage service.
    pub(super) async fn credentials(&self) -> OriginTokens {
        let mut access = OriginTokens::default();
        access.grant(&self.repository.url, self.token.lock().await.as_ref());
        access
    }

    /// Fetches a document. Returns `None` for 404.
    pub(super) async fn get(&self, url: &Url, accept: Option<&'static str>) -> Result<Option<Document>, InstallError> {
        let credentials = self.credentials().await.accepting(accept);
        let mut result = self.http.get(url, &credentials).await;

        // If the registry requires authentication, authenticate and retry once.
        if let Err(error) = &result
            && let Some(challenge) = self.select_challenge(error)
            && let Some(token) = self.authenticate(&challenge).await?
        {
            *self.token.lock().await = Some(token);
            let credentials = self.credentials().await.accepting(accept);
            result = self.http.get(url, &credentials).await;
        }

        match result {
            Ok(document) => Ok(Some(document)),
            Err(error) if error.status() == Some(404) => Ok(None),
            Err(error) => Err(self.with_auth_hint(error)),
        }
    }

    /// Selects the authentication challenge to respond to, preferring `Bearer` to `Basic`.
    ///
    /// Challenges from other hosts are ignored: a redirect target must not decide who receives the credentials.
    fn select_challenge(&self, error: &FetchError) -> Option<Challenge> {
        if error.status() != Some(401) || error.host != self.repository.url.authority() {
            return None;
        }

        error
            .challenges
            .iter()
            .flat_map(|header| parse_challenges(header))
            .filter(|challenge| matches!(challenge.scheme.as_str(), "bearer" | "basic"))
            .min_by_key(|challenge| challenge.scheme != "bearer")
    }

    async fn authenticate(&self, challenge: &Challenge) -> Result<Option<Token>, InstallError> {
        let timeout = self.configuration.limits.request_timeout;
        let password = match self.configuration.oci.find_login(&self.repository, &self.environment, timeout).await? {
            Some(OciLogin::AccessToken(token)) => return Ok(Some(token)),
            Some(OciLogin::Password(password)) => Some(password),
            None => None,
        };

        if challenge.scheme == "basic" {
            return Ok(password);
        }
        self.request_token(challenge, password).await.map(Some)
    }

    /// Requests a token from the service that the registry names. Public repositories issue one without a password.
    async fn request_token(&self, challenge: &Challenge, password: Option<Token>) -> Result<Token, InstallError> {
        let realm = challenge.parameters.get("realm").map_or("", String::as_str);
        let Some(mut url) = Url::parse(realm).ok().filter(|url| url.scheme() == "https") else {
            let reason = format!("the token service {:?} is not an https:// URL", redact_url(realm));
            return Err(response_error(&self.repository.url, reason));
        };

        let default_scope = format!("repository:{}:pull", self.repository.name);
        let scopes = challenge.parameters.get("scope").unwrap_or(&default_scope).split_whitespace();
        url.query_pairs_mut()
            .extend_pairs(challenge.parameters.get_key_value("service"))
            .extend_pairs(scopes.map(|scope| ("scope", scope)));

        let mut access = OriginTokens::default();
        access.grant(&url, password.as_ref());
        let response = self.http.get(&url, &access).await.map_err(|error| self.with_auth_hint(error))?;

        // Discard the parser's error, which could quote the token.
        let no_token = || response_error(&url, "the response contains no token");
        let body: TokenResponse = serde_json::from_slice(&response.body).map_err(|_| no_token())?;
        let secret =
            body.access_token.into_iter().chain(body.token).find(|token| !token.is_empty()).ok_or_else(no_token)?;

        let source = match password {
            Some(password) => password.found_in,
            None => ANONYMOUS_LOGIN.to_owned(),
        };
        Ok(Token::new(secret, source))
    }

    /// Adds an OCI-specific hint to authentication errors, because the usual hint about registry tokens does not apply.
    fn with_auth_hint(&self, error: FetchError) -> InstallError {
        if !matches!(error.status(), Some(401 | 403)) {
            return error.into();
        }

        let host = &self.repository.host;
        let hint = match &*error.credentials {
            Credentials::Sent(from) if from != ANONYMOUS_LOGIN => {
                format!("check that the credentials from {from} are valid and can read this repository")
            }
            _ => format!(
                "run `docker login {host}`, or add an `oci_credentials {host:?}` block to the CLI configuration"
            ),
        };

        ConfigurationError::new(format!("the OCI repository {}", self.repository), error.to_string())
            .with_hint(hint)
            .into()
    }
}
