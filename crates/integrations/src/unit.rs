//! Identifies the root module or Pulumi project that an event belongs to.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_hosts::pulumi_project;
use serde::{Deserialize, Serialize};

use crate::configuration::Configuration;
use crate::protocol::HostKind;

/// The subdirectory of a unit in which Terragrunt runs Terraform on a copy of the module.
const TERRAGRUNT_CACHE: &str = ".terragrunt-cache";

/// A Terraform root module or a Pulumi project, which is planned independently of any other.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Unit {
    /// The `/`-separated path of the root module.
    pub(crate) root_module: Option<Arc<str>>,
    /// The file that `integrations review` read.
    pub(crate) plan_file: Option<Arc<str>>,
    /// Whether the root module is not the working directory, so that messages must name it.
    pub(crate) is_elsewhere: bool,
    /// The canonical path of the root module, if this process located it.
    #[serde(skip)]
    pub(crate) directory: Option<Arc<Path>>,
}

impl Unit {
    /// Returns the unit of a host that runs in `dir`.
    ///
    /// The path must not depend on where a command starts, so it is relative to the Git repository, or else to the
    /// configuration file. Outside both, it is absolute.
    pub(crate) fn locate(host: HostKind, dir: &Path, configuration: &Configuration) -> Self {
        let root = root_directory(host, dir);

        let repository = root.ancestors().find(|dir| dir.join(".git").exists()).map(Path::to_owned);
        let base = repository.or_else(|| configuration.integrations.first()?.directory.canonicalize().ok());
        let relative = base.and_then(|base| root.strip_prefix(base).ok()).unwrap_or(&root);

        Self {
            root_module: Some(portable_path(relative).into()),
            plan_file: None,
            is_elsewhere: root != root_directory(host, Path::new(".")),
            directory: Some(root.into()),
        }
    }
}

fn root_directory(host: HostKind, dir: &Path) -> PathBuf {
    let dir = dir.canonicalize().unwrap_or_else(|_| dir.to_owned());

    match host {
        HostKind::Terraform => dir.iter().take_while(|name| *name != TERRAGRUNT_CACHE).collect(),
        HostKind::Pulumi => match pulumi_project::find_nearest(&dir) {
            Some((project, _)) => project.to_owned(),
            None => dir,
        },
    }
}

/// Formats a path with `/` separators on every platform. An empty path becomes `.`.
pub(crate) fn portable_path(path: &Path) -> String {
    if path.as_os_str().is_empty() {
        return ".".to_owned();
    }
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_is_relative_to_repository() {
        let repository = tempfile::tempdir().unwrap();
        std::fs::create_dir(repository.path().join(".git")).unwrap();

        for (dir, expected) in [("", "."), ("prod/db", "prod/db"), ("prod/db/.terragrunt-cache/a/b", "prod/db")] {
            let dir = repository.path().join(dir);
            std::fs::create_dir_all(&dir).unwrap();

            let unit = Unit::locate(HostKind::Terraform, &dir, &Configuration::default());
            assert_eq!(unit.root_module.as_deref(), Some(expected));
        }
    }
}
