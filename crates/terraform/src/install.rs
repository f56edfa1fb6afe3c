//! Installs a local provider build by adding it to `dev_overrides` in the Terraform CLI configuration.
//!
//! ```no_run
//! # fn main() -> Result<(), denobridge_terraform::install::InstallError> {
//! use denobridge_terraform::install::{self, DevOverride};
//!
//! let provider = DevOverride::of_this_program("registry.terraform.io/example/tiny")?;
//! println!("{:?}", install::write(&provider, &install::configuration_file()?)?);
//! # Ok(())
//! # }
//! ```

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use denobridge_core::hcl;
use denobridge_core::hinted::HintLine;
use thiserror::Error;

/// The first line of a generated file. It identifies existing files, so it must not change.
const FILE_HEADER: &str =
    "# Written by a provider that was built here. Delete this file to use released providers again.\n";

/// A provider address and the directory of its executable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DevOverride {
    /// The source address, such as `registry.terraform.io/example/tiny` or `example/tiny`.
    pub address: String,
    /// The directory of the executable `terraform-provider-<type>`.
    pub directory: PathBuf,
}

/// The outcome of [`write()`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InstallOutcome {
    /// The file was created or updated.
    Written(PathBuf),
    /// The file was already up to date.
    Unchanged(PathBuf),
}

/// Why a provider could not be installed.
#[derive(Debug, Error)]
pub enum InstallError {
    /// Terraform would not discover an executable with this name.
    #[error(
        "invalid executable name {found:?} for provider {address:?}\n{hint}",
        hint = HintLine(format_args!("rename the executable to terraform-provider-{expected}"))
    )]
    ProgramName {
        /// The provider's address.
        address: String,
        /// The last part of the address.
        expected: String,
        /// The file name of the program.
        found: String,
    },
    /// The home directory is unknown.
    #[error(
        "failed to locate the Terraform CLI configuration\n{hint}",
        hint = HintLine("set TF_CLI_CONFIG_FILE to its path")
    )]
    NoHome,
    /// The path is not valid Unicode, which HCL requires.
    #[error("cannot use path {0:?} in the CLI configuration: the path is not valid Unicode")]
    NotUnicode(PathBuf),
    /// The file contains other settings.
    #[error(
        "refusing to overwrite {path} because it contains other settings\n{hint}",
        path = path.display(),
        hint = HintLine(format_args!("add this block to the file manually:\n\n{wanted}"))
    )]
    ForeignSettings {
        /// The CLI configuration.
        path: PathBuf,
        /// The block to add manually.
        wanted: String,
    },
    /// Reading or writing failed.
    #[error("{path}: {source}", path = path.display())]
    File {
        /// The file path.
        path: PathBuf,
        /// The underlying IO error.
        source: std::io::Error,
    },
}

impl DevOverride {
    /// Creates an override that maps the source address to the current executable.
    ///
    /// # Errors
    /// The executable's path is unknown, or its name does not match the address.
    pub fn of_this_program(address: impl Into<String>) -> Result<Self, InstallError> {
        let program = std::env::current_exe()
            .map_err(|source| InstallError::File { path: PathBuf::from("current executable"), source })?;
        Self::from_program(address.into(), &program)
    }

    fn from_program(address: String, program: &Path) -> Result<Self, InstallError> {
        let expected = address.rsplit('/').next().unwrap_or_default().to_owned();
        let stem = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();

        // The provider type may be followed by a version, such as `_v1.0.0`.
        let is_valid_name = stem
            .strip_prefix("terraform-provider-")
            .and_then(|rest| rest.strip_prefix(expected.as_str()))
            .is_some_and(|suffix| suffix.is_empty() || suffix.starts_with('_'));
        if !is_valid_name {
            return Err(InstallError::ProgramName { address, expected, found: stem });
        }

        let directory = program.parent().unwrap_or(Path::new(".")).to_owned();
        Ok(Self { address, directory })
    }

    /// Renders a CLI configuration for Terraform and OpenTofu that overrides only this provider.
    ///
    /// # Errors
    /// The directory is not valid Unicode.
    pub fn configuration(&self) -> Result<String, InstallError> {
        let entries = BTreeMap::from([self.quoted_entry()?]);
        Ok(render(&entries))
    }

    fn quoted_entry(&self) -> Result<(String, String), InstallError> {
        let dir = self.directory.to_str().ok_or_else(|| InstallError::NotUnicode(self.directory.clone()))?;
        Ok((hcl::quote_for_cli_config(&self.address), hcl::quote_for_cli_config(dir)))
    }
}

/// Returns the path of Terraform's CLI configuration: `TF_CLI_CONFIG_FILE` or `~/.terraformrc`
/// (`%APPDATA%\terraform.rc` on Windows). OpenTofu reads the same file unless a `.tofurc` exists.
///
/// # Errors
/// None of the environment variables that locate the file is set.
pub fn configuration_file() -> Result<PathBuf, InstallError> {
    let env_path = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);

    if let Some(path) = env_path("TF_CLI_CONFIG_FILE") {
        return Ok(path);
    }

    let (home_variable, file_name) = if cfg!(windows) { ("APPDATA", "terraform.rc") } else { ("HOME", ".terraformrc") };
    let home = env_path(home_variable).ok_or(InstallError::NoHome)?;
    Ok(home.join(file_name))
}

