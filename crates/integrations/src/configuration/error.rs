//! Configuration errors.

use std::fmt;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::HintLine;
use thiserror::Error;

use super::MAXIMUM_TIMEOUT;
use crate::Hook;

/// All errors in a configuration file, sorted by line.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub struct ConfigurationErrors {
    /// The path of the configuration file.
    pub path: PathBuf,
    /// The errors. Never empty.
    pub errors: Vec<ConfigurationError>,
}

/// One error in a configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigurationError {
    /// The one-based line, or `None` for an error about the whole file.
    pub line: Option<usize>,
    /// The cause.
    pub fault: ConfigurationErrorKind,
}

impl fmt::Display for ConfigurationErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();

        for (index, ConfigurationError { line, fault }) in self.errors.iter().enumerate() {
            if index > 0 {
                writeln!(f)?;
            }
            match line {
                Some(line) => write!(f, "{path}:{line}: {fault}")?,
                None => write!(f, "{path}: {fault}")?,
            }
        }

        Ok(())
    }
}

/// The cause of a [`ConfigurationError`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ConfigurationErrorKind {
    /// The file cannot be read.
    #[error("failed to read the file: {0}")]
    Unreadable(String),
    /// The file extension is not supported.
    #[error("unsupported file extension: expected .toml, .json or .hcl")]
    UnknownSyntax,
    /// A syntax error.
    #[error("{0}")]
    Syntax(String),
    /// Values are nested too deeply.
    #[error("values are nested more than {limit} levels deep")]
    TooDeep {
        /// The maximum depth.
        limit: usize,
    },
    /// An HCL expression that requires evaluation.
    #[error("expected a literal value, found {0}; expressions are not evaluated in this file")]
    NotLiteral(&'static str),
    /// A duplicate key in a table.
    #[error("duplicate key {key:?}, first defined on line {first}")]
    Repeated {
        /// The duplicated key.
        key: String,
        /// The line of the first definition.
        first: usize,
    },
    /// An unknown key.
    #[error("unknown key {key:?} in {within}, expected one of: {}", known.join(", "))]
    UnknownKey {
        /// The unrecognized key.
        key: String,
        /// The enclosing table.
        within: String,
        /// The valid keys.
        known: &'static [&'static str],
    },
    /// A block has the wrong number of labels.
    #[error("{0}")]
    Labels(&'static str),
    /// A type mismatch.
    #[error("{what} must be {expected}, not {found}")]
    Type {
        /// The setting.
        what: String,
        /// The expected type.
        expected: &'static str,
        /// The actual type.
        found: &'static str,
    },
    /// An integration without a name.
    #[error("the integration is missing the required key `name`")]
    NoName,
    /// An invalid integration name.
    #[error("invalid integration name {0:?}: expected 1 to 64 letters, digits, \"_\", \"-\" or \".\"")]
    BadName(String),
    /// Two integrations have the same name.
    #[error("duplicate integration name {name:?}, first defined on line {first}")]
    DuplicateName {
        /// The duplicated name.
        name: String,
        /// The line of the first definition.
        first: usize,
    },
    /// Neither `command` nor `script` is set.
    #[error(
        "{0} must set either `command` (a list with a program and its arguments) or `script` (the path or URL of a \
     Deno script)"
    )]
    NoProgram(String),
    /// Both `command` and `script` are set.
    #[error("{0} cannot set both `command` and `script`")]
    TwoPrograms(String),
    /// An empty `command` or `script`.
    #[error("`{what}` for {integration} must not be empty")]
    EmptyProgram {
        /// The integration.
        integration: String,
        /// `command` or `script`.
        what: &'static str,
    },
    /// `permissions` is combined with `command`.
    #[error("{0} cannot combine `permissions` with `command`: only scripts run in a sandbox")]
    PermissionsOfCommand(String),
    /// Malformed `permissions`.
    #[error(
        "invalid `permissions` for {0}: expected \"all\", \"none\", a list such as [\"net=example.com\"], or a \
         table with the keys `all`, `allow` and `deny`"
    )]
    BadPermissions(String),
    /// An invalid timeout.
    #[error("invalid timeout {text:?} for {integration}: {reason}")]
    BadDuration {
        /// The integration.
        integration: String,
        /// The configured value.
        text: String,
        /// The cause.
        reason: String,
    },
    /// The timeout exceeds the maximum, which bounds how long the host waits.
    #[error("the timeout for {integration} exceeds the maximum of {MAXIMUM_TIMEOUT:?}")]
    LongTimeout {
        /// The integration.
        integration: String,
    },
    /// A number is not a valid count.
    #[error("{what} must be a non-negative integer, not {found}")]
    BadCount {
        /// The setting.
        what: String,
        /// The configured value.
        found: String,
    },
    /// A string is not one of the allowed values.
    #[error("{what} must be {}, not {found:?}", quote_alternatives(allowed))]
    BadChoice {
        /// The setting.
        what: String,
        /// The allowed values.
        allowed: &'static [&'static str],
        /// The configured value.
        found: String,
    },
    /// An unknown hook.
    #[error("unknown hook {hook:?} in {integration}, expected one of: {}", hook_names())]
    UnknownHook {
        /// The integration.
        integration: String,
        /// The configured hook name.
        hook: String,
    },
    /// An empty list that would disable the integration.
    #[error("{0}")]
    EmptyList(String),
    /// An invalid provider name or source address.
    #[error(
        "invalid provider {provider:?} in `scope.providers` for {integration}: expected a name (\"random\") or a \
         source address (\"hashicorp/random\")"
    )]
    BadProvider {
        /// The integration.
        integration: String,
        /// The configured value.
        provider: String,
    },
    /// A hard integration includes a redacted plan, but does not say which variables it needs.
    #[error(
        "{0} includes a redacted plan, so it must set `variables`\n{hint}",
        hint = HintLine("list the input variables that the policy reads, or set `variables = []` if it reads none")
    )]
    NoVariables(String),
    /// An invalid environment variable name.
    #[error("invalid environment variable name {0:?}")]
    BadVariable(String),
}

fn quote_alternatives(words: &[&str]) -> String {
    let quoted: Vec<_> = words.iter().map(|word| format!("{word:?}")).collect();
    quoted.join(" or ")
}

fn hook_names() -> String {
    let names: Vec<_> = Hook::ALL.iter().map(|hook| hook.configured()).collect();
    names.join(", ")
}

/// The errors collected so far.
#[derive(Debug, Default)]
pub(super) struct ErrorCollector(Vec<ConfigurationError>);

impl ErrorCollector {
    pub(super) fn add(&mut self, line: usize, fault: ConfigurationErrorKind) {
        self.0.push(ConfigurationError { line: Some(line), fault });
    }

    pub(super) fn add_file_error(&mut self, fault: ConfigurationErrorKind) {
        self.0.push(ConfigurationError { line: None, fault });
    }

    /// Returns `value` if no errors were recorded, and otherwise the errors sorted by line.
    pub(super) fn into_result<T>(mut self, path: &Path, value: T) -> Result<T, ConfigurationErrors> {
        if self.0.is_empty() {
            return Ok(value);
        }

        self.0.sort_by_key(|error| error.line);
        Err(ConfigurationErrors { path: path.to_owned(), errors: self.0 })
    }
}
