//! Prints results to stdout and progress to stderr, and redacts secrets.

use std::io::Write as _;
use std::time::{Duration, Instant};

use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;

use crate::Error;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Formats a titled list. Returns `None` if it is empty.
pub(crate) fn format_list(title: &str, items: impl IntoIterator<Item = impl AsRef<str>>) -> Option<String> {
    let items: String =
        items.into_iter().map(|item| format!("\n  {}", item.as_ref().replace('\n', "\n    "))).collect();
    if items.is_empty() { None } else { Some(format!("{title}{items}")) }
}

pub(crate) struct Console {
    /// Every secret that the migration has read.
    pub secrets: Secrets,
    /// Whether stdout is reserved for a JSON document.
    pub prints_json: bool,
    last_progress: Instant,
}

impl Console {
    pub(crate) fn new() -> Self {
        Self { secrets: Secrets::default(), prints_json: false, last_progress: Instant::now() }
    }

    /// Prints text that contains no values from a state. A closed pipe must not interrupt the migration.
    pub(crate) fn print(&self, text: &str) {
        let _ = if self.prints_json {
            writeln!(std::io::stderr(), "{text}")
        } else {
            writeln!(std::io::stdout(), "{text}")
        };
    }

    pub(crate) fn print_json(&self, document: &serde_json::Value) {
        let _ = writeln!(std::io::stdout(), "{document:#}");
    }

    /// Prints a titled list, unless it is empty.
    pub(crate) fn print_list(&self, title: &str, items: impl IntoIterator<Item = impl AsRef<str>>) {
        if let Some(list) = format_list(title, items) {
            self.print(&format!("\n{list}"));
        }
    }

    /// Announces a step that may take long.
    pub(crate) fn print_step(&mut self, message: &str) {
        self.last_progress = Instant::now();

        // A provider's source can be a URL with credentials.
        let _ = writeln!(std::io::stderr(), "{}", redact_urls(message));
    }

    pub(crate) fn report_progress(&mut self, done: usize, total: usize) {
        self.report_count(("Converted", "resources"), done, total);
    }

    /// Reports the number of finished items, at most once per interval.
    pub(crate) fn report_count(&mut self, (verb, noun): (&str, &str), done: usize, total: usize) {
        if done > 0 && self.last_progress.elapsed() >= PROGRESS_INTERVAL {
            self.print_step(&format!("{verb} {done} of {total} {noun}"));
        }
    }

    /// Redacts an error, which may quote a provider or a tool.
    pub(crate) fn redact_error(&self, error: &Error) -> Error {
        Error::new(self.secrets.mask(&error.message))
    }
}
