//! The Terraform or OpenTofu CLI configuration: installation methods and credentials.
//!
//! See <https://opentofu.org/docs/cli/config/config-file/>.

mod ast;
mod credentials;
mod credentials_helper;
mod hcl;
mod installation;
mod locate;
mod oci;
mod overrides;
mod provider_search;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use denobridge_core::hinted::Hinted;
use denobridge_process::user_file;

pub(crate) use credentials::{Token, TokenStore, token_env_var};
pub(crate) use installation::{DevOverrides, InstallationConfig, InstallationMethod, MethodKind};
pub(crate) use locate::implied_mirrors;
pub(crate) use oci::{OciCredentials, OciLogin, Repository};
pub use overrides::JoinedConfig;
pub use provider_search::ProviderSearch;

use crate::address::normalize_hostname;
use crate::environment::Environment;
use crate::limits::Limits;
use ast::Body;
use credentials_helper::CredentialsHelper;

/// Why the configuration cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("failed to use {place}: {reason}")]
pub struct ConfigurationError {
    place: String,
    reason: Hinted,
}

impl ConfigurationError {
    pub(crate) fn new(place: impl Into<String>, reason: impl Into<String>) -> Self {
        Self { place: place.into(), reason: Hinted::new(reason) }
    }

    /// Appends a hint to the message. Error reports show this hint instead of the general [`advice`](Self::advice).
    pub(crate) fn with_hint(self, hint: String) -> Self {
        Self { reason: self.reason.or_hint(hint), ..self }
    }

    /// Returns `true` if the message ends with its own hint.
    pub(crate) fn has_hint(&self) -> bool {
        self.reason.hint.is_some()
    }

    pub(crate) fn advice(&self) -> &'static str {
        "correct the file, or set TF_CLI_CONFIG_FILE to another one"
    }
}

/// The merged configuration.
#[derive(Clone, Debug, Default)]
pub(crate) struct CliConfig {
    /// The `provider_installation` block. Without one, the implied mirrors are searched first, then the registries.
    pub(crate) installation: Option<InstallationConfig>,
    pub(crate) dev_overrides: DevOverrides,
    /// Terraform's plugin cache, which denobridge never writes.
    pub(crate) plugin_cache: Option<PathBuf>,
    /// Registry URLs that override service discovery, by host. A `host` block without a URL disables the host's registry.
    pub(crate) registries: BTreeMap<String, Option<String>>,
    tokens: TokenStore,
    /// Supplies tokens for hosts without configured credentials.
    helper: Option<CredentialsHelper>,
    pub(crate) oci: OciCredentials,
    pub(crate) limits: Limits,
    /// Warnings for the user.
    pub(crate) warnings: Vec<String>,
}

impl CliConfig {
    /// Loads the configuration from its files and from environment variables.
    pub(crate) fn load(environment: &Environment) -> Result<Self, ConfigurationError> {
        let locations = locate::config_paths(environment);
        let mut files = Vec::from_iter(locations.explicit.or(locations.file));
        if let Some(dir) = locations.dir {
            files.extend(list_config_files(&dir));
        }

        let mut configuration = Self::default();
        for file in files {
            configuration.merge_file(&file, environment)?;
        }

        configuration.tokens.add_from_env(environment);
        if let Some(dir) = environment.path_variable("TF_PLUGIN_CACHE_DIR") {
            configuration.plugin_cache = Some(dir);
        }
        Ok(configuration)
    }

    /// Returns the token for a normalized hostname.
    ///
    /// # Errors
    /// Fails if the credentials helper fails.
    pub(crate) async fn token_for(&self, host: &str) -> Result<Option<Token>, ConfigurationError> {
        if let Some(token) = self.tokens.for_host(host) {
            return Ok(Some(token.clone()));
        }

        let Some(helper) = &self.helper else { return Ok(None) };
        helper.token_for(host, self.limits.request_timeout).await
    }

    fn merge_file(&mut self, path: &Path, environment: &Environment) -> Result<(), ConfigurationError> {
        let file = path.display().to_string();
        let text = match user_file::read_text(path) {
            Ok(text) => text,
            // Terraform only warns, and then downloads from the registries that the file's mirror should replace.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let hint = "create the file, or correct or unset TF_CLI_CONFIG_FILE".to_owned();
                return Err(ConfigurationError::new(file, "the CLI configuration does not exist").with_hint(hint));
            }
            Err(error) => return Err(ConfigurationError::new(file, error.to_string())),
        };

