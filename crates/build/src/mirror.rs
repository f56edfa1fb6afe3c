//! Source addresses, and a provider's folders in a filesystem mirror.

use std::fs::{DirEntry, File};
use std::path::{Path, PathBuf};

use denobridge_archive::{OPENTOFU_REGISTRY, TERRAFORM_REGISTRY, writing};
use denobridge_package_support::identity::{LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::files::copy_atomically;
use denobridge_script_package::{Release, marker};
use semver::Version;

use crate::error::BuildError;

/// A provider's source address in the form `[HOSTNAME/]NAMESPACE/NAME`.
pub struct SourceAddress {
    source: String,
    has_host: bool,
    is_default: bool,
}

impl SourceAddress {
    /// Validates the value of `--address` for the package `name`.
    pub fn parse(given: Option<&str>, name: &str) -> Result<Self, BuildError> {
        let source = match given {
            Some(address) => address.to_owned(),
            None => format!("{LOCAL_NAMESPACE}/{name}"),
        };
        let invalid = |problem: String| BuildError::Argument { option: "address", given: source.clone(), problem };

        let parts: Vec<&str> = source.split('/').collect();
        if parts.iter().any(|part| matches!(*part, "" | "." | "..")) || !(2..=3).contains(&parts.len()) {
            return Err(invalid("expected [HOSTNAME/]NAMESPACE/NAME".to_owned()));
        }
        if parts.last() != Some(&name) {
            return Err(invalid(format!("the address must end with the package name, {name}")));
        }

        Ok(Self { has_host: parts.len() == 3, is_default: given.is_none(), source })
    }

    /// Returns the address with Terraform's default host.
    pub fn qualified(&self) -> String {
        if self.has_host { self.source.clone() } else { format!("{TERRAFORM_REGISTRY}/{}", self.source) }
    }

    /// Returns the address to use in a configuration. The default address gets a local hostname, because anyone could
    /// register its namespace in a public registry.
    pub fn recommended(&self) -> String {
        if self.is_default { format!("{LOCAL_REGISTRY_HOST}/{}", self.source) } else { self.source.clone() }
    }

    /// Returns the provider's folders in `mirror`. Terraform and OpenTofu have different default hosts.
    pub fn mirror_dirs(&self, mirror: &Path) -> Vec<PathBuf> {
        let mut dirs = vec![mirror.join(self.qualified())];
        if !self.has_host {
            dirs.push(mirror.join(OPENTOFU_REGISTRY).join(&self.source));
        }
        if self.is_default {
            dirs.push(mirror.join(self.recommended()));
        }
        dirs
    }
}

/// Returns the version for Terraform and OpenTofu, which never install 0.0.0.
pub fn installable_version(version: &str) -> &str {
    if version == "0.0.0" { "0.0.1" } else { version }
}

/// Fails if any of `paths` exists in the mirror.
///
/// If `denobridge build` and `denobridge dev` both installed the same version, Terraform could select either one.
pub fn ensure_no_conflicts(paths: impl Iterator<Item = PathBuf>) -> Result<(), BuildError> {
    let existing: Vec<String> = paths.filter(|path| path.exists()).map(|path| path.display().to_string()).collect();
    if existing.is_empty() { Ok(()) } else { Err(BuildError::MirrorConflict(existing)) }
}

/// Returns the paths in which `denobridge dev` may have installed `version`. `dir` ends in the provider's address.
pub(super) fn dev_paths(dir: &Path, name: &str, version: &str) -> Vec<PathBuf> {
    let has_version =
        |entry: &DirEntry| entry.file_name().to_str().and_then(archive_version) == Version::parse(version).ok();
    let archives = std::fs::read_dir(dir).into_iter().flatten().flatten().filter(has_version);

    let launchers = archives.map(|entry| entry.path()).filter(|archive| marker::is_launcher_archive(archive, name));
    launchers.chain([dir.join(version)]).collect()
}

/// Copies the zip archives among `release_files` into the provider's `dir` in a mirror.
pub(super) fn copy_archives(release_files: &[PathBuf], dir: &Path) -> Result<Vec<PathBuf>, BuildError> {
    std::fs::create_dir_all(dir).map_err(writing(dir))?;

    let mut copies = Vec::new();
    for archive in release_files.iter().filter(|file| file.extension() == Some("zip".as_ref())) {
        let file = dir.join(archive.file_name().unwrap_or_default());
        // Replace the file atomically, because Terraform may be reading the previous archive.
        copy_atomically(archive, &file).map_err(writing(&file))?;
        copies.push(file);
    }

    Ok(copies)
}

/// Returns the newest release in `dirs` that is not newer than `version`, if denobridge built it.
pub(super) fn previous_release(dirs: &[PathBuf], name: &str, version: &str) -> Option<Release> {
    let current = Version::parse(version).ok()?;

    // Skip the folders and entries that cannot be read, since a mirror may not exist yet.
    let (_, newest) = dirs
        .iter()
        .flat_map(std::fs::read_dir)
        .flatten()
        .flatten()
        .filter_map(|entry| {
            let version = archive_version(entry.file_name().to_str()?)?;
            Some((version, entry.path()))
        })
        .filter(|(version, _)| *version <= current)
        .max()?;

    // Only an archive that denobridge built contains the release file.
    let file = File::open(newest).ok()?;
    let mut archive = zip::ZipArchive::new(file).ok()?;
    let sidecar = archive.by_name(&Release::file_name(name)).ok()?;

    let json = std::io::read_to_string(sidecar).ok()?;
    serde_json::from_str(&json).ok()
}

/// Parses the version from `terraform-provider-NAME_VERSION_OS_ARCH.zip`.
fn archive_version(file_name: &str) -> Option<Version> {
    let version = file_name.strip_suffix(".zip")?.split('_').nth(1)?;
    Version::parse(version).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hostless_address_uses_both_registries() {
        let dirs = |given| SourceAddress::parse(given, "infra").map(|address| address.mirror_dirs(Path::new("m")));
        let both = ["m/registry.terraform.io/local/infra", "m/registry.opentofu.org/local/infra"];
        assert_eq!(dirs(Some("local/infra")).unwrap(), both.map(PathBuf::from));
        assert_eq!(dirs(None).unwrap(), [both[0], both[1], "m/denobridge.invalid/local/infra"].map(PathBuf::from));
        assert_eq!(dirs(Some("example.com/acme/infra")).unwrap(), [Path::new("m/example.com/acme/infra")]);
        for invalid in ["infra", "acme/other", "../../infra", "/acme/infra"] {
            assert!(dirs(Some(invalid)).is_err(), "{invalid}");
        }
    }

    /// Compressing a program takes most of the time of a build.
    #[test]
    fn copies_release_zip_archives() {
        let temp = tempfile::tempdir().unwrap();
        let path = |name: &str| temp.path().join(name);
        std::fs::write(path("program"), "program").unwrap();
        let targets = ["linux_amd64", "windows_arm64"]
            .map(|platform| format!("{platform}={}", path("program").display()).parse().unwrap());
        let packager = denobridge_archive::Packager { name: "infra", version: "1.2.0", targets: &targets, files: &[] };
        let created = packager.terraform(&path("terraform"), None, &|_| Vec::new()).unwrap();
        // Without the executable, the archives cannot be rebuilt.
        std::fs::remove_file(path("program")).unwrap();
        for _ in 0..2 {
            let mirrored = copy_archives(&created, &path("mirror/example.com/acme/infra")).unwrap();
            assert_eq!(mirrored.len(), 2);
            for (mirrored, created) in mirrored.iter().zip(&created) {
                assert!(mirrored.starts_with(path("mirror/example.com/acme/infra")), "{}", mirrored.display());
                assert_eq!(mirrored.file_name(), created.file_name());
                assert_eq!(std::fs::read(mirrored).unwrap(), std::fs::read(created).unwrap());
            }
        }
    }
}
