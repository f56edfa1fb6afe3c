//! Markdown for a pull-request comment.

use std::fmt::Write as _;

use crate::ci_commands;
use crate::review::Review;

/// The size limit for the output. GitHub rejects a comment of more than 65,536 characters.
const MAX_BYTES: usize = 60_000;

impl Review {
    /// Formats the review as Markdown.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        let mut lines = Vec::new();
        for finding in &self.findings {
            let heading = format!("[{}] {}", finding.source(), finding.location());
            lines.push(format!("- **{}** {}", finding.level.name(), code_span(heading.trim_end())));
            lines.extend(finding.message().lines().map(|line| format!("  - {}", code_span(line))));
        }
        lines.extend(self.plans.iter().map(|plan| format!("- Reviewed {}", code_span(&plan.describe()))));

        // Truncate at a line boundary, so that the text fits into a pull request comment.
        let mut text = format!("### {}\n\n", self.summary());
        for (index, line) in lines.iter().enumerate() {
            if text.len() + line.len() > MAX_BYTES {
                let omitted = lines.len() - index;
                let _ = writeln!(
                    text,
                    "\n{omitted} more lines do not fit into a comment. The other formats list all findings."
                );
                break;
            }
            let _ = writeln!(text, "{line}");
        }
        text
    }
}

/// Wraps `text` in a code span. Unlike escaping, this also keeps mentions, issue numbers and URLs from becoming links.
fn code_span(text: &str) -> String {
    // The fence must be longer than any run of backticks in the text, and separated from those backticks by a space.
    let longest_run = text.split(|character| character != '`').map(str::len).max().unwrap_or_default();
    let fence = "`".repeat(longest_run + 1);
    let padding = if longest_run == 0 { "" } else { " " };

    ci_commands::escape(&format!("{fence}{padding}{text}{padding}{fence}"))
}
