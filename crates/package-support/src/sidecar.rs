//! The sidecar file `NAME.denobridge.json`, which selects the provider that an executable serves. It sits next to
//! `terraform-provider-NAME` or `pulumi-resource-NAME`, with or without a version suffix.
//!
//! The file name has no such prefix, because Terraform executes the first `terraform-provider-NAME…` in a folder.

use std::ffi::OsStr;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use thiserror::Error;

/// The current format version. Later formats have higher numbers.
pub const FORMAT_VERSION: u32 = 1;

/// The name prefixes of executables that can have a sidecar file.
const PROGRAM_PREFIXES: [&str; 2] = ["terraform-provider-", "pulumi-resource-"];

/// A loaded sidecar file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sidecar {
    pub path: PathBuf,
    /// The folder that contains the file.
    pub dir: PathBuf,
    text: String,
}

/// An unreadable or invalid sidecar file.
#[derive(Debug, Error)]
#[error("failed to load {}: {reason}", path.display())]
pub struct SidecarError {
    /// The file beside the executable.
    pub path: PathBuf,
    /// The cause of the error.
    pub reason: String,
}

impl Sidecar {
    /// Returns the sidecar file name for the provider `name`.
    pub fn file_name(name: &str) -> String {
        format!("{name}.denobridge.json")
    }

    /// Loads the sidecar file of this process, if any.
    ///
    /// # Errors
    /// Fails if the file is unreadable.
    pub fn for_current_process() -> Result<Option<Self>, SidecarError> {
        let invoked_path = std::env::args_os().next().map(PathBuf::from);
        let executable = std::env::current_exe().ok();
        Self::locate(invoked_path.as_deref(), executable.as_deref())
    }

    /// Finds the sidecar file next to the invoked path, without following links, or else next to the real executable.
    ///
    /// # Errors
    /// Fails if the file is unreadable.
    pub fn locate(invoked_path: Option<&Path>, executable: Option<&Path>) -> Result<Option<Self>, SidecarError> {
        let programs: Vec<&Path> = invoked_path.into_iter().chain(executable).collect();
        let Some(name) = programs.iter().find_map(|program| provider_name(program.file_name()?)) else {
            return Ok(None);
        };

        let resolved = executable.and_then(|program| program.canonicalize().ok());
        let dirs = programs.into_iter().chain(resolved.as_deref()).filter_map(Path::parent);
        for dir in dirs {
            let path = dir.join(Self::file_name(&name));
            match std::fs::read_to_string(&path) {
                Ok(text) => return Ok(Some(Self { path, dir: dir.to_owned(), text })),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(SidecarError { path, reason: error.to_string() }),
            }
        }

        Ok(None)
    }

    /// Parses the file.
    ///
    /// # Errors
    /// Fails if the content is invalid or has an unsupported format.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, SidecarError> {
        #[derive(Deserialize)]
        struct FormatHeader {
            form: u32,
        }

        let FormatHeader { form } = serde_json::from_str(&self.text).map_err(|error| self.error(error))?;
        if form != FORMAT_VERSION {
            return Err(
                self.error(format!("unsupported format version {form}; a later version of denobridge is required"))
            );
        }

        serde_json::from_str(&self.text).map_err(|error| self.error(error))
    }

    /// Creates an error for this file.
    pub fn error(&self, reason: impl ToString) -> SidecarError {
        SidecarError { path: self.path.clone(), reason: reason.to_string() }
    }
}

/// Returns the provider name of an executable: `infra` for `terraform-provider-infra_v1.2.0.exe`.
pub fn provider_name(program: &OsStr) -> Option<String> {
    let file_name = program.to_str()?;
    let stem = file_name.strip_suffix(".exe").unwrap_or(file_name);
    let name_and_version = PROGRAM_PREFIXES.iter().find_map(|prefix| stem.strip_prefix(prefix))?;

    // Provider names contain no underscore, so an underscore starts the version.
    let name = name_and_version.split('_').next()?;
    if name.is_empty() { None } else { Some(name.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derives_provider_name_from_executable() {
        for (program, name) in [
            ("terraform-provider-infra_v1.2.0", Some("infra")),
            ("terraform-provider-my-infra_v1.2.0.exe", Some("my-infra")),
            ("terraform-provider-infra", Some("infra")),
            ("pulumi-resource-infra.exe", Some("infra")),
            ("denobridge", None),
            ("terraform-provider-", None),
        ] {
            assert_eq!(provider_name(OsStr::new(program)).as_deref(), name, "{program}");
        }
    }
}
