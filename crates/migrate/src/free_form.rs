//! Classifies text that no schema describes. It can hold a secret under any name, so imported code omits it.

use denobridge_sdk_gen::Shape;

/// The last words of the attributes that label or select objects.
const LABEL_WORDS: [&str; 5] = ["tag", "tags", "label", "labels", "selector"];

/// The last words of the attributes that hold a value, an argument list or a document.
const FREE_FORM_WORDS: [&str; 20] = [
    "value",
    "values",
    "args",
    "arguments",
    "command",
    "commands",
    "cmd",
    "entrypoint",
    "entry_point",
    "env",
    "url",
    "uri",
    "dsn",
    "connection_string",
    "script",
    "content",
    "body",
    "user_data",
    "custom_data",
    "base64",
];

/// The name suffixes of string attributes that hold a query or a pattern. They do not apply to nested blocks.
const QUERY_WORDS: [&str; 5] = ["query", "sql", "statement", "statements", "search_string"];

/// The maximum length of the punctuation that stays in the code, such as `/*` after a reference.
const MAX_PUNCTUATION: usize = 8;

/// The kind of text that an attribute holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TextKind {
    /// The schema gives the text one meaning, such as a name or a region.
    Typed,
    /// A tag or a label.
    Label,
    FreeForm,
}

impl TextKind {
    /// Returns the kind of an attribute in an object of this kind.
    pub(crate) fn of_attribute(self, name: &str, shape: &Shape) -> Self {
        let is_text = *shape == Shape::String || shape.element().is_some_and(|element| *element == Shape::String);
        let is_query = is_text && ends_with_any(name, &QUERY_WORDS);

        if self == Self::Label || name == "tags_all" || ends_with_any(name, &LABEL_WORDS) {
            Self::Label
        } else if is_query || has_undeclared_keys(shape) || ends_with_any(name, &FREE_FORM_WORDS) {
            Self::FreeForm
        } else {
            Self::Typed
        }
    }

    /// Returns the kind of an entry in a map of this kind. A dynamic value, such as a manifest, has its own labels.
    pub(crate) fn of_entry(self, key: &str, is_collection: bool) -> Self {
        if is_collection && matches!(key, "tags" | "labels" | "matchLabels") { Self::Label } else { self }
    }

    /// Returns `true` if `text` must stay out of the code. A URL or a document is free-form in any attribute.
    pub(crate) fn hides(self, text: &str) -> bool {
        let text = text.trim();
        let is_url = text.contains("://") || text.split_once('?').is_some_and(|(_, query)| query.contains('='));

        !is_trivial(text) && (self == Self::FreeForm || is_document(text) || is_url)
    }
}

/// Returns `true` for JSON, XML and text of several lines.
pub(crate) fn is_document(text: &str) -> bool {
    let text = text.trim();
    text.contains('\n') || text.starts_with(['{', '[', '<'])
}

/// Returns `true` for a boolean or a few punctuation marks.
pub(crate) fn is_trivial(text: &str) -> bool {
    let is_punctuation = text.len() <= MAX_PUNCTUATION && !text.contains(char::is_alphanumeric);
    is_punctuation || matches!(text, "true" | "false")
}

fn has_undeclared_keys(shape: &Shape) -> bool {
    matches!(shape, Shape::Map(_) | Shape::Dynamic) || shape.element().is_some_and(has_undeclared_keys)
}

fn ends_with_any(name: &str, words: &[&str]) -> bool {
    words.iter().any(|word| name.strip_suffix(word).is_some_and(|rest| rest.is_empty() || rest.ends_with('_')))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hides_text_by_position() {
        let map = Shape::Map(Shape::String.into());
        let hides = |path: &str, shape: &Shape, text: &str| {
            path.split('.').fold(TextKind::Typed, |kind, name| kind.of_attribute(name, shape)).hides(text)
        };

        for path in
            ["env.value", "container.args", "header.custom_value", "user_data_base64", "creation_statements", "query"]
        {
            assert!(hides(path, &Shape::String, "plain"), "{path}");
            assert!(!hides(path, &Shape::String, "true"), "{path}");
        }
        for path in ["env.name", "tag.value", "selector.match_expressions.values", "description", "transcript"] {
            assert!(!hides(path, &Shape::String, "Is it plain?"), "{path}");
            for text in ["https://host/path", "/health?key=a", "first\nsecond", r#"{"a":1}"#] {
                assert!(hides(path, &Shape::String, text), "{path}: {text}");
            }
        }

        assert!(!hides("metric_query", &Shape::List(Shape::Number.into()), "plain"));
        assert!(hides("annotations", &map, "plain"));
        assert!(!hides("user_labels", &map, "plain"));
    }
}
