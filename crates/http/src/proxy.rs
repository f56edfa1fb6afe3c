//! Selects the proxy for a URL from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, by the rules of Go's `net/http`.
//!
//! Go has no fallback for a scheme without a variable. denobridge then uses `ALL_PROXY`, or the system's proxy on macOS
//! and Windows.

mod no_proxy;

use std::fmt;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::Url;

use self::no_proxy::NoProxy;
use crate::FetchErrorKind;
use crate::client::EnvLookup;

/// The proxy settings of an environment.
pub(crate) struct ProxyConfig {
    https: Option<ProxySetting>,
    http: Option<ProxySetting>,
    system: Option<Matcher>,
    exceptions: NoProxy,
}

#[derive(Clone)]
struct ProxySetting {
    variable: String,
    /// The proxy URL, or the reason why the variable's value is invalid.
    url: Result<Url, String>,
}

impl ProxyConfig {
    pub(crate) fn new(variables: EnvLookup<'_>) -> Self {
        // Each variable may also be lowercase. Keep the name that was used, for error messages.
        let lookup = |name: &str| {
            if let Some(value) = variables(name) {
                return Some((name.to_owned(), value));
            }

            let lowercase_name = name.to_lowercase();
            let value = variables(&lowercase_name)?;
            Some((lowercase_name, value))
        };
        let setting = |name| {
            let (variable, value) = lookup(name)?;
            Some(ProxySetting { variable, url: parse_proxy_url(&value) })
        };

        // Ignore an invalid `ALL_PROXY`. Terraform never reads it, so the value may be meant for another program.
        let all_proxy = setting("ALL_PROXY").filter(|setting| setting.url.is_ok());
        let (_, no_proxy) = lookup("NO_PROXY").unwrap_or_default();

        Self {
            https: setting("HTTPS_PROXY").or_else(|| all_proxy.clone()),
            http: setting("HTTP_PROXY").or(all_proxy),
            system: cfg!(any(target_os = "macos", windows)).then(Matcher::from_system),
            exceptions: NoProxy::parse(&no_proxy),
        }
    }

    /// Returns the proxy for `url`, or `None` for a direct connection.
    pub(crate) fn select_proxy(&self, url: &Url) -> Result<Option<Url>, FetchErrorKind> {
        if self.exceptions.matches(url) {
            return Ok(None);
        }

        let setting = if url.scheme() == "https" { &self.https } else { &self.http };
        let Some(setting) = setting else { return Ok(self.system_proxy(url)) };

        match &setting.url {
            Ok(proxy) => Ok(Some(proxy.clone())),
            Err(reason) => Err(FetchErrorKind::Proxy { variable: setting.variable.clone(), reason: reason.clone() }),
        }
    }

    fn system_proxy(&self, url: &Url) -> Option<Url> {
        let matcher = self.system.as_ref()?;
        let origin = url.origin().ascii_serialization().parse().ok()?;

        let proxy = matcher.intercept(&origin)?;
        parse_proxy_url(&proxy.uri().to_string()).ok()
    }
}

/// Formats the settings without the proxy URLs, which may contain passwords.
impl fmt::Debug for ProxyConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Proxies").finish_non_exhaustive()
    }
}

/// Parses `[SCHEME://][USER:PASSWORD@]HOST[:PORT]`. An error never quotes the credentials.
fn parse_proxy_url(value: &str) -> Result<Url, String> {
    let value = value.trim();
    let (scheme, rest) = match value.split_once("://") {
        Some((scheme, rest)) if scheme.bytes().all(|byte| byte.is_ascii_alphanumeric()) => (scheme, rest),
        _ => ("http", value),
    };

    let scheme = scheme.to_ascii_lowercase();
    let scheme = match scheme.as_str() {
        // As in Go, the proxy resolves hostnames, because local DNS may be unavailable.
        "socks5" => "socks5h",
        "http" | "https" | "socks4" | "socks4a" | "socks5h" => &scheme,
        _ => return Err(format!("unsupported proxy scheme {scheme:?}: expected http, https, socks5 or socks5h")),
    };

    // The URL parser would read the backslash in `DOMAIN\user` as the end of the hostname.
    let rest = rest.replace('\\', "%5C");
    let url = Url::parse(&format!("{scheme}://{rest}")).map_err(|error| format!("invalid proxy URL: {error}"))?;

    // reqwest parses the URL again, and would connect directly if that failed.
    if url.as_str().parse::<http::Uri>().is_err() || !url.has_host() {
        return Err("invalid proxy URL: expected HOST:PORT or SCHEME://HOST:PORT".to_owned());
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select_proxy(variables: &[(&str, &str)], url: &str) -> String {
        let lookup = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned());
        match (ProxyConfig { system: None, ..ProxyConfig::new(&lookup) }).select_proxy(&Url::parse(url).unwrap()) {
            Ok(proxy) => proxy.map_or_else(|| "direct".to_owned(), String::from),
            Err(failure) => failure.to_string(),
        }
    }

    #[test]
    fn accepts_common_formats() {
        for (value, expected) in [
            ("proxy:3128", "http://proxy:3128/"),
            ("proxy", "http://proxy/"),
            (" HTTP://Proxy:3128/ ", "http://proxy:3128/"),
            ("[2001:db8::1]:3128", "http://[2001:db8::1]:3128/"),
            ("user:p@ss@proxy:3128", "http://user:p%40ss@proxy:3128/"),
            (r"https://CORP\user:p%2Fss@proxy", "https://CORP%5Cuser:p%2Fss@proxy/"),
            ("socks5://proxy:1080", "socks5h://proxy:1080"),
        ] {
            assert_eq!(select_proxy(&[("HTTPS_PROXY", value)], "https://host.example"), expected);
        }
    }

    #[test]
    fn selects_variable_by_scheme_and_case() {
        let variables = [("HTTPS_PROXY", "upper"), ("https_proxy", "lower"), ("all_proxy", "all")];
        assert_eq!(select_proxy(&variables, "https://host.example"), "http://upper/");
        assert_eq!(select_proxy(&variables, "http://host.example"), "http://all/");
        assert_eq!(select_proxy(&[("http_proxy", "plain")], "https://host.example"), "direct");
    }

    #[test]
    fn invalid_variable_fails_only_affected_requests() {
        for value in ["ftp://u:hunter2@proxy", "u:hunter2@:x", "u:hunter2://@proxy", "http://", "socks5://", "a{b}"] {
            let variables = [("https_proxy", value), ("ALL_PROXY", value), ("no_proxy", "inside.example")];
            for url in ["http://host.example", "https://inside.example", "https://localhost:8443"] {
                assert_eq!(select_proxy(&variables, url), "direct", "{value} for {url}");
            }
            let error = select_proxy(&variables, "https://host.example");
            assert!(error.starts_with("failed to use https_proxy: ") && !error.contains("hunter2"), "{value}: {error}");
        }
    }
}
