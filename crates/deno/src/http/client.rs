//! Calls scripts over HTTP.

use super::protocol::Request;
use crate::error::ScriptErrorKind;
use crate::frames;
use crate::message::RpcError;
use crate::process::CallOptions;
use denobridge_http::{Client, causes};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use reqwest::{Method, RequestBuilder, Response, StatusCode, Url};
use serde_json::Value;
use std::sync::LazyLock;

/// Returns the process-wide HTTP client, which reuses connections between calls. The client does not follow redirects,
/// because a redirect would repeat a mutating request at another URL.
fn shared_client() -> Result<Client, ScriptErrorKind> {
    static CLIENT: LazyLock<Result<Client, String>> = LazyLock::new(Client::system);
    CLIENT.clone().map_err(|reason| ScriptErrorKind::Unreachable {
        address: "the network".to_owned(),
        reason,
        is_remote: true,
    })
}

/// The HTTP endpoint of a script.
#[derive(Clone)]
pub(crate) struct Endpoint {
    client: Client,
    address: Url,
    token: Option<String>,
    is_remote: bool,
}

/// The response to `/health`.
pub(crate) enum HealthStatus {
    /// The script is ready and declares these capabilities.
    Ready(Value),
    /// The script is not ready.
    Status(u16),
}

impl Endpoint {
    /// Creates the endpoint of a script on a remote server.
    pub(super) fn remote(address: Url, token: Option<String>) -> Result<Self, ScriptErrorKind> {
        Ok(Self { client: shared_client()?, address, token, is_remote: true })
    }

    /// Creates the endpoint of a local script on a loopback port. Proxies are bypassed.
    pub(crate) fn local(port: u16) -> Result<Self, ScriptErrorKind> {
        let address = Url::parse(&format!("http://127.0.0.1:{port}/"))
            .map_err(|error| ScriptErrorKind::UnusablePath { reason: error.to_string() })?;
        Ok(Self { client: shared_client()?, address, token: None, is_remote: false })
    }

    pub(crate) fn url(&self) -> &str {
        self.address.as_str()
    }

    pub(crate) fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    fn request(&self, method: Method, path: &str) -> Result<RequestBuilder, ScriptErrorKind> {
        // Preserve the query, which may select the script.
        let mut url = self.address.clone();
        let base_path = self.address.path().trim_end_matches('/');
        url.set_path(&format!("{base_path}/{path}"));

        self.client.request(method, &url).map_err(|error| self.connection_error(error.to_string()))
    }

    async fn send(&self, mut request: RequestBuilder) -> Result<Response, ScriptErrorKind> {
        if let Some(token) = &self.token {
            let Ok(mut value) = HeaderValue::from_str(&format!("Bearer {token}")) else {
                let reason = "the token contains characters that are invalid in an HTTP header";
                return Err(self.connection_error(reason.to_owned()));
            };
            value.set_sensitive(true);
            request = request.header(AUTHORIZATION, value);
        }

        request.send().await.map_err(|error| {
            let reason = self.client.explain(error).to_string();
            self.connection_error(reason)
        })
    }

    fn connection_error(&self, reason: String) -> ScriptErrorKind {
        ScriptErrorKind::Unreachable { address: self.address.to_string(), reason, is_remote: self.is_remote }
    }

    /// Runs the health check.
    pub(crate) async fn check_health(&self, longest: usize) -> Result<HealthStatus, ScriptErrorKind> {
        let request = self.request(Method::GET, "health")?;
        let response = self.send(request).await?;

        match response.status() {
            StatusCode::OK | StatusCode::NO_CONTENT => {
                // The body is optional, so invalid JSON is ignored.
                let text = self.read_text(response, longest).await?;
                Ok(HealthStatus::Ready(serde_json::from_str(&text).unwrap_or_default()))
            }
            other => Ok(HealthStatus::Status(other.as_u16())),
        }
    }

