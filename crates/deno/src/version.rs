//! Deno version constraints and detection.

use super::find::FindError;
use parking_lot::Mutex;
use semver::{Comparator, Op, Version, VersionReq};
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

/// The oldest Deno that scripts run on.
pub(crate) const MINIMUM: Version = Version::new(2, 0, 0);
/// The first Deno with `--preload`.
pub(crate) const PRELOAD_MINIMUM: Version = Version::new(2, 4, 0);
/// The reason for `MINIMUM`, as a clause for error messages.
pub(crate) const MINIMUM_REASON: &str = "the script libraries use Deno 2 lock files and `jsr:` workspaces";

/// The timeout for `deno --version`.
const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

/// The version that each executable last reported.
static KNOWN_VERSIONS: Mutex<BTreeMap<PathBuf, Version>> = Mutex::new(BTreeMap::new());

/// The requested Deno version.
#[derive(Debug, Clone, Default)]
pub enum VersionRequest {
    /// `MINIMUM` or newer.
    #[default]
    Any,
    /// The newest release.
    Latest,
    /// A constraint and its original text.
    Matching(VersionReq, String),
}

impl VersionRequest {
    /// Parses `deno_version`: a version (`v2.1.4` or `2.1.4`), a Cargo-style range (`^2.1`, `>=2.1, <2.4`), `latest`,
    /// or an empty value.
    ///
    /// # Errors
    /// The value has none of these formats.
    pub fn parse(setting: Option<&str>) -> Result<Self, FindError> {
        let text = setting.unwrap_or_default().trim();
        match text {
            "" => return Ok(Self::Any),
            "latest" => return Ok(Self::Latest),
            _ => {}
        }

        // A bare version means exactly that version, whereas `VersionReq::parse` would treat it as a caret range.
        let requirement = match Version::parse(text.strip_prefix('v').unwrap_or(text)) {
            Ok(version) => VersionReq {
                comparators: vec![Comparator {
                    op: Op::Exact,
                    major: version.major,
                    minor: Some(version.minor),
                    patch: Some(version.patch),
                    pre: version.pre,
                }],
            },
            Err(_) => VersionReq::parse(text)
                .map_err(|error| FindError::InvalidVersion { given: text.to_owned(), reason: error.to_string() })?,
        };

        Ok(Self::Matching(requirement, text.to_owned()))
    }

    /// Returns `true` if `version` satisfies this request. `latest` accepts any supported version, because determining
    /// the latest release requires network access.
    pub fn accepts(&self, version: &Version) -> bool {
        match self {
            Self::Any | Self::Latest => *version >= MINIMUM,
            Self::Matching(requirement, _) => requirement.matches(version),
        }
    }

    /// Returns the version, if the constraint is exact.
    pub fn exact(&self) -> Option<Version> {
        let Self::Matching(VersionReq { comparators }, _) = self else { return None };
        match comparators.as_slice() {
            [Comparator { op: Op::Exact, major, minor: Some(minor), patch: Some(patch), pre }] => {
                Some(Version { pre: pre.clone(), ..Version::new(*major, *minor, *patch) })
            }
            _ => None,
        }
    }
}

impl fmt::Display for VersionRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => write!(formatter, "{MINIMUM} or newer"),
            Self::Latest => formatter.write_str("latest"),
            Self::Matching(_, text) => formatter.write_str(text),
        }
    }
}

// Compares the original text, which determines the constraint.
impl PartialEq for VersionRequest {
    fn eq(&self, other: &Self) -> bool {
        self.to_string() == other.to_string()
    }
}

impl Eq for VersionRequest {}

impl Hash for VersionRequest {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.to_string().hash(state);
    }
}

/// Like [`query_version`], but reuses an earlier result. Locating Deno usually leaves one.
pub(crate) async fn cached_version(program: &Path) -> Result<Version, FindError> {
    let known = KNOWN_VERSIONS.lock().get(program).cloned();
    match known {
        Some(version) => Ok(version),
        None => query_version(program).await,
    }
}

