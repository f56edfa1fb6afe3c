//! The older HTTP contract: a script exports `fetch`, and each lifecycle method is a POST to its own path.
//!
//! Scripts run on a [`RemoteServer`], or under `deno serve` on a loopback port (a Unix socket would require read and
//! write permissions). Callers always use JSON-RPC methods and params, which the `protocol` module translates.

mod client;
mod protocol;
#[cfg(test)]
mod tests;

use super::error::ScriptErrorKind;
use reqwest::Url;
use std::fmt;

pub(crate) use client::{Endpoint, HealthStatus};

/// The transport used to call a script.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Transport {
    /// JSON-RPC, unless the script turns out to be written for `deno serve`.
    #[default]
    Auto,
    /// JSON-RPC over standard input and output.
    JsonRpc,
    /// HTTP, with the script under `deno serve`.
    Http,
}

/// An invalid `transport` value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid `transport` {0:?}: expected \"auto\", \"jsonrpc\" or \"http\" (for `deno serve` scripts)")]
pub struct UnknownTransport(pub String);

impl Transport {
    /// Parses a `transport` setting. Returns `None` if it is unset.
    ///
    /// # Errors
    /// The value is not a supported transport.
    pub fn parse(setting: Option<&str>) -> Result<Option<Self>, UnknownTransport> {
        match setting {
            None | Some("") => Ok(None),
            Some("auto") => Ok(Some(Self::Auto)),
            Some("jsonrpc") => Ok(Some(Self::JsonRpc)),
            Some("http") => Ok(Some(Self::Http)),
            Some(other) => Err(UnknownTransport(other.to_owned())),
        }
    }
}

/// A server that hosts remote scripts.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct RemoteServer {
    base: Url,
    token: Option<String>,
}

/// An invalid remote URL. Callers prefix the message with the name of the setting.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RemoteError {
    /// The URL cannot be parsed.
    #[error("is not a valid URL: {0}")]
    Malformed(String),
    /// The token and props would be sent in plaintext.
    #[error("must start with https:// unless the host is localhost, to avoid sending props and the token in plaintext")]
    NotPrivate,
}

impl RemoteServer {
    /// Creates a server for the scripts under the base URL `address`. Requests carry `token` as a bearer token.
    ///
    /// # Errors
    /// The URL is malformed, or is neither HTTPS nor local.
    pub fn new(address: &str, token: Option<&str>) -> Result<Self, RemoteError> {
        let mut base = Url::parse(address).map_err(|error| RemoteError::Malformed(error.to_string()))?;

        let is_loopback = matches!(base.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
        let is_private = base.scheme() == "https" || (base.scheme() == "http" && is_loopback);
        if !is_private {
            return Err(RemoteError::NotPrivate);
        }

        // Prevent `https://host/scripts` from matching `https://host/scripts-of-others`.
        if !base.path().ends_with('/') {
            let path = format!("{}/", base.path());
            base.set_path(&path);
        }
        base.set_query(None);
        base.set_fragment(None);

        Ok(Self { base, token: token.map(str::to_owned) })
    }

    /// Returns the endpoint of a script, if its URL is under the base URL.
    pub(crate) fn endpoint(&self, script: &str) -> Option<Result<Endpoint, ScriptErrorKind>> {
        let address = Url::parse(script).ok()?;

        // Parsing has already resolved `..` segments.
        if address.origin() != self.base.origin() || !address.path().starts_with(self.base.path()) {
            return None;
        }

        Some(Endpoint::remote(address, self.token.clone()))
    }
}

/// Formats the server without its token.
impl fmt::Debug for RemoteServer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Remote").field("base", &self.base.as_str()).finish_non_exhaustive()
    }
}
