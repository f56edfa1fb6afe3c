//! Runs the program configured by `credentials_helper`.
//!
//! `terraform-credentials-NAME ARGUMENTS… get HOST` prints `{"token": "…"}`, or `{}` for an unknown host:
//! <https://developer.hashicorp.com/terraform/internals/credentials-helpers>

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use semver::Version;
use serde_json::{Map, Value};
use tokio::process::Command;
use tokio::sync::Mutex;

use super::ConfigurationError;
use super::credentials::Token;
use super::locate::plugin_dirs;
use crate::environment::Environment;
use crate::limits::REQUEST_TIMEOUT;
use crate::version::parse_version;

const EXECUTABLE_PREFIX: &str = "terraform-credentials-";

/// How much of a helper's error is shown, in characters.
const MAX_ERROR_CHARS: usize = 500;

/// A credentials helper and its cached responses.
#[derive(Clone, Debug)]
pub(super) struct CredentialsHelper {
    name: String,
    program: PathBuf,
    arguments: Vec<String>,
    /// The file that configures the helper.
    file: String,
    /// Responses by host. Requests are serialized because the helper may prompt the user.
    tokens: Arc<Mutex<BTreeMap<String, Option<Token>>>>,
}

impl CredentialsHelper {
    /// Finds the latest version of the helper's executable. As in Terraform, a missing helper is only a warning.
    pub(super) fn find(
        name: &str,
        arguments: Vec<&str>,
        file: &str,
        environment: &Environment,
    ) -> Result<Self, String> {
        let dirs = plugin_dirs(environment);

        // `max_by` returns the last maximum, so search in reverse to let earlier directories win a tie.
        let files = dirs.iter().rev().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path());
        let latest = files
            .filter_map(|path| Some((parse_helper_version(&path, name)?, path)))
            .filter(|(_, path)| path.is_file())
            .max_by(|(left, _), (right, _)| left.cmp(right));

        let Some((_, program)) = latest else {
            let program_name = format!("{EXECUTABLE_PREFIX}{name}{}", std::env::consts::EXE_SUFFIX);
            let dirs: Vec<_> = dirs.iter().map(|dir| dir.display().to_string()).collect();
            return Err(format!(
                "ignoring the credentials_helper {name:?} in {file}: {program_name} was not found in {}",
                dirs.join(" or ")
            ));
        };

        let arguments = arguments.into_iter().map(str::to_owned).collect();
        Ok(Self { name: name.to_owned(), program, arguments, file: file.to_owned(), tokens: Arc::default() })
    }

    /// Returns the helper's token for `host`, if it has one. Responses are cached.
    pub(super) async fn token_for(&self, host: &str, limit: Duration) -> Result<Option<Token>, ConfigurationError> {
        let mut cached = self.tokens.lock().await;
        if let Some(token) = cached.get(host) {
            return Ok(token.clone());
        }

        let token = self.request_token(host, limit).await.map_err(|reason| {
            let location = format!("the credentials_helper {:?} in {}", self.name, self.file);
            ConfigurationError::new(location, format!("{} {reason} (requested host: {host})", self.program.display()))
        })?;

        cached.insert(host.to_owned(), token.clone());
        Ok(token)
    }

    /// Runs the helper. Errors never quote its stdout, which may contain a token.
    async fn request_token(&self, host: &str, limit: Duration) -> Result<Option<Token>, String> {
        let ascii_host = idna::domain_to_ascii(host).unwrap_or_else(|_| host.to_owned());
        let mut command = Command::new(&self.program);
        command.args(&self.arguments).args(["get", &ascii_host]);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);

        let output = wait_for_output(command.output(), limit).await?;
        if !output.status.success() {
            return Err(describe_failure(&output));
        }

        let response: Map<String, Value> =
            serde_json::from_slice(&output.stdout).map_err(|_| "did not print a JSON object".to_owned())?;
        match response.get("token") {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(token)) if token.is_empty() => Ok(None),
            Some(Value::String(token)) => {
                Ok(Some(Token::new(token.as_str(), format!("the credentials_helper {:?}", self.name))))
            }
            Some(_) => Err("returned a token that is not a string".to_owned()),
        }
    }
}

