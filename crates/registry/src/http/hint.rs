//! Suggests a fix for a failed registry request.

use denobridge_http::{Credentials, FetchError, FetchErrorKind, certificate_hint};

/// Returns the hint, or an empty string if there is none.
pub(crate) fn hint(error: &FetchError) -> String {
    match (&error.failure, error.status()) {
        (_, Some(401 | 403)) => return credentials_hint(error),
        (FetchErrorKind::Status { retry_after: Some(wait), .. }, Some(429)) => {
            return format!("the rate limit was exceeded; retry in {wait:?}, or use a mirror");
        }
        (_, Some(429)) => "the rate limit was exceeded; retry later, or use a mirror",
        (_, Some(500..)) => "retry later, or use a mirror",
        (_, Some(404 | 410))
        | (
            FetchErrorKind::TooManyRedirects | FetchErrorKind::InvalidRedirect | FetchErrorKind::InsecureRedirect(_),
            _,
        ) => "report the broken link to the registry's operator, or select another version",
        (FetchErrorKind::Proxy { .. }, _) => "correct or unset the variable, or add the host to NO_PROXY",
        (FetchErrorKind::Certificate(reason), _) => certificate_hint(reason)
            .unwrap_or("to trust a private certificate authority, set SSL_CERT_FILE to its certificate"),
        (
            FetchErrorKind::Connection(_)
            | FetchErrorKind::TimedOut { .. }
            | FetchErrorKind::Stalled { .. }
            | FetchErrorKind::Interrupted { .. },
            _,
        ) => {
            "check your network connection, set HTTPS_PROXY, or configure a `network_mirror` or `filesystem_mirror` in \
             the Terraform CLI configuration (TF_CLI_CONFIG_FILE). A cached provider works offline if you specify its \
             exact version."
        }
        (FetchErrorKind::InvalidToken(_), _) => "remove line breaks and control characters from the token",
        (FetchErrorKind::Gzip(_), _) => "retry later; if the error persists, report it to the server's operator",
        (FetchErrorKind::NotJson(_), _) => {
            "check the hostname; a proxy or captive portal may have intercepted the request"
        }
        _ => "",
    }
    .to_owned()
}

fn credentials_hint(error: &FetchError) -> String {
    let host = &error.host;
    match &*error.credentials {
        Credentials::Sent(from) => format!("check that the token from {from} is valid and can read this provider"),
        Credentials::None => {
            let variable = crate::cli_config::token_env_var(host);
            let set = variable.map(|variable| format!("set {variable} or ")).unwrap_or_default();
            format!(
                "no token is configured for {host}; {set}add a `credentials \"{host}\"` block to the Terraform CLI \
                 configuration"
            )
        }
        Credentials::Withheld { host: other, from } => format!(
            "the token from {from} is for {other} and was not sent to {host}; the registry must serve this file \
             without authentication or from its own host"
        ),
    }
}
