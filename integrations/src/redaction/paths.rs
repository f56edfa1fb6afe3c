//! Formats attribute paths.

use std::fmt::{Display, Write as _};

use denobridge_core::cty::{Path, PathStep};
use serde_json::Value as Json;

use super::KnownSecrets;

/// Formats a path without redaction. See [`redaction`](crate::redaction) for the syntax.
#[must_use]
pub fn path_text(path: &Path) -> String {
    scrubbed_path(path, &KnownSecrets::default())
}

/// Like [`path_text`], with secrets in map keys redacted.
#[must_use]
pub fn scrubbed_path(path: &Path, known: &KnownSecrets) -> String {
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

/// A step on a path.
#[derive(Clone, Copy)]
pub(super) enum PathSegment<'s> {
    /// To an attribute.
    Attribute(&'s str),
    /// To an element of a map.
    Key(&'s str),
    /// To an element of a list, or of a set as it is sent.
    Position(i64),
    /// To an element of a set that is not sent.
    Element,
}

impl PathSegment<'_> {
    /// The step for a slice index.
    pub(super) fn from_index(at: usize) -> Self {
        Self::Position(i64::try_from(at).unwrap_or(i64::MAX))
    }

    fn append_to(&self, path: &mut String) {
        let is_word = |character: char| character.is_alphanumeric() || matches!(character, '_' | '-');
        match self {
            Self::Attribute(name) if !name.is_empty() && name.chars().all(is_word) => {
                if !path.is_empty() {
                    path.push('.');
                }
                path.push_str(name);
            }
            Self::Attribute(name) | Self::Key(name) => append_bracketed(path, &Json::from(*name)),
            Self::Position(at) => append_bracketed(path, at),
            Self::Element => path.push_str("[]"),
        }
    }
}

fn append_bracketed(path: &mut String, what: &impl Display) {
    // Writing to a `String` cannot fail.
    let _ = write!(path, "[{what}]");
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

    /// The number of steps.
    pub(super) fn depth(&self) -> usize {
        self.depth
    }

    /// Appends a step. Pass the result to `leave` to undo it.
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
