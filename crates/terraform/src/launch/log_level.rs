//! Sets a provider's log level so that it skips lines that would be discarded.
//!
//! `terraform-plugin-log` defaults to the trace level and leaves filtering to the host. That produces 200 or more lines
//! per call, which cost several times as much as the call itself.

use std::ffi::OsString;
use std::path::Path;

use denobridge_core::call::{LogLevel, LogSink};

use crate::log_env;

/// The environment variable that sets the log level of a provider's SDK. Variables for individual SDK subsystems take
/// precedence.
const SDK_LOG_VAR: &str = "TF_LOG_SDK";

/// The prefix of every provider executable.
const PROGRAM_PREFIX: &str = "terraform-provider-";

/// Returns the variables that limit a provider to the level of `log`. Variables that the user has set are not
/// overridden.
pub(super) fn log_env_vars(
    program: &Path,
    log: &dyn LogSink,
    is_set: impl Fn(&str) -> bool,
) -> Vec<(OsString, &'static str)> {
    let level = min_level(log);

    let mut variables = vec![SDK_LOG_VAR.to_owned()];
    if let Some(provider) = provider_name(program) {
        variables.push(log_env::provider_log_var(provider));
    }

    variables.into_iter().filter(|name| !is_set(name)).map(|name| (name.into(), level)).collect()
}

/// Returns the lowest enabled level. Errors are always enabled, because they explain crashes.
fn min_level(log: &dyn LogSink) -> &'static str {
    if log.enabled(LogLevel::Trace) {
        "TRACE"
    } else if log.enabled(LogLevel::Debug) {
        "DEBUG"
    } else if log.enabled(LogLevel::Info) {
        "INFO"
    } else if log.enabled(LogLevel::Warn) {
        "WARN"
    } else {
        "ERROR"
    }
}

/// Returns the provider name: `my-cloud` for `terraform-provider-my-cloud_v1.2.3_x5`.
fn provider_name(program: &Path) -> Option<&str> {
    let name = program.file_name()?.to_str()?.strip_prefix(PROGRAM_PREFIX)?;
    name.split(['_', '.']).next().filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    struct MinLevelSink(Option<LogLevel>);

    impl LogSink for MinLevelSink {
        fn enabled(&self, level: LogLevel) -> bool {
            self.0.is_some_and(|min_level| level >= min_level)
        }

        fn log(&self, _: LogLevel, _: &str, _: &str, _: &[(&str, &str)]) {}
    }

    fn format_variables(program: &str, min_level: Option<LogLevel>, set: &[&str]) -> Vec<String> {
        let variables = log_env_vars(Path::new(program), &MinLevelSink(min_level), |name| set.contains(&name));
        variables.into_iter().map(|(name, level)| format!("{}={level}", name.display())).collect()
    }

    #[test]
    fn passes_lowest_enabled_level() {
        use LogLevel::{Debug, Error, Info, Trace, Warn};
        for (min_level, level) in [
            (Some(Trace), "TRACE"),
            (Some(Debug), "DEBUG"),
            (Some(Info), "INFO"),
            (Some(Warn), "WARN"),
            (Some(Error), "ERROR"),
            (None, "ERROR"),
        ] {
            let expected = [format!("TF_LOG_SDK={level}"), format!("TF_LOG_PROVIDER_MY_CLOUD={level}")];
            assert_eq!(format_variables("/p/terraform-provider-my-cloud_v1.2.3_x5", min_level, &[]), expected);
        }
    }

    #[test]
    fn preserves_user_variables() {
        let warn = Some(LogLevel::Warn);
        assert_eq!(
            format_variables("terraform-provider-time.exe", warn, &["TF_LOG_SDK"]),
            ["TF_LOG_PROVIDER_TIME=WARN"]
        );
        assert_eq!(format_variables("terraform-provider-time", warn, &["TF_LOG_PROVIDER_TIME"]), ["TF_LOG_SDK=WARN"]);
        // The provider name cannot be derived from a non-standard executable name.
        assert_eq!(format_variables("/p/provider", warn, &[]), ["TF_LOG_SDK=WARN"]);
    }
}
