//! Finds a local Deno executable.
//!
//! The search order is the configured path, [`ENVIRONMENT_VARIABLE`], then `deno` on PATH. This module runs nothing;
//! [`Deno`](super::Deno) checks the version.

use super::packaged::PackagedDeno;
use super::version::{MINIMUM, MINIMUM_REASON};
use denobridge_core::hinted::Hint;
use semver::Version;
use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

/// The environment variable that specifies the Deno executable if the configuration has no path.
pub const ENVIRONMENT_VARIABLE: &str = "DENOBRIDGE_DENO";

/// The origin of the Deno that a standalone release includes.
pub(crate) const RELEASE_ORIGIN: &str = "the release";

/// The locations to search for Deno. Providers use [`DenoSource::from_environment`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct DenoSource {
    /// The path from the configuration; a bare name such as `deno` is looked up on PATH.
    pub configured: Option<String>,
    /// The path or program name from [`ENVIRONMENT_VARIABLE`].
    pub variable: Option<OsString>,
    /// The directories to search: PATH, followed by the locations where Deno may be packaged with denobridge.
    pub search_path: Option<OsString>,
}

/// The reason that no usable Deno is available.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FindError {
    /// The specified path is not an executable file.
    #[error("{origin} is set to {path:?}, which is not an executable file")]
    NotExecutable {
        /// The setting or environment variable that specified the executable.
        origin: &'static str,
        /// The path as given.
        path: String,
    },
    /// The specified program is not on PATH.
    #[error("{origin} is set to {name:?}, which is not on PATH")]
    NotOnPath {
        /// The setting or environment variable that specified the executable.
        origin: &'static str,
        /// The name as given.
        name: String,
    },
    /// No path was specified and `deno` is not on PATH.
    #[error("\"deno\" was not found on PATH")]
    Missing,
    /// The configured path is unknown until apply.
    #[error("`deno_binary_path` is unknown until apply")]
    Unknown,
    /// The version constraint is invalid.
    #[error("invalid `deno_version` {given:?}: expected a version or version range: {reason}")]
    InvalidVersion {
        /// The value of `deno_version`.
        given: String,
        /// The parse error.
        reason: String,
    },
    /// The executable is not Deno.
    #[error("{}: {reason}", describe_unusable(path, *origin))]
    NotDeno {
        /// The setting or environment variable that specified the path. `None` if it was discovered.
        origin: Option<&'static str>,
        /// The program.
        path: PathBuf,
        /// The reason that the version check failed.
        reason: String,
    },
    /// Deno is older than the minimum supported version.
    #[error("{} is Deno {version}, but {MINIMUM} or newer is required because {MINIMUM_REASON}", path.display())]
    TooOld {
        /// The program.
        path: PathBuf,
        /// The version that the executable reports.
        version: Version,
    },
    /// The Deno that the environment specifies does not match the configured version.
    #[error("`deno_version` requires {wish}, but {} (from {ENVIRONMENT_VARIABLE}) is Deno {version}", path.display())]
    OtherVersion {
        /// The requested Deno version.
        wish: String,
        /// The program.
        path: PathBuf,
        /// The version that the executable reports.
        version: Version,
    },
    /// No local Deno matches, and downloads are disabled.
    #[error("Deno {wish} is not installed{found}, and `deno_download` is false")]
    NotAllowed {
        /// The requested Deno version.
        wish: String,
        /// A description of the rejected executable, if any.
        found: String,
    },
    /// No local Deno matches, and the download failed.
    #[error("Deno {wish} is not installed{found}, and the download failed: {reason}")]
    NotInstalled {
        /// The requested Deno version.
        wish: String,
        /// A description of the rejected executable, if any.
        found: String,
        /// The underlying error.
        reason: String,
        /// The suggested fix.
        advice: &'static str,
    },
}

impl FindError {
    /// Returns the diagnostic summary, without a trailing period.
    pub fn summary(&self) -> &'static str {
        match self {
            Self::NotExecutable { .. } | Self::NotOnPath { .. } | Self::Missing => "Deno was not found",
            Self::Unknown => "Unknown Deno path",
            Self::InvalidVersion { .. } => "Invalid Deno version",
            Self::NotDeno { .. } => "Invalid Deno executable",
            Self::TooOld { .. } => "Deno is too old",
            Self::OtherVersion { .. } | Self::NotAllowed { .. } => "No matching Deno version",
            Self::NotInstalled { .. } => "Deno could not be downloaded",
        }
    }

    /// Returns the suggested fix, in full sentences.
    pub fn advice(&self) -> String {
        let text = match self {
            Self::NotExecutable { .. } | Self::NotOnPath { .. } => {
                "Correct the path, or unset it to use \"deno\" from PATH."
            }
            Self::Missing => {
                "Install Deno 2 (https://docs.deno.com/runtime/getting_started/installation/), or set \
                 `deno_binary_path` in the provider configuration or the environment variable DENOBRIDGE_DENO to its path."
            }
            Self::Unknown => {
                "Use a path that is known during planning, or first apply the resources that it depends on."
            }
            Self::InvalidVersion { .. } => {
                "Use a version such as \"v2.1.4\", a range such as \"^2.1\" or \">=2.1, <2.4\", or \"latest\"."
            }
            Self::NotDeno { origin: Some(RELEASE_ORIGIN), .. } => {
                "Put a Deno that runs on this machine on PATH. On Alpine Linux, run `apk add deno`."
            }
            Self::NotDeno { origin, .. } => {
                let origin = origin.unwrap_or("PATH");
                return format!(
                    "Point {origin} to the Deno executable, such as /usr/local/bin/deno. If no path is set, \
                     denobridge uses \"deno\" from PATH or downloads it."
                );
            }
            Self::TooOld { .. } => {
                "Run `deno upgrade`, or unset the Deno path so that denobridge downloads a newer version."
            }
            Self::OtherVersion { .. } => "Change `deno_version`, or unset DENOBRIDGE_DENO.",
            Self::NotAllowed { .. } => {
                "Set `deno_download = true`, or install a matching Deno version and select it with PATH or `deno_binary_path`."
            }
            Self::NotInstalled { advice, .. } => return to_sentence(advice),
        };
        text.to_owned()
    }
}

