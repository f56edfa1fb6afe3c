//! Registry tokens from `TF_TOKEN_*` variables and `credentials` blocks, including `credentials.tfrc.json`.

use std::collections::BTreeMap;

pub(crate) use denobridge_http::Token;

use super::ast::Body;
use crate::address::normalize_hostname;
use crate::environment::Environment;

const TOKEN_ENV_PREFIX: &str = "TF_TOKEN_";

/// Tokens by hostname.
#[derive(Clone, Debug, Default)]
pub(crate) struct TokenStore {
    by_host: BTreeMap<String, Token>,
}

impl TokenStore {
    /// Returns the token for a normalized hostname.
    pub(crate) fn for_host(&self, host: &str) -> Option<&Token> {
        self.by_host.get(host)
    }

    /// Adds a file's tokens. As in OpenTofu, later files take precedence.
    pub(super) fn add_file(&mut self, body: &Body, file: &str) -> Result<(), String> {
        for (host, block) in body.labelled_blocks("credentials") {
            let host = normalize_hostname(host).map_err(|reason| format!("invalid `credentials` block: {reason}"))?;
            if let Some(token) = block.string("token")? {
                self.by_host.insert(host, Token::new(token, format!("the credentials block in {file}")));
            }
        }
        Ok(())
    }

    /// Adds tokens from variables, which take precedence over files. Invalid hostnames are ignored.
    pub(super) fn add_from_env(&mut self, environment: &Environment) {
        for (name, token) in environment.variables_with_prefix(TOKEN_ENV_PREFIX) {
            if let Ok(host) = normalize_hostname(&decode_hostname(name))
                && !token.is_empty()
            {
                self.by_host.insert(host, Token::new(token, format!("the variable {TOKEN_ENV_PREFIX}{name}")));
            }
        }
    }
}

/// Decodes the hostname in a `TF_TOKEN_*` variable name, where `__` stands for a dash and `_` for a dot.
fn decode_hostname(name: &str) -> String {
    name.replace("__", "-").replace('_', ".")
}

/// Returns the name of a host's token variable, or `None` if the host has a port: names cannot contain a colon.
pub(crate) fn token_env_var(host: &str) -> Option<String> {
    let ascii = idna::domain_to_ascii(host).unwrap_or_else(|_| host.to_owned());
    if ascii.contains(':') {
        return None;
    }

    let encoded_host = ascii.replace('-', "__").replace('.', "_");
    Some(format!("{TOKEN_ENV_PREFIX}{encoded_host}"))
}

#[cfg(test)]
mod tests {
    use super::super::ast;
    use super::*;
    use std::path::Path;

    fn tokens(variables: &[(&str, &str)], files: &[(&str, &str)]) -> TokenStore {
        let mut tokens = TokenStore::default();
        for (name, text) in files {
            let body = ast::read(Path::new(name), text).unwrap();
            tokens.add_file(&body, name).unwrap();
        }
        let owned = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        tokens.add_from_env(&Environment::new(owned, "."));
        tokens
    }

    fn token_for_host(tokens: &TokenStore, host: &str) -> Option<String> {
        tokens.for_host(host).map(|token| token.secret().to_owned())
    }

    #[test]
    fn accepts_all_token_variable_spellings() {
        for name in
            ["TF_TOKEN_xn____caf__dma_fr", "TF_TOKEN_xn--caf-dma_fr", "TF_TOKEN_xn--caf-dma.fr", "TF_TOKEN_café_fr"]
        {
            assert_eq!(token_for_host(&tokens(&[(name, "t")], &[]), "café.fr").as_deref(), Some("t"), "{name}");
        }
        assert_eq!(token_env_var("café.fr").as_deref(), Some("TF_TOKEN_xn____caf__dma_fr"));
        assert_eq!(token_env_var("my-host.example").as_deref(), Some("TF_TOKEN_my__host_example"));
        assert_eq!(token_env_var("my-host.example:8443"), None);
        let none = tokens(&[("TF_TOKEN_", "t"), ("TF_TOKEN_a___b", "t"), ("TF_TOKEN_empty", "")], &[]);
        assert!(none.for_host("empty").is_none());
    }

    #[test]
    fn variables_override_hcl_and_json_blocks() {
        let files = [
            (
                ".terraformrc",
                "credentials \"A.example\" { token = \"one\" }\ncredentials \"b.example\" { token = \"two\" }",
            ),
            (
                "credentials.tfrc.json",
                r#"{"credentials": {"b.example": {"token": "three"}, "c.example": {"token": "four"}}}"#,
            ),
        ];
        let tokens = tokens(&[("TF_TOKEN_c_example", "five")], &files);
        assert_eq!(token_for_host(&tokens, "a.example").as_deref(), Some("one"));
        assert_eq!(token_for_host(&tokens, "b.example").as_deref(), Some("three"));
        assert_eq!(token_for_host(&tokens, "c.example").as_deref(), Some("five"));
        let shown = format!("{tokens:?}");
        assert!(
            shown.contains("the credentials block in credentials.tfrc.json") && !shown.contains("three"),
            "{shown}"
        );
    }
}
