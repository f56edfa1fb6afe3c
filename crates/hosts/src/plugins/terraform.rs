//! The folders in which Terraform and OpenTofu look for providers.

use std::path::PathBuf;

use super::{HostError, SystemEnv};

/// The folder that `init` fills for the project in the working folder.
pub fn data_dir(system: &SystemEnv) -> PathBuf {
    crate::terraform_backend::data_dir(&system.working_dir, |name| system.var(name))
}

/// The user's implied local mirror, which both tools search.
pub fn user_mirror_dir(system: &SystemEnv) -> Result<PathBuf, HostError> {
    let dir = if cfg!(windows) {
        system.var_path("APPDATA").ok_or(HostError::NoHome("APPDATA"))?.join("terraform.d")
    } else {
        let home = system.var_path("HOME").or_else(|| system.account_home.clone());
        home.ok_or(HostError::NoHome("HOME"))?.join(".terraform.d")
    };

    Ok(dir.join("plugins"))
}
