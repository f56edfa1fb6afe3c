//! The integration configuration file, in TOML, JSON or HCL.
//!
//! [`ConfigSearch`] locates the file. [`Configuration::read`] parses it and reports all errors together.

mod decode;
mod discovery;
mod document;
mod environment;
mod error;
mod hcl;
mod inclusions;
mod json;
mod permissions;
pub(crate) mod private_copy;
mod scope;
#[cfg(test)]
mod tests;
mod toml;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value as Json};

use self::document::FileFormat;
use self::error::ErrorCollector;
use crate::Hook;

pub use self::discovery::{AmbiguousConfigError, ConfigSearch, Discovery, GATE, VARIABLE};
pub use self::error::{ConfigurationError, ConfigurationErrorKind, ConfigurationErrors};
pub use self::inclusions::{BlindSpotMode, Inclusion};
pub(crate) use self::scope::{matches_provider as names_provider, sample_types};

/// The maximum configurable timeout.
pub(crate) const MAXIMUM_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The default number of consecutive timeouts after which a soft integration is disabled.
pub(crate) const DEFAULT_GIVE_UP_AFTER: u32 = 3;

/// A parsed configuration file.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Configuration {
    /// The integrations, in the order in which they were declared.
    pub integrations: Vec<Arc<Integration>>,
    /// The report directory, if any. A relative path is resolved against the configuration file's directory.
    pub report: Option<PathBuf>,
    /// Overrides the limits that the report inherits from the integrations. Never [`ValueMode::Full`].
    pub report_values: Option<ValueMode>,
    /// The warning for a file that has no effect.
    pub empty_warning: Option<String>,
}

impl Configuration {
    /// Reads a file in the syntax that its extension indicates.
    ///
    /// # Errors
    /// Returns an error if the file is unreadable or invalid. The error lists every problem.
    pub fn read(path: &Path) -> Result<Self, ConfigurationErrors> {
        match denobridge_process::user_file::read_text(path) {
            Ok(text) => Self::parse(path, &text),
            Err(error) => {
                let mut errors = ErrorCollector::default();
                errors.add_file_error(ConfigurationErrorKind::Unreadable(error.to_string()));
                errors.into_result(path, Self::default())
            }
        }
    }

    /// Reads the text of a file.
    ///
    /// # Errors
    /// As for [`read`](Self::read).
    pub fn parse(path: &Path, text: &str) -> Result<Self, ConfigurationErrors> {
        let mut errors = ErrorCollector::default();
        let Some(format) = FileFormat::from_path(path) else {
            errors.add_file_error(ConfigurationErrorKind::UnknownSyntax);
            return errors.into_result(path, Self::default());
        };

        // Programs must resolve against the file's directory even if the working directory changes.
        let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        let dir = absolute.parent().unwrap_or(Path::new(""));

        let mut file = match format.parse(text, &mut errors) {
            Some(table) => decode::decode(&table, dir, &mut errors),
            None => Self::default(),
        };

        // A file that only enables the report is useful without integrations.
        if file.integrations.is_empty() && file.report.is_none() {
            file.empty_warning = Some(format!("{} declares no integrations, so no policy is enforced", path.display()));
        }
        errors.into_result(path, file)
    }

    /// Returns `true` if any integration requests `inclusion`.
    pub(crate) fn includes(&self, inclusion: Inclusion) -> bool {
        self.integrations.iter().any(|integration| integration.includes(inclusion))
    }

    /// Returns `true` if a hard integration's scope includes this type of `provider`.
    #[must_use]
    pub fn enforces(&self, provider: &str, type_name: &str) -> bool {
        self.integrations
            .iter()
            .any(|integration| integration.fail_mode == FailMode::Hard && integration.is_for(provider, [type_name]))
    }

    pub(crate) fn needs_unset_arguments(&self) -> bool {
        self.integrations.iter().any(|integration| {
            integration.is_strict() || integration.blind_spots == BlindSpotMode::UndecidedUnlessUnset
        })
    }
}