/// Adds the provider to the CLI configuration at `path`, preserving entries from earlier calls.
///
/// # Errors
/// The file cannot be read or written, or it contains other settings. In the latter case, the file is unchanged and the
/// error includes the block to add.
pub fn write(provider: &DevOverride, path: &Path) -> Result<InstallOutcome, InstallError> {
    let file_error = |source| InstallError::File { path: path.to_owned(), source };

    let existing = match denobridge_process::user_file::read_text(path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            let text = provider.configuration()?;

            // Do not overwrite a file that was created concurrently.
            let mut file = std::fs::File::create_new(path).map_err(file_error)?;
            file.write_all(text.as_bytes()).map_err(file_error)?;
            return Ok(InstallOutcome::Written(path.to_owned()));
        }
        Err(error) => return Err(file_error(error)),
    };

    // Rewriting a file with other settings would lose them, so return the block for the user to add.
    let Some(mut entries) = parse_entries(&existing) else {
        let wanted = provider.configuration()?.replacen(FILE_HEADER, "", 1);
        return Err(InstallError::ForeignSettings { path: path.to_owned(), wanted });
    };
    let (address, directory) = provider.quoted_entry()?;
    entries.insert(address, directory);

    let text = render(&entries);
    if text == existing {
        return Ok(InstallOutcome::Unchanged(path.to_owned()));
    }

    std::fs::write(path, text).map_err(file_error)?;
    Ok(InstallOutcome::Written(path.to_owned()))
}

/// Renders the file. Keys and values are already quoted.
fn render(entries: &BTreeMap<String, String>) -> String {
    let mut text = format!("{FILE_HEADER}provider_installation {{\n  dev_overrides {{\n");
    for (address, dir) in entries {
        let _ = writeln!(text, "    {address} = {dir}");
    }
    text.push_str("  }\n  direct {}\n}\n");
    text
}

/// Parses an empty or unmodified generated file. Returns `None` for any other content.
fn parse_entries(text: &str) -> Option<BTreeMap<String, String>> {
    if text.trim().is_empty() {
        return Some(BTreeMap::new());
    }

    let entries = text
        .lines()
        .filter_map(|line| line.strip_prefix("    ")?.split_once(" = "))
        .map(|(address, dir)| (address.to_owned(), dir.to_owned()))
        .collect();

    // A file that does not round-trip contains other content.
    (render(&entries) == text).then_some(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_override(dir: &str) -> DevOverride {
        DevOverride { address: "example/tiny".to_owned(), directory: dir.into() }
    }

    /// A self-install helper for `dev_overrides`.
    #[test]
    fn adds_and_updates_entries() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rc");
        let written = InstallOutcome::Written(path.clone());
        assert_eq!(write(&sample_override("/a"), &path).unwrap(), written);
        assert_eq!(write(&sample_override("/a"), &path).unwrap(), InstallOutcome::Unchanged(path.clone()));
        assert_eq!(write(&sample_override("/b"), &path).unwrap(), written);
        let other = DevOverride { address: "example/other".to_owned(), directory: "/o".into() };
        assert_eq!(write(&other, &path).unwrap(), written);
        let text = std::fs::read_to_string(&path).unwrap();
        let expected = "provider_installation {\n  dev_overrides {\n    \"example/other\" = \"/o\"\n    \
                        \"example/tiny\" = \"/b\"\n  }\n  direct {}\n}\n";
        assert_eq!(text, format!("{FILE_HEADER}{expected}"));
    }

    #[test]
    fn never_overwrites_user_settings() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rc");
        let ours = sample_override("/a").configuration().unwrap();
        for foreign in ["plugin_cache_dir = \"/cache\"\n".to_owned(), ours + "# mine\n"] {
            std::fs::write(&path, &foreign).unwrap();
            let error = write(&sample_override("/b"), &path).unwrap_err().to_string();
            assert!(
                error.contains("contains other settings") && error.contains("\"example/tiny\" = \"/b\""),
                "{error}"
            );
            assert_eq!(std::fs::read_to_string(&path).unwrap(), foreign);
        }
    }

    #[test]
    fn validates_executable_name() {
        let of_program = |name| DevOverride::from_program("example/tiny".to_owned(), &Path::new("/bin").join(name));
        assert_eq!(of_program("terraform-provider-tiny").unwrap(), sample_override("/bin"));
        assert_eq!(of_program("terraform-provider-tiny.exe").unwrap(), sample_override("/bin"));
        assert_eq!(of_program("terraform-provider-tiny_v1.exe").unwrap(), sample_override("/bin"));
        for other in ["tiny", "terraform-provider-tinyish"] {
            let error = of_program(other).unwrap_err().to_string();
            assert!(error.contains("rename the executable to terraform-provider-tiny"), "{error}");
        }
    }
}
