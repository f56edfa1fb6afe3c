//! Selects the environment variables that scripts inherit.

use std::collections::BTreeSet;
use std::env;
use std::ffi::{OsStr, OsString};
use std::process::Command;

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
const REQUIRED_VARIABLES: [&str; 25] = [
    "ALL_PROXY",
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
    "NODE_EXTRA_CA_CERTS",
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

    /// Returns the value of a variable in a process which also receives `additional`.
    pub(crate) fn variable(&self, name: &str, additional: &[(OsString, OsString)]) -> Option<OsString> {
        if let Some((_, value)) = additional.iter().rfind(|(key, _)| key == name) {
            return Some(value.clone());
        }

        match self {
            Self::Only(names) if !is_inherited(name.as_ref(), names) => None,
            Self::Only(_) | Self::All => env::var_os(name),
        }
    }

    /// Returns the names of the variables that are set in a process which also receives `additional`.
    pub(crate) fn variable_names(&self, additional: &[(OsString, OsString)]) -> BTreeSet<String> {
        let inherited = env::vars_os().map(|(name, _)| name).filter(|name| match self {
            Self::All => true,
            Self::Only(names) => is_inherited(name, names),
        });
        let additional = additional.iter().map(|(name, _)| name.clone());

        inherited.chain(additional).map(|name| name.to_string_lossy().into_owned()).collect()
    }
}

fn is_inherited(name: &OsStr, names: &[String]) -> bool {
    if is_required_by_deno(name) {
        return true;
    }

    let Some(name) = name.to_str() else { return false };
    names.iter().any(|pattern| matches_pattern(name, pattern))
}

/// Returns `true` if Deno itself needs the variable.
pub fn is_required_by_deno(name: &OsStr) -> bool {
    let Some(name) = name.to_str() else { return false };

    // Proxy variables use either case on Unix, and Windows ignores case.
    let name = name.to_ascii_uppercase();
    REQUIRED_VARIABLES.iter().any(|pattern| matches_pattern(&name, pattern))
}

/// Returns `true` if a variable matches a name or a `PREFIX*` pattern.
pub(super) fn matches_pattern(name: &str, pattern: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => name == pattern,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inherits_required_and_listed_variables() {
        let passed = |name: &str| is_inherited(OsStr::new(name), &["AWS_*".to_owned(), "TOKEN".to_owned()]);
        assert!(
            [
                "PATH",
                "HOME",
                "https_proxy",
                "ALL_PROXY",
                "npm_config_registry",
                "DENO_DIR",
                "NODE_EXTRA_CA_CERTS",
                "AWS_REGION",
                "TOKEN"
            ]
            .into_iter()
            .all(passed)
        );
        assert!(!["TOKEN2", "GITHUB_TOKEN", "aws_region", "HOMEPAGE"].into_iter().any(passed));
    }
}
