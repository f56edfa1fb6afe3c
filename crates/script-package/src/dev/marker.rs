//! Connects one installed provider to the scripts of each checkout.
//!
//! A mirror that several checkouts share holds only a launcher. The launcher runs the executable in the nearest marker,
//! `.denobridge/dev/NAME`, whose sidecar file selects the scripts. Its checksum therefore depends on neither the checkout,
//! the platform nor the version of denobridge.
//!
//! Lock files record that checksum, and all versions of denobridge share the launcher, so its text must never change.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

/// The folder of a project's markers.
pub const MARKERS_DIR: &str = ".denobridge/dev";

/// The variable that replaces the working folder as the start of the search.
const PROJECT_DIR_ENV_VAR: &str = "DENOBRIDGE_PROJECT_DIR";

/// The entries that identify the root of a checkout.
const REPOSITORY_NAMES: [&str; 3] = [".git", ".hg", ".jj"];

/// The folders into which Terragrunt clones modules. Such a clone belongs to the surrounding checkout.
pub const TERRAGRUNT_DIRS: [&str; 2] = [".terragrunt-cache", ".terragrunt-stack"];

const LAUNCHER: &str = include_str!("launcher.sh");

/// Returns the launcher of the package `name`.
pub fn launcher(name: &str) -> String {
    let script = LAUNCHER.replace("NAME", name);

    // Other shells drop variables with names such as `API-TOKEN`. With `-p`, Bash does not run the file in `BASH_ENV`.
    if Path::new("/bin/bash").exists() { script.replacen("/bin/sh", "/bin/bash -p", 1) } else { script }
}

/// Returns `true` if `dir`, an unpacked provider, holds the launcher of the package `name`.
pub fn has_launcher(dir: &Path, name: &str) -> bool {
    let path = dir.join(executable_name(name));
    let expected = launcher(name);

    // The size rules out a native executable without reading it.
    path.metadata().is_ok_and(|file| file.len() == expected.len() as u64)
        && std::fs::read_to_string(path).is_ok_and(|text| text == expected)
}

/// Returns `true` if `archive` holds nothing but the launcher of the package `name`.
pub fn is_launcher_archive(archive: &Path, name: &str) -> bool {
    let read = || -> Option<String> {
        let mut archive = zip::ZipArchive::new(File::open(archive).ok()?).ok().filter(|archive| archive.len() == 1)?;
        let entry = archive.by_name(&executable_name(name)).ok()?;
        io::read_to_string(entry.take(2 * LAUNCHER.len() as u64)).ok()
    };

    // The first line names the shell of the machine that wrote the archive.
    read().is_some_and(|text| text.lines().skip(1).eq(launcher(name).lines().skip(1)))
}

/// Returns the file name of the launcher, and of the executable in a marker.
pub fn executable_name(name: &str) -> String {
    format!("{}{name}", denobridge_registry::EXECUTABLE_PREFIX)
}

/// Returns the marker of the package `name` in `project`, which may not exist.
pub fn path_in(project: &Path, name: &str) -> PathBuf {
    project.join(MARKERS_DIR).join(name)
}

/// Returns `true` if the search for a marker ends in `dir`.
pub fn is_checkout_root(dir: &Path) -> bool {
    !is_terragrunt_copy(dir) && REPOSITORY_NAMES.iter().any(|name| dir.join(name).exists())
}

/// Returns `true` if `dir` is in one of the [`TERRAGRUNT_DIRS`].
pub fn is_terragrunt_copy(dir: &Path) -> bool {
    dir.iter().any(|part| TERRAGRUNT_DIRS.iter().any(|name| part == *name))
}

/// Returns the folder in which the search starts.
pub(super) fn search_start(working_dir: &Path) -> io::Result<PathBuf> {
    let start = working_dir.join(std::env::var_os(PROJECT_DIR_ENV_VAR).unwrap_or_default());

    // A provider sees the real path of its working directory, except on Windows.
    if cfg!(windows) { std::path::absolute(start) } else { start.canonicalize() }
}

/// Returns the nearest folder that has the subfolder `installation`, by the same search as the launcher's.
pub(super) fn find_project(start: &Path, installation: &Path) -> io::Result<PathBuf> {
    for dir in start.ancestors() {
        if dir.join(installation).is_dir() {
            return Ok(dir.to_owned());
        }
        if is_checkout_root(dir) {
            break;
        }
    }

    Err(io::Error::other("`denobridge dev` has not run in this project"))
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::process::Command;

    use denobridge_registry::Checksum;
    use denobridge_test_support::write_executable;

    use super::*;

    fn write_marker(project: &Path) {
        let dir = path_in(project, "infra");
        fs::create_dir_all(&dir).unwrap();
        write_executable(&dir.join(executable_name("infra")), "#!/bin/sh\nprintf %s \"$0\"\n").unwrap();
    }

    #[test]
    fn launcher_is_unchanged() {
        let checksum = Checksum::of(LAUNCHER.as_bytes());
        assert_eq!(checksum.to_string(), "0cde9d7366ab95579f9a888b17cc1cf1f888e6877270574fa24fd98e530f9df3");
    }

    #[test]
    fn launcher_falls_back_to_the_project_mirror() {
        let temp = tempfile::tempdir().unwrap();
        let launcher_path = temp.path().join("launcher");
        let launch = || Command::new(&launcher_path).current_dir(temp.path()).output().unwrap();
        write_executable(&launcher_path, launcher("infra")).unwrap();

        // Without the sidecar file of `dev`, the provider could be a release.
        let dir = temp.path().join("terraform.d/plugins/denobridge.invalid/local/infra");
        fs::create_dir_all(dir.join("1.0.0/linux_amd64")).unwrap();
        write_executable(&dir.join("1.0.0/linux_amd64/terraform-provider-infra_v1.0.0"), "#!/bin/sh\necho own")
            .unwrap();
        assert!(!launch().status.success());

        let sidecar = include_str!("../testdata/dev-0.2.0/infra.denobridge.json");
        fs::write(dir.join("1.0.0/linux_amd64/infra.denobridge.json"), sidecar).unwrap();
        assert_eq!(launch().stdout, b"own\n");
    }

    #[test]
    fn launcher_and_provider_find_the_same_marker() {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().canonicalize().unwrap();
        write_executable(&root.join("launcher"), launcher("infra")).unwrap();

        for project in ["my repo", "my repo/team", "plain"] {
            write_marker(&root.join(project));
        }
        for repository in ["my repo/.git", "my repo/tree/.git", "my repo/.terragrunt-cache/a/.git", "plain/b/.hg"] {
            fs::create_dir_all(root.join(repository)).unwrap();
        }

        for (dir, project) in [
            ("my repo", Some("my repo")),
            ("my repo/envs/prod", Some("my repo")),
            ("my repo/team/prod", Some("my repo/team")),
            ("my repo/.terragrunt-cache/a/module", Some("my repo")),
            ("my repo/tree/envs", None),
            ("plain/a", Some("plain")),
            ("plain/b", None),
            ("other", None),
        ] {
            let dir = root.join(dir);
            let project = project.map(|project| root.join(project));
            fs::create_dir_all(&dir).unwrap();

            assert_eq!(find_project(&dir, &path_in(Path::new(""), "infra")).ok(), project);

            let output = Command::new(root.join("launcher")).current_dir(&dir).output().unwrap();
            let printed = String::from_utf8(output.stdout).unwrap();
            match project {
                Some(project) => assert!(Path::new(&printed).starts_with(path_in(&project, "infra")), "{printed}"),
                None => assert!(!output.status.success() && printed.contains("denobridge dev"), "{printed}"),
            }
        }
    }
}
