//! Filters a bridged provider's log by level.

use std::sync::Arc;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_registry::Environment;

/// Terraform's log variables, in order of precedence.
const LOG_ENV_VARS: [&str; 2] = ["TF_LOG_PROVIDER", "TF_LOG"];

/// Forwards only the log levels that the user enabled, by default none. Providers report to users through diagnostics;
/// their logs repeat those and are meant for troubleshooting.
pub(super) struct LogFilter {
    sink: Arc<dyn LogSink>,
    /// The minimum level. `None` disables logging.
    min_level: Option<LogLevel>,
}

impl LogFilter {
    /// Forwards the levels enabled by `TF_LOG_PROVIDER` or `TF_LOG` to `sink`.
    pub(super) fn new(sink: Arc<dyn LogSink>, environment: &Environment) -> Self {
        let requested = LOG_ENV_VARS.into_iter().find_map(|variable| environment.variable(variable));
        Self { sink, min_level: requested.and_then(LogLevel::asked_for_by) }
    }
}

impl LogSink for LogFilter {
    fn enabled(&self, level: LogLevel) -> bool {
        self.min_level.is_some_and(|min_level| level >= min_level)
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        if self.enabled(level) {
            self.sink.log(level, module, message, fields);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    #[derive(Default)]
    struct LevelCollector(Mutex<Vec<LogLevel>>);

    impl LogSink for LevelCollector {
        fn enabled(&self, _: LogLevel) -> bool {
            true
        }

        fn log(&self, level: LogLevel, _: &str, _: &str, _: &[(&str, &str)]) {
            self.0.lock().unwrap().push(level);
        }
    }

    #[test]
    fn filters_by_terraform_variables() {
        use LogLevel::{Debug, Error, Info, Trace, Warn};
        let all = [Trace, Debug, Info, Warn, Error];
        for (variables, expected) in [
            (&[][..], &[][..]),
            (&[("TF_LOG", "")], &[]),
            (&[("TF_LOG", "off")], &[]),
            (&[("TF_LOG", "error")], &[Error]),
            (&[("TF_LOG", "warn")], &[Warn, Error]),
            (&[("TF_LOG", "info")], &[Info, Warn, Error]),
            (&[("TF_LOG", "JSON")], &all),
            (&[("TF_LOG", "info"), ("TF_LOG_PROVIDER", "trace")], &all),
            (&[("TF_LOG", "trace"), ("TF_LOG_PROVIDER", "off")], &[]),
        ] {
            let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
            let seen = Arc::new(LevelCollector::default());
            let log = LogFilter::new(Arc::clone(&seen) as _, &Environment::new(variables, "/work"));
            all.iter().for_each(|level| log.log(*level, "x", "text", &[]));
            assert_eq!(*seen.0.lock().unwrap(), *expected);
        }
    }
}
