//! Finds the file and line of an expression.
//!
//! Evaluation sees a normalized form of the configuration, in which a `dynamic` block is a loop. An expression is
//! therefore searched for in the text of its argument, and is only quoted if the author wrote it.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use super::syntax::find_spans;

/// The number of characters that identify an expression. A longer one may be interrupted by a comment.
const SEARCH_LENGTH: usize = 60;

/// A configuration file.
#[derive(Debug)]
pub(crate) struct SourceFile {
    /// The path from the root module.
    name: String,
    text: String,
    /// The position of each argument, which is found on first use.
    spans: OnceLock<HashMap<Vec<String>, Range<usize>>>,
}

impl SourceFile {
    pub(crate) fn new(name: String, text: String) -> Self {
        Self { name, text, spans: OnceLock::new() }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the position of an argument. For JSON syntax, only its start is known.
    fn span(&self, path: &[String]) -> Option<Range<usize>> {
        if !self.name.ends_with(".json") {
            return self.spans.get_or_init(|| find_spans(&self.text)).get(path).cloned();
        }

        let mut start = 0;
        for label in path {
            let key = format!("\"{label}\"");
            let rest = &self.text[start..];
            let is_key = |offset: &usize| rest[offset + key.len()..].trim_start().starts_with(':');
            start += rest.match_indices(&key).map(|(offset, _)| offset).find(is_key)?;
        }
        Some(start..self.text.len())
    }

    fn location(&self, offset: usize) -> String {
        let line = self.text[..offset].matches('\n').count() + 1;
        format!("{}:{line}", self.name)
    }
}

/// An argument of a top-level block, or all of its nested blocks of one type.
#[derive(Debug)]
pub(crate) struct Definition {
    pub file: Arc<SourceFile>,
    /// The block's type and labels, followed by the argument's name.
    pub path: Vec<String>,
}

impl Definition {
    /// Returns the name of the value that the argument sets. For a default, that is the variable's name.
    pub(crate) fn label(&self) -> &str {
        match self.path.as_slice() {
            [kind, name, _] if kind == "variable" => name,
            path => path.last().map_or("", String::as_str),
        }
    }
}

/// An expression that a generated program may replace with its value.
#[derive(Debug)]
pub(crate) struct Origin {
    pub source: String,
    pub definition: Arc<Definition>,
    /// The expression that this one got its value from.
    pub inner: Option<Arc<Origin>>,
}

/// A place in the configuration.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Excerpt<'o> {
    /// The expression at that place, if it can be quoted.
    pub code: Option<&'o str>,
    /// The place, as `FILE:LINE`.
    pub location: String,
}

impl Origin {
    /// Returns the outermost expression that the author wrote, or else only the location of the argument.
    pub(crate) fn excerpt(&self) -> Excerpt<'_> {
        for origin in std::iter::successors(Some(self), |origin| origin.inner.as_deref()) {
            let Definition { file, path } = &*origin.definition;
            let Some(span) = file.span(path) else { continue };

            if let Some(offset) = find_expression(&file.text[span.clone()], &origin.source) {
                return Excerpt { code: Some(&origin.source), location: file.location(span.start + offset) };
            }
        }

        let Definition { file, path } = &*self.definition;
        let location = file.span(path).map_or_else(|| file.name.clone(), |span| file.location(span.start));
        Excerpt { code: None, location }
    }
}

/// Returns the offset of an expression in `text`. Spaces and commas are ignored, since they replace line breaks.
fn find_expression(text: &str, expression: &str) -> Option<usize> {
    let is_significant = |character: &char| !character.is_whitespace() && *character != ',';
    let is_in_name = |character: char| character.is_alphanumeric() || matches!(character, '_' | '.');

    let wanted: Vec<_> = expression.chars().filter(is_significant).take(SEARCH_LENGTH).collect();
    let matches_at = |start: &usize| {
        let rest = &text[*start..];
        let mut found = rest.char_indices().filter(|(_, character)| is_significant(character));

        let mut end = 0;
        for expected in &wanted {
            match found.next() {
                Some((offset, character)) if character == *expected => end = offset + character.len_utf8(),
                _ => return false,
            }
        }

        // `var.name` must not match the start of `var.names`.
        let ends_with_name = wanted.len() < SEARCH_LENGTH && expression.ends_with(is_in_name);
        let continues = ends_with_name && rest[end..].starts_with(is_in_name);
        !continues && !text[..*start].ends_with(is_in_name)
    };

    text.match_indices(*wanted.first()?).map(|(start, _)| start).find(matches_at)
}
