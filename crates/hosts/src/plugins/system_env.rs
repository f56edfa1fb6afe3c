//! The process environment that determines where the tools look for plugins. Tests supply their own.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::HostError;

/// The environment of a command.
#[derive(Clone)]
pub struct SystemEnv {
    /// Environment variables. On Windows, the names are in uppercase.
    pub variables: BTreeMap<String, OsString>,
    /// The home folder in the user database, which can differ from `HOME`.
    pub account_home: Option<PathBuf>,
    pub working_dir: PathBuf,
    /// The denobridge executable.
    pub program: Option<PathBuf>,
}

impl SystemEnv {
    /// The environment of this process.
    pub fn current() -> Self {
        Self {
            variables: index_by_name(std::env::vars_os(), cfg!(windows)),
            account_home: user_home_dir(),
            working_dir: std::env::current_dir().unwrap_or_else(|_| PathBuf::from(".")),
            program: std::env::current_exe().ok(),
        }
    }

    /// The value of a variable, unless it is empty. `name` must be in uppercase.
    pub fn var(&self, name: &str) -> Option<&OsString> {
        self.variables.get(name).filter(|value| !value.is_empty())
    }

    /// The value of a variable as an absolute path.
    pub fn var_path(&self, name: &str) -> Option<PathBuf> {
        self.var(name).map(|path| self.working_dir.join(path))
    }

    /// Finds an executable on `PATH`.
    pub fn find_on_path(&self, name: &str) -> Option<PathBuf> {
        which::which_in_global(name, self.var("PATH")).ok()?.next()
    }

    /// The denobridge executable.
    pub fn current_exe(&self) -> Result<&Path, HostError> {
        self.program.as_deref().ok_or(HostError::NoProgram)
    }
}

/// Indexes variables. Windows ignores the case of names, and usually spells `PATH` as `Path`.
fn index_by_name(
    variables: impl Iterator<Item = (OsString, OsString)>,
    ignore_case: bool,
) -> BTreeMap<String, OsString> {
    variables
        .map(|(mut name, value)| {
            if ignore_case {
                name.make_ascii_uppercase();
            }
            (name.to_string_lossy().into_owned(), value)
        })
        .collect()
}

#[cfg(unix)]
fn user_home_dir() -> Option<PathBuf> {
    use uzers::os::unix::UserExt as _;

    let user = uzers::get_user_by_uid(uzers::get_current_uid())?;
    let home = user.home_dir();
    if home.as_os_str().is_empty() {
        return None;
    }
    Some(home.to_owned())
}

#[cfg(not(unix))]
fn user_home_dir() -> Option<PathBuf> {
    std::env::home_dir()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variable_names_ignore_case_only_on_windows() {
        let path = |is_windows| index_by_name([("Path".into(), "bin".into())].into_iter(), is_windows).remove("PATH");
        assert_eq!(path(true), Some("bin".into()));
        assert_eq!(path(false), None);
    }
}
