//! The provider's settings and its HTTP client.

use denobridge_framework::prelude::*;
use reqwest::{Method, StatusCode, Url};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

/// Manages organizations, repositories and labels in Gitea.
#[derive(Model)]
pub(crate) struct ProviderConfig {
    /// The server's URL.
    #[tf(required, env = "GITEA_URL", validate = validators::regex("^https?://"))]
    url: String,
    /// An access token with the scopes `write:organization`, `write:repository` and `write:issue`.
    #[tf(required, env = "GITEA_TOKEN")]
    token: Secret<String>,
}

/// A client for Gitea's API.
pub(crate) struct Client {
    http: reqwest::Client,
    url: Url,
    token: Secret<String>,
}

/// Creates the client that every resource gets from `Context::data`.
pub(crate) async fn configure(request: ConfigureRequest<ProviderConfig>) -> Result<Client, Failure> {
    // This fails only if a provider instance has installed it already.
    #[expect(deprecated, reason = "ring starts faster than aws-lc-rs, but has no post-quantum algorithms")]
    let _ = rustls::crypto::ring::default_provider().install_default();

    // Gitea redirects the old path of a renamed object, which is no longer the object that the configuration names.
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build()?;
    let url = request.config.url.parse()?;

    Ok(Client { http, url, token: request.config.token })
}

impl Client {
    /// Returns `None` if the object does not exist.
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &[&str]) -> Result<Option<T>, Failure> {
        let Some(text) = self.request(Method::GET, path, None).await? else {
            return Ok(None);
        };

        let object = serde_json::from_str(&text)?;
        Ok(Some(object))
    }

    /// Creates or changes an object, and returns it.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &[&str],
        body: Json,
    ) -> Result<T, Failure> {
        let Some(text) = self.request(method, path, Some(body)).await? else {
            return Err(format!("/{} does not exist", path.join("/")).into());
        };

        Ok(serde_json::from_str(&text)?)
    }

    /// Deletes an object, unless it is already gone.
    pub(crate) async fn delete(&self, path: &[&str]) -> Result<(), Failure> {
        self.request(Method::DELETE, path, None).await?;
        Ok(())
    }

    async fn request(&self, method: Method, path: &[&str], body: Option<Json>) -> Result<Option<String>, Failure> {
        let mut url = self.url.clone();
        url.path_segments_mut().map_err(|()| "the URL has no path")?.pop_if_empty().extend(["api", "v1"]).extend(path);

        let mut request = self.http.request(method.clone(), url).bearer_auth(self.token.expose());
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }

        let response = request.send().await?;
        let status = response.status();
        let text = response.text().await?;
        if status.is_success() {
            return Ok(Some(text));
        }

        // A proxy or a wrong URL also gives 404, but without Gitea's JSON error.
        let is_missing = status == StatusCode::NOT_FOUND && serde_json::from_str::<Json>(&text).is_ok();
        if is_missing {
            return Ok(None);
        }

        Err(format!("{method} /{} returned {status}: {}", path.join("/"), text.trim()).into())
    }
}
