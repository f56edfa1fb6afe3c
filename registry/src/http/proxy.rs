//! Reads `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` as Go does, and `ALL_PROXY`, each in upper or lower case.

use std::borrow::Cow;

use denobridge_download::causes;
use reqwest::{NoProxy, Proxy};

use crate::cli_config::ConfigurationError;
use crate::environment::Environment;

/// Go never uses a proxy for these hosts.
const LOOPBACK: &str = "localhost,127.0.0.0/8,::1";

/// The fallback for schemes without their own variable.
const FOR_ALL: &str = "ALL_PROXY";

pub(super) fn from(environment: &Environment) -> Result<Vec<Proxy>, ConfigurationError> {
    let variable = |name: &str| {
        let small = name.to_lowercase();
        environment.variable(name).or_else(|| environment.variable(&small))
    };
    let exceptions = match variable("NO_PROXY") {
        Some(more) => format!("{LOOPBACK},{more}"),
        None => LOOPBACK.to_owned(),
    };
    let mut proxies = Vec::new();
    // The first matching proxy is used.
    for name in ["HTTPS_PROXY", "HTTP_PROXY", FOR_ALL] {
        let Some(address) = variable(name) else { continue };
        let address = understood(address).map_err(|reason| ConfigurationError::variable(name, reason))?;
        let proxy = match name {
            "HTTPS_PROXY" => Proxy::https(&*address),
            "HTTP_PROXY" => Proxy::http(&*address),
            _ => Proxy::all(&*address),
        };
        let proxy = proxy.map_err(|error| ConfigurationError::variable(name, causes(&error.without_url())))?;
        proxies.push(proxy.no_proxy(NoProxy::from_string(&exceptions)));
    }
    Ok(proxies)
}

/// Validates a proxy URL. As in Go, a SOCKS proxy always resolves hostnames, because local DNS may be unavailable.
fn understood(address: &str) -> Result<Cow<'_, str>, String> {
    let Some((scheme, rest)) = address.split_once("://") else { return Ok(Cow::Borrowed(address)) };
    match scheme.to_ascii_lowercase().as_str() {
        "http" | "https" | "socks5h" => Ok(Cow::Borrowed(address)),
        "socks5" => Ok(Cow::Owned(format!("socks5h://{rest}"))),
        _ => Err(format!("unsupported proxy scheme {scheme:?}: expected http, https, socks5 or socks5h")),
    }
}
