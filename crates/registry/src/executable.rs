//! Finds the executable in a package, and resolves providers specified by path.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use denobridge_hosts::pulumi_project;

use crate::environment::Environment;
use crate::error::InstallError;

/// The file name prefix of provider executables.
pub const EXECUTABLE_PREFIX: &str = "terraform-provider-";

/// Returns `true` if a file name is that of a provider: `terraform-provider-TYPE`, alone or followed by `_` or `.`, as
/// in `terraform-provider-random_v3.6.3_x5` and `terraform-provider-random.exe`.
pub(crate) fn is_provider_file(file_name: &str, provider_type: &str) -> bool {
    file_name
        .strip_prefix(EXECUTABLE_PREFIX)
        .and_then(|name| name.strip_prefix(provider_type))
        .is_some_and(|suffix| suffix.is_empty() || suffix.starts_with(['_', '.']))
}

/// Finds the first provider executable in a folder, in name order.
///
/// # Errors
/// Fails if the folder is unreadable.
pub fn find(dir: &Path, provider_type: &str) -> Result<Option<PathBuf>, InstallError> {
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(InstallError::io(dir)(error)),
    };

    let executables = entries.flatten().map(|entry| entry.path()).filter(|path| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        is_provider_file(name, provider_type) && path.is_file()
    });
    Ok(executables.min())
}

/// Like `find`, but returns an error if there is no executable.
pub(crate) fn find_required(dir: &Path, provider_type: &str, location: &str) -> Result<PathBuf, InstallError> {
    find(dir, provider_type)?.ok_or_else(|| InstallError::NoExecutable {
        place: location.to_owned(),
        prefix: format!("{EXECUTABLE_PREFIX}{provider_type}"),
    })
}

/// A provider specified by a local path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalProvider {
    /// The path exactly as the user wrote it, which is also how it is stored. Relative paths are not resolved.
    pub given: String,
    /// The file name without `terraform-provider-`, the version and `.exe`.
    pub name: String,
    /// The executable.
    pub executable: PathBuf,
}

/// Returns `true` if the last component of `given` starts with `terraform-provider-`. Does not access the file system.
#[must_use]
pub fn is_local_path(given: &str) -> bool {
    last_component(given).starts_with(EXECUTABLE_PREFIX)
}

fn last_component(path: &str) -> &str {
    path.trim_end_matches(['/', '\\']).rsplit(['/', '\\']).next().unwrap_or(path)
}

/// Strips the version suffix from a provider name, e.g., `time_v0.14.2_x5` becomes `time`.
fn strip_version_suffix(name: &str) -> &str {
    // A name without a dot, such as `time_v1`, is already a valid package name, and the Go bridge leaves it unchanged.
    if !name.contains('.') {
        return name;
    }

    for (index, marker) in name.match_indices("_v") {
        let version = &name[index + marker.len()..];
        if index > 0 && version.starts_with(|c: char| c.is_ascii_digit()) {
            return &name[..index];
        }
    }

    name
}

impl LocalProvider {
    /// Finds a provider among the [`local_candidates`] of a path.
    ///
    /// As in the Go bridge, `./terraform-provider-random` also matches `./terraform-provider-random_v3.6.3`.
    ///
    /// # Errors
    /// Fails if the file does not exist or is not executable.
    pub fn find(given: &str, environment: &Environment) -> Result<Self, InstallError> {
        let error = |reason: String| InstallError::LocalPath { given: given.to_owned(), reason };

        let file_name = last_component(given);
        let stem = file_name.strip_suffix(".exe").unwrap_or(file_name);
        let Some(name) = stem.strip_prefix(EXECUTABLE_PREFIX).filter(|name| !name.is_empty()) else {
            return Err(error(format!("the file name must start with {EXECUTABLE_PREFIX:?}")));
        };

        let mut searched = Vec::new();
        for path in local_candidates(given, environment) {
            if path.is_dir() {
                return Err(error(format!("{} is a directory", path.display())));
            }

            // If the exact file is missing, look for one with a version suffix in the same directory.
            let dir = path.parent().unwrap_or(Path::new("."));
            let executable = if path.is_file() { Some(path.clone()) } else { find(dir, name)? };
            if let Some(executable) = executable {
                check_executable(&executable).map_err(error)?;
                return Ok(Self { given: given.to_owned(), name: strip_version_suffix(name).to_owned(), executable });
            }
            searched.push(path.display().to_string());
        }

        Err(error(format!("could not find {}", searched.join(" or "))))
    }
}

/// Resolves a path against the working directory, then against the nearest parent with a `Pulumi.yaml`. `~/` is the
/// home folder. The returned paths may not exist.
#[must_use]
pub fn local_candidates(given: &str, environment: &Environment) -> Vec<PathBuf> {
    if let Some(relative) = given.strip_prefix("~/")
        && let Some(home) = environment.home()
    {
        return vec![home.join(relative)];
    }

    let working_dir = environment.resolve("");
    let mut paths = vec![working_dir.join(given)];
    if let Some((project_dir, _)) = pulumi_project::find_nearest(&working_dir)
        && project_dir != working_dir
    {
        paths.push(project_dir.join(given));
    }
    paths
}

