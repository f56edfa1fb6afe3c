//! Selects the credentials for an OCI repository from `oci_credentials` blocks and Docker-style configuration files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{Repository, docker};
use crate::cli_config::ast::Body;
use crate::cli_config::{ConfigurationError, Token};
use crate::environment::Environment;

/// Credentials for an OCI registry.
#[derive(Clone, Debug)]
pub(crate) enum OciLogin {
    /// A username and password, for the registry or its token service.
    Password(Token),
    /// A bearer token that the registry accepts directly.
    AccessToken(Token),
}

/// A source of credentials for some repositories.
#[derive(Clone, Debug)]
pub(super) struct ScopedCredentials {
    /// The `HOST[/PATH]` prefix of the repositories that the credentials apply to, or `None` for all registries.
    pub(super) prefix: Option<String>,
    pub(super) origin: CredentialSource,
}

#[derive(Clone, Debug)]
pub(super) enum CredentialSource {
    Static(OciLogin),
    /// The name of a Docker credential helper.
    Helper(String),
}

impl ScopedCredentials {
    /// Returns the number of address segments that the prefix matches, or `None` if it does not apply.
    fn specificity(&self, repository: &Repository) -> Option<usize> {
        let Some(prefix) = &self.prefix else { return Some(0) };
        if !format!("{repository}/").starts_with(&format!("{prefix}/")) {
            return None;
        }

        Some(prefix.split('/').count())
    }
}

/// The `oci_credentials` and `oci_default_credentials` blocks.
#[derive(Clone, Debug, Default)]
pub(crate) struct OciCredentials {
    blocks: Vec<ScopedCredentials>,
    defaults: Option<DefaultCredentials>,
    /// The file and cause of the first invalid block. Only OCI mirrors report it, because nothing else uses the blocks.
    invalid: Option<(String, String)>,
}

#[derive(Clone, Debug, Default)]
struct DefaultCredentials {
    helper: Option<String>,
    /// The Docker-style configuration files to read, or `None` to search the standard locations.
    files: Option<Vec<PathBuf>>,
}

impl OciCredentials {
    pub(in crate::cli_config) fn add_file(&mut self, body: &Body, file: &str) {
        if let Err(reason) = self.add_blocks(body, file) {
            self.invalid.get_or_insert((file.to_owned(), reason));
        }
    }

    fn add_blocks(&mut self, body: &Body, file: &str) -> Result<(), String> {
        for (prefix, block) in body.labelled_blocks("oci_credentials") {
            let origin = parse_source(prefix, block, file)
                .map_err(|reason| format!("invalid `oci_credentials {prefix:?}` block: {reason}"))?;
            self.blocks.push(ScopedCredentials { prefix: Some(prefix.to_owned()), origin });
        }

        for block in body.blocks("oci_default_credentials") {
            let defaults = parse_defaults(block, file)
                .map_err(|reason| format!("invalid `oci_default_credentials` block: {reason}"))?;
            if self.defaults.replace(defaults).is_some() {
                return Err("duplicate `oci_default_credentials` block".to_owned());
            }
        }
        Ok(())
    }

    /// Returns the credentials whose prefix matches `repository` most specifically. In a tie, the CLI configuration
    /// takes precedence over Docker-style files.
    pub(crate) async fn find_login(
        &self,
        repository: &Repository,
        environment: &Environment,
        timeout: Duration,
    ) -> Result<Option<OciLogin>, ConfigurationError> {
        if let Some((file, reason)) = &self.invalid {
            return Err(ConfigurationError::new(file, reason));
        }

        let DefaultCredentials { helper, files } = self.defaults.clone().unwrap_or_default();
        let mut candidates = self.blocks.clone();
        if let Some(name) = helper {
            candidates.push(ScopedCredentials { prefix: None, origin: CredentialSource::Helper(name) });
        }

        if let Some(files) = files {
            for file in files {
                candidates.extend(docker::read_credentials(&file)?);
            }
        } else {
            // Other tools own these files, so OpenTofu skips the ones that it cannot read.
            for file in docker::config_paths(environment) {
                candidates.extend(docker::read_credentials(&file).unwrap_or_default());
            }
        }

        // `max_by_key` returns the last maximum, so reverse the candidates to let the first one win a tie.
        let most_specific = candidates
            .into_iter()
            .filter_map(|candidate| Some((candidate.specificity(repository)?, candidate.origin)))
            .rev()
            .max_by_key(|(specificity, _)| *specificity);
        let Some((_, source)) = most_specific else { return Ok(None) };

        match source {
            CredentialSource::Static(login) => Ok(Some(login)),
            CredentialSource::Helper(name) => docker::run_helper(&name, &repository.host, environment, timeout).await,
        }
    }
}

fn parse_source(prefix: &str, block: &Body, file: &str) -> Result<CredentialSource, String> {
    let username = block.string("username")?;
    let password = block.string("password")?;
    let access_token = block.string("access_token")?;
    let refresh_token = block.string("refresh_token")?;
    let helper = block.string("docker_credentials_helper")?;

    let origin = format!("the oci_credentials block in {file}");
    match (username, password, access_token, refresh_token, helper) {
        (Some(username), Some(password), None, None, None) => {
            let token = Token::basic(username, password, origin);
            Ok(CredentialSource::Static(OciLogin::Password(token)))
        }
        // OpenTofu does not use the refresh token while it has an access token.
        (None, None, Some(access_token), _, None) => {
            let token = Token::new(access_token, origin);
            Ok(CredentialSource::Static(OciLogin::AccessToken(token)))
        }
        (None, None, None, None, Some(_)) if prefix.contains('/') => {
            Err("`docker_credentials_helper` applies to a whole registry; remove the path from the label".to_owned())
        }
        (None, None, None, None, Some(name)) => Ok(CredentialSource::Helper(name.to_owned())),
        _ => Err("set either `username` and `password`, `access_token` and `refresh_token`, or \
                  `docker_credentials_helper`"
            .to_owned()),
    }
}

fn parse_defaults(block: &Body, file: &str) -> Result<DefaultCredentials, String> {
    const DISCOVER_KEY: &str = "discover_ambient_credentials";
    const FILES_KEY: &str = "docker_style_config_files";

    let should_discover = block.value(DISCOVER_KEY).is_none() || block.boolean(DISCOVER_KEY)?;
    let has_files = block.value(FILES_KEY).is_some();
    if has_files && !should_discover {
        return Err(format!("`{FILES_KEY}` requires `{DISCOVER_KEY}`"));
    }

    // `None` selects the standard locations. With discovery disabled, the list is empty and no files are read.
    let files = if should_discover && !has_files {
        None
    } else {
        let dir = Path::new(file).parent().unwrap_or(Path::new(""));
        let names = block.strings(FILES_KEY)?;
        Some(names.into_iter().map(|name| dir.join(name)).collect())
    };

    let helper = block.string("docker_credentials_helper")?.map(str::to_owned);
    Ok(DefaultCredentials { helper, files })
}
