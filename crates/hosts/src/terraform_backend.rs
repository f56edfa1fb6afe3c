//! Finds the data directory and the backend of a Terraform root module.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use serde_json::Value as Json;

/// Returns the data directory that `terraform init` writes to: `TF_DATA_DIR` if set, or else `.terraform`.
pub fn data_dir<V: AsRef<OsStr>>(root: &Path, variable: impl Fn(&str) -> Option<V>) -> PathBuf {
    match variable("TF_DATA_DIR") {
        Some(path) if !path.as_ref().is_empty() => root.join(path.as_ref()),
        _ => root.join(".terraform"),
    }
}

/// The backend that `init` selected, including its `-backend-config` settings.
pub enum Backend {
    Local {
        path: PathBuf,
        workspace_dir: PathBuf,
        /// Whether `init` recorded no backend. `init -backend=false` records none for any configuration.
        is_assumed: bool,
    },
    /// HCP Terraform or a compatible service, which also stores variables and can run plans.
    Cloud,
    /// Any other backend, a state store, or a record that denobridge cannot read.
    Remote,
}

impl Backend {
    /// Reads the backend that `init` recorded in `data_directory`.
    pub fn read(data_directory: &Path) -> Self {
        // Despite its name, this file records the backend settings. Without the file, the default local backend
        // applies. An unreadable file counts as remote, since the location of the state is then unknown.
        let record = match std::fs::read(data_directory.join("terraform.tfstate")) {
            Ok(bytes) => match serde_json::from_slice(&bytes) {
                Ok(record) => record,
                Err(_) => return Self::Remote,
            },
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Json::Null,
            Err(_) => return Self::Remote,
        };

        // With a `state_store` block, a provider stores the state instead of a backend.
        if !record["state_store"].is_null() {
            return Self::Remote;
        }

        let setting = |name: &str, default: &str| match record["backend"]["config"][name].as_str() {
            None | Some("") => PathBuf::from(default),
            Some(path) => PathBuf::from(path),
        };

        match record["backend"]["type"].as_str() {
            None | Some("" | "local") => Self::Local {
                path: setting("path", "terraform.tfstate"),
                workspace_dir: setting("workspace_dir", "terraform.tfstate.d"),
                is_assumed: record["backend"]["type"] != "local",
            },
            Some("cloud" | "remote") => Self::Cloud,
            Some(_) => Self::Remote,
        }
    }

    /// The workspace's state file, relative to the root module.
    pub fn state_file(self, workspace: &str) -> Option<PathBuf> {
        match self {
            Self::Local { path, .. } if workspace == "default" => Some(path),
            Self::Local { workspace_dir, .. } => Some(workspace_dir.join(workspace).join("terraform.tfstate")),
            Self::Cloud | Self::Remote => None,
        }
    }
}