#[cfg(unix)]
fn check_executable(path: &Path) -> Result<(), String> {
    use std::os::unix::fs::PermissionsExt as _;

    let mode = path.metadata().map_err(|error| error.to_string())?.permissions().mode();
    if mode & 0o111 == 0 {
        let hint = format!("run `chmod +x {}`", denobridge_process::shell::quote_path(path));
        return Err(denobridge_core::hinted::Hinted::new(format!("{} is not executable", path.display()))
            .or_hint(hint)
            .to_string());
    }
    Ok(())
}

#[cfg(not(unix))]
fn check_executable(_: &Path) -> Result<(), String> {
    Ok(())
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    fn write_executable(path: &Path) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "").unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    #[test]
    fn recognizes_provider_file_names() {
        for (name, matches) in [
            ("terraform-provider-x", true),
            ("terraform-provider-x_v1.0.0", true),
            ("terraform-provider-x.exe", true),
            ("terraform-provider-xy", false),
            ("terraform-provider-", false),
            ("x", false),
        ] {
            assert_eq!(is_provider_file(name, "x"), matches, "{name}");
        }

        for (given, is_path) in [
            ("./terraform-provider-x", true),
            ("terraform-provider-x", true),
            ("bin/terraform-provider-x", true),
            (r"C:\bin\terraform-provider-x.exe", true),
            ("hashicorp/random", false),
            ("./terraform-provider-x/y", false),
            ("./terraform-provider-x/", true),
        ] {
            assert_eq!(is_local_path(given), is_path, "{given}");
        }
    }

    #[test]
    fn strips_version_suffix() {
        for (name, plain) in [
            ("time_v0.14.2_x5", "time"),
            ("time_v0.14.2", "time"),
            ("my-time_v1_v2.0.0", "my-time"),
            ("time_v1", "time_v1"),
            ("time_vault.x", "time_vault.x"),
            ("_v1.0", "_v1.0"),
            ("a.b", "a.b"),
        ] {
            assert_eq!(strip_version_suffix(name), plain, "{name}");
        }
    }

    #[test]
    fn resolves_from_working_directory_or_project() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        write_executable(&path("terraform-provider-x"));
        write_executable(&path("bin/terraform-provider-y_v1.2.0"));
        fs::create_dir_all(path("deeper")).unwrap();
        fs::write(path("Pulumi.yaml"), "").unwrap();
        let home = [("HOME".to_owned(), dir.path().to_str().unwrap().to_owned())];
        let at = |name: &str| Environment::new(home.clone(), path(name));
        for (directory, given, name, found) in [
            ("", "terraform-provider-x", "x", "terraform-provider-x"),
            ("", "./terraform-provider-x", "x", "./terraform-provider-x"),
            ("deeper", "./terraform-provider-x", "x", "./terraform-provider-x"),
            ("deeper", "~/terraform-provider-x", "x", "terraform-provider-x"),
            ("", "bin/terraform-provider-y", "y", "bin/terraform-provider-y_v1.2.0"),
            ("", "bin/terraform-provider-y_v1.2.0", "y", "bin/terraform-provider-y_v1.2.0"),
        ] {
            let provider = LocalProvider::find(given, &at(directory)).unwrap();
            assert_eq!((provider.name.as_str(), provider.given.as_str()), (name, given));
            assert_eq!(provider.executable, path(found), "{directory} {given}");
        }
    }

    #[test]
    fn rejects_unusable_executables() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("terraform-provider-text"), "").unwrap();
        fs::create_dir(dir.path().join("terraform-provider-folder")).unwrap();
        let environment = Environment::new([], dir.path());

        let given = [
            "./terraform-provider-none",
            "terraform-provider-text",
            "./terraform-provider-folder",
            "./terraform-provider-folder/",
            "./x",
            "terraform-provider-",
        ];
        let messages = given.map(|given| LocalProvider::find(given, &environment).unwrap_err().to_string());
        let message = messages.join("\n").replace(dir.path().to_str().unwrap(), "DIR");

        insta::assert_snapshot!(message, @r#"
        invalid provider path "./terraform-provider-none": could not find DIR/./terraform-provider-none
        invalid provider path "terraform-provider-text": DIR/terraform-provider-text is not executable
        hint: run `chmod +x DIR/terraform-provider-text`
        invalid provider path "./terraform-provider-folder": DIR/./terraform-provider-folder is a directory
        invalid provider path "./terraform-provider-folder/": DIR/./terraform-provider-folder/ is a directory
        invalid provider path "./x": the file name must start with "terraform-provider-"
        invalid provider path "terraform-provider-": the file name must start with "terraform-provider-"
        "#);
    }
}
