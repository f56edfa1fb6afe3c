//! Finds the state that a Terraform or OpenTofu command uses, in a local file or in a remote backend.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::{StoredObject, read_with_retries, terraform};
use denobridge_hosts::terraform_backend::{Backend, data_dir};
use denobridge_hosts::terraform_command::CommandLine;
use denobridge_hosts::tool::is_terraform_parent;
use denobridge_process::inspect;

use crate::protocol::HostKind;
use crate::run_state::{HostProcess, RunLocation, is_test_command};
use crate::saved_plan::query_command;

/// Lists the objects in the state of the Terraform or OpenTofu command that started this process.
///
/// # Errors
/// Fails if the parent is another program, or if the state cannot be read.
#[doc(hidden)]
pub async fn read_stored_objects() -> Result<Vec<StoredObject>, Hinted> {
    let root = std::env::current_dir().map_err(|error| Hinted::new(error.to_string()))?;
    let variable = |name: &str| std::env::var(name).ok();
    let workspace = RunLocation::of(HostKind::Terraform, &root, variable).workspace.unwrap_or_default();

    let source = StateSource::from_command(&HostProcess::of_process(), &root, &workspace, variable)
        .ok_or_else(|| Hinted::new("the state of a test is only in memory"))?;
    source.host_executable()?;

    if let Some(file) = &source.file
        && let Ok(objects) = read_with_retries(|| read_file(file), terraform::parse).await
    {
        return Ok(objects);
    }

    // The state is remote or encrypted.
    read_with_retries(|| source.pull(), terraform::parse).await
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
        let configured_file = Backend::read(&data_dir(root, &variable)).state_file(workspace);

        // Only the local backend uses `-state`.
        let state_flag = match &line {
            Some(line) if configured_file.is_some() => line.value("state").filter(|path| !path.is_empty()),
            _ => None,
        };
        let file = state_flag.map(PathBuf::from).or(configured_file);

        Some(Self {
            file: file.map(|file| root.join(file)),
            is_overridden: state_flag.is_some(),
            root: root.to_owned(),
            host: host.clone(),
            variables: line.as_ref().map(CommandLine::variable_flags).unwrap_or_default(),
        })
    }

    /// Runs the host's `state pull`, which takes no lock and decrypts the state.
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
            Hinted::new(format!("{command} failed ({reason})")).or_hint(format!("run {command} to see the error"))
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
