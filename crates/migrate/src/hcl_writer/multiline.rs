//! Writes a string on several lines, without changing its value.

use denobridge_core::hcl::escape_templates;

use super::{Expression, TemplatePart};
use crate::text_layout::needs_escape;

/// The first character that can combine with the one before it.
const FIRST_COMBINING_MARK: char = '\u{300}';

type Line<'t> = Vec<TemplatePart<'t>>;

impl Expression {
    /// Concatenates `parts` in a heredoc, or in a list of lines if a heredoc could change the text.
    pub(crate) fn multiline(parts: Vec<TemplatePart<'_>>) -> Self {
        let has_references = parts.iter().any(|part| matches!(part, TemplatePart::Code(_)));
        let lines = split_lines(parts);
        let mut sources: Vec<_> = lines.iter().map(|line| heredoc_line(line)).collect();
        let has_final_newline = sources.pop_if(|last| last.is_empty()).is_some();

        if fits_heredoc(&sources) {
            if has_final_newline {
                return Self::Heredoc(sources);
            }

            // `chomp` would also remove a line break at the end of a referenced value.
            if !has_references {
                return Self::call("chomp", [Self::Heredoc(sources)]);
            }
        }

        let lines = lines.into_iter().map(Self::template).collect();
        Self::call("join", [Self::string("\n"), Self::List(lines)])
    }
}

fn split_lines(parts: Vec<TemplatePart<'_>>) -> Vec<Line<'_>> {
    let mut lines = Vec::new();
    let mut current = Line::new();
    for part in parts {
        let TemplatePart::Text(mut text) = part else {
            current.push(part);
            continue;
        };

        while let Some((line, rest)) = text.split_once('\n') {
            current.push(TemplatePart::Text(line));
            lines.push(std::mem::take(&mut current));
            text = rest;
        }
        current.push(TemplatePart::Text(text));
    }

    lines.push(current);
    lines
}

fn heredoc_line(parts: &[TemplatePart<'_>]) -> String {
    let mut source = String::new();
    for part in parts {
        match part {
            TemplatePart::Text(text) => source.push_str(&escape_templates(text)),
            TemplatePart::Code(code) => {
                // A `$` before an interpolation would escape it.
                let dollars = source.split_off(source.trim_end_matches('$').len());
                if !dollars.is_empty() {
                    source.extend(["${\"", &dollars, "\"}"]);
                }
                source.extend(["${", code, "}"]);
            }
        }
    }
    source
}

/// Returns `true` if neither Terraform nor an editor would change these lines in an indented heredoc.
fn fits_heredoc(lines: &[String]) -> bool {
    let is_stable = |line: &String| {
        let has_invisible_text = line.contains(|c| c != '\t' && needs_escape(c)) || line.ends_with([' ', '\t']);
        // Terraform removes a combining mark together with the indentation before it.
        !has_invisible_text && !line.starts_with(|first| first >= FIRST_COMBINING_MARK)
    };

    // Terraform also removes the indentation that all lines share.
    let has_unindented_line = lines.iter().any(|line| line.starts_with(|first: char| !first.is_whitespace()));
    has_unindented_line && lines.iter().all(is_stable)
}

pub(super) fn render_heredoc(lines: &[String], indent: &str) -> String {
    let mut delimiter = "EOT".to_owned();
    while lines.iter().any(|line| line.contains(&delimiter)) {
        delimiter.push('_');
    }

    let mut source = format!("<<-{delimiter}\n");
    for line in lines {
        if !line.is_empty() {
            source.extend([indent, "  ", line]);
        }
        source.push('\n');
    }
    source + indent + &delimiter
}
