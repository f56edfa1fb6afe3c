//! Lists the objects in the stack of the running `pulumi` command.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;

use denobridge_core::hinted::Hinted;
use denobridge_process::{inspect, program};
use serde_json::{Value as Json, json};

use super::{READ_ATTEMPTS, READ_RETRY_DELAY, StoredObject, read_with_retries};
use crate::plugins::pulumi::home_dir;
use crate::pulumi_command::CommandLine;
use crate::pulumi_state::{EntrySummary, summarize};

/// The token of the generic resource, whose `path` is its script.
const GENERIC_TOKEN: &str = "denobridge:index:Script";

/// The prefix of the variables that Pulumi treats as flags. They could decrypt the export, or write it to a file.
const OPTION_PREFIX: &str = "PULUMI_OPTION_";

/// Lists the stack's objects. `urn` belongs to any resource of the running command.
pub async fn read(urn: &str) -> Result<Vec<StoredObject>, Hinted> {
    read_entries(urn).await.map(to_objects)
}

/// Returns a text that identifies the folder, the backend and the stack of the running command, if that is `pulumi`.
pub fn identify_project(urn: &str) -> Option<String> {
    static LOCATION: LazyLock<Option<String>> = LazyLock::new(|| {
        let engine = Engine::of_parent()?;
        let variable = |name| std::env::var(name).ok();

        let backend = variable("PULUMI_BACKEND_URL").or_else(logged_in_backend);
        Some(json!([engine.dir.to_string_lossy(), backend, variable("PULUMI_ORGANIZATION")]).to_string())
    });

    Some(format!("{} {}", LOCATION.as_ref()?, stack_and_project(urn).join(" ")))
}

/// Returns the backend that `pulumi login` has selected.
fn logged_in_backend() -> Option<String> {
    let home = home_dir(|name| std::env::var_os(name).map(PathBuf::from), std::env::home_dir())?;
    let credentials: Json = serde_json::from_slice(&std::fs::read(home.join("credentials.json")).ok()?).ok()?;

    credentials["current"].as_str().map(str::to_owned)
}

/// Exports the stack, which takes no lock.
pub(super) async fn read_entries(urn: &str) -> Result<Vec<EntrySummary>, Hinted> {
    let engine = Engine::of_parent().ok_or_else(|| {
        Hinted::new("the plugin was not started by `pulumi`")
            .or_hint("let Pulumi start the plugin directly, or use `exec` in its wrapper script")
    })?;
    read_with_retries(|| engine.export(), |state| parse(state, urn)).await
}

/// The `pulumi` command that started this process.
struct Engine {
    program: PathBuf,
    dir: PathBuf,
    stack: Option<String>,
}

impl Engine {
    fn of_parent() -> Option<Self> {
        let parent = inspect::parent_id()?;
        let words = inspect::arguments(parent);
        let (name, arguments) = words.split_first()?;

        // No other program may be run with `stack export`.
        let program = inspect::executable(parent)?;
        let line = CommandLine::parse(arguments, |name| std::env::var(name).ok());
        if !is_engine(name.as_ref(), &line) && !is_engine(&program, &line) {
            return None;
        }

        Some(Self { program, dir: inspect::working_dir(parent)?, stack: line.option("stack") })
    }

    /// Retries a failed export. With a local backend, the command can fail while the engine rewrites the stack's files.
    async fn export(&self) -> Result<Vec<u8>, Hinted> {
        for _ in 1..READ_ATTEMPTS {
            if let Ok(state) = self.export_once().await {
                return Ok(state);
            }
            tokio::time::sleep(READ_RETRY_DELAY).await;
        }
        self.export_once().await
    }

    async fn export_once(&self) -> Result<Vec<u8>, Hinted> {
        let mut command = tokio::process::Command::new(&self.program);
        command.args(["stack", "export", "--non-interactive"]);
        command.args(self.stack.iter().map(|stack| format!("--stack={stack}")));
        command.current_dir(&self.dir).stdin(Stdio::null()).kill_on_drop(true);

        command.env("PULUMI_SKIP_UPDATE_CHECK", "true");
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with(OPTION_PREFIX)) {
            command.env_remove(name);
        }

