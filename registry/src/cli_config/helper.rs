//! Runs the program configured by `credentials_helper`.
//!
//! `terraform-credentials-NAME ARGUMENTS… get HOST` prints `{"token": "…"}`, or `{}` for an unknown host:
//! <https://developer.hashicorp.com/terraform/internals/credentials-helpers>

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value};
use tokio::process::Command;
use tokio::sync::Mutex;

use super::ConfigurationError;
use super::credentials::Token;
use super::locate::helper_folders;
use crate::environment::Environment;
use crate::limits::REQUEST_TIMEOUT;

const PREFIX: &str = "terraform-credentials-";

/// How much of a helper's error is shown, in characters.
const SHOWN: usize = 500;

/// A credentials helper and its cached responses.
#[derive(Clone, Debug)]
pub(super) struct Helper {
    name: String,
    program: PathBuf,
    arguments: Vec<String>,
    /// The file that configures the helper.
    file: String,
    /// Responses by host. Requests are serialized because the helper may prompt the user.
    said: Arc<Mutex<BTreeMap<String, Option<Token>>>>,
}

impl Helper {
    /// Finds the helper's executable. As in Terraform, a missing helper is only a warning.
    pub(super) fn find(
        name: &str,
        arguments: Vec<&str>,
        file: &str,
        environment: &Environment,
    ) -> Result<Self, String> {
        let program_name = format!("{PREFIX}{name}{}", std::env::consts::EXE_SUFFIX);
        let folders = helper_folders(environment);
        let program = folders.iter().map(|folder| folder.join(&program_name)).find(|program| program.is_file());
        let Some(program) = program else {
            let folders: Vec<_> = folders.iter().map(|folder| folder.display().to_string()).collect();
            return Err(format!(
                "ignoring the credentials_helper {name:?} in {file}: {program_name} was not found in {}",
                folders.join(" or ")
            ));
        };
        let arguments = arguments.into_iter().map(str::to_owned).collect();
        Ok(Self { name: name.to_owned(), program, arguments, file: file.to_owned(), said: Arc::default() })
    }

    /// The token for a host, if the helper knows one.
    pub(super) async fn token_of(&self, host: &str, limit: Duration) -> Result<Option<Token>, ConfigurationError> {
        let mut said = self.said.lock().await;
        if let Some(token) = said.get(host) {
            return Ok(token.clone());
        }
        let token = self.ask(host, limit).await.map_err(|reason| {
            let place = format!("the credentials_helper {:?} in {}", self.name, self.file);
            ConfigurationError::new(place, format!("{} {reason} (requested host: {host})", self.program.display()))
        })?;
        said.insert(host.to_owned(), token.clone());
        Ok(token)
    }

    /// Runs the helper. Errors never quote its stdout, which may contain a token.
    async fn ask(&self, host: &str, limit: Duration) -> Result<Option<Token>, String> {
        let ascii = idna::domain_to_ascii(host).unwrap_or_else(|_| host.to_owned());
        let mut command = Command::new(&self.program);
        command.args(&self.arguments).args(["get", &ascii]);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let output = tokio::time::timeout(limit, command.output())
            .await
            .map_err(|_| format!("timed out after {}s (limit set by {REQUEST_TIMEOUT})", limit.as_secs_f32()))?;
        let output = output.map_err(|error| format!("failed to start: {error}"))?;
        if !output.status.success() {
            let complaint = String::from_utf8_lossy(&output.stderr);
            let complaint: String = complaint.trim().chars().take(SHOWN).collect();
            return Err(format!("failed with {}: {complaint}", output.status));
        }
        let answer: Map<String, Value> =
            serde_json::from_slice(&output.stdout).map_err(|_| "did not print a JSON object".to_owned())?;
        match answer.get("token") {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(token)) if token.is_empty() => Ok(None),
            Some(Value::String(token)) => {
                Ok(Some(Token::new(token.as_str(), format!("the credentials_helper {:?}", self.name))))
            }
            Some(_) => Err("returned a token that is not a string".to_owned()),
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;

    use super::*;

    /// A helper whose program is this script.
    fn helper(home: &std::path::Path, script: &str) -> Helper {
        let folder = home.join(".terraform.d/plugins");
        fs::create_dir_all(&folder).unwrap();
        let program = folder.join("terraform-credentials-vault");
        denobridge_registry_testing::write_executable(&program, format!("#!/bin/sh\n{script}\n")).unwrap();
        let environment = Environment::new([("HOME".to_owned(), home.to_str().unwrap().to_owned())], home);
        Helper::find("vault", vec!["--from", "here"], "FILE", &environment).unwrap()
    }

    #[tokio::test]
    async fn a_helper_is_asked_once_for_each_host() {
        let home = tempfile::tempdir().unwrap();
        let script = r#"echo "$@" >> "$(dirname "$0")/asked"
            case $4 in known.*) echo '{"token": "hunter2"}';; *) echo '{}';; esac"#;
        let helper = helper(home.path(), script);
        let mut tokens = Vec::new();
        for host in ["known.example", "other.example", "known.example", "other.example"] {
            tokens.push(
                helper.token_of(host, Duration::from_secs(60)).await.unwrap().map(|token| token.secret().to_owned()),
            );
        }
        assert_eq!(tokens, [Some("hunter2".to_owned()), None, Some("hunter2".to_owned()), None]);
        let asked = fs::read_to_string(home.path().join(".terraform.d/plugins/asked")).unwrap();
        assert_eq!(asked, "--from here get known.example\n--from here get other.example\n");
    }

    #[tokio::test]
    async fn what_a_helper_does_wrong_is_told_without_what_it_printed() {
        let mut told = String::new();
        for script in ["echo 'no such user' >&2; exit 3", "echo hunter2", r#"echo '{"token": 7}'"#, "exec sleep 60"] {
            let home = tempfile::tempdir().unwrap();
            let limit = Duration::from_millis(if script.contains("sleep") { 200 } else { 60_000 });
            let error = helper(home.path(), script).token_of("a.example", limit).await.unwrap_err().to_string();
            told.push_str(&error.replace(home.path().to_str().unwrap(), "HOME"));
            told.push('\n');
        }
        insta::assert_snapshot!(told, @r#"
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault failed with exit status: 3: no such user (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault did not print a JSON object (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault returned a token that is not a string (requested host: a.example)
        failed to use the credentials_helper "vault" in FILE: HOME/.terraform.d/plugins/terraform-credentials-vault timed out after 0.2s (limit set by TF_REGISTRY_CLIENT_TIMEOUT) (requested host: a.example)
        "#);
    }
}
