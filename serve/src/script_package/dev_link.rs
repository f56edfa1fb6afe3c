//! Leads from a provider that `denobridge dev` installed to its [`DevPackage`].
//!
//! Terraform locks a checksum of the provider's folder. The folder therefore holds only a link that is equal in every
//! checkout. Each project's own paths are in a record elsewhere in the mirror.

use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_process::files::write_if_changed;
use denobridge_registry::EXECUTABLE_PREFIX;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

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

/// The package that one project has installed.
#[derive(Serialize, Deserialize)]
struct ProjectRecord {
    /// The real path of the folder in which `denobridge dev` ran.
    project: PathBuf,
    package: DevPackage,
}

/// The location of a provider's records.
#[derive(Clone, Serialize, Deserialize)]
pub struct DevLink {
    /// The mirror as the user specified it. A relative path starts at the project.
    pub mirror: PathBuf,
    /// The provider's qualified source address.
    pub address: String,
    /// The provider's version.
    pub version: String,
}

impl DevLink {
    /// The content of the sidecar file.
    pub fn to_sidecar_json(&self) -> io::Result<Vec<u8>> {
        let content = SidecarContent { form: FORMAT_VERSION, dev: Some(self.clone()), live: None };
        Ok(serde_json::to_vec_pretty(&content)?)
    }

    /// Makes the link lead to `package` for `project` and its subfolders.
    pub fn record(&self, project: &Path, package: &DevPackage) -> io::Result<()> {
        let record = ProjectRecord { project: real_path(project)?, package: package.clone() };
        let hash = Sha256::digest(record.project.as_os_str().as_encoded_bytes());
        let name = format!("{}{hash:.16x}.json", self.record_prefix());

        let file = project.join(&self.mirror).join(&self.address).join(name);
        write_if_changed(&file, &serde_json::to_vec_pretty(&record)?).map(drop)
    }

    /// Finds the package for the project in `dir`, whose installed provider is in `provider_dir`.
    fn follow(&self, provider_dir: &Path, dir: &Path) -> io::Result<Option<DevPackage>> {
        let mut records = self.read_records(&dir.join(&self.mirror))?;
        let is_own_mirror = !records.is_empty() && self.mirror.is_relative() && !self.mirror.starts_with("..");

        // Only the link from `init` is followed. A second one would lead through a plugin cache into another checkout.
        let installed_from = provider_dir.read_link().unwrap_or_else(|_| provider_dir.to_owned());
        if records.is_empty()
            && let Some(mirror) = installed_from.ancestors().nth(PROVIDER_DIR_DEPTH)
        {
            records = self.read_records(mirror)?;
        }

        let dir = real_path(dir)?;
        if let Some(nearest) = dir.ancestors().find_map(|dir| records.iter().find(|record| record.project == dir)) {
            return Ok(Some(nearest.package.clone()));
        }

        // A project's own mirror has another project's record only if it was copied from there.
        records.retain(|record| !is_own_mirror && record.package.source.exists());
        records.dedup_by(|one, other| one.package.source == other.package.source);
        Ok(if records.len() == 1 { records.pop().map(|record| record.package) } else { None })
    }

    fn read_records(&self, mirror: &Path) -> io::Result<Vec<ProjectRecord>> {
        let entries = match fs::read_dir(mirror.join(&self.address)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };

        let mut records = Vec::new();
        for entry in entries {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(&self.record_prefix()) {
                records.push(serde_json::from_slice(&fs::read(entry.path())?)?);
            }
        }
        Ok(records)
    }

    fn record_prefix(&self) -> String {
        format!("dev_{}_", self.version)
    }
}

/// An empty path is the working directory.
fn real_path(dir: &Path) -> io::Result<PathBuf> {
    Path::new(".").join(dir).canonicalize()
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
        let Some(link) = content.dev else { return Ok(content.live) };

        let reason = match link.follow(&sidecar.dir, project) {
            Ok(Some(package)) => return Ok(Some(package)),
            Ok(None) => "the package was not installed for this project\n\
                hint: run `denobridge dev` in this project. If the mirror is in another folder, pass its absolute path \
                with --mirror"
                .to_owned(),
            Err(error) => error.to_string(),
        };
        Err(SidecarError { path: link.mirror.join(link.address), reason })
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