        let body = ast::read(path, &text).map_err(|reason| ConfigurationError::new(&file, reason))?;
        self.merge_body(&body, &file, environment).map_err(|reason| ConfigurationError::new(file, reason))
    }

    fn merge_body(&mut self, body: &Body, file: &str, environment: &Environment) -> Result<(), String> {
        for block in body.blocks("provider_installation") {
            if let Some(first) = &self.installation {
                return Err(format!("duplicate `provider_installation` block; the first is in {}", first.file));
            }
            let (installation, dev_overrides) = installation::parse(block, file, environment)?;
            self.installation = Some(installation);
            self.dev_overrides = dev_overrides;
        }

        // The first cache directory takes precedence over those in later files.
        if let Some(dir) = body.string("plugin_cache_dir")?
            && self.plugin_cache.is_none()
        {
            self.plugin_cache = Some(environment.resolve(environment.expand(dir)));
        }

        self.tokens.add_file(body, file)?;
        self.oci.add_file(body, file);
        self.merge_hosts(body)?;

        for block in body.blocks("registry_protocols") {
            if let Some(retries) = block.number("retry_count")? {
                self.limits.request_retries = retries;
            }
            if let Some(seconds) = block.number("request_timeout_seconds")? {
                self.limits.request_timeout = Duration::from_secs(u64::from(seconds));
            }
        }

        for (name, block) in body.labelled_blocks("credentials_helper") {
            if self.helper.is_some() {
                return Err("duplicate `credentials_helper` block".to_owned());
            }
            match CredentialsHelper::find(name, block.strings("args")?, file, environment) {
                Ok(helper) => self.helper = Some(helper),
                Err(warning) => self.warnings.push(warning),
            }
        }
        Ok(())
    }

    fn merge_hosts(&mut self, body: &Body) -> Result<(), String> {
        for (host, block) in body.labelled_blocks("host") {
            let host = normalize_hostname(host).map_err(|reason| format!("invalid `host` block: {reason}"))?;

            let mut registry = None;
            for services in block.blocks("services") {
                if let Some(url) = services.string(crate::source::PROVIDERS_SERVICE)? {
                    registry = Some(url.to_owned());
                }
            }
            self.registries.insert(host, registry);
        }

        Ok(())
    }
}

/// Returns the configuration files in `dir`, sorted by name.
fn list_config_files(dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(dir) else { return Vec::new() };

    let mut files = Vec::new();
    for entry in entries.flatten() {
        if let Some(name) = entry.file_name().to_str()
            && (name.ends_with(".tfrc") || name.ends_with(".tfrc.json"))
        {
            files.push(entry.path());
        }
    }

    files.sort();
    files
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::limits::REQUEST_TIMEOUT;

    fn load(files: &[(&str, &str)], variables: &[(&str, &str)]) -> Result<CliConfig, String> {
        let home = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = home.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let path = home.path().to_str().unwrap().to_owned();
        let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let home_variable = [("HOME".to_owned(), path.clone())];
        let environment = Environment::new(home_variable.into_iter().chain(variables), home.path());
        let loaded = CliConfig::load(&environment);
        loaded.map_err(|error| error.to_string().replace(&path, "HOME"))
    }

    #[test]
    fn merges_files_and_variables() {
        let files = [
            (
                ".terraformrc",
                "plugin_cache_dir = \"$HOME/cache\"\n\
                 host \"A.example\" { services { \"providers.v1\" = \"https://b.example/v1/\" } }\n\
                 host \"off.example\" { services = {} }\n\
                 registry_protocols { request_timeout_seconds = 3 }\n\
                 credentials_helper \"vault\" {}",
            ),
            (".terraform.d/z.tfrc", "provider_installation { direct {} }\nplugin_cache_dir = \"/other\""),
            (".terraform.d/credentials.tfrc.json", r#"{"credentials": {"a.example": {"token": "t"}}}"#),
            (".terraform.d/not-this", "}"),
        ];

        let configuration = load(&files, &[]).unwrap();
        assert!(configuration.plugin_cache.unwrap().ends_with("cache"));
        assert_eq!(configuration.registries["a.example"].as_deref(), Some("https://b.example/v1/"));
        assert_eq!(configuration.registries["off.example"], None);
        assert_eq!(configuration.limits.request_timeout, Duration::from_secs(3));
        assert_eq!(configuration.installation.unwrap().methods.len(), 1);
        assert!(configuration.tokens.for_host("a.example").is_some());
        assert!(configuration.warnings[0].starts_with("ignoring the credentials_helper \"vault\""));

        // An explicitly specified file replaces all others, and must exist.
        let variables = [("TF_CLI_CONFIG_FILE", "named"), ("TF_PLUGIN_CACHE_DIR", "/c")];
        assert!(load(&files, &variables).unwrap_err().contains("named: the CLI configuration does not exist"));

        let named = load(&[&files[..], &[("named", "")]].concat(), &variables).unwrap();
        assert!(named.tokens.for_host("a.example").is_none(), "a named file is the only one");
        assert_eq!(named.plugin_cache.unwrap(), Path::new("/c"));

        let environment = Environment::new([(REQUEST_TIMEOUT.to_owned(), "7".to_owned())], ".");
        let limits = configuration.limits.with_overrides(&environment).unwrap();
        assert_eq!(limits.request_timeout, Duration::from_secs(7));
    }

    #[test]
    fn errors_name_invalid_file() {
        let two = [(".tofurc", "provider_installation {}"), (".terraform.d/a.tfrc", "provider_installation {}")];
        let token = [(".tofurc", "credentials \"a\" { token = 3 }")];
        let host = [(".tofurc", "credentials \"a..b\" { token = \"t\" }")];
        let syntax = [(".tofurc", "\nplugin_cache_dir = cache")];
        let messages = [&two[..], &token, &host, &syntax].map(|files| load(files, &[]).unwrap_err());
        insta::assert_snapshot!(messages.join("\n"), @r#"
        failed to use HOME/.terraform.d/a.tfrc: duplicate `provider_installation` block; the first is in HOME/.tofurc
        failed to use HOME/.tofurc: "token" must be a string
        failed to use HOME/.tofurc: invalid `credentials` block: the hostname "a..b" is not a valid DNS name
        failed to use HOME/.tofurc: line 2: invalid value "cache"; strings must be quoted
        "#);
    }
}
