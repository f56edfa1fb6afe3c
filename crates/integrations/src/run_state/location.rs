//! Detects a run's project and its workspace or stack.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_hosts::terraform_backend::{Backend, data_dir};

use crate::protocol::HostKind;

/// A run's location, as far as a provider can detect it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RunLocation {
    /// The Terraform workspace. Under Pulumi, the stack is also part of each URN.
    pub workspace: Option<Arc<str>>,
    /// The name of the root module's folder, or of Pulumi's project.
    pub project: Option<Arc<str>>,
    /// The workspace's local Terraform state file, if any.
    pub state_file: Option<PathBuf>,
}

impl RunLocation {
    /// Detects the location from a working directory and environment variables.
    #[must_use]
    pub(crate) fn of(kind: HostKind, dir: &Path, variable: impl Fn(&str) -> Option<String>) -> Self {
        let dir_name = dir.file_name().map(|name| name.to_string_lossy().into());

        match kind {
            HostKind::Pulumi => Self {
                workspace: variable("PULUMI_STACK").map(Into::into),
                project: variable("PULUMI_PROJECT").map(Into::into).or(dir_name),
                state_file: None,
            },
            HostKind::Terraform => {
                // `terraform workspace select` writes the name to the file `environment`. `TF_WORKSPACE` overrides it.
                let data = data_dir(dir, &variable);
                let selected = std::fs::read_to_string(data.join("environment")).ok();
                let workspace = variable("TF_WORKSPACE")
                    .or_else(|| selected.map(|name| name.trim().to_owned()))
                    .filter(|name| !name.is_empty())
                    .unwrap_or_else(|| "default".to_owned());

                // Only the local backend has a state file.
                let configured_file = Backend::read(&data).state_file(&workspace);
                let state_file = configured_file.map(|file| dir.join(file)).filter(|file| file.is_file());
                Self { workspace: Some(workspace.into()), project: dir_name, state_file }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_terraform_workspace_by_precedence() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("network");
        std::fs::create_dir_all(root.join(".terraform")).unwrap();
        std::fs::create_dir_all(root.join("terraform.tfstate.d/stage")).unwrap();
        std::fs::write(root.join("terraform.tfstate.d/stage/terraform.tfstate"), "{}").unwrap();
        let of = |variable: Option<&str>| {
            let variable = variable.map(str::to_owned);
            RunLocation::of(HostKind::Terraform, &root, |name| variable.clone().filter(|_| name == "TF_WORKSPACE"))
        };
        assert_eq!(of(None).workspace.as_deref(), Some("default"));
        assert_eq!(of(None).state_file, None);
        std::fs::write(root.join(".terraform/environment"), "stage").unwrap();
        assert_eq!(of(None).workspace.as_deref(), Some("stage"));
        assert_eq!(of(None).state_file, Some(root.join("terraform.tfstate.d/stage/terraform.tfstate")));
        assert_eq!(of(Some("prod")).workspace.as_deref(), Some("prod"));
        assert_eq!(of(None).project.as_deref(), Some("network"));
    }

    #[test]
    fn reads_pulumi_location_from_environment() {
        let location = RunLocation::of(HostKind::Pulumi, Path::new("/x/y"), |name| {
            (name == "PULUMI_PROJECT").then(|| "shop".into())
        });
        assert_eq!((location.project.as_deref(), location.workspace), (Some("shop"), None));
    }
}
