//! Locates the configuration file.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::HintLine;
use thiserror::Error;

use super::document::FileFormat;
use super::private_copy;

/// The environment variable that selects a configuration file. An empty value disables integrations.
pub const VARIABLE: &str = "DENOBRIDGE_INTEGRATIONS";

/// The environment variable that enables discovered files when set to `1`.
///
/// Discovery is opt-in so that an untrusted checkout cannot start programs.
pub const GATE: &str = "TF_EXPERIMENT_integration_sdk";

/// The file name without its extension.
const FILE_STEM: &str = "integrations";

/// The result of a [`ConfigSearch`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Discovery {
    /// No file applies.
    Nothing,
    /// A file was discovered, but is ignored because [`GATE`] is not set.
    Gated(PathBuf),
    /// The file to use.
    File(PathBuf),
}

/// A directory contains configuration files in more than one format.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error(
    "found multiple integration configuration files in {}: {}\n{hint}",
    .folder.display(), .files.join(", "),
    hint = HintLine(format_args!("remove all but one, or select one with {VARIABLE}"))
)]
pub struct AmbiguousConfigError {
    /// The directory that contains the files.
    pub folder: PathBuf,
    /// The files' names.
    pub files: Vec<String>,
}

/// The inputs for locating a configuration file.
pub struct ConfigSearch<'s> {
    /// Looks up a variable in the user's environment.
    pub variable: &'s dyn Fn(&str) -> Option<OsString>,
    /// The path from the provider's configuration, if any.
    pub named: Option<&'s Path>,
    /// The command's working directory.
    pub working_directory: &'s Path,
}

impl ConfigSearch<'_> {
    /// Locates the configuration file.
    ///
    /// Checks, in order: [`VARIABLE`], the provider's configuration, `integrations.{toml,json,hcl}` in the working
    /// directory and its parents, and the user configuration directory. Explicit paths are not checked for existence.
    ///
    /// # Errors
    /// Returns an error if a directory contains more than one configuration file.
    pub fn find(&self) -> Result<Discovery, AmbiguousConfigError> {
        let explicit_path = match (self.variable)(VARIABLE) {
            // An empty variable disables integrations.
            Some(path) if path.is_empty() => return Ok(Discovery::Nothing),
            Some(path) => Some(private_copy::resolve(path.into())),
            None => self.named.map(Path::to_path_buf),
        };
        if let Some(path) = explicit_path {
            return Ok(Discovery::File(self.working_directory.join(path)));
        }

        // A configuration file starts programs, so a discovered file is used only if the user has opted in.
        let is_trusted = (self.variable)(GATE).is_some_and(|value| value == "1");
        let dirs = self.working_directory.ancestors().map(Path::to_path_buf).chain(self.user_config_dir());
        for dir in dirs {
            match find_in_dir(&dir) {
                Ok(None) => {}
                Ok(Some(path)) if is_trusted => return Ok(Discovery::File(path)),
                Ok(Some(path)) => return Ok(Discovery::Gated(path)),
                // Multiple files are only an error for users who have opted in to discovery.
                Err(error) if is_trusted => return Err(error),
                Err(error) => return Ok(Discovery::Gated(error.folder.join(&error.files[0]))),
            }
        }

        Ok(Discovery::Nothing)
    }

    fn user_config_dir(&self) -> Option<PathBuf> {
        let path = |name: &str| (self.variable)(name).map(PathBuf::from).filter(|path| path.is_absolute());

        let parent = if cfg!(windows) {
            path("APPDATA")
        } else if cfg!(target_os = "macos") {
            path("HOME").map(|home| home.join("Library/Application Support"))
        } else {
            path("XDG_CONFIG_HOME").or_else(|| path("HOME").map(|home| home.join(".config")))
        };

        parent.map(|parent| parent.join("denobridge"))
    }
}

