//! Finds the state that a Terraform or OpenTofu command uses, in a local file or in a remote backend.

use std::fs::File;
use std::io::{BufReader, ErrorKind};
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::{StoredObject, read_with_retries, terraform};
use denobridge_hosts::terraform_backend::{Backend, data_dir};
use denobridge_hosts::terraform_command::CommandLine;
use denobridge_hosts::terraform_state::Summary;
use denobridge_hosts::tool::is_terraform_parent;
use denobridge_process::inspect;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::protocol::HostKind;
use crate::run_state::{HostProcess, RunLocation, is_test_command};
use crate::saved_plan::query_command;

/// Lists the objects in the state of the Terraform or OpenTofu command that started this process.
///
/// # Errors
/// Fails if the parent is another program, or if the state cannot be read.
pub async fn read_stored_objects() -> Result<Vec<StoredObject>, Hinted> {
    let (source, _) = locate_parent_state()?;

    let state = source.read().await?;
    if let Some(plan) = &source.saved_plan {
        ensure_state_of_plan(&state, plan)?;
    }

    Ok(terraform::to_objects(state))
}

/// Like [`read_stored_objects`], but returns only the objects with this ID, and their attributes.
///
/// # Errors
/// Fails if the parent is another program, or if the state cannot be read.
pub async fn read_stored_attributes(id: &str) -> Result<Vec<(StoredObject, Json)>, Hinted> {
    let (source, _) = locate_parent_state()?;
    Ok(terraform::with_id(source.read().await?, id))
}

/// Returns a text that identifies the folder, the backend and the workspace of the command that started this process.
/// Returns `None` for another program, and for `terraform test`.
#[must_use]
pub fn identify_project() -> Option<String> {
    let (source, workspace) = locate_parent_state().ok()?;

    let record = std::fs::read(data_dir(&source.root, |name| std::env::var(name).ok()).join("terraform.tfstate"));
    let record: Json = record.ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();

    let file = source.file.unwrap_or_default();
    let backend = [&record["backend"]["type"], &record["backend"]["config"], &record["state_store"]];
    Some(json!([source.root.to_string_lossy(), workspace, file.to_string_lossy(), backend]).to_string())
}

/// Returns the state and the workspace of the Terraform or OpenTofu command that started this process.
fn locate_parent_state() -> Result<(StateSource, String), Hinted> {
    let root = std::env::current_dir().map_err(|error| Hinted::new(error.to_string()))?;
    let variable = |name: &str| std::env::var(name).ok();
    let workspace = RunLocation::of(HostKind::Terraform, &root, variable).workspace.unwrap_or_default();

    let source = StateSource::from_command(&HostProcess::of_process(), &root, &workspace, variable)
        .ok_or_else(|| Hinted::new("the state of a test is only in memory"))?;
    source.host_executable()?;

    Ok((source, workspace.to_string()))
}

/// Identifies a version of a state.
#[derive(Deserialize)]
struct Revision {
    lineage: String,
    serial: u64,
}

/// Verifies that `state` is the one that a saved plan changes. The plan has its own backend settings, so the working
/// directory can point to another state.
fn ensure_state_of_plan(state: &Summary, plan: &Path) -> Result<(), Hinted> {
    // An encrypted plan cannot be read, and the first plan of a project has no lineage.
    let Some(planned) = planned_revision(plan).filter(|planned| !planned.lineage.is_empty()) else { return Ok(()) };

    // The running apply increases the serial.
    if state.lineage == planned.lineage && state.serial >= planned.serial {
        return Ok(());
    }
    Err(Hinted::new("the working directory is not initialized with the backend of the saved plan")
        .or_hint("run `init` with the backend settings that the plan used"))
}

/// Returns the revision of the state from which a saved plan was created.
fn planned_revision(plan: &Path) -> Option<Revision> {
    let mut archive = zip::ZipArchive::new(File::open(plan).ok()?).ok()?;
    let state = archive.by_name("tfstate").ok()?;

    serde_json::from_reader(BufReader::new(state)).ok()
}

fn parse<I: Default + DeserializeOwned>(state: &[u8]) -> Result<Summary<I>, Hinted> {
    Summary::from_slice(state).map_err(|error| Hinted::new(error.to_string()))
}

/// Reads a state file. A missing file is empty.
async fn read_file(file: &Path) -> Result<Vec<u8>, Hinted> {
    match tokio::fs::read(file).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        result => result.map_err(|error| Hinted::new(error.to_string())),
    }
}

/// The location of the state that the host's command uses.
pub(crate) struct StateSource {
    /// The state file of a local backend. It need not exist.
    pub(crate) file: Option<PathBuf>,
    /// Whether `-state` selects the file, so that `state pull` would return another state.
    is_overridden: bool,
    /// Whether `file` is only the default, because neither `init` nor `-state` has selected it.
    is_assumed: bool,
    /// The plan file that the command applies.
    saved_plan: Option<PathBuf>,
    root: PathBuf,
    host: HostProcess,
    /// The `-var` and `-var-file` flags.
    variables: Vec<String>,
}

