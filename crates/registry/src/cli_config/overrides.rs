//! Joins a tool's CLI configuration files into one, and adds `dev_overrides` to it.
//!
//! A tool that is given one file reads no other, so that file must also have the user's credentials.

use std::path::PathBuf;

use denobridge_core::hcl::quote_for_cli_config;
use denobridge_process::user_file;

use super::ConfigurationError;
use super::ast::{self, Body, Item, Value};

const INSTALLATION: &str = "provider_installation";
const DEV_OVERRIDES: &str = "dev_overrides";

/// The contents of several CLI configuration files.
#[derive(Clone)]
pub struct JoinedConfig(Body);

impl JoinedConfig {
    /// Reads `files` in order.
    ///
    /// # Errors
    /// Fails if a file is unreadable or invalid.
    pub fn read(files: &[PathBuf]) -> Result<Self, ConfigurationError> {
        let mut joined = Body::default();
        for path in files {
            let text = user_file::read_text(path).map_err(|error| error.to_string());
            let body = text.and_then(|text| ast::read(path, &text));
            joined
                .items
                .extend(body.map_err(|reason| ConfigurationError::new(path.display().to_string(), reason))?.items);
        }
        Ok(Self(joined))
    }

    /// Returns the folder that overrides the provider `address`. An entry without a hostname refers to `default_host`.
    #[must_use]
    pub fn dev_override(&self, address: &str, default_host: &str) -> Option<&str> {
        let is_match = |item: &&Item| {
            let key = item.keys.concat().to_lowercase();
            key == address
                || format!("{default_host}/{key}") == address
                || format!("{default_host}/hashicorp/{key}") == address
        };

        let blocks = self.0.blocks(INSTALLATION).into_iter().flat_map(|block| block.blocks(DEV_OVERRIDES));
        blocks.flat_map(|block| &block.items).rfind(is_match)?.value.as_str()
    }

    /// Overrides the provider `address` with the executable in `dir`.
    pub fn add_dev_override(&mut self, address: &str, dir: &str) {
        let item = |key: &str, value| Item { keys: vec![key.to_owned()], line: 0, value };
        let entries = Body { items: vec![item(address, Value::String(dir.to_owned()))] };

        let mut methods: Vec<_> =
            self.0.blocks(INSTALLATION).into_iter().flat_map(|block| block.items.clone()).collect();
        self.0.items.retain(|item| item.keys != [INSTALLATION]);

        // A later override replaces an earlier one, and all must precede the installation methods.
        methods.push(item(DEV_OVERRIDES, Value::Body(entries)));
        methods.sort_by_key(|item| item.keys != [DEV_OVERRIDES]);
        self.0.items.push(item(INSTALLATION, Value::Body(Body { items: methods })));
    }

    /// Returns the configuration in HCL.
    #[must_use]
    pub fn to_hcl(&self) -> String {
        format_body(&self.0)
    }
}

fn format_body(body: &Body) -> String {
    let mut text = String::new();
    for Item { keys, value, .. } in &body.items {
        let header = Vec::from_iter(keys.iter().map(|key| quote_for_cli_config(key))).join(" ");

        let blocks = value.bodies();
        for block in &blocks {
            text += &format!("{header} {{\n{}}}\n", format_body(block));
        }
        if let Some(literal) = format_literal(value).filter(|_| blocks.is_empty()) {
            text += &format!("{header} = {literal}\n");
        }
    }
    text
}

fn format_literal(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(quote_for_cli_config(text)),
        Value::Number(number) => Some(number.clone()),
        Value::Bool(flag) => Some(flag.to_string()),
        Value::List(values) => {
            Some(format!("[{}]", Vec::from_iter(values.iter().filter_map(format_literal)).join(", ")))
        }
        Value::Body(_) | Value::Null => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_settings_and_puts_overrides_first() {
        let dir = tempfile::tempdir().unwrap();
        let files = [dir.path().join("main.tfrc"), dir.path().join("credentials.tfrc.json")];
        let main = r#"provider_installation {
            dev_overrides { "hashicorp/local" = "/mine" }
            filesystem_mirror { path = "/mirror", include = ["a/*"] }
        }"#;
        std::fs::write(&files[0], main).unwrap();
        std::fs::write(&files[1], r#"{"credentials": {"host": {"token": "a\"${b}"}}}"#).unwrap();

        let mut config = JoinedConfig::read(&files).unwrap();
        assert_eq!(config.dev_override("tf.io/hashicorp/local", "tf.io"), Some("/mine"));
        assert_eq!(config.dev_override("tf.io/hashicorp/local", "tofu.org"), None);

        config.add_dev_override("tf.io/hashicorp/local", "/wrapper");
        insta::assert_snapshot!(config.to_hcl().replace('\n', " ").trim(), @r#""credentials" { "host" { "token" = "a\"\u0024{b}" } } "provider_installation" { "dev_overrides" { "hashicorp/local" = "/mine" } "dev_overrides" { "tf.io/hashicorp/local" = "/wrapper" } "filesystem_mirror" { "path" = "/mirror" "include" = ["a/*"] } }"#);
    }
}