        let reason = match command.output().await {
            Ok(output) if output.status.success() => return Ok(output.stdout),
            Ok(output) => output.status.to_string(),
            Err(error) => error.to_string(),
        };
        Err(Hinted::new(format!("`pulumi stack export` failed ({reason})"))
            .or_hint("run that command to see the error. If no stack is selected, pass `--stack`"))
    }
}

/// Returns `true` for `pulumi`, and for a program such as `pulumi-3` that runs one of its commands.
fn is_engine(program: &Path, line: &CommandLine) -> bool {
    let name = program::normalized_name(program).unwrap_or_default();
    name == "pulumi" || (name.starts_with("pulumi") && line.subcommand().is_some())
}

fn parse(state: &[u8], urn: &str) -> Result<Vec<EntrySummary>, Hinted> {
    let entries = summarize(state).map_err(|error| Hinted::new(error.to_string()))?;

    // Without `--stack`, another terminal can select another stack during the run.
    if entries.iter().any(|entry| stack_and_project(&entry.urn) != stack_and_project(urn)) {
        return Err(Hinted::new("`pulumi stack export` printed another stack").or_hint("pass `--stack`"));
    }

    Ok(entries)
}

/// Returns `true` if Pulumi manages an existing object. It only reads an external one, and has deleted one that awaits
/// its replacement.
pub(super) fn is_managed(entry: &EntrySummary) -> bool {
    entry.custom && !entry.external && !entry.pending_replacement
}

fn to_objects(entries: Vec<EntrySummary>) -> Vec<StoredObject> {
    entries.into_iter().filter(is_managed).map(to_object).collect()
}

fn stack_and_project(urn: &str) -> Vec<&str> {
    urn.split("::").take(2).collect()
}

fn to_object(entry: EntrySummary) -> StoredObject {
    StoredObject {
        address: entry.urn,
        script: entry.outputs.path.filter(|_| entry.token == GENERIC_TOKEN),
        type_name: entry.token,
        id: entry.id,
        provider_id: entry.provider.rsplit_once("::").map(|(_, id)| id.to_owned()),
        is_superseded: entry.delete || entry.taint || entry.outputs.has_failed_create,
        scalars: entry.inputs.scalars.join(&entry.outputs.scalars),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    const URN: &str = "urn:pulumi:dev::app::ci:index:Queue::jobs";

    fn export(fields: &Json) -> Vec<u8> {
        let mut entry = json!({ "urn": URN, "custom": true, "id": "x", "provider": "urn:a::b::c::main::7" });
        entry.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());

        json!({ "version": 3, "deployment": { "resources": [entry] } }).to_string().into_bytes()
    }

    #[test]
    fn lists_managed_entries() {
        for (fields, is_superseded) in [
            (json!({}), Some(false)),
            (json!({ "delete": true }), Some(true)),
            (json!({ "taint": true }), Some(true)),
            (json!({ "outputs": { "__meta": r#"{"tainted":true}"# } }), Some(true)),
            (json!({ "outputs": { "__meta": { "ciphertext": "" }, "path": [1.5] } }), Some(false)),
            (json!({ "external": true }), None),
            (json!({ "pendingReplacement": true }), None),
        ] {
            let objects = to_objects(parse(&export(&fields), URN).unwrap());

            assert_eq!(objects.first().map(|object| object.is_superseded), is_superseded, "{fields}");
            assert!(objects.iter().all(|object| object.provider_id.as_deref() == Some("7")));
        }
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn retries_failed_export() {
        for (failures, succeeds) in [(READ_ATTEMPTS - 1, true), (READ_ATTEMPTS, false)] {
            let dir = tempfile::tempdir().unwrap();
            let program = dir.path().join("pulumi");
            let script = format!("#!/bin/sh\necho >> calls\n[ $(wc -l < calls) -gt {failures} ]\n");
            denobridge_test_support::write_executable(&program, script).unwrap();

            let engine = Engine { program, dir: dir.path().to_owned(), stack: None };
            assert_eq!(engine.export().await.is_ok(), succeeds);
        }
    }

    #[test]
    fn rejects_another_stack_or_project() {
        for urn in [URN.replace("dev", "prod"), URN.replace("app", "web")] {
            assert!(parse(&export(&json!({})), &urn).is_err(), "{urn}");
        }
    }
}
