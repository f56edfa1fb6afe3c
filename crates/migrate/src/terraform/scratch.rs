//! A private local backend for a workspace, which leaves its configuration and its real backend untouched.
//!
//! Terraform ignores `-state` for other backends. However, it uses the backend that `init` recorded in the data folder
//! as long as the record's hash matches the configuration. The scratch data folder has such a record for a local
//! backend.

use std::io;
use std::path::{Path, PathBuf};

use denobridge_hosts::terraform_backend::Backend;
use serde_json::{Value as Json, json};
use tempfile::TempDir;

use super::configuration::Configuration;
use super::{Flavor, Workspace, data_dir};
use crate::command::Command;
use crate::rehearsal::PlannedChange;
use crate::work_dir::private_temp_dir;
use crate::{Error, Result};

/// The name of a local state, and of the backend record in the data folder.
const STATE_FILE: &str = "terraform.tfstate";

pub(crate) struct ScratchBackend<'a> {
    workspace: &'a Workspace<'a>,
    /// The name of the selected workspace.
    name: String,
    dir: TempDir,
    /// The state file, in the format that the backend stores.
    pub state: PathBuf,
}

impl<'a> ScratchBackend<'a> {
    /// Creates a scratch backend that contains `state`. If `has_encryption` is set, OpenTofu encrypts the state.
    pub(crate) async fn new(workspace: &'a Workspace<'a>, state: &str, has_encryption: bool) -> Result<Self> {
        let name = workspace.name().await?;
        let dir = private_temp_dir()?;
        let root = dir.path().join("root");
        // Follow the local backend's layout, in which each named workspace has its own folder.
        let state_dir = if name == "default" { root.clone() } else { root.join("terraform.tfstate.d").join(&name) };

        let prepare = || {
            std::fs::create_dir_all(&state_dir)?;
            copy_data_dir(&data_dir(workspace.dir), &dir.path().join("data"))?;
            if has_encryption {
                copy_files(workspace.dir, &root)
            } else {
                std::fs::write(state_dir.join(STATE_FILE), state)
            }
        };
        prepare().map_err(Error::io("prepare a rehearsal in", dir.path()))?;

        let scratch = Self { workspace, name, state: state_dir.join(STATE_FILE), dir };
        if has_encryption {
            // Write the state through OpenTofu, which encrypts it with the settings of the copied configuration.
            let push = Workspace { dir: &root, ..*workspace }.command("state push");
            scratch.apply_env(push).args(workspace.early_variable_flags()).args(["-"]).stdin(state).run().await?;
        }

        Ok(scratch)
    }

    /// Creates a scratch backend with a copy of the workspace's state, without taking the state lock.
    pub(super) async fn from_current_state(workspace: &'a Workspace<'a>) -> Result<Self> {
        let state = workspace.pull_state().await?;
        let may_be_encrypted = workspace.flavor == Flavor::OpenTofu && !state.trim().is_empty();
        let is_encrypted = may_be_encrypted && Configuration::read(workspace.dir, workspace.flavor)?.has_encryption();

        Self::new(workspace, &state, is_encrypted).await
    }

    pub(super) fn state_flag(&self) -> String {
        format!("-state={}", self.state.display())
    }

    pub(super) fn apply_env(&self, command: Command) -> Command {
        command.env("TF_DATA_DIR", self.dir.path().join("data")).env("TF_WORKSPACE", &self.name)
    }

    /// Plans the real configuration against the scratch state.
    pub(crate) async fn plan(&self, flags: &[String]) -> Result<Vec<PlannedChange>> {
        self.plan_with(flags, |command| command).await
    }

    pub(super) async fn plan_with(
        &self,
        flags: &[String],
        prepare: impl Fn(Command) -> Command,
    ) -> Result<Vec<PlannedChange>> {
        let mut all_flags = vec![self.state_flag()];

        if matches!(self.workspace.backend(), Backend::Cloud) {
            let file = self.dir.path().join("workspace.tfvars.json");
            let variables = self.workspace.remote_variables().await?;
            std::fs::write(&file, variables.to_string()).map_err(Error::io("write", &file))?;
            all_flags.push(format!("-var-file={}", file.display()));
        }

        all_flags.extend_from_slice(flags);
        self.workspace.run_plan(&all_flags, |command| self.apply_env(prepare(command))).await
    }
}

fn copy_data_dir(real: &Path, scratch: &Path) -> io::Result<()> {
    std::fs::create_dir_all(scratch.join("modules"))?;

    // The manifest points to the installed modules, so the modules themselves need not be copied.
    let manifest = denobridge_hosts::terraform_module::MANIFEST;
    if real.join(manifest).exists() {
        std::fs::copy(real.join(manifest), scratch.join(manifest))?;
    }

    let providers = real.join("providers");
    if providers.exists() {
        link_dir(&providers, &scratch.join("providers"))?;
    }

    // Switch the recorded backend to a local one. Keep the hash so that Terraform still accepts the record.
    let Ok(record) = std::fs::read(real.join(STATE_FILE)) else { return Ok(()) };
    let mut record: Json = serde_json::from_slice(&record)?;
    if let Some(backend) = record.get_mut("backend").filter(|backend| backend.is_object()) {
        *backend = json!({"type": "local", "config": {"path": null, "workspace_dir": null}, "hash": backend["hash"]});
    }
    std::fs::write(scratch.join(STATE_FILE), record.to_string())
}

/// Copies the configuration and the files beside it, such as keys.
fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let name = entry.file_name();
        if name.to_string_lossy().contains(".tfstate") {
            continue;
        }

        let path = entry.path();
        if path.is_file() {
            std::fs::copy(&path, to.join(name))?;
        } else if path.is_dir() && cfg!(unix) {
            link_dir(&path, &to.join(name))?;
        }
    }

    Ok(())
}

#[cfg(unix)]
fn link_dir(original: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(original, link)
}

/// Recreates a folder with hard links or copies, since symbolic links need a privilege on Windows.
#[cfg(not(unix))]
fn link_dir(original: &Path, link: &Path) -> io::Result<()> {
    std::fs::create_dir(link)?;
    std::fs::read_dir(original)?.try_for_each(|entry| {
        let (from, to) = entry.map(|entry| (entry.path(), link.join(entry.file_name())))?;
        match from.is_dir() {
            true => link_dir(&from, &to),
            false => std::fs::hard_link(&from, &to).or_else(|_| std::fs::copy(&from, &to).map(drop)),
        }
    })
}