/// One integration.
#[derive(Clone, Debug, PartialEq)]
pub struct Integration {
    /// The configured name, which prefixes the integration's messages.
    pub name: Arc<str>,
    /// The program to run.
    pub program: Program,
    /// The configuration file's directory, against which relative program paths resolve.
    pub directory: PathBuf,
    /// The allowed hooks, or `None` for all.
    pub hooks: Option<BTreeSet<Hook>>,
    /// The timeout for each call. Also the startup timeout, if it exceeds the one in [`Limits`](crate::process::Limits).
    pub timeout: Duration,
    /// The number of consecutive timeouts after which a soft integration is disabled, or 0 for no limit.
    pub give_up_after: u32,
    /// The environment of the process.
    pub environment: Environment,
    /// The providers in scope, by name. Empty means all.
    pub providers: Vec<String>,
    /// How denials and failures are handled.
    pub fail_mode: FailMode,
    /// Which values the integration receives.
    pub values: ValueMode,
    /// An allowlist of attributes, as dotted paths without indices.
    pub attributes: Option<Vec<String>>,
    /// How dynamically typed values are handled.
    pub dynamic: DynamicMode,
    /// Whether to send events for the plans that Terraform repeats during an apply.
    pub replan_events: bool,
    /// Custom settings, sent with `initialize`.
    pub settings: Map<String, Json>,
    /// The additional data that the integration receives from a checked plan.
    pub include: BTreeSet<Inclusion>,
    /// The input variables whose values a redacted plan document has.
    pub variables: Vec<String>,
    /// The effect of an unknown or redacted value that a check needed.
    pub blind_spots: BlindSpotMode,
    /// Whether the integration recognizes Pulumi's type tokens.
    pub pulumi_names: bool,
}

impl Integration {
    /// Creates an integration with default settings, as if declared by a file in `dir`.
    #[must_use]
    pub fn new(name: impl Into<Arc<str>>, program: Program, dir: impl Into<PathBuf>) -> Self {
        Self {
            name: name.into(),
            program,
            directory: dir.into(),
            hooks: None,
            timeout: FailMode::default().default_timeout(),
            give_up_after: DEFAULT_GIVE_UP_AFTER,
            environment: Environment::default(),
            providers: Vec::new(),
            fail_mode: FailMode::default(),
            values: ValueMode::default(),
            attributes: None,
            dynamic: DynamicMode::default(),
            replan_events: true,
            settings: Map::new(),
            include: BTreeSet::new(),
            variables: Vec::new(),
            blind_spots: BlindSpotMode::default(),
            pulumi_names: false,
        }
    }

    pub(crate) fn includes(&self, inclusion: Inclusion) -> bool {
        self.include.contains(&inclusion)
    }

    /// Returns `true` if a blind spot can leave the integration's check undecided.
    pub(crate) fn is_strict(&self) -> bool {
        self.fail_mode == FailMode::Hard && self.blind_spots != BlindSpotMode::Warn
    }
}

/// The program that implements an integration.
#[derive(Clone, Debug, PartialEq)]
pub enum Program {
    /// A program with its arguments. A program with a separator in its name is relative to the file's folder.
    Command(Vec<String>),
    /// A Deno script and its permissions, in the same format as for resource scripts.
    Script {
        /// A path relative to the file's folder, or a URL.
        script: String,
        /// `"all"`, `"none"`, or lists of allowed and denied permissions.
        permissions: Json,
    },
}

/// How an integration's denials and failures are handled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FailMode {
    /// Report a warning and continue.
    Soft,
    /// Report an error and block the operation.
    #[default]
    Hard,
}

impl FailMode {
    /// Returns the default timeout for each hook call. A hard integration gets longer, because its timeout stops the run.
    pub(crate) fn default_timeout(self) -> Duration {
        Duration::from_secs(if self == Self::Hard { 10 } else { 2 })
    }
}

/// Which values an integration receives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ValueMode {
    /// States are sent without attributes.
    None,
    /// Sensitive values are removed.
    #[default]
    Redacted,
    /// Everything except write-only values. Produces a warning in every run.
    Full,
}

impl ValueMode {
    /// Returns the value of the `values` setting.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Redacted => "redacted",
            Self::Full => "full",
        }
    }
}

/// How dynamically typed values are sent to an integration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DynamicMode {
    /// Send them without known secrets or fields that are named like secrets.
    #[default]
    Walk,
    /// Omit them.
    Omit,
}

/// The environment of an integration's process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// Variables to set, overriding inherited ones.
    pub set: BTreeMap<String, String>,
    /// An allowlist of variables to inherit. By default, all are inherited except credentials and host internals.
    pub only: Option<Vec<String>>,
}
