//! Parses the native syntax of Terraform configurations.
//!
//! `hcl_edit` rejects a whole file for one expression. A scanner therefore finds the blocks and attributes, and passes
//! each expression to `hcl_edit` on one line. An expression that cannot be parsed only loses its references.

use std::ops::Range;

use hcl_edit::expr::Expression;
use hcl_edit::parser::parse_expr;

/// The maximum nesting depth. Deeper nesting could overflow the stack, here or in `hcl_edit`.
const MAX_DEPTH: usize = 64;

/// The maximum number of labels. JSON syntax nests a block once for each.
const MAX_LABELS: usize = 8;

/// An argument or a block.
#[derive(Debug)]
pub struct Item {
    /// The argument's name, or the block's type.
    pub name: String,
    pub labels: Vec<String>,
    pub content: Content,
    /// The position of the text that follows the name.
    pub span: Range<usize>,
}

/// The contents of an [`Item`].
#[derive(Debug)]
pub enum Content {
    /// An argument's value. A heredoc is in parentheses.
    Expression(Expression),
    /// The source of a value that `hcl_edit` rejects.
    Unparsed(String),
    Body(Vec<Item>),
}

/// Parses a file.
///
/// # Errors
/// Returns a message with the cause and the line. It does not quote the file, which may contain secrets.
pub fn parse(text: &str) -> Result<Vec<Item>, String> {
    let mut scanner = Scanner::new(text);
    if let Some(body) = scanner.parse_body()
        && scanner.rest.is_empty()
    {
        return Ok(body);
    }

    let consumed = &text[..scanner.offset()];
    let line = consumed.matches('\n').count() + 1;
    if scanner.depth > MAX_DEPTH {
        return Err(format!(
            "line {line} exceeds denobridge's limit of {MAX_DEPTH} levels of nesting; move the inner part to a local value"
        ));
    }

    Err(format!("invalid syntax on line {line}"))
}

/// The meaning of a line break in an expression.
#[derive(Clone, Copy, PartialEq)]
enum LineBreakMode {
    EndsAttribute,
    EndsEntry,
    Ignored,
}

/// A cursor over HCL source. Its methods return `None` for invalid syntax.
struct Scanner<'t> {
    rest: &'t str,
    length: usize,
    depth: usize,
}

impl<'t> Scanner<'t> {
    fn new(text: &'t str) -> Self {
        Self { rest: text, length: text.len(), depth: 0 }
    }

    fn offset(&self) -> usize {
        self.length - self.rest.len()
    }

    /// Scans a block, a bracket or an interpolation. A failure leaves `depth` at the level where it occurred.
    fn nested<T>(&mut self, scan: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return None;
        }

