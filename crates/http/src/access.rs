//! Tokens and the origins that may receive them.

use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use reqwest::Url;
use reqwest::header::HeaderValue;

use crate::FetchErrorKind;

/// A bearer token or a login. `Debug` does not print the secret.
#[derive(Clone)]
pub struct Token {
    scheme: &'static str,
    secret: String,
    /// Where the token is configured, for messages.
    pub found_in: String,
}

impl Token {
    /// Creates a bearer token.
    pub fn new(secret: impl Into<String>, found_in: impl Into<String>) -> Self {
        Self { scheme: "Bearer", secret: secret.into(), found_in: found_in.into() }
    }

    /// Creates a token for HTTP basic authentication.
    pub fn basic(login: &str, password: &str, found_in: impl Into<String>) -> Self {
        let secret = BASE64_STANDARD.encode(format!("{login}:{password}"));
        Self { scheme: "Basic", secret, found_in: found_in.into() }
    }

    /// Returns the value of the `Authorization` header.
    pub(crate) fn header_value(&self) -> Result<HeaderValue, FetchErrorKind> {
        let mut value = HeaderValue::from_str(&format!("{} {}", self.scheme, self.secret))
            .map_err(|_| FetchErrorKind::InvalidToken(self.found_in.clone()))?;
        value.set_sensitive(true);
        Ok(value)
    }

    /// Returns the token in plaintext.
    #[must_use]
    pub fn secret(&self) -> &str {
        &self.secret
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Token from {}", self.found_in)
    }
}

/// The credentials that a failed request carried.
#[derive(Debug)]
pub enum Credentials {
    /// No token is configured.
    None,
    /// The token from this source was sent.
    Sent(String),
    /// A token is configured for a different host.
    Withheld {
        /// The host that the token is for.
        host: String,
        /// Where the token is configured.
        from: String,
    },
}

/// The token for each origin. Redirects do not carry a token to any other origin.
#[derive(Clone, Default)]
pub struct OriginTokens {
    grants: Vec<(Url, Token)>,
    pub(crate) accept: Option<&'static str>,
}

/// Formats only the tokens' sources, because the URLs may contain passwords.
impl fmt::Debug for OriginTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.grants.iter().map(|(_, token)| token)).finish()
    }
}

impl OriginTokens {
    /// Grants a token to the origin of a trusted URL, with or without TLS.
    #[must_use]
    pub fn trusting(url: &Url, token: Token) -> Self {
        Self { grants: vec![(url.clone(), token)], accept: None }
    }

    /// Overrides the `Accept` header.
    #[must_use]
    pub fn accepting(self, accept: Option<&'static str>) -> Self {
        Self { accept, ..self }
    }

    /// Grants a token to the origin of `url`, if it uses TLS.
    pub fn grant(&mut self, url: &Url, token: Option<&Token>) {
        if let Some(token) = token
            && url.scheme() == "https"
        {
            self.grants.push((url.clone(), token.clone()));
        }
    }

    /// Returns the token that a request for `url` carries.
    #[must_use]
    pub fn token(&self, url: &Url) -> Option<&Token> {
        self.grants.iter().find(|(granted, _)| granted.origin() == url.origin()).map(|(_, token)| token)
    }

    pub(crate) fn credentials(&self, url: &Url) -> Credentials {
        if let Some(token) = self.token(url) {
            return Credentials::Sent(token.found_in.clone());
        }

        let Some((origin, token)) = self.grants.first() else { return Credentials::None };
        Credentials::Withheld { host: origin.host_str().unwrap_or_default().to_owned(), from: token.found_in.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(text: &str) -> Url {
        Url::parse(text).unwrap()
    }

    #[test]
    fn sends_token_only_to_secure_origin() {
        let token = Token::new("hunter2", "a test");
        let mut access = OriginTokens::default();
        access.grant(&url("https://registry.example/v1/"), Some(&token));
        access.grant(&url("http://plain.example/"), Some(&token));
        access.grant(&url("https://other.example/"), None);
        for (target, goes) in [
            ("https://registry.example/any/path?q", true),
            ("https://registry.example:443/", true),
            ("https://registry.example:8443/", false),
            ("http://registry.example/", false),
            ("https://sub.registry.example/", false),
            ("https://registry.example.evil.example/", false),
            ("https://other.example/", false),
            ("http://plain.example/", false),
        ] {
            assert_eq!(access.token(&url(target)).is_some(), goes, "{target}");
        }
        assert!(!format!("{access:?}").contains("hunter2"));
    }
}
