//! Leads from a provider that `denobridge dev` installed to its [`DevPackage`].
//!
//! Terraform locks a checksum of the provider's folder. The folder therefore holds only a link that is equal in every
//! checkout, and the checkout's own paths are in a file elsewhere in the mirror.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use denobridge_registry::EXECUTABLE_PREFIX;
use serde::{Deserialize, Serialize};

use super::DevPackage;
use crate::sidecar::{FORMAT_VERSION, Sidecar, SidecarError};

/// The depth of a provider's folder in a mirror: `HOST/NAMESPACE/NAME/VERSION/PLATFORM`.
const PROVIDER_DIR_DEPTH: usize = 5;

#[derive(Serialize, Deserialize)]
struct SidecarContent {
    form: u32,
    dev: Option<DevLink>,
    /// Version 0.2 stored the package in the sidecar file.
    #[serde(skip_serializing)]
    live: Option<DevPackage>,
}

/// The location of a stored [`DevPackage`].
#[derive(Clone, Serialize, Deserialize)]
pub struct DevLink {
    /// The mirror as the user specified it. A relative path starts at the project.
    pub mirror: PathBuf,
    /// The file's path in the mirror.
    pub file: String,
}

impl DevLink {
    /// The content of the sidecar file.
    pub fn to_sidecar_json(&self) -> io::Result<Vec<u8>> {
        let content = SidecarContent { form: FORMAT_VERSION, dev: Some(self.clone()), live: None };
        Ok(serde_json::to_vec_pretty(&content)?)
    }

    /// Reads the package from the project's mirror, or else from the mirror that `init` linked the provider to.
    fn follow(&self, sidecar: &Sidecar, project: &Path) -> Result<DevPackage, SidecarError> {
        // Only one link is followed. A second one would lead through a plugin cache, perhaps into another checkout.
        let installed_from = sidecar.dir.read_link().unwrap_or_else(|_| sidecar.dir.clone());
        let linked_mirror = installed_from.ancestors().nth(PROVIDER_DIR_DEPTH).map(Path::to_owned);

        for mirror in [project.join(&self.mirror)].into_iter().chain(linked_mirror) {
            let path = mirror.join(&self.file);
            match std::fs::read(&path).and_then(|json| Ok(serde_json::from_slice(&json)?)) {
                Ok(package) => return Ok(package),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(SidecarError { path, reason: error.to_string() }),
            }
        }

        let reason = "the file does not exist\n\
            hint: run `denobridge dev` in this project. To share one mirror between projects, pass its absolute path to \
            `denobridge dev --mirror`";
        Err(SidecarError { path: self.mirror.join(&self.file), reason: reason.to_owned() })
    }
}

impl DevPackage {
    /// The package that this process serves, if any. Terraform starts providers in the project's folder.
    pub(crate) fn for_current_process() -> Result<Option<Self>, SidecarError> {
        Self::from_sidecar(Sidecar::for_current_process()?, Path::new(""))
    }

    /// The package that the provider in `dir` serves for `project`, if any.
    pub fn from_dir(dir: &Path, name: &str, project: &Path) -> Result<Option<Self>, SidecarError> {
        let executable = dir.join(format!("{EXECUTABLE_PREFIX}{name}"));
        Self::from_sidecar(Sidecar::locate(Some(&executable), None)?, project)
    }

    fn from_sidecar(sidecar: Option<Sidecar>, project: &Path) -> Result<Option<Self>, SidecarError> {
        let Some(sidecar) = sidecar else { return Ok(None) };

        let content: SidecarContent = sidecar.read()?;
        match content.dev {
            Some(link) => link.follow(&sidecar, project).map(Some),
            None => Ok(content.live),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_sidecar_of_version_0_2() {
        let dir = Path::new("src/script_package/testdata/dev-0.2.0");
        let package = DevPackage::from_dir(dir, "infra", Path::new("")).unwrap().unwrap();
        assert_eq!(package.source, Path::new("/project/infra"));
    }
}