/// Returns the version in `terraform-credentials-NAME[_vVERSION[_xPROTOCOL]][.exe]`, or `None` if the file is not this
/// helper.
fn parse_helper_version(path: &Path, name: &str) -> Option<Version> {
    let file_name = path.file_name()?.to_str()?;
    let unprefixed = file_name.strip_prefix(EXECUTABLE_PREFIX)?.to_lowercase();
    let stem = unprefixed.strip_suffix(".exe").unwrap_or(&unprefixed);

    let suffix = stem.strip_prefix(&name.to_lowercase())?;
    if suffix.is_empty() {
        // An executable without a version ranks below the versioned ones.
        return Some(Version::new(0, 0, 0));
    }

    let version = suffix.strip_prefix("_v")?.split("_x").next()?;
    parse_version(version).ok()
}

/// Waits for a helper program to exit. An error, such as "timed out after 10s", is phrased to follow the program's
/// name.
pub(super) async fn wait_for_output(
    run: impl Future<Output = io::Result<Output>>,
    limit: Duration,
) -> Result<Output, String> {
    let Ok(result) = tokio::time::timeout(limit, run).await else {
        return Err(format!("timed out after {}s (limit set by {REQUEST_TIMEOUT})", limit.as_secs_f32()));
    };
    result.map_err(|error| format!("failed to start: {error}"))
}

/// Describes a helper's unsuccessful exit.
pub(super) fn describe_failure(output: &Output) -> String {
    let message: String = String::from_utf8_lossy(&output.stderr).trim().chars().take(MAX_ERROR_CHARS).collect();
    format!("failed with {}: {message}", output.status)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    /// A helper whose program is this script.
    fn helper(home: &std::path::Path, script: &str) -> CredentialsHelper {
        let dir = home.join(".terraform.d/plugins");
        fs::create_dir_all(&dir).unwrap();
        let program = dir.join("terraform-credentials-vault");
        denobridge_registry_testing::write_executable(&program, format!("#!/bin/sh\n{script}\n")).unwrap();
        let environment = Environment::new([("HOME".to_owned(), home.to_str().unwrap().to_owned())], home);
        CredentialsHelper::find("vault", vec!["--from", "here"], "FILE", &environment).unwrap()
    }

    #[tokio::test]
    async fn runs_once_per_host() {
        let home = tempfile::tempdir().unwrap();
        let script = r#"echo "$@" >> "$(dirname "$0")/asked"
            case $4 in known.*) echo '{"token": "hunter2"}';; *) echo '{}';; esac"#;
        let helper = helper(home.path(), script);
        let mut tokens = Vec::new();
        for host in ["known.example", "other.example", "known.example", "other.example"] {
            tokens.push(
                helper.token_for(host, Duration::from_secs(60)).await.unwrap().map(|token| token.secret().to_owned()),
            );
        }
        assert_eq!(tokens, [Some("hunter2".to_owned()), None, Some("hunter2".to_owned()), None]);
        let calls = fs::read_to_string(home.path().join(".terraform.d/plugins/asked")).unwrap();
        assert_eq!(calls, "--from here get known.example\n--from here get other.example\n");
    }

    #[tokio::test]
    async fn errors_omit_stdout() {
        let mut message = String::new();
        for script in ["echo 'no such user' >&2; exit 3", "echo hunter2", r#"echo '{"token": 7}'"#, "exec sleep 60"] {
            let home = tempfile::tempdir().unwrap();
            let limit = Duration::from_millis(if script.contains("sleep") { 200 } else { 60_000 });
            let error = helper(home.path(), script).token_for("a.example", limit).await.unwrap_err().to_string();
            message.push_str(&error.replace(home.path().to_str().unwrap(), "HOME"));
            message.push('\n');
        }
        insta::assert_snapshot!(message, @r#"
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault failed with exit status: 3: no such user (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault did not print a JSON object (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault returned a token that is not a string (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault timed out after 0.2s (limit set by TF_REGISTRY_CLIENT_TIMEOUT) (requested host: a.example)
        "#);
    }
}
