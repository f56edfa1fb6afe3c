//! Renders a review. Messages, addresses and file names come from users, so each format escapes them.

mod github;
mod junit;
mod markdown;
mod sarif;
#[cfg(test)]
mod tests;

use std::fmt::Write as _;

use super::{Finding, Level, Review, ReviewedPlan, Verdict};
use crate::ci_commands;

impl Review {
    /// Formats the review as JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        ci_commands::escape_json(&format!("{:#}\n", serde_json::json!(self)))
    }

    /// Formats the review for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut text = String::new();

        for plan in &self.plans {
            let _ = writeln!(text, "Reviewed {}", plan.describe());
        }
        for finding in &self.findings {
            // Prefix continuation lines, so that a CI system cannot mistake a message for a workflow command.
            let description = finding.describe().replace('\n', "\n  | ");
            let _ = writeln!(text, "{}: {description}", finding.level.name());
        }

        ci_commands::escape(&text) + &self.summary() + "\n"
    }

    fn count(&self, level: Level) -> usize {
        self.findings.iter().filter(|finding| finding.level == level).count()
    }

    fn summary(&self) -> String {
        let verdict = match self.verdict {
            Verdict::Allowed => "Allowed",
            Verdict::Denied => "Denied",
            Verdict::Undecided => "Undecided",
        };

        format!(
            "{verdict}: {}, {} and {} in {}",
            quantity(self.count(Level::Denied), "violation"),
            quantity(self.count(Level::Error), "error"),
            quantity(self.count(Level::Warning), "warning"),
            quantity(self.plans.len(), "plan"),
        )
    }
}

impl ReviewedPlan {
    fn describe(&self) -> String {
        let mut details = vec![quantity(self.changes, "change")];
        if let Some(root) = &self.root_module {
            details.push(format!("root module {root}"));
        }
        if let Some(workspace) = &self.workspace {
            details.push(format!("workspace {workspace}"));
        }

        let name = self.file.as_deref().unwrap_or("a plan");
        printable(&format!("{name} ({})", details.join(", ")))
    }
}

impl Finding {
    fn source(&self) -> &str {
        self.integration.as_deref().unwrap_or("denobridge")
    }

    /// Formats the plan file or the root module of a run, followed by the resource or stage.
    fn location(&self) -> String {
        let mut parts = Vec::new();
        let root_module = self.root_module.as_deref().filter(|root| *root != ".");
        if let Some(plan) = self.file.as_deref().or(root_module) {
            parts.push(plan);
        }
        if let Some(subject) = self.address.as_deref().or(self.hook) {
            parts.push(subject);
        }

        printable(&parts.join(": "))
    }

    fn message(&self) -> String {
        let lines: Vec<_> = self.messages.iter().map(|message| printable(message)).collect();
        lines.join("\n")
    }

    /// Formats the finding as `[INTEGRATION] LOCATION: MESSAGE`.
    fn describe(&self) -> String {
        let integration = self.integration.as_ref().map(|name| format!("[{name}] ")).unwrap_or_default();
        let location = self.location();
        let separator = if location.is_empty() { "" } else { ": " };

        format!("{integration}{location}{separator}{}", self.message())
    }
}

fn quantity(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Escapes line breaks, and the characters that a terminal interprets or that XML forbids.
fn printable(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if character.is_control() || matches!(character, '\u{fffe}' | '\u{ffff}') {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped
}