impl StateSource {
    /// Locates the state from the host's command line. Returns `None` for `terraform test`, whose state is in memory.
    pub(crate) fn from_command(
        host: &HostProcess,
        root: &Path,
        workspace: &str,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Option<Self> {
        if is_test_command(&host.program().unwrap_or_default(), host.arguments()) {
            return None;
        }

        let line = CommandLine::parse(host.arguments(), &variable);
        let backend = Backend::read(&data_dir(root, &variable));
        let is_backend_assumed = matches!(backend, Backend::Local { is_assumed: true, .. });
        let configured_file = backend.state_file(workspace);

        // Only the local backend uses `-state`.
        let state_flag = match &line {
            Some(line) if configured_file.is_some() => line.value("state").filter(|path| !path.is_empty()),
            _ => None,
        };
        let file = state_flag.map(PathBuf::from).or(configured_file);

        let apply = line.as_ref().filter(|line| line.subcommand == "apply");
        let saved_plan = apply.and_then(|line| line.operand.as_ref());

        Some(Self {
            file: file.map(|file| root.join(file)),
            is_overridden: state_flag.is_some(),
            is_assumed: is_backend_assumed && state_flag.is_none(),
            saved_plan: saved_plan.map(|plan| root.join(plan)),
            root: root.to_owned(),
            host: host.clone(),
            variables: line.as_ref().map(CommandLine::variable_flags).unwrap_or_default(),
        })
    }

    /// Reads the state from the local file, or else through `state pull`.
    async fn read<I: Default + DeserializeOwned>(&self) -> Result<Summary<I>, Hinted> {
        if let Some(file) = &self.file {
            match read_with_retries(|| read_file(file), |state| parse(state).map(Some)).await {
                Ok(Some(state)) => return Ok(state),
                Ok(None) if !self.is_assumed => return Ok(Summary::default()),
                // The file is encrypted, or the configuration may declare a backend that is not initialized.
                Ok(None) | Err(_) => {}
            }
        }

        read_with_retries(|| self.pull(), parse).await
    }

    /// Runs the host's `state pull`, which decrypts the state. Only some backends, such as Consul, take a lock for it.
    ///
    /// The output is empty if there is no state yet.
    pub(crate) async fn pull(&self) -> Result<Vec<u8>, Hinted> {
        if self.is_overridden {
            return Err(Hinted::new("the file that `-state` names is encrypted or invalid")
                .or_hint("set the `path` of the local backend instead of passing `-state`"));
        }
        let program = self.host_executable()?;

        let mut output = self.run_pull(&program, &[]).await;
        // OpenTofu may need variables for the backend or for decryption. Terraform rejects these flags.
        if output.is_err() && !self.variables.is_empty() {
            output = self.run_pull(&program, &self.variables).await.or(output);
        }

        // The command's own error is not shown, because it can quote the state or the backend's credentials.
        let command = format!("`{} state pull`", self.host.program().unwrap_or_default());
        output.map_err(|reason| {
            Hinted::new(format!("{command} failed ({reason})")).or_hint(format!(
                "run {command} to see the error, such as a missing `init`. If OpenTofu needs variables, pass \
                 `-var-file` to this run, even with a saved plan. If the command succeeds, pass `-lock=false`"
            ))
        })
    }

    /// Returns the parent's executable if it is Terraform or OpenTofu. No other program may be run with `state pull`.
    fn host_executable(&self) -> Result<PathBuf, Hinted> {
        let is_terraform = self.host.program().is_some_and(|name| is_terraform_parent(&name));
        let parent = inspect::parent_id().filter(|_| is_terraform);

        parent.and_then(inspect::executable).ok_or_else(|| {
            Hinted::new("the provider was not started by `terraform` or `tofu`")
                .or_hint("start the provider through a program that has one of those names")
        })
    }

    async fn run_pull(&self, program: &Path, flags: &[String]) -> Result<Vec<u8>, String> {
        let output = query_command(program, &std::env::vars_os().collect())
            .args(["state", "pull"])
            .args(flags)
            .current_dir(&self.root)
            .output()
            .await
            .map_err(|error| error.to_string())?;

        if !output.status.success() {
            return Err(output.status.to_string());
        }
        Ok(output.stdout)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use serde_json::json;

    use super::*;

    fn state(lineage: &str, serial: u64) -> Vec<u8> {
        json!({ "version": 4, "lineage": lineage, "serial": serial }).to_string().into_bytes()
    }

    #[test]
    fn state_must_match_saved_plan() {
        let dir = tempfile::tempdir().unwrap();
        let plan = dir.path().join("tfplan");

        for (planned, found, is_match) in [
            (state("a", 2), state("a", 2), true),
            (state("a", 2), state("a", 3), true),
            (state("", 0), state("a", 1), true),
            (state("", 0), Vec::new(), true),
            (state("a", 2), state("a", 1), false),
            (state("a", 2), state("b", 2), false),
            (state("a", 2), Vec::new(), false),
        ] {
            let mut archive = zip::ZipWriter::new(File::create(&plan).unwrap());
            archive.start_file("tfstate", zip::write::SimpleFileOptions::default()).unwrap();
            archive.write_all(&planned).unwrap();
            archive.finish().unwrap();

            let result = ensure_state_of_plan(&parse(&found).unwrap(), &plan);
            assert_eq!(result.is_ok(), is_match, "{} and {}", planned.escape_ascii(), found.escape_ascii());
        }
    }

    #[tokio::test]
    async fn missing_default_file_needs_confirmation() {
        let dir = tempfile::tempdir().unwrap();
        let source = || StateSource::from_command(&HostProcess::of_process(), dir.path(), "default", |_| None).unwrap();

        // The parent of a test is not Terraform, so `state pull` fails.
        assert!(source().read::<Json>().await.is_err());

        std::fs::create_dir(dir.path().join(".terraform")).unwrap();
        std::fs::write(dir.path().join(".terraform/terraform.tfstate"), r#"{"backend": {"type": "local"}}"#).unwrap();
        assert!(source().read::<Json>().await.unwrap().resources.is_empty());
    }
}
