//! Locates the configuration file for a command's working directory.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use denobridge_core::Diagnostic;
use denobridge_core::hinted::HintLine;
use denobridge_hosts::tool::{Tool, is_terraform};
use denobridge_hosts::{pulumi_command, terraform_command};
use thiserror::Error;

use super::shim::original_env_var;
use crate::configuration::{AmbiguousConfigError, ConfigSearch, Discovery, GATE, VARIABLE};

/// The reason no configuration file can be used.
#[derive(Debug, Error)]
pub(crate) enum DiscoveryError {
    /// A file was discovered, but discovery is not enabled.
    #[error(
        "found {}, but automatically discovered files are not trusted to start programs\n{hint}",
        .0.display(),
        hint = HintLine(format_args!(
            "select the file with `--integrations` or {VARIABLE}, or set {GATE}=1 to trust discovered files"
        ))
    )]
    Untrusted(PathBuf),
    /// No file was found.
    #[error(
        "no integrations.toml, .json or .hcl file found in {}, its parent directories or the user configuration \
         directory\n{hint}",
        .0.display(),
        hint = HintLine(format_args!("select a file with `--integrations` or {VARIABLE}"))
    )]
    NotFound(PathBuf),
    /// The environment disables integrations.
    #[error(
        "integrations are disabled because {VARIABLE} is empty\n{hint}",
        hint = HintLine("unset the variable, or select a file with `--integrations`")
    )]
    Disabled,
    #[error(transparent)]
    MultipleFiles(#[from] AmbiguousConfigError),
}

/// Returns the absolute path of the configuration file for the command line `words`.
pub(crate) fn find_config(explicit_path: Option<&Path>, words: &[String]) -> Result<PathBuf, DiscoveryError> {
    let current_dir = std::env::current_dir().unwrap_or_default();
    find_config_from(&current_dir, explicit_path, words, &|name| std::env::var_os(name))
}

/// Returns a warning if `--integrations` replaces another file that the environment selects.
pub(crate) fn override_warning(explicit_path: Option<&Path>) -> Option<Diagnostic> {
    let explicit_path = explicit_path?;
    let replaced = PathBuf::from(std::env::var_os(VARIABLE)?);
    if replaced.canonicalize().ok()? == explicit_path.canonicalize().ok()? {
        return None;
    }

    let summary =
        format!("the integrations in {} do not run, because `--integrations` overrides {VARIABLE}", replaced.display());
    let hint = format!("to enforce both files, merge them. To use only {}, unset {VARIABLE}", explicit_path.display());
    Some(Diagnostic::warning(summary, HintLine(&hint).to_string()))
}

fn find_config_from(
    current_dir: &Path,
    explicit_path: Option<&Path>,
    words: &[String],
    variable: &dyn Fn(&str) -> Option<OsString>,
) -> Result<PathBuf, DiscoveryError> {
    if let Some(path) = explicit_path {
        return Ok(current_dir.join(path));
    }
    if variable(VARIABLE).is_some_and(|value| value.is_empty()) {
        return Err(DiscoveryError::Disabled);
    }

    let working_dir = current_dir.join(chdir_arg(words).unwrap_or_default());
    let search = ConfigSearch { variable, named: None, working_directory: &working_dir };
    match search.find()? {
        Discovery::File(file) => Ok(file),
        Discovery::Gated(file) => Err(DiscoveryError::Untrusted(file)),
        Discovery::Nothing => Err(DiscoveryError::NotFound(working_dir)),
    }
}

/// Returns the directory from Terraform's `-chdir=DIR`, or Pulumi's `-C DIR` or `--cwd DIR`.
fn chdir_arg(words: &[String]) -> Option<String> {
    let (program, arguments) = words.split_first()?;

    match Tool::from_program(program.as_ref())? {
        Tool::Terraform | Tool::OpenTofu => terraform_command::chdir(arguments),
        Tool::Pulumi => pulumi_command::CommandLine::parse(arguments, original_env_var).option("cwd"),
    }
}

/// Returns `true` if the command streams JSON events to stdout, as Terraform does with `-json`.
pub(super) fn emits_json_events(words: &[String]) -> bool {
    let Some((program, arguments)) = words.split_first() else { return false };
    let Some(line) = terraform_command::CommandLine::parse(arguments, original_env_var) else { return false };

    is_terraform(program.as_ref())
        && line.is_set("json")
        && matches!(line.subcommand.as_str(), "plan" | "apply" | "destroy" | "refresh")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_args(line: &str) -> Vec<String> {
        line.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn reads_directory_from_tool_flags() {
        let of = |line: &str| chdir_arg(&split_args(line));
        assert_eq!(of("terraform -chdir=a/b plan").as_deref(), Some("a/b"));
        assert_eq!(of("/usr/bin/tofu -version -chdir=x").as_deref(), Some("x"));
        assert_eq!(of("opentofu -chdir=x plan").as_deref(), Some("x"));
        assert_eq!(of("terraform_1.15.0 -chdir=x plan").as_deref(), Some("x"));
        assert_eq!(of("terraform plan -chdir=x"), None);
        assert_eq!(of("pulumi -C x up").as_deref(), Some("x"));
        assert_eq!(of("pulumi up --cwd=x").as_deref(), Some("x"));
        assert_eq!(of("pulumi up --cwd x").as_deref(), Some("x"));
        assert_eq!(of("pulumi -Cx up").as_deref(), Some("x"));
        assert_eq!(of("make -C x"), None);
    }

    #[test]
    fn only_terraform_writes_events() {
        for (line, expected) in [
            ("terraform apply -json", true),
            ("tofu plan --json", true),
            ("terraform plan", false),
            ("terraform plan -json -json=false", false),
            ("terraform show -json", false),
            ("pulumi up --json", false),
        ] {
            assert_eq!(emits_json_events(&split_args(line)), expected, "{line}");
        }
    }

    #[test]
    fn missing_file_errors_include_hint() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("root");
        std::fs::create_dir(&root).unwrap();
        let find = |named: Option<&str>, given: &[(&str, &str)]| {
            let variable = |name: &str| {
                let home = (name == "HOME" || name == "XDG_CONFIG_HOME").then(|| dir.path().join("home").into());
                given.iter().find(|(other, _)| *other == name).map(|(_, value)| (*value).into()).or(home)
            };
            find_config_from(dir.path(), named.map(Path::new), &split_args("terraform -chdir=root plan"), &variable)
                .map_err(|error| error.to_string())
        };
        assert!(find(None, &[]).unwrap_err().contains("--integrations"));
        assert!(find(None, &[(VARIABLE, "")]).unwrap_err().contains("is empty"));
        assert_eq!(find(Some("mine.toml"), &[]), Ok(dir.path().join("mine.toml")));
        std::fs::write(root.join("integrations.toml"), "").unwrap();
        assert!(find(None, &[]).unwrap_err().contains("TF_EXPERIMENT_integration_sdk=1"));
        assert_eq!(find(None, &[(GATE, "1")]), Ok(root.join("integrations.toml")));
    }
}