impl Hint for FindError {
    fn hint(&self) -> Option<String> {
        Some(self.advice())
    }
}

fn describe_unusable(path: &Path, origin: Option<&str>) -> String {
    match origin.unwrap_or("PATH") {
        RELEASE_ORIGIN => format!("the Deno that the release includes, {path:?}, cannot run on this machine"),
        origin => format!("{path:?} (from {origin}) is not a Deno executable"),
    }
}

/// Converts a lowercase hint to a sentence.
fn to_sentence(hint: &str) -> String {
    let (first, rest) = hint.split_at_checked(1).unwrap_or(("", hint));
    format!("{}{}.", first.to_uppercase(), rest.trim_end_matches('.'))
}

impl DenoSource {
    /// Reads the search locations from the environment. A non-empty `configured` path takes precedence over them.
    pub fn from_environment(configured: Option<&str>) -> Self {
        Self {
            configured: configured.filter(|path| !path.is_empty()).map(str::to_owned),
            variable: env::var_os(ENVIRONMENT_VARIABLE).filter(|value| !value.is_empty()),
            search_path: PackagedDeno::from_environment().append_to(env::var_os("PATH")),
        }
    }

    /// Returns the executable to run.
    ///
    /// An invalid explicit path is an error, because a fallback could silently select a different version.
    pub fn find(&self) -> Result<PathBuf, FindError> {
        match self.explicit_path() {
            Some((path, origin)) => self.resolve(path, origin),
            None => self.find_on_path(OsStr::new("deno")).ok_or(FindError::Missing),
        }
    }

    /// Returns the explicitly specified path and its origin.
    pub(super) fn explicit_path(&self) -> Option<(&OsStr, &'static str)> {
        if let Some(path) = &self.configured {
            return Some((OsStr::new(path), "`deno_binary_path`"));
        }

        let path = self.variable.as_deref()?;
        Some((path, "the environment variable DENOBRIDGE_DENO"))
    }

    fn resolve(&self, program: &OsStr, origin: &'static str) -> Result<PathBuf, FindError> {
        let path = Path::new(program);
        let name = program.to_string_lossy().into_owned();

        let is_bare_name = path.components().count() == 1 && !path.is_absolute() && !name.starts_with('.');
        if is_bare_name {
            return self.find_on_path(program).ok_or(FindError::NotOnPath { origin, name });
        }

        // Use an absolute path, because scripts may be started in another working directory.
        let absolute_path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        which::which(absolute_path).map_err(|_| FindError::NotExecutable { origin, path: name })
    }

    fn find_on_path(&self, name: &OsStr) -> Option<PathBuf> {
        self.all_on_path(name).next()
    }

    /// Returns every executable called `name`, in search order.
    pub(super) fn all_on_path(&self, name: &OsStr) -> impl Iterator<Item = PathBuf> {
        // `absolute` rejects empty entries, which would otherwise mean the working directory.
        self.search_path
            .iter()
            .flat_map(env::split_paths)
            .flat_map(std::path::absolute)
            .filter_map(move |dir| which::which(dir.join(name)).ok())
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    fn dir_with_executable(name: &str) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join(name);
        fs::write(&file, "").unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
        dir
    }

    #[test]
    fn respects_source_precedence() {
        let (first, second, third) = (dir_with_executable("a"), dir_with_executable("b"), dir_with_executable("deno"));
        let text = |dir: &tempfile::TempDir, name| dir.path().join(name).to_str().unwrap().to_owned();
        let mut source = DenoSource {
            configured: Some(text(&first, "a")),
            variable: Some(text(&second, "b").into()),
            search_path: Some(third.path().into()),
        };
        assert_eq!(source.find().unwrap(), first.path().join("a"));
        source.configured = None;
        assert_eq!(source.find().unwrap(), second.path().join("b"));
        source.variable = None;
        assert_eq!(source.find().unwrap(), third.path().join("deno"));
        source.search_path = Some("/nonexistent".into());
        assert_eq!(source.find(), Err(FindError::Missing));
    }

    #[test]
    fn resolves_bare_names_on_path() {
        let dir = dir_with_executable("deno-canary");
        let mut source = DenoSource {
            configured: Some("deno-canary".into()),
            search_path: Some(dir.path().into()),
            ..Default::default()
        };
        assert_eq!(source.find().unwrap(), dir.path().join("deno-canary"));
        source.configured = Some("deno-nightly".into());
        assert_eq!(
            source.find(),
            Err(FindError::NotOnPath { origin: "`deno_binary_path`", name: "deno-nightly".into() })
        );
        source.configured = Some("./deno-canary".into());
        assert!(matches!(source.find(), Err(FindError::NotExecutable { .. })));
    }

    #[test]
    fn skips_non_executable_files() {
        let (plain, good) = (tempfile::tempdir().unwrap(), dir_with_executable("deno"));
        fs::write(plain.path().join("deno"), "").unwrap();
        let path = env::join_paths([plain.path(), good.path()]).unwrap();
        let source = DenoSource { search_path: Some(path), ..Default::default() };
        assert_eq!(source.find().unwrap(), good.path().join("deno"));
    }
}