    /// Calls a method. The params and result use the JSON-RPC format.
    pub(crate) async fn call(
        &self,
        method: &str,
        params: &Value,
        options: &CallOptions,
        longest: usize,
    ) -> Result<Value, ScriptErrorKind> {
        let request = Request::new(method, params, &options.left_out);
        let post = self.request(Method::POST, &request.path)?.header(CONTENT_TYPE, "application/json");
        let response = self.send(post.body(request.body.to_string())).await?;

        let status = response.status().as_u16();
        if !response.status().is_success() {
            let body = self.read_text(response, longest).await?;
            let error = request.convert_error(status, &body, &options.secrets);
            return Err(ScriptErrorKind::from_rpc_error(error));
        }

        // An action responds with a stream of progress events instead of a result.
        if request.is_streamed() {
            self.stream_progress(response, options, longest).await?;
            return Ok(request.convert_result(status, Value::Null));
        }

        let text = self.read_text(response, longest).await?;
        let body = match text.trim() {
            "" => Value::Null,
            text => serde_json::from_str(text).map_err(|error| malformed_response(text, &error))?,
        };
        Ok(request.convert_result(status, body))
    }

    async fn read_text(&self, mut response: Response, longest: usize) -> Result<String, ScriptErrorKind> {
        let mut bytes = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|error| self.connection_error(causes(&error)))? {
            bytes.extend_from_slice(&chunk);
            if bytes.len() > longest {
                return Err(ScriptErrorKind::TooLarge { limit: longest, object: recover_object_id(&bytes) });
            }
        }

        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Forwards progress lines as they arrive.
    async fn stream_progress(
        &self,
        mut response: Response,
        options: &CallOptions,
        longest: usize,
    ) -> Result<(), ScriptErrorKind> {
        let mut line = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|error| self.connection_error(causes(&error)))? {
            for part in chunk.split_inclusive(|byte| *byte == b'\n') {
                line.extend_from_slice(part);
                if line.len() > longest {
                    return Err(ScriptErrorKind::TooLarge { limit: longest, object: None });
                }
                if part.ends_with(b"\n") {
                    report_progress(&line, options)?;
                    line.clear();
                }
            }
        }

        report_progress(&line, options)
    }
}

/// The number of leading bytes to search for an ID.
const ID_SEARCH_BYTES: usize = 4 << 10;

fn report_progress(line: &[u8], options: &CallOptions) -> Result<(), ScriptErrorKind> {
    let text = String::from_utf8_lossy(line);
    if text.trim().is_empty() {
        return Ok(());
    }
    let event: Value = serde_json::from_str(&text).map_err(|error| malformed_response(&text, &error))?;

    // The status is already sent, so an action reports failure in the stream.
    if let Some(error) = event.get("error") {
        let message = match error {
            Value::String(message) => message.clone(),
            other => other.to_string(),
        };
        return Err(ScriptErrorKind::from_rpc_error(RpcError { code: 500, message, data: None, object: None }));
    }

    let message = match event.get("message") {
        Some(Value::String(message)) => message.clone(),
        Some(other) => other.to_string(),
        None => return Ok(()),
    };
    if let Some(progress) = &options.progress {
        progress(options.secrets.mask(&message).into_owned());
    }
    Ok(())
}

fn malformed_response(text: &str, error: &serde_json::Error) -> ScriptErrorKind {
    let (line, reason) = frames::describe_syntax_error(text.as_bytes(), error);
    ScriptErrorKind::BrokenAnswer { line, reason, object: recover_object_id(text.as_bytes()) }
}

/// Recovers the ID of a created object from a truncated or malformed response.
fn recover_object_id(body: &[u8]) -> Option<Box<str>> {
    let head = &body[..body.len().min(ID_SEARCH_BYTES)];

    // The body corresponds to the `result` field of a JSON-RPC response.
    let message = [br#"{"result":"#, head].concat();
    frames::find_object_id(&message).map(Into::into)
}
