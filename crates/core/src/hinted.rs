//! Errors and warnings that carry their fix as data.
//!
//! A typed error exposes its fix through [`Hint`], and any other message is a [`Hinted`]. Both reach the user through
//! [`HintLine`].

use std::error::Error;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

const LABEL: &str = "hint: ";

/// An error that can suggest a fix.
///
/// The error's `Display` output must not contain the hint. Convert the error to a [`Hinted`] to show both.
pub trait Hint: Error + Send + Sync + 'static {
    /// Returns a suggestion for fixing the error.
    fn hint(&self) -> Option<String>;
}

/// Displays a hint with its label.
#[derive(Clone, Copy, Debug)]
pub struct HintLine<T>(pub T);

impl<T: fmt::Display> fmt::Display for HintLine<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{LABEL}{}", self.0)
    }
}

/// Returns the offset of the line break before the first hint in `text`.
///
/// Like [`Hinted::from_rendered`], this is only for interfaces that have no field for a hint.
#[must_use]
pub fn hint_offset(text: &str) -> Option<usize> {
    text.find(&format!("\n{LABEL}"))
}

/// An error or warning message with an optional hint.
///
/// The `Display` output includes the hint, so formatting never loses it.
#[derive(Clone, Debug, Default)]
pub struct Hinted {
    /// A description of the failure and its cause.
    pub message: String,
    /// A suggestion for fixing the failure.
    pub hint: Option<String>,
    layout: Layout,
    source: Option<Arc<dyn Error + Send + Sync>>,
}

/// The position of a hint below its message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Layout {
    #[default]
    Line,
    Indented,
    Paragraph,
}

impl Hinted {
    /// Creates a message without a hint.
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), ..Self::default() }
    }

    /// Recovers the hint on the last line of `text`.
    ///
    /// Use this only for text from a protocol or a type that has no field for a hint.
    #[must_use]
    pub fn from_rendered(text: &str) -> Self {
        let (message, last_line) = text.rsplit_once('\n').unwrap_or(("", text));
        match last_line.strip_prefix(LABEL) {
            Some(hint) => Self::new(message).or_hint(hint),
            None => Self::new(text),
        }
    }

    /// Sets the hint, unless there is one already. The hint that is nearest to the cause is the most specific.
    #[must_use]
    pub fn or_hint(mut self, hint: impl Into<String>) -> Self {
        self.hint.get_or_insert_with(|| hint.into());
        self
    }

    /// Like [`or_hint`](Self::or_hint), for a hint that may not exist.
    #[must_use]
    pub fn or_optional_hint(self, hint: Option<impl Into<String>>) -> Self {
        Self { hint: self.hint.or_else(|| hint.map(Into::into)), ..self }
    }

    /// Puts the operation that failed before the message, and keeps the hint and the source.
    #[must_use]
    pub fn context(self, operation: impl fmt::Display) -> Self {
        Self { message: format!("{operation}: {}", self.message), ..self }
    }

    /// Applies `redact` to the message and the hint. Drops the source, which still contains the secrets.
    #[must_use]
    pub fn redact(self, redact: impl Fn(&str) -> String) -> Self {
        let message = redact(&self.message);
        let hint = self.hint.as_deref().map(redact);
        Self { message, hint, layout: self.layout, source: None }
    }

    /// Indents the hint, as the commands that print a transcript do.
    #[must_use]
    pub fn indented(self) -> Self {
        Self { layout: Layout::Indented, ..self }
    }

    /// Puts a blank line before the hint, as in the detail of a diagnostic.
    #[must_use]
    pub fn spaced(self) -> Self {
        Self { layout: Layout::Paragraph, ..self }
    }
}

impl fmt::Display for Hinted {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)?;
        let Some(hint) = &self.hint else { return Ok(()) };

        let separator = match self.layout {
            Layout::Line => "\n",
            Layout::Indented => "\n  ",
            Layout::Paragraph => "\n\n",
        };
        write!(formatter, "{separator}{}", HintLine(hint))
    }
}

impl Error for Hinted {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(self.source.as_deref()?)
    }
}

/// Ignores the source, because the message already describes it.
impl PartialEq for Hinted {
    fn eq(&self, other: &Self) -> bool {
        self.message == other.message && self.hint == other.hint && self.layout == other.layout
    }
}

impl Eq for Hinted {}

// Public error types contain a `Hinted` and must stay unwind safe. The source is only ever read.
impl UnwindSafe for Hinted {}
impl RefUnwindSafe for Hinted {}

impl<E: Hint> From<E> for Hinted {
    fn from(error: E) -> Self {
        let message = error.to_string();
        let hint = error.hint();
        Self { message, hint, layout: Layout::Line, source: Some(Arc::new(error)) }
    }
}

impl From<String> for Hinted {
    fn from(message: String) -> Self {
        Self::new(message)
    }
}

impl From<&str> for Hinted {
    fn from(message: &str) -> Self {
        Self::new(message)
    }
}

/// Renders the message and its hint for an interface that carries only text, such as a diagnostic or a gRPC status.
impl From<Hinted> for String {
    fn from(hinted: Hinted) -> Self {
        hinted.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("denied")]
    struct Denied;

    impl Hint for Denied {
        fn hint(&self) -> Option<String> {
            Some("log in".to_owned())
        }
    }

    #[test]
    fn keeps_the_innermost_hint() {
        let error = Hinted::new("denied").or_hint("log in").context("failed to fetch").or_hint("retry");
        assert_eq!(error.to_string(), "failed to fetch: denied\nhint: log in");
    }

    #[test]
    fn context_keeps_source_and_hint() {
        let error = Hinted::from(Denied).context("failed to fetch");

        assert!(error.source().is_some_and(|source| source.is::<Denied>()));
        assert_eq!(String::from(error), "failed to fetch: denied\nhint: log in");
    }

    #[test]
    fn redacts_message_and_hint() {
        let error = Hinted::from(Denied).redact(|text| text.replace('n', "*"));

        assert!(error.source().is_none());
        assert_eq!(error.to_string(), "de*ied\nhint: log i*");
    }

    #[test]
    fn recovers_rendered_hints() {
        for error in [Hinted::from(Denied), Hinted::new("two\nlines")] {
            assert_eq!(Hinted::from_rendered(&error.to_string()), error);
        }
    }

    #[test]
    fn layout_applies_only_to_hints() {
        assert_eq!(Hinted::from(Denied).indented().to_string(), "denied\n  hint: log in");
        assert_eq!(Hinted::from(Denied).spaced().to_string(), "denied\n\nhint: log in");
        assert_eq!(Hinted::new("denied").spaced().to_string(), "denied");
    }
}