        let scanned = scan(self)?;
        self.depth -= 1;
        Some(scanned)
    }

    fn eat(&mut self, prefix: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(prefix) else { return false };
        self.rest = rest;
        true
    }

    fn take_while(&mut self, accepts: impl Fn(char) -> bool) -> &'t str {
        let end = self.rest.find(|c| !accepts(c)).unwrap_or(self.rest.len());
        let (taken, rest) = self.rest.split_at(end);
        self.rest = rest;
        taken
    }

    fn copy_char(&mut self, out: &mut String) -> Option<char> {
        let character = self.rest.chars().next()?;
        self.rest = &self.rest[character.len_utf8()..];
        out.push(character);
        Some(character)
    }

    fn scan_identifier(&mut self) -> Option<&'t str> {
        let name = self.take_while(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-') || !c.is_ascii());
        (!name.is_empty()).then_some(name)
    }

    /// Skips one comment, but not the line break after it.
    fn skip_comment(&mut self) -> bool {
        if self.eat("#") || self.eat("//") {
            self.take_while(|c| c != '\n');
            return true;
        }

        if let Some(comment) = self.rest.strip_prefix("/*")
            && let Some((_, rest)) = comment.split_once("*/")
        {
            self.rest = rest;
            return true;
        }

        false
    }

    fn skip_trivia(&mut self) {
        while !self.take_while(char::is_whitespace).is_empty() || self.skip_comment() {}
    }

    /// Reads up to a closing brace or the end of the file.
    fn parse_body(&mut self) -> Option<Vec<Item>> {
        let mut items = Vec::new();
        loop {
            self.skip_trivia();
            if self.rest.is_empty() || self.rest.starts_with('}') {
                return Some(items);
            }

            let name = self.scan_identifier()?.to_owned();
            self.skip_trivia();

            let start = self.offset();
            let mut labels = Vec::new();
            let content = if self.eat("=") { self.parse_value()? } else { self.parse_block(&mut labels)? };
            items.push(Item { name, labels, content, span: start..self.offset() });
        }
    }

    fn parse_value(&mut self) -> Option<Content> {
        let mut source = String::new();
        self.copy_expression(&mut source, LineBreakMode::EndsAttribute)?;

        let source = source.trim();
        Some(parse_expr(source).map_or_else(|_| Content::Unparsed(source.to_owned()), Content::Expression))
    }

    /// Reads the labels and the body of a block.
    fn parse_block(&mut self, labels: &mut Vec<String>) -> Option<Content> {
        while !self.eat("{") {
            if labels.len() == MAX_LABELS {
                return None;
            }

            labels.push(self.parse_label()?);
            self.skip_trivia();
        }

        let body = self.nested(Self::parse_body)?;
        self.eat("}").then_some(Content::Body(body))
    }

    fn parse_label(&mut self) -> Option<String> {
        if !self.rest.starts_with('"') {
            return self.scan_identifier().map(str::to_owned);
        }

        let mut source = String::new();
        self.copy_string(&mut source)?;
        parse_expr(&source).ok()?.as_str().map(str::to_owned)
    }

    /// Copies an expression up to a closing bracket, without comments and line breaks.
    fn copy_expression(&mut self, out: &mut String, line_break: LineBreakMode) -> Option<()> {
        loop {
            match self.rest.chars().next() {
                None | Some(')' | ']' | '}') => return Some(()),
                Some('\n') if line_break == LineBreakMode::EndsAttribute => return Some(()),
                Some('\n') => {
                    self.eat("\n");
                    // Replace a line break between entries with a comma, unless a separator is already there.
                    let ends_entry = line_break == LineBreakMode::EndsEntry && !out.trim_end().ends_with(['{', ',']);
                    out.push(if ends_entry { ',' } else { ' ' });
                }
                Some('"') => self.copy_string(out)?,
                Some('<') if self.rest.starts_with("<<") => self.copy_heredoc(out)?,
                Some(open @ ('(' | '[' | '{')) => {
                    self.copy_char(out);
                    self.skip_trivia();

                    // Line breaks separate the entries of an object, but have no meaning in `{ for ... }` or in other
                    // brackets.
                    let mut lookahead = Self::new(self.rest);
                    let is_object = open == '{' && lookahead.scan_identifier() != Some("for");
                    let mode = if is_object { LineBreakMode::EndsEntry } else { LineBreakMode::Ignored };
                    self.nested(|scanner| scanner.copy_expression(out, mode))?;
                    self.copy_char(out)?;
                }
                Some(_) if self.eat("\r") || self.skip_comment() => out.push(' '),
                Some(_) => {
                    self.copy_char(out);
                }
            }
        }
    }

    fn copy_string(&mut self, out: &mut String) -> Option<()> {
        self.copy_char(out);
        while !self.rest.starts_with(['"', '\n']) {
            if self.rest.starts_with('\\') {
                self.copy_char(out);
                self.copy_char(out)?;
            } else {
                self.copy_template_part(out)?;
            }
        }

        if !self.eat("\"") {
            return None;
        }
        out.push('"');
        Some(())
    }

    /// Copies a heredoc, adding parentheses to keep its final line break apart from the tokens that follow.
    fn copy_heredoc(&mut self, out: &mut String) -> Option<()> {
        let opening = self.take_while(|c| c != '\n');
        let delimiter = opening.trim_start_matches(['<', '-']).trim_end();
        self.eat("\n");

        let mut lines = Vec::new();
        while self.rest.lines().next()?.trim() != delimiter {
            let mut line = String::new();
            while !line.ends_with('\n') {
                self.copy_template_part(&mut line)?;
            }
            lines.push(line);
        }
        self.take_while(|c| c != '\n');

        // `hcl_edit` would drop carriage returns along with the indentation.
        if opening.starts_with("<<-") {
            remove_indentation(&mut lines);
        }

        out.extend(["(<<", delimiter, "\n", &lines.concat(), delimiter, "\n)"]);
        Some(())
    }

    /// Copies one character, escape sequence, interpolation or directive.
    fn copy_template_part(&mut self, out: &mut String) -> Option<()> {
        if let Some(escape) = ["$${", "%%{"].into_iter().find(|escape| self.eat(escape)) {
            out.push_str(escape);
            return Some(());
        }

        if let Some(opening) = ["${", "%{"].into_iter().find(|opening| self.eat(opening)) {
            out.push_str(opening);
            self.nested(|scanner| scanner.copy_expression(out, LineBreakMode::Ignored))?;
        }

        // Copy either the closing brace or an ordinary character.
        self.copy_char(out)?;
        Some(())
    }
}

/// Removes the indentation that the lines of a heredoc share. As in Terraform, blank lines stay unchanged.
fn remove_indentation(lines: &mut [String]) {
    let indentation = |line: &str| line.chars().take_while(|c| c.is_whitespace()).count();

    let filled: Vec<_> = lines.iter_mut().filter(|line| !line.trim().is_empty()).collect();
    let shared = filled.iter().map(|line| indentation(line)).min().unwrap_or_default();

    for line in filled {
        *line = line.chars().skip(shared).collect();
    }
}