fn find_in_dir(dir: &Path) -> Result<Option<PathBuf>, AmbiguousConfigError> {
    let files: Vec<String> = FileFormat::ALL
        .iter()
        .map(|(extension, _)| format!("{FILE_STEM}.{extension}"))
        .filter(|name| dir.join(name).is_file())
        .collect();

    match files.as_slice() {
        [] => Ok(None),
        [name] => Ok(Some(dir.join(name))),
        _ => Err(AmbiguousConfigError { folder: dir.to_owned(), files }),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// A project in a user's home, with folders to put files into.
    struct TestHome {
        dir: tempfile::TempDir,
    }

    impl TestHome {
        fn with_files(files: &[&str]) -> Self {
            let dir = tempfile::tempdir().unwrap();
            fs::create_dir_all(dir.path().join("project/module")).unwrap();
            for file in files {
                let path = dir.path().join(file);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, "").unwrap();
            }
            Self { dir }
        }

        fn find(&self, variables: &[(&str, &str)], named: Option<&str>) -> Result<Discovery, AmbiguousConfigError> {
            let home = self.dir.path();
            let variable = |name: &str| match name {
                "HOME" | "APPDATA" | "XDG_CONFIG_HOME" => Some(home.join("settings").into_os_string()),
                _ => variables.iter().find(|(of, _)| *of == name).map(|(_, value)| (*value).into()),
            };
            let working_directory = &home.join("project/module");
            ConfigSearch { variable: &variable, named: named.map(Path::new), working_directory }.find()
        }

        fn file(&self, name: &str) -> Discovery {
            Discovery::File(self.dir.path().join(name))
        }
    }

    const GATE_ENABLED: (&str, &str) = (GATE, "1");

    #[test]
    fn discovered_file_requires_opt_in() {
        let home = TestHome::with_files(&["project/integrations.toml"]);
        assert_eq!(home.find(&[GATE_ENABLED], None), Ok(home.file("project/integrations.toml")));
        let gated = Discovery::Gated(home.dir.path().join("project/integrations.toml"));
        assert_eq!(home.find(&[], None), Ok(gated.clone()));
        assert_eq!(home.find(&[(GATE, "0")], None), Ok(gated));
    }

    #[test]
    fn explicit_file_takes_precedence_without_opt_in() {
        let home = TestHome::with_files(&["project/integrations.toml"]);
        assert_eq!(home.find(&[], Some("mine.json")), Ok(home.file("project/module/mine.json")));
        assert_eq!(home.find(&[(VARIABLE, "../ci.hcl")], Some("x.json")), Ok(home.file("project/module/../ci.hcl")));
        assert_eq!(
            home.find(&[(VARIABLE, ""), GATE_ENABLED], Some("mine.json")),
            Ok(Discovery::Nothing),
            "switched off"
        );
    }

    #[test]
    #[cfg(all(unix, not(target_os = "macos")))]
    fn prefers_nearest_dir_over_user_config() {
        let home = TestHome::with_files(&["integrations.hcl", "settings/denobridge/integrations.json"]);
        assert_eq!(home.find(&[GATE_ENABLED], None), Ok(home.file("integrations.hcl")));
        let home = TestHome::with_files(&["settings/denobridge/integrations.json"]);
        assert_eq!(home.find(&[GATE_ENABLED], None), Ok(home.file("settings/denobridge/integrations.json")));
        assert_eq!(TestHome::with_files(&[]).find(&[GATE_ENABLED], None), Ok(Discovery::Nothing));
    }

    #[test]
    fn rejects_multiple_files_in_one_dir() {
        let home = TestHome::with_files(&["project/integrations.toml", "project/integrations.hcl"]);
        let error = home.find(&[GATE_ENABLED], None).unwrap_err().to_string();
        insta::assert_snapshot!(error.replace(&home.dir.path().display().to_string(), "HOME").replace('\\', "/"));
        assert!(matches!(home.find(&[], None), Ok(Discovery::Gated(_))), "no trouble for who does not ask for it");
    }
}
