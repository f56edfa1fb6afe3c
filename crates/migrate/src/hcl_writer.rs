//! Writes HCL syntax, which both Terraform and Pulumi's code generators read.

mod multiline;

use std::fmt::Write as _;

use denobridge_core::cty::{Path, PathStep};
pub(crate) use denobridge_core::hcl::quote as quoted;

/// Brackets whose content fits into this many characters stay on one line.
pub(crate) const MAX_INLINE_WIDTH: usize = 60;

/// The minimum length of a string that is unlikely to occur inside another string by chance. A match of this length
/// can be replaced with a reference.
pub(crate) const MIN_DISTINCTIVE_LENGTH: usize = 12;

pub(crate) enum Expression {
    Code(String),
    List(Vec<Expression>),
    Object(Vec<(String, Expression)>),
    Call(&'static str, Vec<Expression>),
    /// The lines of a heredoc, in template syntax.
    Heredoc(Vec<String>),
}

/// A part of a template.
pub(crate) enum TemplatePart<'t> {
    Text(&'t str),
    Code(String),
}

impl Expression {
    pub(crate) fn code(code: impl ToString) -> Self {
        Self::Code(code.to_string())
    }

    pub(crate) fn string(text: &str) -> Self {
        Self::Code(quoted(text))
    }

    pub(crate) fn call(function: &'static str, arguments: impl Into<Vec<Self>>) -> Self {
        Self::Call(function, arguments.into())
    }

    /// Builds a string template that concatenates `parts`.
    pub(crate) fn template(mut parts: Vec<TemplatePart<'_>>) -> Self {
        parts.retain(|part| !matches!(part, TemplatePart::Text("")));
        if let [TemplatePart::Code(code)] = parts.as_slice() {
            return Self::code(code);
        }

        let content: String = parts
            .iter()
            .enumerate()
            .map(|(position, part)| match part {
                // A `$` before an interpolation would escape it.
                TemplatePart::Text(text) if text.ends_with('$') && position + 1 < parts.len() => {
                    format!("${{{}}}", quoted(text))
                }
                TemplatePart::Text(text) => {
                    // Keep the escapes, but drop the surrounding quotes.
                    let quoted = quoted(text);
                    quoted[1..quoted.len() - 1].to_owned()
                }
                TemplatePart::Code(code) => format!("${{{code}}}"),
            })
            .collect();

        Self::Code(format!("\"{content}\""))
    }

    /// Renders an expression that a comma or a bracket follows. The end of a heredoc must be alone on its line.
    fn render_item(&self, depth: usize) -> String {
        let source = self.render(depth);
        if matches!(self, Self::Heredoc(_)) { format!("{source}\n{}", "  ".repeat(depth)) } else { source }
    }

    pub(crate) fn render(&self, depth: usize) -> String {
        let indent = "  ".repeat(depth);
        let indent_lines = |lines: Vec<String>| {
            lines.iter().map(|line| format!("\n{indent}  {line}")).collect::<String>() + "\n" + &indent
        };

        match self {
            Self::Code(code) => code.clone(),
            Self::Heredoc(lines) => multiline::render_heredoc(lines, &indent),
            Self::Call(function, arguments) => {
                let arguments: Vec<_> = arguments.iter().map(|argument| argument.render_item(depth)).collect();
                format!("{function}({})", arguments.join(", "))
            }
            Self::List(items) => {
                let items: Vec<_> = items.iter().map(|item| item.render_item(depth + 1)).collect();
                let inline = items.join(", ");
                if inline.len() <= MAX_INLINE_WIDTH && !inline.contains('\n') {
                    return format!("[{inline}]");
                }

                let lines = items.into_iter().map(|item| item + ",");
                format!("[{}]", indent_lines(lines.collect()))
            }
            Self::Object(entries) if entries.is_empty() => "{}".to_owned(),
            Self::Object(entries) => {
                let lines = entries.iter().map(|(key, value)| {
                    let key = if is_identifier(key) { key.clone() } else { quoted(key) };
                    format!("{key} = {}", value.render(depth + 1))
                });
                format!("{{{}}}", indent_lines(lines.collect()))
            }
        }
    }
}

/// The attributes and blocks of a file or a block.
#[derive(Default)]
pub(crate) struct Body(String);

impl Body {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add_attribute(&mut self, name: &str, value: &Expression) {
        let _ = writeln!(self.0, "{name} = {}", value.render(0));
    }

    pub(crate) fn add_comment(&mut self, text: &str) {
        for line in text.lines() {
            let _ = writeln!(self.0, "# {line}");
        }
    }

    /// Adds a list of references or paths, unless it is empty.
    pub(crate) fn add_references(&mut self, name: &str, items: impl IntoIterator<Item = impl ToString>) {
        let items: Vec<_> = items.into_iter().map(Expression::code).collect();
        if !items.is_empty() {
            self.add_attribute(name, &Expression::List(items));
        }
    }

    pub(crate) fn add_block(&mut self, kind: &str, labels: &[&str], content: &Self) {
        if !self.is_empty() {
            self.0.push('\n');
        }

        let labels: String = labels.iter().map(|label| format!(" {}", quoted(label))).collect();
        let _ = writeln!(self.0, "{kind}{labels} {{");

        for line in content.0.lines() {
            let indented = format!("  {line}");
            let _ = writeln!(self.0, "{}", indented.trim_end());
        }
        self.0.push_str("}\n");
    }

    pub(crate) fn append(&mut self, other: &Self) {
        if !self.is_empty() && !other.is_empty() {
            self.0.push('\n');
        }
        self.0.push_str(&other.0);
    }

    pub(crate) fn into_string(self) -> String {
        self.0
    }
}

pub(crate) fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && !matches!(text, "null" | "true" | "false" | "for")
}

/// Formats `path` as a static traversal, such as `rule[0].tags["Name"]`.
pub(crate) fn format_traversal(path: &Path) -> String {
    let traversal: String = path
        .steps()
        .iter()
        .map(|step| match step {
            PathStep::Attribute(name) if is_identifier(name) => format!(".{name}"),
            PathStep::Attribute(key) | PathStep::Key(key) => format!("[{}]", quoted(key)),
            PathStep::Index(index) => format!("[{index}]"),
            PathStep::Element(_) => String::new(),
        })
        .collect();

    traversal.trim_start_matches('.').to_owned()
}

/// Returns the dependencies that code must list, because neither a reference nor another dependency implies them. All
/// indexes are in dependency order.
pub(crate) fn explicit_dependencies<'a>(
    dependencies: &[usize],
    referenced: &[usize],
    dependencies_of: impl Fn(usize) -> &'a [usize],
) -> Vec<usize> {
    let mut implied = std::collections::HashSet::new();
    let mut explicit = Vec::new();
    for &dependency in dependencies.iter().rev() {
        if implied.contains(&dependency) {
            continue;
        }

        implied.extend(dependencies_of(dependency).iter().copied());
        if !referenced.contains(&dependency) {
            explicit.push(dependency);
        }
    }

    explicit.reverse();
    explicit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn string_literals_round_trip() {
        for text in ["", "a\"b\\c", "${x} %{if}", "line\r\n\t\u{7}\u{85}", "$ $$ é 😀"] {
            let parsed = hcl_edit::parser::parse_expr(&quoted(text)).unwrap();
            assert_eq!(parsed.as_str(), Some(text));
        }
    }

    #[test]
    fn implied_dependencies_are_not_listed() {
        let all: [&[usize]; 4] = [&[], &[0], &[], &[]];
        assert_eq!(explicit_dependencies(&[0, 1, 2, 3], &[3], |index| all[index]), [1, 2]);
    }
}
