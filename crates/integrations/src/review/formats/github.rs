//! Workflow commands that GitHub Actions shows as annotations.

use std::fmt::Write as _;

use super::printable;
use crate::ci_commands;
use crate::review::{Finding, Level, Review};

impl Review {
    /// Formats the review for GitHub Actions.
    #[must_use]
    pub fn to_github(&self) -> String {
        let mut text = String::new();

        for finding in &self.findings {
            let command = match finding.level {
                Level::Denied | Level::Error => "error",
                Level::Warning => "warning",
                Level::Note => "notice",
            };
            let _ = writeln!(text, "::{command} {}::{}", self.properties(finding), escape_data(&finding.describe()));
        }

        text + &self.summary() + "\n"
    }

    fn properties(&self, finding: &Finding) -> String {
        // Integration names never contain characters that need escaping.
        let mut properties = format!("title={}", finding.source());

        // A problem with the review as a whole belongs to no file.
        let has_subject = finding.file.is_some() || finding.hook.is_some();
        if has_subject && let Some((path, line)) = self.position_of(finding) {
            let path = escape_data(&printable(&path)).replace(':', "%3A").replace(',', "%2C");
            let _ = write!(properties, ",file={path}");

            if let Some(line) = line {
                let _ = write!(properties, ",line={line}");
            }
        }

        properties
    }
}

fn escape_data(text: &str) -> String {
    ci_commands::escape(text).replace('%', "%25").replace('\n', "%0A")
}
