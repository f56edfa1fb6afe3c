//! Parses the native syntax of Terraform configurations.
//!
//! `hcl_edit` rejects some valid files, such as those with a line break inside an object's `for` expression. A scanner
//! therefore finds the blocks and attributes, and passes each expression to `hcl_edit` on one line. An expression that
//! still cannot be parsed only loses its references.

use std::collections::HashMap;
use std::ops::Range;

use denobridge_core::hcl::escape_templates;
use hcl_edit::Decorate as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::parser::parse_expr;
use hcl_edit::template::{Element, StringTemplate};
use serde_json::{Map, Value as Json, json};

/// The maximum nesting depth. Deeper nesting could overflow the stack, here or in `hcl_edit`.
const MAX_DEPTH: usize = 64;

/// Parses native syntax. The error is a line number.
pub(crate) fn parse(text: &str) -> Result<Json, usize> {
    let mut scanner = Scanner::new(text);
    if let Some(body) = scanner.parse_body()
        && scanner.rest.is_empty()
    {
        return Ok(body);
    }

    let consumed = &text[..scanner.offset()];
    Err(consumed.matches('\n').count() + 1)
}

/// Returns the position of each argument and block, by the labels of the blocks around it and its own name. The blocks
/// of one type share a position, whether or not they are `dynamic`.
pub(crate) fn find_spans(text: &str) -> HashMap<Vec<String>, Range<usize>> {
    let mut scanner = Scanner { spans: Some(HashMap::new()), ..Scanner::new(text) };
    scanner.parse_body();
    scanner.spans.unwrap_or_default()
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
    /// The types and labels of the blocks around the cursor.
    path: Vec<String>,
    /// The result of [`find_spans`], if it is wanted.
    spans: Option<HashMap<Vec<String>, Range<usize>>>,
}

impl<'t> Scanner<'t> {
    fn new(text: &'t str) -> Self {
        Self { rest: text, length: text.len(), depth: 0, path: Vec::new(), spans: None }
    }

    fn offset(&self) -> usize {
        self.length - self.rest.len()
    }

    /// Scans the text that a name or label introduces, and records its position.
    fn named<T>(&mut self, name: &str, scan: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        if self.spans.is_none() || name == "dynamic" {
            return scan(self);
        }

        let start = self.offset();
        self.path.push(name.to_owned());
        let scanned = scan(self);

        let end = self.offset();
        self.spans.as_mut()?.entry(self.path.clone()).or_insert(start..end).end = end;
        self.path.pop();
        scanned
    }

    /// Scans a block, a bracket or an interpolation.
    fn nested<T>(&mut self, scan: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        if self.depth == MAX_DEPTH {
            return None;
        }

        self.depth += 1;
        let scanned = scan(self);
        self.depth -= 1;
        scanned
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

    /// Reads up to a closing brace or the end of the file. The blocks of one type form an array.
    fn parse_body(&mut self) -> Option<Json> {
        let mut object = Map::new();
        loop {
            self.skip_trivia();
            if self.rest.is_empty() || self.rest.starts_with('}') {
                return Some(object.into());
            }

            let name = self.scan_identifier()?;
            self.skip_trivia();
            if !self.eat("=") {
                let block = self.named(name, |scanner| scanner.nested(Self::parse_block))?;
                object.entry(name).or_insert_with(|| json!([])).as_array_mut()?.push(block);
                continue;
            }

            let mut source = String::new();
            self.named(name, |scanner| scanner.copy_expression(&mut source, LineBreakMode::EndsAttribute))?;
            let source = source.trim();

            let value = match parse_expr(source) {
                Ok(expression) => to_json(&expression),
                // Keep an unparsable expression as an interpolation instead of rejecting the whole file.
                Err(_) => format!("${{{source}}}").into(),
            };
            object.insert(name.to_owned(), value);
        }
    }

    /// Reads the labels and the body of a block.
    fn parse_block(&mut self) -> Option<Json> {
        self.skip_trivia();
        if self.eat("{") {
            let body = self.parse_body()?;
            return if self.eat("}") { Some(body) } else { None };
        }

        let label = if self.rest.starts_with('"') {
            let mut source = String::new();
            self.copy_string(&mut source)?;
            parse_expr(&source).ok()?.as_str()?.to_owned()
        } else {
            self.scan_identifier()?.to_owned()
        };

        let block = self.named(&label, |scanner| scanner.nested(Self::parse_block))?;
        Some(json!({label: block}))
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
        out.push('(');
        out.push_str(opening);

        while !self.at_heredoc_end(delimiter) {
            self.copy_template_part(out)?;
        }

        self.copy_char(out);
        let closing = self.take_while(|c| c != '\n');
        out.push_str(closing.trim_end());
        out.push_str("\n)");
        Some(())
    }

    /// Returns `true` if the scanner is at the line break before the closing `delimiter` of a heredoc.
    fn at_heredoc_end(&self, delimiter: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix('\n') else { return false };
        rest.lines().next().is_some_and(|line| line.trim() == delimiter)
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

fn to_json(expression: &Expression) -> Json {
    let structured = match expression {
        Expression::Null(_) => Some(Json::Null),
        Expression::Bool(value) => Some((*value.value()).into()),
        Expression::Number(number) => number.value().to_string().parse().ok().map(Json::Number),
        Expression::String(text) => Some(escape_templates(text).into()),
        // Remove the parentheses that `copy_heredoc` adds.
        Expression::Parenthesis(inner) if inner.inner().is_heredoc_template() => Some(to_json(inner.inner())),
        Expression::HeredocTemplate(heredoc) => Some(match literal_text(heredoc.template.iter()) {
            Some(text) => escape_templates(&text).into(),
            None => to_json(&StringTemplate::from_iter(heredoc.template.iter().cloned()).into()),
        }),
        Expression::Array(items) => Some(items.iter().map(to_json).collect()),
        Expression::Object(entries) => entries
            .iter()
            .map(|(key, value)| match key {
                ObjectKey::Ident(name) => Some((name.as_str(), to_json(value.expr()))),
                // With a key that is not a string literal, the whole object falls back to an interpolation.
                ObjectKey::Expression(key) => Some((key.as_str()?, to_json(value.expr()))),
            })
            .collect(),
        _ => None,
    };

    // JSON syntax represents any other expression as an interpolated string.
    structured.unwrap_or_else(|| format!("${{{}}}", expression_source(expression)).into())
}

/// Returns the native syntax of an expression, without the space around it.
pub(crate) fn expression_source(expression: &Expression) -> String {
    let mut bare = expression.clone();
    bare.decor_mut().clear();
    bare.to_string()
}

pub(super) fn literal_text<'e>(elements: impl Iterator<Item = &'e Element>) -> Option<String> {
    elements.map(|element| element.as_literal().map(|text| text.as_str())).collect()
}
