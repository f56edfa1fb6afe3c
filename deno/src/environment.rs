//! Selects the environment variables that scripts inherit.

use std::env;
use std::ffi::OsStr;
use std::process::Command;

// Released names.
#[doc(hidden)]
pub use self::InheritedEnv as Inherited;

/// The environment variables that a script's process inherits.
///
/// A script needs the `env` permission to read them, but its subprocesses inherit them all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum InheritedEnv {
    /// All variables.
    #[default]
    All,
    /// The listed variables and those that Deno needs. A trailing `*` matches any suffix.
    Only(Vec<String>),
}

/// The variables that Deno needs for caching, networking and temporary files, on all platforms.
const REQUIRED_VARIABLES: [&str; 23] = [
    "APPDATA",
    "COMSPEC",
    "DENO_*",
    "HOME",
    "HTTPS_PROXY",
    "HTTP_PROXY",
    "JSR_URL",
    "LANG",
    "LC_*",
    "LOCALAPPDATA",
    "NO_PROXY",
    "NPM_CONFIG_REGISTRY",
    "PATH",
    "PATHEXT",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "SYSTEMROOT",
    "TEMP",
    "TMP",
    "TMPDIR",
    "TZ",
    "USERPROFILE",
    "XDG_CACHE_HOME",
];

impl InheritedEnv {
    pub(super) fn apply(&self, command: &mut Command) {
        if let Self::Only(names) = self {
            command.env_clear();
            command.envs(env::vars_os().filter(|(name, _)| is_inherited(name, names)));
        }
    }
}

fn is_inherited(name: &OsStr, names: &[String]) -> bool {
    is_required_by_deno(name)
        || name.to_str().is_some_and(|name| names.iter().any(|pattern| matches_pattern(name, pattern)))
}

/// Whether Deno itself needs the variable.
#[doc(hidden)]
pub fn is_required_by_deno(name: &OsStr) -> bool {
    // Proxy variables use either case on Unix, and Windows ignores case.
    let name = name.to_str().map(str::to_ascii_uppercase);
    name.is_some_and(|name| REQUIRED_VARIABLES.iter().any(|pattern| matches_pattern(&name, pattern)))
}

/// Whether a variable matches a name or a `PREFIX*` pattern.
pub(super) fn matches_pattern(name: &str, pattern: &str) -> bool {
    pattern.strip_suffix('*').map_or(name == pattern, |start| name.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inherits_required_and_listed_variables() {
        let passed = |name: &str| is_inherited(OsStr::new(name), &["AWS_*".to_owned(), "TOKEN".to_owned()]);
        assert!(
            ["PATH", "HOME", "https_proxy", "npm_config_registry", "DENO_DIR", "AWS_REGION", "TOKEN"]
                .into_iter()
                .all(passed)
        );
        assert!(!["TOKEN2", "GITHUB_TOKEN", "aws_region", "HOMEPAGE"].into_iter().any(passed));
    }
}