/// Runs `--version` to verify that `program` is Deno, and returns its version.
pub async fn query_version(program: &Path) -> Result<Version, FindError> {
    let not_deno = |reason: String| FindError::NotDeno { origin: None, path: program.to_owned(), reason };

    let mut command = tokio::process::Command::new(program);
    command.arg("--version").stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(VERSION_TIMEOUT, command.output())
        .await
        .map_err(|_| not_deno(format!("`--version` timed out after {VERSION_TIMEOUT:?}")))?
        .map_err(|error| not_deno(describe_start_error(program, &error)))?;

    let stdout = String::from_utf8_lossy(&output.stdout);
    if let Some(version) = parse_version_output(&stdout) {
        KNOWN_VERSIONS.lock().insert(program.to_owned(), version.clone());
        return Ok(version);
    }

    let first_line: String = stdout.lines().next().unwrap_or_default().chars().take(80).collect();
    if first_line.is_empty() {
        let exit = super::error::ProcessExit::from(output.status);

        // The dynamic loader reports a missing or outdated library on stderr.
        let reason = match String::from_utf8_lossy(&output.stderr).trim().lines().next() {
            Some(line) => format!("`--version` terminated with {exit}: {line}"),
            None => format!("`--version` printed nothing and terminated with {exit}"),
        };
        return Err(not_deno(reason));
    }
    Err(not_deno(format!("`--version` printed {first_line:?}")))
}

fn describe_start_error(program: &Path, error: &io::Error) -> String {
    // Linux reports a missing loader as if the program itself were missing.
    if cfg!(target_os = "linux") && error.kind() == io::ErrorKind::NotFound && program.is_file() {
        return "its loader or interpreter is missing; Deno's official builds need glibc, which Alpine Linux lacks"
            .to_owned();
    }
    error.to_string()
}

/// Parses the first line of `deno --version`, such as `deno 2.1.4 (stable, release, x86_64-unknown-linux-gnu)`.
fn parse_version_output(text: &str) -> Option<Version> {
    let mut words = text.lines().next()?.split_whitespace();
    if words.next() != Some("deno") {
        return None;
    }

    // Canary builds append `+COMMIT`, which is valid semver.
    Version::parse(words.next()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> Version {
        Version::parse(text).unwrap()
    }

    #[test]
    fn parses_and_matches_version_requests() {
        let accepts =
            |requested: &str, text: &str| VersionRequest::parse(Some(requested)).unwrap().accepts(&version(text));
        assert!(accepts("v2.1.4", "2.1.4") && accepts("2.1.4", "2.1.4") && !accepts("v2.1.4", "2.1.5"));
        assert!(accepts("^2.1", "2.9.8") && !accepts("^2.1", "2.0.9") && !accepts("^2.1", "3.0.0"));
        assert!(accepts(">=2.1, <2.4", "2.3.9") && !accepts(">=2.1, <2.4", "2.4.0"));
        assert!(accepts("v1.46.3", "1.46.3"), "the minimum is said with its reason, not as another version");
        assert!(accepts("latest", "2.0.0") && accepts("", "2.0.0") && !accepts("", "1.46.3"));
        assert!(matches!(VersionRequest::parse(Some("newest")), Err(FindError::InvalidVersion { .. })));
    }

    #[test]
    fn distinguishes_exact_version_from_range() {
        let exact = |requested: &str| VersionRequest::parse(Some(requested)).unwrap().exact();
        assert_eq!(exact("v2.1.4"), Some(version("2.1.4")));
        assert_eq!(exact("=2.1.4"), Some(version("2.1.4")));
        assert_eq!(exact("v2.5.0-rc.1"), Some(version("2.5.0-rc.1")));
        assert_eq!((exact("^2.1.4"), exact("latest")), (None, None));
    }

    #[test]
    fn parses_deno_version_output() {
        let text = "deno 2.1.4 (stable, release, x86_64-unknown-linux-gnu)\nv8 13.0\n";
        assert_eq!(parse_version_output(text), Some(version("2.1.4")));
        assert_eq!(parse_version_output("deno 2.1.4+abc1234\n"), Some(version("2.1.4+abc1234")));
        assert_eq!(parse_version_output("node v22\n"), None);
        assert_eq!(parse_version_output(""), None);
    }
}
