//! Formats attribute paths.

use std::fmt::{Display, Write as _};

use denobridge_core::cty::{Path, PathStep};
use serde_json::Value as Json;

use super::KnownSecrets;

/// Formats a path without redaction. See [`redaction`](crate::redaction) for the syntax.
#[must_use]
pub(crate) fn path_text(path: &Path) -> String {
    scrubbed_path(path, &KnownSecrets::default())
}

/// Like [`path_text`], with secrets in map keys redacted.
#[must_use]
pub(crate) fn scrubbed_path(path: &Path, known: &KnownSecrets) -> String {
    let known = known.lookup();

    let mut text = String::new();
    for step in path.steps() {
        match step {
            PathStep::Attribute(name) => PathSegment::Attribute(&known.scrub_name(name)).append_to(&mut text),
            PathStep::Key(key) => PathSegment::Key(&known.scrub_key(key)).append_to(&mut text),
            PathStep::Index(index) => PathSegment::Position(*index).append_to(&mut text),
            PathStep::Element(_) => PathSegment::Element.append_to(&mut text),
        }
    }
    text
}

/// A segment of an attribute path.
#[derive(Clone, Copy)]
pub(super) enum PathSegment<'s> {
    /// An attribute name.
    Attribute(&'s str),
    /// A map key.
    Key(&'s str),
    /// An index into a list, or into a set in the order in which the set is sent.
    Position(i64),
    /// A set element that is omitted from the event.
    Element,
}

impl PathSegment<'_> {
    /// Creates the segment for a slice index.
    pub(super) fn from_index(index: usize) -> Self {
        Self::Position(i64::try_from(index).unwrap_or(i64::MAX))
    }

    fn append_to(&self, path: &mut String) {
        match self {
            Self::Attribute(name) if is_identifier(name) => {
                if !path.is_empty() {
                    path.push('.');
                }
                path.push_str(name);
            }
            Self::Attribute(name) | Self::Key(name) => append_bracketed(path, &Json::from(*name)),
            Self::Position(index) => append_bracketed(path, index),
            Self::Element => path.push_str("[]"),
        }
    }
}

fn is_identifier(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|character| character.is_alphanumeric() || matches!(character, '_' | '-'))
}

fn append_bracketed(path: &mut String, subscript: &impl Display) {
    // Writing to a `String` cannot fail.
    let _ = write!(path, "[{subscript}]");
}

/// A path under construction.
#[derive(Default)]
pub(super) struct PathBuilder {
    text: String,
    depth: usize,
}

impl PathBuilder {
    pub(super) fn text(&self) -> String {
        self.text.clone()
    }

    /// Returns the number of steps.
    pub(super) fn depth(&self) -> usize {
        self.depth
    }

    /// Appends a step and returns the previous length. Pass that length to `pop` to remove the step.
    pub(super) fn push(&mut self, step: PathSegment<'_>) -> usize {
        let length = self.text.len();
        step.append_to(&mut self.text);
        self.depth += 1;
        length
    }

    /// Removes the last step.
    pub(super) fn pop(&mut self, length: usize) {
        self.text.truncate(length);
        self.depth -= 1;
    }
}
