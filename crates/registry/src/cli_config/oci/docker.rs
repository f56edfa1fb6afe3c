//! Docker-style configuration files and credential helpers, which `docker login` and similar commands set up.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_process::program;
use denobridge_process::user_file;
use serde::Deserialize;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use super::credentials::{CredentialSource, OciLogin, ScopedCredentials};
use crate::cli_config::credentials_helper::{describe_failure, wait_for_output};
use crate::cli_config::{ConfigurationError, Token};
use crate::environment::Environment;

/// The output of a helper that has no credentials for a host.
const NOT_FOUND_MESSAGE: &str = "credentials not found in native keychain";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ConfigFile {
    auths: Option<BTreeMap<String, Option<AuthEntry>>>,
    cred_helpers: Option<BTreeMap<String, String>>,
    creds_store: Option<String>,
}

#[derive(Deserialize)]
struct AuthEntry {
    /// `USERNAME:PASSWORD` in base64.
    auth: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HelperResponse {
    #[serde(default)]
    username: String,
    secret: String,
}

/// Returns the standard locations of Docker-style configuration files, in order of precedence.
pub(super) fn config_paths(environment: &Environment) -> Vec<PathBuf> {
    let home = environment.home();
    let default_config_dir = home.as_ref().map(|home| home.join(".config"));
    let primary_dir = if cfg!(target_os = "linux") {
        environment.path_variable("XDG_RUNTIME_DIR")
    } else {
        default_config_dir.clone()
    };
    let config_dir = environment.path_variable("XDG_CONFIG_HOME").or(default_config_dir);

    let mut paths = Vec::new();
    for dir in primary_dir.iter().chain(&config_dir) {
        paths.push(dir.join("containers/auth.json"));
    }
    if let Some(home) = home {
        paths.push(home.join(".docker/config.json"));
        paths.push(home.join(".dockercfg"));
    }
    paths
}

/// Reads a file's credentials. Errors never quote its content.
pub(super) fn read_credentials(path: &Path) -> Result<Vec<ScopedCredentials>, ConfigurationError> {
    let file = path.display().to_string();
    let text = user_file::read_json(path).map_err(|error| ConfigurationError::new(&file, error.to_string()))?;
    let config: ConfigFile = serde_json::from_str(&text).map_err(|error| {
        ConfigurationError::new(&file, format!("line {}: invalid Docker-style configuration", error.line()))
    })?;

    let mut credentials = Vec::new();
    for (prefix, entry) in config.auths.unwrap_or_default() {
        if let Some(entry) = entry
            && let Some(login) = decode_login(entry, &file)
        {
            credentials.push(ScopedCredentials { prefix: Some(prefix), origin: CredentialSource::Static(login) });
        }
    }

    // `credHelpers` names a helper for each host. `credsStore` applies to every registry, so it has no prefix.
    let host_helpers = config.cred_helpers.into_iter().flatten().map(|(host, name)| (Some(host), name));
    let default_helper = config.creds_store.map(|name| (None, name));
    for (prefix, name) in host_helpers.chain(default_helper) {
        if !name.is_empty() {
            credentials.push(ScopedCredentials { prefix, origin: CredentialSource::Helper(name) });
        }
    }
    Ok(credentials)
}

fn decode_login(entry: AuthEntry, file: &str) -> Option<OciLogin> {
    let bytes = STANDARD.decode(entry.auth?).ok()?;
    let decoded = String::from_utf8(bytes).ok()?;

    let (username, password) = decoded.split_once(':')?;
    Some(OciLogin::Password(Token::basic(username, password, file)))
}

/// Runs `docker-credential-NAME get`. Errors never quote its stdout, which may contain a password.
pub(super) async fn run_helper(
    name: &str,
    host: &str,
    environment: &Environment,
    timeout: Duration,
) -> Result<Option<OciLogin>, ConfigurationError> {
    let program = format!("docker-credential-{name}");
    let error = |reason: String| {
        let hint = format!("check that `{program} get` works, or add an `oci_credentials {host:?}` block");
        ConfigurationError::new(format!("the credentials for {host}"), format!("{program} {reason}")).with_hint(hint)
    };

    // A path separator would turn the lookup on PATH into a relative file path.
    if name.is_empty() || name.contains(['/', '\\']) {
        return Err(error("is not a valid program name".to_owned()));
    }

    let output = wait_for_output(run_get_command(&program, host, environment), timeout).await.map_err(error)?;
    if !output.status.success() {
        // A helper also exits with an error if it just has no credentials for the host.
        if String::from_utf8_lossy(&output.stdout).trim() == NOT_FOUND_MESSAGE {
            return Ok(None);
        }
        return Err(error(describe_failure(&output)));
    }

    let response: HelperResponse =
        serde_json::from_slice(&output.stdout).map_err(|_| error("did not print credentials as JSON".to_owned()))?;
    if response.secret.is_empty() {
        return Ok(None);
    }

    let token = Token::basic(&response.username, &response.secret, &program);
    Ok(Some(OciLogin::Password(token)))
}

async fn run_get_command(program: &str, host: &str, environment: &Environment) -> io::Result<Output> {
    let mut child = Command::new(program::resolve(program))
        .arg("get")
        .envs(environment.variables())
        .kill_on_drop(true)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;

    if let Some(mut stdin) = child.stdin.take() {
        // A helper may exit without reading its input.
        let _ = stdin.write_all(format!("https://{host}").as_bytes()).await;
    }

    child.wait_with_output().await
}
